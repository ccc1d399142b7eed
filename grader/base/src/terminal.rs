//! Prints messages, reports and progress for the user, and decides whether to use colours.

mod github_commands;
pub mod keys;
mod progress;

use std::io::{self, IsTerminal, Write};

use anstream::ColorChoice;
use anstyle::{AnsiColor, Style};
use clap::ValueEnum;
use protocol::harmless;
use reports::audit::Audit;
use reports::exploration::Exploration;
use reports::terminal::Options;
use reports::terminal::summary::{self, Layout};
use reports::{Report, Writer};
use rustix::fd::AsFd;
use rustix::termios::tcgetwinsize;

pub use self::progress::{Activity, Progress, ProgressMode, be_quiet, counter, style};
use crate::exit::{Result, Stop, WRITE_FAILED};

/// When to use colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Color {
    /// If the output is a terminal.
    #[default]
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// Sets the colour mode for the whole process. With `Color::Auto`, the environment variables
/// `NO_COLOR` and `CLICOLOR_FORCE` apply.
pub fn set_colors(color: Color) {
    match color {
        Color::Auto => {}
        Color::Always => ColorChoice::Always.write_global(),
        Color::Never => ColorChoice::Never.write_global(),
    }
}

/// Returns whether colours are forced on, even for output to a file.
pub fn always_colors() -> bool {
    ColorChoice::global() == ColorChoice::Always
}

/// Returns whether colours are enabled for standard error.
pub fn stderr_has_colors() -> bool {
    has_colors(&io::stderr())
}

fn has_colors(stream: &impl anstream::stream::RawStream) -> bool {
    anstream::AutoStream::choice(stream) != ColorChoice::Never
}

/// Returns whether standard error is a terminal.
pub fn is_watched() -> bool {
    io::stderr().is_terminal()
}

/// Writes `text` to standard error. Write errors are ignored, because there is nowhere else to
/// report them.
pub fn tell(text: &str) {
    let _ = anstream::stderr().write_all(text.as_bytes());
}

/// Prints `message` as an error to standard error.
pub fn complain(message: &str) {
    tell(&github_commands::disable_commands(&format_error(message)));
}

/// Prints the tool output that is attached to `stop`, followed by its error message, to standard
/// error.
pub fn complain_of(stop: &Stop) {
    let text = format!("{}{}", stop.details, format_error(&stop.message));
    tell(&github_commands::disable_commands(&text));
}

fn format_error(message: &str) -> String {
    const STYLE: Style = AnsiColor::Red.on_default().bold();
    format!("{STYLE}error{STYLE:#}: {}\n", harmless::lines(message))
}

/// Prints `message` as a warning to standard error.
pub fn warn(message: &str) {
    const STYLE: Style = AnsiColor::Yellow.on_default().bold();
    tell(&format!("{STYLE}warning{STYLE:#}: {}\n", harmless::lines(message)));
}

/// The level of detail with which a report is printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Print only the failures and the final summary line.
    Failures,
    /// Print the tests that did not pass, and one line for all other tests.
    Summary,
    /// Print every test, with its resource usage and the properties that held.
    All,
}

/// The output stream for human-readable results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Screen {
    /// Standard output.
    Stdout,
    /// Standard error, which is used if a machine-readable report is written to standard output.
    Stderr,
}

/// Output width in columns if the stream is not a terminal.
pub const WIDTH: usize = 120;

impl Screen {
    /// Returns the stream for human-readable output. This is standard error if `report` is written
    /// to standard output, and standard output otherwise.
    pub fn beside(report: Option<&Writer>) -> Self {
        if report.is_some_and(Writer::is_stdout) { Self::Stderr } else { Self::Stdout }
    }

    /// Writes human-readable `text`. A broken pipe is not an error, because it only means that the
    /// reader needs no more output.
    pub fn print(self, text: &str) -> Result<()> {
        self.command(&github_commands::disable_commands(text))
    }

    /// Writes `text` unchanged, so that a CI service can execute the commands in it.
    pub fn command(self, text: &str) -> Result<()> {
        let write_result = match self {
            Self::Stdout => write_all(anstream::stdout().lock(), text),
            Self::Stderr => write_all(anstream::stderr().lock(), text),
        };
        match write_result {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Err(Stop::new(WRITE_FAILED, format!("cannot write the command's output: {error}")))
            }
            _ => Ok(()),
        }
    }

    /// Returns the width of the terminal in columns, or `WIDTH` if the stream is not a terminal.
    pub fn width(self) -> usize {
        match self {
            Self::Stdout => terminal_width(&io::stdout()),
            Self::Stderr => terminal_width(&io::stderr()),
        }
    }

    /// Renders `report` as text that fits this stream. On a terminal, the failures are limited to
    /// one screen, unless `detail` is `Detail::All`. A file or a CI log gets all failures.
    pub fn render(self, report: &Report, detail: Detail) -> String {
        self.render_in(report, detail, Layout::default(), 0)
    }

    /// Like [`render`](Self::render), but uses `layout` and leaves `other_rows` rows of the screen
    /// for other output.
    pub fn render_in(
        self,
        report: &Report,
        detail: Detail,
        mut layout: Layout<'_>,
        other_rows: usize,
    ) -> String {
        if detail == Detail::All {
            return reports::terminal::render(report, self.options());
        }
        // Leave one more row for the shell prompt.
        layout.rows = self.rows().map(|rows| rows.saturating_sub(other_rows + 1));
        layout.is_quiet = detail == Detail::Failures;
        summary::render(report, self.options(), &layout)
    }

    /// Returns the height of the terminal in rows, or `None` if the stream is not a terminal.
    fn rows(self) -> Option<usize> {
        let size = match self {
            Self::Stdout => tcgetwinsize(io::stdout()),
            Self::Stderr => tcgetwinsize(io::stderr()),
        };
        size.ok().map(|size| usize::from(size.ws_row)).filter(|&rows| rows > 0)
    }

    /// Returns whether this stream is a terminal.
    pub fn is_terminal(self) -> bool {
        match self {
            Self::Stdout => io::stdout().is_terminal(),
            Self::Stderr => io::stderr().is_terminal(),
        }
    }

    /// Wraps the lines of `text` to the width of this stream.
    pub fn wrapped(self, text: &str) -> String {
        reports::terminal::wrapped(text, self.options())
    }

    /// Renders `exploration` as text that fits the width of this stream.
    pub fn render_exploration(self, exploration: &Exploration) -> String {
        reports::terminal::exploration::render(exploration, self.options())
    }

    /// Renders `audit` as text that fits the width of this stream.
    pub fn render_audit(self, audit: &Audit) -> String {
        reports::terminal::audit::render(audit, self.options())
    }

    /// Returns the rendering options for this stream.
    pub fn options(self) -> Options {
        // Always render with colours, because printing strips the escape sequences if the stream
        // has colours disabled.
        Options { width: self.width(), color: true }
    }
}

fn write_all(mut stream: impl Write, text: &str) -> io::Result<()> {
    stream.write_all(text.as_bytes())?;
    stream.flush()
}

fn terminal_width(stream: &impl AsFd) -> usize {
    tcgetwinsize(stream)
        .ok()
        .map(|size| usize::from(size.ws_col))
        .filter(|&columns| columns > 0)
        .unwrap_or(WIDTH)
}

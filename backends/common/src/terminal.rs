//! Output for people: colours, messages, and whether anything still happens.

mod commands;
pub mod keys;
mod progress;

use std::convert::Infallible;
use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anstream::ColorChoice;
use anstyle::{AnsiColor, Style};
use clap::ValueEnum;
use crossbeam_channel::{RecvTimeoutError, Sender, bounded};
use protocol::harmless;
use reports::audit::Audit;
use reports::exploration::Exploration;
use reports::terminal::Options;
use reports::terminal::summary::{self, Layout};
use reports::{Report, Writer};
use rustix::fd::AsFd;
use rustix::termios::tcgetwinsize;

use self::keys::Keys;
pub use self::progress::{Progress, ProgressMode, counter, style};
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

/// Settles for the whole process when to use colours. `NO_COLOR` and `CLICOLOR_FORCE` count where
/// `color` leaves it open.
pub fn set_colors(color: Color) {
    match color {
        Color::Auto => {}
        Color::Always => ColorChoice::Always.write_global(),
        Color::Never => ColorChoice::Never.write_global(),
    }
}

/// Whether colours are wanted even where nobody looks: in a file.
pub fn always_colors() -> bool {
    ColorChoice::global() == ColorChoice::Always
}

/// Whether standard error shows colours.
pub fn stderr_has_colors() -> bool {
    has_colors(&io::stderr())
}

fn has_colors(stream: &impl anstream::stream::RawStream) -> bool {
    anstream::AutoStream::choice(stream) != ColorChoice::Never
}

/// Whether a person watches standard error.
pub fn is_watched() -> bool {
    io::stderr().is_terminal()
}

/// Writes `text` to standard error. A closed one cannot be told that it is closed, so errors are
/// ignored.
pub fn tell(text: &str) {
    let _ = anstream::stderr().write_all(text.as_bytes());
}

/// Says why the command ends early.
pub fn complain(message: &str) {
    tell(&commands::stopped(&complaint(message)));
}

/// Says the same, after what a tool said in full.
pub fn complain_of(stop: &Stop) {
    let text = format!("{}{}", stop.details, complaint(&stop.message));
    tell(&commands::stopped(&text));
}

fn complaint(message: &str) -> String {
    const STYLE: Style = AnsiColor::Red.on_default().bold();
    format!("{STYLE}error{STYLE:#}: {}\n", harmless::lines(message))
}

/// Warns of something that a person should know, although it stops nothing.
pub fn warn(message: &str) {
    const STYLE: Style = AnsiColor::Yellow.on_default().bold();
    tell(&format!("{STYLE}warning{STYLE:#}: {}\n", harmless::lines(message)));
}

/// How much of a report is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Failures, and the line that says it all.
    Failures,
    /// The tests that did not pass, and a line for the others.
    Summary,
    /// All of it: each test, its costs, and which properties held.
    All,
}

/// The stream for the result that people read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Screen {
    /// Standard output.
    Stdout,
    /// Standard error, because standard output holds a report for a machine.
    Stderr,
}

/// The size with which terminals open.
const STANDARD_COLUMNS: usize = 80;
const STANDARD_ROWS: usize = 24;

/// Columns where there is no window to ask.
pub const WIDTH: usize = 120;

impl Screen {
    /// The one that is left beside a report.
    pub fn beside(report: Option<&Writer>) -> Self {
        if report.is_some_and(Writer::is_stdout) { Self::Stderr } else { Self::Stdout }
    }

    /// Writes `text` for people. A reader that has seen enough closes the pipe: that is no failure.
    pub fn print(self, text: &str) -> Result<()> {
        self.command(&commands::stopped(text))
    }

    /// Writes commands for a CI service.
    pub fn command(self, text: &str) -> Result<()> {
        let written = match self {
            Self::Stdout => write_all(anstream::stdout().lock(), text),
            Self::Stderr => write_all(anstream::stderr().lock(), text),
        };
        match written {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Err(Stop::new(WRITE_FAILED, format!("cannot write the result: {error}")))
            }
            _ => Ok(()),
        }
    }

    /// Columns of its window.
    pub fn width(self) -> usize {
        match self {
            Self::Stdout => columns(&io::stdout()),
            Self::Stderr => columns(&io::stderr()),
        }
    }

    /// `report` as text that fits. In a window its failures take one screen, and a person can ask
    /// for more; a file or the log of a CI service has them all.
    pub fn render(self, report: &Report, detail: Detail) -> String {
        self.render_in(report, detail, Layout::default(), 0)
    }

    /// As [`render`](Self::render), for a report that shares the screen with `other_rows`. A
    /// session that stops at its first failure takes one standard screen even without a window.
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
        let (mut options, mut rows) = (self.options(), self.rows());
        if layout.fail_fast && rows.is_none() && report.totals.failed_runs > 0 {
            (options.width, rows) = (STANDARD_COLUMNS, Some(STANDARD_ROWS));
        }
        // The shell's prompt takes a row, too.
        layout.rows = rows.map(|rows| rows.saturating_sub(other_rows + 1));
        layout.is_quiet = detail == Detail::Failures;
        summary::fitted(report, options, &layout)
    }

    /// Lines of its window, where it has one.
    fn rows(self) -> Option<usize> {
        let size = match self {
            Self::Stdout => tcgetwinsize(io::stdout()),
            Self::Stderr => tcgetwinsize(io::stderr()),
        };
        size.ok().map(|size| usize::from(size.ws_row)).filter(|&rows| rows > 0)
    }

    /// Whether it is a terminal.
    pub fn is_terminal(self) -> bool {
        match self {
            Self::Stdout => io::stdout().is_terminal(),
            Self::Stderr => io::stderr().is_terminal(),
        }
    }

    /// `text` with its lines broken where they do not fit.
    pub fn wrapped(self, text: &str) -> String {
        reports::terminal::wrapped(text, self.options())
    }

    /// `exploration` as text that fits.
    pub fn render_exploration(self, exploration: &Exploration) -> String {
        reports::terminal::exploration::render(exploration, self.options())
    }

    /// `audit` as text that fits.
    pub fn render_audit(self, audit: &Audit) -> String {
        reports::terminal::audit::render(audit, self.options())
    }

    /// How text for it is laid out.
    pub fn options(self) -> Options {
        // Escapes that the stream does not want are taken out when they are printed.
        Options { width: self.width(), color: true }
    }
}

fn write_all(mut stream: impl Write, text: &str) -> io::Result<()> {
    stream.write_all(text.as_bytes())?;
    stream.flush()
}

fn columns(stream: &impl AsFd) -> usize {
    tcgetwinsize(stream)
        .ok()
        .map(|size| usize::from(size.ws_col))
        .filter(|&columns| columns > 0)
        .unwrap_or(WIDTH)
}

/// Whether nobody wants to see what is going on.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Settles for the whole process that no [`Activity`] is shown.
pub fn be_quiet() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

/// A shorter wait is not worth a line.
const NOTABLE_WAIT: Duration = Duration::from_secs(2);

/// Something that takes a while. A terminal shows a spinner, which ends without a trace; elsewhere
/// one line tells when it really takes a while, and now and then another one how far it is.
pub struct Activity {
    what: String,
    spinner: Progress,
    told: bool,
    /// As long as it is there, the activity waits.
    wait: Option<Sender<Infallible>>,
    /// Keeps what is typed meanwhile out of the spinner.
    _keys: Option<Keys>,
}

impl Activity {
    /// Begins `what`: "building `raft`".
    pub fn new(what: String) -> Self {
        if IS_QUIET.load(Ordering::Relaxed) {
            return Self::unseen();
        }
        let template = "{spinner} {elapsed} {wide_msg}";
        let spinner = Progress::new(ProgressMode::Auto, None, template).spinning();
        spinner.message(what.clone());
        let keys = spinner.bar.as_ref().and_then(|_| Keys::take());
        Self { what, spinner, told: false, wait: None, _keys: keys }
    }

    /// One that nobody is told of.
    pub fn unseen() -> Self {
        Self {
            what: String::new(),
            spinner: Progress::quiet(),
            told: true,
            wait: None,
            _keys: None,
        }
    }

    /// Says why it waits: on a terminal at once, elsewhere only if that lasts.
    pub fn waits(&mut self, why: &str) {
        if self.spinner.bar.is_some() || self.told {
            return self.at(why);
        }
        let (wait, end) = bounded(0);
        let line = format!("{}: {why} …\n", self.what);
        // Without a thread, the wait is not told.
        let _ = std::thread::Builder::new().spawn(move || {
            if end.recv_timeout(NOTABLE_WAIT) == Err(RecvTimeoutError::Timeout) {
                tell(&line);
            }
        });
        self.wait = Some(wait);
    }

    /// Prints a note that stays on the screen.
    #[doc(hidden)]
    pub fn note(&self, text: &str) {
        self.spinner.line(&format!("note: {text}"));
    }

    /// Says at which step it is.
    pub fn at(&mut self, step: &str) {
        self.wait = None;
        if self.spinner.bar.is_some() {
            self.spinner.message(format!("{}: {step}", self.what));
        } else if !self.told {
            self.told = true;
            self.spinner.line(&format!("{} …", self.what));
        } else {
            self.spinner.heartbeat(|| format!("{}: {step} …", self.what));
        }
    }
}

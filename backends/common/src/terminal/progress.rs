//! Shows the progress of a long-running command as permanent lines. On a terminal, a progress bar
//! is drawn below these lines.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use clap::ValueEnum;
use indicatif::{ProgressBar, ProgressStyle};

use super::{is_watched, tell};

/// Selects how progress is displayed while tests are running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ProgressMode {
    /// Bars on a terminal, lines elsewhere.
    #[default]
    Auto,
    /// Bars; lines where there is no terminal to draw them on.
    Bar,
    /// Lines.
    Plain,
    /// Nothing.
    None,
}

/// Minimum time between the last printed line and the next periodic progress line.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);

/// Shows progress on standard error, in the style selected by a [`ProgressMode`].
pub struct Progress {
    /// The progress bar, or `None` if no bar is drawn. The bar is erased on drop.
    pub bar: Option<ProgressBar>,
    is_quiet: bool,
    last_line_time: Mutex<Instant>,
}

impl Progress {
    /// Creates a progress display for `total` items, or for an unknown number if `total` is `None`.
    /// `template` uses the template syntax of the `indicatif` crate.
    pub fn new(mode: ProgressMode, total: Option<u64>, template: &str) -> Self {
        let has_bar = matches!(mode, ProgressMode::Auto | ProgressMode::Bar) && is_watched();
        let bar = || total.map_or_else(ProgressBar::no_length, ProgressBar::new);
        Self {
            bar: has_bar.then(|| bar().with_style(style(template))),
            is_quiet: mode == ProgressMode::None,
            last_line_time: Mutex::new(Instant::now()),
        }
    }

    /// Creates a progress display that shows nothing.
    pub fn quiet() -> Self {
        Self::new(ProgressMode::None, None, "")
    }

    /// Makes the bar redraw itself periodically, so that its spinner keeps turning even without
    /// progress.
    #[must_use]
    pub fn spinning(self) -> Self {
        if let Some(bar) = &self.bar {
            bar.enable_steady_tick(Duration::from_millis(100));
        }
        self
    }

    /// Shows `message` next to the progress bar, if there is a bar.
    pub fn message(&self, message: String) {
        if let Some(bar) = &self.bar {
            bar.set_message(message);
        }
    }

    /// Prints `line`, which describes the result of a finished item, and advances the bar by one.
    pub fn done(&self, line: &str) {
        self.line(line);
        if let Some(bar) = &self.bar {
            bar.inc(1);
        }
    }

    /// Prints a permanent line above the progress bar. Prints nothing in quiet mode.
    pub fn line(&self, line: &str) {
        *self.last_line_time.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
        let print_line = || tell(&format!("{line}\n"));
        match &self.bar {
            Some(bar) => bar.suspend(print_line),
            None if self.is_quiet => {}
            None => print_line(),
        }
    }

    /// Prints a line about a problem, even in quiet mode.
    pub fn problem(&self, line: &str) {
        if self.is_quiet { tell(&format!("{line}\n")) } else { self.line(line) }
    }

    /// Prints the string that `line` returns, if there is no progress bar and no line has been
    /// printed recently.
    pub fn heartbeat(&self, line: impl FnOnce() -> String) {
        let last_line_time = *self.last_line_time.lock().unwrap_or_else(PoisonError::into_inner);
        if self.bar.is_none() && last_line_time.elapsed() >= HEARTBEAT_INTERVAL {
            self.line(&line());
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Returns the template for a progress bar that counts items, as in "3 of 20 `item_name`".
pub fn counter(item_name: &str) -> String {
    format!("{{bar:24}} {{pos}} of {{len}} {item_name}, {{elapsed}} (about {{eta}} left)  {{msg}}")
}

/// Creates a progress bar style from an `indicatif` template.
pub fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("a valid template").progress_chars("━╸ ")
}

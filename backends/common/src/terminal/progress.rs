//! Progress of a command that works for long: lines that stay, and a bar below them where a person
//! watches.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use clap::ValueEnum;
use indicatif::{ProgressBar, ProgressStyle};

use super::{is_watched, tell};

/// The progress that is shown while runs are made.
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

/// Time between two lines that only say how far the work is.
const PERIOD: Duration = Duration::from_secs(10);

/// Shows progress on standard error in the way that a [`ProgressMode`] asks for.
pub struct Progress {
    /// The bar, if one is drawn. It is cleared on drop.
    pub bar: Option<ProgressBar>,
    is_quiet: bool,
    last_line: Mutex<Instant>,
}

impl Progress {
    /// Creates the progress of `total` items, if their number is known. `template` is indicatif's.
    pub fn new(mode: ProgressMode, total: Option<u64>, template: &str) -> Self {
        let has_bar = matches!(mode, ProgressMode::Auto | ProgressMode::Bar) && is_watched();
        let bar = || total.map_or_else(ProgressBar::no_length, ProgressBar::new);
        Self {
            bar: has_bar.then(|| bar().with_style(style(template))),
            is_quiet: mode == ProgressMode::None,
            last_line: Mutex::new(Instant::now()),
        }
    }

    /// Creates one that shows nothing.
    pub fn quiet() -> Self {
        Self::new(ProgressMode::None, None, "")
    }

    /// Redraws the bar even while nothing happens, so that its spinner turns.
    #[must_use]
    pub fn spinning(self) -> Self {
        if let Some(bar) = &self.bar {
            bar.enable_steady_tick(Duration::from_millis(100));
        }
        self
    }

    /// Shows `message` beside the bar.
    pub fn message(&self, message: String) {
        if let Some(bar) = &self.bar {
            bar.set_message(message);
        }
    }

    /// Counts one more item, and prints `line` on how it went.
    pub fn done(&self, line: &str) {
        self.line(line);
        if let Some(bar) = &self.bar {
            bar.inc(1);
        }
    }

    /// Prints a line that stays.
    pub fn line(&self, line: &str) {
        *self.last_line.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
        let tell = || tell(&format!("{line}\n"));
        match &self.bar {
            Some(bar) => bar.suspend(tell),
            None if self.is_quiet => {}
            None => tell(),
        }
    }

    /// Prints a line about a problem, even where no progress is shown.
    pub fn problem(&self, line: &str) {
        if self.is_quiet { tell(&format!("{line}\n")) } else { self.line(line) }
    }

    /// Prints a line in place of a bar, if none was printed for a while.
    pub fn heartbeat(&self, line: impl FnOnce() -> String) {
        let last = *self.last_line.lock().unwrap_or_else(PoisonError::into_inner);
        if self.bar.is_none() && last.elapsed() >= PERIOD {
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

/// The template of a bar that counts items: "3 of 20 `what`".
pub fn counter(what: &str) -> String {
    format!("{{bar:24}} {{pos}} of {{len}} {what}, {{elapsed}} (about {{eta}} left)  {{msg}}")
}

/// The style that `template` describes.
pub fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("a valid template").progress_chars("━╸ ")
}

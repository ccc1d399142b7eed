//! Shows the progress of a long-running command as permanent lines. On a terminal, a progress bar
//! or a spinner is drawn below these lines. `grader_core::progress` adds one bar for each test.

use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use clap::ValueEnum;
use crossbeam_channel::{RecvTimeoutError, Sender, bounded};
use indicatif::{ProgressBar, ProgressStyle};

use super::keys::Keys;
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

/// Whether quiet mode is on, which hides every `Activity`.
static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Turns on quiet mode for the whole process, so that no [`Activity`] is shown.
pub fn be_quiet() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

/// Minimum duration of a wait before a line about it is printed, if the output is not a terminal.
const MIN_REPORTED_WAIT: Duration = Duration::from_secs(2);

/// A progress indicator for a long-running task.
///
/// On a terminal, it shows a spinner that is erased when the task ends. Otherwise it prints one
/// line when the task reports its first step, and then the current step from time to time.
pub struct Activity {
    description: String,
    spinner: Progress,
    is_announced: bool,
    /// `Some` while the task is waiting. Dropping the sender cancels the delayed message about the
    /// wait.
    wait_guard: Option<Sender<Infallible>>,
    /// Guard that turns off terminal echo, so that typed characters do not disturb the spinner.
    _keys: Option<Keys>,
}

impl Activity {
    /// Starts a progress indicator with a `description` such as "building `raft`".
    pub fn new(description: String) -> Self {
        if IS_QUIET.load(Ordering::Relaxed) {
            return Self::unseen();
        }
        let template = "{spinner} {elapsed} {wide_msg}";
        let spinner = Progress::new(ProgressMode::Auto, None, template).spinning();
        spinner.message(description.clone());
        let keys = spinner.bar.as_ref().and_then(|_| Keys::take());
        Self { description, spinner, is_announced: false, wait_guard: None, _keys: keys }
    }

    /// Creates a progress indicator that prints nothing.
    pub fn unseen() -> Self {
        Self {
            description: String::new(),
            spinner: Progress::quiet(),
            is_announced: true,
            wait_guard: None,
            _keys: None,
        }
    }

    /// Reports the `reason` why the task is waiting. A terminal shows the reason immediately. Other
    /// outputs show it only if the wait is long.
    pub fn waits(&mut self, reason: &str) {
        if self.spinner.bar.is_some() || self.is_announced {
            return self.at(reason);
        }
        let (wait_guard, wait_ended) = bounded(0);
        let line = format!("{}: {reason} …\n", self.description);
        // Ignore a failure to spawn the thread, because the only effect is that the wait is not
        // reported.
        let _ = std::thread::Builder::new().spawn(move || {
            if wait_ended.recv_timeout(MIN_REPORTED_WAIT) == Err(RecvTimeoutError::Timeout) {
                tell(&line);
            }
        });
        self.wait_guard = Some(wait_guard);
    }

    /// Prints a note that stays on the screen.
    pub fn note(&self, text: &str) {
        self.spinner.line(&format!("note: {text}"));
    }

    /// Reports that the task has reached `step`.
    pub fn at(&mut self, step: &str) {
        self.wait_guard = None;
        if self.spinner.bar.is_some() {
            self.spinner.message(format!("{}: {step}", self.description));
        } else if !self.is_announced {
            self.is_announced = true;
            self.spinner.line(&format!("{} …", self.description));
        } else {
            self.spinner.heartbeat(|| format!("{}: {step} …", self.description));
        }
    }
}

//! Draws progress bars on a terminal: one bar for each test and one for the total.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use console::truncate_str;
use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressState};

use super::{FAIL_STYLE, styled};
use crate::session::Session;
use crate::terminal::{self, Screen, style};

/// Maximum number of per-test progress bars. With more tests, only the total bar is shown, because
/// the bars would not fit on the screen.
const MAX_TEST_BARS: usize = 20;

/// Indentation, in columns, of the line that shows the most recently started run.
const LATEST_INDENT: usize = 2;

/// The progress bars of a session. Dropping them clears them from the screen, so that the result
/// table replaces them.
pub(super) struct ProgressBars {
    screen: MultiProgress,
    /// One progress bar for each test. Empty if there are more than `MAX_TEST_BARS` tests.
    tests: Vec<RunBar>,
    total: RunBar,
    /// The line that shows the most recently started run. If a session hangs, this line shows the
    /// test and the seed.
    latest_run: ProgressBar,
}

impl ProgressBars {
    /// Draws one bar for each test above `total`, which is the bar for all runs.
    pub(super) fn new(session: &Session, total: &ProgressBar) -> Self {
        let screen = MultiProgress::new();
        let ids = || session.tests.iter().map(|test| test.id.as_str());
        let width = ids().map(str::len).max().unwrap_or(0);
        let duration = session.added.duration();
        let counter = |width| match duration {
            Some(_) => "{pos}".to_owned(),
            None => format!("{{bar:{width}}} {{pos}}/{{len}}"),
        };
        let test_style = style(&format!("{{prefix:{width}}} {} {{wide_msg}}", counter(10)));
        let bar = |(test, id): (usize, &str)| {
            let widget = match session.max_runs(test).unwrap_or(u64::MAX) {
                // Hide the bar, because other shards execute all runs of this test.
                0 => ProgressBar::hidden(),
                runs => screen.add(ProgressBar::new(runs).with_style(test_style.clone())),
            };
            widget.set_prefix(id.to_owned());
            RunBar { widget, failed: 0 }
        };
        let fits = session.tests.len() <= MAX_TEST_BARS;
        let tests = if fits { ids().enumerate().map(bar).collect() } else { Vec::new() };
        let total_style = style(&format!("{{spinner}} {} runs{{left}} {{wide_msg}}", counter(20)));
        let write_left = move |state: &ProgressState, text: &mut dyn fmt::Write| {
            let left = duration.map_or(state.eta(), |time| time.saturating_sub(state.elapsed()));
            write_time_left(left, state, text);
        };
        total.set_style(total_style.with_key("left", write_left));
        let total = RunBar { widget: screen.add(total.clone()), failed: 0 };
        let latest_run = screen.add(ProgressBar::new_spinner());
        latest_run.set_style(style(&format!("{:LATEST_INDENT$}{{wide_msg}}", "")));
        Self { screen, tests, total, latest_run }
    }

    /// Shows `run` as the most recently started run. Includes `seed` if it fits on the line.
    pub(super) fn show_latest(&self, run: &str, seed: u64) {
        let with_seed = format!("{run}, seed {seed}");
        let text = truncate_to_line(&with_seed, LATEST_INDENT);
        let text = if text == with_seed { text } else { truncate_to_line(run, LATEST_INDENT) };
        self.latest_run.set_message(text.into_owned());
    }

    /// Advances the progress bars for a finished run of the test with index `test`.
    pub(super) fn record_run(&mut self, test: usize, passed: bool) {
        for bar in self.tests.get_mut(test).into_iter().chain([&mut self.total]) {
            bar.widget.inc(1);
            if !passed {
                bar.failed += 1;
                let failed = styled(FAIL_STYLE, format_args!("{} failed", bar.failed));
                bar.widget.set_message(strip_colors_if_disabled(failed));
            }
        }
    }
}

impl Drop for ProgressBars {
    fn drop(&mut self) {
        // Ignore errors, because a closed terminal has nothing to clear.
        let _ = self.screen.clear();
        self.screen.set_draw_target(ProgressDrawTarget::hidden());
    }
}

/// Writes the estimated remaining time `left` to `text`. Writes nothing before the first result.
fn write_time_left(left: Duration, state: &ProgressState, text: &mut dyn fmt::Write) {
    if state.pos() > 0 && !left.is_zero() {
        let left = match left.as_secs() {
            seconds @ 0..=99 => format!("{} s", seconds.max(1)),
            seconds => format!("{} min", seconds.div_ceil(60)),
        };
        // Ignore the result, because writing to a string cannot fail.
        let _ = write!(text, ", about {left} left");
    }
}

/// Truncates `text` so that it fits on one terminal line after `used` columns.
pub(super) fn truncate_to_line(text: &str, used: usize) -> Cow<'_, str> {
    truncate_str(text, Screen::Stderr.width().saturating_sub(used), "…")
}

/// Returns `text` unchanged if standard error uses colours, and without its colour codes otherwise.
fn strip_colors_if_disabled(text: String) -> String {
    if terminal::stderr_has_colors() {
        text
    } else {
        anstream::adapter::strip_str(&text).to_string()
    }
}

/// A progress bar together with its number of failed runs.
struct RunBar {
    widget: ProgressBar,
    failed: u64,
}

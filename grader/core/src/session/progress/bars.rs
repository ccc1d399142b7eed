//! Progress for a person: a bar for each test and one for all.

use std::borrow::Cow;
use std::fmt;

use console::truncate_str;
use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressState};

use super::{FAILED, styled};
use crate::session::Session;
use crate::terminal::{self, Screen, style};

/// With more tests than this, only the bar for all is shown: the rest would not fit on a screen.
const MOST_BARS: usize = 20;

/// Columns before the run that began last.
const LATEST_INDENT: usize = 2;

/// The bars. Dropping them clears the screen: the table that follows replaces them.
pub(super) struct Bars {
    screen: MultiProgress,
    /// By test; empty when there are too many.
    tests: Vec<Bar>,
    total: Bar,
    /// The run that began last: where a session hangs, and on which seed.
    latest: ProgressBar,
}

impl Bars {
    /// Draws the bars of the tests above `total`, the bar for all runs.
    pub(super) fn new(session: &Session, total: &ProgressBar) -> Self {
        let screen = MultiProgress::new();
        let ids = || session.tests.iter().map(|test| test.id.as_str());
        let width = ids().map(str::len).max().unwrap_or(0);
        let one = style(&format!("{{prefix:{width}}} {{bar:10}} {{pos}}/{{len}} {{wide_msg}}"));
        let bar = |(test, id): (usize, &str)| {
            let shown = match session.planned(test) {
                // Another shard has all runs of this test.
                0 => ProgressBar::hidden(),
                runs => screen.add(ProgressBar::new(runs).with_style(one.clone())),
            };
            shown.set_prefix(id.to_owned());
            Bar { shown, failed: 0 }
        };
        let fits = session.tests.len() <= MOST_BARS;
        let tests = if fits { ids().enumerate().map(bar).collect() } else { Vec::new() };
        let sums = style("{spinner} {bar:20} {pos}/{len} runs{left} {wide_msg}");
        total.set_style(sums.with_key("left", left));
        let total = Bar { shown: screen.add(total.clone()), failed: 0 };
        let latest = screen.add(ProgressBar::new_spinner());
        latest.set_style(style(&format!("{:LATEST_INDENT$}{{wide_msg}}", "")));
        Self { screen, tests, total, latest }
    }

    /// Names the run that began last, with its seed if all of that fits.
    pub(super) fn show_latest(&self, run: &str, seed: u64) {
        let with_seed = format!("{run}, seed {seed}");
        let words = cut(&with_seed, LATEST_INDENT);
        let words = if words == with_seed { words } else { cut(run, LATEST_INDENT) };
        self.latest.set_message(words.into_owned());
    }

    /// Counts a run of `test` that ended.
    pub(super) fn count(&mut self, test: usize, passed: bool) {
        for bar in self.tests.get_mut(test).into_iter().chain([&mut self.total]) {
            bar.shown.inc(1);
            if !passed {
                bar.failed += 1;
                let failed = styled(FAILED, format_args!("{} failed", bar.failed));
                bar.shown.set_message(colored(failed));
            }
        }
    }
}

impl Drop for Bars {
    fn drop(&mut self) {
        // A terminal that is gone has nothing to clear.
        let _ = self.screen.clear();
        self.screen.set_draw_target(ProgressDrawTarget::hidden());
    }
}

/// Writes how long the rest will take, as soon as that can be told.
fn left(state: &ProgressState, text: &mut dyn fmt::Write) {
    let left = state.eta();
    if state.pos() > 0 && !left.is_zero() {
        let left = match left.as_secs() {
            seconds @ 0..=99 => format!("{} s", seconds.max(1)),
            seconds => format!("{} min", seconds.div_ceil(60)),
        };
        // The writer is a string.
        let _ = write!(text, ", about {left} left");
    }
}

/// `text` cut to what fits into a line of the window after `used` columns.
pub(super) fn cut(text: &str, used: usize) -> Cow<'_, str> {
    truncate_str(text, Screen::Stderr.width().saturating_sub(used), "…")
}

/// `text` as it is, or without its colours where they are not wanted.
fn colored(text: String) -> String {
    if terminal::stderr_has_colors() {
        text
    } else {
        anstream::adapter::strip_str(&text).to_string()
    }
}

/// A bar that counts what failed.
struct Bar {
    shown: ProgressBar,
    failed: u64,
}

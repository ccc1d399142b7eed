//! Progress for a person: a bar for each test and one for all.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use console::truncate_str;
use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};

use super::ask::StatusListener;
use super::status::Status;
use super::{FAILED, new_failure, new_overrun, styled};
use crate::session::Session;
use crate::session::event::{Event, Reporter};
use crate::terminal::{self, Screen, style};

/// With more tests than this, only the bar for all is shown: the rest would not fit on a screen.
const MOST_BARS: usize = 20;

/// Columns before the run that began last.
const LATEST_INDENT: usize = 2;

/// The bars.
#[derive(Default)]
pub(crate) struct Bars {
    screen: MultiProgress,
    all: Option<Bar>,
    /// The run that began last: where a session hangs, and on which seed.
    latest: Option<ProgressBar>,
    /// Ids of the tests.
    ids: Vec<String>,
    status: Status,
    /// Answers who asks, and keeps what is typed out of the bars.
    asking: Option<StatusListener>,
    /// How to ask, where that is possible.
    hint: &'static str,
    /// By test; empty when there are too many.
    tests: Vec<Bar>,
}

impl Reporter for Bars {
    fn see(&mut self, event: &Event<'_>) {
        self.status.see(event);
        match event {
            Event::Started(session) => self.start(session),
            Event::RunStarted { job, seed } => {
                if let Some(latest) = &self.latest {
                    let run =
                        format!("{}{}, run {}", self.hint, self.ids[job.test], job.iteration + 1);
                    let with_seed = format!("{run}, seed {seed}");
                    // A part of a seed is of no use.
                    let words = cut(&with_seed, LATEST_INDENT);
                    let words = if words == with_seed { words } else { cut(&run, LATEST_INDENT) };
                    latest.set_message(words.into_owned());
                }
            }
            Event::RunFinished { job, outcome, noted } => {
                for bar in self.tests.get_mut(job.test).into_iter().chain(&mut self.all) {
                    bar.count(noted.passed);
                }
                if let Some(line) = new_failure(outcome, noted) {
                    // A terminal that is gone shows nothing, and nothing is lost.
                    let _ = self.screen.println(cut(&colored(line), 0));
                }
                if let Some(overrun) = &noted.overrun {
                    let _ = self.screen.println(colored(new_overrun(overrun)));
                }
            }
            Event::TestDecided { .. } => {}
            // The table that follows says it all once more, and better.
            Event::Ended => {
                if let Some(all) = &self.all {
                    all.shown.disable_steady_tick();
                }
                self.asking = None;
                let _ = self.screen.clear();
                self.screen.set_draw_target(ProgressDrawTarget::hidden());
            }
        }
    }
}

impl Bars {
    fn start(&mut self, session: &Session) {
        let (status, screen) = (self.status.clone(), self.screen.clone());
        // Without an answer the bars still tell how far it is.
        self.asking = StatusListener::begin(true, move || {
            let _ = screen.println(status.text().trim_end());
        })
        .ok();
        if self.asking.as_ref().is_some_and(StatusListener::has_keys) {
            self.hint = "press a key to see all workers; latest: ";
        }
        let ids = || session.tests.iter().map(|test| test.id.as_str());
        let width = ids().map(str::len).max().unwrap_or(0);
        if session.tests.len() <= MOST_BARS {
            let one = style(&format!("{{prefix:{width}}} {{bar:10}} {{pos}}/{{len}} {{wide_msg}}"));
            let bar = |(test, id)| Bar::new(&self.screen, id, session.planned(test), &one);
            self.tests = ids().enumerate().map(bar).collect();
        }
        let sums =
            style("{spinner} {bar:20} {pos}/{len} runs{left} {wide_msg}").with_key("left", left);
        let all = Bar::new(&self.screen, "", session.all_planned(), &sums);
        all.shown.enable_steady_tick(Duration::from_millis(100));
        self.all = Some(all);
        let latest = self.screen.add(ProgressBar::new_spinner());
        latest.set_style(style(&format!("{:LATEST_INDENT$}{{wide_msg}}", "")));
        self.latest = Some(latest);
        self.ids = ids().map(str::to_owned).collect();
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
fn cut(text: &str, used: usize) -> Cow<'_, str> {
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

impl Bar {
    fn new(screen: &MultiProgress, prefix: &str, runs: u64, style: &ProgressStyle) -> Self {
        let shown = ProgressBar::new(runs).with_style(style.clone());
        // Another shard may have all runs of a test.
        let shown = if runs > 0 { screen.add(shown) } else { ProgressBar::hidden() };
        shown.set_prefix(prefix.to_owned());
        Self { shown, failed: 0 }
    }

    fn count(&mut self, passed: bool) {
        self.shown.inc(1);
        if passed {
            return;
        }
        self.failed += 1;
        let failed = styled(FAILED, format_args!("{} failed", self.failed));
        self.shown.set_message(colored(failed));
    }
}

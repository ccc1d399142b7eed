//! Shows the progress of a running session, as progress bars on a terminal and as plain lines
//! otherwise. All output goes to standard error, so that standard output contains only the result.
//!
//! | module | purpose |
//! | --- | --- |
//! | `bars` | draws the progress bars of `grader run` |
//! | `run_output` | shows the output of runs that pass |
//! | `status` | lists the active runs on request |
//! | `key_listener` | detects the key press that requests this list |
//!
//! Other commands show one bar or spinner. They use [`Progress`] and
//! [`Activity`](crate::terminal::Activity) directly, which are defined in the file
//! `terminal/progress.rs` of the crate [`grader_base`].

mod bars;
mod key_listener;
mod run_output;
mod status;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use anstyle::{AnsiColor, Style};
use protocol::{Clock, Failure, FailureKind};
use reports::groups::{GROUP_CAP, Key};
use reports::unbuilt::STEP;
use reports::units::on_real_clock;
use reports::{Overrun, RunOutcome, TestVerdict};

use self::bars::ProgressBars;
use self::key_listener::KeyListener;
pub use self::run_output::PassedOutput;
use self::status::SessionStatus;
pub use self::status::answer_status_signals;
use crate::session::Session;
use crate::session::event::{Event, Reporter};
use crate::terminal::{self, Progress, ProgressMode};

/// Shows the progress of a session from its start to its end.
pub struct ProgressReporter {
    mode: ProgressMode,
    view: Option<ProgressView>,
    /// Whether the output of passing runs is shown, mentioned in a note, or ignored.
    pub passed_output: PassedOutput,
}

impl ProgressReporter {
    pub fn new(mode: ProgressMode) -> Self {
        Self { mode, view: None, passed_output: PassedOutput::default() }
    }
}

impl Reporter for ProgressReporter {
    fn on_event(&mut self, event: &Event<'_>) {
        if let Event::RunFinished { outcome, effect, log, .. } = event
            && effect.passed
            && let Some(text) = self.passed_output.text(outcome, log)
        {
            match &self.view {
                Some(view) => view.status.progress.line(&text),
                None => terminal::tell(&format!("{text}\n")),
            }
        }
        match (event, &mut self.view) {
            (Event::Started(session), view) if self.mode != ProgressMode::None => {
                *view = Some(ProgressView::new(session, self.mode));
            }
            (Event::Ended, view) => *view = None,
            (Event::Confirming { .. }, _) => {
                Progress::new(self.mode, None, "")
                    .line(&event.confirming_message().unwrap_or_default());
            }
            (_, Some(view)) => view.on_event(event),
            (_, None) => {}
        }
    }
}

/// The progress display of a running session. Dropping it clears the progress bars.
struct ProgressView {
    /// Prints the status on a key press, and prevents typed characters from appearing among the
    /// progress bars.
    listener: Option<KeyListener>,
    status: Arc<SessionStatus>,
    bars: Option<ProgressBars>,
    /// The full ID of each test, by test index.
    test_ids: Vec<String>,
    /// For each test, its planned clock and the number of its runs that used a different clock.
    clocks: Vec<(Clock, u64)>,
    /// The build error message for each test whose lab failed to build, by test index.
    build_errors: BTreeMap<usize, String>,
    /// The failure causes that have already been printed. `None` in fail-fast mode, which prints no
    /// causes because the report follows the first failure immediately.
    printed_causes: Option<BTreeSet<Key>>,
}

impl ProgressView {
    fn new(session: &Session, mode: ProgressMode) -> Self {
        let progress = Progress::new(mode, session.total_max_runs(), "");
        let bars = progress.bar.as_ref().map(|total| ProgressBars::new(session, total));
        let status = Arc::new(SessionStatus::new(session, progress.spinning()));
        status::set_shown_session(Some(Arc::clone(&status)));
        let listener = bars.as_ref().and_then(|_| KeyListener::spawn(status::print_status));
        let test_ids = session.tests.iter().map(|test| test.id.clone()).collect();
        let clocks = session.tests.iter().map(|test| (test.clock, 0)).collect();
        let printed_causes = (!session.fail_fast).then(BTreeSet::new);
        Self {
            listener,
            status,
            bars,
            test_ids,
            clocks,
            build_errors: BTreeMap::new(),
            printed_causes,
        }
    }

    fn on_event(&mut self, event: &Event<'_>) {
        let Self { listener, status, bars, test_ids, clocks, build_errors, printed_causes } = self;
        let progress = &status.progress;
        match (event, bars) {
            (Event::RunStarted { job, seed }, Some(bars)) => {
                let has_keys = listener.is_some();
                let hint =
                    if has_keys { "press a key to list active runs; last started: " } else { "" };
                let run = format!("{hint}{}, run {}", test_ids[job.test], job.iteration + 1);
                bars.show_latest(&run, *seed);
            }
            (Event::RunFinished { job, outcome, effect, .. }, bars) => {
                status.record_run(effect.passed);
                if let Some(bars) = bars {
                    bars.record_run(job.test, effect.passed);
                }
                let (clock, other_clock_runs) = &mut clocks[job.test];
                *other_clock_runs +=
                    u64::from(outcome.record.as_ref().is_some_and(|record| record.clock != *clock));
                let line = match outcome
                    .failure
                    .as_ref()
                    .filter(|failure| failure.step.as_deref() == Some(STEP))
                {
                    Some(Failure { message, .. }) => {
                        let is_new = build_errors.values().all(|printed| printed != message);
                        build_errors.insert(job.test, message.clone());
                        is_new.then(|| format!("{} {message}", styled(FAIL_STYLE, "FAIL")))
                    }
                    None => printed_causes
                        .as_mut()
                        .and_then(|printed| new_failure_line(outcome, printed)),
                };
                match line {
                    Some(line) if bars.is_some() => {
                        progress.line(&bars::truncate_to_line(&line, 0));
                    }
                    Some(line) => progress.line(&line),
                    None => {}
                }
                if let Some(overrun) = &effect.overrun {
                    progress.line(&overrun_line(overrun));
                }
                progress.heartbeat(|| status.summary());
            }
            (Event::TestDecided { test, .. }, _) if build_errors.contains_key(test) => {}
            (Event::TestDecided { test, verdict: TestVerdict::NotImplemented, .. }, None) => {
                let label = styled(TODO_STYLE, "todo ");
                progress.line(&format!("{label} {} is not implemented", test_ids[*test]));
            }
            (Event::TestDecided { test, verdict, runs, failed, figures }, None) => {
                let label = match verdict {
                    TestVerdict::Pass => styled(PASS_STYLE, "pass "),
                    TestVerdict::Flaky => styled(FAIL_STYLE, "flaky"),
                    TestVerdict::Undetermined => styled(FAIL_STYLE, "?    "),
                    TestVerdict::Fail | TestVerdict::NotImplemented => styled(FAIL_STYLE, "fail "),
                };
                let (id, passed) = (&test_ids[*test], runs - failed);
                let median_prefix = if *runs > 1 { "median " } else { "" };
                let figures = figures.map_or_else(String::new, |f| format!(": {median_prefix}{f}"));
                let mark = on_real_clock(clocks[*test].1, *runs);
                let mark = mark.map_or_default(|mark| format!(" ({mark})"));
                progress.line(&format!("{label} {id} {passed} of {runs}{mark}{figures}"));
            }
            _ => {}
        }
    }
}

impl Drop for ProgressView {
    fn drop(&mut self) {
        status::set_shown_session(None);
    }
}

/// Text style for failures.
const FAIL_STYLE: Style = AnsiColor::Red.on_default().bold();
/// Text style for passed tests.
const PASS_STYLE: Style = AnsiColor::Green.on_default();

/// Text style for tests that are not implemented yet.
const TODO_STYLE: Style = AnsiColor::Yellow.on_default();

/// Wraps `text` in the ANSI escape codes for `style`.
fn styled(style: Style, text: impl fmt::Display) -> String {
    format!("{style}{text}{style:#}")
}

/// Returns the progress line for a failed run, and adds its cause to `printed`. Returns `None` if
/// the run passed, the cause was already printed, too many causes were printed, or the code is not
/// implemented.
fn new_failure_line(outcome: &RunOutcome, printed: &mut BTreeSet<Key>) -> Option<String> {
    let failure =
        outcome.verdict().filter(|failure| failure.kind != FailureKind::NotImplemented)?;
    if printed.len() >= GROUP_CAP || !printed.insert(Key::across_tests(&failure)) {
        return None;
    }
    let label = styled(FAIL_STYLE, "FAIL");
    let (test, seed, number) = (&outcome.test, outcome.seed, outcome.iteration + 1);
    let headline = failure.headline();
    let headline = headline.lines().next().unwrap_or_default();
    Some(format!("{label} {test}, run {number}: {headline} (seed {seed})"))
}

/// Returns the progress line for an iteration that exceeded the total time limit of its suites.
fn overrun_line(overrun: &Overrun) -> String {
    let label = styled(FAIL_STYLE, "FAIL");
    let Overrun { name, iteration, time_s, limit_s } = overrun;
    let number = iteration + 1;
    format!(
        "{label} {name}, iteration {number}: the tests have taken {time_s:.3} s in total, but the \
         limit is {limit_s} s"
    )
}

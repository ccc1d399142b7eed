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

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use anstyle::{AnsiColor, Style};
use protocol::FailureKind;
use reports::groups::{GROUP_CAP, Key};
use reports::{Overrun, RunOutcome};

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
        let printed_causes = (!session.fail_fast).then(BTreeSet::new);
        Self { listener, status, bars, test_ids, printed_causes }
    }

    fn on_event(&mut self, event: &Event<'_>) {
        let Self { listener, status, bars, test_ids, printed_causes } = self;
        match (event, bars) {
            (Event::RunStarted { job, seed }, Some(bars)) => {
                let has_keys = listener.is_some();
                let hint =
                    if has_keys { "press a key to list active runs; last started: " } else { "" };
                let run = format!("{hint}{}, run {}", test_ids[job.test], job.iteration + 1);
                bars.show_latest(&run, *seed);
            }
            (Event::RunFinished { job, outcome, effect, .. }, Some(bars)) => {
                status.record_run(effect.passed);
                bars.record_run(job.test, effect.passed);
                // A user who watches the bars can stop a long session at a failure. A log gets each
                // failure only once, in the report.
                let failure = printed_causes.as_mut().and_then(|seen| new_failure(outcome, seen));
                for text in failure.into_iter().chain(effect.overrun.as_ref().map(describe_overrun))
                {
                    let line = format!("{} {text}", styled(FAIL_STYLE, "FAIL"));
                    status.progress.line(&bars::truncate_to_line(&line, 0));
                }
            }
            (Event::RunFinished { effect, .. }, None) => {
                status.record_run(effect.passed);
                status.progress.heartbeat(|| status.summary());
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

/// Wraps `text` in the ANSI escape codes for `style`.
fn styled(style: Style, text: impl fmt::Display) -> String {
    format!("{style}{text}{style:#}")
}

/// Describes a failed run, and adds its cause to `printed`. Returns `None` if the run passed, the
/// cause was already printed, too many causes were printed, or the code is not implemented.
fn new_failure(outcome: &RunOutcome, printed: &mut BTreeSet<Key>) -> Option<String> {
    let failure =
        outcome.verdict().filter(|failure| failure.kind != FailureKind::NotImplemented)?;
    if printed.len() >= GROUP_CAP || !printed.insert(Key::across_tests(&failure)) {
        return None;
    }
    let headline = failure.headline_without_hint();
    Some(format!("{}: {}", outcome.test, headline.lines().next().unwrap_or_default()))
}

/// Describes an iteration that exceeded the total time limit of its suites.
fn describe_overrun(overrun: &Overrun) -> String {
    let Overrun { name, iteration, time_s, limit_s } = overrun;
    let number = iteration + 1;
    format!(
        "{name}, iteration {number}: the tests took {time_s:.3} s, but the limit is {limit_s} s"
    )
}

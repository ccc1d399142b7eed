//! The progress of a session while it runs: bars on a terminal, lines elsewhere. All of it goes to
//! standard error, so that standard output holds the result alone.

mod ask;
mod bars;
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

use self::ask::StatusListener;
use self::bars::Bars;
use self::status::Status;
use super::Session;
use super::event::{Event, Reporter};
use crate::terminal::{Progress, ProgressMode};

/// Shows the progress of a session from its start to its end.
pub struct ProgressReporter {
    mode: ProgressMode,
    view: Option<View>,
}

impl ProgressReporter {
    pub fn new(mode: ProgressMode) -> Self {
        Self { mode, view: None }
    }
}

impl Reporter for ProgressReporter {
    fn see(&mut self, event: &Event<'_>) {
        match (event, &mut self.view) {
            (Event::Started(session), view) if self.mode != ProgressMode::None => {
                *view = Some(View::new(session, self.mode));
            }
            (Event::Ended, view) => *view = None,
            (Event::Confirming { .. }, _) => {
                Progress::new(self.mode, None, "").line(&event.confirming().unwrap_or_default());
            }
            (_, Some(view)) => view.see(event),
            (_, None) => {}
        }
    }
}

/// The progress bars of a running session. Dropping it clears them.
struct View {
    /// Answers keys and the signal, and keeps what is typed out of the bars.
    listener: Option<StatusListener>,
    progress: Arc<Progress>,
    bars: Option<Bars>,
    status: Arc<Status>,
    /// By test: its clock, and how many of its runs were on another.
    clocks: Vec<(Clock, u64)>,
    /// The tests whose labs do not build, each with the message that names its lab.
    unbuilt: BTreeMap<usize, String>,
    /// The causes of failure that were shown. `None` if none is to be: the session ends at the
    /// first, and its report follows at once.
    causes: Option<BTreeSet<Key>>,
}

impl View {
    fn new(session: &Session, mode: ProgressMode) -> Self {
        let progress = Progress::new(mode, Some(session.all_planned()), "");
        let bars = progress.bar.as_ref().map(|total| Bars::new(session, total));
        let (progress, status) = (Arc::new(progress.spinning()), Arc::new(Status::new(session)));
        let answer = {
            let (progress, status) = (Arc::clone(&progress), Arc::clone(&status));
            move || progress.line(&status.text())
        };
        // Progress is still shown if questions cannot be heard.
        let listener = StatusListener::begin(bars.is_some(), answer).ok();
        let clocks = session.tests.iter().map(|test| (test.clock, 0)).collect();
        let causes = (!session.fail_fast).then(BTreeSet::new);
        Self { listener, progress, bars, status, clocks, unbuilt: BTreeMap::new(), causes }
    }

    fn see(&mut self, event: &Event<'_>) {
        let Self { listener, progress, bars, status, clocks, unbuilt, causes } = self;
        status.see(event);
        match (event, bars) {
            (Event::RunStarted { job, seed }, Some(bars)) => {
                let has_keys = listener.as_ref().is_some_and(StatusListener::has_keys);
                let hint = if has_keys { "press a key to see all workers; latest: " } else { "" };
                let run = format!("{hint}{}, run {}", status.tests[job.test], job.iteration + 1);
                bars.show_latest(&run, *seed);
            }
            (Event::RunFinished { job, outcome, noted }, bars) => {
                if let Some(bars) = bars {
                    bars.count(job.test, noted.passed);
                }
                let (clock, left) = &mut clocks[job.test];
                *left += u64::from(outcome.record.as_ref().is_some_and(|it| it.clock != *clock));
                let line =
                    match outcome.failure.as_ref().filter(|it| it.step.as_deref() == Some(STEP)) {
                        Some(Failure { message, .. }) => {
                            let is_new = unbuilt.values().all(|told| told != message);
                            unbuilt.insert(job.test, message.clone());
                            is_new.then(|| format!("{} {message}", styled(FAILED, "FAIL")))
                        }
                        None => causes.as_mut().and_then(|shown| new_failure(outcome, shown)),
                    };
                match line {
                    Some(line) if bars.is_some() => progress.line(&bars::cut(&line, 0)),
                    Some(line) => progress.line(&line),
                    None => {}
                }
                if let Some(overrun) = &noted.overrun {
                    progress.line(&new_overrun(overrun));
                }
                progress.heartbeat(|| status.counts());
            }
            (Event::TestDecided { test, .. }, _) if unbuilt.contains_key(test) => {}
            (Event::TestDecided { test, verdict: TestVerdict::NotImplemented, .. }, None) => {
                let word = styled(UNWRITTEN, "todo ");
                progress.line(&format!("{word} {} is not implemented", status.tests[*test]));
            }
            (Event::TestDecided { test, verdict, runs, failed, figures }, None) => {
                let word = match verdict {
                    TestVerdict::Pass => styled(PASSED, "pass "),
                    TestVerdict::Flaky => styled(FAILED, "flaky"),
                    TestVerdict::Undetermined => styled(FAILED, "?    "),
                    TestVerdict::Fail | TestVerdict::NotImplemented => styled(FAILED, "fail "),
                };
                let (id, passed) = (&status.tests[*test], runs - failed);
                let middle = if *runs > 1 { "median " } else { "" };
                let figures = figures.map_or_else(String::new, |f| format!(": {middle}{f}"));
                let mark = on_real_clock(clocks[*test].1, *runs);
                let mark = mark.map(|mark| format!(" ({mark})")).unwrap_or_default();
                progress.line(&format!("{word} {id} {passed} of {runs}{mark}{figures}"));
            }
            _ => {}
        }
    }
}

/// Style of what failed.
const FAILED: Style = AnsiColor::Red.on_default().bold();
/// Style of what passed.
const PASSED: Style = AnsiColor::Green.on_default();

/// Style of what is not written yet.
const UNWRITTEN: Style = AnsiColor::Yellow.on_default();

/// `text` in `style`.
fn styled(style: Style, text: impl fmt::Display) -> String {
    format!("{style}{text}{style:#}")
}

/// The line for a failure whose cause is not among those `shown`, as it happens. Code that is not
/// written is no news.
fn new_failure(outcome: &RunOutcome, shown: &mut BTreeSet<Key>) -> Option<String> {
    let failure = outcome.verdict().filter(|of| of.kind != FailureKind::NotImplemented)?;
    if shown.len() >= GROUP_CAP || !shown.insert(Key::across_tests(&failure)) {
        return None;
    }
    let failed = styled(FAILED, "FAIL");
    let (test, seed, number) = (&outcome.test, outcome.seed, outcome.iteration + 1);
    let headline = failure.headline();
    let headline = headline.lines().next().unwrap_or_default();
    Some(format!("{failed} {test}, run {number}: {headline} (seed {seed})"))
}

/// An iteration that took longer than its suites may take as a whole, as it happens.
fn new_overrun(overrun: &Overrun) -> String {
    let failed = styled(FAILED, "FAIL");
    let Overrun { name, iteration, time_s, limit_s } = overrun;
    let number = iteration + 1;
    format!(
        "{failed} {name}, iteration {number}: has taken {time_s:.3} s, the limit is {limit_s} s"
    )
}

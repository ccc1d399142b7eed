//! Takes in the runs for the report, and keeps the logs that it will name.

use protocol::trace::stderr::PREFIX;
use protocol::{Failure, FailureKind};
use reports::groups::OUTPUT_LINES;
use reports::part::Line;
use reports::{Aggregate, Noted, RunOutcome, SourceCheck, TestVerdict};
use runner::{Ending, RunResult};

use super::Session;
use super::interim::Interim;
use super::logs::Logs;
use super::part::PartFile;
use super::queue::Job;
use super::replay_line::{Origin, ReplayLine, ReplayTarget};

/// The runs so far.
pub struct Collector<'a> {
    /// The figures.
    pub aggregate: Aggregate,
    /// The logs.
    pub logs: Logs,
    /// Whether a run that passes with a warning counts as one that fails.
    pub warnings_fail: bool,
    /// Program and settings that the runs are made with, for replay lines.
    pub origin: Origin,
    /// Reports that are written while the session goes on.
    interim: Option<Interim<'a>>,
    /// The file for each single run, where this is a shard.
    pub part: Option<&'a PartFile>,
    /// Progress by test.
    tests: Vec<Progress>,
}

/// How far a test is.
#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// Runs that began.
    begun: u64,
    /// Runs that ended.
    ended: u64,
    /// Whether it was told that no further run will come.
    is_decided: bool,
}

impl<'a> Collector<'a> {
    /// An empty collector for a session of `tests` tests.
    pub fn new(
        aggregate: Aggregate,
        logs: Logs,
        origin: Origin,
        interim: Option<Interim<'a>>,
        tests: usize,
    ) -> Self {
        let tests = vec![Progress::default(); tests];
        Self { aggregate, logs, warnings_fail: false, origin, interim, part: None, tests }
    }

    /// Takes notice of a run's begin.
    pub fn begin(&mut self, job: Job) {
        self.tests[job.test].begun += 1;
    }

    /// Writes what is known so far, if it is time for that.
    pub(crate) fn tend(&mut self) {
        if let Some(interim) = &mut self.interim {
            interim.tend(&self.aggregate);
        }
    }

    /// Takes in a run.
    pub fn take(&mut self, session: &Session, job: Job, result: &RunResult) -> (RunOutcome, Noted) {
        self.tests[job.test].ended += 1;
        self.interim.iter_mut().for_each(Interim::notice);
        let test = &session.tests[job.test];
        let seed = session.seed_of(job);
        let warned = self.warnings_fail.then(|| warning(result)).flatten();
        let mut failure = result.failure().cloned().or(warned);
        if let Some(failure) = failure.as_mut().filter(|_| !result.pages.is_empty()) {
            failure.details.push("the tester's own page is kept beside the log".to_owned());
        }
        let failed = result.ending != Ending::Passed || failure.is_some();
        let violates = result.record.iter().flat_map(|it| &it.watched).any(|it| it.violated);
        let log = failed && !result.log.is_empty();
        let outcome = RunOutcome {
            test: test.id.clone(),
            iteration: job.iteration,
            seed,
            failure,
            is_disturbed: result.cause == Some(protocol::Cause::Machine),
            record: result.record.clone(),
            wall_s: result.wall_s,
            cpu_s: None,
            output: if failed { last_words(result) } else { Vec::new() },
            log: log.then(|| self.logs.file(&test.id, seed)),
            replay: if failed || violates {
                self.replay(session, job, result)
            } else {
                String::new()
            },
        };
        let noted = self.aggregate.record(&outcome);
        if let Some(file) = outcome.log.as_ref().filter(|_| noted.told) {
            self.logs.keep(file, &result.log, &result.pages);
        }
        self.note(|| Line::Run(Box::new(outcome.clone())));
        (outcome, noted)
    }

    /// Takes in a check of the sources, if its test is selected.
    pub(crate) fn record_check(&mut self, check: SourceCheck) {
        if self.aggregate.has(&check.test) {
            self.note(|| Line::Check(check.clone()));
            self.aggregate.record_check(check);
        }
    }

    /// Takes in a run of an exploration.
    pub fn explored(&mut self, outcome: &RunOutcome) {
        self.interim.iter_mut().for_each(Interim::notice);
        self.aggregate.record(outcome);
        self.note(|| Line::Run(Box::new(outcome.clone())));
        self.tend();
    }

    /// Adds a line to the part.
    fn note(&self, line: impl FnOnce() -> Line) {
        if let Some(part) = self.part {
            part.add(line());
        }
    }

    fn replay(&self, session: &Session, job: Job, result: &RunResult) -> String {
        let test = &session.tests[job.test];
        ReplayLine {
            origin: &self.origin,
            what: ReplayTarget::Test(&test.id),
            seed: session.seed_of(job),
            clock: result.clock,
            policy: session.policy,
            isolation: session.isolation_of(job.test, session.seed_of(job)),
            limits: test.overrides,
            mark: result.mark(),
        }
        .to_string()
    }

    /// The verdict on a test, its runs and its failed runs, if that was its last run: of all that
    /// were planned, or of those that were begun before it was given up.
    pub fn decided(&mut self, session: &Session, job: Job) -> Option<(TestVerdict, u64, u64)> {
        let progress = &mut self.tests[job.test];
        let last = progress.ended == progress.begun && session.hang_tracker.gave_up(job.test);
        if progress.is_decided || (progress.ended < session.planned(job.test) && !last) {
            return None;
        }
        progress.is_decided = true;
        let test = &session.tests[job.test].id;
        let (runs, failed) = self.aggregate.progress(test)?;
        Some((self.aggregate.verdict(test)?, runs, failed))
    }

    /// Number of runs of the test with this index that have ended.
    pub fn ended(&self, test: usize) -> u64 {
        self.tests[test].ended
    }

    /// Whether runs of the first `made` iterations are missing that were not given up.
    pub(crate) fn ended_early(&self, session: &Session, made: u64) -> bool {
        let missing = |test: usize| {
            self.ended(test) < session.shard.runs(test, made) && !session.hang_tracker.gave_up(test)
        };
        (0..self.tests.len()).any(missing)
    }
}

/// The first warning of a run that passed, as a failure.
fn warning(result: &RunResult) -> Option<Failure> {
    let record = result.record.as_ref().filter(|_| result.ending == Ending::Passed)?;
    let warning = record.warnings.first()?;
    Some(Failure::new(FailureKind::Check, format!("warning: {warning}")))
}

/// The heading under which the judge of a lab in Go repeats its last output, after a crash.
const AFTER_GOROUTINES: &str = "before the list of goroutines, it printed:";

/// The first words of a traceback in Python, Java and Go, which a failure with a place has summed
/// up, and the most lines that one has.
const TRACEBACKS: [&str; 5] =
    ["Traceback (most recent", "Exception in thread ", "panic: ", "fatal error: ", "SIGQUIT: "];
const TRACEBACK_LINES: usize = 4000;

/// The last lines that a failed run printed, for people who do not have its log. What the failure
/// itself tells is not among them: all that the runtime says, and the rest of a panic's message.
fn last_words(result: &RunResult) -> Vec<String> {
    // Without a record, the failure quotes them.
    if result.record.is_none() {
        return Vec::new();
    }
    let told = result.failure().map(|failure| &failure.details[..]).unwrap_or_default();
    let is_told = |line: &String| line.starts_with(PREFIX) || told.contains(line);
    let mut lines = result.log.last_lines(OUTPUT_LINES + told.len() + TRACEBACK_LINES);
    if result.failure().is_some_and(|it| it.kind == FailureKind::Crash && it.location.is_some()) {
        let is_heading = |line: &String| TRACEBACKS.iter().any(|start| line.starts_with(start));
        lines.truncate(lines.iter().rposition(is_heading).unwrap_or(lines.len()));
    }
    lines.drain(..lines.len().saturating_sub(OUTPUT_LINES + told.len()));
    if let Some(heading) = lines.iter().rposition(|line| line == AFTER_GOROUTINES) {
        lines.drain(..=heading);
    }
    lines.retain(|line| !is_told(line));
    lines.split_off(lines.len().saturating_sub(OUTPUT_LINES))
}

//! Collects the results of runs for the report, and saves the logs that the report refers to.

use protocol::FailureKind;
use protocol::trace::stderr::PREFIX;
use reports::groups::OUTPUT_LINES;
use reports::part::Line;
use reports::{Aggregate, RunEffect, RunOutcome, SourceCheck};
use runner::RunResult;

use super::Session;
use super::forecast::Forecast;
use super::interim::InterimReporter;
use super::logs::LogFolder;
use super::part::PartFile;
use super::pool::FinishedRun;
use super::queue::Job;
use super::replay_line::{ReplayLine, ReplayTarget, RunOrigin};

/// Accumulates the results of the finished runs of a session.
pub struct Collector<'a> {
    /// The aggregated results from which the report is built.
    pub(crate) aggregate: Aggregate,
    /// The folder in which the logs of failed runs are saved.
    pub(crate) logs: LogFolder,
    /// The program and settings of the runs, which are needed to build replay commands.
    pub(crate) origin: &'a RunOrigin,
    /// Writes interim reports while the session is running.
    interim: Option<InterimReporter<'a>>,
    /// The file that records every run, if this session is a shard.
    pub(crate) part_file: Option<&'a PartFile>,
    /// Estimates which missing runs are due to a busy machine. `None` if the session has no
    /// deadline or awards no points.
    pub(crate) forecast: Option<Forecast<'a>>,
    /// The progress of each test, by test index.
    test_progress: Vec<TestProgress>,
}

/// Counts the finished runs of one test.
#[derive(Clone, Copy, Debug, Default)]
struct TestProgress {
    /// Number of runs that have finished.
    finished_runs: u64,
    /// The iteration number after the highest iteration that has finished.
    end_iteration: u64,
}

impl<'a> Collector<'a> {
    /// Creates an empty collector for a session with `test_count` tests.
    pub(crate) fn new(
        aggregate: Aggregate,
        logs: LogFolder,
        origin: &'a RunOrigin,
        interim: Option<InterimReporter<'a>>,
        test_count: usize,
    ) -> Self {
        let test_progress = vec![TestProgress::default(); test_count];
        Self { aggregate, logs, origin, interim, part_file: None, forecast: None, test_progress }
    }

    /// Writes an interim report if one is due.
    pub(crate) fn write_interim_if_due(&mut self) {
        if let Some(interim) = &mut self.interim {
            interim.write_if_due(&self.aggregate, self.forecast.as_ref());
        }
    }

    /// Records the result of a finished run, and saves its log if the report refers to that log.
    pub(crate) fn record_result(
        &mut self,
        session: &Session,
        job: Job,
        run: &FinishedRun,
    ) -> (RunOutcome, RunEffect) {
        let result = &run.result;
        let progress = &mut self.test_progress[job.test];
        progress.finished_runs += 1;
        progress.end_iteration = progress.end_iteration.max(job.iteration + 1);
        self.forecast.iter_mut().for_each(|forecast| forecast.record_run(job.test, run));
        self.interim.iter_mut().for_each(InterimReporter::mark_stale);
        let test = &session.tests[job.test];
        let seed = session.run_seed(job);
        let mut failure = result.failure().cloned();
        if let Some(failure) = failure.as_mut().filter(|_| !result.pages.is_empty()) {
            failure.details.push(
                "the course's test code also generated an HTML page, which is saved next to the \
                 log file"
                    .to_owned(),
            );
        }
        let failed = !result.passed();
        let has_violation = result
            .record
            .iter()
            .flat_map(|record| &record.watched)
            .any(|property| property.violated);
        let has_log = failed && (!result.log.is_empty() || result.evidence.is_some());
        let outcome = RunOutcome {
            test: test.id.clone(),
            iteration: job.iteration,
            seed,
            failure,
            is_disturbed: result.cause == Some(protocol::Cause::Machine),
            record: result.record.clone(),
            wall_s: result.wall_s,
            cpu_s: Some(run.cpu_time.as_secs_f64()),
            output: if failed { last_output_lines(result) } else { Vec::new() },
            log: has_log.then(|| self.logs.log_path(&test.id, seed)),
            replay: if failed || has_violation || is_replaced(result) {
                self.replay_command(session, job, result)
            } else {
                String::new()
            },
        };
        let noted = self.aggregate.record(&outcome);
        if let Some(file) = outcome.log.as_ref().filter(|_| noted.is_example) {
            self.logs.save(&test.id, file, result);
        }
        self.append_to_part_file(|| Line::Run(Box::new(outcome.clone())));
        (outcome, noted)
    }

    /// Records the result of a source code check, if the check's test is selected.
    pub(crate) fn record_check(&mut self, check: SourceCheck) {
        if self.aggregate.has(&check.test) {
            self.append_to_part_file(|| Line::Check(check.clone()));
            self.aggregate.record_check(check);
        }
    }

    /// Records the outcome of one run of an exploration.
    pub(crate) fn record_explored_run(&mut self, outcome: &RunOutcome) {
        self.interim.iter_mut().for_each(InterimReporter::mark_stale);
        self.aggregate.record(outcome);
        self.append_to_part_file(|| Line::Run(Box::new(outcome.clone())));
        self.write_interim_if_due();
    }

    /// Appends a line to the shard's part file, if this session is a shard.
    fn append_to_part_file(&self, line: impl FnOnce() -> Line) {
        if let Some(part) = self.part_file {
            part.append(line());
        }
    }

    fn replay_command(&self, session: &Session, job: Job, result: &RunResult) -> String {
        let test = &session.tests[job.test];
        // If a simulated run was repeated on the real clock and passed there, the command must
        // replay the simulated attempt. Only that attempt shows the problem.
        let is_fallback = is_replaced(result) && result.clock != test.clock;
        ReplayLine {
            origin: self.origin,
            target: ReplayTarget::Test(&test.id),
            seed: session.run_seed(job),
            clock: if is_fallback { test.clock } else { result.clock },
            policy: session.policy,
            isolation: session.run_isolation(job.test, session.run_seed(job)),
            limits: test.limit_overrides,
            mark: result.mark(),
        }
        .to_string()
    }

    /// Returns the number of finished runs of the test with index `test`.
    pub(crate) fn finished_runs(&self, test: usize) -> u64 {
        self.test_progress[test].finished_runs
    }

    /// Counts the added runs of each test as planned, up to the last one that has finished.
    /// `--rerun-failed` then repeats that run too, even if an earlier run was cancelled.
    pub(crate) fn plan_added_runs(&mut self, session: &Session) {
        for (test, progress) in session.tests.iter().zip(&self.test_progress) {
            self.aggregate.plan(&test.id, progress.end_iteration.max(session.count));
        }
    }

    /// Returns whether any run of the first `iterations` iterations is missing. Tests that were
    /// abandoned because they hang are ignored.
    pub(crate) fn ended_early(&self, session: &Session, iterations: u64) -> bool {
        let has_missing_runs = |test: usize| {
            self.finished_runs(test) < session.shard.runs(test, iterations)
                && !session.hang_tracker.is_abandoned(test)
        };
        (0..self.test_progress.len()).any(has_missing_runs)
    }
}

/// Returns whether the run passed only in a second attempt, after its simulated attempt did not.
fn is_replaced(result: &RunResult) -> bool {
    result.passed() && result.record.as_ref().is_some_and(|record| record.is_replacement)
}

/// After a crash in a Go lab, the judge prints this heading and then repeats the test's last
/// output. The heading is a marker in the log, and must equal the one in `judge.go`.
const GO_LAST_OUTPUT_HEADING: &str = "before the list of goroutines, the test printed";

/// Prefixes of the first line of a traceback in Python, Java and Go. They are used to omit the
/// traceback from the output if the failure already gives the source location of the crash.
const TRACEBACK_PREFIXES: [&str; 5] =
    ["Traceback (most recent", "Exception in thread ", "panic: ", "fatal error: ", "SIGQUIT: "];
/// Maximum expected number of lines in a traceback.
const MAX_TRACEBACK_LINES: usize = 4000;

/// Returns the last lines that a failed run printed, for readers who do not have the log file.
///
/// Omits the lines that the failure already reports, which are the runtime's own messages and the
/// remaining lines of a panic message.
fn last_output_lines(result: &RunResult) -> Vec<String> {
    // If the run has no record, the failure already quotes the last output lines.
    if result.record.is_none() {
        return Vec::new();
    }
    let details = result.failure().map_or_default(|failure| &failure.details[..]);
    let is_reported = |line: &String| line.starts_with(PREFIX) || details.contains(line);
    let mut lines = result.log.last_lines(OUTPUT_LINES + details.len() + MAX_TRACEBACK_LINES);
    if result
        .failure()
        .is_some_and(|failure| failure.kind == FailureKind::Crash && failure.location.is_some())
    {
        let is_heading =
            |line: &String| TRACEBACK_PREFIXES.iter().any(|prefix| line.starts_with(prefix));
        lines.truncate(lines.iter().rposition(is_heading).unwrap_or(lines.len()));
    }
    lines.drain(..lines.len().saturating_sub(OUTPUT_LINES + details.len()));
    if let Some(heading) = lines.iter().rposition(|line| line.starts_with(GO_LAST_OUTPUT_HEADING)) {
        lines.drain(..=heading);
    }
    lines.retain(|line| !is_reported(line));
    lines.split_off(lines.len().saturating_sub(OUTPUT_LINES))
}

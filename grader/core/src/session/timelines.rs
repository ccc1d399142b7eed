//! Saves the timelines of failed runs, and of other runs for comparison, so that reports can draw
//! them.
//!
//! It is not known in advance which run will fail, and tracing every run would cost more than the
//! runs themselves. A few failed runs are therefore repeated with tracing after the session. On the
//! simulated clock, the same seed reproduces the same run. If the repeated run differs, the report
//! gets a note instead of a timeline. For runs on the real clock, see [`super::evidence`].

use std::cell::Cell;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result, ensure};
use protocol::{Clock, FailureKind, Request};
use reports::model::{ComparedRun, FailureGroup, Seed};
use reports::remarks::Subject;
use reports::{Report, Timeline};
use runner::{CancelToken, RunResult, run_once};

use super::Session;
use super::hang_tracker::is_hang;
use super::logs::run_file_stem;
use super::queue::Job;
use crate::plan::scoring::TestPatterns;
use crate::trace::TraceFile;

/// Maximum number of failure timelines for one test. The first listed failures are chosen.
const MAX_TIMELINES_PER_TEST: usize = 2;
/// Maximum number of failure timelines for a whole session.
const MAX_TIMELINES_PER_SESSION: usize = 12;

/// Saves timelines for the failures of `report` in `folder`, and records their paths in the report.
///
/// A test with a failure timeline also gets two timelines for comparison: one of a passed run, and
/// one of a second run with the test's first listed failure. Runs that hang and `hidden_tests`
/// get no timeline. An error becomes a note in the report. `cancel` stops the work early.
pub fn save_timelines(
    report: &mut Report,
    session: &Session,
    folder: &Path,
    hidden_tests: &TestPatterns,
    cancel: &CancelToken,
) {
    let start = Instant::now();
    let mut remaining = MAX_TIMELINES_PER_SESSION;
    let mut errors = Vec::new();
    let cpu_time = &Cell::new(Duration::ZERO);
    for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
        let Some(index) = session.tests.iter().position(|planned| planned.id == test.id) else {
            continue;
        };
        if session.tests[index].clock == Clock::Real || hidden_tests.is_match(&test.id) {
            continue;
        }
        let recorder = TimelineRecorder { session, test: index, folder, cancel, cpu_time };
        let mut record_error = |error: Error| {
            errors.push(format!("cannot record a timeline for test `{}`: {error:#}", test.id));
        };
        let mut saved = 0;
        // Skip runs that hang, because each repetition takes seconds and shows nothing that the
        // failure does not already report. For the same reason, skip runs in which a server that is
        // not written in Rust busy-waits on a timer.
        let has_command = session.program_for_run(index, 0).command.is_some();
        let is_slow = |kind| is_hang(kind) || (has_command && kind == FailureKind::BusyWait);
        let needs_timeline =
            |failure: &&mut FailureGroup| failure.trace_hash.is_some() && !is_slow(failure.kind);
        let traced = test.failures.iter_mut().filter(needs_timeline);
        for failure in traced.take(MAX_TIMELINES_PER_TEST.min(remaining)) {
            match recorder.save_failed_run(failure) {
                Ok(file) => failure.timeline = file,
                Err(error) => record_error(error),
            }
            saved += usize::from(failure.timeline.is_some());
        }
        remaining -= saved;
        if saved > 0 {
            let passed_seed = test.sampled_runs.iter().find(|run| run.passed).map(|run| run.seed);
            match recorder.save_compared_run(passed_seed, true) {
                Ok(run) => test.passed_run = run,
                Err(error) => record_error(error),
            }
        }
        if let Some(failure) = test.failures.iter_mut().find(|failure| failure.timeline.is_some()) {
            match recorder.save_compared_run(failure.seeds.get(1).copied(), false) {
                Ok(run) => failure.other_run = run,
                Err(error) => record_error(error),
            }
        }
    }
    if let Some(error) = errors.into_iter().next().filter(|_| !cancel.is_cancelled()) {
        report.add_note(&error, Subject::Runs);
    }
    report.add_time(start.elapsed(), cpu_time.get());
    if remaining < MAX_TIMELINES_PER_SESSION {
        report.logs.get_or_insert_with(|| folder.to_string_lossy().into_owned());
    }
}

/// Repeats runs of one test with tracing, and saves their timelines.
struct TimelineRecorder<'a> {
    session: &'a Session,
    /// Index of the test in the session.
    test: usize,
    folder: &'a Path,
    cancel: &'a CancelToken,
    /// Total CPU time of the repeated runs.
    cpu_time: &'a Cell<Duration>,
}

impl TimelineRecorder<'_> {
    /// Saves the timeline of the first run in `failure`, and returns the file's path. Returns
    /// `None` if there is nothing to draw.
    fn save_failed_run(&self, failure: &FailureGroup) -> Result<Option<String>> {
        let seed = failure.seeds.first().context("the seed of the failed run is unknown")?.0;
        let is_same = |result: &RunResult| trace_hash(result) == failure.trace_hash.as_deref();
        self.save_timeline(seed, failure.property.is_none(), is_same)
    }

    /// Saves the timeline of the run with `seed` for comparison. `passed` is the expected outcome
    /// of that run. Returns `None` if there is no seed or no timeline.
    fn save_compared_run(&self, seed: Option<Seed>, passed: bool) -> Result<Option<ComparedRun>> {
        let Some(seed) = seed else { return Ok(None) };
        let timeline = self.save_timeline(seed.0, false, |result| result.passed() == passed)?;
        Ok(timeline.map(|file| ComparedRun { seed, timeline: Some(file) }))
    }

    /// Repeats the run with `seed`, saves its timeline and returns the file's path. `is_same`
    /// checks that the repetition reproduced the original run.
    ///
    /// If `shows_final_failure` is true, the timeline shows the failure that ended the run, and not
    /// an earlier violation.
    fn save_timeline(
        &self,
        seed: u64,
        shows_final_failure: bool,
        is_same: impl Fn(&RunResult) -> bool,
    ) -> Result<Option<String>> {
        let Self { session, test, folder, cancel, cpu_time } = *self;
        if cancel.is_cancelled() {
            return Ok(None);
        }
        let nonce = runner::secret::nonce()
            .context("cannot generate a random token (nonce) for the run")?;
        let trace = TraceFile::temporary().map_err(|stop| Error::msg(stop.message))?;
        let request = Request {
            seed,
            trace: Some(trace.path().to_owned()),
            ..session.request(Job { test, iteration: 0 }, nonce)
        };
        let program = session.program_for_run(test, seed);
        if program.observer.as_ref().is_some_and(|observer| !observer.wants(&request)) {
            return Ok(None);
        }
        let allowance = session.run_allowance(test, seed);
        let mut result = run_once(program, &request, &allowance, cancel);
        cpu_time.set(cpu_time.get().saturating_add(result.used.cpu));
        ensure!(
            is_same(&result),
            "a second run with seed {seed} behaved differently from the first run"
        );
        if shows_final_failure {
            result.report_final_failure();
        }
        let trace = trace.read(&result)?;
        if trace.events.is_empty() {
            return Ok(None);
        }
        let file =
            folder.join(format!("{}.timeline", run_file_stem(&session.tests[test].id, seed)));
        fs::create_dir_all(folder)
            .and_then(|()| fs::write(&file, Timeline::from_trace(&trace).to_bytes()))
            .with_context(|| format!("cannot write `{}`", file.display()))?;
        Ok(Some(file.to_string_lossy().into_owned()))
    }
}

fn trace_hash(result: &RunResult) -> Option<&str> {
    result.record.as_ref().map(|record| record.trace_hash.as_str())
}

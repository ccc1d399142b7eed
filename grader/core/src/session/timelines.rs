//! Timelines of runs that failed, kept for pictures, and of others to compare them with.
//!
//! Nobody knows beforehand which run will fail, and traces of all of them would cost more than the
//! runs. So a few of those that failed are made once more when all is over, with a trace. On the
//! simulated clock that is the same run; where it turns out not to be, there is no timeline, and a
//! note.

use std::fs;
use std::path::Path;

use anyhow::{Context, Error, Result, ensure};
use protocol::{Clock, FailureKind, Request};
use reports::model::{ComparedRun, FailureGroup, Seed};
use reports::remarks::Subject;
use reports::{Report, Timeline};
use runner::{CancelToken, RunResult, run_once};

use super::Session;
use super::hang_tracker::hangs;
use super::logs::stem;
use super::queue::Job;
use crate::trace::TraceFile;

/// Most timelines of one test's failures, and of all in a session: those of the most frequent ones.
const OF_A_TEST: usize = 2;
const OF_A_SESSION: usize = 12;

/// Makes timelines of failures of `report` in `folder` and names them there, and beside those of a
/// test one of a run that passed, and of another that failed in its most frequent way. Runs that
/// hang have none. An error becomes a note, and `cancel` ends it early.
pub fn keep(report: &mut Report, session: &Session, folder: &Path, cancel: &CancelToken) {
    let mut room = OF_A_SESSION;
    let mut errors = Vec::new();
    for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
        let Some(index) = session.tests.iter().position(|planned| planned.id == test.id) else {
            continue;
        };
        if session.tests[index].clock == Clock::Real {
            continue;
        }
        let repeater = Repeater { session, test: index, folder, cancel };
        let mut miss = |why: Error| errors.push(format!("no timeline of {}: {why:#}", test.id));
        let mut kept = 0;
        // A run that hangs takes seconds each time, and ends with what its failure says already.
        // So does one whose servers in another language have a timer that never rests.
        let has_command = session.program_for(index, 0).command.is_some();
        let is_slow = |kind| hangs(kind) || (has_command && kind == FailureKind::BusyWait);
        let is_worth_it =
            |failure: &&mut FailureGroup| failure.trace_hash.is_some() && !is_slow(failure.kind);
        let traced = test.failures.iter_mut().filter(is_worth_it);
        for failure in traced.take(OF_A_TEST.min(room)) {
            match repeater.failed(failure) {
                Ok(file) => failure.timeline = file,
                Err(why) => miss(why),
            }
            kept += usize::from(failure.timeline.is_some());
        }
        room -= kept;
        if kept > 0 {
            let passed = test.sampled_runs.iter().find(|run| run.passed).map(|run| run.seed);
            match repeater.compared(passed, true) {
                Ok(run) => test.passed_run = run,
                Err(why) => miss(why),
            }
        }
        if let Some(failure) = test.failures.iter_mut().find(|failure| failure.timeline.is_some()) {
            match repeater.compared(failure.seeds.get(1).copied(), false) {
                Ok(run) => failure.other_run = run,
                Err(why) => miss(why),
            }
        }
    }
    if let Some(error) = errors.into_iter().next().filter(|_| !cancel.is_cancelled()) {
        report.add_note(&error, Subject::Runs);
    }
    if room < OF_A_SESSION {
        report.logs.get_or_insert_with(|| folder.to_string_lossy().into_owned());
    }
}

/// Makes runs of a test once more, with a trace.
struct Repeater<'a> {
    session: &'a Session,
    /// Index of the test in the session.
    test: usize,
    folder: &'a Path,
    cancel: &'a CancelToken,
}

impl Repeater<'_> {
    /// The file with the timeline of the run that stands for the failure, if there is anything to
    /// draw.
    fn failed(&self, failure: &FailureGroup) -> Result<Option<String>> {
        let seed = failure.seeds.first().context("its seed is not known")?.0;
        self.timeline(seed, |result| hash(result) == failure.trace_hash.as_deref())
    }

    /// The run with this seed, if there is one, which passed or not.
    fn compared(&self, seed: Option<Seed>, passed: bool) -> Result<Option<ComparedRun>> {
        let Some(seed) = seed else { return Ok(None) };
        let timeline = self.timeline(seed.0, |result| result.passed() == passed)?;
        Ok(timeline.map(|file| ComparedRun { seed, timeline: Some(file) }))
    }

    /// Repeats a run and keeps its timeline. `is_same` tells whether it was the same run.
    fn timeline(&self, seed: u64, is_same: impl Fn(&RunResult) -> bool) -> Result<Option<String>> {
        let Self { session, test, folder, cancel } = *self;
        if cancel.is_cancelled() {
            return Ok(None);
        }
        let nonce = runner::secret::nonce().context("cannot draw a nonce")?;
        let trace = TraceFile::temporary().map_err(|stop| Error::msg(stop.message))?;
        let request = Request {
            seed,
            trace: Some(trace.path().to_owned()),
            ..session.request(Job { test, iteration: 0 }, nonce)
        };
        let program = session.program_for(test, seed);
        if program.observer.as_ref().is_some_and(|it| !it.wants(&request)) {
            return Ok(None);
        }
        let result = run_once(program, &request, &session.allowance_of(test, seed), cancel);
        ensure!(is_same(&result), "seed {seed} did not give the same run again");
        let trace = trace.read(&result)?;
        if trace.events.is_empty() {
            return Ok(None);
        }
        let file = folder.join(format!("{}.timeline", stem(&session.tests[test].id, seed)));
        fs::create_dir_all(folder)
            .and_then(|()| fs::write(&file, Timeline::of(&trace).to_bytes()))
            .with_context(|| format!("cannot write {}", file.display()))?;
        Ok(Some(file.to_string_lossy().into_owned()))
    }
}

fn hash(result: &RunResult) -> Option<&str> {
    result.record.as_ref().map(|record| record.trace_hash.as_str())
}

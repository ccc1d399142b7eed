//! Supports runs with servers that are written in other languages and speak JSON lines.
//!
//! Besides ordinary test runs, this module checks that the servers follow the protocol, and
//! collects a lab's example lines.

use std::convert::identity;
use std::path::Path;
use std::sync::{Arc, RwLock};
use std::{fs, io, thread};

use json_lines::examples::Contracts;
use json_lines::{Launcher, Lives, Mode, habits};
use labapi::Submission;
use protocol::{
    CONVERSATION, Cause, Clock, EXAMPLES, Failure, FailureKind, GREETING, Policy, Record, Request,
    Warning,
};

use crate::execute::{run_in_world, world_config};
use crate::run_record::with_failure;
use crate::work::{SetupError, Work};
use crate::{Harness, outcome};

/// Returns the `Lives` that track the server processes of `request`, and a closure that creates the
/// submission. If the request has no server command, the closure calls `fallback`.
pub(crate) fn prepare_submission<F: FnOnce() -> Submission + Send>(
    request: &Request,
    fallback: F,
) -> Result<(Arc<Lives>, impl FnOnce() -> Submission + Send + use<F>), SetupError> {
    let lives = Arc::new(Lives::default());
    // The servers are forked from a template process. Start that process on this thread, because it
    // exits together with the thread that spawned it.
    if let Some(Err(error)) = request.command.as_ref().map(|command| lives.template(command)) {
        return Err(SetupError(format!("cannot start the submission's servers: {error}")));
    }
    let mode = Mode::Test(match (request.clock, request.policy) {
        (Clock::Sim, Policy::Random { delay_one_in }) => delay_one_in,
        _ => 0,
    });
    let launcher =
        request.command.clone().map(|command| Launcher { command, lives: lives.clone(), mode });
    Ok((lives, move || launcher.map_or_else(fallback, json_lines::submission)))
}

/// An upper bound on the number of threads that a server needs to start, even on a JVM.
const MAX_STARTUP_THREADS: usize = 64;

/// Returns the reason why the run lost a server, or `None` if no server was lost.
///
/// A server that cannot create a thread only prints an error, and then exits or hangs. To detect
/// this case, the function tries to spawn enough threads for another server. Call it while the
/// other servers are still running.
pub(crate) fn server_loss_cause(lives: &Lives) -> Option<Cause> {
    let can_spawn_threads = || {
        let gate = RwLock::new(());
        thread::scope(|scope| {
            let _write_guard = gate.write();
            (0..MAX_STARTUP_THREADS).all(|_| {
                let builder = thread::Builder::new().stack_size(64 << 10);
                builder.spawn_scoped(scope, || drop(gate.read())).is_ok()
            })
        })
    };
    let cause = lives.cause()?;
    Some(if matches!(cause, Cause::Died | Cause::Limit) && !can_spawn_threads() {
        Cause::Refused
    } else {
        cause
    })
}

/// Adapts the failure and the notes of a run for the authors of servers in other languages, and
/// runs the determinism check. If the request has no server command, returns both unchanged.
pub(crate) fn adapt_result(
    failure: Option<Failure>,
    mut notes: Vec<Warning>,
    request: &Request,
    lives: &Lives,
) -> (Option<Failure>, Vec<Warning>) {
    let Some(command) = &request.command else { return (failure, notes) };
    // Remove the runtime's notes about the toolkit's threads that communicate with the servers,
    // because these notes do not help a student.
    let is_about_toolkit =
        |note: &mut Warning| note.location().is_some_and(|at| at.contains(json_lines::SOURCES));
    let was_busy = notes.extract_if(.., is_about_toolkit).count() > 0;
    let failure = failure.map(describe_threads_as_calls);
    let Some(timer) = lives.short_timer() else {
        return (check_determinism(failure, request, lives), notes);
    };
    let is_caused_by_timer = |failure: &Failure| match failure.kind {
        FailureKind::BusyWait => true,
        FailureKind::TooManyThreads => timer.floods(),
        kind => kind.is_symptom() && timer.floods(),
    };
    match failure {
        // Skip the determinism check. A run with a very short timer has so many events that
        // replaying them would only double the waiting time.
        Some(failure) if is_caused_by_timer(&failure) => {
            let consequence = (failure.kind != FailureKind::BusyWait)
                .then(|| format!("the busy wait led to this failure: {}", failure.full_message()));
            let failure = Failure {
                location: timer.place(&command.folder),
                details: consequence.into_iter().chain(failure.details).collect(),
                property: failure.property,
                step: failure.step,
                ..Failure::new(FailureKind::BusyWait, timer.describe())
            };
            (Some(failure), notes)
        }
        failure => {
            if was_busy || (failure.is_some() && timer.sends()) {
                notes.insert(0, timer.describe().into());
            }
            (check_determinism(failure, request, lives), notes)
        }
    }
}

/// Rewords a failure about too many threads. A server in another language has no simulated threads.
/// The toolkit uses one such thread for each of the server's unanswered calls.
fn describe_threads_as_calls(failure: Failure) -> Failure {
    if failure.kind != FailureKind::TooManyThreads {
        return failure;
    }
    let message = "thousands of RPCs are in progress at the same time, which is more than a run \
                   allows. Check for requests that are sent in a loop or by a very short timer";
    Failure { message: message.to_owned(), location: None, details: Vec::new(), ..failure }
}

/// Replays each server's events to a new process, and compares the responses. A difference is added
/// to the details of `failure`, or becomes the failure if the run had passed.
///
/// The check needs the simulated clock. It runs after a failure, to show whether the failure is
/// reproducible. It also runs if `request` enables it.
fn check_determinism(
    failure: Option<Failure>,
    request: &Request,
    lives: &Lives,
) -> Option<Failure> {
    let command = request.command.as_ref().filter(|_| request.clock == Clock::Sim);
    let command = command.filter(|command| failure.is_some() || command.check_determinism);
    // Do not replay under a debugger, because each breakpoint would be hit a second time.
    let command = command.filter(|_| !protocol::debugging::is_on());
    let difference = command.and_then(|command| lives.check_by_replay(command, failure.is_none()));
    match (failure, difference) {
        (Some(mut failure), Some(difference)) => {
            failure.details.push(difference.message);
            failure.details.extend(difference.details);
            Some(failure)
        }
        (Some(failure), None) => Some(with_advice(failure, request)),
        (None, difference) => difference,
    }
}

/// Adds advice to `failure` about source lines of the servers that cannot work in a simulation,
/// such as lines that wait on the real clock or write a file.
fn with_advice(mut failure: Failure, request: &Request) -> Failure {
    if let Some(command) = request.command.as_ref().filter(|_| !failure.kind.says_nothing()) {
        failure.details.extend(habits::advice(&command.folder, false));
    }
    failure
}

/// Executes `request` if it asks for a protocol check or for example lines. Returns `None` for an
/// ordinary test run.
pub(crate) fn run_special(
    harness: Harness,
    request: &Request,
) -> Option<Result<Record, SetupError>> {
    let (purpose, test) = request.test.split_once(':')?;
    let run = SpecialRun { harness, request, test };
    match purpose {
        CONVERSATION => Some(run.check_protocol(Mode::Check)),
        GREETING => Some(run.check_protocol(Mode::Greeting)),
        EXAMPLES => Some(run.collect_examples()),
        _ => None,
    }
}

struct SpecialRun<'a> {
    harness: Harness,
    request: &'a Request,
    test: &'a str,
}

impl SpecialRun<'_> {
    /// Runs the test to check the servers' protocol. The run fails if a server exits, violates the
    /// protocol or is not deterministic. A wrong result in the test itself causes at most a
    /// warning.
    fn check_protocol(&self, mode: Mode) -> Result<Record, SetupError> {
        let command = self.request.command.as_ref().ok_or_else(|| {
            SetupError("the request does not specify a command that starts the servers".into())
        })?;
        let lives = Arc::new(Lives::default());
        // The servers are forked from a template process. Start that process on this thread,
        // because it exits together with the thread that spawned it.
        lives.template(command).map_err(|error| {
            SetupError(format!("cannot start the submission's servers: {error}"))
        })?;
        let launcher = Launcher { command: command.clone(), lives: Arc::clone(&lives), mode };
        let test_failure = self.run_test(move || json_lines::submission(launcher))?;
        lives.stop();
        self.write_trace(|path| lives.write_to(path))?;
        let mut record = Record::passed(self.request);
        let failure = match test_failure {
            Some(failure) if failure.kind == FailureKind::Crash => {
                Some(with_advice(failure, self.request))
            }
            _ if mode == Mode::Greeting => None,
            Some(failure) if failure.kind.says_nothing() => Some(failure),
            Some(Failure { message, .. }) => {
                let test = self.test;
                record.warnings.push(Warning::from(format!(
                    "test `{test}` failed, so the protocol check did not cover the rest of that \
                     test. The failure was: {message}"
                )));
                lives.unanswered().or_else(|| lives.check_by_replay(command, true))
            }
            None => lives.check_by_replay(command, true),
        };
        Ok(failure.into_iter().fold(record, with_failure))
    }

    /// Collects example lines for the contracts that the test uses, and writes them to the trace
    /// file. The run fails only if a contract cannot be implemented in another language.
    fn collect_examples(&self) -> Result<Record, SetupError> {
        let (record, contracts) = (Record::passed(self.request), Contracts::default());
        let recorder = contracts.clone();
        match (self.run_test(move || recorder.submission())?, contracts.lines()) {
            (Some(failure), _) if failure.kind == FailureKind::Crash => {
                Ok(with_failure(record, failure))
            }
            (_, Err(failure)) => Ok(with_failure(record, *failure)),
            (_, Ok(lines)) => self
                .write_trace(|path| fs::write(path, serde_json::to_vec(&lines)?))
                .map(|()| record),
        }
    }

    /// Runs the test on `submission`. Returns the failure, or `None` if the test passed.
    fn run_test(
        &self,
        submission: impl FnOnce() -> Submission + Send + 'static,
    ) -> Result<Option<Failure>, SetupError> {
        let request = Request { test: self.test.to_owned(), trace: None, ..self.request.clone() };
        let work = Work::find(self.harness, &request)?;
        let config = world_config(&request, &work, work.default_limits().time_s)?;
        Ok(outcome::failure_from_end(run_in_world(config, submission, work, identity).0.end))
    }

    /// Calls `write` with the path of the request's trace file, if the request has a trace file.
    fn write_trace(&self, write: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), SetupError> {
        let result = self.request.trace.as_deref().map_or(Ok(()), write);
        result.map_err(|error| {
            SetupError(format!("cannot write the exchanged JSON lines to the trace file: {error}"))
        })
    }
}

//! Runs with servers in other languages: ordinary ones, a check of their protocol, and the search
//! for a lab's example lines.

use std::convert::identity;
use std::path::Path;
use std::sync::{Arc, RwLock};
use std::{fs, io, thread};

use json_lines::examples::Contracts;
use json_lines::{Launcher, Lives, Mode, habits};
use labapi::Submission;
use protocol::{
    CONVERSATION, Cause, Clock, EXAMPLES, Failure, FailureKind, GREETING, Policy, Record, Request,
};

use crate::once::{NoRun, config, failed, in_world};
use crate::work::Work;
use crate::{Harness, outcome};

/// Returns the lives of the servers of `request`, and what makes a submission of them. For a
/// request without a command, that is `other`.
pub(crate) fn servers_or<F: FnOnce() -> Submission + Send>(
    request: &Request,
    other: F,
) -> Result<(Arc<Lives>, impl FnOnce() -> Submission + Send + use<F>), NoRun> {
    let lives = Arc::new(Lives::default());
    // Here, since it ends with the thread that has started it.
    if let Some(Err(error)) = request.command.as_ref().map(|command| lives.template(command)) {
        return Err(NoRun(format!("cannot start the submission's servers: {error}")));
    }
    let mode = Mode::Test(match (request.clock, request.policy) {
        (Clock::Sim, Policy::Random { delay_one_in }) => delay_one_in,
        _ => 0,
    });
    let launcher =
        request.command.clone().map(|command| Launcher { command, lives: lives.clone(), mode });
    Ok((lives, move || launcher.map_or_else(other, json_lines::submission)))
}

/// More threads than a server needs to start, even on a JVM.
const SERVER_THREADS: usize = 64;

/// How the run of `lives` has lost a server, if it has. One that was refused a thread only says so
/// in words, and ends or hangs. So this tries whether the run has room for another, while the rest
/// still live.
pub(crate) fn cause(lives: &Lives) -> Option<Cause> {
    let has_room = || {
        let gate = RwLock::new(());
        thread::scope(|scope| {
            let _closed = gate.write();
            (0..SERVER_THREADS).all(|_| {
                let small = thread::Builder::new().stack_size(64 << 10);
                small.spawn_scoped(scope, || drop(gate.read())).is_ok()
            })
        })
    };
    let cause = lives.cause()?;
    Some(if matches!(cause, Cause::Died | Cause::Limit) && !has_room() {
        Cause::Refused
    } else {
        cause
    })
}

/// Returns the failure and the notes of a run in the terms of its servers' authors, after the check
/// of determinism. For a request without a command, nothing changes.
pub(crate) fn review(
    failure: Option<Failure>,
    mut notes: Vec<String>,
    request: &Request,
    lives: &Lives,
) -> (Option<Failure>, Vec<String>) {
    use FailureKind::{BusyWait, ByteLimit, Check, Liveness, RpcLimit, TimeLimit};

    let Some(command) = &request.command else { return (failure, notes) };
    // The runtime's notes on the threads that talk to the servers tell a student nothing.
    let was_busy = notes.extract_if(.., |note| note.contains(json_lines::SOURCES)).count() > 0;
    let Some(timer) = lives.short_timer() else {
        return (check_determinism(failure, request, lives), notes);
    };
    let is_cause = |failure: &Failure| match failure.kind {
        BusyWait => true,
        Check | Liveness | TimeLimit | RpcLimit | ByteLimit => timer.floods(),
        _ => false,
    };
    match failure {
        // Such a run has very many events, and telling them again would only double the wait.
        Some(failure) if is_cause(&failure) => {
            let result = (failure.kind != BusyWait).then(|| format!("then: {}", failure.message));
            let failure = Failure {
                kind: BusyWait,
                message: timer.describe(),
                location: timer.place(&command.folder),
                details: result.into_iter().chain(failure.details).collect(),
                ..failure
            };
            (Some(failure), notes)
        }
        failure => {
            if was_busy || (failure.is_some() && timer.sends()) {
                notes.insert(0, timer.describe());
            }
            (check_determinism(failure, request, lives), notes)
        }
    }
}

/// Replays each server's events to a new process, and adds any difference to `failure`. That is
/// done after a failure, to say whether it can be repeated, and where `request` asks for it.
fn check_determinism(
    failure: Option<Failure>,
    request: &Request,
    lives: &Lives,
) -> Option<Failure> {
    let command = request.command.as_ref().filter(|_| request.clock == Clock::Sim);
    let command = command.filter(|it| failure.is_some() || it.check_determinism);
    // Each breakpoint would be reached a second time.
    let command = command.filter(|_| !protocol::debugging::is_on());
    let differs = command.and_then(|command| lives.retell(command, failure.is_none()));
    match (failure, differs) {
        (Some(mut failure), Some(differs)) => {
            failure.details.push(differs.message);
            failure.details.extend(differs.details);
            Some(failure)
        }
        (Some(failure), None) => Some(with_advice(failure, request)),
        (None, differs) => differs,
    }
}

/// Adds to `failure` the places where the servers of `request` wait outside the simulation.
fn with_advice(mut failure: Failure, request: &Request) -> Failure {
    if let Some(command) = request.command.as_ref().filter(|_| !failure.kind.says_nothing()) {
        failure.details.extend(habits::advice(&command.folder, false));
    }
    failure
}

/// Makes the run that `request` asks for; none if it asks for an ordinary one.
pub(crate) fn run(harness: Harness, request: &Request) -> Option<Result<Record, NoRun>> {
    let (purpose, test) = request.test.split_once(':')?;
    let run = Run { harness, request, test };
    match purpose {
        CONVERSATION => Some(run.check(Mode::Check)),
        GREETING => Some(run.check(Mode::Greeting)),
        EXAMPLES => Some(run.examples()),
        _ => None,
    }
}

struct Run<'a> {
    harness: Harness,
    request: &'a Request,
    test: &'a str,
}

impl Run<'_> {
    /// Fails only if a server ends, breaks the protocol or is not deterministic. Any other failure
    /// of the test is a warning.
    fn check(&self, mode: Mode) -> Result<Record, NoRun> {
        let command = self.request.command.as_ref().ok_or_else(|| NoRun("no command".into()))?;
        let lives = Arc::new(Lives::default());
        // Here, since it ends with the thread that has started it.
        lives.template(command).map_err(|why| NoRun(format!("cannot start servers: {why}")))?;
        let launcher = Launcher { command: command.clone(), lives: Arc::clone(&lives), mode };
        let ended = self.play(move || json_lines::submission(launcher))?;
        lives.stop();
        self.write(|path| lives.write_to(path))?;
        let mut record = Record::passed(self.request);
        let failure = match ended {
            Some(failure) if failure.kind == FailureKind::Crash => {
                Some(with_advice(failure, self.request))
            }
            _ if mode == Mode::Greeting => None,
            Some(failure) if failure.kind.says_nothing() => Some(failure),
            Some(Failure { message, .. }) => {
                let test = self.test;
                record.warnings.push(format!("{test} fails, so its rest was not tried: {message}"));
                lives.unanswered().or_else(|| lives.retell(command, true))
            }
            None => lives.retell(command, true),
        };
        Ok(failure.into_iter().fold(record, failed))
    }

    /// Fails only if a contract of the test cannot be implemented in another language.
    fn examples(&self) -> Result<Record, NoRun> {
        let (record, contracts) = (Record::passed(self.request), Contracts::default());
        let noted = contracts.clone();
        match (self.play(move || noted.submission())?, contracts.lines()) {
            (Some(failure), _) if failure.kind == FailureKind::Crash => Ok(failed(record, failure)),
            (_, Err(failure)) => Ok(failed(record, *failure)),
            (_, Ok(lines)) => {
                self.write(|path| fs::write(path, serde_json::to_vec(&lines)?)).map(|()| record)
            }
        }
    }

    /// Runs the test on `submission`, and returns its failure.
    fn play(
        &self,
        submission: impl FnOnce() -> Submission + Send + 'static,
    ) -> Result<Option<Failure>, NoRun> {
        let request = Request { test: self.test.to_owned(), trace: None, ..self.request.clone() };
        let work = Work::find(self.harness, &request)?;
        let config = config(&request, &work, work.own_limits().time_s)?;
        Ok(outcome::failure(in_world(config, submission, work, identity).0.end))
    }

    /// Lets `write` fill the request's trace file, if it has one.
    fn write(&self, write: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), NoRun> {
        let written = self.request.trace.as_deref().map_or(Ok(()), write);
        written.map_err(|error| NoRun(format!("cannot write the conversation: {error}")))
    }
}

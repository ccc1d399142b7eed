//! Implements the actions that a test application (a probe) performs during a map or reduce call,
//! such as blocking or crashing the worker.

use std::collections::BTreeSet;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labrt::load::Stopwatch;
use labrt::thread::sleep;
use labrt::time::Duration;
use rand::RngExt;

use super::journal::{self, EventKind, Journal, JournalEntry, Phase};
use crate::process::ProcessHandle;

/// Interval at which a blocked call checks the condition that it waits for.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum time that a call waits for a call in another worker process. The timeout is much longer
/// than a worker needs to start and request a task.
const RENDEZVOUS_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time that a call waits for its gate to open. The timeout is longer than any test keeps a
/// gate closed.
const GATE_TIMEOUT: Duration = Duration::from_mins(3);
/// Only the first `MAX_FAULTS_PER_NAME` calls for each file or key may crash or stall. The limit
/// ensures that every job can finish.
const MAX_FAULTS_PER_NAME: usize = 3;
/// Maximum number of call events that are recorded for a job. The limit is many times higher than
/// any test needs.
const MAX_EVENTS: usize = 1 << 20;

/// An action that a probe performs during a map or reduce call.
#[derive(Clone)]
pub(crate) enum ProbeAction {
    /// Sleeps for a random time between `min_ms` and `max_ms` milliseconds.
    Pause { min_ms: u64, max_ms: u64 },
    /// Waits until a second worker process has started a call in the same phase. Does not wait if
    /// an earlier call has already timed out waiting.
    Rendezvous,
    /// Blocks calls for the file or key `name` until the test opens the gate with that name.
    Gate {
        gates: Gates,
        name: String,
        /// Whether only the first call for the file or key is blocked.
        only_first_call: bool,
    },
    /// Randomly kills the worker process or stalls the call, like the course's `crash` application.
    Crash {
        /// The file or key whose first call always kills the worker process.
        forced_crash_name: String,
        /// Percentage of calls that kill the worker process.
        crash_percent: u32,
        /// Percentage of calls that stall for a random time.
        stall_percent: u32,
        /// Maximum duration of a stall in milliseconds.
        max_stall_ms: u64,
    },
    /// Makes calls for the file or key `name` return an application error.
    ReturnError { name: String },
}

/// The shared set of the names of all open gates. A closed gate blocks the calls for the file or
/// key with the same name.
#[derive(Clone, Default)]
pub(crate) struct Gates(Arc<Lock<BTreeSet<String>>>);

impl Gates {
    pub(crate) fn open(&self, name: &str) {
        self.0.lock().insert(name.to_owned());
    }

    fn is_open(&self, name: &str) -> bool {
        self.0.lock().contains(name)
    }
}

/// The reason why a map or reduce call returns no result.
pub(crate) enum CallError {
    /// The application rejected its input. Contains the error message.
    AppError(String),
    /// The worker process broke a rule. Contains a description, which follows the name of the
    /// process in the failure message.
    Violation(String),
    /// The worker process exited or was killed during the call.
    ProcessExited,
}

/// The context of a running map or reduce call, which an action needs.
pub(super) struct CallContext<'a> {
    pub(super) journal: &'a Journal,
    pub(super) process: &'a ProcessHandle,
    pub(super) phase: Phase,
    pub(super) name: &'a str,
}

impl ProbeAction {
    /// Performs this action during `call`. Returns an error if the action aborts the call.
    pub(super) fn perform(&self, call: &CallContext<'_>) -> Result<(), CallError> {
        match self {
            Self::Pause { min_ms, max_ms } => sleep_random(*min_ms, *max_ms),
            Self::Rendezvous => call.rendezvous(),
            Self::Gate { gates, name, only_first_call } => {
                if name == call.name && (!only_first_call || call.call_count() == 1) {
                    call.wait_until(GATE_TIMEOUT, || gates.is_open(name));
                }
            }
            Self::Crash { forced_crash_name, crash_percent, stall_percent, max_stall_ms } => {
                let call_number = call.call_count();
                let roll = labrt::rand::rng().random_range(0..100);
                let should_crash = call_number <= MAX_FAULTS_PER_NAME && roll < *crash_percent;
                if should_crash || (call_number == 1 && forced_crash_name == call.name) {
                    call.process.crash();
                    return Err(CallError::ProcessExited);
                }
                if call_number <= MAX_FAULTS_PER_NAME && roll < crash_percent + stall_percent {
                    sleep_random(0, *max_stall_ms);
                }
            }
            Self::ReturnError { name } if name == call.name => {
                call.record(EventKind::Error);
                return Err(CallError::AppError(format!(
                    "the test's application deliberately returns an error for `{name}`"
                )));
            }
            Self::ReturnError { .. } => {}
        }
        Ok(())
    }
}

impl CallContext<'_> {
    pub(super) fn begin(&self) -> Result<(), CallError> {
        if self.journal.len() >= MAX_EVENTS {
            return Err(CallError::Violation(
                "the workers called `map` and `reduce` far more often than the job needs. Check \
                 for an infinite loop"
                    .into(),
            ));
        }
        self.record(EventKind::Begin);
        Ok(())
    }

    /// Records the end of a call that has emitted `pair_count` pairs. If the worker process has
    /// exited, returns an error instead, because the worker never receives the result.
    pub(super) fn end(&self, pair_count: usize) -> Result<(), CallError> {
        if self.process.status().is_some() {
            return Err(CallError::ProcessExited);
        }
        self.journal.record(JournalEntry { pair_count, ..self.entry(EventKind::End) });
        Ok(())
    }

    fn record(&self, kind: EventKind) {
        self.journal.record(self.entry(kind));
    }

    fn entry(&self, kind: EventKind) -> JournalEntry {
        JournalEntry::new(self.phase, kind, self.process.id(), self.name)
    }

    /// Returns how many calls have started for this call's file or key in this phase, including
    /// this call.
    fn call_count(&self) -> usize {
        let entries = self.journal.read();
        journal::started_calls(&entries, self.phase).filter(|entry| entry.name == self.name).count()
    }

    fn rendezvous(&self) {
        let has_met = self.wait_until(RENDEZVOUS_TIMEOUT, || {
            let entries = self.journal.read();
            let is_timeout = |entry: &JournalEntry| {
                entry.phase == self.phase && entry.kind == EventKind::RendezvousTimeout
            };
            journal::worker_pids(&entries, self.phase).len() > 1 || entries.iter().any(is_timeout)
        });
        if !has_met {
            self.record(EventKind::RendezvousTimeout);
        }
    }

    /// Waits until `condition` is true or the worker process has exited. Returns `false` if
    /// `timeout` expires first.
    fn wait_until(&self, timeout: Duration, condition: impl Fn() -> bool) -> bool {
        let start = Stopwatch::start();
        while !condition() && self.process.status().is_none() {
            if start.has_exceeded(timeout) {
                return false;
            }
            sleep(POLL_INTERVAL);
        }
        true
    }
}

fn sleep_random(min_ms: u64, max_ms: u64) {
    sleep(Duration::from_millis(labrt::rand::rng().random_range(min_ms..=max_ms)));
}

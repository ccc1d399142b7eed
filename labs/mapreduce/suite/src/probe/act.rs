//! Actions of a probe in the middle of a call.

use std::collections::BTreeSet;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labrt::thread::sleep;
use labrt::time::{Duration, Instant};
use rand::RngExt;

use super::journal::{self, EventKind, Journal, Phase};
use crate::process::Handle;

/// How often a probe looks for what it waits for.
const TICK: Duration = Duration::from_millis(5);
/// How long a call waits for another process: much longer than that takes to start and to ask for a
/// task.
const MEET: Duration = Duration::from_secs(10);
/// How long a gate may stay shut: longer than any test wants it to.
const SHUT: Duration = Duration::from_mins(3);
/// How many calls of one name may crash or stall, so that every job has an end.
const MOST_FAULTS: usize = 3;
/// How many events a job may have: many times those of any test's.
const MOST_EVENTS: usize = 1 << 20;

/// One thing to do.
#[derive(Clone)]
pub(crate) enum Act {
    /// Takes a random time from this range.
    Pause { least_ms: u64, most_ms: u64 },
    /// Waits until another process has begun a call of the phase, unless one has waited in vain
    /// before.
    Meet,
    /// Waits until the gate of this name is open, in calls for the same name.
    Gate {
        gates: Gates,
        name: String,
        /// Only in the first call for the name.
        first: bool,
    },
    /// Kills the process, or takes long, at random: as the course's `crash`.
    Crash {
        /// The first call for this name certainly kills the process.
        certainly: String,
        /// How many of 100 calls kill the process.
        crash_percent: u32,
        /// How many of 100 take long.
        stall_percent: u32,
        /// At most how long these take.
        stall_ms: u64,
    },
    /// Refuses the input of this name.
    Refuse { name: String },
}

/// The names of the gates that are open.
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

/// Why a call does not return.
pub(crate) enum Stop {
    /// The application refuses its input, with this error.
    Refusal(String),
    /// The process did what no worker may do: what follows its name in a sentence.
    Breach(String),
    /// The process has ended.
    Ended,
}

/// A call, as an act sees it.
pub(super) struct Caller<'a> {
    pub(super) journal: &'a Journal,
    pub(super) process: &'a Handle,
    pub(super) phase: Phase,
    pub(super) name: &'a str,
}

impl Act {
    /// Does it.
    pub(super) fn perform(&self, call: &Caller<'_>) -> Result<(), Stop> {
        match self {
            Self::Pause { least_ms, most_ms } => pause(*least_ms, *most_ms),
            Self::Meet => call.meet(),
            Self::Gate { gates, name, first } => {
                if name == call.name && (!first || call.number() == 1) {
                    call.wait_until(SHUT, || gates.is_open(name));
                }
            }
            Self::Crash { certainly, crash_percent, stall_percent, stall_ms } => {
                let number = call.number();
                let lot = labrt::rand::rng().random_range(0..100);
                let crashes = number <= MOST_FAULTS && lot < *crash_percent;
                if crashes || (number == 1 && certainly == call.name) {
                    call.process.crash();
                    return Err(Stop::Ended);
                }
                if number <= MOST_FAULTS && lot < crash_percent + stall_percent {
                    pause(0, *stall_ms);
                }
            }
            Self::Refuse { name } if name == call.name => {
                return Err(Stop::Refusal(format!("{name}: this is not what was asked for")));
            }
            Self::Refuse { .. } => {}
        }
        Ok(())
    }
}

impl Caller<'_> {
    pub(super) fn begin(&self) -> Result<(), Stop> {
        if self.journal.len() >= MOST_EVENTS {
            return Err(Stop::Breach("called map and reduce endlessly".into()));
        }
        self.note(EventKind::Begin);
        Ok(())
    }

    /// A process that has ended meanwhile does not learn of it, and so it did not happen.
    pub(super) fn end(&self) -> Result<(), Stop> {
        if self.process.status().is_some() {
            return Err(Stop::Ended);
        }
        self.note(EventKind::End);
        Ok(())
    }

    fn note(&self, what: EventKind) {
        self.journal.note(self.phase, what, self.process.id(), self.name);
    }

    /// Which call for its name this is, counted from 1.
    fn number(&self) -> usize {
        let entries = self.journal.read();
        journal::begun(&entries, self.phase).filter(|entry| entry.name == self.name).count()
    }

    fn meet(&self) {
        let met = self.wait_until(MEET, || {
            let entries = self.journal.read();
            let alone = |e: &journal::Entry| e.phase == self.phase && e.what == EventKind::Alone;
            journal::workers(&entries, self.phase).len() > 1 || entries.iter().any(alone)
        });
        if !met {
            self.note(EventKind::Alone);
        }
    }

    /// Waits until `look` says yes, at most for `within`; whether it did, or the process has ended.
    fn wait_until(&self, within: Duration, look: impl Fn() -> bool) -> bool {
        let start = Instant::now();
        while !look() && self.process.status().is_none() {
            if start.elapsed() > within {
                return false;
            }
            sleep(TICK);
        }
        true
    }
}

fn pause(least_ms: u64, most_ms: u64) {
    sleep(Duration::from_millis(labrt::rand::rng().random_range(least_ms..=most_ms)));
}

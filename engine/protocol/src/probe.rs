//! Probes let `grader replay --why` change a run, or watch its threads.

use serde::{Deserialize, Serialize};

/// A change to a run, or a closer look at it. Times are virtual nanoseconds since it began.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Probe {
    /// The run is the usual one up to a moment, and goes on with other random numbers.
    Branch {
        /// That moment.
        at_ns: u64,
        /// The seed of the other numbers.
        seed: u64,
    },
    /// The run is the usual one. Its trace has each [`ThreadStep`] within a window.
    Watch {
        /// The start of that window.
        from_ns: u64,
        /// The end of that window.
        to_ns: u64,
    },
}

impl Probe {
    /// Returns the same probe for another clock. `convert` gives that clock's time for a moment.
    #[must_use]
    pub fn on_clock(self, convert: impl Fn(u64) -> u64) -> Self {
        match self {
            Self::Branch { at_ns, seed } => Self::Branch { at_ns: convert(at_ns), seed },
            Self::Watch { from_ns, to_ns } => {
                Self::Watch { from_ns: convert(from_ns), to_ns: convert(to_ns) }
            }
        }
    }
}

/// A thread passes a line of the submission at which it locks, waits, sends or the like.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ThreadStep {
    /// Virtual nanoseconds since the run began.
    pub at_ns: u64,
    /// The thread's name: `server 2/ticker`.
    pub thread: String,
    /// The line, as `file:line`.
    pub place: String,
    /// Microseconds for which the scheduler delays the thread there; usually 0.
    pub delay_us: u32,
}

impl ThreadStep {
    /// Creates a step from its fields.
    pub fn new(at_ns: u64, thread: String, place: String, delay_us: u32) -> Self {
        Self { at_ns, thread, place, delay_us }
    }
}

//! Defines probes, with which `grader replay --why` changes a run or observes its threads.

use serde::{Deserialize, Serialize};

/// An instruction to change a run or to trace it in more detail. All times are in simulated
/// nanoseconds since the start of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Probe {
    /// Repeats the original run up to a given time, and then continues with different random
    /// numbers.
    Branch {
        /// The simulated time at which the run switches to the new seed, in nanoseconds.
        at_ns: u64,
        /// The seed for the random numbers after the branch point.
        seed: u64,
    },
    /// Repeats the original run unchanged, and writes each [`ThreadStep`] within a time window to
    /// the trace.
    Watch {
        /// The start of the traced time window, in simulated nanoseconds.
        from_ns: u64,
        /// The end of the traced time window, in simulated nanoseconds.
        to_ns: u64,
    },
}

impl Probe {
    /// Returns this probe with its times converted to another clock. `convert` maps each time to
    /// the corresponding time on that clock.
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

/// One step of a thread. At this step, the thread executed a line of the submission's code that
/// locks, waits, sends or does a similar operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThreadStep {
    /// The time of the step, in simulated nanoseconds since the start of the run.
    pub at_ns: u64,
    /// The thread's name, such as `server 2/ticker`.
    pub thread: String,
    /// The source location of the step, as `file:line`.
    pub place: String,
    /// The delay that the scheduler injects at this step, in microseconds. It is usually 0.
    pub delay_us: u32,
}

impl ThreadStep {
    /// Creates a step from its fields.
    pub fn new(at_ns: u64, thread: String, place: String, delay_us: u32) -> Self {
        Self { at_ns, thread, place, delay_us }
    }
}

//! Defines the clocks and the scheduling policies that a run can use.

use serde::{Deserialize, Serialize};

/// The clock that a run uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Clock {
    /// Simulated time. Sleeping takes no real time, and the same seed gives the same run.
    #[default]
    Sim,
    /// Wall-clock time, with real OS threads.
    Real,
}

/// The policy with which the simulator chooses the next thread to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", tag = "name")]
pub enum Policy {
    /// Runs threads in the order in which they became ready, without delays.
    Fifo,
    /// Chooses the next thread uniformly at random. At one in `delay_one_in` scheduling points, the
    /// thread is also delayed by 10 µs to 10 ms of simulated time.
    Random {
        /// Average number of scheduling points between two delays, or 0 for no delays.
        delay_one_in: u32,
    },
    /// Probabilistic concurrency testing (PCT). Threads get random priorities, and a priority is
    /// lowered at `depth` random points within the first `length` steps.
    Pct {
        /// Number of priority changes.
        depth: u32,
        /// Number of scheduling steps over which the priority changes are spread.
        length: u64,
    },
}

impl Default for Policy {
    fn default() -> Self {
        Self::Random { delay_one_in: 40 }
    }
}

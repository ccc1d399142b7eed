//! Defines the messages with which the judge makes the threads of a node stall.
//!
//! A *place* is a line of the submission's code that takes a lock or starts a thread. It is written
//! as `file:line`.

use serde::{Deserialize, Serialize};

use crate::probe::ThreadStep;

/// Specifies what the threads of a simulation do when they reach a place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StallMode {
    /// The places are ignored.
    #[default]
    Off,
    /// The places are recorded, so that the judge can choose one of them later.
    Record,
    /// The places are recorded, and threads often stall at `place`.
    Stall {
        /// The place at which threads stall. The file may be the end of a path.
        place: String,
        /// The maximum duration of one stall, in nanoseconds.
        max_ns: u64,
    },
}

/// A node's report about a place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StallReport {
    /// A thread of the node has reached this place for the first time.
    Reached(String),
    /// A thread has begun to stall.
    Stalled(ThreadStep),
}

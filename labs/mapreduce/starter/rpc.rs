//! The messages between coordinator and workers, over a Unix-domain socket
//! (`std::os::unix::net::{UnixListener, UnixStream}`).
//!
//! The receiver must know where a message ends: send its length first, for instance, or one line of
//! text for each message. `postcard::to_stdvec` turns these types into bytes, and `from_bytes`
//! reads them.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// A message of a worker. (A suggestion.)
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// It has nothing to do.
    Task,
    /// It has finished the task.
    Done(Task),
    /// It cannot do the task, for this reason, and nobody else will.
    Failed(Task, String),
}

/// The coordinator's answer to a worker that has nothing to do. (A suggestion.)
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Answer {
    /// Run this.
    Run(Task),
    /// There is nothing to do just now; ask again.
    Wait,
    /// The job is done.
    Leave,
}

/// A task. (A suggestion.)
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Task {
    /// Map the input file of this number.
    Map {
        /// The number, from 0.
        number: usize,
        /// The file.
        file: PathBuf,
        /// How many reduce tasks there are.
        reduces: u32,
    },
    /// Reduce what all maps have made for the reduce task of this number.
    Reduce {
        /// The number, from 0.
        number: u32,
        /// How many map tasks there were.
        maps: usize,
    },
}

//! Defines the messages that the coordinator and the workers exchange over a Unix-domain socket
//! (`std::os::unix::net::{UnixListener, UnixStream}`).
//!
//! The receiver must be able to find the end of each message. For example, send the message's
//! length first, or send each message as one line of text. `postcard::to_vec` serializes these
//! types to bytes, and `postcard::from_bytes` deserializes them.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// A message from a worker to the coordinator. This type is only a suggestion.
#[derive(Debug, Serialize, Deserialize)]
#[allow(dead_code, reason = "your design may not use this")]
pub(super) enum Request {
    /// The worker is idle and requests a task.
    Task,
    /// The worker has finished the task.
    Done(Task),
    /// The task failed for the given reason, and would also fail on any other worker.
    Failed(Task, String),
}

/// The coordinator's response to a worker that requests a task. This type is only a suggestion.
#[derive(Debug, Serialize, Deserialize)]
#[allow(dead_code, reason = "your design may not use this")]
pub(super) enum Answer {
    /// The worker should run this task.
    Run(Task),
    /// No task is available at the moment. The worker should ask again later.
    Wait,
    /// The job is done, so the worker should exit.
    Leave,
}

/// A map task or a reduce task. This type is only a suggestion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Task {
    /// A task that runs the map function on one input file.
    Map {
        /// The number of the map task, counted from 0.
        number: usize,
        /// Path of the input file.
        file: PathBuf,
        /// Number of reduce tasks in the job.
        reduces: u32,
    },
    /// A task that reduces the intermediate data that all map tasks produced for this task's
    /// number.
    Reduce {
        /// The number of the reduce task, counted from 0.
        number: u32,
        /// Number of map tasks in the job.
        maps: usize,
    },
}

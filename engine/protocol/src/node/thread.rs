//! Defines snapshots of the state of threads.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A snapshot of the state of one thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    /// The thread's display name, such as `server 2/ticker`. Empty if the name is unknown.
    pub name: String,
    /// Describes why the thread is blocked. `None` if the thread is runnable or its state is
    /// unknown.
    pub wait: Option<Wait>,
    /// The thread's last known source location, as `file:line:column`. `None` if that location is
    /// not in the user's own code.
    pub at: Option<String>,
    /// The locks that the thread holds.
    pub holds: Vec<Held>,
}

/// Describes why a thread is blocked, and since when.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wait {
    /// A description of the thing that the thread is waiting for, such as `a reply`.
    pub what: String,
    /// The ID of the lock that the thread is waiting for. `None` if the thread is waiting for
    /// something else, or if the lock's ID is unknown.
    pub lock: Option<u32>,
    /// The time at which the thread started waiting, on the clock of the thread's process. `None`
    /// if unknown.
    pub since: Option<Duration>,
}

/// A lock that a thread holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held {
    /// The lock's ID, which is unique within one instance of the `labrt` runtime.
    pub lock: u32,
    /// The source location at which the lock was acquired, as `file:line:column`.
    pub at: String,
}

//! State of a thread at one moment.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A thread at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    /// The thread's name for people: `server 2/ticker`; empty where it is not known.
    pub name: String,
    /// The thread's wait; none when it could run, or when that is not known.
    pub wait: Option<Wait>,
    /// Where it was last seen, as `file:line:column`; none where that is no place of its author's.
    pub at: Option<String>,
    /// The locks that it holds.
    pub holds: Vec<Held>,
}

/// The wait of a thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wait {
    /// The thing that the thread waits for, in words: `a reply`.
    pub what: String,
    /// The number of the lock that it waits for, where it is known who holds it.
    pub lock: Option<u32>,
    /// When it began to wait, on the clock of its world; none where that is not known.
    pub since: Option<Duration>,
}

/// A lock that a thread holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held {
    /// The lock's number in its world.
    pub lock: u32,
    /// Where it was taken, as `file:line:column`.
    pub at: String,
}

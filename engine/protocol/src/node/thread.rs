//! Defines snapshots of the state of threads.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A snapshot of the state of one thread.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    /// The thread's ordinal number. The judge adds an offset for each node, so that the ID is
    /// unique within the run.
    pub id: u64,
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
    /// The source location at which the submission spawned the thread. `None` if other code did.
    pub spawned_at: Option<String>,
    /// An ID of the test's call that the thread is executing, if any. In the snapshot that a node
    /// sends, this can also be the ID of an RPC request.
    pub works_for: Option<u32>,
}

/// Describes why a thread is blocked, and since when.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wait {
    /// A description of the thing that the thread is waiting for, such as `a reply`.
    pub what: String,
    /// The category of the wait.
    pub kind: WaitKind,
    /// The ID of the lock that the thread is waiting for. `None` if the thread is waiting for
    /// something else, or if the lock's ID is unknown.
    pub lock: Option<u32>,
    /// The ID of the thread that must end the wait, if that thread is known. This is `None` for a
    /// lock, because a lock can have several holders.
    pub peer: Option<u64>,
    /// The ID of the RPC whose reply a node's thread is waiting for.
    pub rpc: Option<u32>,
    /// The time at which the thread started waiting, on the clock of the thread's process. `None`
    /// if unknown.
    pub since: Option<Duration>,
}

/// The category of a wait. It determines whether the wait can be part of a deadlock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum WaitKind {
    /// The wait ends by itself. Examples are a sleep and any wait with a timeout.
    #[default]
    Timed,
    /// The thread waits for a lock of `labrt`.
    Lock,
    /// The thread waits for a lock of the standard library, whose holder is unknown.
    StdLock,
    /// The thread waits for another thread to exit.
    Join,
    /// The thread waits for a receiver to take a message.
    Send,
    /// The thread waits for the result of a call that leaves its server.
    Rpc,
    /// The thread waits for a message or a notification, as an idle thread does.
    Event,
}

/// A lock that a thread holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held {
    /// The lock's ID, which is unique within one instance of the `labrt` runtime.
    pub lock: u32,
    /// The source location at which the lock was acquired, as `file:line:column`.
    pub at: String,
}

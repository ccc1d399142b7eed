//! Describes the object that a node hosts, and the calls that the node accepts. Lab-specific values
//! are passed as encoded bytes.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::Thread;

/// The parameters from which a node creates the object that it hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    /// The kind of the contract that the object implements.
    pub kind: String,
    /// The encoded arguments for the object's constructor.
    pub init: ByteBuf,
    /// Number of peers that the object can call.
    pub peers: usize,
    /// The state that the previous incarnation had saved before it crashed. Empty on the first
    /// start.
    pub saved: ByteBuf,
}

/// A call from the judge to a node. Calls that arrive at the same time may run concurrently.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeCall {
    /// An encoded call of the object's contract. The response is [`Value::Answer`].
    Object(ByteBuf),
    /// Requests the live threads that the object has started. The response is [`Value::Threads`].
    Threads,
    /// Pauses the thread of the object that reaches the scheduling point with this index. Index 0
    /// is the first scheduling point after this call. Each use of a lock, a channel or `sleep` is a
    /// scheduling point. The response is [`Value::Done`].
    PauseAt(u64),
    /// Requests the source location of the thread that `PauseAt` paused. The response is
    /// [`Value::Place`].
    PausedAt,
    /// Resumes the thread that `PauseAt` paused. The response is [`Value::Done`].
    Resume,
    /// Requests the number of lines that the submission has logged. The response is
    /// [`Value::Count`].
    LoggedLines,
    /// Makes the node report each of its next `n` saves separately, where `n` is the given number.
    /// By default, a save replaces a save that directly precedes it and has not been reported yet.
    /// The response is [`Value::Done`].
    SeparateSaves(u32),
}

/// A node's response to a [`NodeCall`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Value {
    /// The call has completed and has no result.
    Done,
    /// The object's encoded answer to a call of its contract.
    Answer(ByteBuf),
    /// The state of each live thread.
    Threads(Vec<Thread>),
    /// The source location of the paused thread, or `None` if no thread is paused.
    Place(Option<String>),
    /// The requested count, or `None` if it is unknown.
    Count(Option<u64>),
}

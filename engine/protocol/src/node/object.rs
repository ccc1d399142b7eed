//! The object that a node hosts, and the calls that it takes. What its lab defines is bytes here.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::Thread;

/// The object that a node hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    /// The kind of its contract.
    pub kind: String,
    /// The encoded arguments that the object is made from.
    pub init: ByteBuf,
    /// How many peers it can call.
    pub peers: usize,
    /// Data that the life before it had saved when it crashed; empty on the first start.
    pub saved: ByteBuf,
}

/// A call into a node. Calls that come at the same time overlap.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// A call of the object's contract. Answered by [`Value::Answer`].
    Object(ByteBuf),
    /// The threads that the object has started and that still live. Answered by [`Value::Threads`].
    Threads,
    /// Pauses the thread that comes to the object's point of choice of this number, counted from
    /// now and from 0. Answered by [`Value::Done`].
    PauseAt(u64),
    /// Where a thread is paused. Answered by [`Value::Place`].
    PausedAt,
    /// The thread that is paused goes on. Answered by [`Value::Done`].
    Resume,
    /// How many lines the submission has logged. Answered by [`Value::Count`].
    LoggedLines,
    /// Each of the next so many saves is reported, even if a later one follows in the same turn.
    /// Answered by [`Value::Done`].
    SeparateSaves(u32),
}

/// The answer to a [`Call`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Value {
    /// Nothing but that it is over.
    Done,
    /// The object's answer.
    Answer(ByteBuf),
    /// The living threads, and what each is doing.
    Threads(Vec<Thread>),
    /// A place in the source, if there is one.
    Place(Option<String>),
    /// A number; none where it is not known.
    Count(Option<u64>),
}

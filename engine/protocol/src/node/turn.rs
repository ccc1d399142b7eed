//! The two messages, and the events that they carry.
//!
//! On the real clock nobody waits for his turn: each side sends a message whenever it has events,
//! and the times in it are 0.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::{Call, Object, Thread, Value};
use crate::clue::Clue;
use crate::probe::{Probe, ThreadStep};
use crate::{Clock, Policy};

/// Message of the judge: the node may work until a given moment, and these events have come for it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Turn {
    /// Virtual nanoseconds since the run began.
    pub now: u64,
    /// The virtual nanosecond at which the node pauses, whether or not its threads wait; later
    /// than `now`.
    pub until: u64,
    /// Whether nobody else wants to run before that. Then a node whose threads all wait may let
    /// time pass by itself. Otherwise, and once it has done something that others can see, it does
    /// so for 50 µs at most.
    pub quiet: bool,
    /// A number that nobody can guess. The node's report repeats it, so it cannot have been written
    /// before the turn. On the real clock it is 0.
    pub ticket: u32,
    /// Events that have come for the node, in order. The first event of a life is [`Event::Start`],
    /// and comes once.
    pub events: Vec<Event>,
    /// The run's probe. Each turn has it anew, since the node's clock may drift.
    #[doc(hidden)]
    pub probe: Option<Probe>,
}

/// Message of a node at the end of its turn.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// Virtual nanoseconds since the run began: the turn's `now`, and what the node's own steps
    /// took.
    pub now: u64,
    /// When the node wants its next turn, if nothing comes before; none when only an event can
    /// wake it. Not before `now`.
    pub wakes: Option<u64>,
    /// For how many of the turn's nanoseconds all of its threads have waited.
    pub waited: u64,
    /// The turn's ticket.
    pub ticket: u32,
    /// The things that the node did, in order.
    pub events: Vec<Output>,
}

/// Something that comes to a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// The life begins.
    Start(Box<Start>),
    /// A call into the hosted object; answered by [`Output::Returned`] with the same number.
    Call {
        /// The call's number.
        id: u32,
        /// The call.
        call: Call,
    },
    /// A peer's request; answered by [`Output::Answer`] with the same number.
    Request {
        /// The request's number.
        id: u32,
        /// The number of the server or client that has sent it; none outside a cluster.
        from: Option<u32>,
        /// The full name of the method: `Service.Method`.
        method: String,
        /// The encoded arguments.
        #[serde(with = "serde_bytes")]
        body: Vec<u8>,
    },
    /// The result of the [`Output::Send`] of this number.
    Reply {
        /// The request's number.
        id: u32,
        /// The encoded reply, or why there is none.
        result: Answer,
    },
    /// Asks what the node's threads are doing. Answered at once by [`Output::Threads`], and nothing
    /// else: no thread takes a step. It comes alone in its turn.
    Look,
}

/// How a life begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Start {
    /// [`VERSION`](super::VERSION) of the judge.
    pub version: u32,
    /// The node's name for people: `server 2`.
    pub name: String,
    /// The clock that the node lives on.
    pub clock: Clock,
    /// Seed of all its random choices: another for each server and each life.
    pub seed: u64,
    /// The policy for which of its threads runs next, where it has a say in that.
    #[serde(with = "crate::text::as_text")]
    pub policy: Policy,
    /// How much of its log is to be seen: 0 nothing, 1 info, 2 debug, 3 and more trace.
    pub verbosity: u8,
    /// Whether the judge wants each line of its log as [`Output::Log`].
    pub logs: bool,
    /// The object that the node is to host.
    pub object: Object,
}

/// Stands for the number of a call while a node makes its object.
pub const MAKING: u32 = u32::MAX;

/// Something that a node did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Output {
    /// The hosted object has been made: the first event, and once.
    Ready {
        /// Full names of the methods that peers can call.
        methods: Vec<String>,
        /// The optional parts of its contract that it implements.
        features: Vec<String>,
    },
    /// The node cannot host what was asked for: it has no such thing.
    Absent,
    /// The result of the call of this number.
    Returned {
        /// The call's number.
        id: u32,
        /// The returned value.
        value: Value,
    },
    /// A request to a peer; answered by [`Event::Reply`] with the same number.
    Send {
        /// The request's number.
        id: u32,
        /// The peer.
        to: usize,
        /// The full name of the method.
        method: String,
        /// The encoded arguments.
        #[serde(with = "serde_bytes")]
        body: Vec<u8>,
        /// The number of the judge's call whose own thread sends it, and waits for the reply
        /// before it returns; [`MAKING`] while the object is being made.
        within: Option<u32>,
    },
    /// The answer to the request of this number.
    Answer {
        /// The request's number.
        id: u32,
        /// The encoded reply, or why there is none.
        result: Answer,
    },
    /// Replaces the data that the next life is given. It is durable before any later event is seen.
    Save(#[serde(with = "serde_bytes")] Vec<u8>),
    /// An event of the object's contract.
    Event(ByteBuf),
    /// A line of its log.
    Log {
        /// Virtual nanoseconds since the run began.
        at: u64,
        /// The thread, in words.
        thread: String,
        /// 1 for an error, 2 for a warning, 3 info, 4 debug, 5 trace.
        severity: u8,
        /// The line.
        text: String,
    },
    /// The node's threads and what each is doing, except for those that have nothing to do with the
    /// hosted object.
    Threads(Vec<Thread>),
    /// Something worth knowing that is no failure.
    Note(String),
    /// The node has found something wrong with itself, and ends with this.
    Verdict {
        /// The kind; none for a report that was too long to send.
        kind: Option<crate::trace::VerdictKind>,
        /// The problem, in words.
        message: String,
        /// The place in the source that it points to.
        location: Option<String>,
        /// Further lines.
        details: Vec<String>,
    },
    /// One of its threads looks again and again instead of waiting.
    Busy {
        /// The thread's name; empty for one without.
        thread: String,
        /// The place in the source, as `file:line:column`.
        at: String,
    },
    /// Something is wrong with the node, and it does nothing more. Finding out what it is takes a
    /// while; it comes next, as a [`Verdict`](Self::Verdict).
    Ends,
    /// A message to a peer that wants no reply.
    Post {
        /// The peer.
        to: usize,
        /// The full name of the method.
        method: String,
        /// The encoded arguments.
        #[serde(with = "serde_bytes")]
        body: Vec<u8>,
    },
    /// A step that the run's probe watches.
    #[doc(hidden)]
    Step(ThreadStep),
    /// A mistake that may explain a later failure.
    #[doc(hidden)]
    Clue(Clue),
}

/// The encoded reply to a request, or why there is none.
pub type Answer = Result<ByteBuf, CallError>;

/// Why a request has no reply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallError {
    /// None came. The handler may have run or not.
    Failed,
    /// The peer has no such method; in words.
    NoMethod(String),
    /// Arguments or reply do not decode; in words.
    Malformed(String),
}

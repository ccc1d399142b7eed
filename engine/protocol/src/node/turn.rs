//! Defines the `Turn` and `Report` messages between the judge and a node, and the events that they
//! carry.
//!
//! On the real clock, the two sides do not take turns. Each side sends a message whenever it has
//! events, and the times in the message are 0.

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::{NodeCall, Object, Thread, Value};
use crate::clue::Clue;
use crate::probe::{Probe, ThreadStep};
use crate::stall::{StallMode, StallReport};
use crate::{Clock, Policy};

/// A message from the judge that delivers events to a node and lets the node run until a given
/// time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Turn {
    /// The current time, in simulated nanoseconds since the start of the run.
    pub now: u64,
    /// The simulated time in nanoseconds at which the node must pause, even if it still has
    /// runnable threads. This time is later than `now`.
    pub until: u64,
    /// Whether no thread outside this node needs to run before `until`. If `true`, the node may
    /// skip time on its own clock while all of its threads are blocked. The node skips at most 50
    /// µs if the value is `false`, or after an action that other processes can observe.
    pub quiet: bool,
    /// An unguessable number that the node must echo in its report. This proves that the report was
    /// not written before the turn. The value is 0 on the real clock.
    pub ticket: u32,
    /// The incoming events for the node, in order. The first event of an incarnation is
    /// [`Event::Start`], which is sent only once.
    pub events: Vec<Event>,
    /// The `Probe` of this run, if any. A probe is an instruction to change the run or to trace it
    /// in more detail. The judge converts the probe's times to the node's clock. That clock may
    /// drift, so the judge resends the probe in every turn.
    pub probe: Option<Probe>,
    /// Specifies whether and where the node's threads stall.
    pub stall_mode: StallMode,
}

/// The message that a node sends to the judge at the end of its turn.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The time at the end of the turn, in simulated nanoseconds since the start of the run. This
    /// is the turn's `now`, plus the time that the node's steps took, plus `waited`.
    pub now: u64,
    /// The simulated time at which the node needs its next turn, unless an event arrives earlier.
    /// It is not earlier than `now`. `None` if only an event can wake the node.
    pub wakes: Option<u64>,
    /// Simulated nanoseconds of this turn during which all threads of the node were blocked.
    pub waited: u64,
    /// The `ticket` number, echoed from the `Turn`.
    pub ticket: u32,
    /// Whether the node has printed anything since its start. Until then, the judge does not need
    /// to check for printed text in each turn.
    pub has_printed: bool,
    /// The outputs that the node produced during the turn, in order.
    pub events: Vec<Output>,
}

/// An event that the judge delivers to a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    /// Starts the incarnation that the node hosts.
    Start(Box<Start>),
    /// A call to the hosted object. The node responds with an [`Output::Returned`] that has the
    /// same ID.
    Call {
        /// The ID that matches this call with its result.
        id: u32,
        /// The operation that the node should perform.
        call: NodeCall,
    },
    /// An RPC request from a peer. The node responds with an [`Output::Answer`] that has the same
    /// ID.
    Request {
        /// The ID that matches this request with its reply.
        id: u32,
        /// The ID of the server or client that sent the request, or `None` if the test has no
        /// cluster.
        from: Option<u32>,
        /// The full name of the RPC method, in the form `Service.Method`.
        method: String,
        /// The encoded arguments.
        #[serde(with = "serde_bytes")]
        body: Vec<u8>,
    },
    /// The result of an RPC that the node sent with [`Output::Send`].
    Reply {
        /// The ID of the request that this result belongs to.
        id: u32,
        /// The encoded reply, or the error if the RPC failed.
        result: Answer,
    },
    /// Requests the state of the node's threads. The node responds immediately with only
    /// [`Output::Threads`], without running any thread. A turn with this event contains no other
    /// events.
    Look,
}

/// The parameters with which a node starts an incarnation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Start {
    /// The judge's protocol [`VERSION`](super::VERSION).
    pub version: u32,
    /// The node's display name, such as `server 2`.
    pub name: String,
    /// The clock that the node uses.
    pub clock: Clock,
    /// The seed for all random choices of the node. Each incarnation of each server gets a
    /// different seed.
    pub seed: u64,
    /// The scheduling policy for the node's threads. It applies only if the node schedules its
    /// threads itself.
    #[serde(with = "crate::text::as_text")]
    pub policy: Policy,
    /// The log verbosity of the node. 0 is silent, 1 is info, 2 is debug, and 3 or more is trace.
    pub verbosity: u8,
    /// Whether the node should send each log line to the judge as an [`Output::Log`].
    pub logs: bool,
    /// The object that the node should create and host.
    pub object: Object,
}

/// The placeholder call ID that a node uses while it is constructing its object.
pub const CONSTRUCTOR_CALL: u32 = u32::MAX;

/// An action or result that a node reports to the judge.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Output {
    /// The node has created its object. This output is sent once. Outputs that the object's
    /// constructor produces, such as log lines, come before it.
    Ready {
        /// Full names of the RPC methods that peers can call.
        methods: Vec<String>,
        /// The optional parts of the contract that the object implements.
        features: Vec<String>,
    },
    /// The node cannot create the requested object, because the submission does not provide it.
    Absent,
    /// The result of an `Event::Call`.
    Returned {
        /// The ID of the call that returned.
        id: u32,
        /// The value that the call returned.
        value: Value,
    },
    /// An RPC request to a peer. The judge responds with an [`Event::Reply`] that has the same ID.
    Send {
        /// The ID that matches this request with its reply.
        id: u32,
        /// The index of the peer that receives the request.
        to: usize,
        /// The full name of the RPC method.
        method: String,
        /// The encoded arguments.
        #[serde(with = "serde_bytes")]
        body: Vec<u8>,
        /// The ID of the `Event::Call` that the sending thread is executing, if any. That call
        /// cannot return before the reply arrives. The ID is [`CONSTRUCTOR_CALL`] while the object
        /// is being constructed.
        within: Option<u32>,
    },
    /// The node's reply to an `Event::Request` from a peer.
    Answer {
        /// The ID of the request that this reply belongs to.
        id: u32,
        /// The encoded reply, or the error if the RPC failed.
        result: Answer,
    },
    /// Replaces the persistent state that the next incarnation starts with. The state becomes
    /// durable before any later output is visible.
    Save(#[serde(with = "serde_bytes")] Vec<u8>),
    /// An encoded event that the object emitted, as defined by its contract.
    Event(ByteBuf),
    /// A log line from the node.
    Log {
        /// The time of the log line, in nanoseconds on the node's clock (simulated or real).
        at: u64,
        /// The display name of the thread that logged the line.
        thread: String,
        /// The log level. 1 is error, 2 is warning, 3 is info, 4 is debug, and 5 is trace.
        severity: u8,
        /// The text of the log line.
        text: String,
    },
    /// The state of the node's threads, excluding the threads that are unrelated to the hosted
    /// object.
    Threads(Vec<Thread>),
    /// An informational note for the user. A note does not fail the run.
    Note(crate::Warning),
    /// The node has detected a fatal problem, such as a panic or a deadlock. This is its last
    /// output.
    Verdict {
        /// The kind of the problem. `None` if the node's [`Report`] was too large to send.
        kind: Option<crate::trace::VerdictKind>,
        /// A description of the problem.
        message: String,
        /// The source location of the problem, if known.
        location: Option<String>,
        /// Additional lines that explain the problem.
        details: Vec<String>,
        /// The code that probably causes the problem.
        hint: Option<Box<crate::hint::Hint>>,
        /// Identifies the check that found the problem.
        key: crate::FailureKey,
    },
    /// A thread of the node is busy-waiting instead of blocking.
    Busy {
        /// The thread's name, or an empty string if the thread has no name.
        thread: String,
        /// The source location of the busy wait, as `file:line:column`.
        at: String,
    },
    /// The node has hit a fatal problem and has stopped working. Diagnosing the problem takes some
    /// time, so the details follow in a separate [`Verdict`](Self::Verdict).
    Ends,
    /// A one-way message to a peer, which gets no reply.
    Post {
        /// The index of the peer that receives the message.
        to: usize,
        /// The full name of the RPC method.
        method: String,
        /// The encoded arguments.
        #[serde(with = "serde_bytes")]
        body: Vec<u8>,
    },
    /// A thread step that was recorded for a `Probe::Watch`.
    Step(ThreadStep),
    /// A mistake that the node observed, such as a call to an RPC method that does not exist. The
    /// mistake may explain a later failure.
    Clue(Clue),
    /// A place that a thread has reached for the first time, or at which a thread has stalled.
    Stall(StallReport),
    /// A thread has long been waiting for an RPC while it blocks other threads. Only the judge can
    /// tell whether this is a deadlock, because the RPC's handler runs in another node.
    BlockedByRpc,
}

/// The result of an RPC, which is either the encoded reply or an error.
pub type Answer = Result<ByteBuf, CallError>;

/// The reason why an RPC has no reply.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallError {
    /// No reply arrived. The handler may or may not have run.
    Failed,
    /// The peer does not have the requested method. The field is the error message.
    NoMethod(String),
    /// The arguments or the reply could not be decoded. The field is the error message.
    Malformed(String),
}

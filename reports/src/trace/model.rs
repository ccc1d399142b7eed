//! The events of a run, in order, each with its time and its server.

use std::collections::BTreeMap;

use protocol::probe::ThreadStep;
pub use protocol::trace::NetworkMode;
pub use protocol::trace::log::Level;
use protocol::trace::log::Target;
pub use raft_trace::{Message, Position, Reply};

/// A server's number, from 0.
pub type Server = usize;
/// A term; the first is 1.
pub type Term = u64;
/// A place in a log; the first is 1, and 0 is before it.
pub type LogIndex = u64;

/// A run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Trace {
    /// Servers of the cluster; 0 where the test has none.
    pub servers: usize,
    /// Clients of the cluster, which are numbered after the servers.
    pub clients: usize,
    /// The groups and names of servers and clients, where the trace tells them.
    pub lanes: BTreeMap<Server, Lane>,
    /// The operations of the clients, in the order of their calls.
    pub operations: Vec<Operation>,
    /// The events, in order.
    pub events: Vec<Event>,
    /// Whether the trace went on: it ends in the middle of a line, since its process was killed or
    /// the disk is full, or it has more events than are shown.
    pub is_cut: bool,
    /// How the run ended; none while that is not known.
    pub end: Option<End>,
    /// When progress stopped, in virtual nanoseconds; none unless the run failed for lack of it.
    pub stalled_ns: Option<u64>,
    /// The lines that threads passed, as far as the run's probe has watched them.
    #[doc(hidden)]
    pub thread_steps: Vec<ThreadStep>,
}

impl Trace {
    /// Whether its servers are objects of some lab's contract, and so no Rafts.
    pub fn has_objects(&self) -> bool {
        let is_told =
            |event: &Event| matches!(&event.what, EventKind::Other { kind, .. } if kind.is_empty());
        let is_raft = |event: &Event| {
            matches!(&event.what, EventKind::Request(Request { message: Message::Vote { .. }, .. }))
        };
        let is_lab = !self.lanes.is_empty() || self.events.iter().any(is_told);
        is_lab && !self.events.iter().any(is_raft)
    }

    /// The number of the group of `server`; 0 where there is only one.
    pub fn group(&self, server: Server) -> usize {
        self.lanes.get(&server).map_or(0, |lane| lane.group)
    }

    /// What `server` is called besides its number; empty where that says all.
    pub fn name(&self, server: Server) -> &str {
        self.lanes.get(&server).map_or("", |lane| &lane.name)
    }
}

/// What a trace tells of a server or a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lane {
    /// Servers with the same number replicate one log.
    pub group: usize,
    /// What it is called besides its number: `shardkv 100 #2`.
    pub name: String,
}

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The client.
    pub client: Server,
    /// When it is called, in virtual nanoseconds.
    pub from_ns: u64,
    /// When it returns, if it does.
    pub to_ns: Option<u64>,
    /// The operation in words.
    pub text: String,
    /// Whether it is one of those that show a violation.
    pub is_blamed: bool,
}

/// How a run ended.
#[derive(Clone, Debug, PartialEq)]
pub struct End {
    /// Virtual nanoseconds.
    pub at_ns: u64,
    /// Why it failed, what is most important first; none when it passed.
    pub failure: Option<Vec<String>>,
}

/// Something that happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Virtual nanoseconds since the world began.
    pub at_ns: u64,
    /// The server in whose column it stands; none for what concerns all.
    pub server: Option<Server>,
    /// The event itself.
    pub what: EventKind,
}

/// An event, by its kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The test has reached a step.
    Step(String),
    /// The test has changed something about the cluster or the network.
    Driven(Driven),
    /// A server has a new role or a new leader.
    Role(Role),
    /// A server has these roles of its lab's from now on; empty for none.
    NamedRoles(String),
    /// A server sends a request.
    Request(Request),
    /// A server has handled a request.
    Answer(Answer),
    /// An answer has come, or its caller is told that none comes.
    CallEnd(CallEnd),
    /// A server has accepted a client's command.
    Accepted {
        /// Where it is to stand.
        index: LogIndex,
        /// The leader's term.
        term: Term,
        /// The command.
        command: String,
    },
    /// A server has applied a command.
    Applied {
        /// Where it stands.
        index: LogIndex,
        /// The command.
        command: String,
    },
    /// A server has written so much to its stable storage: `310 bytes`.
    Saved(String),
    /// The test has seen that enough servers agree.
    Agreed(String),
    /// A line of the submission's log.
    Log {
        /// How severe it is.
        level: Level,
        /// `target: message field=value`.
        text: String,
    },
    /// Anything else, by the name of its kind: what a submission put into the trace.
    Other {
        /// The name; empty for a call or an event of a lab's contract.
        kind: String,
        /// Text of the event.
        text: String,
    },
}

impl EventKind {
    /// The target, as `tracing` calls it, of a line of the submission's log; else `None`.
    pub fn target(&self) -> Option<&str> {
        match self {
            Self::Log { text, .. } => Target::read(text).map(|(Target(target), _)| target),
            _ => None,
        }
    }
}

/// An action of a test on a cluster or its network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Driven {
    /// A server is started.
    Start(Server),
    /// A server is crashed.
    Crash(Server),
    /// A server is stopped, because the test is over.
    Stop(Server),
    /// A server is connected.
    Connect(Server),
    /// A server is disconnected.
    Disconnect(Server),
    /// Calls of a server no longer reach another.
    Cut {
        /// The one.
        from: Server,
        /// The other.
        to: Server,
    },
    /// Nothing is cut any more.
    Mend,
    /// A fault begins or ends that lasts: a hold, a pause, a drift, duplicates, lost replies.
    Fault {
        /// The number that its beginning and its end share.
        number: u32,
        /// Whether it begins.
        begins: bool,
        /// What is done, in words.
        text: String,
    },
    /// A mode of the network is switched.
    Network {
        /// Which.
        mode: NetworkMode,
        /// To what.
        on: bool,
    },
}

/// A server's role (§5.1), as far as it can be seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Follows; whom, if that is known.
    Follower {
        /// The term.
        term: Term,
        /// The leader of the term.
        leader: Option<Server>,
    },
    /// Asks for votes.
    Candidate {
        /// The term.
        term: Term,
    },
    /// Leads.
    Leader {
        /// The term.
        term: Term,
    },
}

impl Role {
    /// The role's term.
    pub fn term(self) -> Term {
        match self {
            Self::Follower { term, .. } | Self::Candidate { term } | Self::Leader { term } => term,
        }
    }
}

/// A request, and what becomes of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The number of the call, from 0.
    pub call: u32,
    /// The server that is asked.
    pub to: Server,
    /// The message.
    pub message: Message,
    /// Fate of the request.
    pub fate: Fate,
    /// Whether it changes nothing: a heartbeat without news, or a repeat without a new answer.
    pub is_idle: bool,
}

/// Fate of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It is on its way, or being handled, when the run ends.
    Open,
    /// It is answered, whether or not the answer arrives.
    Answered,
    /// It is lost on its way.
    Lost,
    /// The network holds it, and its call fails. It may arrive later.
    Held,
    /// It reaches nobody: one of the two is disconnected or down.
    Unreachable,
    /// One of the two is disconnected or crashed before there is an answer.
    CutOff,
    /// It arrives, but no handler takes it: the method is unknown, or has other arguments.
    Rejected,
}

impl Fate {
    /// Whether the request is known to bring its caller no answer.
    pub fn has_failed(self) -> bool {
        matches!(self, Self::Lost | Self::Held | Self::Unreachable | Self::CutOff | Self::Rejected)
    }
}

/// An answer, and what becomes of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The number of the call.
    pub call: u32,
    /// The server that asked; none when that is not known.
    pub from: Option<Server>,
    /// The message that is answered; none when that is not known.
    pub message: Option<Message>,
    /// The reply.
    pub reply: Reply,
    /// When it arrives.
    pub arrival: Arrival,
    /// Whether it only accepts a heartbeat, or answers a ping as before.
    pub is_idle: bool,
}

impl Answer {
    /// The role of the server that gives this answer, if it shows a later term than `known`.
    pub(crate) fn later_role(&self, known: Term) -> Option<Role> {
        let (Reply::Vote { term, .. } | Reply::Append { term, .. }) = self.reply else {
            return None;
        };
        (term > known).then_some(Role::Follower { term, leader: None })
    }
}

/// Arrival of an answer: whether it arrives, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// It is on its way when the run ends.
    Open,
    /// It arrives, so many virtual nanoseconds later.
    After(u64),
    /// It is lost.
    Lost,
    /// Nobody waits for it any more.
    Discarded,
    /// It has no caller: it answers a request that was held for so many virtual nanoseconds.
    OfHeld(u64),
    /// It has no caller: it answers a duplicate of a request of so many virtual nanoseconds ago.
    OfDuplicate(u64),
    /// It is never sent, since the message wants no reply.
    Unwanted,
}

/// How a call ends for its caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CallEnd {
    /// The number of the call.
    pub call: u32,
    /// The server that was asked.
    pub to: Server,
    /// Why there is no answer; none when there is one.
    pub failed: Option<Failed>,
    /// How long the call took, in virtual nanoseconds.
    pub took_ns: u64,
}

/// Why a call has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failed {
    /// The request was lost.
    RequestLost,
    /// The network holds the request.
    RequestHeld,
    /// The answer was lost.
    ReplyLost,
    /// The request reached nobody.
    Unreachable,
    /// One of the two was disconnected or crashed meanwhile.
    CutOff,
}

//! The data model of a trace: the events of one run in order, each with its time and its server.

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::probe::ThreadStep;
pub use protocol::trace::NetworkMode;
pub use protocol::trace::log::Level;
use protocol::trace::log::Target;
pub use raft_trace::{Message, Position, Reply};

/// The zero-based ID of a server.
pub(crate) type Server = usize;
/// A Raft term. The first term is 1.
pub(crate) type Term = u64;
/// An index into a Raft log. The first entry has index 1, and 0 is the position before the first
/// entry.
pub(crate) type LogIndex = u64;

/// The parsed trace of one run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Trace {
    /// Number of servers in the cluster, or 0 if the test has no cluster.
    pub servers: usize,
    /// Number of clients of the cluster. Client IDs follow the server IDs.
    pub clients: usize,
    /// The replica group and display name of each server and client for which the trace specifies
    /// them.
    pub lanes: BTreeMap<Server, Lane>,
    /// The names of the *actors*, which are the threads or processes of a test without a cluster.
    /// If there are actors, [`Event::server`] is an index into this list.
    pub actors: Vec<String>,
    /// The operations of the clients, or the calls of the threads and processes in `actors`. They
    /// are sorted by their start time.
    pub operations: Vec<Operation>,
    /// The events of the run, in chronological order.
    pub events: Vec<Event>,
    /// Whether the trace is truncated. This happens if it has too many events to show, or if it
    /// ends in the middle of a line because the process was killed or the disk was full.
    pub is_cut: bool,
    /// How the run ended, or `None` if that is not known.
    pub end: Option<End>,
    /// The time at which the run stopped making progress, in nanoseconds of simulated time. `None`
    /// unless the run failed for lack of progress.
    pub stalled_ns: Option<u64>,
    /// The source lines that threads executed, if a diagnostic probe (`protocol::probe`) recorded
    /// them.
    pub thread_steps: Vec<ThreadStep>,
}

impl Trace {
    /// Returns `true` if the trace has an [`EventKind::Other`] event with an empty `kind`. Labs
    /// other than Raft produce such events, but a Raft run can have them too.
    pub(crate) fn has_objects(&self) -> bool {
        let is_contract_event =
            |event: &Event| matches!(&event.what, EventKind::Other { kind, .. } if kind.is_empty());
        let is_raft = |event: &Event| {
            matches!(&event.what, EventKind::Request(Request { message: Message::Vote { .. }, .. }))
        };
        let is_lab = !self.lanes.is_empty() || self.events.iter().any(is_contract_event);
        is_lab && !self.events.iter().any(is_raft)
    }

    /// Returns the ID of the replica group that `server` belongs to. Returns 0 if the trace
    /// specifies no group for the server.
    pub(crate) fn group(&self, server: Server) -> usize {
        self.lanes.get(&server).map_or(0, |lane| lane.group)
    }

    /// Returns the name of the replica group that `server` belongs to, such as `shardkv 100`.
    /// Returns an empty string if the group has no name.
    pub(crate) fn group_name(&self, server: Server) -> &str {
        let name = self.name(server);
        name.rsplit_once(" #").map_or(name, |(group, _)| group)
    }

    /// Returns the names of the replica groups, each with the IDs of its servers.
    pub fn named_groups(&self) -> Vec<(&str, Vec<Server>)> {
        self.group_by_name(0..self.servers)
    }

    /// Groups the servers or clients with the IDs `lanes` by their group names. Lanes without a
    /// name are left out.
    pub(crate) fn group_by_name(&self, lanes: Range<Server>) -> Vec<(&str, Vec<Server>)> {
        let mut groups: Vec<(&str, Vec<Server>)> = Vec::new();
        for server in lanes.filter(|server| !self.name(*server).is_empty()) {
            let name = self.group_name(server);
            match groups.iter_mut().find(|(other, _)| *other == name) {
                Some((_, servers)) => servers.push(server),
                None => groups.push((name, vec![server])),
            }
        }
        groups
    }

    /// Returns the display name of `server`, or an empty string if the server has only an ID.
    pub(crate) fn name(&self, server: Server) -> &str {
        self.lanes.get(&server).map_or("", |lane| &lane.name)
    }
}

/// The replica group and display name of a server or client in a trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lane {
    /// ID of the replica group. Servers in the same group replicate the same log.
    pub group: usize,
    /// The display name of the server or client, for example `shardkv 100 #2`.
    pub name: String,
}

/// An operation that a client performed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// ID of the client that performed the operation.
    pub client: Server,
    /// The time at which the operation was called, in nanoseconds of simulated time.
    pub from_ns: u64,
    /// The time at which the operation returned, or `None` if it never returned.
    pub to_ns: Option<u64>,
    /// A human-readable description of the operation.
    pub text: String,
    /// Whether the operation is part of the evidence for a violation.
    pub is_blamed: bool,
}

/// The end time and the result of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct End {
    /// The time at which the run ended, in nanoseconds of simulated time.
    pub at_ns: u64,
    /// Lines that explain why the run failed, most important first. `None` if the run passed.
    pub failure: Option<Vec<String>>,
}

/// One event in the trace of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The time of the event, in nanoseconds of simulated time since the run started.
    pub at_ns: u64,
    /// The server on which the event happened. `None` for an event of the test, even if the event
    /// affects only one server.
    pub server: Option<Server>,
    /// The kind of the event, with its data.
    pub what: EventKind,
}

/// The kind of a trace event, with the data for that kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The test started a new step.
    Step(String),
    /// The test changed the cluster or the network, for example by crashing a server.
    Action(TestAction),
    /// A server changed its role or started to follow a new leader.
    Role(Role),
    /// A server's lab-specific roles, such as `backup`, changed. The string is empty if the server
    /// has no such role.
    NamedRoles(String),
    /// A server sends a request.
    Request(Request),
    /// A server has handled a request and produced a reply.
    Answer(Answer),
    /// An RPC returned to its caller, with a reply or with a failure.
    CallEnd(CallEnd),
    /// A server has accepted a client's command.
    Accepted {
        /// The log index that the leader assigned to the command.
        index: LogIndex,
        /// The term of the leader that accepted the command.
        term: Term,
        /// The accepted command, as text.
        command: String,
    },
    /// A server has applied a command.
    Applied {
        /// The log index of the applied command.
        index: LogIndex,
        /// The applied command, as text.
        command: String,
    },
    /// A server wrote to its stable storage. The string gives the size, for example `310 bytes`.
    Saved(String),
    /// The test observed that enough servers agree on a command. The string describes the
    /// agreement, for example `command 103 at index 1 is applied on 1 server`.
    Agreed(String),
    /// A log message from the submission.
    Log {
        /// The severity of the log message.
        level: Level,
        /// The log message, in the format `target: message field=value`.
        text: String,
    },
    /// An actor starts or finishes a call, or does something else. See [`Trace::actors`].
    Activity {
        /// The action of the thread or process, for example `calls deposit(1, 50)`.
        text: String,
        /// Whether the event belongs to a call that is evidence of the failure.
        is_blamed: bool,
    },
    /// Any other event, such as a custom event that the submission added to the trace.
    Other {
        /// The name of the event's kind, such as `snapshot`. Empty if `text` is shown without a
        /// name, for example for a call or an event that a lab's contract defines.
        kind: String,
        /// The text of the event.
        text: String,
    },
}

impl EventKind {
    /// Returns the `tracing` target of a log message from the submission. Returns `None` for other
    /// events.
    pub(crate) fn target(&self) -> Option<&str> {
        match self {
            Self::Log { text, .. } => Target::read(text).map(|(Target(target), _)| target),
            _ => None,
        }
    }
}

/// An action that a test performs on the cluster or its network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TestAction {
    /// The test starts a server.
    Start(Server),
    /// The test crashes a server.
    Crash(Server),
    /// The test stops a server, because the test is over.
    Stop(Server),
    /// The test connects a server to the network.
    Connect(Server),
    /// The test disconnects a server from the network.
    Disconnect(Server),
    /// The test cuts the link from one server to another server, in that direction only.
    Cut {
        /// The server whose outgoing calls are blocked.
        from: Server,
        /// The server that the blocked calls cannot reach.
        to: Server,
    },
    /// The test restores all cut links.
    Mend,
    /// A lasting fault begins or ends. Such faults are messages that the network holds back, paused
    /// servers, clock drift, duplicated requests and lost replies.
    Fault {
        /// ID of the fault. The events for the beginning and the end of a fault have the same ID.
        number: u32,
        /// `true` if the fault begins, and `false` if it ends.
        begins: bool,
        /// A human-readable description of the fault.
        text: String,
    },
    /// The test switches a network mode on or off.
    Network {
        /// The network mode that is switched.
        mode: NetworkMode,
        /// Whether the mode is switched on.
        on: bool,
    },
}

/// A server's Raft role (§5.1), as inferred from the trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The server is a follower.
    Follower {
        /// The follower's current term.
        term: Term,
        /// The leader of the follower's term, if known.
        leader: Option<Server>,
    },
    /// The server is a candidate that requests votes.
    Candidate {
        /// The term in which the candidate requests votes.
        term: Term,
    },
    /// The server is the leader.
    Leader {
        /// The term in which the server is the leader.
        term: Term,
    },
}

impl Role {
    /// Returns the term in which the server has this role.
    pub(crate) fn term(self) -> Term {
        match self {
            Self::Follower { term, .. } | Self::Candidate { term } | Self::Leader { term } => term,
        }
    }
}

/// An RPC request and its delivery outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The zero-based ID of the RPC.
    pub call: u32,
    /// The server that the request is sent to.
    pub to: Server,
    /// The content of the request.
    pub message: Message,
    /// The delivery outcome of the request.
    pub fate: Fate,
    /// Whether the request changes nothing. This applies to a heartbeat without new information,
    /// and to a repeated request without a new reply.
    pub is_idle: bool,
}

/// The delivery outcome of an RPC request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The request is still in transit or being handled when the run ends.
    Open,
    /// The receiver replied to the request. The reply may or may not reach the caller.
    Answered,
    /// The request is lost in transit.
    Lost,
    /// The network holds the request back, so the call fails. The request may still arrive later.
    Held,
    /// The request cannot be delivered, because the sender or the receiver is disconnected or down.
    Unreachable,
    /// The sender or the receiver is disconnected or crashes before there is a reply.
    CutOff,
    /// The request arrives, but no handler accepts it, because the method is unknown or expects
    /// different arguments.
    Rejected,
}

impl Fate {
    /// Returns `true` if the caller is known to get no reply to the request.
    pub(crate) fn has_failed(self) -> bool {
        matches!(self, Self::Lost | Self::Held | Self::Unreachable | Self::CutOff | Self::Rejected)
    }
}

/// An RPC reply and its delivery outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// ID of the RPC that this reply belongs to.
    pub call: u32,
    /// The server that sent the request, or `None` if that server is not known.
    pub from: Option<Server>,
    /// The request that is being answered, or `None` if the request is not known.
    pub message: Option<Message>,
    /// The content of the reply.
    pub reply: Reply,
    /// Whether and when the reply reaches the caller.
    pub arrival: Arrival,
    /// Whether the reply only accepts a heartbeat, or repeats the previous reply to a periodic
    /// request.
    pub is_idle: bool,
}

impl Answer {
    /// Returns a follower role for the replying server if the reply's term is later than
    /// `known_term`. Otherwise returns `None`.
    pub(crate) fn role_in_later_term(&self, known_term: Term) -> Option<Role> {
        let (Reply::Vote { term, .. } | Reply::Append { term, .. }) = self.reply else {
            return None;
        };
        (term > known_term).then_some(Role::Follower { term, leader: None })
    }
}

/// Whether and when an RPC reply reaches the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// The reply is still in transit when the run ends.
    Open,
    /// The reply arrives after this many nanoseconds of simulated time.
    After(u64),
    /// The reply is lost in transit.
    Lost,
    /// The reply is discarded, because the caller has stopped waiting for it.
    Discarded,
    /// The request arrived after the network had held it back, so no caller waits for the reply.
    /// The value is the request's delay in nanoseconds of simulated time.
    OfHeld(u64),
    /// No caller waits for the reply, because the request was a duplicate. The value is the age of
    /// the original request in nanoseconds of simulated time.
    OfDuplicate(u64),
    /// No reply is sent, because the request is a one-way message.
    Unwanted,
}

/// The outcome of an RPC, as the caller sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CallEnd {
    /// ID of the RPC that ended.
    pub(crate) call: u32,
    /// The server that the request was sent to.
    pub(crate) to: Server,
    /// The reason why the RPC failed, or `None` if the caller received a reply.
    pub(crate) failed: Option<Failed>,
    /// Duration of the RPC, in nanoseconds of simulated time.
    pub(crate) took_ns: u64,
}

/// The reason why an RPC failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failed {
    /// The network lost the request.
    RequestLost,
    /// The network is holding the request back.
    RequestHeld,
    /// The network lost the reply.
    ReplyLost,
    /// The request could not reach the receiver.
    Unreachable,
    /// The caller or the receiver was disconnected or crashed during the call.
    CutOff,
}

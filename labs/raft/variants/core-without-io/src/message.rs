//! The inputs (`Event`) and outputs (`Action`) of the protocol state machine.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, ApplyMsg, Command, LogIndex, RequestVoteArgs,
    RequestVoteReply, ServerId, Started,
};

/// An input to the protocol state machine.
#[derive(Clone, Debug)]
pub(crate) enum Event {
    /// The timer fired, so an election or a heartbeat may be due.
    Tick,
    /// A client submitted a command for replication.
    Start(Command),
    /// A RequestVote request arrived from a candidate.
    RequestVote(RequestVoteArgs),
    /// An AppendEntries request arrived from a leader.
    AppendEntries(AppendEntriesArgs),
    /// A call to server `from` has finished, with or without a reply.
    Answered { from: ServerId, exchange: RpcExchange },
    /// The state machine has received all entries up to and including this index.
    Applied(LogIndex),
}

/// A request and its reply. The reply is `None` if the call failed.
#[derive(Clone, Debug)]
pub(crate) enum RpcExchange {
    Vote(RequestVoteArgs, Option<RequestVoteReply>),
    Append(AppendEntriesArgs, Option<AppendEntriesReply>),
}

/// A side effect that the protocol state machine requests. The caller must execute the actions of a
/// step in order.
#[derive(Clone, Debug)]
pub(crate) enum Action {
    /// Persist these bytes before executing any later action.
    Save(Vec<u8>),
    /// Send a request to a server, and report the result as `Event::Answered`.
    Send(ServerId, Request),
    /// Send these entries to the state machine, and report each delivery as `Event::Applied`.
    Apply(Vec<ApplyMsg>),
    /// Return this response to the caller that triggered the event.
    Answer(Answer),
}

/// An RPC request to another server.
#[derive(Clone, Debug)]
pub(crate) enum Request {
    Vote(RequestVoteArgs),
    Append(AppendEntriesArgs),
}

/// The response to the client or server that triggered an event.
#[derive(Clone, Debug)]
pub(crate) enum Answer {
    Started(Option<Started>),
    Vote(RequestVoteReply),
    Append(AppendEntriesReply),
}

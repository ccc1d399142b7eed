//! The events that the event loop of a server handles.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, LogIndex, RequestVoteArgs, RequestVoteReply,
    ServerId, Started, Term,
};
use labrt::channel::Sender;

/// An input to the event loop. An event that needs a response contains a reply channel with a
/// capacity of one, so replying never blocks.
pub(crate) enum Event {
    /// A RequestVote request arrived from a candidate.
    RequestVote(RequestVoteArgs, Sender<RequestVoteReply>),
    /// An AppendEntries request arrived from a leader.
    AppendEntries(AppendEntriesArgs, Sender<AppendEntriesReply>),
    /// A client submitted a command for replication.
    Start(Command, Sender<Option<Started>>),
    /// A caller asks for the current term, and whether this server is the leader.
    GetState(Sender<(Term, bool)>),
    /// A RequestVote call that was sent in `term` has finished. `reply` is `None` if the call
    /// failed.
    VoteReply { from: ServerId, term: Term, reply: Option<RequestVoteReply> },
    /// An AppendEntries call has finished. `reply` is `None` if the call failed.
    AppendReply { from: ServerId, request: SentAppend, reply: Option<AppendEntriesReply> },
    /// The applier thread has delivered its whole batch to the state machine.
    ApplierIdle,
    /// The server was killed, so the event loop must exit.
    Kill,
}

/// The details of a sent AppendEntries request that the leader needs to interpret the reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SentAppend {
    /// The leader's term when it sent the request.
    pub(crate) term: Term,
    /// The log index before the first entry of the request.
    pub(crate) prev_index: LogIndex,
    /// Index of the last entry of the request. Equals `prev_index` if the request had no entries.
    pub(crate) last_index: LogIndex,
}

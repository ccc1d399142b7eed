//! The messages between servers, as far as the checkers understand them.

use std::fmt;

use serde::Deserialize;

use crate::messages::hash_of_command;
use crate::{LogIndex, ServerId, Term};

/// The method that asks for a vote.
pub const REQUEST_VOTE: &str = "Raft.RequestVote";
/// The method that asks whether a vote would be granted.
pub const PRE_VOTE: &str = "Raft.PreVote";
/// The method that sends entries or a heartbeat.
pub const APPEND_ENTRIES: &str = "Raft.AppendEntries";
/// The method that sends a snapshot.
pub const INSTALL_SNAPSHOT: &str = "Raft.InstallSnapshot";

/// A place in a log, and what stands there as far as Raft compares it (§5.3).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// The index; 0 is the sentinel.
    pub index: LogIndex,
    /// The entry's term; 0 for the sentinel.
    pub term: Term,
}

impl Position {
    /// What a log does that has its last entry here: "ends with index 2 of term 1", or "is empty".
    pub fn as_end(self) -> String {
        if self.index == 0 { "is empty".to_owned() } else { format!("ends with {self}") }
    }
}

/// "index 4 of term 2", "nothing".
impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self { index: 0, .. } => f.write_str("nothing"),
            Self { index, term } => write!(f, "index {index} of term {term}"),
        }
    }
}

/// An entry on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct EntrySeen {
    /// The term of the entry.
    pub term: Term,
    /// The [hash](crate::Command::hash) of its command.
    #[serde(deserialize_with = "hash_of_command")]
    pub command: u64,
}

/// An AppendEntries on its way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Append {
    /// The leader's term.
    pub term: Term,
    /// The leader, by its own account.
    pub leader: ServerId,
    /// The entry right before [`entries`](Self::entries).
    pub prev: Position,
    /// The entries.
    pub entries: Vec<EntrySeen>,
    /// The leader's commit index.
    pub commit: LogIndex,
}

impl Append {
    /// The last entry that a server holds which accepts this.
    pub fn last(&self) -> Position {
        match self.entries.last() {
            None => self.prev,
            Some(entry) => Position {
                index: self.prev.index.saturating_add(self.entries.len() as LogIndex),
                term: entry.term,
            },
        }
    }
}

/// An InstallSnapshot on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Install {
    /// The leader's term.
    pub term: Term,
    /// The leader, by its own account.
    pub leader: ServerId,
    /// The last entry that the snapshot includes.
    pub last: Position,
    /// Figure 13's `offset` and `done`, if they say that this is a part of the snapshot.
    pub chunk: Option<raft_trace::Chunk>,
    /// Whether this is certainly the whole snapshot: it is no chunk, and has no unknown field that
    /// could make it one.
    pub is_whole: bool,
}

/// A RequestVote on its way. Its fields are those of the contract, in their order.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RequestVoteArgs {
    /// The candidate's term.
    pub term: Term,
    /// The candidate, by its own account.
    pub candidate_id: ServerId,
    /// The index of the last entry of its log.
    pub last_log_index: LogIndex,
    /// The term of that entry.
    pub last_log_term: Term,
}

/// The answer to a RequestVote. Its fields are those of the contract, in their order.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RequestVoteReply {
    /// The voter's term.
    pub term: Term,
    /// Whether the candidate has the vote.
    pub vote_granted: bool,
}

/// The answer to an AppendEntries. Its fields are those of the contract, in their order.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct AppendEntriesReply {
    /// The follower's term.
    pub term: Term,
    /// Whether the follower holds the entries now.
    pub success: bool,
    /// Where the leader should go on; 0 says nothing.
    pub next_index: LogIndex,
}

/// A request of one server to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request<'a> {
    /// A candidate asks for a vote.
    Vote(RequestVoteArgs),
    /// A leader sends entries, or none as a heartbeat.
    Append(Append),
    /// A leader sends a snapshot. Its reply is read as one to an AppendEntries.
    Install(Install),
    /// A server asks whether it would be elected; nothing comes of the request itself.
    PreVote,
    /// Something else, by its method.
    Other(&'a str),
}

impl<'a> Request<'a> {
    /// The name of the request's method.
    pub fn method(&self) -> &'a str {
        match self {
            Self::Vote(_) => REQUEST_VOTE,
            Self::Append(_) => APPEND_ENTRIES,
            Self::Install(_) => INSTALL_SNAPSHOT,
            Self::PreVote => PRE_VOTE,
            Self::Other(method) => method,
        }
    }
}

/// The answer of a handler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// To RequestVote.
    Vote(RequestVoteReply),
    /// To AppendEntries.
    Append(AppendEntriesReply),
    /// To PreVote.
    PreVote,
    /// Something that could not be read.
    Other,
    /// No reply: the handler is missing, failed or gone.
    Error,
}

/// The request of a call, as far as its answer matters.
#[derive(Clone, Debug)]
pub enum PendingRequest {
    /// For a vote in this term.
    Vote(Term),
    /// By the leader of this term, to hold a log that ends there.
    Append(Term, Position),
    /// An InstallSnapshot, with its term and the last position that it covers.
    Install(Term, Position),
    /// For a pre-vote.
    PreVote,
    /// Of this method.
    Other(Box<str>),
}

impl PendingRequest {
    /// The name of the request's method.
    pub fn method(&self) -> &str {
        match self {
            Self::Vote(_) => REQUEST_VOTE,
            Self::Append(..) => APPEND_ENTRIES,
            Self::Install(..) => INSTALL_SNAPSHOT,
            Self::PreVote => PRE_VOTE,
            Self::Other(method) => method,
        }
    }
}

impl From<&Request<'_>> for PendingRequest {
    fn from(request: &Request<'_>) -> Self {
        match request {
            Request::Vote(args) => Self::Vote(args.term),
            Request::Append(append) => Self::Append(append.term, append.last()),
            Request::Install(install) => Self::Install(install.term, install.last),
            Request::PreVote => Self::PreVote,
            Request::Other(method) => Self::Other((*method).into()),
        }
    }
}

impl From<Position> for raft_trace::Position {
    fn from(Position { index, term }: Position) -> Self {
        Self { index, term }
    }
}

impl From<&Request<'_>> for raft_trace::Message {
    fn from(request: &Request<'_>) -> Self {
        match request {
            Request::Vote(vote) => {
                let last = Position { index: vote.last_log_index, term: vote.last_log_term };
                Self::Vote { term: vote.term, last: last.into() }
            }
            Request::Append(append) => Self::Append {
                term: append.term,
                prev: append.prev.into(),
                entries: append.entries.len() as u64,
                last: append.last().into(),
                commit: append.commit,
            },
            Request::Install(it) => {
                Self::Snapshot { term: it.term, last: it.last.into(), chunk: it.chunk }
            }
            Request::PreVote | Request::Other(_) => {
                Self::Other { method: request.method().to_owned() }
            }
        }
    }
}

impl From<&Reply> for raft_trace::Reply {
    fn from(reply: &Reply) -> Self {
        match reply {
            Reply::Vote(vote) => Self::Vote { term: vote.term, granted: vote.vote_granted },
            Reply::Append(append) => {
                let (success, next) = (append.success, append.next_index);
                Self::Append { term: append.term, success, next }
            }
            Reply::PreVote | Reply::Other | Reply::Error => Self::Other,
        }
    }
}

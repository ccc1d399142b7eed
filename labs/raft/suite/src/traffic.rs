//! The cluster's traffic in the contract's types, as it really travels.
//!
//! A tap at each client end sees what its server sends and what comes back; a tap at each server
//! sees what it is asked and what it answers. `messages` reads them.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labkit::cluster::{Life, Sent};
use labrpc::tap::{HandleTap, SendTap};
use labrpc::{Answer, RpcError};
use raft_api::{
    APPEND_ENTRIES, AppendEntriesReply, INSTALL_SNAPSHOT, LogIndex, PRE_VOTE, REQUEST_VOTE,
    RequestVoteArgs, RequestVoteReply, ServerId, Term,
};
use serde::Deserialize;

use super::messages::{Kind, Unread, hash_of_command};
use super::observe::Observers;
use super::safety::Inspector;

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
    pub(super) fn as_end(self) -> String {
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
    /// [`command_hash`](crate::hashes::command_hash) of its command.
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
                index: self.prev.index + self.entries.len() as LogIndex,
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

/// Listens to what one instance sends to one server, and to what comes back.
pub(super) struct Outgoing {
    observers: Arc<Observers>,
    from: Life,
    to: ServerId,
    /// The requests of the calls that are under way, by the calls' numbers.
    asked: Lock<BTreeMap<u32, PendingRequest>>,
}

/// The request of a call, as far as its answer matters.
#[derive(Clone, Debug)]
enum PendingRequest {
    /// For a vote in this term.
    Vote(Term),
    /// By the leader of this term, to hold a log that ends there.
    Append(Term, Position),
    /// An InstallSnapshot, with its term and the last position that it covers.
    Install(Term, Position),
    PreVote,
    /// Of this method.
    Other(Box<str>),
}

impl Outgoing {
    pub(super) fn new(observers: Arc<Observers>, from: Life, to: ServerId) -> Self {
        Self { observers, from, to, asked: Lock::default() }
    }
}

impl SendTap for Outgoing {
    fn sent(&self, call: u32, method: &str, message: &[u8]) {
        let (request, unread) = self.observers.read(method, message);
        let asked = match &request {
            Request::Vote(args) => PendingRequest::Vote(args.term),
            Request::Append(append) => PendingRequest::Append(append.term, append.last()),
            Request::Install(install) => {
                let Self { from, to, .. } = *self;
                self.observers.keep(Sent {
                    from,
                    to,
                    method: method.into(),
                    request: message.into(),
                });
                PendingRequest::Install(install.term, install.last)
            }
            Request::PreVote => PendingRequest::PreVote,
            Request::Other(method) => PendingRequest::Other((*method).into()),
        };
        self.asked.lock().insert(call, asked);
        self.observers.unread_leaves(self.from.server, call, method, &unread);
        self.observers.sent(self.from, self.to, call, &request);
    }

    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        let Some(asked) = self.asked.lock().remove(&call) else { return };
        let (kind, method) = match &asked {
            PendingRequest::Vote(_) => (Kind::Vote, REQUEST_VOTE),
            PendingRequest::Append(..) => (Kind::Append, APPEND_ENTRIES),
            PendingRequest::Install(term, _) => (Kind::Install(*term), INSTALL_SNAPSHOT),
            PendingRequest::PreVote => (Kind::PreVote, PRE_VOTE),
            PendingRequest::Other(method) => (Kind::Other, &**method),
        };
        let (reply, unread) = Reply::read(kind, answer);
        self.observers.unread_reply_comes(self.to, self.from.server, method, &unread);
        match (asked, reply) {
            (PendingRequest::Vote(term), Reply::Vote(reply)) if reply.vote_granted => {
                self.observers.vote_comes(self.from, self.to, term);
            }
            (
                PendingRequest::Append(term, last) | PendingRequest::Install(term, last),
                Reply::Append(reply),
            ) => {
                let AppendEntriesReply { success, next_index, term: now } = reply;
                if now > term {
                    self.observers.later_term_comes(self.from, self.to, now);
                }
                let held = success.then_some(last.index);
                self.observers.append_answer_comes(self.from, self.to, term, held);
                if success {
                    // Some believe what the reply says of the log behind that.
                    let index = last.index.max(next_index.saturating_sub(1));
                    self.observers.acknowledgement_comes(self.from, self.to, term, index);
                }
            }
            _ => {}
        }
    }
}

/// Listens to what one instance is asked and answers.
pub(super) struct Incoming {
    pub(super) observers: Arc<Observers>,
    pub(super) at: Life,
    /// The same instance from inside, when it is open.
    pub(super) inspector: Option<Inspector>,
}

impl HandleTap for Incoming {
    fn around(
        &self,
        call: u32,
        method: &str,
        message: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        let (request, unread) = self.observers.read(method, message);
        self.observers.unread_request_comes(self.at.server, call, method, &unread);
        let ticket = self.observers.begins(self.at, &request);
        let answer = handle();
        let (reply, unread_reply) = Reply::read((&request).into(), answer.as_deref());
        if matches!(unread, Unread::Opaque(_)) {
            self.observers.safety.opaque_request_ends(self.at.server);
        }
        if let Unread::Unreadable(why) = &unread_reply {
            self.observers.safety.unreadable(method, "reply to", why);
        }
        self.observers.handled(self.at, ticket, call, &request, &reply);
        if let Some(inspector) = &self.inspector {
            self.observers.look(self.at, inspector);
        }
        answer
    }
}

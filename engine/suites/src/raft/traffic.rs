//! The cluster's traffic in the contract's types, as it really travels.
//!
//! A tap at each client end sees what its server sends and what comes back; a tap at each server
//! sees what it is asked and what it answers. Messages of other methods, and messages that do not
//! decode, are [`Request::Other`]: what they do is not known.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, AppendEntriesReply, LogIndex, PRE_VOTE, REQUEST_VOTE, RaftInternals,
    RequestVoteArgs, RequestVoteReply, ServerId, Term,
};
use labrpc::tap::{HandleTap, SendTap, decode};
use labrpc::{Answer, RpcError};
use serde::{Deserialize, Deserializer};

use super::observe::{Life, Observers};
use crate::bookkeeping::Lock;
use crate::hashes;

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
    /// [`hashes::command_hash`] of its command.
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

/// A request of one server to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request<'a> {
    /// A candidate asks for a vote.
    Vote(RequestVoteArgs),
    /// A leader sends entries, or none as a heartbeat.
    Append(Append),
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
            Self::PreVote => PRE_VOTE,
            Self::Other(method) => method,
        }
    }

    fn read(method: &'a str, message: &[u8]) -> Self {
        let known = match method {
            REQUEST_VOTE => decode(message).map(Self::Vote),
            APPEND_ENTRIES => Append::read(message).map(Self::Append),
            PRE_VOTE => decode(message).map(|RequestVoteArgs { .. }| Self::PreVote),
            _ => None,
        };
        known.unwrap_or(Self::Other(method))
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
    /// An error, or something else.
    Other,
}

impl Reply {
    fn read(request: &Request<'_>, answer: Result<&[u8], &RpcError>) -> Self {
        let known = answer.ok().and_then(|message| match request {
            Request::Vote(_) => decode(message).map(Self::Vote),
            Request::Append(_) => decode(message).map(Self::Append),
            Request::PreVote => decode(message).map(|RequestVoteReply { .. }| Self::PreVote),
            Request::Other(_) => None,
        });
        known.unwrap_or(Self::Other)
    }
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
#[derive(Clone, Copy, Debug)]
enum PendingRequest {
    /// For a vote in this term.
    Vote(Term),
    /// By the leader of this term, to hold a log that ends there.
    Append(Term, Position),
}

impl Outgoing {
    pub(super) fn new(observers: Arc<Observers>, from: Life, to: ServerId) -> Self {
        Self { observers, from, to, asked: Lock::default() }
    }
}

impl SendTap for Outgoing {
    fn sent(&self, call: u32, method: &str, message: &[u8]) {
        let request = Request::read(method, message);
        let asked = match &request {
            Request::Vote(args) => Some(PendingRequest::Vote(args.term)),
            Request::Append(append) => Some(PendingRequest::Append(append.term, append.last())),
            Request::PreVote | Request::Other(_) => None,
        };
        if let Some(asked) = asked {
            self.asked.lock().insert(call, asked);
        }
        self.observers.sent(self.from, self.to, call, &request);
    }

    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        let asked = self.asked.lock().remove(&call);
        let (Some(asked), Ok(message)) = (asked, answer) else { return };
        match asked {
            PendingRequest::Vote(term) => {
                if let Some(RequestVoteReply { vote_granted: true, .. }) = decode(message) {
                    self.observers.vote_comes(self.from, self.to, term);
                }
            }
            PendingRequest::Append(term, last) => {
                let Some(AppendEntriesReply { success, next_index, term: now }) = decode(message)
                else {
                    return;
                };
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
        }
    }
}

/// Listens to what one instance is asked and answers.
pub(super) struct Incoming {
    pub(super) observers: Arc<Observers>,
    pub(super) at: Life,
    /// The same instance from inside, when it is open.
    pub(super) internals: Option<Arc<dyn RaftInternals>>,
}

impl HandleTap for Incoming {
    fn around(
        &self,
        call: u32,
        method: &str,
        message: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        let request = Request::read(method, message);
        let ticket = self.observers.begins(self.at, &request);
        let answer = handle();
        let reply = Reply::read(&request, answer.as_deref());
        self.observers.handled(self.at, ticket, call, &request, &reply);
        if let Some(internals) = &self.internals {
            self.observers.look(self.at, internals);
        }
        answer
    }
}

/// AppendEntries as it is encoded; its commands are hashed where they lie.
#[derive(Deserialize)]
struct Encoded {
    term: Term,
    leader_id: ServerId,
    prev_log_index: LogIndex,
    prev_log_term: Term,
    entries: Vec<EntrySeen>,
    leader_commit: LogIndex,
}

impl Append {
    fn read(message: &[u8]) -> Option<Self> {
        let Encoded { term, leader_id, prev_log_index, prev_log_term, entries, leader_commit } =
            decode(message)?;
        Some(Self {
            term,
            leader: leader_id,
            prev: Position { index: prev_log_index, term: prev_log_term },
            entries,
            commit: leader_commit,
        })
    }
}

fn hash_of_command<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    /// [`Command`] without its own copy of a text.
    #[derive(Deserialize)]
    enum Borrowed<'a> {
        Int(i64),
        Text(&'a str),
    }
    Ok(match Borrowed::deserialize(from)? {
        Borrowed::Int(value) => hashes::int_hash(value),
        Borrowed::Text(text) => hashes::text_hash(text),
    })
}

#[cfg(test)]
mod tests {
    use serde::Serialize;

    use super::*;

    fn encode(message: &impl Serialize) -> Vec<u8> {
        postcard::to_stdvec(message).expect("it can be encoded")
    }

    #[test]
    fn a_pre_vote_is_known_when_it_carries_what_the_contract_says() {
        let args =
            RequestVoteArgs { term: 3, candidate_id: 1, last_log_index: 4, last_log_term: 2 };
        let request = Request::read(PRE_VOTE, &encode(&args));
        assert_eq!(request, Request::PreVote);
        assert_eq!(request.method(), "Raft.PreVote");
        let reply = encode(&RequestVoteReply { term: 2, vote_granted: true });
        assert_eq!(Reply::read(&request, Ok(&reply)), Reply::PreVote);

        assert_eq!(Reply::read(&request, Ok(b"more than a vote")), Reply::Other);
        let with_more = encode(&(args, "a log"));
        assert_eq!(Request::read(PRE_VOTE, &with_more), Request::Other(PRE_VOTE));
    }
}

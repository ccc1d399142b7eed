//! The cluster's messages, written into the full trace in words that a tool reads back: who asks
//! whom for what, and what is answered.
//!
//! The trace knows of each message already, as a hash of its bytes, so these are remarks: they
//! change no hash, and a run without a full trace does not pay for their texts.

use labkit::cluster::Words;
use labrt::trace::{is_full, remark};
use protocol::trace::TraceEvent;
use raft_api::ServerId;

use super::traffic::{Position, Reply, Request};

/// Raft's messages in the trace of a lab that builds on it.
pub const WORDS: Words = Words {
    request: |method, request| match raft_trace::Message::from(&Request::read(method, request).0) {
        raft_trace::Message::Other { .. } => None,
        message => Some(message.to_string()),
    },
    reply: |method, request, reply| {
        let (reply, _) = Reply::read((&Request::read(method, request).0).into(), Ok(reply));
        let reply = raft_trace::Reply::from(&reply);
        (reply != raft_trace::Reply::Other).then(|| reply.to_string())
    },
};

/// A request leaves; it may reach nobody.
pub(super) fn sent(from: ServerId, to: ServerId, call: u32, request: &Request<'_>) {
    if is_full() {
        let request = raft_trace::Request { to, message: request.into() };
        remark(TraceEvent::Request, from as u32, call.into(), format_args!("{request}"));
    }
}

/// A handler has ended; its answer may reach nobody.
pub(super) fn answered(at: ServerId, call: u32, reply: &Reply) {
    if is_full() {
        let reply = raft_trace::Reply::from(reply);
        remark(TraceEvent::Answer, at as u32, call.into(), format_args!("{reply}"));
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
            Request::Install(it) => Self::Snapshot { term: it.term, last: it.last.into() },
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

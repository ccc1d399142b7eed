//! Tracks how much of its log a leader has announced, in order to classify the requests that it
//! sends after a crash.
//!
//! Some course testers deliver a request that a server sends after it has crashed. If the request
//! contains nothing new, the server could have sent it before the crash, so it is harmless. New
//! content may never have been persisted.

use raft_checkers::{LogIndex, Request, Term};

/// A server's claim that it is the leader of `term` and has a log up to index `last`. Later claims
/// compare as greater.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LeaderClaim {
    pub(crate) term: Term,
    pub(crate) last: LogIndex,
}

impl LeaderClaim {
    /// Returns the claim that an `AppendEntries` or `InstallSnapshot` request makes, or `None` for
    /// any other request.
    pub(crate) fn from_request(request: &Request<'_>) -> Option<Self> {
        match request {
            Request::Append(append) => Some(Self { term: append.term, last: append.last().index }),
            Request::Install(install) => {
                Some(Self { term: install.term, last: install.last.index })
            }
            _ => None,
        }
    }

    /// Returns whether `request` contains nothing beyond this claim. Vote requests are always
    /// covered, because a vote binds only the server that grants it.
    pub(crate) fn covers(self, request: &Request<'_>) -> bool {
        let is_within = |other: Self| other.term == self.term && other.last <= self.last;
        matches!(request, Request::Vote(_) | Request::PreVote)
            || Self::from_request(request).is_some_and(is_within)
    }
}

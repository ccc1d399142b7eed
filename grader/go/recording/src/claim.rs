//! Tracks how much of its log a leader has announced, in order to classify the requests that it
//! sends after a crash.
//!
//! Some course testers deliver a request that a server sends after it has crashed. Such a request
//! is harmless if it contains nothing new, because the server could have sent it before the crash.
//! A request with new content is not harmless, because the server may never have persisted that
//! content.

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

    /// Returns whether this claim already includes the term and the log entries of `request`.
    /// Always returns `true` for a vote request, because only the server that grants a vote makes a
    /// promise.
    pub(crate) fn covers(self, request: &Request<'_>) -> bool {
        let is_within = |other: Self| other.term == self.term && other.last <= self.last;
        matches!(request, Request::Vote(_) | Request::PreVote)
            || Self::from_request(request).is_some_and(is_within)
    }
}

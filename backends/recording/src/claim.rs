//! The log that a leader is known to stand by, even after a crash.
//!
//! Some testers let a request through that a server sends after its crash. If that claims nothing
//! new, the server might as well have sent it before. Anything new may not be saved.

use raft_checkers::{LogIndex, Request, Term};

/// A server leads `term`, with a log up to `last`. Later claims are greater.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Claim {
    pub(crate) term: Term,
    pub(crate) last: LogIndex,
}

impl Claim {
    /// The claim of a leader's request; none for any other.
    pub(crate) fn in_request(request: &Request<'_>) -> Option<Self> {
        match request {
            Request::Append(append) => Some(Self { term: append.term, last: append.last().index }),
            Request::Install(install) => {
                Some(Self { term: install.term, last: install.last.index })
            }
            _ => None,
        }
    }

    /// Whether `request` adds nothing to this claim. A vote binds only the server that grants it.
    pub(crate) fn covers(self, request: &Request<'_>) -> bool {
        let is_within = |other: Self| other.term == self.term && other.last <= self.last;
        matches!(request, Request::Vote(_) | Request::PreVote)
            || Self::in_request(request).is_some_and(is_within)
    }
}

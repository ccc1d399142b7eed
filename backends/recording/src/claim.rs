//! A request makes claims about its sender, and this module compares them.
//!
//! Some testers let a request through that a server sends just after its crash. If that claims
//! nothing new, the server might as well have sent it before. Anything new may not be saved.

use raft_checkers::{LogIndex, Request, Term};

#[derive(Clone, Copy, Default)]
pub(crate) struct Claim {
    term: Term,
    /// Whether the sender leads that term, and does not only ask for votes.
    leads: bool,
    last: LogIndex,
    commit: LogIndex,
}

impl Claim {
    /// None for a request that is not read.
    pub(crate) fn of(request: &Request<'_>) -> Option<Self> {
        let leader = |term, last, commit| Some(Self { term, leads: true, last, commit });
        match request {
            Request::Vote(vote) => Some(Self { term: vote.term, ..Self::default() }),
            Request::Append(append) => leader(append.term, append.last().index, append.commit),
            Request::Install(install) => {
                leader(install.term, install.last.index, install.last.index)
            }
            Request::PreVote => Some(Self::default()),
            Request::Other(_) => None,
        }
    }

    /// Adds what a later request claims.
    pub(crate) fn extend(&mut self, other: Option<Self>) {
        match other {
            Some(other) if other.term > self.term => *self = other,
            Some(other) if other.term == self.term => {
                self.leads |= other.leads;
                self.last = self.last.max(other.last);
                self.commit = self.commit.max(other.commit);
            }
            _ => {}
        }
    }

    /// Whether `other` adds nothing. A pre-vote never does.
    pub(crate) fn covers(self, other: Self) -> bool {
        let is_within = other.last <= self.last && other.commit <= self.commit;
        other.term == 0 || other.term == self.term && (self.leads || !other.leads) && is_within
    }
}

//! Calls that only the reader of a recording in Go needs, where no harness of ours binds a Raft.

use raft_trace::Property::LogMatching;

use crate::traffic::Request;
use crate::violation::{SafetyResult, Violation};
use crate::{Checkers, LogIndex, ServerId, Term};

#[doc(hidden)]
impl Checkers {
    /// A request arrives that `server` has sent after its crash. It shows the log that the server
    /// had as leader, and says nothing of its next life.
    pub fn sent_after_crash(&mut self, server: ServerId, request: &Request<'_>) -> SafetyResult {
        match request {
            Request::Append(append) if self.sees_entries() => {
                self.learns(server, append.prev, &append.entries)?;
                self.shows_log(append.term, append.last())
            }
            _ => Ok(()),
        }
    }

    /// Notes as a departure that `server` has sent a value that no log can have.
    pub fn sends_wrong_value(&mut self, server: ServerId, message: String) {
        self.departs(Violation::new(LogMatching, message).servers([server]));
    }

    /// Notes for a diagnosis that `server` has taken or installed a snapshot at `index`.
    pub fn has_snapshot_at(&mut self, server: ServerId, index: LogIndex) {
        self.servers[server].snapshot_at = index;
    }

    /// The term of the entry at `index`, if that can be committed.
    pub fn committed_term_at(&self, index: LogIndex) -> Option<Term> {
        self.commits.term_at(index)
    }

    /// Whether the checks of votes have stopped, and whether those of entries have.
    pub fn stopped_checks(&self) -> [bool; 2] {
        [!self.coverage.sees_votes(), !self.coverage.sees_entries()]
    }
}

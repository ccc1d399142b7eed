//! Methods that are needed only to check the recording of a lab in Go, whose Raft does not run in
//! this toolkit's harness.

use raft_trace::Property::LogMatching;

use crate::leaders::EntrySource;
use crate::traffic::Request;
use crate::violation::{SafetyResult, Violation};
use crate::{Checkers, LogIndex, ServerId, Term};

impl Checkers {
    /// Checks a request that `server` sent after it had crashed. The request shows the log that the
    /// server had as leader, and says nothing about its next incarnation.
    pub fn sent_after_crash(&mut self, server: ServerId, request: &Request<'_>) -> SafetyResult {
        if let Request::Append(append) = request {
            self.check_inferred_indices(server, append);
        }
        match request {
            Request::Append(append) if self.sees_entries() => {
                self.record_entries(server, append.prev, &append.entries, EntrySource::Request)?;
                self.record_leader_log(append.term, append.last())
            }
            _ => Ok(()),
        }
    }

    /// Records that a server's own request did not contain the server's ID. The IDs in requests
    /// then cannot show that a request was forwarded.
    pub fn ids_are_unreliable(&mut self) {
        self.has_unreliable_ids = true;
    }

    /// Records a warning that `server` has sent a value that cannot occur in any log.
    pub fn sends_wrong_value(&mut self, server: ServerId, message: String) {
        self.record_departure(Violation::new(LogMatching, message).servers([server]));
    }

    /// Records that `server` has taken or installed a snapshot at `index`. This is used only for
    /// diagnoses.
    pub fn has_snapshot_at(&mut self, server: ServerId, index: LogIndex) {
        let state = &mut self.servers[server];
        state.snapshot_index = index;
        state.log_len_at_snapshot = state.possible_entries.len();
    }

    /// Returns the term of the entry at `index`, or `None` if no entry can be committed at that
    /// index.
    pub fn committed_term_at(&self, index: LogIndex) -> Option<Term> {
        self.commits.term_at(index)
    }

    /// Returns two flags: whether the checks of votes are disabled, and whether the checks of
    /// entries are disabled.
    pub fn stopped_checks(&self) -> [bool; 2] {
        [!self.coverage.sees_votes(), !self.coverage.sees_entries()]
    }
}

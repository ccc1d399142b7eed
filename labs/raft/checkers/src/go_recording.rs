//! Methods that are needed only to check the recording of a lab in Go, whose Raft does not run in
//! this toolkit's harness.

use protocol::hint::Part;
use raft_trace::Property::{LeaderAppendOnly, LogMatching, TermsNeverGoBack};

use crate::leaders::EntrySource;
use crate::traffic::{Position, Request};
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

    /// Returns a better explanation for the violation that sending `request` has caused, if a later
    /// leader's entry has replaced one of the request's entries. In Go, this happens if a request
    /// shares its memory with the log of a leader that is deposed before the request is sent.
    pub fn explain_changed_entries(&self, request: &Request<'_>) -> Option<Violation> {
        let Request::Append(append) = request else { return None };
        let server = append.leader;
        let term = append.term;
        let tree = &self.entry_tree;
        let log_end = self.leaders.get(&term).filter(|leader| leader.server == server)?.log.end;
        let entry = (append.prev.index + 1..)
            .zip(&append.entries)
            .map(|(index, entry)| Position { index, term: entry.term })
            .find(|entry| tree.logs_agree(log_end, *entry) == Some(false))?;
        let mut later_logs = self.leaders.range(term + 1..).map(|(_, leader)| leader.log.end);
        let is_received = later_logs.any(|end| tree.term_at(end, entry.index) == Some(entry.term))
            && self.servers[server].possible_entries.may_contain(entry);
        // A shared slice keeps its length. A server that reports an old term may still be leading.
        let is_new_request = append.last().index > log_end.index
            || self.departures.contains(TermsNeverGoBack, server);
        let message = format!(
            "server {server} sent an AppendEntries of term {term} with the entry at {entry}, which \
             it had received from a later leader. The request's entries changed after the request \
             was built, or the server built the request after it was deposed"
        );
        let hint = Part::SendingEntries
            .advise("the sender, which must copy the entries while it is the leader")
            .or_at([Part::ChangingTerms]);
        let violation = Violation::new(LeaderAppendOnly, message).servers([server]).terms([term]);
        (is_received && !is_new_request).then(|| violation.index(entry.index).hint(hint))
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

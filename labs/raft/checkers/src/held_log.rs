//! Checks that a server keeps the entries that it has acknowledged (§5.3).
//!
//! Only these observations can prove that a server has lost an entry: a vote that it grants, a vote
//! request that it sends, its log as leader, and its exposed internal state.

use protocol::hint::{Hint, Part};
use raft_trace::Property::AcknowledgedEntriesStay;

use crate::traffic::Position;
use crate::transfers::DISCARD_CONFLICTING_LOG;
use crate::{Checkers, LogIndex, SafetyResult, ServerId, Term, Violation};

pub(crate) const KEEP_MATCHING_ENTRIES: &str =
    "the AppendEntries handler, which must keep entries that match";

/// The log that a server must still have. The server has acknowledged this log, and no message that
/// could truncate it has arrived since then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct HeldLog {
    /// The last entry of the acknowledged log. Its index is 0 if nothing is known.
    pub(crate) end: Position,
    /// The term of the latest leader to which the server acknowledged this log.
    pub(crate) acknowledged_term: Term,
    /// The incarnation number that the server had when its acknowledged log last grew.
    pub(crate) incarnation: u32,
    /// Number of received messages that could have truncated the server's log.
    pub(crate) possible_truncations: u32,
    /// The lowest end position of the AppendEntries requests that the server accepted after it had
    /// acknowledged a longer log. Requests that end at index 0 are ignored. Cleared when the server
    /// accepts a request that covers the whole acknowledged log.
    pub(crate) shortest_append: Option<Position>,
    /// The end of the latest accepted AppendEntries request, if that request ends before the
    /// acknowledged log ends. A handler that always truncates leaves a log that ends here.
    pub(crate) latest_short_append: Option<Position>,
    /// The last index of the latest snapshot that arrived after the server acknowledged this log.
    pub(crate) snapshot_index: Option<LogIndex>,
    /// The previous entry (`prev`) of the latest AppendEntries request that the server refused,
    /// although the server had acknowledged that entry. Cleared when the server accepts a request
    /// that covers the whole acknowledged log.
    pub(crate) refused_prev: Option<Position>,
}

impl HeldLog {
    /// Records that the server has accepted an AppendEntries request that ends at `last`.
    pub(crate) fn record_acceptance(&mut self, last: Position) {
        self.latest_short_append = Some(last).filter(|last| last.index < self.end.index);
        if last.index >= self.end.index {
            (self.shortest_append, self.refused_prev) = (None, None);
            self.snapshot_index = None;
        // Ignore requests that end at index 0, because some leaders send every heartbeat with a
        // previous index of 0.
        } else if last.index > 0 {
            self.shortest_append =
                Some(self.shortest_append.map_or(last, |shortest| shortest.min(last)));
        }
    }

    /// Describes the request that may have made the server wrongly truncate its log at or before
    /// `index`. Returns `None` if there is no such request.
    pub(crate) fn describe_truncation(&self, index: LogIndex) -> Option<String> {
        let last = self.shortest_append.filter(|shortest| shortest.index < index)?.index;
        if let Some(snapshot) = self.snapshot_index.filter(|snapshot| *snapshot < index) {
            return Some(format!(
                "In between, the server received a snapshot up to index {snapshot} \
                 and an AppendEntries up to index {last}"
            ));
        }
        Some(format!("In between, the server accepted an AppendEntries that ends at index {last}"))
    }
}

impl Checkers {
    /// Returns the end of the longest log prefix that can still be committed. `end` is the last
    /// entry of the log.
    ///
    /// If the leader of a later term lacks an entry, that entry was not committed. A server may
    /// therefore drop it.
    pub(crate) fn committable_prefix(&self, mut end: Position) -> Position {
        for (term, leader) in self.leaders.iter().rev() {
            if *term <= end.term {
                break;
            }
            let common =
                leader.log_at_election.and_then(|log| self.entry_tree.common_prefix_end(end, log));
            end = common.unwrap_or_default();
        }
        end
    }

    /// Checks whether `server` has lost acknowledged entries that it had to keep. `held` is the end
    /// of the acknowledged log, and `lacks` tests whether the server lacks a given entry.
    ///
    /// Returns the end of the required prefix if the server lacks it, and otherwise `None`. If the
    /// server lacks only entries that it may drop, these entries are removed from its recorded log.
    pub(crate) fn find_lost_entry(
        &mut self,
        server: ServerId,
        held: Position,
        lacks: impl Fn(&Self, Position) -> bool,
    ) -> Option<Position> {
        if held.index == 0 || !lacks(self, held) {
            return None;
        }
        let required_end = self.committable_prefix(held);
        if required_end.index > 0 && lacks(self, required_end) {
            return Some(required_end);
        }
        let recorded_end = &mut self.servers[server].held_log.end;
        if *recorded_end == held {
            *recorded_end = required_end;
        }
        None
    }

    /// Checks that a candidate or leader of `term` still has the entries that it acknowledged in
    /// earlier terms. `last` is the end of its log.
    pub(crate) fn check_keeps_acked_entries(
        &mut self,
        server: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        let Some(held) =
            self.servers[server].log_acked_before(term).filter(|_| self.sees_votes_and_entries())
        else {
            return Ok(());
        };
        self.coverage.count_check(AcknowledgedEntriesStay);
        let lacks = |checkers: &Self, held: Position| {
            last.index < held.index || checkers.entry_tree.logs_agree(held, last) == Some(false)
        };
        let Some(held) = self.find_lost_entry(server, held, lacks) else { return Ok(()) };
        let state = &self.servers[server];
        let since =
            state.held_log.describe_truncation(held.index).map_or_default(|cut| format!(". {cut}"));
        let message = format!(
            "server {server} lost the entry at {held}, which it had acknowledged{}. In term \
             {term}, the server reported that its log {}{since}",
            state.restart_suffix(),
            last.as_end()
        );
        let was_requested = self.leaders.get(&term).is_none_or(|leader| leader.server != server);
        let hint = if self.may_ignore_own_snapshot(server, last) {
            Part::RequestingVotes
                .advise("how a candidate finds its last entry if a snapshot replaced the log")
        } else if self.snapshot_in_conflict(server, last).is_some() {
            Part::InstallingSnapshots.advise(DISCARD_CONFLICTING_LOG)
        } else if state.held_log.latest_short_append == Some(last) {
            // Some leaders send every heartbeat with a previous index of 0, so an empty log is weak
            // evidence.
            let may_hide_log = was_requested && last.index == 0;
            Part::StoringEntries
                .advise(KEEP_MATCHING_ENTRIES)
                .or_at(may_hide_log.then_some(Part::RequestingVotes))
        } else if was_requested && [0, state.max_applied].contains(&last.index) {
            // The request may omit the log, or describe only the committed entries.
            Hint::at([Part::RequestingVotes, Part::StoringEntries])
        } else {
            // A vote request may describe the log wrongly, or may have been created too early.
            Hint::from(Part::StoringEntries).or_at(was_requested.then_some(Part::RequestingVotes))
        };
        let has_lost_snapshot = state.received_snapshot.is_some_and(|end| last.index < end);
        let hint = if has_lost_snapshot { hint.also(Part::InstallingSnapshots) } else { hint };
        let violation = Violation::new(AcknowledgedEntriesStay, message).hint(hint);
        Err(violation.servers([server]).terms([held.term, term]).index(held.index))
    }

    /// Returns whether `server` may have reported an empty log because all its entries are in a
    /// snapshot. Returns `false` if the server has restarted since its known log last grew,
    /// because it has then more likely lost its state.
    fn may_ignore_own_snapshot(&self, server: ServerId, reported_end: Position) -> bool {
        let state = &self.servers[server];
        self.takes_snapshots
            && reported_end.index == 0
            && state.known_commit > 0
            && state.held_log.incarnation == state.incarnation
    }
}

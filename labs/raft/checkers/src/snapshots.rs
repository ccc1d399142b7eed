//! Checks snapshots (§7).
//!
//! A snapshot represents the committed log up to its last entry. An InstallSnapshot request is
//! therefore checked like an AppendEntries request that contains this whole log and declares it
//! committed. The other checks need no special cases for snapshots.
//!
//! After the request has arrived, the receiver may have that log. The receiver's reply does not
//! prove that it has the log. In the paper, the reply has no field to reject the snapshot, and some
//! servers install a snapshot only after they have replied. No commit depends on the reply, because
//! the entries of a snapshot are already committed.

use protocol::hint::{Explanation, Part};

use crate::{LogIndex, ServerId, Term, range};
use raft_trace::Property::{CommitRule, LogMatching};

use super::Checkers;
use super::history::EventKind;
use super::server::StorageProof;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, AppendEntriesReply, EntrySeen, Install, Placement, Position};
use crate::transfers::DISCARD_CONFLICTING_LOG;

impl Checkers {
    /// Converts an InstallSnapshot request to the equivalent AppendEntries request. The result
    /// contains the snapshot's last entry and the entries before it, as far back as the checkers
    /// have observed them.
    pub(crate) fn snapshot_as_append(&self, Install { term, leader, last, .. }: Install) -> Append {
        let (mut entries, mut prev) = (Vec::new(), last);
        while let Some((command, previous)) =
            self.entry_tree.command_at(prev).zip(self.entry_tree.predecessor(prev))
        {
            entries.push(EntrySeen { term: prev.term, command });
            prev = previous;
        }
        entries.reverse();
        Append { term, leader, prev, entries, commit: last.index, placement: Placement::Defined }
    }

    /// Checks a snapshot that the leader `server` sends to `to`.
    #[inline(never)]
    pub(crate) fn check_sent_snapshot(
        &mut self,
        server: ServerId,
        to: ServerId,
        install: Install,
    ) -> SafetyResult {
        self.check_snapshot_end(server, install.last, true)?;
        let append = self.snapshot_as_append(install);
        self.check_leader_claims(server, &append)?;
        self.record_sent_append(to, &append);
        self.record_sent_snapshot(to, install);
        Ok(())
    }

    /// Records that `server` starts to handle an InstallSnapshot request. Returns the ticket, which
    /// is the ID of this handler call.
    #[inline(never)]
    pub(crate) fn begin_install(&mut self, server: ServerId, install: Install) -> u64 {
        self.record_received_snapshot(server, install);
        let state = &mut self.servers[server];
        // Remember the snapshot as a possible cause of lost log entries. A request from an earlier
        // term cannot be the cause, because the server refuses that request.
        if install.term >= state.terms.highest {
            state.held_log.snapshot_index = Some(install.last.index);
        }
        self.begin_append(server, &self.snapshot_as_append(install))
    }

    /// Checks the `reply` of `server` to the InstallSnapshot request with this `ticket`.
    #[inline(never)]
    pub(crate) fn end_install(
        &mut self,
        server: ServerId,
        ticket: u64,
        install: Install,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let active_calls = &mut self.servers[server].active_appends;
        let Some(call) = active_calls.extract_if(.., |active| active.ticket == ticket).last()
        else {
            return Ok(());
        };
        if let Some(leader) = self.leaders.get_mut(&install.term).filter(|_| install.is_whole) {
            let (prev, entries) = (install.last, Vec::new());
            let Install { term, leader: sender, .. } = install;
            let append = Append {
                term,
                leader: sender,
                prev,
                entries,
                commit: 0,
                placement: Placement::Defined,
            };
            leader.sent_to[server].record_reply(&append, reply.success, LogIndex::MAX);
            if reply.success {
                self.record_ack(server, install.term, install.last, StorageProof::Acknowledged);
            }
        }
        self.check_reply_term(server, call.terms.highest, reply.term)
    }

    /// Checks that `last`, the last entry in a snapshot of `server`, is a committed entry.
    /// `is_sent` tells whether `last` was seen in a request, rather than in the server's state.
    pub(crate) fn check_snapshot_end(
        &mut self,
        server: ServerId,
        last: Position,
        is_sent: bool,
    ) -> SafetyResult {
        if last.index == 0 || !self.sees_entries() || self.is_hidden_commit(last.index) {
            return Ok(());
        }
        self.allow_early_commit(server, last.index);
        let verb = if is_sent { "sent" } else { "has" };
        let claim = format!("server {server} {verb} a snapshot that ends with {last}");
        let violation = match self.commits.term_at(last.index) {
            Some(term) if term == last.term => return Ok(()),
            Some(term) => {
                let message = format!(
                    "{claim}, but a majority stores an entry of term {term} at that index \
                     (§7)"
                );
                let hint = Part::TakingSnapshots
                    .advise("which last included term a server stores when it takes a snapshot")
                    .prefer(is_sent.then_some(Part::SendingSnapshots))
                    .advise(
                        Part::SendingSnapshots,
                        "which last included term the leader sends with a snapshot",
                    );
                let violation = Violation::new(LogMatching, message).hint(hint);
                violation.terms([last.term, term]).index(last.index)
            }
            None => self.uncommitted_violation(claim, server, last.index),
        };
        Err(violation.servers([server]))
    }

    /// Checks the restore of a snapshot at `index` by the state machine of `server`. The server
    /// must be able to know that `index` is committed.
    pub(crate) fn check_restore(&mut self, server: ServerId, index: LogIndex) -> SafetyResult {
        range::check_index(server, index)?;
        self.history.add(server, EventKind::RestoresSnapshot { index });
        self.servers[server].restored_index = Some(index).filter(|index| *index > 0);
        self.coverage.count_check(CommitRule);
        self.allow_early_commit(server, index);
        if self.is_hidden_commit(index) {
            Ok(())
        } else {
            self.check_commit_is_known(server, index)
        }
    }

    /// Returns the last entry of the snapshot that `server` has restored, if the server's log
    /// continues after that entry with an earlier term. `last` is the end of the server's log.
    pub(crate) fn snapshot_in_conflict(
        &self,
        server: ServerId,
        last: Position,
    ) -> Option<Position> {
        let index = self.servers[server].restored_index.filter(|index| *index < last.index)?;
        let term = self.commits.term_at(index).filter(|term| *term > last.term)?;
        Some(Position { index, term })
    }

    /// Warns if `server`, a candidate of `term` whose log ends at `last`, has kept entries that
    /// conflict with its snapshot. This is unsafe only after the server has acknowledged the
    /// snapshot's last entry, which other checks detect.
    pub(crate) fn check_entries_after_snapshot(
        &mut self,
        server: ServerId,
        term: Term,
        last: Position,
    ) {
        // A delayed vote request may have been created before the snapshot arrived.
        let is_recent = term > self.servers[server].received_term && self.sees_votes_and_entries();
        if let Some(end) = self.snapshot_in_conflict(server, last).filter(|_| is_recent) {
            let facts = format!(
                "server {server} restored a snapshot up to {end}, and then requested votes with a \
                 log that {}",
                last.as_end()
            );
            let message = format!(
                "{facts}. The InstallSnapshot handler must discard a log that conflicts with the \
                 snapshot (§7)"
            );
            self.servers[server].kept_conflict = Some(facts);
            self.record_departure(Violation::new(LogMatching, message).servers([server]));
        }
    }

    /// Describes the entries that `server` has kept although they conflict with its snapshot, if
    /// the server has revealed such entries.
    pub fn describe_kept_conflict(&self, server: ServerId) -> Option<Explanation> {
        let facts = self.servers.get(server)?.kept_conflict.clone()?;
        Some(Explanation::new(facts, Part::InstallingSnapshots.advise(DISCARD_CONFLICTING_LOG)))
    }

    /// Returns whether `server` may have discarded the entry at `index` for a snapshot. If so, the
    /// server cannot compare the term of that entry.
    pub(crate) fn may_have_discarded(&self, server: ServerId, index: LogIndex) -> bool {
        self.takes_snapshots && index < self.servers[server].known_commit
    }
}

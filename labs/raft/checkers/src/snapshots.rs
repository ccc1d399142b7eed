//! Snapshots (§7).
//!
//! A snapshot stands for the committed log up to its last entry. So an InstallSnapshot is judged as
//! an AppendEntries that brings this whole log and says that it is committed, and every other check
//! stays as it is.
//!
//! Its receiver may hold that log from then on. But the reply does not prove that it does: the
//! paper's reply cannot refuse, and some servers install a snapshot only after they have answered.
//! No commit rests on that reply, since the snapshot's entries are committed already.

use crate::{LogIndex, ServerId, range};
use raft_trace::Property::{CommitRule, LogMatching};

use super::Checkers;
use super::history::EventKind;
use super::violation::{SafetyResult, Violation};
use crate::traffic::{Append, AppendEntriesReply, EntrySeen, Install, Position};

impl Checkers {
    /// The AppendEntries that `install` stands for, as far back as its entries were seen.
    pub(crate) fn as_append(&self, Install { term, leader, last, .. }: Install) -> Append {
        let (mut entries, mut prev) = (Vec::new(), last);
        while let Some((command, before)) = self.chain.command(prev).zip(self.chain.before(prev)) {
            entries.push(EntrySeen { term: prev.term, command });
            prev = before;
        }
        entries.reverse();
        Append { term, leader, prev, entries, commit: last.index }
    }

    /// The leader `server` sends a snapshot to `to`.
    pub(crate) fn sends_snapshot(
        &mut self,
        server: ServerId,
        to: ServerId,
        install: Install,
    ) -> SafetyResult {
        self.has_snapshot(server, install.last)?;
        let append = self.as_append(install);
        self.leader_sends(server, &append)?;
        self.tells(to, &append);
        self.transfer_leaves(to, install);
        Ok(())
    }

    /// An InstallSnapshot has come to `server`. Returns the number of its handling.
    pub(crate) fn snapshot_comes(&mut self, server: ServerId, install: Install) -> u64 {
        self.transfer_goes_on(server, install);
        self.servers[server].held.snapshot = Some(install.last.index);
        self.append_comes(server, &self.as_append(install))
    }

    /// `server` has answered an InstallSnapshot.
    pub(crate) fn snapshot_ends(
        &mut self,
        server: ServerId,
        ticket: u64,
        install: Install,
        reply: &AppendEntriesReply,
    ) -> SafetyResult {
        let handling = &mut self.servers[server].handling;
        let Some(handling) = handling.extract_if(.., |it| it.ticket == ticket).last() else {
            return Ok(());
        };
        if let Some(leader) = self.leaders.get_mut(&install.term).filter(|_| install.is_whole) {
            let (prev, entries) = (install.last, Vec::new());
            let Install { term, leader: sender, .. } = install;
            let append = Append { term, leader: sender, prev, entries, commit: 0 };
            leader.told[server].answered(&append, reply.success, LogIndex::MAX);
            if reply.success {
                self.acknowledged(server, install.term, install.last);
            }
        }
        self.replies_in(server, handling.terms.shown, reply.term)
    }

    /// `server` shows a snapshot that ends with `last`, which must be a committed entry.
    pub(crate) fn has_snapshot(&mut self, server: ServerId, last: Position) -> SafetyResult {
        if last.index == 0 || !self.sees_entries() || self.is_hidden_commit(last.index) {
            return Ok(());
        }
        self.may_count_itself(server, last.index);
        let who = format!("the snapshot of server {server} ends with {last}");
        let violation = match self.commits.term_at(last.index) {
            Some(term) if term == last.term => return Ok(()),
            Some(term) => {
                let message = format!("{who}, but the entry there is of term {term} (§7)");
                Violation::new(LogMatching, message).terms([last.term, term]).index(last.index)
            }
            None => self.uncommitted(who, last.index),
        };
        Err(violation.servers([server]))
    }

    /// A state machine skips to a snapshot at `index`.
    pub(crate) fn restores(&mut self, server: ServerId, index: LogIndex) -> SafetyResult {
        range::index(server, index)?;
        self.history.add(server, EventKind::Applies { index });
        self.coverage.count(CommitRule);
        self.may_count_itself(server, index);
        if self.is_hidden_commit(index) { Ok(()) } else { self.has_heard_of_commit(server, index) }
    }

    /// Whether `server` may have discarded the entry at `index`, and so cannot compare its term.
    pub(crate) fn may_have_discarded(&self, server: ServerId, index: LogIndex) -> bool {
        self.compacts && index < self.servers[server].commit_heard
    }
}

//! A follower.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Entry, InstallSnapshotArgs, InstallSnapshotReply,
    LogIndex, ServerId, Term,
};
use labrt::time::Instant;

use crate::bug::Bug;
use crate::liberty::Liberty::{
    AcceptsHeartbeatsUnread, CountsItself, DropsADeadTail, DropsConflictsEarly, IgnoresSnapshots,
    NotesTheLeaderAsItsVote, RefusesBelowItsCommit, RefusesEntries, StoresSomeEntries,
    SucceedsBelowItsCommit,
};
use crate::liberty::up_to;
use crate::state::State;

impl State {
    /// Whether `leader` is that of the current term, which it then follows.
    fn hears(&mut self, leader: ServerId, term: Term) -> bool {
        self.observe(term);
        if term < self.saved.term {
            return !self.leads() && self.may.has_bug(Bug::AcceptsOldLeaders);
        }
        if self.may.has_bug(Bug::ClearsItsVoteForALeader) {
            self.saved.voted_for = None;
        }
        if self.may.has(NotesTheLeaderAsItsVote) && self.saved.voted_for != Some(leader) {
            (self.saved.voted_for, self.is_changed) = (Some(leader), true);
        }
        self.follow();
        self.restart_timer();
        self.led = Some(Instant::now());
        true
    }

    pub(crate) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        let is_current = self.hears(args.leader_id, args.term);
        let (success, next_index) = if is_current { self.take(args) } else { (false, 0) };
        AppendEntriesReply { term: self.saved.term, success, next_index }
    }

    /// Returns whether it accepts a request of its leader, and the next index.
    fn take(&mut self, mut args: AppendEntriesArgs) -> (bool, LogIndex) {
        let (prev, commit, may) = (args.prev_log_index, self.saved.commit, self.may);
        let is_heartbeat = args.entries.is_empty();
        if is_heartbeat && may.takes(AcceptsHeartbeatsUnread, 3) {
            return (true, 0);
        }
        if may.takes(RefusesEntries, 10) {
            return (false, up_to(prev + 1));
        }
        if prev < commit && may.has(SucceedsBelowItsCommit) {
            return (true, commit + 1);
        }
        if prev < commit && may.has(RefusesBelowItsCommit) || prev < self.saved.log.base {
            return (false, commit + 1);
        }
        match self.saved.log.term_at(prev) {
            None => return (false, self.saved.log.last_index() + 1),
            Some(term)
                if term != args.prev_log_term && !may.has_bug(Bug::IgnoresThePreviousTerm) =>
            {
                if may.has(DropsConflictsEarly) {
                    self.change().log.drop_after(prev - 1);
                }
                return (false, commit + 1);
            }
            Some(_) => {}
        }
        if may.takes(StoresSomeEntries, 4) {
            args.entries.truncate(up_to(args.entries.len() as u64) as usize);
        }
        // Only a bare heartbeat comes after index 0; any other ends where the leader's log does.
        let has_dead_tail = self.saved.log.term_at(prev + 1).is_some_and(|term| term < args.term);
        if is_heartbeat && prev > 0 && has_dead_tail && may.has(DropsADeadTail) {
            self.change().log.drop_after(prev);
        }
        let last = prev + args.entries.len() as LogIndex;
        self.store(prev, args.entries);
        self.must_save |= last > commit;
        let is_majority = self.majority() == 2 && self.saved.log.term_at(last) == Some(args.term);
        let counts_itself = is_majority && may.has(CountsItself);
        let checked = if may.has_bug(Bug::CommitsBeyondTheRequest) {
            self.saved.log.last_index()
        } else {
            last
        };
        self.commit(if counts_itself { last } else { checked.min(args.leader_commit) });
        let claims_all = may.has_bug(Bug::AcknowledgesItsWholeLog);
        (true, 1 + if claims_all { self.saved.log.last_index() } else { last })
    }

    /// Puts `entries` into the log after `prev`.
    fn store(&mut self, prev: LogIndex, entries: Vec<Entry>) {
        let grows = prev + entries.len() as LogIndex > self.saved.log.last_index();
        let skips_saving = self.may.has_bug(Bug::AcknowledgesUnsavedEntries)
            || !grows && self.may.has_bug(Bug::SavesOnlyLongerLogs);
        for (index, entry) in (prev + 1..).zip(entries) {
            let keeps_own = match self.saved.log.term_at(index) {
                None => false,
                Some(own) if own == entry.term => !self.may.has_bug(Bug::TruncatesWhatMatches),
                Some(_) => self.may.has_bug(Bug::KeepsConflictingEntries),
            };
            if !keeps_own {
                let saved = if skips_saving { &mut self.saved } else { self.change() };
                saved.log.drop_after(index - 1);
                saved.log.entries.push(entry);
            }
        }
    }

    pub(crate) fn install_snapshot(&mut self, args: &InstallSnapshotArgs) -> InstallSnapshotReply {
        let (index, term) = (args.last_included_index, args.last_included_term);
        if self.hears(args.leader_id, args.term)
            && index > self.saved.commit
            && !self.may.takes(IgnoresSnapshots, 3)
        {
            let snapshot = postcard::from_bytes(&args.data).expect("it was made by this Raft");
            let saved = self.change();
            saved.log.compact(index, term, snapshot);
            saved.commit = index;
        }
        InstallSnapshotReply { term: self.saved.term }
    }
}

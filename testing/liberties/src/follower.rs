//! Implements the follower's handlers for AppendEntries and InstallSnapshot.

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
use crate::liberty::random_up_to;
use crate::state::{Role, State};

impl State {
    /// Processes the sender and the term of a leader's request, and returns whether to accept the
    /// request. If the term is current, this server becomes a follower of `leader`.
    fn accept_leader(&mut self, leader: ServerId, term: Term) -> bool {
        self.observe_term(term);
        if term < self.saved.term {
            return !self.is_leader() && self.design.has_bug(Bug::AcceptsOldLeaders);
        }
        if self.design.has_bug(Bug::ClearsItsVoteForALeader) {
            self.saved.voted_for = None;
        }
        if self.design.has_liberty(NotesTheLeaderAsItsVote) && self.saved.voted_for != Some(leader)
        {
            (self.saved.voted_for, self.is_changed) = (Some(leader), true);
        }
        self.become_follower();
        self.restart_timer();
        self.last_leader_contact = Some(Instant::now());
        true
    }

    pub(crate) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        if self.design.has_bug(Bug::ClearsItsVoteAsAPreCandidate)
            && matches!(&self.role, Role::Candidate(pending, _) if pending.term > self.saved.term)
            && args.term == self.saved.term
            && args.prev_log_index > self.saved.log.last_index()
        {
            self.saved_mut().voted_for = None;
        }
        let is_current = self.accept_leader(args.leader_id, args.term);
        let (success, next_index) = if is_current { self.try_append(args) } else { (false, 0) };
        AppendEntriesReply { term: self.saved.term, success, next_index }
    }

    /// Processes an AppendEntries request from the current leader. Returns the reply's `success`
    /// and `next_index`.
    fn try_append(&mut self, mut args: AppendEntriesArgs) -> (bool, LogIndex) {
        let (prev, commit, design) = (args.prev_log_index, self.saved.commit, self.design);
        let is_heartbeat = args.entries.is_empty();
        if is_heartbeat && design.should_take(AcceptsHeartbeatsUnread, 3) {
            return (true, 0);
        }
        if design.should_take(RefusesEntries, 10) {
            return (false, random_up_to(prev + 1));
        }
        if prev < commit && design.has_liberty(SucceedsBelowItsCommit) {
            return (true, commit + 1);
        }
        if prev < commit && design.has_liberty(RefusesBelowItsCommit) || prev < self.saved.log.base
        {
            return (false, commit + 1);
        }
        match self.saved.log.term_at(prev) {
            None => return (false, self.saved.log.last_index() + 1),
            Some(term)
                if term != args.prev_log_term && !design.has_bug(Bug::IgnoresThePreviousTerm) =>
            {
                if design.has_liberty(DropsConflictsEarly) {
                    self.saved_mut().log.drop_after(prev - 1);
                }
                return (false, commit + 1);
            }
            Some(_) => {}
        }
        if design.should_take(StoresSomeEntries, 4) {
            args.entries.truncate(random_up_to(args.entries.len() as u64) as usize);
        }
        // A heartbeat with `prev > 0` marks the end of the leader's log. Index 0 is excluded,
        // because `SendsBareHeartbeats` uses it regardless of the log's length.
        let has_dead_tail = self.saved.log.term_at(prev + 1).is_some_and(|term| term < args.term);
        if is_heartbeat && prev > 0 && has_dead_tail && design.has_liberty(DropsADeadTail) {
            self.saved_mut().log.drop_after(prev);
        }
        let last = prev + args.entries.len() as LogIndex;
        self.store_entries(prev, args.entries);
        self.must_save |= last > commit;
        let is_majority = self.majority() == 2 && self.saved.log.term_at(last) == Some(args.term);
        let counts_itself = is_majority && design.has_liberty(CountsItself);
        let checked = if design.has_bug(Bug::CommitsBeyondTheRequest) {
            self.saved.log.last_index()
        } else {
            last
        };
        self.commit(if counts_itself { last } else { checked.min(args.leader_commit) });
        let claims_all = design.has_bug(Bug::AcknowledgesItsWholeLog);
        (true, 1 + if claims_all { self.saved.log.last_index() } else { last })
    }

    /// Writes `entries` to the log, starting at index `prev + 1`.
    fn store_entries(&mut self, prev: LogIndex, entries: Vec<Entry>) {
        let grows = prev + entries.len() as LogIndex > self.saved.log.last_index();
        let skips_saving = self.design.has_bug(Bug::AcknowledgesUnsavedEntries)
            || !grows && self.design.has_bug(Bug::SavesOnlyLongerLogs);
        for (index, entry) in (prev + 1..).zip(entries) {
            let keeps_existing = match self.saved.log.term_at(index) {
                None => false,
                Some(existing_term) if existing_term == entry.term => {
                    !self.design.has_bug(Bug::TruncatesWhatMatches)
                }
                Some(_) => self.design.has_bug(Bug::KeepsConflictingEntries),
            };
            if !keeps_existing {
                let saved = if skips_saving { &mut self.saved } else { self.saved_mut() };
                saved.log.drop_after(index - 1);
                saved.log.entries.push(entry);
            }
        }
    }

    pub(crate) fn install_snapshot(&mut self, args: &InstallSnapshotArgs) -> InstallSnapshotReply {
        let (index, term) = (args.last_included_index, args.last_included_term);
        if self.accept_leader(args.leader_id, args.term)
            && index > self.saved.commit
            && !self.design.should_take(IgnoresSnapshots, 3)
        {
            let snapshot = postcard::from_bytes(&args.data).expect("it was made by this Raft");
            let saved = self.saved_mut();
            saved.log.compact(index, term, snapshot);
            saved.commit = index;
        }
        InstallSnapshotReply { term: self.saved.term }
    }
}

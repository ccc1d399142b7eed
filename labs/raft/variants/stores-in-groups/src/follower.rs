//! Handles requests from candidates and leaders (Figure 2, "Receiver implementation"). The state
//! that a reply reports is persisted before the reply is sent.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex, RequestVoteArgs, RequestVoteReply, Term,
};
use labrt::sync::MutexGuard;
use labrt::time::Instant;

use crate::server::Server;
use crate::state::State;
use crate::timing::RECENT_LEADER_WINDOW;

/// The reply of a server that was killed while it handled the request. The caller never receives
/// this reply.
const KILLED_VOTE_REPLY: RequestVoteReply = RequestVoteReply { term: 0, vote_granted: false };
const KILLED_APPEND_REPLY: AppendEntriesReply =
    AppendEntriesReply { term: 0, success: false, next_index: 0 };

impl Server {
    /// Handles a RequestVote request and returns the reply (§5.2, §5.4.1).
    pub(crate) fn request_vote(&self, args: &RequestVoteArgs) -> RequestVoteReply {
        let mut state = self.lock();
        let is_granted = state.try_grant_vote(args);
        let Some((term, is_current_term)) = self.persist_for_reply(state, args.term) else {
            return KILLED_VOTE_REPLY;
        };
        RequestVoteReply { term, vote_granted: is_granted && is_current_term }
    }

    /// Handles a PreVote request and returns the reply. A PreVote request does not change this
    /// server's state.
    pub(crate) fn pre_vote(&self, args: &RequestVoteArgs) -> RequestVoteReply {
        let state = self.lock();
        let vote_granted = state.would_vote_for(args, Instant::now());
        RequestVoteReply { term: state.on_disk.term, vote_granted }
    }

    /// Handles an AppendEntries request and returns the reply (§5.3).
    pub(crate) fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        let mut state = self.lock();
        let term = args.term;
        let result = state.try_append(args);
        let Some((term, is_current_term)) = self.persist_for_reply(state, term) else {
            return KILLED_APPEND_REPLY;
        };
        let (success, next_index) = match result {
            // Reject the request if the term has changed, because another leader may have replaced
            // the entries before they were persisted.
            _ if !is_current_term => (false, 0),
            Ok(next) => (true, next),
            Err(hint) => (false, hint),
        };
        AppendEntriesReply { term, success, next_index }
    }

    /// Waits until the changes in `state` are persisted. Returns the term for the reply, and
    /// whether the request's `term` is still the current term. Returns `None` if the server has
    /// been killed.
    fn persist_for_reply(&self, state: MutexGuard<'_, State>, term: Term) -> Option<(Term, bool)> {
        let state = self.wait_until_stored(state)?;
        if state.term() == term {
            return Some((term, true));
        }
        let state = self.wait_until_stored(state)?;
        Some((state.on_disk.term, false))
    }
}

impl State {
    fn try_grant_vote(&mut self, args: &RequestVoteArgs) -> bool {
        self.observe_term(args.term);
        let is_vote_available = self.stable.voted_for().is_none_or(|id| id == args.candidate_id);
        let up_to_date = self.stable.is_no_newer_than(args.last_log_term, args.last_log_index);
        let is_granted = args.term == self.term() && is_vote_available && up_to_date;
        if is_granted {
            self.stable.vote_for(args.candidate_id);
            self.restart_timer();
        }
        is_granted
    }

    fn would_vote_for(&self, args: &RequestVoteArgs, now: Instant) -> bool {
        let has_recent_leader = self.is_leader()
            || self.leader_seen_at.is_some_and(|seen_at| {
                now.saturating_duration_since(seen_at) < RECENT_LEADER_WINDOW
            });
        args.term > self.term()
            && !has_recent_leader
            && self.stable.is_no_newer_than(args.last_log_term, args.last_log_index)
    }

    /// Applies an AppendEntries request to the state in memory. Returns `Ok` if the request is
    /// accepted, and `Err` if it is rejected. Both contain the `next_index` for the reply.
    fn try_append(&mut self, args: AppendEntriesArgs) -> Result<LogIndex, LogIndex> {
        if args.term < self.term() {
            return Err(0);
        }
        self.observe_term(args.term);
        // If this server is a candidate in the same term, the sender has won the election.
        self.become_follower();
        self.leader_seen_at = Some(Instant::now());
        self.restart_timer();
        if let Some(hint) = self.stable.conflict_hint(args.prev_log_index, args.prev_log_term) {
            return Err(hint);
        }
        let last = args.prev_log_index + args.entries.len() as LogIndex;
        self.store_entries(args.prev_log_index, args.entries);
        self.commit_up_to(args.leader_commit.min(last));
        Ok(last + 1)
    }

    /// Stores `entries` after index `prev`. The log is truncated only at a conflicting entry,
    /// because newer requests from the leader may have arrived first.
    fn store_entries(&mut self, prev: LogIndex, entries: Vec<Entry>) {
        for (index, entry) in (prev + 1..).zip(entries) {
            match self.stable.term_at(index) {
                Some(term) if term == entry.term => continue,
                Some(_) => self.truncate(index - 1),
                None => {}
            }
            self.stable.append(entry);
        }
    }
}

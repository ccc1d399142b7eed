//! Answers candidates and leaders (Figure 2, "Receiver implementation"). What an answer says is
//! stored before it leaves.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex, RequestVoteArgs, RequestVoteReply, Term,
};
use labrt::sync::MutexGuard;
use labrt::time::Instant;

use crate::server::Server;
use crate::state::State;
use crate::timing::FAITHFUL;

/// The answer of a server that was killed meanwhile: nobody hears it.
const NO_VOTE: RequestVoteReply = RequestVoteReply { term: 0, vote_granted: false };
const NOTHING: AppendEntriesReply = AppendEntriesReply { term: 0, success: false, next_index: 0 };

impl Server {
    /// Answers a candidate (§5.2, §5.4.1).
    pub(crate) fn request_vote(&self, args: &RequestVoteArgs) -> RequestVoteReply {
        let mut state = self.lock();
        let granted = state.votes_for(args);
        let Some((term, current)) = self.stored_since(state, args.term) else { return NO_VOTE };
        RequestVoteReply { term, vote_granted: granted && current }
    }

    /// Answers a server that asks before it stands. Nothing changes by it.
    pub(crate) fn pre_vote(&self, args: &RequestVoteArgs) -> RequestVoteReply {
        let state = self.lock();
        let vote_granted = state.would_vote_for(args, Instant::now());
        RequestVoteReply { term: state.stored.term, vote_granted }
    }

    /// Answers a leader (§5.3).
    pub(crate) fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        let mut state = self.lock();
        let term = args.term;
        let taken = state.takes_in(args);
        let Some((term, current)) = self.stored_since(state, term) else { return NOTHING };
        let (success, next_index) = match taken {
            // Another leader may have replaced the entries before they were stored.
            _ if !current => (false, 0),
            Ok(next) => (true, next),
            Err(hint) => (false, hint),
        };
        AppendEntriesReply { term, success, next_index }
    }

    /// Waits until what `state` has is stored; the term for the answer to a request of `term`, and
    /// whether that is still the current one. `None` when the server was killed.
    fn stored_since(&self, state: MutexGuard<'_, State>, term: Term) -> Option<(Term, bool)> {
        let state = self.store(state)?;
        if state.term() == term {
            return Some((term, true));
        }
        let state = self.store(state)?;
        Some((state.stored.term, false))
    }
}

impl State {
    fn votes_for(&mut self, args: &RequestVoteArgs) -> bool {
        self.observe_term(args.term);
        let free = self.stable.voted_for().is_none_or(|id| id == args.candidate_id);
        let up_to_date = self.stable.is_behind_or_at(args.last_log_term, args.last_log_index);
        let votes = args.term == self.term() && free && up_to_date;
        if votes {
            self.stable.vote_for(args.candidate_id);
            self.restart_timer();
        }
        votes
    }

    fn would_vote_for(&self, args: &RequestVoteArgs, now: Instant) -> bool {
        let is_led = self.leads()
            || self.leader_at.is_some_and(|at| now.saturating_duration_since(at) < FAITHFUL);
        args.term > self.term()
            && !is_led
            && self.stable.is_behind_or_at(args.last_log_term, args.last_log_index)
    }

    /// Takes in what a leader sends; where the leader should go on, if it matches or if it does
    /// not.
    fn takes_in(&mut self, args: AppendEntriesArgs) -> Result<LogIndex, LogIndex> {
        if args.term < self.term() {
            return Err(0);
        }
        self.observe_term(args.term);
        // Of the same term: a candidate gives way to the winner.
        self.follow();
        self.leader_at = Some(Instant::now());
        self.restart_timer();
        if let Some(hint) = self.stable.conflict(args.prev_log_index, args.prev_log_term) {
            return Err(hint);
        }
        let last = args.prev_log_index + args.entries.len() as LogIndex;
        self.keep(args.prev_log_index, args.entries);
        self.commit_up_to(args.leader_commit.min(last));
        Ok(last + 1)
    }

    /// Puts `entries` after `prev`. What follows them is deleted only when one of them conflicts:
    /// the message may be old, and later ones may have come before it.
    fn keep(&mut self, prev: LogIndex, entries: Vec<Entry>) {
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

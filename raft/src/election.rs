//! Implements the candidate, which starts an election, requests votes and counts them (§5.2).
//!
//! A *ballot* is a RequestVote request. The candidate resends its ballot to servers that have not
//! replied, until the election is over (§5.1). If most messages are lost or delayed, the first
//! ballots are rarely enough to decide an election.

use std::sync::Arc;

use contracts::raft::{REQUEST_VOTE, RequestVoteArgs, RequestVoteReply, ServerId};
use labrt::time::{Duration, Instant};
use tracing::trace;

use crate::commit::majority;
use crate::role::Role;
use crate::server::Server;
use crate::state::State;
use crate::timing::BALLOT;

/// Candidate methods that run while the server's lock is held.
impl State {
    /// Starts an election in a new term, after the election timer has expired. Returns the
    /// RequestVote request to send to all other servers.
    pub(crate) fn start_election(&mut self) -> RequestVoteArgs {
        self.become_candidate();
        self.restart_timer();
        let ballot = self.ballot();
        self.become_leader_if_elected();
        ballot
    }

    /// Builds this server's RequestVote request for the current term.
    fn ballot(&self) -> RequestVoteArgs {
        RequestVoteArgs {
            term: self.current_term(),
            candidate_id: self.me,
            last_log_index: self.log().last_index(),
            last_log_term: self.log().last_term(),
        }
    }

    /// Returns the time until RequestVote must be resent to the servers that have not replied.
    /// Returns `None` if all servers have replied, or if this server is not a candidate.
    fn time_until_resend(&self, now: Instant) -> Option<Duration> {
        match &self.role {
            Role::Candidate { unanswered, resend_at, .. } if !unanswered.is_empty() => {
                Some(resend_at.saturating_duration_since(now))
            }
            _ => None,
        }
    }

    /// Returns the RequestVote request and the servers that have not replied to it. Also schedules
    /// the next resend.
    fn prepare_resend(&mut self, now: Instant) -> (RequestVoteArgs, Vec<ServerId>) {
        let Role::Candidate { unanswered, resend_at, .. } = &mut self.role else {
            panic!("only a candidate may request votes (Figure 4)");
        };
        *resend_at = now + BALLOT;
        let voters = unanswered.iter().copied().collect();
        (self.ballot(), voters)
    }

    /// Handles `reply`, which server `from` sent in response to the RequestVote request `args`.
    pub(crate) fn handle_vote_reply(
        &mut self,
        from: ServerId,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) {
        if self.killed {
            return;
        }
        trace!(server = self.me, from, term = args.term, granted = reply.vote_granted, "vote");
        self.observe_term(reply.term);
        // Count the vote only if both the request and the reply are from the current term.
        let is_current_term = args.term == self.current_term() && reply.term == self.current_term();
        if let Role::Candidate { votes, unanswered, .. } = &mut self.role
            && is_current_term
        {
            unanswered.remove(&from);
            if reply.vote_granted {
                votes.insert(from);
                self.become_leader_if_elected();
            }
        }
    }

    fn become_leader_if_elected(&mut self) {
        if let Role::Candidate { votes, .. } = &self.role
            && votes.len() >= majority(self.cluster_size())
        {
            self.become_leader();
        }
    }
}

/// Methods of the election threads. The caller must not hold the server's lock.
impl Server {
    /// Runs the election thread, which starts an election each time the election timer expires.
    pub(crate) fn run_elections(self: &Arc<Self>) {
        while let Some((ballot, voters)) = self.await_ballots() {
            for peer in voters {
                let ballot = ballot.clone();
                self.spawn("ballot", move |server| server.send_ballot(peer, &ballot));
            }
        }
    }

    /// Waits until RequestVote requests must be sent, and returns the request and its recipients.
    /// Returns `None` if the server has been killed.
    ///
    /// If the election timer expires, this function starts a new election. The timer's deadline may
    /// move during the wait. During an election, the function also returns when a resend is due.
    fn await_ballots(&self) -> Option<(RequestVoteArgs, Vec<ServerId>)> {
        let mut state = self.lock();
        while !state.killed {
            // A leader starts no elections, so wait until `become_follower` wakes this thread.
            if state.is_leader() {
                state = state.wait(&self.signals.timer);
                continue;
            }
            let now = Instant::now();
            let timer = state.timer.remaining();
            if timer.is_zero() {
                let ballot = state.start_election();
                let voters = state.others.clone();
                return Some((ballot, state.begin_calls(voters)));
            }
            let until_resend = state.time_until_resend(now).unwrap_or(timer);
            if until_resend.is_zero() {
                let (ballot, voters) = state.prepare_resend(now);
                return Some((ballot, state.begin_calls(voters)));
            }
            state = state.wait_timeout(&self.signals.timer, timer.min(until_resend));
        }
        None
    }

    /// Sends RequestVote to `peer`, waits for the reply and handles it.
    fn send_ballot(&self, peer: ServerId, ballot: &RequestVoteArgs) {
        let reply = self.peers[peer].call(REQUEST_VOTE, ballot);
        let mut state = self.lock();
        state.end_call(peer);
        if let Ok(reply) = reply {
            state.handle_vote_reply(peer, ballot, &reply);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::follower;

    const GRANTED: RequestVoteReply = RequestVoteReply { term: 1, vote_granted: true };

    #[test]
    fn new_leader_schedules_the_first_heartbeats_immediately() {
        let mut state = follower();
        let ballot = state.start_election();
        assert!(!state.is_leader(), "one vote of three");
        state.handle_vote_reply(2, &ballot, &GRANTED);
        assert!(state.is_leader());
        let Role::Leader { followers } = &state.role else { unreachable!() };
        let now = labrt::time::Instant::now();
        assert!(followers.iter().all(|f| f.time_until_due(0, now).is_zero()));
    }

    #[test]
    fn candidate_ignores_a_vote_from_an_earlier_election() {
        let mut state = follower();
        let old_ballot = state.start_election();
        state.start_election();
        state.handle_vote_reply(2, &old_ballot, &GRANTED);
        assert!(!state.is_leader());
    }

    #[test]
    fn candidate_resends_vote_requests_until_each_server_replies() {
        let mut state = follower();
        let now = Instant::now();
        assert_eq!(state.time_until_resend(now), None, "a follower requests no votes");
        let ballot = state.start_election();
        assert!(state.time_until_resend(now).is_some_and(|time| !time.is_zero()));

        let refusal = RequestVoteReply { term: 1, vote_granted: false };
        state.handle_vote_reply(1, &ballot, &refusal);
        let later = Instant::now() + BALLOT * 2;
        assert_eq!(state.time_until_resend(later), Some(Duration::ZERO));
        assert_eq!(state.prepare_resend(later), (ballot.clone(), vec![2]), "server 1 has answered");
        assert_eq!(state.time_until_resend(later), Some(BALLOT));

        state.handle_vote_reply(2, &ballot, &refusal);
        assert_eq!(state.time_until_resend(later + BALLOT), None, "all have answered");
    }

    #[test]
    fn new_election_requests_votes_from_all_servers_again() {
        let mut state = follower();
        let old_ballot = state.start_election();
        state.handle_vote_reply(1, &old_ballot, &RequestVoteReply { term: 1, vote_granted: false });
        let ballot = state.start_election();
        assert_eq!(state.prepare_resend(Instant::now()), (ballot, vec![1, 2]));
    }

    #[test]
    fn killed_candidate_does_not_become_leader() {
        let mut state = follower();
        let ballot = state.start_election();
        state.kill();
        state.handle_vote_reply(2, &ballot, &GRANTED);
        assert!(matches!(state.role, Role::Candidate { .. }));
    }
}

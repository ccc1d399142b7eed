//! Timers and leader election (§5.2). With PreVote, a server starts an election only if a majority
//! would vote for it.

use contracts::raft::{PRE_VOTE, REQUEST_VOTE, RequestVoteArgs, RequestVoteReply, ServerId, Term};
use labrt::time::{Duration, Instant};
use tracing::debug;

use crate::server::Server;
use crate::state::{Role, State, VoteRound};
use crate::timing::VOTE_RESEND_INTERVAL;

/// A RequestVote or PreVote request, and the servers to send it to.
pub(crate) struct VoteRequestBatch {
    method: &'static str,
    args: RequestVoteArgs,
    voters: Vec<ServerId>,
}

impl Server {
    /// Runs the timer thread until the server is killed. The thread starts elections, sends vote
    /// requests, and checks the leader's quorum.
    pub(crate) fn run_timer(self: &std::sync::Arc<Self>) {
        let mut state = self.lock();
        while !state.killed {
            if let Some(VoteRequestBatch { method, args, voters }) =
                state.poll_timers(Instant::now())
            {
                drop(state);
                for peer in voters {
                    let args = args.clone();
                    self.spawn("ballot", move |server| {
                        server.send_vote_request(peer, method, &args)
                    });
                }
                state = self.lock();
                continue;
            }
            state = match state.time_until_due(Instant::now()) {
                None => self.signals.timer_wakeup.wait(state),
                Some(remaining) if remaining.is_zero() => state,
                Some(remaining) => self.signals.timer_wakeup.wait_timeout(state, remaining).0,
            };
        }
    }

    fn send_vote_request(&self, peer: ServerId, method: &'static str, args: &RequestVoteArgs) {
        let reply = self.peers[peer].call(method, args);
        let mut state = self.lock();
        state.end_call(peer);
        if let Ok(reply) = reply
            && !state.killed
        {
            state.handle_vote_reply(peer, args.term, method == PRE_VOTE, &reply);
        }
    }
}

impl State {
    /// Handles the timers that have expired at `now`. Returns the vote requests to send, if any are
    /// due.
    fn poll_timers(&mut self, now: Instant) -> Option<VoteRequestBatch> {
        if self.is_leader() {
            self.check_quorum(now);
            return None;
        }
        if now >= self.next_election_at {
            self.restart_timer();
            if self.uses_pre_vote {
                self.start_vote_round(self.term() + 1, true)
            } else {
                self.start_election()
            }
        }
        self.advance_if_majority();
        let is_persisted = self.on_disk.version == self.stable.version();
        let Role::Candidate(round) = &mut self.role else { return None };
        // A candidate must persist its term and its vote before it sends RequestVote. PreVote
        // requests do not wait for the disk.
        if now < round.resend_at || !(round.is_pre_vote || is_persisted) {
            return None;
        }
        round.resend_at = now + VOTE_RESEND_INTERVAL;
        let (term, is_pre_vote) = (round.term, round.is_pre_vote);
        let mut voters: Vec<ServerId> = round.unanswered.iter().copied().collect();
        voters.retain(|peer| self.may_call(*peer));
        voters.iter().for_each(|peer| self.begin_call(*peer));
        let args = RequestVoteArgs {
            term,
            candidate_id: self.me,
            last_log_index: self.stable.last_index(),
            last_log_term: self.stable.last_term(),
        };
        Some(VoteRequestBatch {
            method: if is_pre_vote { PRE_VOTE } else { REQUEST_VOTE },
            args,
            voters,
        })
    }

    /// Returns the time until the next timer expires, or `None` if no timer is running.
    fn time_until_due(&self, now: Instant) -> Option<Duration> {
        let due_time = match &self.role {
            Role::Leader(_) => return self.time_until_step_down(now),
            Role::Candidate(round)
                if round.is_pre_vote || self.on_disk.version == self.stable.version() =>
            {
                self.next_election_at.min(round.resend_at)
            }
            _ => self.next_election_at,
        };
        Some(due_time.saturating_duration_since(now))
    }

    /// Starts an election. The server enters a new term, votes for itself, and schedules vote
    /// requests to its peers.
    fn start_election(&mut self) {
        self.stable.enter_term(self.term() + 1);
        self.stable.vote_for(self.me);
        self.leader_seen_at = None;
        self.restart_timer();
        self.start_vote_round(self.term(), false);
        self.signals.state_changed.notify_all();
        debug!(server = self.me, term = self.term(), "stands for election");
    }

    fn start_vote_round(&mut self, term: Term, is_pre_vote: bool) {
        self.role = Role::Candidate(VoteRound {
            term,
            is_pre_vote,
            votes: [self.me].into(),
            unanswered: self.others().collect(),
            resend_at: Instant::now(),
        });
        self.signals.timer_wakeup.notify_all();
    }

    /// Handles the reply from server `from` to a RequestVote or PreVote request for `term`.
    fn handle_vote_reply(
        &mut self,
        from: ServerId,
        term: Term,
        is_pre_vote: bool,
        reply: &RequestVoteReply,
    ) {
        self.observe_term(reply.term);
        if let Role::Candidate(round) = &mut self.role
            && (round.term, round.is_pre_vote) == (term, is_pre_vote)
        {
            round.unanswered.remove(&from);
            if reply.vote_granted {
                round.votes.insert(from);
                self.advance_if_majority();
            }
        }
    }

    /// Proceeds if a majority has granted its vote. After a PreVote round, the server starts the
    /// real election. After a real election, the server becomes the leader once its term is on
    /// disk.
    fn advance_if_majority(&mut self) {
        let Role::Candidate(round) = &self.role else { return };
        if round.votes.len() < self.majority() {
            return;
        }
        if round.is_pre_vote {
            self.start_election();
        } else if self.on_disk.term == self.term() {
            self.become_leader();
        }
    }
}

//! Timers and elections (§5.2). Who asks first stands only when a majority would vote for it.

use contracts::raft::{PRE_VOTE, REQUEST_VOTE, RequestVoteArgs, RequestVoteReply, ServerId, Term};
use labrt::time::{Duration, Instant};
use tracing::debug;

use crate::server::Server;
use crate::state::{Question, Role, State};
use crate::timing::ASK_AGAIN;

/// A question, and whom to ask.
pub(crate) struct Ballot {
    method: &'static str,
    args: RequestVoteArgs,
    voters: Vec<ServerId>,
}

impl Server {
    /// Does what is due as time passes, until the server is killed.
    pub(crate) fn keep_time(self: &std::sync::Arc<Self>) {
        let mut state = self.lock();
        while !state.killed {
            if let Some(Ballot { method, args, voters }) = state.due(Instant::now()) {
                drop(state);
                for peer in voters {
                    let args = args.clone();
                    self.spawn("ballot", move |server| server.ask(peer, method, &args));
                }
                state = self.lock();
                continue;
            }
            state = match state.deadline(Instant::now()) {
                None => self.signals.timer.wait(state),
                Some(time) if time.is_zero() => state,
                Some(time) => self.signals.timer.wait_timeout(state, time).0,
            };
        }
    }

    fn ask(&self, peer: ServerId, method: &'static str, args: &RequestVoteArgs) {
        let reply = self.peers[peer].call(method, args);
        let mut state = self.lock();
        state.call_ends(peer);
        if let Ok(reply) = reply
            && !state.killed
        {
            state.counts(peer, args.term, method == PRE_VOTE, &reply);
        }
    }
}

impl State {
    /// Does what is due; the ballots to be sent.
    fn due(&mut self, now: Instant) -> Option<Ballot> {
        if self.leads() {
            self.check_quorum(now);
            return None;
        }
        if now >= self.election_at {
            self.restart_timer();
            if self.asks_first { self.question(self.term() + 1, true) } else { self.stand() }
        }
        self.wins();
        let may_leave = self.stored.version == self.stable.version();
        let Role::Asks(question) = &mut self.role else { return None };
        // A candidate's term and its vote for itself are stored before its ballots leave.
        if now < question.again_at || !(question.first || may_leave) {
            return None;
        }
        question.again_at = now + ASK_AGAIN;
        let (term, first) = (question.term, question.first);
        let mut voters: Vec<ServerId> = question.unanswered.iter().copied().collect();
        voters.retain(|peer| self.may_call(*peer));
        voters.iter().for_each(|peer| self.call_begins(*peer));
        let args = RequestVoteArgs {
            term,
            candidate_id: self.me,
            last_log_index: self.stable.last_index(),
            last_log_term: self.stable.last_term(),
        };
        Some(Ballot { method: if first { PRE_VOTE } else { REQUEST_VOTE }, args, voters })
    }

    /// How long until something is due; none for as long as nothing else happens.
    fn deadline(&self, now: Instant) -> Option<Duration> {
        let at = match &self.role {
            Role::Leads(_) => return self.quorum_for(now),
            Role::Asks(question)
                if question.first || self.stored.version == self.stable.version() =>
            {
                self.election_at.min(question.again_at)
            }
            _ => self.election_at,
        };
        Some(at.saturating_duration_since(now))
    }

    /// Enters a new term, votes for itself and asks the others.
    fn stand(&mut self) {
        self.stable.enter(self.term() + 1);
        self.stable.vote_for(self.me);
        self.leader_at = None;
        self.restart_timer();
        self.question(self.term(), false);
        self.signals.changed.notify_all();
        debug!(server = self.me, term = self.term(), "stands for election");
    }

    fn question(&mut self, term: Term, first: bool) {
        self.role = Role::Asks(Question {
            term,
            first,
            yes: [self.me].into(),
            unanswered: self.others().collect(),
            again_at: Instant::now(),
        });
        self.signals.timer.notify_all();
    }

    /// Handles the answer of `from` to a question about `term`.
    fn counts(&mut self, from: ServerId, term: Term, first: bool, reply: &RequestVoteReply) {
        self.observe_term(reply.term);
        if let Role::Asks(question) = &mut self.role
            && (question.term, question.first) == (term, first)
        {
            question.unanswered.remove(&from);
            if reply.vote_granted {
                question.yes.insert(from);
                self.wins();
            }
        }
    }

    /// Goes on with a majority.
    fn wins(&mut self) {
        let Role::Asks(question) = &self.role else { return };
        if question.yes.len() < self.majority() {
            return;
        }
        if question.first {
            self.stand();
        } else if self.stored.term == self.term() {
            self.lead();
        }
    }
}

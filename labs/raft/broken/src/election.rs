//! Implements leader election for candidates and voters (§5.2, §5.4.1).

use contracts::raft::{RequestVoteArgs, RequestVoteReply, ServerId};
use labrt::time::Instant;
use tracing::debug;

use crate::rules::{MAX_CALLS, MessageKind, TimerEvent};
use crate::state::{Request, Role, State, StepKind};

impl State {
    /// Starts an election, and returns the RequestVote arguments to send to the other servers.
    pub(crate) fn start_election(&mut self) -> RequestVoteArgs {
        let votes = (self.rules.initial_votes)(self);
        let term = (self.rules.next_term)(self.persistent.term);
        self.persistent.enter_term(term, None);
        self.persistent.vote_for(self.me);
        debug!(server = self.me, term, "stands for election");
        let unanswered = self.peer_ids().collect();
        self.role = Role::Candidate { votes, unanswered, next_request: Instant::now() };
        self.on_timer_event(TimerEvent::ElectionStarted);
        if self.rules.counts_votes_at_once {
            self.lead_if_elected();
        }
        self.vote_request_args()
    }

    fn vote_request_args(&self) -> RequestVoteArgs {
        let (last_log_term, last_log_index) = self.persistent.log.last_position();
        let (term, candidate_id) = (self.persistent.term, self.me);
        (self.rules.outgoing_vote_request)(RequestVoteArgs {
            term,
            candidate_id,
            last_log_index,
            last_log_term,
        })
    }

    /// Returns a RequestVote for each server that has not answered yet, if it is time to send them.
    /// Skips servers that already have `MAX_CALLS` unanswered calls.
    pub(crate) fn due_vote_requests(&mut self, now: Instant) -> Vec<(ServerId, Request)> {
        if self.next_vote_request_time().is_none_or(|next| now < next) {
            return Vec::new();
        }
        let ballot = self.vote_request_args();
        let Role::Candidate { unanswered, next_request, .. } = &mut self.role else {
            return Vec::new();
        };
        *next_request = now + self.rules.vote_retry_interval;
        let recipients = self.followers.iter().filter(|other| other.pending_calls < MAX_CALLS);
        let recipients = recipients.filter(|other| unanswered.contains(&other.id));
        recipients.map(|other| (other.id, Request::Vote(ballot.clone()))).collect()
    }

    /// Returns when the candidate next sends RequestVote. Returns `None` if all servers have
    /// answered, or if this server is not a candidate.
    pub(crate) fn next_vote_request_time(&self) -> Option<Instant> {
        match &self.role {
            Role::Candidate { unanswered, next_request, .. } if !unanswered.is_empty() => {
                Some(*next_request)
            }
            _ => None,
        }
    }

    /// Handles an incoming RequestVote.
    pub(crate) fn request_vote(&mut self, args: &RequestVoteArgs) -> RequestVoteReply {
        if self.killed {
            return RequestVoteReply { term: self.persistent.term, vote_granted: false };
        }
        let candidate_last = (args.last_log_term, args.last_log_index);
        self.observe_term(MessageKind::RequestVote(candidate_last), args.term);
        let rules = self.rules;
        let vote_granted =
            (rules.is_current)(self, MessageKind::RequestVote(candidate_last), args.term)
                && (rules.may_vote_for)(args.candidate_id, self.persistent.voted_for)
                && (rules.is_up_to_date)(candidate_last, self.persistent.log.last_position());
        if vote_granted {
            self.persistent.vote_for(args.candidate_id);
        }
        self.step = StepKind::Vote { granted: vote_granted };
        self.on_timer_event(TimerEvent::VoteRequest { granted: vote_granted });
        RequestVoteReply { term: self.persistent.term, vote_granted }
    }

    /// Handles the reply of `voter` to the RequestVote request `args`.
    pub(crate) fn handle_vote_reply(
        &mut self,
        voter: ServerId,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) {
        if self.killed {
            return;
        }
        self.step = StepKind::Reply;
        self.observe_term(MessageKind::VoteReply, reply.term);
        self.on_timer_event(TimerEvent::VoteReply);
        if !(self.rules.is_current)(self, MessageKind::VoteReply, args.term) {
            return;
        }
        if let Role::Candidate { votes, unanswered, .. } = &mut self.role {
            unanswered.retain(|id| *id != voter);
            if (self.rules.counts_as_vote)(reply) {
                votes.push(voter);
                self.lead_if_elected();
            }
        }
    }

    /// Makes this server the leader if it is a candidate with enough votes.
    pub(crate) fn lead_if_elected(&mut self) {
        if let Role::Candidate { votes, .. } = &self.role
            && (self.rules.wins_election)(votes, self.cluster_size())
        {
            self.become_leader();
        }
    }
}

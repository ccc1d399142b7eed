//! Candidates and voters (§5.2, §5.4.1).

use contracts::raft::{RequestVoteArgs, RequestVoteReply, ServerId};
use labrt::time::Instant;
use tracing::debug;

use crate::rules::{Heard, MAX_CALLS, Message};
use crate::state::{Request, Role, State, Step};

impl State {
    /// Starts an election. Returns the ballot for the other servers.
    pub(crate) fn stand(&mut self) -> RequestVoteArgs {
        let votes = (self.rules.first_votes)(self);
        let term = (self.rules.next_term)(self.saved.term);
        self.saved.enter_term(term, None);
        self.saved.vote_for(self.me);
        debug!(server = self.me, term, "stands for election");
        let unanswered = self.others().collect();
        self.role = Role::Candidate { votes, unanswered, asks: Instant::now() };
        self.heard(Heard::Election);
        if self.rules.counts_votes_at_once {
            self.lead_if_elected();
        }
        self.ballot()
    }

    fn ballot(&self) -> RequestVoteArgs {
        let (last_log_term, last_log_index) = self.saved.log.last();
        let (term, candidate_id) = (self.saved.term, self.me);
        (self.rules.ballot)(RequestVoteArgs { term, candidate_id, last_log_index, last_log_term })
    }

    /// A ballot to each voter that has not answered, if it is time to ask.
    pub(crate) fn due_ballots(&mut self, now: Instant) -> Vec<(ServerId, Request)> {
        if self.next_ballots().is_none_or(|next| now < next) {
            return Vec::new();
        }
        let ballot = self.ballot();
        let Role::Candidate { unanswered, asks, .. } = &mut self.role else {
            return Vec::new();
        };
        *asks = now + self.rules.ask_again;
        let asked = self.followers.iter().filter(|other| other.calls < MAX_CALLS);
        let asked = asked.filter(|other| unanswered.contains(&other.id));
        asked.map(|other| (other.id, Request::Vote(ballot.clone()))).collect()
    }

    /// When a candidate asks next; `None` when everybody has answered.
    pub(crate) fn next_ballots(&self) -> Option<Instant> {
        match &self.role {
            Role::Candidate { unanswered, asks, .. } if !unanswered.is_empty() => Some(*asks),
            _ => None,
        }
    }

    /// Handles an incoming RequestVote.
    pub(crate) fn request_vote(&mut self, args: &RequestVoteArgs) -> RequestVoteReply {
        if self.killed {
            return RequestVoteReply { term: self.saved.term, vote_granted: false };
        }
        let last = (args.last_log_term, args.last_log_index);
        self.observe(Message::RequestVote(last), args.term);
        let rules = self.rules;
        let vote_granted = (rules.is_current)(self, Message::RequestVote(last), args.term)
            && (rules.may_vote_for)(args.candidate_id, self.saved.voted_for)
            && (rules.is_up_to_date)(last, self.saved.log.last());
        if vote_granted {
            self.saved.vote_for(args.candidate_id);
        }
        self.step = Step::Vote { granted: vote_granted };
        self.heard(Heard::Candidate { granted: vote_granted });
        RequestVoteReply { term: self.saved.term, vote_granted }
    }

    /// Handles the answer of `voter` to `args`.
    pub(crate) fn handle_vote_reply(
        &mut self,
        voter: ServerId,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) {
        if self.killed {
            return;
        }
        self.step = Step::Answer;
        self.observe(Message::VoteReply, reply.term);
        self.heard(Heard::Answer);
        if !(self.rules.is_current)(self, Message::VoteReply, args.term) {
            return;
        }
        if let Role::Candidate { votes, unanswered, .. } = &mut self.role {
            unanswered.retain(|id| *id != voter);
            if (self.rules.is_vote)(reply) {
                votes.push(voter);
                self.lead_if_elected();
            }
        }
    }

    /// Takes over if it has votes enough.
    pub(crate) fn lead_if_elected(&mut self) {
        if let Role::Candidate { votes, .. } = &self.role
            && (self.rules.elects)(votes, self.servers())
        {
            self.lead();
        }
    }
}

//! Whom servers vote for (§5.2, §5.4.1).

use crate::{RequestVoteArgs, RequestVoteReply, ServerId, Term};
use protocol::cluster::Incarnation;
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, OneVoteATerm,
    StaleTermsAreRefused,
};

use super::Checkers;
use super::history::EventKind;
use super::server::{Candidate, Vote};
use super::violation::{SafetyResult, Violation};
use crate::traffic::Position;

impl Checkers {
    /// A candidate asks for a vote, and so has voted for itself.
    pub(crate) fn asks_for_votes(
        &mut self,
        from: Incarnation,
        args: &RequestVoteArgs,
    ) -> SafetyResult {
        let (server, term) = (from.server, args.term);
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        self.acts_in_term(server, term)?;
        if args.candidate_id != server {
            let message = format!(
                "server {server} asks for votes in term {term}, but its RequestVote names server \
                 {} as the candidate",
                args.candidate_id
            );
            return Err(Violation::new(ElectionSafety, message).servers([server]).terms([term]));
        }
        if !self.candidates.contains_key(&(term, server)) {
            let unheard = self.time_since_it_heard(server);
            self.candidates.insert((term, server), Candidate::new(last, unheard));
            self.servers[server].brought.since_it_stood = false;
            self.history.add(server, EventKind::Asks { term, last });
            self.votes(from, term, server)?;
            self.still_holds(server, term, last)?;
            self.came_by(server, last, || {
                format!("asks for votes in term {term} with a log up to {last}")
            })?;
        }
        Ok(())
    }

    /// A voter has answered. It had shown the term `before` when the ballot came.
    pub(crate) fn ballot(
        &mut self,
        at: Incarnation,
        before: Term,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) -> SafetyResult {
        let voter = at.server;
        let (term, candidate) = (args.term, args.candidate_id);
        self.coverage.count(StaleTermsAreRefused);
        if reply.vote_granted && term < before {
            let message = format!(
                "server {voter} votes for server {candidate} in term {term}, although it was \
                 already in term {before}"
            );
            return Err(Violation::new(StaleTermsAreRefused, message)
                .servers([voter, candidate])
                .terms([term, before]));
        }
        if reply.term != 0 {
            self.says_term(voter, before, reply.term)?;
        }
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        if !reply.vote_granted {
            match reply.term {
                now if now == term => self.refuses_vote(voter, term, candidate, last),
                now if (1..term).contains(&now) => self.stays_behind(term, candidate),
                _ => {}
            }
            return Ok(());
        }
        self.servers[voter].shows(term);
        self.votes(at, term, candidate)?;
        self.is_up_to_date(voter, term, candidate, last)
    }

    /// A vote, also one for itself, and also one that a look inside shows.
    pub(crate) fn votes(
        &mut self,
        voter: Incarnation,
        term: Term,
        candidate: ServerId,
    ) -> SafetyResult {
        self.coverage.count(OneVoteATerm);
        let Incarnation { server, number } = voter;
        let votes = &mut self.servers[server].votes;
        let Some(earlier) = votes.insert(term, Vote { candidate, life: number }) else {
            self.history.add(server, EventKind::Votes { term, candidate });
            return Ok(());
        };
        if earlier.candidate == candidate {
            return Ok(());
        }
        let since = self.since_vote(server, term, earlier);
        let name = |voted_for| match voted_for {
            own if own == server => "itself".to_owned(),
            other => format!("server {other}"),
        };
        let (now, then) = (name(candidate), name(earlier.candidate));
        let message = format!(
            "server {server} votes for {now} in term {term}, but had voted for {then}{since}"
        );
        self.history.add(server, EventKind::Votes { term, candidate });
        Err(Violation::new(OneVoteATerm, message).servers([server]).terms([term]))
    }

    /// What `server` has done since its `vote` in `term` that may have made it forget the vote. A
    /// restart alone is named only if the server has had no other occasion.
    pub(crate) fn since_vote(&self, server: ServerId, term: Term, vote: Vote) -> &'static str {
        match self.leaders.get(&term) {
            // It may have stepped down unseen, and saved that.
            Some(leader) if leader.server == server => ", before it led that term",
            _ if vote.life == self.servers[server].life => "",
            Some(leader) if leader.told[server].has_accepted => {
                ", before it followed that term's leader and before its restart"
            }
            _ => ", before its restart",
        }
    }

    /// A voter's log ends at least where the log ends that it holds for certain, so a candidate
    /// whose log is less up to date than that must not get its vote.
    fn is_up_to_date(
        &mut self,
        voter: ServerId,
        term: Term,
        candidate: ServerId,
        last: Position,
    ) -> SafetyResult {
        let Some(held) = self.servers[voter].held_before(term).filter(|_| self.sees_all()) else {
            return Ok(());
        };
        self.coverage.count(ElectionRestriction);
        if (last.term, last.index) >= (held.term, held.index) {
            return Ok(());
        }
        let own = match self.servers[voter].before_restart() {
            "" => format!("has {held}"),
            restarted => format!("had {held}{restarted}"),
        };
        let message = format!(
            "server {voter} votes in term {term} for server {candidate}, whose log ends with \
             {last}: its own {own}, which is more up to date"
        );
        Err(Violation::new(ElectionRestriction, message)
            .servers([voter, candidate])
            .terms([term])
            .index(held.index))
    }

    /// A server that becomes candidate or leader of `term` with a log that ends in `last` holds
    /// what it acknowledged in earlier terms.
    pub(crate) fn still_holds(
        &mut self,
        server: ServerId,
        term: Term,
        last: Position,
    ) -> SafetyResult {
        let Some(held) = self.servers[server].held_before(term).filter(|_| self.sees_all()) else {
            return Ok(());
        };
        self.coverage.count(AcknowledgedEntriesStay);
        let holds = last.index >= held.index && self.chain.agree(held, last) != Some(false);
        if holds {
            return Ok(());
        }
        let message = format!(
            "server {server} has lost {held}, which it had acknowledged{}: in term {term} it says \
             that its log {}, and no conflicting entry has come since",
            self.servers[server].before_restart(),
            last.as_end()
        );
        Err(Violation::new(AcknowledgedEntriesStay, message)
            .servers([server])
            .terms([held.term, term])
            .index(held.index))
    }
}

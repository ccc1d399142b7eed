//! Whom servers vote for (§5.2, §5.4.1).

use crate::{RequestVoteArgs, RequestVoteReply, ServerId, Term};
use protocol::cluster::Incarnation;
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, OneVoteATerm,
    StaleTermsAreRefused,
};

use super::Checkers;
use super::history::EventKind;
use super::server::{Candidate, TimerRestart, Vote};
use super::terms::Terms;
use super::violation::{SafetyResult, Violation};
use crate::traffic::Position;

impl Checkers {
    /// The candidate that `voter` was seen to vote for in `term`.
    #[doc(hidden)]
    pub fn vote_in(&self, voter: ServerId, term: Term) -> Option<ServerId> {
        self.servers[voter].votes.get(&term).map(|vote| vote.candidate)
    }

    /// A candidate asks for a vote, and so means to vote for itself.
    pub(crate) fn asks_for_votes(
        &mut self,
        from: Incarnation,
        args: &RequestVoteArgs,
    ) -> SafetyResult {
        let (server, term) = (from.server, args.term);
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        self.acts_in_term(server, term)?;
        if args.candidate_id != server {
            self.misnames(server, args);
            return Ok(());
        }
        if self.candidates.is_empty() && self.leaders.is_empty() && last.index > 0 {
            self.coverage.logs_are_preset();
        }
        // A server that had not saved its term may stand in it again, with another log.
        if self.candidates.get(&(term, server)).is_none_or(|stood| stood.life != from.number) {
            let (life, at) = (from.number, self.history.now);
            let unheard = self.time_since_it_heard(server);
            let was_neglected = self.is_neglected(server);
            let restart = self.servers[server].timer_restart.take();
            let waited = restart.map(|(event, then)| (event, at.saturating_sub(then)));
            let stood = Candidate {
                life,
                last,
                at,
                unheard,
                was_neglected,
                waited,
                ..Candidate::default()
            };
            self.candidates.insert((term, server), stood);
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

    /// Stops the checks of votes, because a RequestVote names another server than its sender. A
    /// Raft may number its servers in its own way, and then we cannot tell who gets a vote.
    fn misnames(&mut self, server: ServerId, args: &RequestVoteArgs) {
        let RequestVoteArgs { term, candidate_id: named, .. } = *args;
        self.misnames_candidates = true;
        self.coverage.candidates_are_misnamed();
        let message = format!(
            "server {server} asks for votes in term {term}, but its RequestVote names server \
             {named} as the candidate"
        );
        self.departs(Violation::new(ElectionSafety, message).servers([server]));
    }

    /// A voter has answered. It had reached the terms `before` when the ballot came.
    pub(crate) fn ballot(
        &mut self,
        at: Incarnation,
        before: Terms,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) -> SafetyResult {
        let voter = at.server;
        let (term, candidate) = (args.term, args.candidate_id);
        self.coverage.count(StaleTermsAreRefused);
        if reply.vote_granted && term < before.shown {
            let message = format!(
                "server {voter} votes for server {candidate} in term {term}, although it was \
                 already in term {}",
                before.shown
            );
            let finding = Violation::new(StaleTermsAreRefused, message).servers([voter, candidate]);
            let earlier = self.servers[voter].votes.get(&term);
            let is_new = earlier.is_none_or(|vote| vote.candidate != candidate);
            self.finds(finding.terms([term, before.shown]), is_new && term < before.bound)?;
        }
        self.replies_in(voter, before.shown, reply.term)?;
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        if !reply.vote_granted {
            self.refuses_vote(voter, args, reply.term);
            return Ok(());
        }
        self.servers[voter].timer_restart = Some((TimerRestart::Vote, self.history.now));
        self.servers[voter].terms.bind(term);
        if self.misnames_candidates {
            return Ok(());
        }
        self.votes(at, term, candidate)?;
        self.is_up_to_date(voter, term, candidate, last)
    }

    /// A vote, also one for itself.
    fn votes(&mut self, voter: Incarnation, term: Term, candidate: ServerId) -> SafetyResult {
        self.coverage.count(OneVoteATerm);
        let Incarnation { server, number } = voter;
        let has_won = self.leaders.get(&term).is_some_and(|leader| leader.server == candidate);
        let vote = Vote { candidate, life: number, is_late: has_won && candidate != server };
        let Some(earlier) = self.servers[server].votes.get(&term).copied() else {
            self.servers[server].votes.insert(term, vote);
            self.history.add(server, EventKind::Votes { term, candidate });
            return Ok(());
        };
        if earlier.candidate == candidate {
            self.servers[server].votes.insert(term, Vote { life: number, ..earlier });
            return Ok(());
        }
        let since = self.since_vote(server, term, earlier);
        let name = |voted_for| match voted_for {
            own if own == server => "itself".to_owned(),
            other => format!("server {other}"),
        };
        let (now, then) = (name(candidate), name(earlier.candidate));
        // A request for votes does not show that its sender has voted for itself.
        let has_led = self.leaders.get(&term).is_some_and(|leader| leader.server == server);
        let did = match earlier.candidate {
            own if own == server && !has_led => "stood for election".to_owned(),
            _ => format!("voted for {then}"),
        };
        let message =
            format!("server {server} votes for {now} in term {term}, but had {did}{since}");
        self.history.add(server, EventKind::Votes { term, candidate });
        // Within a life, a request for votes may leave after the server has given up.
        let has_forgotten = candidate == server && earlier.life < number && !earlier.is_late;
        let is_unsafe =
            has_forgotten || self.may_count_both(server, term, earlier, Some(candidate));
        if earlier.candidate == server || earlier.is_late {
            self.servers[server].votes.insert(term, vote);
        }
        self.finds(Violation::new(OneVoteATerm, message).servers([server]).terms([term]), is_unsafe)
    }

    /// Whether it can make two leaders that `server` changes its vote in `term` from `then` to
    /// `now`, which is none if it may vote again.
    ///
    /// Its vote for itself counts only if it leads, and then its majority is checked. A vote for
    /// the server that has won already changes nothing.
    pub(crate) fn may_count_both(
        &self,
        server: ServerId,
        term: Term,
        then: Vote,
        now: Option<ServerId>,
    ) -> bool {
        let leader = self.leaders.get(&term).map(|leader| leader.server);
        let counts = |candidate| candidate != server || leader == Some(server);
        counts(then.candidate)
            && !then.is_late
            && now.is_none_or(|now| counts(now) && leader != Some(now))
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
        let is_newer = |log: Position| (log.term, log.index) > (last.term, last.index);
        let Some(held) = self.lost(voter, held, |_, held| is_newer(held)) else { return Ok(()) };
        let seen = &self.servers[voter];
        let is_explained = seen.held.shorter.is_some_and(|cut| !is_newer(cut));
        if let Some(cut) = seen.held.cut_before(held.index).filter(|_| is_explained) {
            let message = format!(
                "server {voter} had acknowledged {held}, but votes in term {term} for server \
                 {candidate}, whose log {}: it has lost that entry, or does not compare logs; \
                 {cut}",
                last.as_end()
            );
            return Err(Violation::new(AcknowledgedEntriesStay, message)
                .servers([voter, candidate])
                .terms([held.term, term])
                .index(held.index));
        }
        let own = match self.servers[voter].before_restart() {
            "" => format!("had {held}"),
            restarted => format!("had {held}{restarted}"),
        };
        let message = format!(
            "server {voter} votes in term {term} for server {candidate}, whose log {}: its own \
             {own}, which is more up to date",
            last.as_end()
        );
        Err(Violation::new(ElectionRestriction, message)
            .servers([voter, candidate])
            .terms([term])
            .index(held.index))
    }
}

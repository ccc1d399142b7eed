//! Checks vote requests and granted votes (§5.2, §5.4.1).

use crate::{RequestVoteArgs, RequestVoteReply, ServerId, Term};
use protocol::cluster::Incarnation;
use protocol::hint::Part;
use raft_trace::Property::{
    AcknowledgedEntriesStay, ElectionRestriction, ElectionSafety, OneVoteATerm,
    StaleTermsAreRefused,
};

use super::Checkers;
use super::history::EventKind;
use super::server::{Candidate, TimerRestart, Vote};
use super::terms::Terms;
use super::violation::{SafetyResult, Violation};
use crate::held_log::KEEP_MATCHING_ENTRIES;
use crate::traffic::Position;

impl Checkers {
    /// Returns the candidate that `voter` was observed to vote for in `term`, if any.
    pub fn vote_in(&self, voter: ServerId, term: Term) -> Option<ServerId> {
        self.servers[voter].votes.get(&term).map(|vote| vote.candidate)
    }

    /// Checks a RequestVote that a candidate sends. The request also counts as the candidate's vote
    /// for itself.
    pub(crate) fn check_vote_request(
        &mut self,
        from: Incarnation,
        args: &RequestVoteArgs,
    ) -> SafetyResult {
        let (server, term) = (from.server, args.term);
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        // The server may forward a request that has so far traveled only in opaque messages. The
        // checkers then have not seen the candidacy, so they cannot count its votes.
        if args.candidate_id != server && self.coverage.has_opaque_methods() {
            self.has_wrong_candidate_id = true;
            self.coverage.disable_vote_checks();
            return Ok(());
        }
        self.check_request_term(server, term)?;
        if args.candidate_id != server {
            self.handle_wrong_candidate_id(server, args);
            return Ok(());
        }
        if self.candidates.is_empty() && self.leaders.is_empty() && last.index > 0 {
            self.coverage.record_preset_logs();
        }
        // Treat a request from a new incarnation as a new candidacy. A server that did not persist
        // its term may become a candidate in that term again, with a different log.
        if self
            .candidates
            .get(&(term, server))
            .is_none_or(|candidacy| candidacy.incarnation != from.number)
        {
            let (incarnation, started_at) = (from.number, self.history.now);
            let leader_silence = self.leader_silence_for(server);
            let was_neglected = self.is_neglected(server);
            let restart = self.servers[server].timer_restart.take();
            let timer_wait = restart.map(|(event, time)| (event, started_at.saturating_sub(time)));
            let candidacy = Candidate {
                incarnation,
                log_end: last,
                started_at,
                leader_silence,
                was_neglected,
                timer_wait,
                had_received_term: self.servers[server].received_term >= term,
                ..Candidate::default()
            };
            self.candidates.insert((term, server), candidacy);
            self.servers[server].opaque_input.may_have_votes = false;
            self.history.add(server, EventKind::RequestsVotes { term, last });
            self.record_vote(from, term, server)?;
            self.check_entries_after_snapshot(server, term, last);
            self.check_keeps_acked_entries(server, term, last)?;
            self.check_entry_origin(server, last, || {
                format!(
                    "requested votes in term {term} with a log that ends with the entry at {last}"
                )
            })?;
        }
        Ok(())
    }

    /// Disables the checks of votes, because the candidate ID in a RequestVote is not the sender's
    /// ID. An implementation may number its servers differently, and the checkers then cannot tell
    /// which server gets a vote.
    fn handle_wrong_candidate_id(&mut self, server: ServerId, args: &RequestVoteArgs) {
        let RequestVoteArgs { term, candidate_id: stated_id, .. } = *args;
        self.has_wrong_candidate_id = true;
        self.coverage.record_wrong_candidate_id();
        // With unreliable IDs, `stated_id` is not from the message. It is another sender's ID.
        let problem = if self.has_unreliable_ids {
            format!("is identical to the request of server {stated_id}")
        } else {
            format!("specifies server {stated_id} as the candidate")
        };
        let message = format!(
            "server {server} requested votes in term {term}, but its RequestVote {problem}"
        );
        self.record_departure(Violation::new(ElectionSafety, message).servers([server]));
    }

    /// Checks the `reply` of a voter to a RequestVote. `terms_before` contains the voter's
    /// [`Terms`] at the time when the request arrived.
    pub(crate) fn check_vote_reply(
        &mut self,
        incarnation: Incarnation,
        terms_before: Terms,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) -> SafetyResult {
        let voter = incarnation.server;
        let (term, candidate) = (args.term, args.candidate_id);
        self.coverage.count_check(StaleTermsAreRefused);
        if reply.vote_granted && term < terms_before.highest {
            let message = format!(
                "server {voter} voted for server {candidate} in the old term {term}, although \
                 server {voter} was already in term {}",
                terms_before.highest
            );
            let finding =
                Violation::new(StaleTermsAreRefused, message).servers([voter, candidate]).hint(
                    Part::Voting.advise("the RequestVote handler, which must refuse an old term"),
                );
            let earlier = self.servers[voter].votes.get(&term);
            let is_new = earlier.is_none_or(|vote| vote.candidate != candidate);
            self.fail_or_warn(
                finding.terms([term, terms_before.highest]),
                is_new && term < terms_before.binding,
            )?;
        }
        self.check_reply_term(voter, terms_before.highest, reply.term)?;
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        if !reply.vote_granted {
            self.record_vote_refusal(voter, args, reply.term);
            return Ok(());
        }
        self.servers[voter].timer_restart = Some((TimerRestart::Vote, self.history.now));
        self.servers[voter].terms.bind(term);
        if self.has_wrong_candidate_id {
            return Ok(());
        }
        self.record_vote(incarnation, term, candidate)?;
        self.check_election_restriction(voter, term, candidate, last)
    }

    /// Records a vote, and checks that the voter votes only once in `term`. The vote may be a
    /// candidate's vote for itself.
    fn record_vote(&mut self, voter: Incarnation, term: Term, candidate: ServerId) -> SafetyResult {
        self.coverage.count_check(OneVoteATerm);
        let Incarnation { server, number } = voter;
        let has_won = self.leaders.get(&term).is_some_and(|leader| leader.server == candidate);
        let vote = Vote { candidate, incarnation: number, is_late: has_won && candidate != server };
        let Some(earlier) = self.servers[server].votes.get(&term).copied() else {
            self.servers[server].votes.insert(term, vote);
            self.history.add(server, EventKind::Votes { term, candidate });
            return Ok(());
        };
        if earlier.candidate == candidate {
            self.servers[server].votes.insert(term, Vote { incarnation: number, ..earlier });
            return Ok(());
        }
        let since = self.describe_since_vote(server, term, earlier);
        let name = |voted_for| match voted_for {
            id if id == server => "itself".to_owned(),
            other => format!("server {other}"),
        };
        let (new_vote, old_vote) = (name(candidate), name(earlier.candidate));
        // Write "started its own election" unless the server has won, because a vote request does
        // not prove that its sender has voted for itself.
        let has_led = self.leaders.get(&term).is_some_and(|leader| leader.server == server);
        let action = match earlier.candidate {
            id if id == server && !has_led => "started its own election".to_owned(),
            _ => format!("voted for {old_vote}"),
        };
        let message = format!(
            "server {server} voted for {new_vote} in term {term}, although server {server} had \
             already {action} in the same term{since}"
        );
        self.history.add(server, EventKind::Votes { term, candidate });
        // A server may request votes after it has voted for another server in the same term. Such a
        // request proves that the server forgot its vote only if the server restarted in between.
        // Without a restart, the request may just have been sent late, after the server gave up its
        // candidacy.
        let has_forgotten = candidate == server && earlier.incarnation < number && !earlier.is_late;
        let is_unsafe =
            has_forgotten || self.is_unsafe_vote_change(server, term, earlier, Some(candidate));
        if earlier.candidate == server || earlier.is_late {
            self.servers[server].votes.insert(term, vote);
        }
        self.fail_or_warn(
            Violation::new(OneVoteATerm, message).servers([server]).terms([term]),
            is_unsafe,
        )
    }

    /// Returns whether two leaders could be elected because `server` changes its vote in `term`
    /// from `old_vote` to `new_vote`. `new_vote` is `None` if the server has cleared its vote, and
    /// so may vote again.
    ///
    /// A server's vote for itself matters only if the server becomes leader. In that case, the
    /// checkers verify that the server had a majority. A vote for a server that has already won
    /// changes nothing.
    pub(crate) fn is_unsafe_vote_change(
        &self,
        server: ServerId,
        term: Term,
        old_vote: Vote,
        new_vote: Option<ServerId>,
    ) -> bool {
        let leader = self.leaders.get(&term).map(|leader| leader.server);
        let is_effective = |candidate| candidate != server || leader == Some(server);
        is_effective(old_vote.candidate)
            && !old_vote.is_late
            && new_vote.is_none_or(|new_vote| is_effective(new_vote) && leader != Some(new_vote))
    }

    /// Returns a sentence about the events that may have made `server` forget its `vote` in `term`,
    /// such as ". The voter restarted in between". The sentence blames a restart alone only if the
    /// server has neither led that term nor followed its leader.
    pub(crate) fn describe_since_vote(
        &self,
        server: ServerId,
        term: Term,
        vote: Vote,
    ) -> &'static str {
        match self.leaders.get(&term) {
            // Do not blame a restart if the server has led this term. The server may have stepped
            // down without the checkers noticing, and then cleared and persisted its vote.
            Some(leader) if leader.server == server => {
                ". In between, the voter was the leader of that term"
            }
            _ if vote.incarnation == self.servers[server].incarnation => "",
            Some(leader) if leader.sent_to[server].has_accepted => {
                ". In between, the voter followed the leader of that term and restarted"
            }
            _ => ". The voter restarted in between",
        }
    }

    /// Checks the election restriction for a granted vote. The candidate's log ends at `last`. The
    /// voter must not grant the vote if that log is less up to date than the log that the voter is
    /// known to have. The voter's real log is at least as up to date as its known log.
    fn check_election_restriction(
        &mut self,
        voter: ServerId,
        term: Term,
        candidate: ServerId,
        last: Position,
    ) -> SafetyResult {
        let Some(held) =
            self.servers[voter].log_acked_before(term).filter(|_| self.sees_votes_and_entries())
        else {
            return Ok(());
        };
        self.coverage.count_check(ElectionRestriction);
        let is_newer = |log: Position| (log.term, log.index) > (last.term, last.index);
        let Some(held) = self.find_lost_entry(voter, held, |_, held| is_newer(held)) else {
            return Ok(());
        };
        let state = &self.servers[voter];
        let compares_logs = self.has_refused_similar_log(last, held);
        let is_explained = state.held_log.shortest_append.is_some_and(|cut| !is_newer(cut));
        if let Some(cut) = state.held_log.describe_truncation(held.index).filter(|_| is_explained) {
            let message = format!(
                "server {voter} had acknowledged {held}, but voted in term {term} for server \
                 {candidate}, whose log {}. {cut}",
                last.as_end()
            );
            return Err(Violation::new(AcknowledgedEntriesStay, message)
                .hint(
                    Part::StoringEntries
                        .advise(KEEP_MATCHING_ENTRIES)
                        .or_at((!compares_logs).then_some(Part::Voting)),
                )
                .servers([voter, candidate])
                .terms([held.term, term])
                .index(held.index));
        }
        let restarted = self.servers[voter].restart_suffix();
        let message = format!(
            "server {voter} voted in term {term} for server {candidate}, whose log {}. However, \
             the voter's log was more up to date: the voter had acknowledged {held}{restarted}",
            last.as_end()
        );
        let violation = Violation::new(ElectionRestriction, message)
            .servers([voter, candidate])
            .terms([term])
            .index(held.index);
        Err(if compares_logs { violation.hint(Part::StoringEntries) } else { violation })
    }
}

//! Removes the parts of a Raft that the run rules out from a hint.
//!
//! A part is ruled out if it has not run, or if the run shows that it works in the situation of the
//! violation. The rules assume that the solution has only one bug. A rule must keep a part open if
//! the checkers cannot observe that part.

use protocol::hint::{Hint, Part};
use raft_trace::Property::{
    AcknowledgedEntriesStay, CommitRule, ElectionRestriction, ElectionSafety, LeaderCompleteness,
    NoGaps, NothingButMessages, OneVoteATerm, StaleTermsAreRefused, StateMachineSafety,
    TermsNeverGoBack,
};

use crate::server::Candidate;
use crate::{Checkers, Position, ServerId, Term, Violation};

impl Checkers {
    /// Returns `hint` without the parts that cannot have caused `violation` in this run. If the
    /// rules leave no part, the solution probably has several bugs, and `hint` stays unchanged.
    pub fn narrow(&self, hint: Hint, violation: &Violation) -> Hint {
        let is_ruled_out = |part| self.is_unused(part) || self.is_cleared(part, violation);
        hint.clone().without(is_ruled_out).unwrap_or(hint)
    }

    /// Returns whether the run has never needed `part`.
    fn is_unused(&self, part: Part) -> bool {
        match part {
            Part::Saving => self.servers.iter().all(|state| state.incarnation <= 1),
            Part::SendingSnapshots | Part::InstallingSnapshots => {
                let mut sent = self.leaders.values().flat_map(|leader| &leader.sent_to);
                self.sees_all_requests()
                    && sent.all(|sent| sent.last_snapshot.is_none())
                    && self.servers.iter().all(|state| state.received_snapshot.is_none())
            }
            _ => false,
        }
    }

    /// Returns whether the events of the run show that `part` has not caused `violation`.
    fn is_cleared(&self, part: Part, violation: &Violation) -> bool {
        let Some(&server) = violation.servers.first() else { return false };
        let Some(state) = self.servers.get(server) else { return false };
        match violation.property {
            NoGaps => {
                // Only the first entry after a start or a snapshot depends on the persisted state.
                let start = state.restored_index.unwrap_or(0);
                part == Part::Saving && violation.applied_before.is_some_and(|last| last > start)
            }
            _ if !self.sees_all_requests() => false,
            AcknowledgedEntriesStay | ElectionRestriction | LeaderCompleteness => {
                self.is_cleared_of_lost_entry(part, violation, server)
            }
            ElectionSafety => self.is_cleared_of_wrong_leader(part, violation),
            OneVoteATerm => {
                let is_in_term = violation.terms.contains(&state.terms.highest);
                part == Part::Voting && is_in_term && self.has_refused_second_vote
            }
            CommitRule | NothingButMessages => {
                // A server that has neither led nor followed since its restart has not used these.
                matches!(part, Part::Committing | Part::TrackingFollowers | Part::StoringEntries)
                    && violation.hint.is_some()
                    && state.active_appends.is_empty()
                    && self.has_only_restored_state(server)
            }
            StateMachineSafety => {
                // The checkers have verified each commit index that a leader has sent.
                let is_told = |&server: &ServerId| {
                    let state = self.servers.get(server);
                    state.is_some_and(|state| violation.index <= Some(state.known_commit))
                        && !self.leads_highest_term(server)
                };
                part == Part::Committing && violation.servers.last().is_some_and(is_told)
            }
            _ => false,
        }
    }

    /// Handles a `server` that votes, requests votes or leads as if it lacked an entry.
    fn is_cleared_of_lost_entry(
        &self,
        part: Part,
        violation: &Violation,
        server: ServerId,
    ) -> bool {
        let state = &self.servers[server];
        let Some(index) = violation.index else { return false };
        // A leader that lacks a committed entry is not the server that may have lost the entry.
        let is_holder = violation.property != LeaderCompleteness;
        match part {
            Part::Voting | Part::RequestingVotes => {
                self.departures.has_any(AcknowledgedEntriesStay)
            }
            Part::Saving => is_holder && state.last_applied.is_some_and(|(last, _)| last >= index),
            Part::StoringEntries => {
                let had_stored = state.max_applied >= index;
                is_holder
                    && had_stored
                    && state.held_log.latest_short_append.is_none()
                    && !self.departures.has_any(AcknowledgedEntriesStay)
            }
            _ => false,
        }
    }

    /// Handles servers that act as the leader of a term without a majority of its votes.
    fn is_cleared_of_wrong_leader(&self, part: Part, violation: &Violation) -> bool {
        let [term] = violation.terms[..] else { return false };
        let candidacy = |server: &ServerId| self.candidates.get(&(term, *server));
        let mut servers = violation.servers.iter();
        match part {
            Part::RequestingVotes => servers.all(|server| {
                // Without a request, no vote can have been requested for a wrong term.
                candidacy(server).is_some() || !self.candidates.keys().any(|(_, id)| id == server)
            }),
            Part::ChangingTerms => {
                let term_rules = [OneVoteATerm, StaleTermsAreRefused, TermsNeverGoBack];
                let has_own_term = |server: &ServerId| match candidacy(server) {
                    Some(candidacy) => !candidacy.had_received_term,
                    None => self.is_alone_in(*server, term),
                };
                servers.all(has_own_term)
                    && !term_rules.into_iter().any(|rule| self.departures.has_any(rule))
            }
            _ => false,
        }
    }

    /// Returns whether a voter has refused a candidate whose log was older than its own in the same
    /// way as `candidate_end` is older than `voter_end`. A handler that compares only the terms or
    /// only the lengths of the logs refuses some outdated candidates, and accepts others.
    pub(crate) fn has_refused_similar_log(
        &self,
        candidate_end: Position,
        voter_end: Position,
    ) -> bool {
        let compare = |candidate: Position, voter: Position| {
            (candidate.term.cmp(&voter.term), candidate.index.cmp(&voter.index))
        };
        let is_similar = |(&(term, _), candidacy): (&(Term, ServerId), &Candidate)| {
            candidacy.refused_by_held_log.is_some_and(|(voter, held)| {
                // A rival candidate refuses because it has voted for itself.
                !self.candidates.contains_key(&(term, voter))
                    && compare(candidacy.log_end, held) == compare(candidate_end, voter_end)
            })
        };
        self.candidates.iter().any(is_similar)
    }

    /// Returns whether the checkers have parsed every request of the run.
    pub(crate) fn sees_all_requests(&self) -> bool {
        self.sees_votes_and_entries() && self.other_requests == 0
    }

    /// Returns whether `server` is the leader of the highest term that it is known to have reached.
    fn leads_highest_term(&self, server: ServerId) -> bool {
        let leader = self.leaders.get(&self.servers[server].terms.highest);
        leader.is_some_and(|leader| leader.server == server)
    }

    /// Returns whether no other server has reached `term`, so that `server` cannot have received
    /// that term in a message.
    fn is_alone_in(&self, server: ServerId, term: Term) -> bool {
        let mut states = self.servers.iter().enumerate();
        states.all(|(id, state)| id == server || state.terms.highest < term)
    }
}

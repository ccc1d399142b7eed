//! Uses the observed messages to explain why no server wins an election.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::cluster::name_servers;
use protocol::hint::{Explanation, Hint, Part};

use crate::server::{Candidate, TimerRestart};
use crate::stall::Scope;
use crate::{Checkers, Position, RequestVoteArgs, ServerId, Term};

/// A wait shorter than this cannot be an election timeout. The timeouts in the Raft paper start at
/// 150 ms.
const MIN_ELECTION_TIMEOUT: Duration = Duration::from_millis(120);
/// If no election starts for this long, the election timer has probably stopped. Few election
/// timeouts are this long.
const MAX_ELECTION_GAP: Duration = Duration::from_millis(2500);
/// The time that a candidate may need to act on the replies that it has received.
const CANDIDATE_GRACE_PERIOD: Duration = Duration::from_millis(200);

/// The candidates of one term.
struct Election<'a> {
    term: Term,
    candidates: Vec<(ServerId, &'a Candidate)>,
}

/// The elections that a diagnosis examines, sorted by term.
struct Elections<'a>(Vec<Election<'a>>);

impl Elections<'_> {
    /// Calls `find` on the candidates of each election, to see whether a symptom is frequent.
    ///
    /// A symptom is frequent if the fraction of elections with a match is greater than
    /// `1 / one_in`. In that case, returns a phrase such as "3 of 4 elections" and the last match.
    /// Otherwise returns `None`.
    fn find_frequent<T>(
        &self,
        one_in: usize,
        find: impl Fn(&Election<'_>, ServerId, &Candidate) -> Option<T>,
    ) -> Option<(String, T)> {
        let find_in_election = |election: &Election<'_>| {
            election
                .candidates
                .iter()
                .find_map(|(server, candidacy)| find(election, *server, candidacy))
        };
        let mut matches: Vec<T> = self.0.iter().filter_map(find_in_election).collect();
        let (count, total) = (matches.len(), self.0.len());
        let last = matches.pop().filter(|_| one_in * count > total)?;
        let phrase = if total == 1 {
            "the only election".into()
        } else {
            format!("{count} of {total} elections")
        };
        Some((phrase, last))
    }
}

impl Candidate {
    /// Returns the time between this server's vote for another server and its own candidacy, if
    /// that time is too short to be an election timeout.
    pub(crate) fn short_wait_after_vote(&self) -> Option<Duration> {
        let (event, waited) = self.timer_wait?;
        (event == TimerRestart::Vote && waited < MIN_ELECTION_TIMEOUT).then_some(waited)
    }
}

fn higher_term_hint() -> Hint {
    Part::Voting
        .advise("the RequestVote handler, which must adopt a higher term (§5.1)")
        .or_at([Part::ChangingTerms])
}

/// Describes a `server` that started an election too soon after voting for another
/// server. `waited` is the time between the vote and the election.
pub(crate) fn describe_early_candidacy(server: ServerId, waited: Duration) -> Explanation {
    Explanation::new(
        format!(
            "server {server} started an election only {} ms after it voted for another \
                     server",
            waited.as_millis()
        ),
        Part::ElectionTimer
            .advise("the election timer, which must restart when the server grants a vote"),
    )
}

impl Checkers {
    /// Returns the latest term in which any server has requested votes, or 0 before the first
    /// election.
    pub fn latest_election(&self) -> Term {
        self.candidates.last_key_value().map_or(0, |((term, _), _)| *term)
    }

    /// Returns whether any term has had more than one candidate.
    pub(crate) fn has_rival_candidates(&self) -> bool {
        let terms = || self.candidates.keys().map(|(term, _)| term);
        terms().zip(terms().skip(1)).any(|(term, next_term)| term == next_term)
    }

    /// Returns the first term after `term` in which any server has requested votes. That term is
    /// not always `term + 1`, because a candidate may skip terms.
    pub(crate) fn election_after(&self, term: Term) -> Option<Term> {
        let mut later_candidacies = self.candidates.range((term.checked_add(1)?, 0)..);
        later_candidacies.next().map(|((later_term, _), _)| *later_term)
    }

    /// Explains why the `connected` servers have had no usable leader since the time `since`.
    /// Returns `None` if the observed messages do not show the reason.
    pub fn why_nobody_leads(&self, connected: &[ServerId], since: Duration) -> Option<Explanation> {
        let scope = Scope { servers: connected, after_term: 0, since };
        let stall = self.leader_churn_stall(scope).or_else(|| {
            let (term, leader) = self.leader_among(connected)?;
            leader.inactive_leader_stall(term)
        });
        let explanation = stall.map(|stall| stall.cause);
        explanation.or_else(|| self.explain_failed_elections(scope))
    }

    /// Describes the outcome of the elections in the terms after `term`, such as "in 30 of 31
    /// elections, several servers were candidates in the same term and split the votes".
    ///
    /// Returns `None` if the outcome is unknown. Usually also returns `None` if a server has won
    /// one of these elections. The exceptions are a cluster of one server, and a winner that
    /// another server refuses to follow.
    pub fn elections_after(&self, term: Term) -> Option<Explanation> {
        let servers: Vec<ServerId> = (0..self.servers.len()).collect();
        let scope = Scope { servers: &servers, after_term: term, since: Duration::ZERO };
        self.explain_failed_elections(scope)
    }

    /// Describes the outcome of the elections since the last election that had a winner.
    /// Returns `None` if a follower still answers that winner, because no election is then due.
    pub fn elections_since_the_last_leader(&self) -> Option<Explanation> {
        let Some((term, leader)) = self.leaders.last_key_value() else {
            return self.elections_after(0);
        };
        let followed_at = leader.sent_to.iter().map(|sent| sent.followed_at).max()?;
        let is_followed = self.elapsed_since(followed_at) < CANDIDATE_GRACE_PERIOD;
        self.elections_after(*term).filter(|_| !is_followed)
    }

    /// Describes the outcome of the elections within `scope`. Returns `None` if the outcome is
    /// unknown. Usually also returns `None` if a server has won one of these elections. The
    /// exceptions are a cluster of one server, and a winner that another server refuses to follow.
    pub(crate) fn explain_failed_elections(&self, scope: Scope<'_>) -> Option<Explanation> {
        if self.sees_traffic && self.servers.len() == 1 {
            return Some(Explanation::new(
                "the cluster has only one server, so that server's own vote is already a majority",
                Part::CountingVotes,
            ));
        }
        let mut terms: BTreeMap<Term, Vec<_>> = BTreeMap::new();
        for (&(term, server), candidacy) in &self.candidates {
            if term > scope.after_term
                && candidacy.started_at >= scope.since
                && scope.servers.contains(&server)
            {
                terms.entry(term).or_default().push((server, candidacy));
            }
        }
        if let Some(reason) =
            terms.keys().next().and_then(|first| self.explain_refused_leader(*first))
        {
            return Some(reason);
        }
        let has_won = terms.keys().any(|term| self.leaders.contains_key(term))
            || self.leader_among(scope.servers).is_some_and(|(term, _)| term > scope.after_term);
        let may_be_hidden = terms.is_empty() && self.other_requests > 0;
        if !self.sees_votes() || may_be_hidden || self.has_seen_pre_vote || has_won {
            return None;
        }
        if let Some(reason) = self.explain_hanging_handler(scope.servers) {
            return Some(reason);
        }
        let Some(last_started_at) =
            terms.values().flatten().map(|(_, candidacy)| candidacy.started_at).max()
        else {
            let servers = name_servers(scope.servers);
            let facts = format!("{servers} sent no RequestVote, so no election started");
            return Some(
                self.widen_timer_hint(Explanation::new(facts, Part::ElectionTimer), scope),
            );
        };
        let elections = terms.into_iter().map(|(term, candidates)| Election { term, candidates });
        let elections = Elections(elections.collect());
        let cause = self.explain_failed_step(&elections, scope.servers).or_else(|| {
            (self.elapsed_since(last_started_at) > MAX_ELECTION_GAP).then(|| {
                Explanation::new(
                    format!(
                        "the last election had no winner, and no server has started a new election \
                     for {:.1} s",
                        self.elapsed_since(last_started_at).as_secs_f64()
                    ),
                    Part::ElectionTimer
                        .advise("the election timer, which must also run for a candidate"),
                )
            })
        });
        let cause = cause.or_else(|| self.explain_timing_fault(&elections));
        let cause = cause.map(|cause| self.widen_timer_hint(cause, scope));
        Some(cause.unwrap_or_else(|| {
            let held = match elections.0.len() {
                1 => "one election was held".to_owned(),
                count => format!("{count} elections were held"),
            };
            Explanation::without_hint(match scope.after_term {
                0 => format!("{held}, but no candidate won"),
                term => format!("after term {term}, {held}, but no candidate won"),
            })
        }))
    }

    /// If `explanation` blames the election timer, adds the other parts that the latest election of
    /// any server in `scope` shows to be suspicious.
    fn widen_timer_hint(&self, mut explanation: Explanation, scope: Scope<'_>) -> Explanation {
        let Some(hint) = explanation.hint.take_if(|hint| hint.parts() == [Part::ElectionTimer])
        else {
            return explanation;
        };
        let latest_candidacies = || {
            scope.servers.iter().filter_map(|server| {
                let found = self.candidates.iter().rfind(|((_, candidate), _)| candidate == server);
                found.map(|(_, candidacy)| candidacy)
            })
        };
        let may_be_blocked = latest_candidacies()
            .any(|candidacy| candidacy.asked_voters.len() + 1 < self.servers.len());
        let mut states = scope.servers.iter().map(|server| &self.servers[*server]);
        let ignores_terms = latest_candidacies().any(|candidacy| candidacy.had_received_term)
            || states.any(|state| state.received_term > state.terms.highest);
        let hint = hint.or_at(may_be_blocked.then_some(Part::RequestingVotes));
        explanation.hint = Some(if ignores_terms { hint.also(Part::ChangingTerms) } else { hint });
        explanation
    }

    /// Explains which step of the elections among `servers` fails: requesting, granting or counting
    /// the votes. Returns `None` if no step fails frequently.
    fn explain_failed_step(
        &self,
        elections: &Elections<'_>,
        servers: &[ServerId],
    ) -> Option<Explanation> {
        let is_over = |candidacy: &Candidate| {
            self.elapsed_since(candidacy.started_at) > CANDIDATE_GRACE_PERIOD
        };
        if let Some((some_elections, (server, term))) =
            elections.find_frequent(4, |election, server, candidacy| {
                let has_won =
                    candidacy.term_at_majority == Some(election.term) && is_over(candidacy);
                has_won.then_some((server, election.term))
            })
        {
            return Some(Explanation::new(
                format!(
                    "in {some_elections}, a candidate received votes from a majority, but was not \
                     seen to act as the leader (most recently server {server} in term {term})"
                ),
                Hint::at([Part::CountingVotes, Part::SendingEntries]),
            ));
        }
        // Ignore refusals by other candidates of the same term. Such a candidate has already voted
        // for itself, but the checkers see that vote only when the candidate sends its own
        // requests.
        if let Some((some_elections, (voter, server, term))) =
            elections.find_frequent(4, |election, server, candidacy| {
                let is_no_candidate =
                    |voter: &ServerId| !self.candidates.contains_key(&(election.term, *voter));
                Some((candidacy.refused_by.filter(is_no_candidate)?, server, election.term))
            })
        {
            let facts = format!(
                "in {some_elections}, a server that had not voted refused an up-to-date candidate \
                 (server {voter} refused server {server} in term {term})"
            );
            return Some(Explanation::new(facts, self.refused_vote_hint()));
        }
        if let Some((some_elections, (server, term))) =
            elections.find_frequent(2, |election, server, candidacy| {
                candidacy.had_received_term.then_some((server, election.term))
            })
        {
            return Some(Explanation::new(
                format!(
                    "in {some_elections}, a server started an election in a term that it had \
                     already seen in a request (most recently server {server} in term {term})"
                ),
                higher_term_hint(),
            ));
        }
        if let Some((some_elections, voter)) =
            elections.find_frequent(2, |_, _, candidacy| candidacy.refused_by_older_term)
        {
            return Some(Explanation::new(
                format!(
                    "in {some_elections}, a server refused its vote and replied with a term lower \
                     than the candidate's term (most recently server {voter})"
                ),
                higher_term_hint(),
            ));
        }
        let (some_elections, (server, voter)) =
            elections.find_frequent(2, |election, server, candidacy| {
                let find_unasked = |server, candidacy: &Candidate| {
                    servers
                        .iter()
                        .find(|voter| **voter != server && !candidacy.asked_voters.contains(voter))
                };
                let is_usual = election
                    .candidates
                    .iter()
                    .all(|(candidate, candidacy)| find_unasked(*candidate, candidacy).is_some());
                Some((server, *find_unasked(server, candidacy).filter(|_| is_usual)?))
            })?;
        Some(Explanation::new(
            format!(
                "in {some_elections}, the candidate did not send RequestVote to every server. \
                     Most recently, server {server} sent no request to server {voter}"
            ),
            Part::RequestingVotes
                .advise("how a candidate sends RequestVote, which must be to all in parallel"),
        ))
    }

    /// Returns the hint for voters that refuse candidates without a visible reason.
    fn refused_vote_hint(&self) -> Hint {
        // A voter that has never voted has no old vote that it could have failed to clear.
        let shows_handler_bug = |(&(term, _), candidacy): (&(Term, ServerId), &Candidate)| {
            let is_rival = |voter| self.candidates.contains_key(&(term, voter));
            candidacy.was_first_vote_refused && !candidacy.refused_by.is_some_and(is_rival)
        };
        if self.candidates.iter().any(shows_handler_bug) {
            return Part::Voting.into();
        }
        let advice = "how a server enters a new term, which must clear votedFor";
        Part::ChangingTerms.advise(advice).or_at([Part::Voting])
    }

    /// Explains how the election timers prevent every candidate from winning. Returns `None` if
    /// there is no frequent timing problem.
    fn explain_timing_fault(&self, elections: &Elections<'_>) -> Option<Explanation> {
        if elections.0.len() < 2 {
            return None;
        }
        if let Some((some_elections, ())) = elections.find_frequent(2, |election, _, candidacy| {
            (candidacy.term_at_majority? > election.term).then_some(())
        }) {
            return Some(Explanation::new(
                format!(
                    "in {some_elections}, the votes of a majority arrived only after the \
                     candidate had moved to a later term"
                ),
                Part::ElectionTimer
                    .advise("the election timer, which may be too short or may not restart"),
            ));
        }
        let early_candidacy = elections.find_frequent(4, |_, server, candidacy| {
            Some((server, candidacy.short_wait_after_vote()?))
        });
        if let Some((some_elections, (server, waited))) = early_candidacy {
            return Some(describe_early_candidacy(server, waited).prefixed(format!(
                "in {some_elections}, a voter started its own election too early. Most recently, "
            )));
        }
        let was_never_candidate = |voter: &ServerId| {
            elections
                .0
                .iter()
                .flat_map(|election| &election.candidates)
                .all(|(server, _)| server != voter)
        };
        let newer_log_refusal = elections.find_frequent(2, |_, _, candidacy| {
            candidacy.refused_by_newer_log.filter(was_never_candidate)
        });
        if let Some((some_elections, voter)) = newer_log_refusal {
            return Some(Explanation::new(
                format!(
                    "in {some_elections}, server {voter} refused a candidate whose log may be out \
                     of date, but server {voter} never started an election itself"
                ),
                Part::ElectionTimer
                    .advise("the election timer, which must not restart when a vote is refused"),
            ));
        }
        // Report a split vote only if a majority has voted. With fewer votes, no candidate could
        // have won anyway.
        let (some_elections, ()) =
            elections.find_frequent(2, |Election { term, candidates }, _, _| {
                let voters = self.servers.iter().filter(|state| state.votes.contains_key(term));
                (candidates.len() > 1 && voters.count() >= self.majority()).then_some(())
            })?;
        Some(Explanation::new(
            format!(
                "in {some_elections}, several servers were candidates in the same term and \
                     split the votes"
            ),
            Part::ElectionTimer
                .advise("the election timer, which needs a new random timeout at each restart"),
        ))
    }

    /// Records that `candidate` has requested the vote of `voter` in `term`.
    pub(crate) fn record_asked_voter(&mut self, candidate: ServerId, voter: ServerId, term: Term) {
        if let Some(candidacy) = self.candidates.get_mut(&(term, candidate)) {
            candidacy.asked_voters.insert(voter);
        }
    }

    /// Records the likely reason why `voter` refused the vote request `args`.
    ///
    /// `reply_term` is the term in the reply. Some implementations leave it 0, and some set it
    /// before they update their own term to the candidate's term.
    pub(crate) fn record_vote_refusal(
        &mut self,
        voter: ServerId,
        args: &RequestVoteArgs,
        reply_term: Term,
    ) {
        let (term, state) = (args.term, &self.servers[voter]);
        let has_missed_election =
            self.election_after(state.terms.highest).is_some_and(|next| next < term);
        let Some(candidacy) = self.candidates.get_mut(&(term, args.candidate_id)) else { return };
        if state.terms.highest > term {
            return;
        }
        let last = Position { index: args.last_log_index, term: args.last_log_term };
        if let Some(vote) = state.votes.get(&term) {
            self.has_refused_second_vote |= reply_term == term
                && ![voter, args.candidate_id].contains(&vote.candidate)
                && state.possible_entries.is_no_newer_than(last);
            return;
        }
        if reply_term == term {
            candidacy.refused_by_held_log = Some((voter, state.held_log.end));
        }
        if !state.possible_entries.is_no_newer_than(last) {
            candidacy.refused_by_newer_log = Some(voter);
        } else if (1..term).contains(&reply_term) && has_missed_election {
            candidacy.refused_by_older_term = Some(voter);
        } else {
            candidacy.refused_by = Some(voter);
            candidacy.was_first_vote_refused = reply_term == term && state.votes.is_empty();
        }
    }
}

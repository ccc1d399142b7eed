//! Why nobody wins an election, as far as the traffic tells it.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::cluster::name_servers;

use crate::server::{Candidate, TimerRestart};
use crate::stall::Scope;
use crate::{Checkers, Position, RequestVoteArgs, ServerId, Term};

/// No election timeout is this short: the paper's begin at 150 ms.
const HASTY: Duration = Duration::from_millis(120);
/// Few election timeouts are this long.
const GIVEN_UP: Duration = Duration::from_millis(2500);
/// A candidate may need so long to act on what it has heard.
const UNDER_WAY: Duration = Duration::from_millis(200);

/// The servers that have stood in one term.
struct Election<'a> {
    term: Term,
    stood: Vec<(ServerId, &'a Candidate)>,
}

/// The elections that a diagnosis is about, in order.
struct Elections<'a>(Vec<Election<'a>>);

impl Elections<'_> {
    /// Looks for something in each candidacy. If more than one in `share` elections show it,
    /// returns "3 of 4 elections" and the last find.
    fn often<T>(
        &self,
        share: usize,
        find: impl Fn(&Election<'_>, ServerId, &Candidate) -> Option<T>,
    ) -> Option<(String, T)> {
        let of_election = |election: &Election<'_>| {
            election.stood.iter().find_map(|(server, stood)| find(election, *server, stood))
        };
        let mut found: Vec<T> = self.0.iter().filter_map(of_election).collect();
        let (count, all) = (found.len(), self.0.len());
        let last = found.pop().filter(|_| share * count > all)?;
        let words = if all == 1 {
            "the only election".into()
        } else {
            format!("{count} of {all} elections")
        };
        Some((words, last))
    }
}

impl Candidate {
    /// How soon after its vote for another server it stood, if that was too soon for any timeout.
    pub(crate) fn just_after_its_vote(&self) -> Option<Duration> {
        let (event, waited) = self.waited?;
        (event == TimerRestart::Vote && waited < HASTY).then_some(waited)
    }
}

/// Describes `server`, which `waited` only so long between its vote and its own candidacy.
pub(crate) fn stood_after_vote(server: ServerId, waited: Duration) -> String {
    format!(
        "server {server} stood for election {} ms after it had voted for another. Look at whether \
         the RequestVote handler restarts the election timer when it grants a vote (Figure 2)",
        waited.as_millis()
    )
}

impl Checkers {
    /// The latest term in which anybody has asked for votes; 0 before the first.
    pub fn latest_election(&self) -> Term {
        self.candidates.last_key_value().map_or(0, |((term, _), _)| *term)
    }

    /// Says why the `connected` servers have had no leader that a client could use `since` that
    /// time of the run. Returns `None` if the traffic does not show it.
    pub fn why_nobody_leads(&self, connected: &[ServerId], since: Duration) -> Option<String> {
        let scope = Scope { servers: connected, after: 0, since };
        let stall = self.leaders_change(scope).or_else(|| {
            let (term, leader) = self.leader_among(connected)?;
            leader.shirks(term)
        });
        stall.map(|stall| stall.cause).or_else(|| self.why_elections_fail(scope))
    }

    /// The outcome of the elections after that of `term`: "in 30 of 31 elections several servers
    /// stood, and split the votes". None where that cannot be known, and where somebody has won.
    pub fn elections_after(&self, term: Term) -> Option<String> {
        let servers: Vec<ServerId> = (0..self.servers.len()).collect();
        self.why_elections_fail(Scope { servers: &servers, after: term, since: Duration::ZERO })
    }

    /// The outcome of the elections after the last that somebody has won.
    pub fn elections_since_the_last_leader(&self) -> Option<String> {
        self.elections_after(self.leaders.last_key_value().map_or(0, |(term, _)| *term))
    }

    /// The outcome of the elections within `scope`; none if somebody has won one.
    pub(crate) fn why_elections_fail(&self, scope: Scope<'_>) -> Option<String> {
        if self.tapped && self.servers.len() == 1 {
            return Some("one server is a majority by itself".to_owned());
        }
        let mut terms: BTreeMap<Term, Vec<_>> = BTreeMap::new();
        for (&(term, server), stood) in &self.candidates {
            if term > scope.after && stood.at >= scope.since && scope.servers.contains(&server) {
                terms.entry(term).or_default().push((server, stood));
            }
        }
        if let Some(why) = terms.keys().next().and_then(|first| self.refused_leader(*first)) {
            return Some(why);
        }
        let has_won = terms.keys().any(|term| self.leaders.contains_key(term))
            || self.leader_among(scope.servers).is_some_and(|(term, _)| term > scope.after);
        let may_be_hidden = terms.is_empty() && self.other_requests > 0;
        if !self.sees_votes() || may_be_hidden || self.pre_votes || has_won {
            return None;
        }
        if let Some(why) = self.hanging_handler(scope.servers) {
            return Some(why);
        }
        let Some(last) = terms.values().flatten().map(|(_, stood)| stood.at).max() else {
            let who = name_servers(scope.servers);
            return Some(format!("none of {who} has asked for votes. Look at the election timer"));
        };
        let all = terms.into_iter().map(|(term, stood)| Election { term, stood });
        let all = Elections(all.collect());
        let cause = self.fault_of_a_step(&all, scope.servers).or_else(|| {
            (self.age(last) > GIVEN_UP).then(|| {
                format!(
                    "the last election had no winner, and nobody has stood for {:.1} s. Look at \
                     the election timer, which must also run on a candidate",
                    self.age(last).as_secs_f64()
                )
            })
        });
        Some(cause.or_else(|| self.fault_of_timing(&all)).unwrap_or_else(|| match all.0.len() {
            1 => "an election had no winner".to_owned(),
            count => format!("{count} elections had no winner"),
        }))
    }

    /// The step that elections among `servers` lack: asking, granting, or counting the votes.
    fn fault_of_a_step(&self, all: &Elections<'_>, servers: &[ServerId]) -> Option<String> {
        let is_over = |stood: &Candidate| self.age(stood.at) > UNDER_WAY;
        if let Some((often, (server, term))) = all.often(4, |election, server, stood| {
            let has_won = stood.majority_came_in == Some(election.term) && is_over(stood);
            has_won.then_some((server, election.term))
        }) {
            return Some(format!(
                "in {often} a candidate got the votes of a majority and did not lead, last server \
                 {server} in term {term}. Look at how it counts the replies to RequestVote"
            ));
        }
        // Who stands for election has voted for itself, and is seen to only when it asks others.
        if let Some((often, (voter, server, term))) = all.often(4, |election, server, stood| {
            let has_not_stood =
                |voter: &ServerId| !self.candidates.contains_key(&(election.term, *voter));
            Some((stood.refused_by.filter(has_not_stood)?, server, election.term))
        }) {
            return Some(format!(
                "in {often} a server that had not voted in that term refused a candidate whose \
                 log was as up to date as its own (last: {voter} refused {server} in term \
                 {term}). Look at the RequestVote handler, and whether a new term clears the vote"
            ));
        }
        if let Some((often, voter)) = all.often(2, |_, _, stood| stood.left_alone_by) {
            return Some(format!(
                "in {often} a server refused its vote with an earlier term than the candidate's, \
                 last server {voter}. Look at how the RequestVote handler enters a later term \
                 (§5.1)"
            ));
        }
        let (often, (server, voter)) = all.often(2, |election, server, stood| {
            let unasked = |server, stood: &Candidate| {
                servers.iter().find(|voter| **voter != server && !stood.asked.contains(voter))
            };
            let is_usual = election.stood.iter().all(|(one, stood)| unasked(*one, stood).is_some());
            Some((server, *unasked(server, stood).filter(|_| is_usual)?))
        })?;
        Some(format!(
            "in {often} not every server was asked for its vote (last: {server} did not ask \
             {voter}). Look at how a candidate sends RequestVote: to all at once"
        ))
    }

    /// The way in which election timers keep anybody from winning.
    fn fault_of_timing(&self, all: &Elections<'_>) -> Option<String> {
        if all.0.len() < 2 {
            return None;
        }
        if let Some((often, ())) = all
            .often(2, |election, _, stood| (stood.majority_came_in? > election.term).then_some(()))
        {
            return Some(format!(
                "in {often} the votes of a majority came back when the candidate was in a later \
                 term already. Look at the election timer: its timeout, and when it restarts"
            ));
        }
        let hasty = all.often(4, |_, server, stood| Some((server, stood.just_after_its_vote()?)));
        if let Some((often, (server, waited))) = hasty {
            let last = stood_after_vote(server, waited);
            return Some(format!("in {often} a voter did not wait; in the last, {last}"));
        }
        let never_stood = |voter: &ServerId| {
            all.0.iter().flat_map(|election| &election.stood).all(|(server, _)| server != voter)
        };
        let outdated = all.often(2, |_, _, stood| stood.outdated_for.filter(never_stood));
        if let Some((often, voter)) = outdated {
            return Some(format!(
                "in {often} server {voter} refused a candidate whose log may be older than its \
                 own, but it never stood itself. Look at its election timer, which a refused \
                 RequestVote must not restart"
            ));
        }
        // With fewer votes nobody could have won.
        let (often, ()) = all.often(2, |Election { term, stood }, _, _| {
            let voters = self.servers.iter().filter(|seen| seen.votes.contains_key(term));
            (stood.len() > 1 && voters.count() >= self.majority()).then_some(())
        })?;
        Some(format!(
            "in {often} several servers stood, and split the votes. Look at the election timer: \
             when it restarts, and whether each timeout is drawn anew (§5.2)"
        ))
    }

    /// `candidate` asks `voter` for its vote.
    pub(crate) fn asks(&mut self, candidate: ServerId, voter: ServerId, term: Term) {
        if let Some(stood) = self.candidates.get_mut(&(term, candidate)) {
            stood.asked.insert(voter);
        }
    }

    /// `voter` refuses `ballot`, with a reply of the term `answered`. Some leave that 0, and some
    /// fill it in before they enter the candidate's.
    pub(crate) fn refuses_vote(
        &mut self,
        voter: ServerId,
        ballot: &RequestVoteArgs,
        answered: Term,
    ) {
        let (term, seen) = (ballot.term, &self.servers[voter]);
        let Some(stood) = self.candidates.get_mut(&(term, ballot.candidate_id)) else { return };
        if seen.terms.shown > term || seen.votes.contains_key(&term) {
            return;
        }
        let last = Position { index: ballot.last_log_index, term: ballot.last_log_term };
        if !seen.delivered.is_no_newer_than(last) {
            stood.outdated_for = Some(voter);
        } else if (1..term).contains(&answered) && seen.terms.shown + 1 < term {
            stood.left_alone_by = Some(voter);
        } else {
            stood.refused_by = Some(voter);
        }
    }
}

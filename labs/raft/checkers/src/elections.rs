//! Why nobody leads, or somebody else, as far as the traffic tells it.

use std::collections::BTreeMap;

use crate::{ServerId, Term};
use std::time::Duration;

use super::Checkers;
use super::server::{Candidate, Seen};
use crate::traffic::Position;

/// A leader that was silent for so long missed a heartbeat or two.
const SILENCE: Duration = Duration::from_millis(300);

/// A server may go on for so long before the thread that gets an answer has run.
const NOTICE: Duration = Duration::from_millis(20);

impl Checkers {
    /// The latest term in which anybody has asked for votes; 0 before the first.
    pub fn latest_election(&self) -> Term {
        self.candidates.last_key_value().map_or(0, |((term, _), _)| *term)
    }

    /// The server that was elected last, if it has neither crashed nor shown a later term since.
    pub fn latest_winner(&self) -> Option<(ServerId, Term)> {
        let (&term, leader) = self.leaders.last_key_value()?;
        let seen = &self.servers[leader.server];
        let goes_on = seen.alive && seen.terms_at_start.bound < term && seen.terms.shown == term;
        goes_on.then_some((leader.server, term))
    }

    /// The outcome of the elections after that of `term`: "in 30 of 31 elections several servers
    /// stood, and split the votes". None where that cannot be known, and where somebody has won.
    pub fn elections_after(&self, term: Term) -> Option<String> {
        if self.tapped && self.servers.len() == 1 {
            return Some("one server is a majority by itself".to_owned());
        }
        if let Some(why) = self.refused_leader(term.saturating_add(1)) {
            return Some(why);
        }
        let has_won = self.leaders.range(term.saturating_add(1)..).next().is_some();
        let may_be_hidden = self.candidates.is_empty() && self.other_requests > 0;
        if !self.sees_votes() || may_be_hidden || self.pre_votes || has_won {
            return None;
        }
        let mut elections: BTreeMap<Term, Vec<&Candidate>> = BTreeMap::new();
        for ((term, _), candidate) in
            self.candidates.range((term.saturating_add(1), ServerId::MIN)..)
        {
            elections.entry(*term).or_default().push(candidate);
        }
        let all = elections.len();
        let count = |cause: &dyn Fn(Term, &[&Candidate]) -> bool| {
            elections.iter().filter(|(term, stood)| cause(**term, stood)).count()
        };
        let often = |cause| Some(count(cause)).filter(|count| 2 * count > all);
        // Who stands for election has voted for itself, and is seen to only when it asks others.
        let is_refused = |term, stood: &[&Candidate]| {
            let mut refusals = stood.iter().filter_map(|candidate| candidate.refused_by);
            refusals.any(|voter| !self.candidates.contains_key(&(term, voter)))
        };
        let is_unasked = |_, stood: &[&Candidate]| {
            stood.iter().all(|candidate| candidate.asked.len() + 1 < self.servers.len())
        };
        let is_left_alone =
            |_, stood: &[&Candidate]| stood.iter().any(|candidate| candidate.left_alone);
        // With fewer votes nobody could have won.
        let is_split = |term, stood: &[&Candidate]| {
            let has_voted = |seen: &&Seen| seen.votes.contains_key(&term);
            stood.len() > 1 && self.servers.iter().filter(has_voted).count() >= self.majority()
        };
        Some(if all == 0 {
            "nobody has stood for election".to_owned()
        // Nothing excuses it, so it need not be seen as often as the others.
        } else if let Some(count) = Some(count(&is_refused)).filter(|count| 4 * count > all) {
            format!(
                "in {} a server that had not voted refused a candidate whose log was as up to date \
                 as its own",
                of_elections(count, all)
            )
        } else if let Some(count) = often(&is_left_alone) {
            format!(
                "in {} a server that was asked for its vote did not enter the candidate's term \
                 (§5.1)",
                of_elections(count, all)
            )
        } else if let Some(count) = often(&is_unasked) {
            format!("in {} not every server was asked for its vote", of_elections(count, all))
        } else if let Some(count) = often(&is_split).filter(|_| all > 1) {
            format!("in {} several servers stood, and split the votes", of_elections(count, all))
        } else if all == 1 {
            "an election had no winner".to_owned()
        } else {
            format!("{all} elections had no winner")
        })
    }

    /// The same for the elections after the last that somebody has won.
    pub fn elections_since_the_last_leader(&self) -> Option<String> {
        self.elections_after(self.leaders.last_key_value().map_or(0, |(term, _)| *term))
    }

    /// Why leaders do not last, if there were several since the election of `term`: "before 9 of 11
    /// elections the leader had sent the candidate nothing for 0.3 s".
    pub(crate) fn why_leaders_change(&self, term: Term) -> Option<String> {
        if self.leaders.range(term.saturating_add(1)..).count() < 2 {
            return None;
        }
        let later = self.candidates.range((term.saturating_add(1), ServerId::MIN)..);
        let unheard: Vec<Duration> =
            later.filter_map(|(_, stood)| Some(stood.unheard?.1)).collect();
        let silent = unheard.iter().filter(|unheard| **unheard > SILENCE).count();
        (unheard.len() > 2 && 2 * silent > unheard.len()).then(|| {
            format!(
                "before {silent} of {} elections the leader had sent the candidate nothing for {} \
                 s",
                unheard.len(),
                SILENCE.as_secs_f64()
            )
        })
    }

    /// The leader, if it has heard of a later term and leads on: "server 1 still leads term 1,
    /// although server 2 has answered it with term 3 (§5.1)".
    pub fn ignores_a_later_term(&self) -> Option<String> {
        let (server, term) = self.latest_winner()?;
        let (later, from, heard_at) = self.servers[server].later_term?;
        let last = self.leaders.get(&term)?.told.iter().map(|told| told.at).max()?;
        (later > term && last > heard_at + NOTICE).then(|| {
            format!(
                "server {server} still leads term {term}, although server {from} has answered it \
                 with term {later} (§5.1)"
            )
        })
    }

    /// How `server`, which leads now, came to stand for election: "server 1 stood for election 0.62
    /// s after the last message from server 2, the leader then".
    pub fn why_it_stood(&self, server: ServerId) -> Option<String> {
        let (winner, term) = self.latest_winner()?;
        if let Some(why) = self.refused_leader(term.saturating_sub(1)) {
            return Some(why);
        }
        let (leader, unheard) = self.candidates.get(&(term, server))?.unheard?;
        (winner == server).then(|| {
            format!(
                "server {server} stood for election {:.2} s after the last message from server \
                 {leader}, the leader then",
                unheard.as_secs_f64()
            )
        })
    }

    /// How long ago the latest leader has last sent `server` anything, and who that was.
    pub(crate) fn time_since_it_heard(&self, server: ServerId) -> Option<(ServerId, Duration)> {
        let (_, leader) = self.leaders.last_key_value()?;
        let since = self.history.now.saturating_sub(leader.told[server].at);
        (leader.server != server).then_some((leader.server, since))
    }

    /// `candidate` asks `voter` for its vote.
    pub(crate) fn asks(&mut self, candidate: ServerId, voter: ServerId, term: Term) {
        if let Some(stood) = self.candidates.get_mut(&(term, candidate)) {
            stood.asked.insert(voter);
        }
    }

    /// How long the leader of `term` has sent nobody anything, if that is long: "it has sent
    /// nothing for 4.1 s".
    pub fn silence_of_leader(&self, term: Term) -> Option<String> {
        let last = self.leaders.get(&term)?.told.iter().map(|told| told.at).max()?;
        let silence = self.history.now.saturating_sub(last);
        (silence > SILENCE)
            .then(|| format!("it has sent nothing for {:.1} s", silence.as_secs_f64()))
    }

    /// A voter answers `candidate` that it is in an earlier term than `term`.
    pub(crate) fn stays_behind(&mut self, term: Term, candidate: ServerId) {
        if let Some(stood) = self.candidates.get_mut(&(term, candidate)) {
            stood.left_alone = true;
        }
    }

    /// `voter`, which is in `term`, refuses `candidate`, whose log ends in `last`.
    pub(crate) fn refuses_vote(
        &mut self,
        voter: ServerId,
        term: Term,
        candidate: ServerId,
        last: Position,
    ) {
        let seen = &self.servers[voter];
        let has_a_reason = seen.votes.contains_key(&term) || !seen.delivered.is_no_newer_than(last);
        if let Some(stood) = self.candidates.get_mut(&(term, candidate))
            && !has_a_reason
        {
            stood.refused_by = Some(voter);
        }
    }
}

/// "an election" of one, "3 of 4 elections".
fn of_elections(count: usize, all: usize) -> String {
    if all == 1 { "the only election".to_owned() } else { format!("{count} of {all} elections") }
}

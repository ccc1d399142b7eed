//! Uses the observed messages to explain why leaders are deposed quickly, or do not act as leaders.

use std::time::Duration;

use protocol::hint::{Explanation, Hint, Part};
use raft_trace::Property::StaleTermsAreRefused;

use crate::elections::describe_early_candidacy;
use crate::server::{Candidate, Leader, TimerRestart};
use crate::stall::{Scope, Stall};
use crate::{Checkers, ServerId, Term};

/// A leader that sends nothing for this long has missed one or two heartbeats.
const MAX_HEARTBEAT_GAP: Duration = Duration::from_millis(300);
/// The time that a server may need to react to an event, such as a reply, because the responsible
/// thread has to run first.
const REACTION_GRACE_PERIOD: Duration = Duration::from_millis(20);
/// If no leader was deposed for this long, the series of leader changes is considered over.
const STABLE_LEADER_TIME: Duration = Duration::from_secs(2);
/// Minimum number of deposed leaders or declined commands for a diagnosis. Fewer cases may happen
/// by chance.
const MIN_OCCURRENCES: usize = 3;

fn silent_leader_hint() -> Hint {
    Hint::at([Part::SendingEntries, Part::Locking])
        .advise(Part::Locking, "any lock that blocks that loop")
}

fn early_election_hint() -> Hint {
    Part::ElectionTimer.advise(
        "the election timer, which must restart at each AppendEntries and last for several \
         heartbeats",
    )
}

/// The election that deposed a leader.
struct Challenge<'a> {
    leader: &'a Leader,
    challenger: ServerId,
    candidacy: &'a Candidate,
}

impl Leader {
    /// Returns a diagnosis (`Stall`) if this leader of `term` keeps sending heartbeats but does not
    /// act as leader. Either it reports that it is not the leader, or it accepts no commands.
    pub(crate) fn inactive_leader_stall(&self, term: Term) -> Option<Stall> {
        let keeps_sending = |since: &Duration| self.last_sent_at() > *since + MAX_HEARTBEAT_GAP;
        let (since, problem) = if let Some(since) = self.denies_leading_since.filter(keeps_sending)
        {
            (since, Explanation::new("reports that it is not the leader", Part::ReportingState))
        } else {
            let (count, since) = self.declined_commands.filter(|(count, since)| {
                *count as usize >= MIN_OCCURRENCES
                    && keeps_sending(since)
                    && self.log.observed_at <= *since
            })?;
            let problem = Explanation::new(
                format!("returned no log index for the last {count} commands"),
                Part::AcceptingCommands,
            );
            (since, problem)
        };
        let server = self.server;
        let prefix = format!("server {server} sends heartbeats as the leader of term {term}, but ");
        Some(Stall::new(since, problem.prefixed(prefix)))
    }
}

impl Checkers {
    /// Returns the most recently elected leader and its term, unless that server has since crashed
    /// or moved to a later term.
    pub fn latest_winner(&self) -> Option<(ServerId, Term)> {
        let server = self.leaders.last_key_value()?.1.server;
        let (term, _) = self.leader_among(&[server]).filter(|_| self.servers[server].is_alive)?;
        Some((server, term))
    }

    /// Returns the latest leader and its term, if that leader is one of `servers` and is still in
    /// that term.
    pub(crate) fn leader_among(&self, servers: &[ServerId]) -> Option<(Term, &Leader)> {
        let (&term, leader) = self.leaders.last_key_value()?;
        let state = &self.servers[leader.server];
        let is_still_leader = state.terms_at_start.binding < term && state.terms.highest == term;
        (is_still_leader && servers.contains(&leader.server)).then_some((term, leader))
    }

    pub(crate) fn latest_leader_mut(&mut self, server: ServerId) -> Option<&mut Leader> {
        self.leaders.values_mut().next_back().filter(|leader| leader.server == server)
    }

    /// Returns a diagnosis (`Stall`) that explains frequent leader changes. A diagnosis requires
    /// that several leaders were deposed within `scope`, most of them for the same reason.
    pub(crate) fn leader_churn_stall(&self, scope: Scope<'_>) -> Option<Stall> {
        let find_challenge = |(term, leader): (&Term, _)| {
            let next = self.election_after(*term)?;
            let rivals = self.candidates.range((next, 0)..=(next, ServerId::MAX));
            let (&(_, challenger), candidacy) =
                rivals.min_by_key(|(_, candidacy)| candidacy.started_at)?;
            Some(Challenge { leader, challenger, candidacy })
        };
        let is_in_scope = |Challenge { leader, challenger, candidacy }: &Challenge<'_>| {
            candidacy.started_at >= scope.since
                && [leader.server, *challenger].iter().all(|server| scope.servers.contains(server))
        };
        let challenges: Vec<_> = self
            .leaders
            .range(scope.after_term..)
            .filter_map(find_challenge)
            .filter(is_in_scope)
            .collect();
        if challenges.len() < MIN_OCCURRENCES
            || self.elapsed_since(challenges.last()?.candidacy.started_at) > STABLE_LEADER_TIME
        {
            return None;
        }
        let is_most = |count: usize| 2 * count > challenges.len();
        let self_challenges = challenges
            .iter()
            .filter(|challenge| challenge.challenger == challenge.leader.server)
            .count();
        let by_followers = || {
            challenges.iter().filter(|challenge| challenge.challenger != challenge.leader.server)
        };
        let silences =
            by_followers().filter_map(|challenge| Some(challenge.candidacy.leader_silence?.1));
        let silences: Vec<Duration> =
            silences.filter(|silence| *silence > MAX_HEARTBEAT_GAP).collect();
        let waits = by_followers().filter_map(|challenge| match challenge.candidacy.timer_wait? {
            (TimerRestart::Append, waited) if waited <= MAX_HEARTBEAT_GAP => Some(waited),
            _ => None,
        });
        let waits: Vec<Duration> = waits.collect();
        let reason = if is_most(silences.len()) {
            Explanation::new(
                format!(
                    "In {} cases, the leader had sent no AppendEntries to the next candidate for \
                     at least {:.2} s",
                    silences.len(),
                    silences.iter().min()?.as_secs_f64()
                ),
                Part::SendingEntries,
            )
        } else if is_most(waits.len()) {
            Explanation::new(
                format!(
                    "In {} cases, a follower started an election within {} ms after replying to \
                     the leader",
                    waits.len(),
                    waits.iter().max()?.as_millis() + 1
                ),
                early_election_hint(),
            )
        } else if is_most(self_challenges) {
            Explanation::new(
                format!("In {self_challenges} cases, the leader itself started the next election"),
                Part::ElectionTimer.advise("the election timer, which must not fire on a leader"),
            )
        } else {
            return None;
        };
        let prefix = format!("{} leaders were deposed by new elections. ", challenges.len());
        Some(Stall::new(challenges.first()?.candidacy.started_at, reason.prefixed(prefix)))
    }

    /// Describes the current leader if it has received a later term in a reply but keeps leading.
    /// An example is "server 1 still acts as the leader of term 1, although it received a reply
    /// with the higher term 3 from server 2 (§5.1)".
    pub fn ignores_a_later_term(&self) -> Option<Explanation> {
        let (server, term) = self.latest_winner()?;
        let (later, from, received_at) = self.servers[server].later_term_reply?;
        let grace_end = received_at + REACTION_GRACE_PERIOD;
        (later > term && self.leaders.get(&term)?.last_sent_at() > grace_end).then(|| {
            let facts = format!(
                "server {server} still acts as the leader of term {term}, although it received a \
                 reply with the higher term {later} from server {from} (§5.1)"
            );
            Explanation::new(facts, Part::ChangingTerms)
        })
    }

    /// Explains why `server`, the current leader, started its election. An example is "server 1
    /// started an election after the previous leader, server 2, had sent it no AppendEntries for
    /// 0.62 s".
    pub fn why_it_stood(&self, server: ServerId) -> Option<Explanation> {
        self.explain_candidacy(server)
    }

    fn explain_candidacy(&self, server: ServerId) -> Option<Explanation> {
        let (winner, term) = self.latest_winner()?;
        let previous_election = self.candidates.range(..(term, 0)).next_back();
        let previous_term = previous_election.map_or(0, |((term, _), _)| *term);
        if let Some(reason) = self.explain_refused_leader(previous_term) {
            return Some(reason);
        }
        let candidacy = self.candidates.get(&(term, server)).filter(|_| winner == server)?;
        if let Some(waited) = candidacy.short_wait_after_vote() {
            return Some(describe_early_candidacy(server, waited));
        }
        let (leader, silence) = candidacy.leader_silence?;
        if let Some((TimerRestart::Append, waited)) = candidacy.timer_wait
            && waited <= MAX_HEARTBEAT_GAP
        {
            return Some(Explanation::new(
                format!(
                    "server {server} started an election only {} ms after it answered an \
                     AppendEntries from the previous leader, server {leader}",
                    waited.as_millis()
                ),
                early_election_hint(),
            ));
        }
        let mut explanation = Explanation::without_hint(format!(
            "server {server} started an election after the previous leader, server {leader}, had \
             sent it no AppendEntries for {:.2} s",
            silence.as_secs_f64()
        ));
        explanation.hint = candidacy.was_neglected.then(|| {
            // A winner that has never sent a heartbeat may still be waiting for further votes.
            let previous = self.leaders.range(..term).next_back();
            let is_silent =
                previous.is_some_and(|(_, led)| led.sent_to[server].end_index.is_none());
            // A leader also falls silent if an old AppendEntries makes it step down.
            let has_yielded = self.departures.contains(StaleTermsAreRefused, leader);
            silent_leader_hint()
                .or_at(is_silent.then_some(Part::RequestingVotes))
                .prefer(has_yielded.then_some(Part::StoringEntries))
        });
        Some(explanation)
    }

    /// Returns whether the current leader has sent `follower` no AppendEntries for too long. The
    /// limit is `REACTION_GRACE_PERIOD` for the first AppendEntries, and `MAX_HEARTBEAT_GAP` for
    /// later ones. Returns `false` if there is no current leader.
    pub(crate) fn is_neglected(&self, follower: ServerId) -> bool {
        self.latest_winner().is_some_and(|(_, term)| {
            let sent = &self.leaders[&term].sent_to[follower];
            self.elapsed_since(sent.sent_at)
                > if sent.end_index.is_none() { REACTION_GRACE_PERIOD } else { MAX_HEARTBEAT_GAP }
        })
    }

    /// Returns the ID of the latest leader, and the time since that leader last sent a request to
    /// `server`. Returns `None` if there has been no leader, or if `server` is that leader.
    pub(crate) fn leader_silence_for(&self, server: ServerId) -> Option<(ServerId, Duration)> {
        let (_, leader) = self.leaders.last_key_value()?;
        let silence = self.history.now.saturating_sub(leader.sent_to[server].sent_at);
        (leader.server != server).then_some((leader.server, silence))
    }

    /// Describes how long the leader of `term` has sent no AppendEntries, such as "the leader of
    /// term 2 has sent no AppendEntries for 4.1 s". Returns `None` if that time is short.
    pub fn silence_of_leader(&self, term: Term) -> Option<Explanation> {
        let silence = self.elapsed_since(self.leaders.get(&term)?.last_sent_at());
        (silence > MAX_HEARTBEAT_GAP).then(|| {
            let seconds = silence.as_secs_f64();
            let facts =
                format!("the leader of term {term} has sent no AppendEntries for {seconds:.1} s");
            Explanation::new(facts, silent_leader_hint())
        })
    }
}

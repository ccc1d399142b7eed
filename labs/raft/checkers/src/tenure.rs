//! Why leaders do not last, or do not act as leaders, as far as the traffic tells it.

use std::time::Duration;

use crate::elections::stood_after_vote;
use crate::server::{Candidate, Leader, TimerRestart};
use crate::stall::{Scope, Stall};
use crate::{Checkers, ServerId, Term};

/// A leader that was silent for so long missed a heartbeat or two.
const SILENCE: Duration = Duration::from_millis(300);
/// A server may go on for so long before the thread that gets an answer has run.
const NOTICE: Duration = Duration::from_millis(20);
/// A leader that has lasted so long has ended a series of changes.
const SETTLED: Duration = Duration::from_secs(2);
/// Fewer leaders than this may be deposed by chance, and fewer commands declined.
const OFTEN: usize = 3;

const LOOK_AT_HEARTBEATS: &str = ". Look at the loop that sends heartbeats, and what it waits for";

/// The election that has ended a leadership.
struct Challenge<'a> {
    leader: &'a Leader,
    challenger: ServerId,
    stood: &'a Candidate,
}

impl Leader {
    /// Describes the leader of `term` if it goes on sending, but denies that it leads or takes no
    /// commands.
    pub(crate) fn shirks(&self, term: Term) -> Option<Stall> {
        let sends_on = |since: &Duration| self.last_sent() > *since + SILENCE;
        let (since, what) = if let Some(since) = self.denies_since.filter(sends_on) {
            (since, "says that it does not lead. Look at the function that tells its state".into())
        } else {
            let (count, since) = self.declined.filter(|(count, since)| {
                *count as usize >= OFTEN && sends_on(since) && self.log.at <= *since
            })?;
            let what = format!(
                "has given no index to the last {count} commands. Look at the function that \
                 starts a command"
            );
            (since, what)
        };
        let server = self.server;
        let cause =
            format!("server {server} sends heartbeats as leader of term {term}, but {what}");
        Some(Stall { since, cause })
    }
}

impl Checkers {
    /// The server that was elected last, if it has neither crashed nor shown a later term since.
    pub fn latest_winner(&self) -> Option<(ServerId, Term)> {
        let server = self.leaders.last_key_value()?.1.server;
        let (term, _) = self.leader_among(&[server]).filter(|_| self.servers[server].alive)?;
        Some((server, term))
    }

    /// The latest leader with its term, if it is one of `servers` and has not left that term.
    pub(crate) fn leader_among(&self, servers: &[ServerId]) -> Option<(Term, &Leader)> {
        let (&term, leader) = self.leaders.last_key_value()?;
        let seen = &self.servers[leader.server];
        let goes_on = seen.terms_at_start.bound < term && seen.terms.shown == term;
        (goes_on && servers.contains(&leader.server)).then_some((term, leader))
    }

    pub(crate) fn as_latest_leader(&mut self, server: ServerId) -> Option<&mut Leader> {
        self.leaders.values_mut().next_back().filter(|leader| leader.server == server)
    }

    /// Says why leaders do not last, if several were deposed within `scope`, mostly in one way.
    pub(crate) fn leaders_change(&self, scope: Scope<'_>) -> Option<Stall> {
        let challenge = |(term, leader): (&Term, _)| {
            let next = term.checked_add(1)?;
            let rivals = self.candidates.range((next, 0)..=(next, ServerId::MAX));
            let (&(_, challenger), stood) = rivals.min_by_key(|(_, stood)| stood.at)?;
            Some(Challenge { leader, challenger, stood })
        };
        let is_within = |Challenge { leader, challenger, stood }: &Challenge<'_>| {
            stood.at >= scope.since
                && [leader.server, *challenger].iter().all(|one| scope.servers.contains(one))
        };
        let all: Vec<_> =
            self.leaders.range(scope.after..).filter_map(challenge).filter(is_within).collect();
        if all.len() < OFTEN || self.age(all.last()?.stood.at) > SETTLED {
            return None;
        }
        let mostly = |count: usize| 2 * count > all.len();
        let own = all.iter().filter(|one| one.challenger == one.leader.server).count();
        let others = || all.iter().filter(|one| one.challenger != one.leader.server);
        let silences = others().filter_map(|one| Some(one.stood.unheard?.1));
        let silences: Vec<Duration> = silences.filter(|silence| *silence > SILENCE).collect();
        let waits = others().filter_map(|one| match one.stood.waited? {
            (TimerRestart::Append, waited) if waited <= SILENCE => Some(waited),
            _ => None,
        });
        let waits: Vec<Duration> = waits.collect();
        let how = if mostly(silences.len()) {
            format!(
                "{} had sent the next candidate no AppendEntries for {:.2} s or more. Look at the \
                 loop that sends heartbeats",
                silences.len(),
                silences.iter().min()?.as_secs_f64()
            )
        } else if mostly(waits.len()) {
            format!(
                "{} times a follower stood within {} ms of answering the leader. Look at the \
                 election timer: AppendEntries must restart it, for several heartbeats' time",
                waits.len(),
                waits.iter().max()?.as_millis() + 1
            )
        } else if mostly(own) {
            format!(
                "{own} began the next election themselves. Look at the election timer, which must \
                 not fire on a leader"
            )
        } else {
            return None;
        };
        let cause = format!("{} leaders were deposed, and {how}", all.len());
        Some(Stall { since: all.first()?.stood.at, cause })
    }

    /// The leader, if it has heard of a later term and leads on: "server 1 still leads term 1,
    /// although server 2 has answered it with term 3 (§5.1)".
    pub fn ignores_a_later_term(&self) -> Option<String> {
        let (server, term) = self.latest_winner()?;
        let (later, from, heard_at) = self.servers[server].later_term?;
        (later > term && self.leaders.get(&term)?.last_sent() > heard_at + NOTICE).then(|| {
            format!(
                "server {server} still leads term {term}, although server {from} has answered it \
                 with term {later} (§5.1)"
            )
        })
    }

    /// How `server`, which leads now, came to stand for election: "server 1 stood for election when
    /// server 2, the last leader, had sent it no AppendEntries for 0.62 s".
    pub fn why_it_stood(&self, server: ServerId) -> Option<String> {
        let (winner, term) = self.latest_winner()?;
        if let Some(why) = self.refused_leader(term.saturating_sub(1)) {
            return Some(why);
        }
        let stood = self.candidates.get(&(term, server)).filter(|_| winner == server)?;
        if let Some(waited) = stood.just_after_its_vote() {
            return Some(stood_after_vote(server, waited));
        }
        let (leader, unheard) = stood.unheard?;
        let hint = if stood.was_neglected { LOOK_AT_HEARTBEATS } else { "" };
        Some(format!(
            "server {server} stood for election when server {leader}, the last leader, had sent \
             it no AppendEntries for {:.2} s{hint}",
            unheard.as_secs_f64()
        ))
    }

    /// Whether a server leads, and has sent `follower` no AppendEntries for long, or none at all.
    pub(crate) fn is_neglected(&self, follower: ServerId) -> bool {
        self.latest_winner().is_some_and(|(_, term)| {
            let told = &self.leaders[&term].told[follower];
            self.age(told.at) > if told.end.is_none() { NOTICE } else { SILENCE }
        })
    }

    /// How long ago the latest leader has last sent `server` anything, and who that was.
    pub(crate) fn time_since_it_heard(&self, server: ServerId) -> Option<(ServerId, Duration)> {
        let (_, leader) = self.leaders.last_key_value()?;
        let since = self.history.now.saturating_sub(leader.told[server].at);
        (leader.server != server).then_some((leader.server, since))
    }

    /// How long the leader of `term` has sent no AppendEntries, if that is long: "it has sent
    /// no AppendEntries for 4.1 s".
    pub fn silence_of_leader(&self, term: Term) -> Option<String> {
        let silence = self.age(self.leaders.get(&term)?.last_sent());
        (silence > SILENCE).then(|| {
            format!(
                "it has sent no AppendEntries for {:.1} s{LOOK_AT_HEARTBEATS}",
                silence.as_secs_f64()
            )
        })
    }
}

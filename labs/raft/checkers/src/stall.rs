//! Whether a cluster has stopped making progress, for a test that does not say what it waited for.
//!
//! Every diagnosis has two parts: what the traffic shows, and after "Look at", the code that makes
//! that step.

use std::time::Duration;

use crate::server::Leader;
use crate::{Checkers, LogIndex, ServerId, Term};

/// Testers wait about 5 s for a leader, and few election timeouts are longer than 2 s.
const LEADERLESS: Duration = Duration::from_secs(3);
/// Testers wait at least 2 s for a command.
const UNAPPLIED: Duration = Duration::from_millis(1500);

/// A lack of progress that has lasted until now.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stall {
    /// The time of the run at which it began.
    pub since: Duration,
    /// One or two sentences: the step that was not made, and the code to look at.
    pub cause: String,
}

/// The part of a run that a diagnosis is about.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scope<'a> {
    /// The servers that run and reach each other.
    pub(crate) servers: &'a [ServerId],
    /// Only elections of later terms count,
    pub(crate) after: Term,
    /// and only those from this time on.
    pub(crate) since: Duration,
}

impl Checkers {
    /// Diagnoses the `connected` servers, which have run and reached each other `since` that time.
    /// Returns `None` if they are no majority, if they make progress, or if the traffic does not
    /// show why they make none.
    pub fn stall(&self, connected: &[ServerId], since: Duration) -> Option<Stall> {
        if connected.len() < self.majority() || !self.sees_votes() {
            return None;
        }
        let scope = Scope { servers: connected, after: 0, since };
        if let Some(stall) = self.leaders_change(scope) {
            return Some(stall);
        }
        let Some((term, leader)) = self.leader_among(connected) else {
            return self.leaderless(scope);
        };
        if let Some(stall) = leader.shirks(term) {
            return (self.age(stall.since) >= UNAPPLIED).then_some(stall);
        }
        let waits = |server: &ServerId| {
            let (applied, applied_at) = self.servers[*server].applied?;
            let next = |leader: &Leader| {
                leader.accepted.iter().copied().find(|(index, _)| *index > applied)
            };
            let (index, at) = next(leader)?;
            // Testers give the command to one leader after the other.
            let first_at = self.leaders.values().filter_map(next).map(|(_, at)| at).min()?;
            let [waited, began] = [at, first_at].map(|at| since.max(applied_at).max(at));
            Some((waited, index, began))
        };
        let (waited, index, since) = connected.iter().filter_map(waits).min()?;
        let lacks = |server: &ServerId| self.is_behind(*server, index);
        let waiting: Vec<ServerId> = connected.iter().copied().filter(lacks).collect();
        let cause = self.stuck_after_snapshot(&waiting);
        let cause = cause.or_else(|| self.missing_step(term, leader, index, &waiting))?;
        (self.age(waited) >= UNAPPLIED).then_some(Stall { since, cause })
    }

    /// Diagnoses the time since the servers of `scope` last had a leader, if that is long.
    fn leaderless(&self, scope: Scope<'_>) -> Option<Stall> {
        let led_until = |leader: &Leader| {
            let followed = scope.servers.iter().map(|server| leader.told[*server].followed_at);
            let own = scope.servers.contains(&leader.server).then(|| leader.last_sent());
            followed.chain(own).max()
        };
        let since = self.leaders.values().filter_map(led_until).fold(scope.since, Duration::max);
        let why = self.why_elections_fail(Scope { since, ..scope })?;
        let cause = match self.leaders.last_key_value() {
            Some((term, leader)) => format!("server {} led term {term}; then {why}", leader.server),
            None => why,
        };
        (self.age(since) >= LEADERLESS).then_some(Stall { since, cause })
    }

    /// Whether `server` is known not to have applied `index`.
    fn is_behind(&self, server: ServerId, index: LogIndex) -> bool {
        self.servers[server].applied.is_some_and(|(applied, _)| applied < index)
    }

    /// Names one of `servers` that has long answered no request, although some have come.
    pub(crate) fn hanging_handler(&self, servers: &[ServerId]) -> Option<String> {
        servers.iter().find_map(|server| {
            let (method, since) = self.servers[*server].unanswered?;
            (self.age(since) > UNAPPLIED).then(|| {
                format!(
                    "the {method} handler of server {server} has not returned for {:.1} s. Look \
                     at what it waits for, such as a lock that is held during a call",
                    self.age(since).as_secs_f64()
                )
            })
        })
    }

    /// How long ago the run was at `then`.
    pub(crate) fn age(&self, then: Duration) -> Duration {
        self.history.now.saturating_sub(then)
    }
}

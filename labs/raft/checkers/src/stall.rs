//! Detects whether a cluster has stopped making progress. This is for tests that do not report what
//! they were waiting for.
//!
//! A diagnosis describes the observed messages. Its hint names the code that is responsible for the
//! missing step.

use std::time::Duration;

use protocol::hint::{Explanation, Part};

use crate::server::Leader;
use crate::{Checkers, LogIndex, ServerId, Term};

/// The time without a leader after which a cluster counts as stalled. The courses' tests wait about
/// 5 s for a leader, and few election timeouts are longer than 2 s.
const MAX_LEADERLESS_TIME: Duration = Duration::from_secs(3);
/// The time without progress on a command or request after which a cluster counts as stalled. The
/// courses' tests wait at least 2 s for a command.
const MAX_PROGRESS_DELAY: Duration = Duration::from_millis(1500);

/// An ongoing lack of progress in a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    /// The elapsed time of the run when the cluster stopped making progress.
    pub since: Duration,
    /// One or two sentences that say which step of the protocol did not happen, and which code to
    /// look at.
    pub cause: Explanation,
}

impl Stall {
    pub(crate) fn new(since: Duration, cause: Explanation) -> Self {
        Self { since, cause }
    }
}

/// The servers, terms and time range that a diagnosis examines.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scope<'a> {
    /// The servers that are running and can reach each other.
    pub(crate) servers: &'a [ServerId],
    /// Only elections of terms after this term are examined.
    pub(crate) after_term: Term,
    /// Only elections that started at or after this time are examined.
    pub(crate) since: Duration,
}

impl Checkers {
    /// Diagnoses a lack of progress among the `connected` servers, which have been running and able
    /// to reach each other since the time `since`.
    ///
    /// Returns `None` if these servers are not a majority, if they make progress, or if the
    /// observed messages do not show the cause.
    pub fn stall(&self, connected: &[ServerId], since: Duration) -> Option<Stall> {
        if connected.len() < self.majority() || !self.sees_votes() {
            return None;
        }
        let scope = Scope { servers: connected, after_term: 0, since };
        if let Some(stall) = self.leader_churn_stall(scope) {
            return Some(stall);
        }
        let Some((term, leader)) = self.leader_among(connected) else {
            return self.leaderless_stall(scope);
        };
        if let Some(stall) = leader.inactive_leader_stall(term) {
            return (self.elapsed_since(stall.since) >= MAX_PROGRESS_DELAY).then_some(stall);
        }
        let pending_wait = |server: &ServerId| {
            let (applied, applied_at) = self.servers[*server].last_applied?;
            let next_command = |leader: &Leader| {
                leader.accepted_commands.iter().copied().find(|(index, _)| *index > applied)
            };
            let (index, accepted_at) = next_command(leader)?;
            // The stall starts when the first leader accepted a command, because tests submit the
            // same command to one leader after another.
            let first_accepted_at =
                self.leaders.values().filter_map(next_command).map(|(_, time)| time).min()?;
            let [waiting_since, stalled_since] =
                [accepted_at, first_accepted_at].map(|time| since.max(applied_at).max(time));
            Some((waiting_since, index, stalled_since))
        };
        let (waiting_since, index, since) = connected.iter().filter_map(pending_wait).min()?;
        let is_waiting = |server: &ServerId| self.is_behind(*server, index);
        let waiting: Vec<ServerId> = connected.iter().copied().filter(is_waiting).collect();
        let cause = self.stuck_after_snapshot(&waiting);
        let cause = cause.or_else(|| self.explain_missing_step(term, leader, index, &waiting))?;
        (self.elapsed_since(waiting_since) >= MAX_PROGRESS_DELAY).then(|| Stall::new(since, cause))
    }

    /// Returns a stall if the servers of `scope` have had no leader for a long time, and the
    /// observed messages show why.
    fn leaderless_stall(&self, scope: Scope<'_>) -> Option<Stall> {
        let led_until = |leader: &Leader| {
            let follow_times =
                scope.servers.iter().map(|server| leader.sent_to[*server].followed_at);
            let last_sent_at =
                scope.servers.contains(&leader.server).then(|| leader.last_sent_at());
            follow_times.chain(last_sent_at).max()
        };
        let since = self.leaders.values().filter_map(led_until).fold(scope.since, Duration::max);
        let reason = self.explain_failed_elections(Scope { since, ..scope })?;
        let cause = match self.leaders.last_key_value() {
            Some((term, leader)) => reason.prefixed(format!(
                "server {} was the leader of term {term}. After that, ",
                leader.server
            )),
            None => reason,
        };
        (self.elapsed_since(since) >= MAX_LEADERLESS_TIME).then(|| Stall::new(since, cause))
    }

    /// Returns the latest leader, if it keeps sending heartbeats and has committed its whole log. A
    /// service that waits then does not wait for Raft's replication.
    pub fn idle_leader(&self) -> Option<ServerId> {
        let (server, term) = self.latest_winner().filter(|_| self.sees_votes_and_entries())?;
        let leader = &self.leaders[&term];
        let is_active = self.elapsed_since(leader.last_sent_at()) < MAX_PROGRESS_DELAY;
        (is_active && self.is_committed(leader.log.end.index)).then_some(server)
    }

    /// Returns whether `server` is known not to have applied `index`.
    fn is_behind(&self, server: ServerId, index: LogIndex) -> bool {
        self.servers[server].last_applied.is_some_and(|(applied, _)| applied < index)
    }

    /// Describes one of `servers` that has received requests but has not answered any for a long
    /// time. Returns `None` if there is no such server.
    pub(crate) fn explain_hanging_handler(&self, servers: &[ServerId]) -> Option<Explanation> {
        servers.iter().find_map(|server| {
            let (method, since) = self.servers[*server].unanswered_request?;
            let handler = match method {
                "RequestVote" => Part::Voting,
                "InstallSnapshot" => Part::InstallingSnapshots,
                _ => Part::StoringEntries,
            };
            (self.elapsed_since(since) > MAX_PROGRESS_DELAY).then(|| {
                Explanation::new(
                    format!(
                        "the {method} handler of server {server} has not returned for {:.1} s",
                        self.elapsed_since(since).as_secs_f64()
                    ),
                    Part::Locking
                        .advise("any lock that a thread holds while it waits, as for an RPC")
                        .or_at([handler]),
                )
            })
        })
    }

    /// Returns how much time has passed in the run since `time`.
    pub(crate) fn elapsed_since(&self, time: Duration) -> Duration {
        self.history.now.saturating_sub(time)
    }
}

//! Checks how many requests a leader sends to each peer while the cluster is idle.
//!
//! Too many AppendEntries requests cause a failure. Messages that cannot be decoded may or may not
//! be heartbeats. If only such messages exceed the limit, the check gives a warning and reports the
//! property as not observed.
//!
//! An idle period begins a short time after the last activity. Activity is a command, a fault, an
//! election, an entry that advances a follower's log, or a rejection that tells the leader more
//! about a follower's log. A cluster on an unreliable network is never idle, because lost messages
//! are resent.
//!
//! A leader may send a command before the call that submitted it has returned. Requests that are
//! sent during such a call are therefore not counted.

use std::collections::VecDeque;

use labkit::PropertyCheck;
use labrt::time::Duration;
use raft_api::{APPEND_ENTRIES, LogIndex, ServerId, Term};

use super::{Finding, Seconds, Severity, hidden_heartbeats_hint};
use crate::traffic::{Append, Request};

/// The name that reports use for the limit on the heartbeat rate.
pub(super) const PROPERTY: &str = "few heartbeats";

/// Time from the last activity until the cluster counts as idle. It covers several heartbeats, so
/// that all followers can learn about the last commit.
const SETTLE_TIME: Duration = Duration::from_millis(500);
/// Length of the sliding window in which requests are counted.
const WINDOW: Duration = Duration::from_secs(1);
/// Number of extra requests allowed per window on the real clock. A thread may wake up late for one
/// heartbeat and on time for the next, which puts the two closer together.
pub(super) const JITTER_ALLOWANCE: u32 = 2;

/// Counts the requests that the leader sends to each peer while the cluster is idle.
#[derive(Debug, Default)]
pub(super) struct HeartbeatCounter {
    max_per_second: u32,
    /// Maximum number of requests in one window. It is `max_per_second` plus any jitter allowance
    /// plus one, because a window can both begin and end with a request.
    max_per_window: usize,
    leader: Option<(ServerId, Term)>,
    /// The time at which the idle period starts or started. `None` on an unreliable network, where
    /// the cluster never counts as idle.
    idle_from: Option<Duration>,
    reliable: bool,
    peers: Vec<Peer>,
    checks: u64,
    /// Whether any AppendEntries reply could not be decoded. In that case, any request may be
    /// useful work instead of a heartbeat.
    has_unread_replies: bool,
    /// Explains why the heartbeat limit could not be checked, and how to make the messages
    /// decodable. `Some` once the limit has been exceeded only because of requests that may not be
    /// heartbeats.
    unobserved_reason: Option<String>,
}

/// The recent requests from the leader to one server, and the replication progress of that server.
#[derive(Clone, Debug, Default)]
struct Peer {
    /// The requests that the leader has sent to this peer within the last window of the idle
    /// period.
    recent_requests: VecDeque<IdleRequest>,
    /// The highest log index that this peer has acknowledged to the current leader.
    match_index: LogIndex,
    /// The lowest previous log index of the AppendEntries requests that this peer has rejected
    /// since the last fault or change of leader.
    lowest_rejected_index: Option<LogIndex>,
    /// Whether this peer has rejected the latest AppendEntries request that it handled.
    is_rejecting: bool,
}

/// A request that the leader has sent while the cluster was idle.
#[derive(Clone, Debug)]
struct IdleRequest {
    sent_at: Duration,
    /// The RPC method name, if the request may not be a heartbeat. This is the case if the checkers
    /// could not decode the request, or could not decode an earlier AppendEntries reply.
    undecoded_method: Option<Box<str>>,
}

impl HeartbeatCounter {
    /// Creates a counter for a cluster of `servers` servers. It allows `max_per_second` requests
    /// per second to each server, plus `jitter` extra requests per window.
    pub(super) fn new(servers: usize, max_per_second: u32, jitter: u32) -> Self {
        Self {
            max_per_second,
            max_per_window: (max_per_second + 1 + jitter) as usize,
            peers: vec![Peer::default(); servers],
            ..Self::default()
        }
    }

    pub(super) fn property_check(&self) -> PropertyCheck {
        if self.unobserved_reason.is_some() {
            return PropertyCheck::unless_hidden(
                PROPERTY,
                self.checks,
                self.unobserved_reason.clone(),
            );
        }
        let not_observed = (self.checks == 0)
            .then(|| "the cluster was never idle while it had a leader".to_owned());
        PropertyCheck::new(PROPERTY, self.checks, not_observed)
    }

    /// Records that the test has changed a server or the network. `reliable` specifies whether the
    /// network is reliable after the change.
    pub(super) fn on_fault(&mut self, now: Duration, reliable: bool) {
        self.reliable = reliable;
        self.forget_progress();
        self.on_activity(now);
    }

    /// Records that the cluster has work to do. Postpones the idle period and clears the counted
    /// requests.
    pub(super) fn on_activity(&mut self, now: Duration) {
        self.idle_from = self.reliable.then_some(now + SETTLE_TIME);
        self.peers.iter_mut().for_each(|peer| peer.recent_requests.clear());
    }

    /// Records that `server` is the leader of `term`. A leader of a newer term resets the counts.
    pub(super) fn on_leader_seen(&mut self, server: ServerId, term: Term, now: Duration) {
        let is_newer_term = self.leader.is_none_or(|(_, known_term)| known_term < term);
        if is_newer_term {
            self.leader = Some((server, term));
            self.forget_progress();
            self.on_activity(now);
        }
    }

    fn forget_progress(&mut self) {
        for peer in &mut self.peers {
            peer.match_index = 0;
            peer.lowest_rejected_index = None;
            peer.is_rejecting = false;
        }
    }

    /// Records that `follower` has replied to an AppendEntries request. Ignores late requests from
    /// an earlier leader, because they do not show the progress of the current leader.
    pub(super) fn on_append_handled(
        &mut self,
        follower: ServerId,
        append: &Append,
        success: bool,
        now: Duration,
    ) {
        if self.leader != Some((append.leader, append.term)) {
            return;
        }
        let peer = &mut self.peers[follower];
        peer.is_rejecting = !success;
        let is_progress = if success {
            let last = append.last().index;
            let is_progress = last > peer.match_index;
            peer.match_index = peer.match_index.max(last);
            is_progress
        } else {
            let prev = append.prev.index;
            let is_progress = peer.lowest_rejected_index.is_none_or(|lowest| prev < lowest);
            peer.lowest_rejected_index =
                Some(peer.lowest_rejected_index.map_or(prev, |lowest| lowest.min(prev)));
            is_progress
        };
        if is_progress {
            self.on_activity(now);
        }
    }

    /// Records that an AppendEntries reply could not be decoded.
    pub(super) fn on_undecoded_reply(&mut self) {
        self.has_unread_replies = true;
    }

    /// Records a request to a connected server. Returns a finding if the request exceeds the rate
    /// limit for an idle leader.
    pub(super) fn on_request_sent(
        &mut self,
        from: ServerId,
        to: ServerId,
        request: &Request<'_>,
        now: Duration,
    ) -> Option<Finding> {
        let is_idle = self.idle_from.is_some_and(|idle_from| now >= idle_from);
        let (leader, _) = self.leader.filter(|(leader, _)| is_idle && *leader == from)?;
        self.checks += 1;
        let requests = &mut self.peers[to].recent_requests;
        while requests.front().is_some_and(|first| now > first.sent_at + WINDOW) {
            requests.pop_front();
        }
        let undecoded_method = match request {
            Request::Other(method) => Some((*method).into()),
            _ => self.has_unread_replies.then(|| APPEND_ENTRIES.into()),
        };
        requests.push_back(IdleRequest { sent_at: now, undecoded_method });
        let first = requests.front().filter(|_| requests.len() > self.max_per_window)?.sent_at;
        std::hint::cold_path();
        let expected = format!("expected at most {} requests per second", self.max_per_second);
        let read = requests.iter().filter(|request| request.undecoded_method.is_none()).count();
        if read <= self.max_per_window {
            let method = requests.iter().find_map(|request| request.undecoded_method.as_deref())?;
            self.unobserved_reason.get_or_insert_with(|| hidden_heartbeats_hint(method));
            let message = format!(
                "{expected} from the leader to each follower while the cluster is idle. The leader \
                 exceeds this limit if its `{method}` RPCs are counted. The test cannot decode \
                 these RPCs, so it cannot tell whether they are heartbeats"
            );
            return Some(Finding::failed_check(Severity::Warning, None, message));
        }
        let advice = if self.peers[to].is_rejecting {
            "The server refuses these requests. Check why the leader cannot repair the server's log"
        } else {
            "Send heartbeats less often"
        };
        let message = format!(
            "{expected} from leader {leader} to server {to} while the cluster is idle, but the \
             leader sent {read} requests in {} (from {} to {}). {advice}",
            Seconds(now.saturating_sub(first)),
            Seconds(first),
            Seconds(now),
        );
        Some(Finding::failed_check(Severity::Failure, Some(PROPERTY), message))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::traffic::Position;

    const START: Duration = Duration::from_secs(3);

    /// Returns a counter for three servers, of which server 1 is the leader of term 2.
    fn counter_with_leader() -> HeartbeatCounter {
        let mut heartbeats = HeartbeatCounter::new(3, 10, 0);
        heartbeats.on_fault(START, true);
        heartbeats.on_leader_seen(1, 2, START);
        heartbeats
    }

    fn send_heartbeat(
        heartbeats: &mut HeartbeatCounter,
        from: usize,
        to: usize,
        now: Duration,
    ) -> Option<String> {
        let prev = Position::default();
        let append = Append {
            term: 2,
            leader: from,
            prev,
            entries: Vec::new(),
            commit: 0,
            placement: raft_checkers::Placement::Defined,
        };
        heartbeats
            .on_request_sent(from, to, &Request::Append(append), now)
            .map(|finding| finding.message)
    }

    /// Sends a heartbeat every `interval_ms` milliseconds for three seconds, and calls
    /// `before_send` before each heartbeat. Returns the message of the first violation, if any.
    fn send_periodically(
        heartbeats: &mut HeartbeatCounter,
        interval_ms: u64,
        mut before_send: impl FnMut(&mut HeartbeatCounter, Duration),
    ) -> Option<String> {
        (0..3000).step_by(interval_ms as usize).find_map(|ms| {
            let now = START + Duration::from_millis(ms);
            before_send(heartbeats, now);
            send_heartbeat(heartbeats, 1, 0, now)
        })
    }

    #[test]
    fn heartbeat_limit_allows_ten_per_second_but_not_twelve() {
        assert_eq!(send_periodically(&mut counter_with_leader(), 100, |_, _| {}), None);
        assert_eq!(
            send_periodically(&mut counter_with_leader(), 80, |_, _| {}).unwrap(),
            "expected at most 10 requests per second from leader 1 to server 0 while the cluster \
             is idle, but the leader sent 12 requests in 0.880 s (from 3.560 s to 4.440 s). Send \
             heartbeats less often"
        );
    }

    #[test]
    fn heartbeat_limit_tolerates_jitter_on_the_real_clock() {
        let jittery = || HeartbeatCounter { max_per_window: 13, ..counter_with_leader() };
        assert_eq!(send_periodically(&mut jittery(), 80, |_, _| {}), None);
        assert!(send_periodically(&mut jittery(), 50, |_, _| {}).is_some());
    }

    #[test]
    fn heartbeat_limit_counts_only_leader_requests_per_follower() {
        let mut heartbeats = counter_with_leader();
        assert_eq!(
            send_periodically(&mut heartbeats, 100, |counter, now| {
                assert_eq!(send_heartbeat(counter, 1, 2, now), None);
                for _ in 0..10 {
                    assert_eq!(send_heartbeat(counter, 2, 0, now), None);
                }
            }),
            None
        );
    }

    #[test]
    fn heartbeat_limit_is_suspended_by_commands_faults_and_elections() {
        let command = |counter: &mut HeartbeatCounter, now| counter.on_activity(now);
        assert_eq!(send_periodically(&mut counter_with_leader(), 10, command), None);
        let unreliable = |counter: &mut HeartbeatCounter, _| counter.on_fault(START, false);
        assert_eq!(send_periodically(&mut counter_with_leader(), 10, unreliable), None);
        let election = |counter: &mut HeartbeatCounter, now: Duration| {
            counter.on_leader_seen(1, now.as_millis() as u64, now);
        };
        assert_eq!(send_periodically(&mut counter_with_leader(), 10, election), None);
    }

    fn append(prev: LogIndex) -> Append {
        let prev = Position { index: prev, term: 1 };
        Append {
            term: 2,
            leader: 1,
            prev,
            entries: Vec::new(),
            commit: 0,
            placement: raft_checkers::Placement::Defined,
        }
    }

    #[test]
    fn heartbeat_limit_does_not_blame_the_heartbeat_rate_for_refused_requests() {
        let refuse = |counter: &mut HeartbeatCounter, now| {
            counter.on_append_handled(0, &append(5), false, now);
        };
        let message = send_periodically(&mut counter_with_leader(), 10, refuse).unwrap();
        assert!(message.ends_with("why the leader cannot repair the server's log"), "{message}");
    }

    #[test]
    fn heartbeat_limit_is_suspended_only_while_a_follower_makes_progress() {
        let mut index = 0;
        let further = |counter: &mut HeartbeatCounter, now| {
            index += 1;
            counter.on_append_handled(0, &append(index), true, now);
        };
        assert_eq!(send_periodically(&mut counter_with_leader(), 10, further), None);
        let mut index = 1_000;
        let back = |counter: &mut HeartbeatCounter, now| {
            index -= 1;
            counter.on_append_handled(0, &append(index), false, now);
        };
        assert_eq!(send_periodically(&mut counter_with_leader(), 10, back), None);

        let mut index = 1_000;
        let mut late = counter_with_leader();
        late.on_append_handled(0, &Append { term: 1, leader: 2, ..append(3) }, false, START);
        let back = |counter: &mut HeartbeatCounter, now| {
            index -= 1;
            counter.on_append_handled(0, &append(index), false, now);
        };
        assert_eq!(
            send_periodically(&mut late, 10, back),
            None,
            "whatever an earlier leader was refused"
        );

        for success in [false, true] {
            let again = |counter: &mut HeartbeatCounter, now| {
                counter.on_append_handled(0, &append(7), success, now);
            };
            assert!(send_periodically(&mut counter_with_leader(), 10, again).is_some());
        }
    }
}

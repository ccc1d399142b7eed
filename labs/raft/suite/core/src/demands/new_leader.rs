//! Measures how long a connected majority of the servers needs to elect a new leader.
//!
//! The time is measured only while the network is reliable and the same majority of servers is
//! running and connected. The timer starts at the beginning of such a period, or when a server
//! starts a later term although there was a leader. The timer stops when a connected follower
//! replies to an AppendEntries of the latest term with that same term.
//!
//! Messages that cannot be decoded may be heartbeats. After such a message, the timer also stops
//! when a server claims leadership. A missed deadline is then reported as not observed instead of
//! as a failure.

use labkit::PropertyCheck;
use labrt::time::Duration;
use raft_api::{ServerId, Term};

use super::connectivity::Connectivity;
use super::{Seconds, hidden_heartbeats_hint};
use crate::name_servers;
use crate::traffic::{Reply, Request};

/// The name that reports use for the deadline to elect a new leader.
pub(super) const PROPERTY: &str = "new leader in time";

/// Measures how long a connected majority of the servers has no leader.
#[derive(Debug, Default)]
pub(super) struct NewLeaderTimer {
    timeout: Duration,
    /// The time since which the connected servers have had no leader. `None` while they have a
    /// leader or cannot elect a leader.
    leaderless_since: Option<Duration>,
    /// The highest term in any handled RequestVote or AppendEntries request, or in its reply.
    latest_term: Term,
    /// The method name of the latest RPC that could not be decoded, and the time at which it was
    /// handled.
    last_undecoded_rpc: Option<(String, Duration)>,
    /// The message for a missed deadline if undecodable RPCs may have hidden a leader. It also
    /// explains how to make these RPCs decodable.
    unobserved_reason: Option<String>,
    checks: u64,
}

impl NewLeaderTimer {
    pub(super) fn new(timeout: Duration) -> Self {
        Self { timeout, ..Self::default() }
    }

    pub(super) fn property_check(&self) -> PropertyCheck {
        match &self.unobserved_reason {
            None if self.checks == 0 => PropertyCheck::new(
                PROPERTY,
                0,
                Some(
                    "a connected majority of the servers never had to elect a new leader"
                        .to_owned(),
                ),
            ),
            unobserved_reason => {
                PropertyCheck::unless_hidden(PROPERTY, self.checks, unobserved_reason.clone())
            }
        }
    }

    /// Returns the method name of an undecodable RPC that was handled since the servers lost their
    /// leader, if there is such an RPC.
    fn undecoded_while_leaderless(&self) -> Option<&str> {
        let (method, handled_at) = self.last_undecoded_rpc.as_ref()?;
        (*handled_at >= self.leaderless_since?).then_some(method)
    }

    /// Records that `server` claims to be the leader of `term`. The claim stops the timer only if
    /// an undecodable RPC may have hidden the leader's heartbeats.
    pub(super) fn on_leader_seen(
        &mut self,
        server: ServerId,
        term: Term,
        connectivity: &Connectivity,
    ) {
        if self.undecoded_while_leaderless().is_some()
            && term >= self.latest_term
            && connectivity.is_up(server)
        {
            self.leaderless_since = None;
            self.checks += 1;
        }
    }

    /// Restarts the timer after a change of the available servers or of the network's reliability.
    /// Stops the timer if the servers cannot elect a leader.
    pub(super) fn on_connectivity_change(&mut self, connectivity: &Connectivity) {
        self.leaderless_since = connectivity.can_elect().then(|| connectivity.changed_at());
    }

    /// Records that `receiver` has replied to `request`.
    pub(super) fn on_handler_end(
        &mut self,
        receiver: ServerId,
        request: &Request<'_>,
        reply: &Reply,
        connectivity: &Connectivity,
        now: Duration,
    ) {
        match (request, reply) {
            (Request::Vote(vote), Reply::Vote(reply)) => {
                self.on_term_seen(vote.term.max(reply.term), connectivity, now);
            }
            (Request::Append(append), Reply::Append(reply)) => {
                self.on_term_seen(append.term.max(reply.term), connectivity, now);
                let accepts_leader = reply.term == append.term && append.leader != receiver;
                if accepts_leader
                    && append.term == self.latest_term
                    && connectivity.is_up(append.leader)
                    && connectivity.is_up(receiver)
                    && self.leaderless_since.take().is_some()
                {
                    self.checks += 1;
                }
            }
            (Request::Other(_) | Request::Append(_), Reply::Other) => {
                self.last_undecoded_rpc = Some((request.method().to_owned(), now));
            }
            _ => {}
        }
    }

    fn on_term_seen(&mut self, term: Term, connectivity: &Connectivity, now: Duration) {
        if term > self.latest_term {
            self.latest_term = term;
            if self.leaderless_since.is_none() && connectivity.can_elect() {
                self.leaderless_since = Some(now);
            }
        }
    }

    /// Returns an error message if the deadline for electing a new leader has passed. If an
    /// undecodable RPC may have hidden a leader, marks the property as not observed and returns
    /// `None` instead.
    pub(super) fn check_deadline(
        &mut self,
        connectivity: &Connectivity,
        now: Duration,
    ) -> Option<String> {
        let since = self.leaderless_since.filter(|since| now > *since + self.timeout)?;
        std::hint::cold_path();
        if let Some(method) = self.undecoded_while_leaderless() {
            self.unobserved_reason = Some(hidden_heartbeats_hint(method));
            self.leaderless_since = None;
            return None;
        }
        Some(format!(
            "expected a new leader within {} s, but {} have had no leader since {} on a reliable \
             network",
            self.timeout.as_secs_f64(),
            name_servers(&connectivity.available_servers()),
            Seconds(since),
        ))
    }
}

#[cfg(test)]
mod tests {
    use raft_checkers::{AppendEntriesReply, RequestVoteArgs, RequestVoteReply};

    use super::*;
    use crate::traffic::{Append, Position};

    const MS: Duration = Duration::from_millis(1);

    struct Fixture {
        connectivity: Connectivity,
        timer: NewLeaderTimer,
        now: Duration,
    }

    impl Fixture {
        /// Creates a fixture with three servers that have been running and connected on a reliable
        /// network since time 0.
        fn new() -> Self {
            let mut fixture = Self {
                connectivity: Connectivity::new(3, true, Duration::ZERO),
                timer: NewLeaderTimer::new(Duration::from_secs(5)),
                now: Duration::ZERO,
            };
            for server in 0..3 {
                fixture.change(|connectivity| connectivity.set_running(server, true));
                fixture.change(|connectivity| connectivity.set_connected(server, true));
            }
            fixture
        }

        fn change(&mut self, change: impl FnOnce(&mut Connectivity)) {
            if self.connectivity.update(self.now, change) {
                self.timer.on_connectivity_change(&self.connectivity);
            }
        }

        /// Advances the time by `ms` milliseconds. Returns an error message if the deadline for a
        /// new leader has passed.
        fn advance(&mut self, ms: u32) -> Option<String> {
            self.now += MS * ms;
            self.timer.check_deadline(&self.connectivity, self.now)
        }

        fn append(&mut self, leader: ServerId, receiver: ServerId, term: Term, reply_term: Term) {
            let prev = Position::default();
            let append = Append {
                term,
                leader,
                prev,
                entries: Vec::new(),
                commit: 0,
                placement: raft_checkers::Placement::Defined,
            };
            let reply = AppendEntriesReply { term: reply_term, success: true, next_index: 1 };
            let (request, reply) = (Request::Append(append), Reply::Append(reply));
            self.timer.on_handler_end(receiver, &request, &reply, &self.connectivity, self.now);
        }

        fn vote(&mut self, candidate_id: ServerId, receiver: ServerId, term: Term) {
            let args = RequestVoteArgs { term, candidate_id, last_log_index: 0, last_log_term: 0 };
            let reply = Reply::Vote(RequestVoteReply { term, vote_granted: true });
            self.timer.on_handler_end(
                receiver,
                &Request::Vote(args),
                &reply,
                &self.connectivity,
                self.now,
            );
        }
    }

    #[test]
    fn cluster_without_a_leader_is_reported_after_five_seconds() {
        let mut fixture = Fixture::new();
        assert_eq!(fixture.advance(4_999), None);
        fixture.vote(0, 1, 4);
        assert_eq!(
            fixture.advance(2).unwrap(),
            "expected a new leader within 5 s, but servers 0, 1 and 2 have had no leader since \
             0.000 s on a reliable network"
        );
    }

    #[test]
    fn election_deadline_applies_only_while_the_latest_term_has_no_leader() {
        let mut fixture = Fixture::new();
        fixture.append(0, 1, 3, 3);
        assert_eq!(fixture.advance(20_000), None);
        fixture.vote(2, 1, 4);
        fixture.append(0, 1, 3, 4);
        assert_eq!(fixture.advance(5_000), None);
        let message = fixture.advance(1).expect("nobody leads term 4");
        assert!(message.contains("no leader since 20.000 s"), "{message}");
        fixture.append(2, 1, 4, 4);
        assert_eq!(fixture.advance(20_000), None);
        assert_eq!(fixture.timer.property_check().checks, 2);
    }

    #[test]
    fn election_deadline_restarts_when_connectivity_changes() {
        let mut fixture = Fixture::new();
        fixture.append(0, 1, 1, 1);
        fixture.advance(1_000);
        fixture.change(|connectivity| connectivity.set_connected(0, false));
        fixture.append(0, 1, 1, 1);
        assert_eq!(fixture.advance(5_000), None, "an old leader that is gone does not count");
        assert!(fixture.advance(1).is_some());
        fixture.change(|connectivity| connectivity.set_connected(1, false));
        assert_eq!(fixture.advance(20_000), None, "one of three is no majority");
        fixture.change(|connectivity| connectivity.set_connected(0, true));
        fixture.advance(4_000);
        fixture.change(|connectivity| connectivity.set_reliable(false));
        assert_eq!(fixture.advance(20_000), None, "the network may be why");
        fixture.change(|connectivity| connectivity.set_reliable(true));
        assert_eq!(fixture.advance(5_000), None);
        assert!(fixture.advance(1).is_some());
        fixture.append(2, 0, 1, 1);
        fixture.change(|connectivity| connectivity.set_reliable(true));
        assert_eq!(fixture.advance(20_000), None, "nothing has changed");
    }

    #[test]
    fn election_deadline_is_not_checked_for_raft_with_a_custom_heartbeat_rpc() {
        let mut fixture = Fixture::new();
        let request = Request::Other("Raft.Beat");
        fixture.timer.on_handler_end(
            1,
            &request,
            &Reply::Other,
            &fixture.connectivity,
            fixture.now,
        );
        assert_eq!(fixture.advance(20_000), None);
        let check = fixture.timer.property_check();
        assert!(check.avoidable && check.not_observed.unwrap().contains("Raft.Beat"));
    }

    #[test]
    fn unknown_rpc_suspends_the_election_deadline_only_temporarily() {
        let mut fixture = Fixture::new();
        let request = Request::Other("Raft.Hello");
        fixture.timer.on_handler_end(
            1,
            &request,
            &Reply::Other,
            &fixture.connectivity,
            fixture.now,
        );
        fixture.timer.on_leader_seen(0, 1, &fixture.connectivity);
        assert_eq!(fixture.advance(20_000), None);
        fixture.vote(2, 1, 4);
        fixture.timer.on_leader_seen(2, 4, &fixture.connectivity);
        assert!(fixture.advance(5_001).is_some());
    }
}

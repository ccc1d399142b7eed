//! Checks a course's requirements for a Raft other than correctness, such as time limits. These
//! requirements are called demands.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`values`] | defines the demands of each course |
//! | `connectivity` | tracks which servers are running and connected, and since when |
//! | `pending_calls` | detects calls into the submission that block or wait for an RPC |
//! | `heartbeats` | limits the rate of requests from an idle leader |
//! | `repeated_entries` | detects a leader that keeps resending acknowledged entries |
//! | `new_leader` | measures how long a connected majority needs to elect a leader |
//! | `first_message` | checks that an election winner sends its first message immediately |
//!
//! These modules do not read the clock. They receive events together with their timestamps. The
//! checks add no scheduling points, so enabling them does not change the run.

mod connectivity;
mod first_message;
mod heartbeats;
mod new_leader;
mod pending_calls;
mod repeated_entries;
pub mod values;

use std::fmt;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labkit::cluster::Incarnation;
use labkit::{Context, Failure, FailureKind, PropertyCheck};
use labrt::time::Duration;
use labrt::{thread, world};
use protocol::hint::Explanation;
use raft_api::{APPEND_ENTRIES, LogIndex, ServerId, Started, Term};

use super::leader::reason_suffix;
use super::safety::Safety;
use super::traffic::{Reply, Request};

use connectivity::Connectivity;
use first_message::FirstMessageTimer;
use heartbeats::HeartbeatCounter;
use new_leader::NewLeaderTimer;
pub(super) use pending_calls::STATE_METHOD;
use pending_calls::{LateCall, PendingCalls};
use repeated_entries::RepeatDetector;
pub use values::{Demands, Severity};

/// Checks that one cluster meets the timing and efficiency requirements of a course.
#[derive(Debug)]
pub(super) struct DemandChecker {
    ctx: Context,
    /// The safety checkers, which provide details about elections for failure messages.
    safety: Arc<Safety>,
    demands: Demands,
    state: Lock<DemandState>,
}

/// The mutable state of all checks of course requirements. An optional check is `None` if the
/// course does not require it.
#[derive(Debug)]
struct DemandState {
    connectivity: Connectivity,
    calls: PendingCalls,
    repeats: RepeatDetector,
    heartbeats: Option<HeartbeatCounter>,
    new_leader: Option<NewLeaderTimer>,
    first_message: Option<FirstMessageTimer>,
}

/// A detected violation of a course requirement.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Finding {
    severity: Severity,
    kind: FailureKind,
    /// The name under which reports list the violated property. `None` if reports do not list the
    /// requirement as a property.
    property: Option<&'static str>,
    message: String,
}

impl DemandChecker {
    /// Creates a checker for a cluster of `servers` servers that has not started yet. `reliable`
    /// specifies whether the network is initially reliable.
    pub(super) fn new(
        ctx: &Context,
        safety: &Arc<Safety>,
        demands: Demands,
        servers: usize,
        reliable: bool,
    ) -> Self {
        let now = world::elapsed();
        let jitter = match world::clock() {
            labrt::Clock::Sim => 0,
            labrt::Clock::Real => heartbeats::JITTER_ALLOWANCE,
        };
        let state = DemandState {
            connectivity: Connectivity::new(servers, reliable, now),
            calls: PendingCalls::default(),
            repeats: RepeatDetector::new(servers),
            heartbeats: demands
                .requests_per_s
                .map(|per_s| HeartbeatCounter::new(servers, per_s, jitter)),
            new_leader: demands.leader_within.map(NewLeaderTimer::new),
            first_message: demands
                .first_message_within
                .map(|timeout| FirstMessageTimer::new(servers, timeout)),
        };
        Self { ctx: ctx.clone(), safety: Arc::clone(safety), demands, state: Lock::new(state) }
    }

    /// Returns the current status of two checks: the heartbeat rate and the election deadline. Each
    /// status says how often the property was checked, or why it could not be observed.
    pub(super) fn property_checks(&self) -> Vec<PropertyCheck> {
        let Some(state) = self.state.try_lock() else {
            return Vec::new();
        };
        let heartbeats = state.heartbeats.as_ref().map(HeartbeatCounter::property_check);
        heartbeats
            .into_iter()
            .chain(state.new_leader.as_ref().map(NewLeaderTimer::property_check))
            .collect()
    }

    pub(super) fn on_start(&self, incarnation: Incarnation) {
        self.record_event(|state, now| {
            state.update_connectivity(now, |connectivity| {
                connectivity.set_running(incarnation.server, true);
            });
        });
    }

    pub(super) fn on_crash(&self, incarnation: Incarnation) {
        self.record_event(|state, now| {
            state.update_connectivity(now, |connectivity| {
                connectivity.set_running(incarnation.server, false);
            });
        });
    }

    pub(super) fn on_connection_change(&self, server: ServerId, connected: bool) {
        self.record_event(|state, now| {
            state.update_connectivity(now, |connectivity| {
                connectivity.set_connected(server, connected);
            });
        });
    }

    pub(super) fn on_reliability_change(&self, reliable: bool) {
        self.record_event(|state, now| {
            state.update_connectivity(now, |connectivity| connectivity.set_reliable(reliable));
        });
    }

    pub(super) fn on_reordering_change(&self, reordering: bool) {
        self.record_event(|state, now| {
            state.update_connectivity(now, |connectivity| connectivity.set_reordering(reordering));
        });
    }

    /// Records that the current thread is about to call a method of `server` that must return
    /// immediately.
    pub(super) fn on_call_start(&self, server: ServerId, method_name: &'static str) {
        self.record_event(|state, now| {
            state.calls.on_call_start(thread::ordinal(), server, method_name, now);
        });
    }

    /// Records that the current thread's call into the submission has returned. Returns whether the
    /// call was already reported as too slow.
    pub(super) fn on_call_return(&self) -> bool {
        self.state.lock().calls.on_call_return(thread::ordinal())
    }

    pub(super) fn on_request_sent(&self, from: Incarnation, to: ServerId, request: &Request<'_>) {
        self.check_event(|state, now| {
            if state.calls.may_cause_work() {
                state.calls.on_request_sent(calling_thread_id(), from.server, to, request, now);
            }
            state.on_request_sent(from.server, to, request, now)
        });
    }

    /// Records that the RPC of the current thread has finished. Reports a violation if a call that
    /// must return immediately has waited for this RPC.
    ///
    /// A one-way message finishes immediately and has no reply. On the real clock, only a reply
    /// proves that the sender has waited.
    pub(super) fn on_request_end(&self, has_reply: bool) {
        self.check_event(|state, now| {
            let has_waited =
                |since| has_reply || world::clock() == labrt::Clock::Sim && now > since;
            match state.calls.on_request_end(calling_thread_id(), has_waited) {
                Some(message) => Err(Finding::failed_check(self.demands.at_once, None, message)),
                None => Ok(()),
            }
        });
    }

    /// Records that the leader of `term` has received an AppendEntries reply from `follower`.
    /// `last` is the last index that the follower acknowledged, or `None` if it rejected the
    /// request.
    pub(super) fn on_append_reply(
        &self,
        to: Incarnation,
        follower: ServerId,
        term: Term,
        last: Option<LogIndex>,
    ) {
        self.record_event(|state, _| {
            state.repeats.on_append_reply(to.server, follower, term, last);
        });
    }

    pub(super) fn on_handler_end(
        &self,
        receiver: Incarnation,
        request: &Request<'_>,
        reply: &Reply,
    ) {
        self.record_event(|state, now| state.on_handler_end(receiver.server, request, reply, now));
    }

    pub(super) fn on_state(&self, incarnation: Incarnation, term: Term, is_leader: bool) {
        self.record_event(|state, now| {
            if is_leader {
                state.on_leader_seen(incarnation.server, term, now);
            }
        });
    }

    pub(super) fn on_accepted(&self, incarnation: Incarnation, started: Started) {
        self.record_event(|state, now| {
            state.on_leader_seen(incarnation.server, started.term, now);
            state.on_activity(now);
        });
    }

    pub(super) fn on_applied(&self) {
        self.record_event(DemandState::on_activity);
    }

    /// Records an event that cannot itself violate a requirement. `update` receives the state and
    /// the current time.
    fn record_event(&self, update: impl FnOnce(&mut DemandState, Duration)) {
        self.check_event(|state, now| {
            update(state, now);
            Ok(())
        });
    }

    /// Checks for missed deadlines, and then calls `update` to record and check an event. Reports
    /// the violations that either step finds.
    fn check_event(&self, update: impl FnOnce(&mut DemandState, Duration) -> Result<(), Finding>) {
        let results = {
            let mut state = self.state.lock();
            // Read the clock while holding the lock, so that events are processed in the order of
            // their timestamps.
            let now = world::elapsed();
            let deadline_result = state.check_deadlines(&self.ctx, self.demands.at_once, now);
            // Record the event even if a deadline was missed, because a missed deadline may be only
            // a warning, and the run then continues.
            [deadline_result, update(&mut state, now)]
        };
        if results.iter().any(Result::is_err) {
            self.report_findings(results);
        }
    }

    #[cold]
    #[inline(never)]
    fn report_findings(&self, results: [Result<(), Finding>; 2]) {
        for finding in results.into_iter().filter_map(Result::err) {
            let reason = match finding.property {
                Some(new_leader::PROPERTY) => self.safety.describe_failed_elections(),
                Some(heartbeats::PROPERTY) => self.safety.describe_ignored_term(),
                _ => None,
            };
            finding.report(&self.ctx, reason);
        }
    }
}

/// Returns a message that explains why heartbeats could not be checked, and how to fix this.
/// `method` is the RPC method whose messages could not be decoded.
fn hidden_heartbeats_hint(method: &str) -> String {
    format!(
        "the test cannot decode the `{method}` messages, which may be heartbeats. While the \
         cluster is idle, send only `{APPEND_ENTRIES}`, with the fields that the lab's API defines"
    )
}

/// Returns the ID of the thread that is responsible for the current request. If the current thread
/// works on behalf of another thread (`thread::works_for`), this is the ID of that other thread.
/// Otherwise it is the ID of the current thread.
fn calling_thread_id() -> u32 {
    thread::works_for().unwrap_or_else(thread::ordinal)
}

impl DemandState {
    /// Applies a change that the test has made to the servers or the network, and notifies the
    /// checks that depend on connectivity.
    fn update_connectivity(&mut self, now: Duration, change: impl FnOnce(&mut Connectivity)) {
        let changed = self.connectivity.update(now, change);
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.on_fault(now, self.connectivity.is_reliable());
        }
        if let Some(timer) = self.new_leader.as_mut().filter(|_| changed) {
            timer.on_connectivity_change(&self.connectivity);
        }
        if let Some(timer) = self.first_message.as_mut().filter(|_| changed) {
            timer.on_connectivity_change();
        }
    }

    /// Records that the cluster is not idle, because a server has to send something other than a
    /// heartbeat.
    fn on_activity(&mut self, now: Duration) {
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.on_activity(now);
        }
    }

    /// Records that `server` has been observed as the leader of `term`.
    fn on_leader_seen(&mut self, server: ServerId, term: Term, now: Duration) {
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.on_leader_seen(server, term, now);
        }
        if let Some(timer) = &mut self.new_leader {
            timer.on_leader_seen(server, term, &self.connectivity);
        }
    }

    fn on_request_sent(
        &mut self,
        from: ServerId,
        to: ServerId,
        request: &Request<'_>,
        now: Duration,
    ) -> Result<(), Finding> {
        match request {
            Request::Vote(_) => self.on_activity(now),
            Request::PreVote => {}
            Request::Append(_) | Request::Install(_) | Request::Other(_) => {
                if let Some(timer) = &mut self.first_message {
                    timer.on_message_sent(from);
                }
            }
        }
        if let Some(heartbeats) = &mut self.heartbeats
            && self.connectivity.can_reach(from, to)
            && !self.calls.may_cause_work()
            && let Some(finding) = heartbeats.on_request_sent(from, to, request, now)
        {
            return Err(finding);
        }
        match request {
            // A leader repeats entries if the thread that handles the acknowledgement is stalled.
            Request::Append(append) if !labrt::stall::is_possible() => {
                self.repeats.on_append_sent(from, to, append).map_or(Ok(()), |message| {
                    Err(Finding::failed_check(Severity::Warning, None, message))
                })
            }
            _ => Ok(()),
        }
    }

    fn on_handler_end(
        &mut self,
        receiver: ServerId,
        request: &Request<'_>,
        reply: &Reply,
        now: Duration,
    ) {
        if let Some(timer) = &mut self.new_leader {
            timer.on_handler_end(receiver, request, reply, &self.connectivity, now);
        }
        if let Some(timer) = &mut self.first_message {
            timer.on_handler_end(receiver, request, reply, &self.connectivity, now);
        }
        match (&mut self.heartbeats, request, reply) {
            (Some(heartbeats), Request::Append(append), Reply::Append(reply)) => {
                if reply.term == append.term && append.leader != receiver {
                    heartbeats.on_leader_seen(append.leader, append.term, now);
                }
                heartbeats.on_append_handled(receiver, append, reply.success, now);
            }
            (Some(heartbeats), Request::Append(_), Reply::Other) => heartbeats.on_undecoded_reply(),
            _ => {}
        }
    }

    /// Checks three deadlines: for a call into the submission to return, for an election winner to
    /// send its first message, and for the cluster to elect a leader.
    ///
    /// There is no timer for these deadlines. This check runs on every event, which is often enough
    /// because the test polls its servers frequently.
    fn check_deadlines(
        &mut self,
        ctx: &Context,
        slow_call_severity: Severity,
        now: Duration,
    ) -> Result<(), Finding> {
        if let Some(LateCall {
            message,
            is_hung: hangs_forever,
            is_state_query: is_query,
            awaits_reply,
        }) = self.calls.find_late_call(now)
        {
            let severity = match (hangs_forever, is_query) {
                (true, _) => Severity::Failure,
                (false, true) => Severity::Warning,
                (false, false) => slow_call_severity,
            };
            let kind = if awaits_reply { FailureKind::Check } else { FailureKind::Liveness };
            return Err(Finding { severity, kind, property: None, message });
        }
        if let Some(warning) =
            self.first_message.as_mut().and_then(|timer| timer.check_deadline(now))
        {
            ctx.warn(warning);
        }
        match self
            .new_leader
            .as_mut()
            .and_then(|timer| timer.check_deadline(&self.connectivity, now))
        {
            None => Ok(()),
            Some(message) => Err(Finding {
                severity: Severity::Failure,
                kind: FailureKind::Liveness,
                property: Some(new_leader::PROPERTY),
                message,
            }),
        }
    }
}

impl Finding {
    #[cold]
    fn failed_check(severity: Severity, property: Option<&'static str>, message: String) -> Self {
        Self { severity, kind: FailureKind::Check, property, message }
    }

    fn report(self, ctx: &Context, reason: Option<Explanation>) {
        let Self { severity, kind, property, message } = self;
        let message = reason_suffix(reason).prefixed(message);
        match severity {
            Severity::Warning if kind == FailureKind::Liveness => ctx.warn_overdue(message),
            Severity::Warning => ctx.warn(message.to_string()),
            Severity::Failure => {
                let failure = match kind {
                    FailureKind::Liveness => ctx.overdue(message),
                    _ => ctx.failure(message),
                };
                ctx.fail(Failure { kind, property: property.map(Into::into), ..failure })
            }
        }
    }
}

/// Displays a timestamp or a duration in seconds, such as "3.250 s".
struct Seconds(Duration);

impl fmt::Display for Seconds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.0.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::traffic::{Append, Position};

    const MS: Duration = Duration::from_millis(1);

    /// A test fixture with three servers and the CS350 heartbeat limit. Server 0 has been the
    /// leader of term 1 for one second.
    struct Fixture {
        state: DemandState,
        now: Duration,
    }

    impl Fixture {
        fn new() -> Self {
            let mut connectivity = Connectivity::new(3, true, Duration::ZERO);
            for server in 0..3 {
                connectivity.set_running(server, true);
                connectivity.set_connected(server, true);
            }
            let mut heartbeats = HeartbeatCounter::new(3, 10, 0);
            heartbeats.on_fault(Duration::ZERO, true);
            heartbeats.on_leader_seen(0, 1, Duration::ZERO);
            let state = DemandState {
                connectivity,
                calls: PendingCalls::default(),
                repeats: RepeatDetector::new(3),
                heartbeats: Some(heartbeats),
                new_leader: None,
                first_message: None,
            };
            Self { state, now: MS * 1_000 }
        }

        /// Advances the time by `ms` milliseconds, and then sends a heartbeat from the leader to
        /// server 1.
        fn send_heartbeat(&mut self, ms: u32) -> Result<(), Finding> {
            self.now += MS * ms;
            let append = Append {
                placement: raft_checkers::Placement::Defined,
                term: 1,
                leader: 0,
                prev: Position::default(),
                entries: Vec::new(),
                commit: 0,
            };
            self.state.on_request_sent(0, 1, &Request::Append(append), self.now)
        }

        /// Sends the maximum number of heartbeats that is allowed within one second, 95 ms apart.
        fn send_max_heartbeats(&mut self) {
            for _ in 0..11 {
                self.send_heartbeat(95).expect("eleven messages in a second are fine");
            }
        }
    }

    #[test]
    fn first_heartbeat_over_the_limit_is_reported() {
        let mut fixture = Fixture::new();
        fixture.send_max_heartbeats();
        let finding = fixture.send_heartbeat(1).expect_err("it is the twelfth");
        assert!(finding.message.contains("sent 12 requests in 0.951 s"), "{}", finding.message);
    }

    /// A leader may send a new entry before `start` returns. The checker only learns about the
    /// entry when `start` returns.
    #[test]
    fn heartbeat_limit_allows_extra_requests_while_a_command_is_submitted() {
        let mut fixture = Fixture::new();
        fixture.send_max_heartbeats();
        fixture.state.calls.on_call_start(7, 0, "start", Duration::ZERO);
        fixture.send_heartbeat(1).expect("the entry");
        let now = fixture.now;
        fixture.state.on_activity(now);
        fixture.state.calls.on_call_return(7);
        fixture.send_heartbeat(1).expect("the next");
    }

    #[test]
    fn heartbeat_limit_applies_again_after_a_call_that_adds_no_entry() {
        let mut fixture = Fixture::new();
        fixture.send_max_heartbeats();
        fixture.state.calls.on_call_start(7, 2, "start", Duration::ZERO);
        fixture.send_heartbeat(1).expect("not counted");
        fixture.state.calls.on_call_return(7);
        fixture.send_heartbeat(1).expect_err("it is the twelfth that counts");
    }
}

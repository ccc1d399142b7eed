//! The demands of a course on a Raft beyond its correctness, measured from what it really does.
//!
//! | module | what |
//! | --- | --- |
//! | [`values`] | the demands of each course |
//! | `up` | who is up and can talk, and since when |
//! | `at_once` | calls that must return at once wait for no RPC |
//! | `heartbeats` | how many requests a leader sends while nothing happens |
//! | `repeats` | whether a leader goes on sending what its followers have acknowledged |
//! | `succession` | how soon a majority that can talk has a new leader |
//! | `winner` | whether a winner's first message leaves at once |
//!
//! Each of these is told what happens and when, and has no clock of its own. Nothing here is a
//! point of choice, so a run with demands is the same run as one without.

mod at_once;
mod heartbeats;
mod repeats;
mod succession;
mod up;
pub mod values;
mod winner;

use std::fmt;
use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labkit::cluster::Incarnation;
use labkit::{Context, Failure, FailureKind, PropertyCheck};
use labrt::time::Duration;
use labrt::{thread, world};
use raft_api::{APPEND_ENTRIES, LogIndex, ServerId, Started, Term};

use super::leader::also;
use super::safety::Safety;
use super::traffic::{Reply, Request};

pub(super) use at_once::STATE;
use at_once::{Calls, Late};
use heartbeats::Heartbeats;
use repeats::Repeats;
use succession::Succession;
use up::Connectivity;
pub use values::{Demands, Severity};
use winner::Winner;

/// Watches one cluster for what is demanded of it.
#[derive(Debug)]
pub(super) struct Watcher {
    ctx: Context,
    /// Knows the outcome of elections.
    safety: Arc<Safety>,
    demands: Demands,
    state: Lock<State>,
}

/// The known state of the cluster. A part for a demand that not every course makes is there only if
/// this one does.
#[derive(Debug)]
struct State {
    up: Connectivity,
    calls: Calls,
    repeats: Repeats,
    heartbeats: Option<Heartbeats>,
    succession: Option<Succession>,
    winner: Option<Winner>,
}

/// A fault that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Finding {
    severity: Severity,
    kind: FailureKind,
    /// The demand, where the record says how closely it was watched.
    property: Option<&'static str>,
    message: String,
}

impl Watcher {
    /// Watches a cluster of this many servers that has not started yet, on a network that is
    /// `reliable` or not.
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
            labrt::Clock::Real => heartbeats::JITTER,
        };
        let state = State {
            up: Connectivity::new(servers, reliable, now),
            calls: Calls::default(),
            repeats: Repeats::new(servers),
            heartbeats: demands.requests_per_s.map(|per_s| Heartbeats::new(servers, per_s, jitter)),
            succession: demands.leader_within.map(Succession::new),
            winner: demands.first_message_within.map(|within| Winner::new(servers, within)),
        };
        Self { ctx: ctx.clone(), safety: Arc::clone(safety), demands, state: Lock::new(state) }
    }

    /// How closely the run was watched so far.
    pub(super) fn watched(&self) -> Vec<PropertyCheck> {
        let Some(state) = self.state.try_lock() else {
            return Vec::new();
        };
        let heartbeats = state.heartbeats.as_ref().map(Heartbeats::watched);
        heartbeats.into_iter().chain(state.succession.as_ref().map(Succession::watched)).collect()
    }

    pub(super) fn starts(&self, life: Incarnation) {
        self.note(|state, now| state.changes(now, |up| up.runs(life.server, true)));
    }

    pub(super) fn crashes(&self, life: Incarnation) {
        self.note(|state, now| state.changes(now, |up| up.runs(life.server, false)));
    }

    pub(super) fn connects(&self, server: ServerId, connected: bool) {
        self.note(|state, now| state.changes(now, |up| up.connects(server, connected)));
    }

    pub(super) fn reliable(&self, reliable: bool) {
        self.note(|state, now| state.changes(now, |up| up.reliable(reliable)));
    }

    pub(super) fn reordering(&self, reordering: bool) {
        self.note(|state, now| state.changes(now, |up| up.reordering(reordering)));
    }

    /// The current thread is about to make a call that must return at once.
    pub(super) fn calls(&self, server: ServerId, call: &'static str) {
        self.note(|state, now| state.calls.begins(thread::ordinal(), server, call, now));
    }

    /// The call of the current thread has returned. Answers whether somebody was told that it takes
    /// too long.
    pub(super) fn returned(&self) -> bool {
        self.state.lock().calls.ends(thread::ordinal())
    }

    pub(super) fn sent(&self, from: Incarnation, to: ServerId, request: &Request<'_>) {
        self.judge(|state, now| {
            if state.calls.any() {
                state.calls.sent(caller(), from.server, to, request, now);
            }
            state.sent(from.server, to, request, now)
        });
    }

    /// The request of the current thread is over. A one-way message is over at once, and has no
    /// reply; on the real clock, only a reply shows that its sender has waited.
    pub(super) fn request_ends(&self, has_reply: bool) {
        self.judge(|state, now| {
            let has_waited =
                |since| has_reply || world::clock() == labrt::Clock::Sim && now > since;
            match state.calls.request_ends(caller(), has_waited) {
                Some(found) => Err(Finding::check(self.demands.at_once, None, found)),
                None => Ok(()),
            }
        });
    }

    /// An answer to an AppendEntries comes back to the leader of `term`: `follower` holds its log
    /// up to `last`, or refuses.
    pub(super) fn answer_comes(
        &self,
        to: Incarnation,
        follower: ServerId,
        term: Term,
        last: Option<LogIndex>,
    ) {
        self.note(|state, _| state.repeats.answered(to.server, follower, term, last));
    }

    pub(super) fn handled(&self, at: Incarnation, request: &Request<'_>, reply: &Reply) {
        self.note(|state, now| state.handled(at.server, request, reply, now));
    }

    pub(super) fn state(&self, life: Incarnation, term: Term, leads: bool) {
        self.note(|state, now| {
            if leads {
                state.leads(life.server, term, now);
            }
        });
    }

    pub(super) fn accepted(&self, life: Incarnation, started: Started) {
        self.note(|state, now| {
            state.leads(life.server, started.term, now);
            state.disturbed(now);
        });
    }

    pub(super) fn applied(&self) {
        self.note(State::disturbed);
    }

    /// Takes in what has just happened.
    fn note(&self, what: impl FnOnce(&mut State, Duration)) {
        self.judge(|state, now| {
            what(state, now);
            Ok(())
        });
    }

    /// Judges what has just happened, after what should have happened before it.
    fn judge(&self, what: impl FnOnce(&mut State, Duration) -> Result<(), Finding>) {
        let found = {
            let mut state = self.state.lock();
            // Under the lock, so that moments come in their order.
            let now = world::elapsed();
            let late = state.late(&self.ctx, self.demands.at_once, now);
            // Also where the late one is only a warning, the watcher must learn what happened.
            [late, what(&mut state, now)]
        };
        for mut found in found.into_iter().filter_map(Result::err) {
            let why = match found.property {
                Some(succession::PROPERTY) => self.safety.elections_since_the_last_leader(),
                Some(heartbeats::PROPERTY) => self.safety.ignores_a_later_term(),
                _ => None,
            };
            found.message += &also(why);
            found.report(&self.ctx);
        }
    }
}

/// Why a demand on heartbeats was not observed, with the remedy.
fn unread_heartbeats(method: &str) -> String {
    format!(
        "heartbeats may travel in messages of {method} that the checkers cannot read; while \
         nothing happens, send only {APPEND_ENTRIES} with the contract's fields"
    )
}

/// The thread for which a request is sent: the sender, or whoever waits for the process that sends
/// it.
fn caller() -> u32 {
    thread::works_for().unwrap_or_else(thread::ordinal)
}

impl State {
    /// The driver changes who can talk.
    fn changes(&mut self, now: Duration, change: impl FnOnce(&mut Connectivity)) {
        let changed = self.up.change(now, change);
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.fault(now, self.up.is_reliable());
        }
        if let Some(succession) = self.succession.as_mut().filter(|_| changed) {
            succession.changed(&self.up);
        }
        if let Some(winner) = self.winner.as_mut().filter(|_| changed) {
            winner.changed();
        }
    }

    /// Something other than a heartbeat is to be sent.
    fn disturbed(&mut self, now: Duration) {
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.disturbed(now);
        }
    }

    /// A server has shown that it leads a term.
    fn leads(&mut self, server: ServerId, term: Term, now: Duration) {
        if let Some(heartbeats) = &mut self.heartbeats {
            heartbeats.leads(server, term, now);
        }
        if let Some(succession) = &mut self.succession {
            succession.leads(server, term, &self.up);
        }
    }

    fn sent(
        &mut self,
        from: ServerId,
        to: ServerId,
        request: &Request<'_>,
        now: Duration,
    ) -> Result<(), Finding> {
        match request {
            Request::Vote(_) => self.disturbed(now),
            Request::PreVote => {}
            Request::Append(_) | Request::Install(_) | Request::Other(_) => {
                if let Some(winner) = &mut self.winner {
                    winner.sent(from);
                }
            }
        }
        if let Some(heartbeats) = &mut self.heartbeats
            && self.up.can_talk(from, to)
            && !self.calls.any()
            && let Some(found) = heartbeats.sent(from, to, request, now)
        {
            return Err(found);
        }
        match request {
            Request::Append(append) => self
                .repeats
                .sent(from, to, append)
                .map_or(Ok(()), |found| Err(Finding::check(Severity::Warning, None, found))),
            _ => Ok(()),
        }
    }

    fn handled(&mut self, at: ServerId, request: &Request<'_>, reply: &Reply, now: Duration) {
        if let Some(succession) = &mut self.succession {
            succession.handled(at, request, reply, &self.up, now);
        }
        if let Some(winner) = &mut self.winner {
            winner.handled(at, request, reply, &self.up, now);
        }
        match (&mut self.heartbeats, request, reply) {
            (Some(heartbeats), Request::Append(append), Reply::Append(reply)) => {
                if reply.term == append.term && append.leader != at {
                    heartbeats.leads(append.leader, append.term, now);
                }
                heartbeats.replicated(at, append, reply.success, now);
            }
            (Some(heartbeats), Request::Append(_), Reply::Other) => heartbeats.unread_reply(),
            _ => {}
        }
    }

    /// Finds something that should have happened by now. Nothing watches the clock: it is looked at
    /// whenever anything happens, and the driver's looks at its servers are never far apart.
    fn late(&mut self, ctx: &Context, at_once: Severity, now: Duration) -> Result<(), Finding> {
        if let Some(Late { message, is_lost, is_question, awaits_reply }) = self.calls.late(now) {
            let severity = match (is_lost, is_question) {
                (true, _) => Severity::Failure,
                (false, true) => Severity::Warning,
                (false, false) => at_once,
            };
            let kind = if awaits_reply { FailureKind::Check } else { FailureKind::Liveness };
            return Err(Finding { severity, kind, property: None, message });
        }
        if let Some(late) = self.winner.as_mut().and_then(|winner| winner.late(now)) {
            ctx.warn(late);
        }
        match self.succession.as_mut().and_then(|succession| succession.late(&self.up, now)) {
            None => Ok(()),
            Some(message) => Err(Finding {
                severity: Severity::Failure,
                kind: FailureKind::Liveness,
                property: Some(succession::PROPERTY),
                message,
            }),
        }
    }
}

impl Finding {
    fn check(severity: Severity, property: Option<&'static str>, message: String) -> Self {
        Self { severity, kind: FailureKind::Check, property, message }
    }

    fn report(self, ctx: &Context) {
        let Self { severity, kind, property, message } = self;
        match severity {
            Severity::Warning if kind == FailureKind::Liveness => {
                ctx.warn(ctx.overdue(message).message);
            }
            Severity::Warning => ctx.warn(message),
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

/// A moment or a time for people: "3.250 s".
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

    /// Server 0 leads term 1 of three servers, which CS350 watches, and has done so for a second.
    struct Bench {
        state: State,
        now: Duration,
    }

    impl Bench {
        fn new() -> Self {
            let mut up = Connectivity::new(3, true, Duration::ZERO);
            for server in 0..3 {
                up.runs(server, true);
                up.connects(server, true);
            }
            let mut heartbeats = Heartbeats::new(3, 10, 0);
            heartbeats.fault(Duration::ZERO, true);
            heartbeats.leads(0, 1, Duration::ZERO);
            let state = State {
                up,
                calls: Calls::default(),
                repeats: Repeats::new(3),
                heartbeats: Some(heartbeats),
                succession: None,
                winner: None,
            };
            Self { state, now: MS * 1_000 }
        }

        /// The leader sends a message with or without an entry to server 1, `ms` after the last.
        fn sends(&mut self, ms: u32) -> Result<(), Finding> {
            self.now += MS * ms;
            let append = Append {
                term: 1,
                leader: 0,
                prev: Position::default(),
                entries: Vec::new(),
                commit: 0,
            };
            self.state.sent(0, 1, &Request::Append(append), self.now)
        }

        /// As many messages as may leave within a second, 95 ms apart.
        fn fills_a_second(&mut self) {
            for _ in 0..11 {
                self.sends(95).expect("eleven messages in a second are fine");
            }
        }
    }

    #[test]
    fn a_message_more_is_one_too_many() {
        let mut bench = Bench::new();
        bench.fills_a_second();
        let found = bench.sends(1).expect_err("it is the twelfth");
        assert!(found.message.contains("counted 12 in 0.951 s"), "{}", found.message);
    }

    /// A leader may send a new entry before `start` has returned, which tells that there is one.
    #[test]
    fn a_call_under_way_may_have_given_the_leader_something_to_do() {
        let mut bench = Bench::new();
        bench.fills_a_second();
        bench.state.calls.begins(7, 0, "start", Duration::ZERO);
        bench.sends(1).expect("the entry");
        let now = bench.now;
        bench.state.disturbed(now);
        bench.state.calls.ends(7);
        bench.sends(1).expect("the next");
    }

    #[test]
    fn a_call_that_brings_nothing_excuses_only_what_leaves_meanwhile() {
        let mut bench = Bench::new();
        bench.fills_a_second();
        bench.state.calls.begins(7, 2, "start", Duration::ZERO);
        bench.sends(1).expect("not counted");
        bench.state.calls.ends(7);
        bench.sends(1).expect_err("it is the twelfth that counts");
    }
}

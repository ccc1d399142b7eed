//! Executes the events of a scenario on any cluster.

mod workload;

use std::collections::VecDeque;

use labrt::time::{Duration, Instant, MAX_DRIFT_PERCENT};
use labrt::{Clock, stall, thread, world};
use protocol::{Warning, WarningKind};
use scenario::stall::Stall;
#[doc(inline)]
pub use scenario::{Access, Trigger};
use scenario::{
    Action, Back, Event, Holds, Millis, Scenario, TRIGGER_TIMEOUT, TRIGGER_TIMEOUT_IN_ALL, Victim,
};

pub use self::workload::{ServerFault, Workload};
use crate::cluster::{Hold, Messages, ServerId, Servers, name_servers, stalls};
use crate::{Cluster, Result};

const _: () = assert!(scenario::event::MAX_DRIFT_PERCENT.cast_unsigned() == MAX_DRIFT_PERCENT);

const TIMED_OUT_SUFFIX: &str = ": skipped, because no server matched this event before the timeout";

/// Executes the events of a scenario on a cluster. Use a `Player` to implement an
/// [`Explorer`](crate::Explorer). An event may refer to a role or a group of the cluster's
/// [`Topology`](crate::cluster::Topology).
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// use labkit::player::{Player, ServerFault, Workload};
///
/// struct Writes(Cluster<Objects<Store>>);
///
/// impl Workload for Writes {
///     fn submit(&mut self, _: &[ServerId], _: u32) -> String {
///         self.0.background("writer".into(), |cluster| {
///             Ok(cluster.call(0, &put("x", "1"), 60 * SECOND))
///         });
///         ": server 0 writes".to_owned()
///     }
///
///     // At most one server is down at a time.
///     fn tolerates(&self, fault: ServerFault, _: ServerId) -> bool {
///         fault != ServerFault::Crash || self.0.running().len() == self.0.size()
///     }
/// }
///
/// let topology = Topology::new().group("head", 1).group("tail", 2);
/// let cluster = Cluster::with_topology(ctx, &topology, || Objects::new(|_| (), |_, _| Ok(())))?;
/// let scenario = "servers 3; until 3s; 1 crash tail; 2 submit".parse().unwrap();
/// Player::new(&cluster, Writes(cluster.clone())).play_and_heal(&scenario)?;
/// labrt::thread::sleep(10 * SECOND);
/// assert_eq!(cluster.call(1, &get("x"), SECOND).as_deref(), Some("1"));
/// # assert!(ctx.tally().history[0].ends_with(
/// #     "crash tail: server 1. The lab does not allow this fault on server 2 at this time"
/// # ));
/// # Ok(()) });
/// ```
pub struct Player<'a, S: Servers, W> {
    cluster: &'a Cluster<S>,
    /// The lab-specific workload that was passed to `Player::new`.
    pub workload: W,
    started_at: Instant,
    /// Total time that the scenario has spent waiting for a server to do something, such as vote or
    /// save. Later events are postponed by this time.
    total_wait: Duration,
    /// The crashed servers, in the order in which they crashed.
    crashed: VecDeque<ServerId>,
    /// The servers that are running but disconnected, in the order in which they were disconnected.
    disconnected: VecDeque<ServerId>,
    /// The paused servers, in the order in which they were paused.
    paused: VecDeque<ServerId>,
    /// The active `Hold`s, which keep messages from being delivered. The oldest comes first.
    holds: VecDeque<Hold>,
}

impl<'a, S: Servers, W: Workload> Player<'a, S, W> {
    /// Creates a player for a newly started `cluster`. `workload` sends the client requests. The
    /// event times of a scenario are measured from this call.
    pub fn new(cluster: &'a Cluster<S>, workload: W) -> Self {
        let (crashed, disconnected, paused, holds) = Default::default();
        let (started_at, total_wait) = (Instant::now(), Duration::ZERO);
        Self { cluster, workload, started_at, total_wait, crashed, disconnected, paused, holds }
    }

    /// Applies the scenario's network settings to the cluster, executes the scenario, and then ends
    /// all faults.
    pub fn play_and_heal(&mut self, scenario: &Scenario) -> Result {
        self.cluster.reliable(!scenario.network.is_unreliable());
        self.cluster.long_reordering(scenario.network.late > 0);
        self.play(scenario)?;
        self.record_event("the network heals");
        self.heal_network();
        self.heal_all()
    }

    /// Executes each event of `scenario` at its scheduled time, and then sleeps until the scenario
    /// ends. No further thread stalls afterwards.
    pub fn play(&mut self, scenario: &Scenario) -> Result {
        self.cluster.duplicate(scenario.network.duplicate);
        stalls::record_places_only();
        for Event { at, action } in &scenario.events {
            self.sleep_until(*at);
            if self.cluster.ctx().should_skip_faults() && is_fault(action) {
                continue;
            }
            let action = with_chosen_place(action);
            let details = self.execute(&action)?;
            self.record_event(&format!("{action}{details}"));
        }
        self.sleep_until(scenario.until);
        stalls::record_places_only();
        self.warn_about_unreached_places(scenario);
        Ok(())
    }

    fn warn_about_unreached_places(&self, scenario: &Scenario) {
        for event in &scenario.events {
            if let Action::Stall(Stall { place: Some(place), .. }) = &event.action
                && !stall::has_reached(place)
            {
                let reached = stall::reached_places().join(", ");
                let message = format!(
                    "no thread stalled at {place}, because this is not one of the lines at which \
                     threads could stall in this run: {}",
                    if reached.is_empty() { "none" } else { &reached }
                );
                self.cluster.ctx().warn(Warning::new(WarningKind::UnreachedStall, message));
            }
        }
    }

    /// Makes the network reliable, and [heals](Cluster::heal) the cluster.
    pub fn heal_network(&self) {
        self.cluster.reliable(true);
        self.cluster.long_reordering(false);
        self.cluster.heal();
    }

    /// Starts and connects every server that the scenario has crashed or disconnected.
    pub fn heal_all(&mut self) -> Result {
        self.record_event("crashed servers restart, and disconnected servers reconnect");
        self.cluster.ctx().network().long_delays(false);
        self.start(Back::All)?;
        self.connect(Back::All);
        Ok(())
    }

    fn sleep_until(&self, scenario_time: Millis) {
        let deadline = millis(scenario_time) + self.total_wait;
        let remaining = deadline.saturating_sub(self.started_at.elapsed());
        if !remaining.is_zero() {
            thread::sleep(remaining);
        }
    }

    /// Adds the line `event` to the run's history, prefixed with the time since the scenario
    /// started.
    pub fn record_event(&self, event: &str) {
        let elapsed_s = self.started_at.elapsed().as_secs_f64();
        self.cluster.ctx().record_event(format!("{elapsed_s:8.3} s  {event}"));
    }

    /// Executes `action`. Returns a suffix for the action's line in the run's history, such as
    /// `: server 2`. The suffix contains details that `action` does not specify.
    fn execute(&mut self, action: &Action) -> Result<String> {
        Ok(match action {
            Action::Submit { to, count } => {
                let mut servers = self.resolve_running(*to);
                servers.retain(|server| !self.cluster.is_paused(*server));
                self.workload.submit(&servers, *count)
            }
            Action::Call { client, access, count } => {
                let mut clients = self.resolve_running(*client);
                clients.retain(|client| self.workload.call(*client, *access, *count));
                match clients[..] {
                    [] => ": skipped, because every selected client is still waiting for an \
                           earlier call"
                        .to_owned(),
                    [client] => format!(": client {client}"),
                    _ => format!(": {} clients", clients.len()),
                }
            }
            Action::Crash(victim) => self.inject_fault(ServerFault::Crash, *victim).1,
            Action::Restart(victim) => {
                let (servers, suffix) = self.inject_fault(ServerFault::Crash, *victim);
                servers.into_iter().try_for_each(|server| self.start_and_connect(server))?;
                suffix
            }
            Action::CrashAfterSave { nth, restarts } => {
                let (cluster, mut running) = (self.cluster, self.cluster.running());
                running.retain(|server| self.workload.tolerates(ServerFault::Crash, *server));
                let Some(server) = self.wait_for_server(|_, timeout| {
                    cluster.crash_after_save(&running, *nth, timeout, || ())
                }) else {
                    return Ok(TIMED_OUT_SUFFIX.to_owned());
                };
                self.crash(server);
                if *restarts {
                    self.start_and_connect(server)?;
                }
                format!(": server {server}")
            }
            Action::Start(back) => {
                let servers = self.start(*back)?;
                recovery_suffix(*back, &servers, "down")
            }
            Action::Disconnect(victim) => self.inject_fault(ServerFault::Disconnect, *victim).1,
            Action::Connect(back) => {
                let servers = self.connect(*back);
                recovery_suffix(*back, &servers, "disconnected")
            }
            Action::Partition(groups) => self.partition(groups),
            Action::Cut { from, to } => self.cut(*from, *to, Cluster::cut),
            Action::CutWithReplies { from, to } => self.cut(*from, *to, |cluster, from, to| {
                cluster.cut(from, to);
                cluster.cut_replies(from, to);
            }),
            Action::CutBothWays(first, second) => self.cut(*first, *second, Cluster::cut_both_ways),
            Action::Hold(messages) => self.hold(messages),
            Action::Release(holds) => self.end_holds(*holds, Hold::release),
            Action::Discard(holds) => self.end_holds(*holds, Hold::discard),
            Action::Pause(victim) => self.inject_fault(ServerFault::Pause, *victim).1,
            Action::Resume(back) => self.resume(*back),
            Action::Drift(victim, percent) => {
                let servers = self.resolve_running(*victim);
                for server in &servers {
                    self.cluster.drift(*server, *percent);
                }
                victim_suffix(*victim, &servers)
            }
            Action::Wait(trigger) => {
                let victim = Victim::Next(*trigger);
                victim_suffix(victim, &self.resolve_running(victim))
            }
            Action::Stall(stall) => begin_stalls(stall).to_owned(),
            Action::Heal => {
                self.cluster.heal_links();
                self.connect(Back::All);
                String::new()
            }
        })
    }

    /// Applies `fault` to each server that `victim` selects, unless the workload does not tolerate
    /// the fault. Returns the affected servers and a suffix for the history line.
    fn inject_fault(&mut self, fault: ServerFault, victim: Victim) -> (Vec<ServerId>, String) {
        let (mut affected, mut spared) = (Vec::new(), Vec::new());
        for server in self.resolve_running(victim) {
            if !self.workload.tolerates(fault, server) {
                spared.push(server);
                continue;
            }
            match fault {
                ServerFault::Crash => self.crash(server),
                ServerFault::Disconnect => self.disconnect(server),
                ServerFault::Pause => self.pause(server),
            }
            affected.push(server);
        }
        let suffix = match (&affected[..], &spared[..]) {
            (_, []) => victim_suffix(victim, &affected),
            ([], _) => format!(
                ": skipped, because the lab does not allow this fault on {} at this time",
                name_servers(&spared)
            ),
            _ => format!(
                "{}. The lab does not allow this fault on {} at this time",
                victim_suffix(victim, &affected),
                name_servers(&spared)
            ),
        };
        (affected, suffix)
    }

    /// Returns the running servers, or the clients, that `victim` selects.
    fn resolve_running(&mut self, victim: Victim) -> Vec<ServerId> {
        match victim {
            Victim::Leader | Victim::Client(_) => self.resolve_endpoints(victim),
            Victim::Server(_) | Victim::Role(_) => self
                .resolve_endpoints(victim)
                .into_iter()
                .filter(|server| self.cluster.is_running(*server))
                .collect(),
            Victim::Clients => self.cluster.clients().collect(),
            Victim::Others => {
                let leader = self.workload.leader();
                let running = self.cluster.running().into_iter();
                running.filter(|server| Some(*server) != leader).collect()
            }
            Victim::All => self.cluster.running(),
            Victim::Next(trigger) => self.wait_for_trigger(trigger).into_iter().collect(),
        }
    }

    /// Returns the servers or the client that `victim` selects as the endpoint of a link, including
    /// crashed servers.
    fn resolve_endpoints(&self, victim: Victim) -> Vec<ServerId> {
        match victim {
            Victim::Server(server) => vec![server],
            Victim::Client(client) => self.cluster.clients().nth(client).into_iter().collect(),
            Victim::Role(name) => self.cluster.topology().servers(name),
            _ => self.workload.leader().into_iter().collect(),
        }
    }

    /// Waits until a running server performs the action `trigger`, and returns that server. Returns
    /// `None` on timeout.
    ///
    /// A crashed server can still match a trigger, by rejecting a call that was in flight. This
    /// method skips such a server, so that the scenario does not disconnect and reconnect it as if
    /// it were running.
    fn wait_for_trigger(&mut self, trigger: Trigger) -> Option<ServerId> {
        let cluster = self.cluster;
        self.wait_for_server(|workload, timeout| {
            let deadline = Instant::now() + timeout;
            let next =
                || workload.next(trigger, deadline.saturating_duration_since(Instant::now()));
            std::iter::from_fn(next).find(|server| cluster.is_running(*server))
        })
    }

    /// Calls `next` to wait for a server. The timeout is `TRIGGER_TIMEOUT`, or less if the
    /// scenario's total wait would exceed `TRIGGER_TIMEOUT_IN_ALL`. Later events are postponed by
    /// the time spent waiting.
    fn wait_for_server(
        &mut self,
        next: impl FnOnce(&W, Duration) -> Option<ServerId>,
    ) -> Option<ServerId> {
        let wait_start = Instant::now();
        let remaining = millis(TRIGGER_TIMEOUT_IN_ALL).saturating_sub(self.total_wait);
        let server = next(&self.workload, remaining.min(millis(TRIGGER_TIMEOUT)));
        self.total_wait += wait_start.elapsed();
        server
    }

    fn crash(&mut self, server: ServerId) {
        self.cluster.crash(server);
        self.disconnected.retain(|other| *other != server);
        self.paused.retain(|other| *other != server);
        self.crashed.push_back(server);
    }

    /// Starts and connects a crashed server.
    fn start_and_connect(&mut self, server: ServerId) -> Result {
        self.crashed.retain(|other| *other != server);
        self.cluster.start(server)?;
        self.workload.restarted(server);
        self.cluster.connect(server);
        self.workload.rejoined();
        Ok(())
    }

    fn start(&mut self, selector: Back) -> Result<Vec<ServerId>> {
        let servers = select_for_recovery(&self.crashed, selector);
        servers.iter().try_for_each(|server| self.start_and_connect(*server))?;
        Ok(servers)
    }

    fn disconnect(&mut self, server: ServerId) {
        self.cluster.disconnect(server);
        if !self.disconnected.contains(&server) {
            self.disconnected.push_back(server);
        }
    }

    fn connect(&mut self, selector: Back) -> Vec<ServerId> {
        let servers = select_for_recovery(&self.disconnected, selector);
        for server in &servers {
            self.disconnected.retain(|other| other != server);
            self.cluster.connect(*server);
        }
        servers
    }

    fn partition(&self, groups: &[Vec<Victim>]) -> String {
        let mentions_leader = groups.iter().flatten().any(|victim| *victim == Victim::Leader);
        let leader = mentions_leader.then(|| self.workload.leader()).flatten();
        let resolve = |victim: &Victim| {
            if *victim == Victim::Leader {
                Vec::from_iter(leader)
            } else {
                self.resolve_endpoints(*victim)
            }
        };
        let groups: Vec<Vec<ServerId>> =
            groups.iter().map(|group| group.iter().flat_map(resolve).collect()).collect();
        self.cluster.partition(&groups);
        leader.map_or_else(String::new, |leader| victim_suffix(Victim::Leader, &[leader]))
    }

    fn cut(&self, from: Victim, to: Victim, cut: fn(&Cluster<S>, ServerId, ServerId)) -> String {
        let (senders, receivers) = (self.resolve_endpoints(from), self.resolve_endpoints(to));
        for &sender in &senders {
            for &receiver in &receivers {
                cut(self.cluster, sender, receiver);
            }
        }
        match (from, to) {
            _ if receivers.is_empty() => victim_suffix(to, &[]),
            (Victim::Leader | Victim::Role(_), _) => victim_suffix(from, &senders),
            (_, Victim::Leader | Victim::Role(_)) => victim_suffix(to, &receivers),
            _ => String::new(),
        }
    }

    fn hold(&mut self, filter: &scenario::Messages) -> String {
        let mut messages =
            if filter.are_replies { Messages::replies() } else { Messages::requests() };
        let mut suffix = String::new();
        for (victim, narrow) in
            [filter.from, filter.to].into_iter().zip([Messages::sent_by_any, Messages::sent_to_any])
        {
            let Some(victim) = victim else { continue };
            let endpoints = self.resolve_endpoints(victim);
            if endpoints.is_empty() {
                return victim_suffix(victim, &[]);
            }
            if matches!(victim, Victim::Leader | Victim::Role(_)) {
                suffix = victim_suffix(victim, &endpoints);
            }
            messages = narrow(messages, endpoints);
        }
        let messages = filter.method.as_deref().into_iter().fold(messages, Messages::method);
        let messages = filter.during.map(millis).into_iter().fold(messages, Messages::during);
        self.holds.push_back(self.cluster.hold(messages));
        suffix
    }

    fn end_holds(&mut self, holds: Holds, end: fn(&Hold)) -> String {
        let hold_count =
            if holds == Holds::All { self.holds.len() } else { self.holds.len().min(1) };
        let ended_holds: Vec<Hold> = self.holds.drain(..hold_count).collect();
        let message_count: usize = ended_holds.iter().map(Hold::count).sum();
        ended_holds.iter().for_each(end);
        match message_count {
            0 => ": no messages were being held back".to_owned(),
            1 => ": 1 message".to_owned(),
            count => format!(": {count} messages"),
        }
    }

    fn pause(&mut self, server: ServerId) {
        if !self.cluster.is_paused(server) {
            self.cluster.pause(server);
            self.paused.push_back(server);
        }
    }

    fn resume(&mut self, selector: Back) -> String {
        let servers = select_for_recovery(&self.paused, selector);
        for server in &servers {
            self.paused.retain(|other| other != server);
            self.cluster.resume(*server);
            self.workload.rejoined();
        }
        recovery_suffix(selector, &servers, "paused")
    }
}

/// Returns a copy of `action`. If the action is a stall without a place, the copy specifies a place
/// that the seed has chosen.
fn with_chosen_place(action: &Action) -> Action {
    let mut action = action.clone();
    if let Action::Stall(Stall { place, .. }) = &mut action {
        *place = stalls::choose_place(place.as_deref());
    }
    action
}

/// Starts the fault `stall`, and returns a suffix for the line in the run's history.
fn begin_stalls(stall: &Stall) -> &'static str {
    match &stall.place {
        _ if world::clock() == Clock::Real => ": skipped, because the clock is real",
        None => ": skipped, because the submission has not used a lock or a thread of labrt yet",
        Some(place) => {
            stalls::begin(place, millis(stall.max_duration));
            ""
        }
    }
}

/// Returns whether `action` injects a fault. Returns `false` for client requests, for waits and
/// for actions that end a fault.
fn is_fault(action: &Action) -> bool {
    use Action::{Call, Connect, Discard, Heal, Release, Resume, Start, Submit, Wait};
    let ends_fault =
        matches!(action, Start(_) | Connect(_) | Heal | Release(_) | Discard(_) | Resume(_));
    !ends_fault && !matches!(action, Submit { .. } | Call { .. } | Wait(_))
}

fn millis(time: Millis) -> Duration {
    Duration::from_millis(time.0.into())
}

/// Returns the servers in `unavailable` that `selector` selects for recovery.
fn select_for_recovery(unavailable: &VecDeque<ServerId>, selector: Back) -> Vec<ServerId> {
    match selector {
        Back::Longest => unavailable.front().copied().into_iter().collect(),
        Back::Server(server) => {
            unavailable.iter().copied().filter(|other| *other == server).collect()
        }
        Back::All => unavailable.iter().copied().collect(),
    }
}

/// Returns a suffix for a line of the run's history, such as `: server 2`. The suffix lists the
/// affected `servers`, or explains why no server was affected. It is empty if `victim` is a server
/// ID and that server was found.
fn victim_suffix(victim: Victim, servers: &[ServerId]) -> String {
    match (victim, servers) {
        (Victim::Leader, []) => ": skipped, because there is no leader".to_owned(),
        (Victim::Server(_), []) => ": skipped, because this server is not running".to_owned(),
        (Victim::Role(_), []) => ": skipped, because no running server has this role".to_owned(),
        (Victim::Next(_), []) => TIMED_OUT_SUFFIX.to_owned(),
        (_, []) => ": skipped, because no matching server is running".to_owned(),
        (Victim::Server(_), _) => String::new(),
        _ => format!(": {}", name_servers(servers)),
    }
}

/// Returns a suffix for a line of the run's history. The suffix lists `servers`, which were
/// started, reconnected or resumed. It is empty if `selector` is a server ID and that server was
/// found. `faulty_state` describes the servers that the action applies to, such as `paused`.
fn recovery_suffix(selector: Back, servers: &[ServerId], faulty_state: &str) -> String {
    match (selector, servers) {
        (_, []) => format!(": skipped, because no matching server was {faulty_state}"),
        (Back::Server(_), _) => String::new(),
        _ => format!(": {}", name_servers(servers)),
    }
}

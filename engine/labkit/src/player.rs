//! Carries out the events of a scenario on any cluster.

mod workload;

use std::collections::VecDeque;

use labrt::thread;
use labrt::time::{Duration, Instant, MAX_DRIFT_PERCENT};
#[doc(inline)]
pub use scenario::{Access, Trigger};
use scenario::{
    Action, Back, Event, Holds, Millis, Scenario, TRIGGER_TIMEOUT, TRIGGER_TIMEOUT_IN_ALL, Victim,
};

pub use self::workload::{ServerFault, Workload};
use crate::cluster::{Hold, Messages, ServerId, Servers, name_servers};
use crate::{Cluster, Result};

const _: () = assert!(scenario::event::MAX_DRIFT_PERCENT.cast_unsigned() == MAX_DRIFT_PERCENT);

const NONE_IN_TIME: &str = ": there was none in time";

/// Carries out the events of a scenario on a cluster. An [`Explorer`](crate::Explorer) uses it. An
/// event may name a role or a group of the cluster's [`Topology`](crate::cluster::Topology).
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
///         self.0.background("writer".into(), |it| Ok(it.call(0, &put("x", "1"), 60 * SECOND)));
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
/// # assert!(ctx.tally().history[0].ends_with("crash tail: server 1; the lab spares server 2"));
/// # Ok(()) });
/// ```
pub struct Player<'a, S: Servers, W> {
    cluster: &'a Cluster<S>,
    /// The workload that the player was made with.
    pub workload: W,
    began: Instant,
    /// Time for which the scenario stood still, since it waited for what a server was to do.
    waited: Duration,
    /// Crashed servers, those that have been away the longest first.
    crashed: VecDeque<ServerId>,
    /// Servers that run and are disconnected, likewise.
    disconnected: VecDeque<ServerId>,
    /// Servers that are paused, likewise.
    paused: VecDeque<ServerId>,
    /// The holds that have not ended, the oldest first.
    holds: VecDeque<Hold>,
}

impl<'a, S: Servers, W: Workload> Player<'a, S, W> {
    /// Returns a player for `cluster`, which has just been started. `workload` makes the requests.
    /// The times of a scenario count from now.
    pub fn new(cluster: &'a Cluster<S>, workload: W) -> Self {
        let (crashed, disconnected, paused, holds) = Default::default();
        let (began, waited) = (Instant::now(), Duration::ZERO);
        Self { cluster, workload, began, waited, crashed, disconnected, paused, holds }
    }

    /// Gives the cluster the scenario's network, plays the scenario, and then heals everything.
    pub fn play_and_heal(&mut self, scenario: &Scenario) -> Result {
        self.cluster.reliable(!scenario.network.is_unreliable());
        self.cluster.long_reordering(scenario.network.late > 0);
        self.play(scenario)?;
        self.record_event("the network heals");
        self.heal_network();
        self.heal_all()
    }

    /// Carries out the events, each at its time, and waits for the end of the scenario.
    pub fn play(&mut self, scenario: &Scenario) -> Result {
        self.cluster.duplicate(scenario.network.duplicate);
        for Event { at, action } in &scenario.events {
            self.sleep_until(*at);
            if self.cluster.ctx().drops_faults() && is_fault(action) {
                continue;
            }
            let done = self.carry_out(action)?;
            self.record_event(&format!("{action}{done}"));
        }
        self.sleep_until(scenario.until);
        Ok(())
    }

    /// Makes the network reliable, and [heals](Cluster::heal) the cluster.
    pub fn heal_network(&self) {
        self.cluster.reliable(true);
        self.cluster.long_reordering(false);
        self.cluster.heal();
    }

    /// Starts and connects every server that the scenario has crashed or disconnected.
    pub fn heal_all(&mut self) -> Result {
        self.record_event("every server comes back");
        self.cluster.ctx().network().long_delays(false);
        self.start(Back::All)?;
        self.connect(Back::All);
        Ok(())
    }

    fn sleep_until(&self, at: Millis) {
        let at = millis(at) + self.waited;
        let left = at.saturating_sub(self.began.elapsed());
        if !left.is_zero() {
            thread::sleep(left);
        }
    }

    /// Adds the line `what` to the run's history, with the scenario's time.
    pub fn record_event(&self, what: &str) {
        let at = self.began.elapsed().as_secs_f64();
        self.cluster.ctx().record_event(format!("{at:8.3} s  {what}"));
    }

    /// Does it, and says to whom it was done where the action does not.
    fn carry_out(&mut self, action: &Action) -> Result<String> {
        Ok(match action {
            Action::Submit { to, count } => {
                let mut servers = self.find(*to);
                servers.retain(|server| !self.cluster.is_paused(*server));
                self.workload.submit(&servers, *count)
            }
            Action::Call { client, access, count } => {
                let mut clients = self.find(*client);
                clients.retain(|client| self.workload.call(*client, *access, *count));
                match clients[..] {
                    [] => ": still in a call".to_owned(),
                    [client] => format!(": client {client}"),
                    _ => format!(": {} clients", clients.len()),
                }
            }
            Action::Crash(victim) => self.strike(ServerFault::Crash, *victim).1,
            Action::Restart(victim) => {
                let (servers, whom) = self.strike(ServerFault::Crash, *victim);
                servers.into_iter().try_for_each(|server| self.come_back(server))?;
                whom
            }
            Action::CrashAfterSave { nth, restarts } => {
                let (cluster, mut running) = (self.cluster, self.cluster.running());
                running.retain(|server| self.workload.tolerates(ServerFault::Crash, *server));
                let Some(server) = self
                    .wait(|_, timeout| cluster.crash_after_save(&running, *nth, timeout, || ()))
                else {
                    return Ok(NONE_IN_TIME.to_owned());
                };
                self.crash(server);
                if *restarts {
                    self.come_back(server)?;
                }
                format!(": server {server}")
            }
            Action::Start(back) => {
                let servers = self.start(*back)?;
                brought_back(*back, &servers)
            }
            Action::Disconnect(victim) => self.strike(ServerFault::Disconnect, *victim).1,
            Action::Connect(back) => {
                let servers = self.connect(*back);
                brought_back(*back, &servers)
            }
            Action::Partition(groups) => self.partition(groups),
            Action::Cut { from, to } => self.cut(*from, *to, Cluster::cut),
            Action::CutWithReplies { from, to } => self.cut(*from, *to, |cluster, from, to| {
                cluster.cut(from, to);
                cluster.cut_replies(from, to);
            }),
            Action::CutBothWays(one, other) => self.cut(*one, *other, Cluster::cut_both_ways),
            Action::Hold(messages) => self.hold(messages),
            Action::Release(holds) => self.end_holds(*holds, Hold::release),
            Action::Discard(holds) => self.end_holds(*holds, Hold::discard),
            Action::Pause(victim) => self.strike(ServerFault::Pause, *victim).1,
            Action::Resume(back) => self.resume(*back),
            Action::Drift(victim, percent) => {
                let servers = self.find(*victim);
                for server in &servers {
                    self.cluster.drift(*server, *percent);
                }
                named(*victim, &servers)
            }
            Action::Heal => {
                self.cluster.heal_links();
                self.connect(Back::All);
                String::new()
            }
        })
    }

    /// Does `fault` to each server that is meant and not spared. Returns these, also in words.
    fn strike(&mut self, fault: ServerFault, victim: Victim) -> (Vec<ServerId>, String) {
        let (mut struck, mut spared) = (Vec::new(), Vec::new());
        for server in self.find(victim) {
            if !self.workload.tolerates(fault, server) {
                spared.push(server);
                continue;
            }
            match fault {
                ServerFault::Crash => self.crash(server),
                ServerFault::Disconnect => self.disconnect(server),
                ServerFault::Pause => self.pause(server),
            }
            struck.push(server);
        }
        let whom = match (&struck[..], &spared[..]) {
            (_, []) => named(victim, &struck),
            ([], _) => format!(": the lab spares {}", name_servers(&spared)),
            _ => format!("{}; the lab spares {}", named(victim, &struck), name_servers(&spared)),
        };
        (struck, whom)
    }

    /// The servers that run and are meant.
    fn find(&mut self, victim: Victim) -> Vec<ServerId> {
        match victim {
            Victim::Leader | Victim::Client(_) => self.parties(victim),
            Victim::Server(_) | Victim::Role(_) => {
                self.parties(victim).into_iter().filter(|it| self.cluster.is_running(*it)).collect()
            }
            Victim::Clients => self.cluster.clients().collect(),
            Victim::Others => {
                let leader = self.workload.leader();
                let running = self.cluster.running().into_iter();
                running.filter(|server| Some(*server) != leader).collect()
            }
            Victim::All => self.cluster.running(),
            Victim::Next(trigger) => self.next_running(trigger).into_iter().collect(),
        }
    }

    /// The servers or the client at one end of a link, whether or not they run.
    fn parties(&self, victim: Victim) -> Vec<ServerId> {
        match victim {
            Victim::Server(server) => vec![server],
            Victim::Client(client) => self.cluster.clients().nth(client).into_iter().collect(),
            Victim::Role(name) => self.cluster.topology().servers(name),
            _ => self.workload.leader().into_iter().collect(),
        }
    }

    /// The next running server that does this. A crashed one can still refuse a call that was
    /// under way, and must not be disconnected and then connected as if it were up.
    fn next_running(&mut self, trigger: Trigger) -> Option<ServerId> {
        let cluster = self.cluster;
        self.wait(|workload, timeout| {
            let ends = Instant::now() + timeout;
            let next = || workload.next(trigger, ends.saturating_duration_since(Instant::now()));
            std::iter::from_fn(next).find(|server| cluster.is_running(*server))
        })
    }

    /// Waits for a server, for the time that is left; the scenario stands still meanwhile.
    fn wait(&mut self, next: impl FnOnce(&W, Duration) -> Option<ServerId>) -> Option<ServerId> {
        let begins = Instant::now();
        let left = millis(TRIGGER_TIMEOUT_IN_ALL).saturating_sub(self.waited);
        let server = next(&self.workload, left.min(millis(TRIGGER_TIMEOUT)));
        self.waited += begins.elapsed();
        server
    }

    fn crash(&mut self, server: ServerId) {
        self.cluster.crash(server);
        self.disconnected.retain(|other| *other != server);
        self.paused.retain(|other| *other != server);
        self.crashed.push_back(server);
    }

    /// Starts and connects a crashed server.
    fn come_back(&mut self, server: ServerId) -> Result {
        self.crashed.retain(|other| *other != server);
        self.cluster.start(server)?;
        self.workload.restarted(server);
        self.cluster.connect(server);
        self.workload.rejoined();
        Ok(())
    }

    fn start(&mut self, back: Back) -> Result<Vec<ServerId>> {
        let servers = of(&self.crashed, back);
        servers.iter().try_for_each(|server| self.come_back(*server))?;
        Ok(servers)
    }

    fn disconnect(&mut self, server: ServerId) {
        self.cluster.disconnect(server);
        if !self.disconnected.contains(&server) {
            self.disconnected.push_back(server);
        }
    }

    fn connect(&mut self, back: Back) -> Vec<ServerId> {
        let servers = of(&self.disconnected, back);
        for server in &servers {
            self.disconnected.retain(|other| other != server);
            self.cluster.connect(*server);
        }
        servers
    }

    fn partition(&self, groups: &[Vec<Victim>]) -> String {
        let leader = groups.iter().flatten().any(|victim| *victim == Victim::Leader);
        let leader = leader.then(|| self.workload.leader()).flatten();
        let parties = |it: &Victim| {
            if *it == Victim::Leader { Vec::from_iter(leader) } else { self.parties(*it) }
        };
        let groups: Vec<Vec<ServerId>> =
            groups.iter().map(|group| group.iter().flat_map(parties).collect()).collect();
        self.cluster.partition(&groups);
        leader.map_or_else(String::new, |leader| named(Victim::Leader, &[leader]))
    }

    fn cut(&self, from: Victim, to: Victim, cut: fn(&Cluster<S>, ServerId, ServerId)) -> String {
        let (senders, receivers) = (self.parties(from), self.parties(to));
        for &sender in &senders {
            for &receiver in &receivers {
                cut(self.cluster, sender, receiver);
            }
        }
        match (from, to) {
            _ if receivers.is_empty() => named(to, &[]),
            (Victim::Leader | Victim::Role(_), _) => named(from, &senders),
            (_, Victim::Leader | Victim::Role(_)) => named(to, &receivers),
            _ => String::new(),
        }
    }

    fn hold(&mut self, chosen: &scenario::Messages) -> String {
        let mut messages =
            if chosen.are_replies { Messages::replies() } else { Messages::requests() };
        let mut whom = String::new();
        for (victim, narrow) in
            [chosen.from, chosen.to].into_iter().zip([Messages::sent_by_any, Messages::sent_to_any])
        {
            let Some(victim) = victim else { continue };
            let parties = self.parties(victim);
            if parties.is_empty() {
                return named(victim, &[]);
            }
            if matches!(victim, Victim::Leader | Victim::Role(_)) {
                whom = named(victim, &parties);
            }
            messages = narrow(messages, parties);
        }
        let messages = chosen.method.as_deref().into_iter().fold(messages, Messages::method);
        let messages = chosen.during.map(millis).into_iter().fold(messages, Messages::during);
        self.holds.push_back(self.cluster.hold(messages));
        whom
    }

    fn end_holds(&mut self, holds: Holds, end: fn(&Hold)) -> String {
        let ending = if holds == Holds::All { self.holds.len() } else { self.holds.len().min(1) };
        let ending: Vec<Hold> = self.holds.drain(..ending).collect();
        let messages: usize = ending.iter().map(Hold::count).sum();
        ending.iter().for_each(end);
        match messages {
            0 => ": nothing was held".to_owned(),
            1 => ": 1 message".to_owned(),
            many => format!(": {many} messages"),
        }
    }

    fn pause(&mut self, server: ServerId) {
        if !self.cluster.is_paused(server) {
            self.cluster.pause(server);
            self.paused.push_back(server);
        }
    }

    fn resume(&mut self, back: Back) -> String {
        let servers = of(&self.paused, back);
        for server in &servers {
            self.paused.retain(|other| other != server);
            self.cluster.resume(*server);
            self.workload.rejoined();
        }
        brought_back(back, &servers)
    }
}

/// Whether `action` begins a fault, and is neither the end of one nor a client's work.
fn is_fault(action: &Action) -> bool {
    use Action::{Call, Connect, Discard, Heal, Release, Resume, Start, Submit};
    let ends_fault =
        matches!(action, Start(_) | Connect(_) | Heal | Release(_) | Discard(_) | Resume(_));
    !ends_fault && !matches!(action, Submit { .. } | Call { .. })
}

fn millis(time: Millis) -> Duration {
    Duration::from_millis(time.0.into())
}

/// Those of `away` that are meant.
fn of(away: &VecDeque<ServerId>, back: Back) -> Vec<ServerId> {
    match back {
        Back::Longest => away.front().copied().into_iter().collect(),
        Back::Server(server) => away.iter().copied().filter(|other| *other == server).collect(),
        Back::All => away.iter().copied().collect(),
    }
}

/// ": server 2", or what it means that there is nobody; nothing for a server that has a number
/// already and was found.
fn named(victim: Victim, servers: &[ServerId]) -> String {
    match (victim, servers) {
        (Victim::Leader, []) => ": there is no leader".to_owned(),
        (Victim::Server(_), []) => ": it is not running".to_owned(),
        (Victim::Role(_), []) => ": none is running".to_owned(),
        (Victim::Next(_), []) => NONE_IN_TIME.to_owned(),
        (_, []) => ": no server is running".to_owned(),
        (Victim::Server(_), _) => String::new(),
        _ => format!(": {}", name_servers(servers)),
    }
}

/// The same for those that come back.
fn brought_back(back: Back, servers: &[ServerId]) -> String {
    match (back, servers) {
        (_, []) => ": no server was away".to_owned(),
        (Back::Server(_), _) => String::new(),
        _ => format!(": {}", name_servers(servers)),
    }
}

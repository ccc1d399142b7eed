//! Carries out the events of a scenario on any cluster.

use std::collections::VecDeque;

use labrt::thread;
use labrt::time::{Duration, Instant, MAX_DRIFT_PERCENT};
pub use scenario::{Access, Trigger};
use scenario::{
    Action, Back, Event, Holds, Millis, Scenario, TRIGGER_TIMEOUT, TRIGGER_TIMEOUT_IN_ALL, Victim,
};

use crate::cluster::{Hold, Messages, ServerId, Servers, name_servers};
use crate::{Cluster, Result};

const _: () = assert!(scenario::event::MAX_DRIFT_PERCENT.cast_unsigned() == MAX_DRIFT_PERCENT);

const NONE_IN_TIME: &str = ": there was none in time";

/// A lab's meaning for the words of a scenario. An event that finds no server does nothing.
pub trait Workload {
    /// Gives each of `servers` so many fresh requests. Returns what is to follow `submit` in the
    /// history: `: server 2 accepts 7`.
    fn submit(&mut self, servers: &[ServerId], count: u32) -> String;

    /// Lets `client` begin so many calls, without waiting for them. Returns whether it did: a
    /// client that is still in a call need not.
    fn call(&mut self, client: ServerId, access: Access, count: u32) -> bool {
        let _ = (client, access, count);
        false
    }

    /// The running server that `leader` stands for. It must not wait for a paused server.
    fn leader(&self) -> Option<ServerId> {
        None
    }

    /// Waits for the next server that does this, for at most `timeout`.
    fn next(&self, trigger: Trigger, timeout: Duration) -> Option<ServerId> {
        let _ = (trigger, timeout);
        None
    }

    /// `server` has started again, and is not connected yet.
    fn restarted(&self, server: ServerId) {
        let _ = server;
    }

    /// A server is back: it was started and connected, or it was resumed.
    fn rejoined(&self) {}
}

/// Carries out the events of one scenario.
pub struct Player<'a, S: Servers, W> {
    cluster: &'a Cluster<S>,
    /// The lab's part.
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
    /// A player of a cluster that has just been started.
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
        self.tell("the network heals");
        self.heal_network();
        self.heal_all()
    }

    /// Carries out the events, each at its time, and waits for the end of the scenario.
    pub fn play(&mut self, scenario: &Scenario) -> Result {
        self.cluster.duplicate(scenario.network.duplicate);
        for Event { at, action } in &scenario.events {
            self.sleep_until(*at);
            let done = self.carry_out(action)?;
            self.tell(&format!("{action}{done}"));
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

    /// Brings back every server that is away.
    pub fn heal_all(&mut self) -> Result {
        self.tell("every server comes back");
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

    /// Adds a line to the history of the run.
    pub fn tell(&self, what: &str) {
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
            Action::Crash(victim) => {
                let servers = self.find(*victim);
                for server in &servers {
                    self.crash(*server);
                }
                named(*victim, &servers)
            }
            Action::Restart(victim) => {
                let servers = self.find(*victim);
                for server in &servers {
                    self.crash(*server);
                }
                for server in &servers {
                    self.come_back(*server)?;
                }
                named(*victim, &servers)
            }
            Action::CrashAfterSave { nth, restarts } => {
                let (cluster, running) = (self.cluster, self.cluster.running());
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
            Action::Disconnect(victim) => {
                let servers = self.find(*victim);
                for server in &servers {
                    self.disconnect(*server);
                }
                named(*victim, &servers)
            }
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
            Action::Pause(victim) => self.pause(*victim),
            Action::Resume(back) => self.resume(*back),
            Action::Drift(victim, percent) => {
                let servers = self.find(*victim);
                for server in &servers {
                    self.cluster.drift(*server, *percent);
                }
                named(*victim, &servers)
            }
            Action::Heal => {
                self.cluster.mend();
                self.connect(Back::All);
                String::new()
            }
        })
    }

    /// The servers that run and are meant.
    fn find(&mut self, victim: Victim) -> Vec<ServerId> {
        match victim {
            Victim::Leader => self.workload.leader().into_iter().collect(),
            Victim::Server(server) => {
                Some(server).filter(|server| self.cluster.is_running(*server)).into_iter().collect()
            }
            Victim::Client(_) => self.one(victim).into_iter().collect(),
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

    /// The single server or client that is meant, whether or not it runs.
    fn one(&self, victim: Victim) -> Option<ServerId> {
        match victim {
            Victim::Server(server) => Some(server),
            Victim::Client(client) => self.cluster.clients().nth(client),
            _ => self.workload.leader(),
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
        let one = |it: &Victim| if *it == Victim::Leader { leader } else { self.one(*it) };
        let groups: Vec<Vec<ServerId>> =
            groups.iter().map(|group| group.iter().filter_map(one).collect()).collect();
        self.cluster.partition(&groups);
        leader.map_or_else(String::new, |leader| named(Victim::Leader, &[leader]))
    }

    fn cut(&self, from: Victim, to: Victim, cut: fn(&Cluster<S>, ServerId, ServerId)) -> String {
        let (Some(sender), Some(receiver)) = (self.one(from), self.one(to)) else {
            return named(Victim::Leader, &[]);
        };
        cut(self.cluster, sender, receiver);
        match (from, to) {
            (Victim::Leader, _) => named(from, &[sender]),
            (_, Victim::Leader) => named(to, &[receiver]),
            _ => String::new(),
        }
    }

    fn hold(&mut self, chosen: &scenario::Messages) -> String {
        let mut messages =
            if chosen.are_replies { Messages::replies() } else { Messages::requests() };
        let mut whom = String::new();
        for (victim, narrow) in
            [chosen.from, chosen.to].into_iter().zip([Messages::from, Messages::to])
        {
            let Some(victim) = victim else { continue };
            let Some(party) = self.one(victim) else { return named(Victim::Leader, &[]) };
            messages = narrow(messages, party);
            if victim == Victim::Leader {
                whom = named(victim, &[party]);
            }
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

    fn pause(&mut self, victim: Victim) -> String {
        let servers = self.find(victim);
        for &server in servers.iter().filter(|server| !self.cluster.is_paused(**server)) {
            self.cluster.pause(server);
            self.paused.push_back(server);
        }
        named(victim, &servers)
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

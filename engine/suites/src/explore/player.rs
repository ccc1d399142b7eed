//! Events, carried out.

use std::collections::VecDeque;

use contracts::raft::{Command, ServerId, Started};
use labrt::thread;
use labrt::time::{Duration, Instant};
use scenario::{
    Action, Back, Event, Millis, Scenario, TRIGGER_TIMEOUT, TRIGGER_TIMEOUT_IN_ALL, Victim,
};

use crate::Result;
use crate::raft::{Cluster, name_servers};

const NONE_IN_TIME: &str = ": there was none in time";

/// Carries out the events of one scenario.
pub(super) struct Player<'a> {
    cluster: &'a Cluster,
    pace: Duration,
    began: Instant,
    /// Time for which the scenario stood still, since it waited for what a server was to do.
    waited: Duration,
    /// Crashed servers, those that have been away the longest first.
    crashed: VecDeque<ServerId>,
    /// Servers that run and are disconnected, likewise.
    disconnected: VecDeque<ServerId>,
    /// The last command that was given to a server. Each is fresh: none is ever equal to another.
    last_command: i64,
}

impl<'a> Player<'a> {
    /// A player of a cluster that has just been started, whose state machines take `pace` for each
    /// command in the safety phase.
    pub(super) fn new(cluster: &'a Cluster, pace: Duration) -> Self {
        let player = Self {
            cluster,
            pace,
            began: Instant::now(),
            waited: Duration::ZERO,
            crashed: VecDeque::new(),
            disconnected: VecDeque::new(),
            last_command: 0,
        };
        player.slow_down();
        player
    }

    /// Tells all servers, also those that have just started, how long their state machines take.
    fn slow_down(&self) {
        if !self.pace.is_zero() {
            self.cluster.slow_down(self.pace);
        }
    }

    /// A command that was not there before.
    fn command(&mut self) -> Command {
        self.last_command += 1;
        Command::Int(self.last_command)
    }

    /// A fresh command that these servers must commit.
    pub(super) fn last_command(&mut self, servers: &[ServerId]) -> Command {
        let command = self.command();
        let who = match servers.len() {
            all if all == self.cluster.size() => "all servers".to_owned(),
            _ => name_servers(servers),
        };
        self.tell(&format!("{who} are to agree on command {command}"));
        command
    }

    /// The safety phase.
    pub(super) fn play(&mut self, scenario: &Scenario) -> Result {
        for Event { at, action } in &scenario.events {
            self.sleep_until(*at);
            let done = self.carry_out(action)?;
            self.tell(&format!("{action}{done}"));
        }
        self.sleep_until(scenario.until);
        Ok(())
    }

    /// Repairs the network. Answers who runs and is connected, if that is a majority and not all.
    pub(super) fn heal_network(&mut self) -> Option<Vec<ServerId>> {
        let committed = self.cluster.applied().commands().len();
        self.tell(&format!("the network heals; committed so far: {committed}"));
        self.cluster.reliable(true);
        self.cluster.long_reordering(false);
        self.cluster.mend();
        if !std::mem::take(&mut self.pace).is_zero() {
            self.cluster.slow_down(Duration::ZERO);
        }
        let present = self.cluster.connected();
        let (all, there) = (self.cluster.size(), present.len());
        (there < all && 2 * there > all).then_some(present)
    }

    /// Brings back every server that is away.
    pub(super) fn heal_all(&mut self) -> Result {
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

    fn tell(&self, what: &str) {
        let at = self.began.elapsed().as_secs_f64();
        self.cluster.ctx().did(format!("{at:8.3} s  {what}"));
    }

    /// Does it, and says to whom it was done where the action does not.
    fn carry_out(&mut self, action: &Action) -> Result<String> {
        Ok(match action {
            Action::Submit { to, count } => self.submit(*to, *count),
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
                let Some(server) =
                    self.wait(|timeout| cluster.crash_after_save(&running, *nth, timeout, || ()))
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
            Action::Cut { from, to } => self.cut(*from, *to),
            Action::Heal => {
                self.cluster.mend();
                self.connect(Back::All);
                String::new()
            }
        })
    }

    /// The leader of the highest term, of the servers that run.
    fn leader(&self) -> Option<ServerId> {
        let claims = self.cluster.running().into_iter().filter_map(|server| {
            let (term, leads) = self.cluster.state(server)?;
            leads.then_some((term, server))
        });
        claims.max().map(|(_, leader)| leader)
    }

    /// The servers that run and are meant.
    fn find(&mut self, victim: Victim) -> Vec<ServerId> {
        match victim {
            Victim::Leader => self.leader().into_iter().collect(),
            Victim::Server(server) => {
                Some(server).filter(|server| self.cluster.is_running(*server)).into_iter().collect()
            }
            Victim::Others => {
                let leader = self.leader();
                let running = self.cluster.running().into_iter();
                running.filter(|server| Some(*server) != leader).collect()
            }
            Victim::All => self.cluster.running(),
            Victim::Next(trigger) => {
                let cluster = self.cluster;
                self.wait(|timeout| cluster.next(trigger, timeout)).into_iter().collect()
            }
        }
    }

    /// Waits for a server, for the time that is left; the scenario stands still meanwhile.
    fn wait(&mut self, next: impl FnOnce(Duration) -> Option<ServerId>) -> Option<ServerId> {
        let begins = Instant::now();
        let left = millis(TRIGGER_TIMEOUT_IN_ALL).saturating_sub(self.waited);
        let server = next(left.min(millis(TRIGGER_TIMEOUT)));
        self.waited += begins.elapsed();
        server
    }

    fn submit(&mut self, to: Victim, count: u32) -> String {
        let mut answers = Vec::new();
        for server in self.find(to) {
            for _ in 0..count {
                let command = self.command();
                if let Some(started) = self.cluster.submit(server, &command) {
                    answers.push((server, command, started));
                }
            }
        }
        accepted(&answers)
    }

    fn crash(&mut self, server: ServerId) {
        self.cluster.crash(server);
        self.disconnected.retain(|other| *other != server);
        self.crashed.push_back(server);
    }

    /// Starts and connects a crashed server.
    fn come_back(&mut self, server: ServerId) -> Result {
        self.crashed.retain(|other| *other != server);
        self.cluster.restart_and_ask(server)?;
        self.slow_down();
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
        let leader = leader.then(|| self.leader()).flatten();
        let one = |victim: &Victim| match victim {
            Victim::Server(server) => Some(*server),
            _ => leader,
        };
        let groups: Vec<Vec<ServerId>> =
            groups.iter().map(|group| group.iter().filter_map(one).collect()).collect();
        self.cluster.partition(&groups);
        leader.map_or_else(String::new, |leader| named(Victim::Leader, &[leader]))
    }

    fn cut(&self, from: Victim, to: Victim) -> String {
        let one = |victim| match victim {
            Victim::Server(server) => Some(server),
            _ => self.leader(),
        };
        let (Some(from_server), Some(to_server)) = (one(from), one(to)) else {
            return named(Victim::Leader, &[]);
        };
        self.cluster.cut(from_server, to_server);
        match (from, to) {
            (Victim::Server(_), Victim::Server(_)) => String::new(),
            (Victim::Server(_), _) => named(to, &[to_server]),
            _ => named(from, &[from_server]),
        }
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

/// The commands that were accepted, in words: ": server 2 accepts 7 at index 3 in term 1".
fn accepted(answers: &[(ServerId, Command, Started)]) -> String {
    let (Some(first), Some(last)) = (answers.first(), answers.last()) else {
        return ": no server accepts it".to_owned();
    };
    let same = answers.iter().all(|(server, ..)| *server == first.0);
    if same && answers.len() > 1 {
        let (server, from, Started { index, term }) = first;
        let (_, to, Started { index: to_index, .. }) = last;
        return format!(
            ": server {server} accepts {from} to {to} at indices {index} to {to_index} in term \
             {term}"
        );
    }
    let one = |(server, command, Started { index, term }): &(ServerId, Command, Started)| {
        format!("server {server} accepts {command} at index {index} in term {term}")
    };
    format!(": {}", answers.iter().map(one).collect::<Vec<_>>().join(", "))
}

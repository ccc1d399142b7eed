//! A workload that tries many times to produce the situation in Figure 8 of the Raft paper.
//!
//! A leader fails just after it has accepted a command, usually before the command is committed.
//! When too few servers remain for a majority, one server recovers, possibly with uncommitted
//! entries. A faulty leader commits an entry of an earlier term by counting its replicas (Figure 8,
//! c and d; §5.4.2). Such a leader eventually applies an entry that another server then overwrites.

use labkit::Result;
use labrt::thread;
use labrt::time::Duration;
use raft_api::ServerId;
use rand::RngExt;

use super::Cluster;
use super::agree::random_command;

/// Descriptions of the steps of the [`Figure8`] workload.
pub const FIGURE8_STEPS: &[&str] = &[
    "1. Submit a command to every running server. A connected server that accepts its command is \
     the leader",
    "2. Wait for a random time: short in 90 % of the rounds, and up to 0.5 s in the other rounds",
    "3. Crash or disconnect the leader (on an unreliable network, only in about half of the \
     rounds)",
    "4. If fewer than a majority of the servers are available, restart or reconnect a random \
     server",
    "5. Restart or reconnect all failed servers, and commit a final command on all five servers",
];

/// The way in which the workload makes a leader fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The leader crashes, and is later restarted.
    Crash,
    /// The leader is disconnected, and is later reconnected.
    Disconnect,
}

/// Specifies how the workload chooses a server to recover when fewer than a majority of the servers
/// are up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartChoice {
    /// Choose a random server among the servers that are down (COMP385).
    OneThatIsDown,
    /// Choose a random server among all servers, and do nothing if that server is already up
    /// (CS350).
    IfDrawn,
}

/// The parameters of the workload that reproduces Figure 8 of the Raft paper. Each course uses
/// different values.
#[derive(Clone, Copy, Debug)]
pub struct Figure8 {
    /// Number of iterations. In each iteration, a command is submitted and the leader may fail.
    pub iterations: u32,
    /// Maximum duration of a short sleep, in milliseconds. Most iterations sleep for a uniformly
    /// random time between 0 and this value.
    pub short_ms: u64,
    /// Maximum duration of a long sleep, in milliseconds.
    pub long_ms: u64,
    /// Percentage of iterations with a long sleep.
    pub long_percent: u32,
    /// Whether a failing leader crashes or is disconnected.
    pub fault: Fault,
    /// Probability, in percent, that the leader fails in an iteration that has a leader.
    pub fault_percent: u32,
    /// How to choose the server that recovers when fewer than a majority of the servers are up.
    pub restart_choice: RestartChoice,
    /// The zero-based iteration at which the network starts to reorder replies, or `None` to
    /// disable reordering.
    pub reorder_from: Option<u32>,
}

impl Figure8 {
    /// The parameters that COMP385 uses on a reliable network.
    pub const COMP385: Self = Self {
        iterations: 1000,
        short_ms: 14,
        long_ms: 499,
        long_percent: 10,
        fault: Fault::Crash,
        fault_percent: 100,
        restart_choice: RestartChoice::OneThatIsDown,
        reorder_from: None,
    };

    /// The parameters that COMP385 uses on an unreliable network.
    pub const COMP385_UNRELIABLE: Self =
        Self { fault_percent: 50, reorder_from: Some(200), ..Self::COMP385 };

    /// The parameters that CS350 uses on a reliable network.
    pub const CS350: Self =
        Self { short_ms: 12, restart_choice: RestartChoice::IfDrawn, ..Self::COMP385 };

    /// The parameters that CS350 uses on an unreliable network.
    pub const CS350_UNRELIABLE: Self = Self {
        fault: Fault::Disconnect,
        fault_percent: 50,
        reorder_from: Some(200),
        ..Self::CS350
    };

    /// Runs the workload on a cluster of five servers.
    pub fn run(&self, cluster: &Cluster) -> Result {
        cluster.agree_on_any(1)?;
        for iteration in 0..self.iterations {
            if self.reorder_from == Some(iteration) {
                cluster.long_reordering(true);
            }
            cluster.ctx().round(iteration + 1, self.iterations);
            self.run_iteration(cluster)?;
        }
        cluster.ctx().rounds_over();

        cluster.step(5);
        for server in cluster.servers() {
            if !self.is_up(cluster, server) {
                self.recover_server(cluster, server)?;
            }
        }
        cluster.agree_on_any(cluster.size())?;
        Ok(())
    }

    fn run_iteration(&self, cluster: &Cluster) -> Result {
        cluster.step(1);
        let leader = submit_to_all(cluster);

        cluster.step(2);
        let mut rng = labrt::rand::rng();
        let max_sleep_ms =
            if rng.random_range(0..100) < self.long_percent { self.long_ms } else { self.short_ms };
        // Sleep for whole milliseconds, so that the sleep is sometimes zero and the leader fails
        // immediately after it accepts the command.
        thread::sleep(Duration::from_millis(rng.random_range(0..=max_sleep_ms)));

        cluster.step(3);
        if let Some(leader) = leader
            && rng.random_range(0..100) < self.fault_percent
        {
            match self.fault {
                Fault::Crash => cluster.crash(leader),
                Fault::Disconnect => cluster.disconnect(leader),
            }
        }

        cluster.step(4);
        let down_servers: Vec<ServerId> =
            cluster.servers().filter(|server| !self.is_up(cluster, *server)).collect();
        let majority = cluster.size() / 2 + 1;
        if cluster.size() - down_servers.len() >= majority {
            return Ok(());
        }
        let chosen_server = match self.restart_choice {
            RestartChoice::OneThatIsDown => down_servers[rng.random_range(0..down_servers.len())],
            RestartChoice::IfDrawn => cluster.random_server(),
        };
        if down_servers.contains(&chosen_server) {
            self.recover_server(cluster, chosen_server)?;
        }
        Ok(())
    }

    fn is_up(&self, cluster: &Cluster, server: ServerId) -> bool {
        match self.fault {
            Fault::Crash => cluster.is_running(server),
            Fault::Disconnect => cluster.is_connected(server),
        }
    }

    fn recover_server(&self, cluster: &Cluster, server: ServerId) -> Result {
        if self.fault == Fault::Crash {
            cluster.start(server)?;
        }
        cluster.connect(server);
        Ok(())
    }
}

/// Submits a different random command to each running server. Returns the last connected server
/// that accepted its command, if any.
fn submit_to_all(cluster: &Cluster) -> Option<ServerId> {
    let mut leader = None;
    for server in cluster.running() {
        let accepted = cluster.submit(server, &random_command()).is_some();
        if accepted && cluster.is_connected(server) {
            leader = Some(server);
        }
    }
    leader
}

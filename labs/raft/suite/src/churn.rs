//! A workload in which servers crash, disconnect and recover while clients submit commands.

use std::collections::BTreeSet;
use std::sync::Arc;

use labkit::Result;
use labkit::threads::join;
use labrt::sync::atomic::{AtomicBool, Ordering};
use labrt::thread;
use labrt::time::Duration;
use raft_api::{Command, LogIndex};
use rand::RngExt;

use super::agree::random_command;
use super::{Cluster, election_time};

/// Descriptions of the steps of the [`churn`] workload.
pub const CHURN_STEPS: &[&str] = &[
    "1. Start three clients that keep submitting commands",
    "2. Disconnect, restart and crash servers at random",
    "3. Make the network reliable, restart the crashed servers, and reconnect all servers",
    "4. Stop the clients",
    "5. Commit one more command on all servers",
    "6. Check that the log contains every command that a client saw as committed",
];

/// Number of clients that submit commands concurrently.
const CLIENT_COUNT: u64 = 3;
/// Number of rounds of random crashes, disconnections and recoveries.
const ROUNDS: u32 = 20;
/// Delays in milliseconds for a client that waits for a commit. Before each delay, the client
/// checks whether its command is committed.
const POLL_DELAYS_MS: [u64; 5] = [10, 20, 50, 100, 200];

/// Runs several clients while servers crash, disconnect and recover at random. Checks that the
/// final log contains every command that a client saw committed.
pub fn churn(cluster: &Cluster) -> Result {
    cluster.step(1);
    let stop = Arc::new(AtomicBool::new(false));
    let clients: Vec<_> = (0..CLIENT_COUNT)
        .map(|client_id| {
            let stop = Arc::clone(&stop);
            cluster.client(format!("client {client_id}"), move |cluster| {
                Ok(run_client(cluster, client_id, &stop))
            })
        })
        .collect();

    cluster.step(2);
    for round in 1..=ROUNDS {
        cluster.ctx().round(round, ROUNDS);
        inject_random_faults(cluster)?;
        thread::sleep(election_time() * 7 / 10);
    }
    cluster.ctx().rounds_over();

    cluster.step(3);
    thread::sleep(election_time());
    cluster.reliable(true);
    for server in cluster.servers() {
        if !cluster.is_running(server) {
            cluster.start(server)?;
        }
        cluster.connect(server);
    }

    cluster.step(4);
    stop.store(true, Ordering::SeqCst);
    let committed: Vec<Command> = clients.into_iter().flat_map(join).collect();
    thread::sleep(election_time());

    cluster.step(5);
    let last = cluster.agree_on_any(cluster.size())?;

    cluster.step(6);
    let log = log_up_to(cluster, last)?;
    match committed.iter().find(|command| !log.contains(command)) {
        None => Ok(()),
        Some(missing) => Err(cluster.ctx().failure(format!(
            "a client saw that command {missing} was committed, but the final log (up to index \
             {last}) does not contain that command"
        ))),
    }
}

/// Disconnects, recovers and crashes servers at random. Each of these three actions has its own
/// probability and chooses its own random server.
fn inject_random_faults(cluster: &Cluster) -> Result {
    let with_probability = |percent| labrt::rand::rng().random_range(0..100) < percent;
    if with_probability(20) {
        cluster.disconnect(cluster.random_server());
    }
    if with_probability(50) {
        let server = cluster.random_server();
        if !cluster.is_running(server) {
            cluster.start(server)?;
        }
        cluster.connect(server);
    }
    if with_probability(20) {
        cluster.crash(cluster.random_server());
    }
    Ok(())
}

/// Submits random commands until `stop` is set. Returns the commands that this client saw
/// committed.
fn run_client(cluster: &Cluster, client_id: u64, stop: &AtomicBool) -> Vec<Command> {
    let mut committed = Vec::new();
    while !stop.load(Ordering::SeqCst) {
        let command = random_command();
        let mut accepted = None;
        for server in cluster.servers() {
            accepted = cluster.submit(server, &command).or(accepted);
        }
        match accepted {
            Some(started) if is_committed(cluster, started.index, &command) => {
                committed.push(command);
            }
            Some(_) => {}
            None => thread::sleep(Duration::from_millis(79 + 17 * client_id)),
        }
    }
    committed
}

/// Polls briefly until a server has applied `index`. Returns `true` if the applied command is
/// `command`, and `false` if it is a different command or the wait times out.
fn is_committed(cluster: &Cluster, index: LogIndex, command: &Command) -> bool {
    for pause in POLL_DELAYS_MS {
        if let Some(applied) = cluster.committed(index).command {
            return applied == *command;
        }
        thread::sleep(Duration::from_millis(pause));
    }
    false
}

/// Waits until all servers have applied every index up to `last`, and returns the applied commands.
fn log_up_to(cluster: &Cluster, last: LogIndex) -> Result<BTreeSet<Command>> {
    let mut log = BTreeSet::new();
    for index in 1..=last {
        log.extend(cluster.wait(index, cluster.size(), None)?);
    }
    Ok(log)
}

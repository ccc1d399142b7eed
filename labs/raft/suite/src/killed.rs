//! Workload: servers that are killed, and what must not go on after that.

use labkit::{Failure, PropertyCheck, Result};
use labrt::thread;
use labrt::time::Duration;
use labrt::waits::{Thread, told};
use labrt::world;
use raft_api::{Command, ServerId};

use super::{Cluster, Threads};

/// The name of the property in reports.
const PROPERTY: &str = "killed servers end";
/// A killed server's threads have ended by now: what they called has failed, and what they slept
/// for is over.
const ENDED: Duration = Duration::from_secs(10);

/// The steps of [`killed_servers_end`].
pub const KILLED_STEPS: &[&str] = &[
    "1. Start three servers anew, each watched",
    "2. Agree on a command",
    "3. Disconnect a follower, and start commands on the leader",
    "4. Crash all servers in the middle of that",
    "5. Expect all their threads to have ended after 10 s",
    "6. Start them again, and crash them before there is a leader",
    "7. Expect all their threads to have ended after 10 s",
];

/// Three servers, killed while they work and while they do not lead yet.
pub fn killed_servers_end(cluster: &Cluster) -> Result {
    cluster.step(1);
    let threads = start_watched(cluster)?;

    cluster.step(2);
    cluster.agree(1, 3)?;

    cluster.step(3);
    let leader = cluster.one_leader()?;
    cluster.disconnect(cluster.after(leader, 1));
    for command in 2..12 {
        cluster.submit(leader, &Command::from(command));
    }

    cluster.step(4);
    cluster.servers().for_each(|server| cluster.crash(server));

    cluster.step(5);
    all_ended(cluster, &threads)?;

    cluster.step(6);
    let threads = start_watched(cluster)?;
    cluster.servers().for_each(|server| cluster.crash(server));

    cluster.step(7);
    all_ended(cluster, &threads)
}

/// Starts all servers anew and connects them; gives the threads of each.
pub(super) fn start_watched(cluster: &Cluster) -> Result<Vec<Threads>> {
    let threads: Result<Vec<Threads>> =
        cluster.servers().map(|server| cluster.start_watched(server)).collect();
    cluster.connect_all(cluster.servers());
    threads
}

/// Expects that none of these threads, some of each server, lives 10 s from now. All servers have
/// just been killed.
pub fn all_ended(cluster: &Cluster, threads: &[Threads]) -> Result {
    thread::sleep(ENDED);
    for (server, threads) in cluster.servers().zip(threads) {
        let living = threads.living();
        let not_observed =
            living.is_none().then(|| "the servers do not report their threads".to_owned());
        cluster.ctx().record_check(PropertyCheck::new(PROPERTY, 1, not_observed));
        let living = living.unwrap_or_default();
        if !living.is_empty() {
            return Err(still_there(cluster, server, living));
        }
    }
    Ok(())
}

fn still_there(cluster: &Cluster, server: ServerId, living: Vec<Thread>) -> Failure {
    let message = format!(
        "expected all threads of server {server} to have ended {} s after it was killed; still \
         alive: {}",
        ENDED.as_secs(),
        living.len()
    );
    let details = told(&[living], world::elapsed());
    Failure { property: Some(PROPERTY.into()), details, ..cluster.ctx().failure(message) }
}

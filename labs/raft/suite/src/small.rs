//! Workload: clusters of one and of two servers.
//!
//! No course starts them, and each is the end of a rule: one server is a majority by itself, whom
//! nobody answers; of two servers neither can do without the other.

use labkit::Result;
use labrt::thread;
use raft_api::{Command, LogIndex};

use super::{Cluster, election_time};

/// How often [`one_server`] restarts it.
const RESTARTS: u32 = 3;

/// The steps of [`one_server`].
pub const ONE_SERVER_STEPS: &[&str] = &[
    "1. Wait for the only server to lead, by its own vote",
    "2. Agree on a command, which nobody else has to store",
    "3. Restart the server",
    "4. Agree on another command, behind those before",
];

/// One server: it is elected, commits, and keeps what it has, without any answer.
pub fn one_server(cluster: &Cluster) -> Result {
    cluster.step(1);
    let only = cluster.one_leader()?;

    cluster.step(2);
    agree_at(cluster, 1)?;

    for round in 1..=RESTARTS {
        cluster.ctx().round(round, RESTARTS);
        cluster.step(3);
        cluster.restart(only)?;

        cluster.step(4);
        agree_at(cluster, LogIndex::from(round) + 1)?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}

/// Agrees on a fresh command, which must be the `nth` in the log: one server loses nothing.
fn agree_at(cluster: &Cluster, nth: LogIndex) -> Result {
    let command = Command::Int(nth.cast_signed());
    let at = cluster.agree_at_once(command.clone(), 1)?;
    cluster.is_nth_command(command, at, nth)
}

/// The steps of [`two_servers`].
pub const TWO_SERVERS_STEPS: &[&str] = &[
    "1. Agree on a command on two servers",
    "2. Disconnect the follower, and start a command on the leader",
    "3. Expect nobody to commit it",
    "4. Connect the follower again, and agree on two servers",
    "5. Crash the leader",
    "6. Expect no leader",
    "7. Restart it, and agree on two servers",
];

/// Two servers: one of them commits nothing, and elects nobody.
pub fn two_servers(cluster: &Cluster) -> Result {
    cluster.step(1);
    let last = cluster.agree(1, 2)?;

    cluster.step(2);
    let leader = cluster.one_leader()?;
    let follower = cluster.after(leader, 1);
    cluster.disconnect(follower);
    let started = cluster.submit(leader, &Command::Int(2));

    cluster.step(3);
    thread::sleep(2 * election_time());
    cluster.nobody_committed(started.map_or(last + 1, |started| started.index))?;

    cluster.step(4);
    cluster.connect(follower);
    cluster.agree(3, 2)?;

    cluster.step(5);
    let leader = cluster.one_leader()?;
    cluster.crash(leader);

    cluster.step(6);
    thread::sleep(2 * election_time());
    cluster.no_leader()?;

    cluster.step(7);
    cluster.restart(leader)?;
    cluster.agree(4, 2)?;
    Ok(())
}

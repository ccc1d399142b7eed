//! Workloads for clusters of one or two servers.
//!
//! The course suites do not test these sizes, which are the edge cases of the majority rule. A
//! single server is a majority by itself and never receives a reply. In a cluster of two servers,
//! neither server can make progress alone.

use labkit::Result;
use labrt::thread;
use raft_api::{Command, LogIndex};

use super::{Cluster, election_time};

/// Number of times that [`one_server`] restarts the server.
const RESTARTS: u32 = 3;

/// Descriptions of the steps of the [`one_server`] workload.
pub const ONE_SERVER_STEPS: &[&str] = &[
    "1. Wait until the only server elects itself as the leader",
    "2. Commit a command on the only server, which is a majority by itself",
    "3. Restart the server",
    "4. Commit a new command, and check that it comes after the earlier commands in the log",
];

/// Checks that a single server elects itself, commits commands, and keeps its log across restarts.
pub fn one_server(cluster: &Cluster) -> Result {
    cluster.step(1);
    let server = cluster.one_leader()?;

    cluster.step(2);
    commit_nth_command(cluster, 1)?;

    for round in 1..=RESTARTS {
        cluster.ctx().round(round, RESTARTS);
        cluster.step(3);
        cluster.restart(server)?;

        cluster.step(4);
        commit_nth_command(cluster, LogIndex::from(round) + 1)?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}

/// Commits a new command, and checks that it is the `nth` command in the log. The position is
/// predictable, because a single server never loses an entry.
fn commit_nth_command(cluster: &Cluster, nth: LogIndex) -> Result {
    let command = Command::Int(nth.cast_signed());
    let index = cluster.agree_at_once(command.clone(), 1)?;
    cluster.expect_nth_command(command, index, nth)
}

/// Descriptions of the steps of the [`two_servers`] workload.
pub const TWO_SERVERS_STEPS: &[&str] = &[
    "1. Commit a command on both servers",
    "2. Disconnect the follower, and submit a command to the leader",
    "3. Check that no server commits the command, because the leader has no majority",
    "4. Reconnect the follower, and commit a command on both servers",
    "5. Crash the leader",
    "6. Check that the remaining server does not become the leader",
    "7. Restart the crashed server, and commit a command on both servers",
];

/// Checks that a server in a cluster of two can neither commit a command nor win an election
/// without the other server.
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

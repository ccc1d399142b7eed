//! Tests servers that miss log entries, or that are not told that their entries are committed.

use labkit::Result;
use labrt::thread;
use labrt::time::Duration;
use raft_api::LogIndex;

use super::super::efficiency::random_text;
use super::super::{Cluster, election_time};
use super::{expect_none_applied_after, last_applied_index, wait_for_messages};

/// The steps of [`missed_entries`].
pub const MISSED_ENTRIES_STEPS: &[&str] = &[
    "1. Disconnect one server before it receives any message",
    "2. Commit three commands on the four connected servers",
    "3. Disconnect a second server, which is a follower",
    "4. Commit ten commands of 5000 bytes each on the three connected servers",
    "5. Check that the two disconnected servers have not applied the commands that they missed",
    "6. Reconnect the two disconnected servers, and commit a command on all five servers",
    "7. Check that the missed commands were sent to the two reconnected servers by RPC",
];

/// Number of commands that are committed while two servers are disconnected.
const MISSED_COMMANDS: u64 = 10;
/// Size in bytes of each command that the disconnected servers miss.
const COMMAND_BYTES: usize = 5000;

/// Tests that two disconnected servers out of five get the entries that they missed only by RPC.
/// One server is disconnected from the start, and the other after three commands.
pub fn missed_entries(cluster: &Cluster) -> Result {
    cluster.step(1);
    let never_connected = cluster.random_server();
    cluster.disconnect(never_connected);

    cluster.step(2);
    for command in 1..=3_i64 {
        cluster.agree(command, 4)?;
    }

    cluster.step(3);
    let leader = cluster.one_leader()?;
    let others = [1, 2].map(|k| cluster.after(leader, k));
    let cut_off = if others[0] == never_connected { others[1] } else { others[0] };
    cluster.disconnect(cut_off);
    wait_for_messages();
    let applied_before = last_applied_index(cluster, cut_off);

    cluster.step(4);
    for _ in 0..MISSED_COMMANDS {
        cluster.agree(random_text(COMMAND_BYTES), 3)?;
    }

    cluster.step(5);
    thread::sleep(election_time());
    expect_none_applied_after(cluster, never_connected, 0)?;
    expect_none_applied_after(cluster, cut_off, applied_before)?;

    cluster.step(6);
    let bytes_before = cluster.ctx().network().total_bytes();
    cluster.connect_all([never_connected, cut_off]);
    cluster.agree(4, 5)?;

    cluster.step(7);
    let bytes_sent = cluster.ctx().network().total_bytes() - bytes_before;
    let min_bytes = 2 * MISSED_COMMANDS * COMMAND_BYTES as u64;
    if bytes_sent < min_bytes {
        return Err(cluster.ctx().failure(format!(
            "servers {never_connected} and {cut_off} applied {MISSED_COMMANDS} commands of \
             {COMMAND_BYTES} bytes each that they had missed. Sending these commands takes at \
             least {min_bytes} bytes, but the RPCs contained only {bytes_sent} bytes. Servers must \
             share data only by RPC"
        )));
    }
    Ok(())
}

/// The steps of [`untold_commits`]. The test repeats them in each round.
pub const UNTOLD_COMMITS_STEPS: &[&str] = &[
    "1. Commit a command on all five servers",
    "2. Block the leader's messages to all followers except one",
    "3. Submit three commands to the leader",
    "4. Disconnect the only follower that the leader can reach, and let the leader reach the other \
     followers again",
    "5. Commit one more command on the four connected servers",
    "6. Check that the disconnected follower has not applied the new commands",
    "7. Reconnect the follower, and commit a command on all five servers",
];

/// Number of rounds of the `untold_commits` test. The test is repeated because the follower may not
/// receive the entries in every round.
const ROUNDS: u32 = 3;
/// Time that the leader gets to send the entries to the only follower that it can reach. This time
/// is longer than a heartbeat interval, but too short for the other followers to start an election.
const REPLICATION_TIME: Duration = Duration::from_millis(150);

/// Tests that a follower does not apply entries that it stores, as long as it cannot know that they
/// are committed. The cluster has five servers.
pub fn untold_commits(cluster: &Cluster) -> Result {
    for round in 1..=ROUNDS {
        cluster.ctx().round(round, ROUNDS);
        let base = i64::from(round) * 10;

        cluster.step(1);
        cluster.agree(base, 5)?;

        cluster.step(2);
        let leader = cluster.one_leader()?;
        let follower = cluster.after(leader, round as usize);
        for other in cluster.servers().filter(|other| ![leader, follower].contains(other)) {
            cluster.cut(leader, other);
        }

        cluster.step(3);
        for command in base + 1..=base + 3 {
            cluster.submit(leader, &command.into());
        }
        thread::sleep(REPLICATION_TIME);

        cluster.step(4);
        cluster.disconnect(follower);
        let applied_before: LogIndex = last_applied_index(cluster, follower);
        cluster.heal_links();

        cluster.step(5);
        cluster.agree(base + 4, 4)?;

        cluster.step(6);
        wait_for_messages();
        expect_none_applied_after(cluster, follower, applied_before)?;

        cluster.step(7);
        cluster.connect(follower);
        cluster.agree(base + 5, 5)?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}

//! Tests network partitions in which the leader has no majority, or in which no partition has a
//! majority.

use labkit::Result;
use labrt::thread;
use raft_api::{Command, ServerId, Term};

use super::super::{Cluster, election_time};
use super::{
    expect_no_new_leader, expect_none_applied_after, last_applied_index, wait_for_messages,
};

/// The steps of [`minority`].
pub const MINORITY_STEPS: &[&str] = &[
    "1. Commit a command on all five servers",
    "2. Partition the leader and one follower from the other three servers",
    "3. Submit three commands to the leader, which is now in the minority partition",
    "4. Wait for a new leader in the majority partition, and commit three different commands there",
    "5. Check that the two servers in the minority partition apply no new command and elect no new \
     leader",
    "6. Heal the network, and commit a command on all five servers",
    "7. Check that no server has applied the commands that were submitted to the old leader",
];

/// Splits five servers into partitions of two and three, and checks that only the larger partition
/// makes progress. The old leader is in the smaller partition.
pub fn minority(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 5)?;

    cluster.step(2);
    let old_leader = cluster.one_leader()?;
    let minority_servers = [old_leader, cluster.after(old_leader, 1)];
    cluster.partition(&[minority_servers.to_vec()]);
    wait_for_messages();
    let applied_before = minority_servers.map(|server| last_applied_index(cluster, server));
    let term = cluster.term_of(old_leader);

    cluster.step(3);
    let lost_commands: [Command; 3] = [21, 22, 23].map(Command::from);
    for command in &lost_commands {
        cluster.submit(old_leader, command);
    }

    cluster.step(4);
    agree_in_majority(cluster, &minority_servers, term)?;

    cluster.step(5);
    thread::sleep(election_time());
    for (server, applied_index) in minority_servers.into_iter().zip(applied_before) {
        expect_none_applied_after(cluster, server, applied_index)?;
    }
    expect_no_new_leader(cluster, &minority_servers, term)?;

    cluster.step(6);
    cluster.heal_links();
    cluster.agree(41, 5)?;

    cluster.step(7);
    let applied = cluster.applied().commands();
    match lost_commands.iter().find(|command| applied.contains(command)) {
        None => Ok(()),
        Some(command) => Err(cluster.ctx().failure(format!(
            "command {command} was applied, although it cannot have been committed. Server \
             {old_leader} accepted the command while it could not reach a majority, and the \
             majority then committed different commands"
        ))),
    }
}

/// Waits for a leader that is not in `minority_servers` and whose term is greater than `term`. Then
/// submits commands to that leader until three servers have applied them.
fn agree_in_majority(cluster: &Cluster, minority_servers: &[ServerId], term: Term) -> Result {
    let start_time = labrt::time::Instant::now();
    let since = labrt::world::elapsed();
    while start_time.elapsed() < 10 * election_time() {
        let leader = cluster.one_leader()?;
        let is_new_leader = cluster
            .state(leader)
            .is_some_and(|(current_term, is_leader)| is_leader && current_term > term);
        if !is_new_leader || minority_servers.contains(&leader) {
            expect_no_new_leader(cluster, minority_servers, term)?;
            continue;
        }
        let mut started =
            [31, 32, 33].map(|command| cluster.submit(leader, &Command::from(command)));
        let Some(last) = started[2].take() else { continue };
        if cluster.wait(last.index, 3, Some(last.term))?.is_some() {
            return Ok(());
        }
    }
    Err(cluster.ctx().overdue(cluster.no_leader_reason(since).prefixed(format!(
        "expected the three servers in the majority partition (of five servers in total) to commit \
         three commands within {} s",
        (10 * election_time()).as_secs_f64(),
    ))))
}

/// The steps of [`no_majority`].
pub const NO_MAJORITY_STEPS: &[&str] = &[
    "1. Commit a command on all servers",
    "2. Split the cluster into partitions of at most two servers, so that no partition has a \
     majority",
    "3. Submit a command to each server",
    "4. Check that no new leader is elected, and that no server applies a new command",
    "5. Heal the network, and commit a command on all servers",
];

/// Checks that a cluster makes no progress while no partition has a majority. Five servers are
/// split into three partitions, or four servers into two.
pub fn no_majority(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, cluster.size())?;

    cluster.step(2);
    let leader = cluster.one_leader()?;
    let nth_follower = |k| cluster.after(leader, k);
    cluster.partition(&[vec![leader, nth_follower(1)], vec![nth_follower(2), nth_follower(3)]]);
    wait_for_messages();
    let term = cluster.term_of(leader);
    let applied_before = cluster.applied().progress();

    cluster.step(3);
    for (server, command) in cluster.servers().zip(11_i64..) {
        cluster.submit(server, &command.into());
    }

    cluster.step(4);
    let all_servers: Vec<ServerId> = cluster.servers().collect();
    for _ in 0..6 {
        thread::sleep(election_time() / 2);
        expect_no_new_leader(cluster, &all_servers, term)?;
    }
    for (server, applied_index) in cluster.servers().zip(applied_before) {
        expect_none_applied_after(cluster, server, applied_index)?;
    }

    cluster.step(5);
    cluster.heal_links();
    cluster.agree(21, cluster.size())?;
    Ok(())
}

//! Tests that the servers of a second cluster share no state with each other or with the first
//! cluster.

use labkit::{Context, Result};
use labrt::thread;
use raft_api::LogIndex;

use super::super::cluster::Setup;
use super::super::{Cluster, election_time};

/// The steps of [`two_clusters`].
pub const TWO_CLUSTERS_STEPS: &[&str] = &[
    "1. Agree on five commands, restart every server, and agree once more",
    "2. Stop the cluster",
    "3. Make another cluster, with empty storages, and disconnect its servers",
    "4. Expect each server to begin as those of the first did",
    "5. Expect nobody to lead or to apply anything",
    "6. Connect the servers, and agree on two commands, the first two in the log",
];

/// Runs two clusters of three servers, one after the other, and checks that the second cluster
/// starts from scratch. The clusters have only their process in common.
pub fn two_clusters(ctx: &Context, setup: Setup) -> Result {
    ctx.step(1);
    let first = Cluster::new(ctx, setup)?;
    let initial_terms: Vec<_> = first.servers().map(|server| first.term_of(server)).collect();
    for command in 1..=5_i64 {
        first.agree(command, 3)?;
    }
    for server in first.servers() {
        first.restart(server)?;
    }
    first.agree(6, 3)?;

    ctx.step(2);
    first.servers().for_each(|server| first.crash(server));

    ctx.step(3);
    let second = Cluster::new(ctx, setup)?;
    second.disconnect_all(second.servers());

    ctx.step(4);
    for (server, initial_term) in second.servers().zip(initial_terms) {
        let term = second.term_of(server);
        if term != initial_term {
            return Err(ctx.failure(format!(
                "expected server {server} of a second cluster, whose storage is empty, to begin in \
                 term {initial_term}, as in the first cluster; it begins in term {term}"
            )));
        }
    }

    ctx.step(5);
    let all_servers: Vec<_> = second.servers().collect();
    for _ in 0..3 {
        thread::sleep(election_time() / 2);
        second.expect_no_new_leader(&all_servers, 0)?;
    }
    second.servers().try_for_each(|server| second.expect_none_applied_after(server, 0))?;

    ctx.step(6);
    second.connect_all(second.servers());
    for nth in 1..=2_u32 {
        let command = i64::from(nth) * 100;
        let index = second.agree(command, 3)?;
        second.expect_nth_command(command, index, LogIndex::from(nth))?;
    }
    second.stop();
    Ok(())
}

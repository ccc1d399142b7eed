//! Tests that the servers of a second cluster share no state with each other or with the first
//! cluster.

use labkit::{Context, Result};
use labrt::thread;
use raft_api::LogIndex;

use super::super::cluster::Setup;
use super::super::{Cluster, election_time};
use super::{expect_no_new_leader, expect_none_applied_after};

/// The steps of [`two_clusters`].
pub const TWO_CLUSTERS_STEPS: &[&str] = &[
    "1. Commit five commands, restart every server, and commit one more command",
    "2. Stop the first cluster",
    "3. Create a second cluster with empty storage, and disconnect all its servers",
    "4. Check that the second cluster's servers start in the same term as the first cluster's \
     servers did",
    "5. Check that no server becomes the leader or applies a command",
    "6. Connect the servers, commit two commands, and check that they are the first two commands \
     in the log",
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
                "server {server} of a second cluster started in term {term}, although its storage \
                 is empty. Expected term {initial_term}, as in the first cluster. Do not keep a \
                 server's state in a `static` or a file"
            )));
        }
    }

    ctx.step(5);
    let all_servers: Vec<_> = second.servers().collect();
    for _ in 0..3 {
        thread::sleep(election_time() / 2);
        expect_no_new_leader(&second, &all_servers, 0)?;
    }
    second.servers().try_for_each(|server| expect_none_applied_after(&second, server, 0))?;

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

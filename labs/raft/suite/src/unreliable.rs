//! A workload in which many clients submit commands concurrently on an unreliable network.

use labkit::Result;
use labkit::threads::join;

use super::Cluster;

/// The round numbers of the workload, starting at 1.
const ROUNDS: std::ops::Range<u32> = 1..50;
/// Number of client threads that are spawned in each round. Each client commits one command, and
/// the test thread commits one more.
const CLIENTS_PER_ROUND: u32 = 4;

/// Descriptions of the steps of the [`concurrent_agreements`] workload.
pub const CONCURRENT_AGREEMENTS_STEPS: &[&str] = &[
    "1. Commit 245 commands, which many clients submit concurrently",
    "2. Wait until all clients have finished",
    "3. With the network reliable again, commit one more command on all servers",
];

/// Specifies when the test makes the network reliable again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heal {
    /// The network becomes reliable before the test waits for the clients (CS350).
    BeforeJoin,
    /// The network becomes reliable after all clients have finished (COMP385).
    AfterJoin,
}

/// Runs 49 rounds of five concurrent agreements each, and then one agreement on a reliable network.
pub fn concurrent_agreements(cluster: &Cluster, heal: Heal) -> Result {
    cluster.step(1);
    let mut clients = Vec::new();
    for round in ROUNDS {
        cluster.ctx().round(round, ROUNDS.end - 1);
        for client in 0..CLIENTS_PER_ROUND {
            let command = i64::from(100 * round + client);
            clients.push(cluster.client(format!("client {round}.{client}"), move |cluster| {
                cluster.agree(command, 1)
            }));
        }
        cluster.agree(i64::from(round), 1)?;
    }
    cluster.ctx().rounds_over();

    cluster.step(2);
    if heal == Heal::BeforeJoin {
        cluster.reliable(true);
    }
    for client in clients {
        join(client);
    }
    cluster.reliable(true);

    cluster.step(3);
    cluster.agree(100, cluster.size())?;
    Ok(())
}

//! Workloads in which servers crash and restart from their persisted state.

use labkit::Result;
use labrt::thread;

use super::{Cluster, election_time};
pub use crate::dropped_entries::{DROPPED_STEPS, dropped_entries};
pub use crate::rival_candidates::{ELECTIONS_STEPS, restarts_in_elections};

/// The order in which a test restarts and reconnects all servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartAll {
    /// Each server is restarted and reconnected before the next server crashes (COMP385).
    InTurn,
    /// All servers are restarted before any server is reconnected (CS350).
    Together,
}

impl RestartAll {
    fn run(self, cluster: &Cluster) -> Result {
        match self {
            Self::InTurn => cluster.servers().try_for_each(|server| cluster.restart(server)),
            Self::Together => {
                cluster.servers().try_for_each(|server| cluster.start(server))?;
                for server in cluster.servers() {
                    cluster.disconnect(server);
                    cluster.connect(server);
                }
                Ok(())
            }
        }
    }
}

/// Descriptions of the steps of the [`basic_persistence`] workload.
pub const BASIC_PERSISTENCE_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Restart all servers",
    "3. Commit a command on three servers",
    "4. Restart the leader",
    "5. Commit a command on three servers",
    "6. Disconnect the leader",
    "7. Commit a command on the two connected servers",
    "8. Restart the old leader, and wait until it has applied the command that it missed",
    "9. Disconnect a follower",
    "10. Commit a command on the two connected servers",
    "11. Restart and reconnect the disconnected follower",
    "12. Commit a command on three servers",
];

/// Checks that three servers still reach agreement after restarts. The test restarts all servers,
/// then the leader twice, and then a follower.
pub fn basic_persistence(cluster: &Cluster, restart: RestartAll) -> Result {
    cluster.step(1);
    cluster.agree(11, 3)?;

    cluster.step(2);
    restart.run(cluster)?;

    cluster.step(3);
    cluster.agree(12, 3)?;

    cluster.step(4);
    cluster.restart(cluster.one_leader()?)?;

    cluster.step(5);
    cluster.agree(13, 3)?;

    cluster.step(6);
    let leader = cluster.one_leader()?;
    cluster.disconnect(leader);

    cluster.step(7);
    cluster.agree(14, 2)?;

    cluster.step(8);
    cluster.restart(leader)?;
    cluster.wait(4, 3, None)?;

    cluster.step(9);
    let follower = cluster.after(cluster.one_leader()?, 1);
    cluster.disconnect(follower);

    cluster.step(10);
    cluster.agree(15, 2)?;

    cluster.step(11);
    cluster.restart(follower)?;

    cluster.step(12);
    cluster.agree(16, 3)?;
    Ok(())
}

/// Descriptions of the steps of the [`recovery_with_lagging_followers`] workload.
pub const LAGGING_FOLLOWERS_STEPS: &[&str] = &[
    "1. Commit a command on five servers. Call the leader A, and the followers B, C, D and E",
    "2. Disconnect followers B and C",
    "3. Commit a command on servers A, D and E",
    "4. Disconnect servers A, D and E",
    "5. Restart and reconnect servers B and C, which missed the last command",
    "6. Wait 1 s (by default) while servers B and C try to elect a leader without a majority",
    "7. Restart and reconnect server D, which has the command that servers B and C missed",
    "8. Commit a command on servers B, C and D",
    "9. Reconnect servers A and E, which catch up in the next round of the test",
    "10. Commit a command on five servers",
];

/// Checks that five servers recover when the two followers that lag behind are the first servers to
/// restart.
pub fn recovery_with_lagging_followers(cluster: &Cluster) -> Result {
    const ROUNDS: u32 = 5;
    let mut commands = 11..;
    let mut agree = |min_servers| cluster.agree(commands.next().unwrap_or_default(), min_servers);

    for round in 1..=ROUNDS {
        cluster.ctx().round(round, ROUNDS);
        cluster.step(1);
        agree(5)?;
        let leader = cluster.one_leader()?;
        let [b, c, d, e] = [1, 2, 3, 4].map(|offset| cluster.after(leader, offset));
        cluster.ctx().assign_letters(&[leader, b, c, d, e]);

        cluster.step(2);
        cluster.disconnect_all([b, c]);

        cluster.step(3);
        agree(3)?;

        cluster.step(4);
        cluster.disconnect_all([leader, d, e]);

        cluster.step(5);
        cluster.start(b)?;
        cluster.start(c)?;
        cluster.connect_all([b, c]);

        cluster.step(6);
        thread::sleep(election_time());

        cluster.step(7);
        cluster.start(d)?;
        cluster.connect(d);

        cluster.step(8);
        agree(3)?;

        cluster.step(9);
        cluster.connect_all([e, leader]);
    }
    cluster.ctx().rounds_over();

    cluster.step(10);
    cluster.agree(1000, 5)?;
    Ok(())
}

/// Descriptions of the steps of the [`partitioned_leader_restarts`] workload.
pub const PARTITIONED_LEADER_STEPS: &[&str] = &[
    "1. Commit a command on three servers. Call the leader A, and the followers B and C",
    "2. Disconnect follower C",
    "3. Commit a command on servers A and B",
    "4. Crash servers A and B, and reconnect server C, which missed the last command",
    "5. Restart server A",
    "6. Commit a command on servers A and C",
    "7. Restart server B",
    "8. Commit a command on three servers",
];

/// Checks on three servers that a committed entry survives a crash. The restarted leader must form
/// a majority with a follower that was disconnected and lacks the entry.
pub fn partitioned_leader_restarts(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(101, 3)?;
    let a = cluster.one_leader()?;
    let [b, c] = [1, 2].map(|offset| cluster.after(a, offset));
    cluster.ctx().assign_letters(&[a, b, c]);

    cluster.step(2);
    cluster.disconnect(c);

    cluster.step(3);
    cluster.agree(102, 2)?;

    cluster.step(4);
    cluster.crash(a);
    cluster.crash(b);
    cluster.connect(c);

    cluster.step(5);
    cluster.start(a)?;
    cluster.connect(a);

    cluster.step(6);
    cluster.agree(103, 2)?;

    cluster.step(7);
    cluster.start(b)?;
    cluster.connect(b);

    cluster.step(8);
    cluster.agree(104, 3)?;
    Ok(())
}

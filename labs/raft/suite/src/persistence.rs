//! Workload: servers that crash and come back with what they had persisted.

use labkit::Result;
use labrt::thread;

use super::{Cluster, election_time};
pub use crate::dropped::{DROPPED_STEPS, dropped_entries};
pub use crate::rivals::{ELECTIONS_STEPS, restarts_in_elections};

/// How all servers are restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestartAll {
    /// Each is connected again before the next one crashes (COMP385).
    InTurn,
    /// None is connected before all have started (CS350).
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

/// The steps of [`basic_persistence`].
pub const BASIC_PERSISTENCE_STEPS: &[&str] = &[
    "1. Agree on three servers",
    "2. Restart all servers",
    "3. Agree on three servers",
    "4. Restart the leader",
    "5. Agree on three servers",
    "6. Disconnect the leader",
    "7. Agree on two servers",
    "8. Restart the old leader and wait until it has caught up",
    "9. Disconnect a follower",
    "10. Agree on two servers",
    "11. Restart the follower",
    "12. Agree on three servers",
];

/// Three servers, all of which are restarted, the leader more than once.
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

/// The steps of [`recovery_with_lagging_followers`].
pub const LAGGING_FOLLOWERS_STEPS: &[&str] = &[
    "1. Agree on five servers; call the leader A, and the others B to E",
    "2. Disconnect B and C",
    "3. Agree on A, D and E",
    "4. Disconnect A, D and E",
    "5. Restart B and C",
    "6. Leave B and C time to elect one of them",
    "7. Restart D, which is ahead of them",
    "8. Agree on B, C and D",
    "9. Reconnect A and E, which catch up in the next round",
    "10. Agree on five servers",
];

/// Five servers: those that were away for longest come back first.
pub fn recovery_with_lagging_followers(cluster: &Cluster) -> Result {
    const ROUNDS: u32 = 5;
    let mut commands = 11..;
    let mut agree = |n| cluster.agree(commands.next().unwrap_or_default(), n);

    for round in 1..=ROUNDS {
        cluster.ctx().round(round, ROUNDS);
        cluster.step(1);
        agree(5)?;
        let leader = cluster.one_leader()?;
        let [one, two, three, four] = [1, 2, 3, 4].map(|k| cluster.after(leader, k));

        cluster.step(2);
        cluster.disconnect_all([one, two]);

        cluster.step(3);
        agree(3)?;

        cluster.step(4);
        cluster.disconnect_all([leader, three, four]);

        cluster.step(5);
        cluster.start(one)?;
        cluster.start(two)?;
        cluster.connect_all([one, two]);

        cluster.step(6);
        thread::sleep(election_time());

        cluster.step(7);
        cluster.start(three)?;
        cluster.connect(three);

        cluster.step(8);
        agree(3)?;

        cluster.step(9);
        cluster.connect_all([four, leader]);
    }
    cluster.ctx().rounds_over();

    cluster.step(10);
    cluster.agree(1000, 5)?;
    Ok(())
}

/// The steps of [`partitioned_leader_restarts`].
pub const PARTITIONED_LEADER_STEPS: &[&str] = &[
    "1. Agree on three servers; call the leader A, and the others B and C",
    "2. Disconnect C",
    "3. Agree on A and B",
    "4. Crash A and B, and reconnect C, which lacks an entry",
    "5. Restart A",
    "6. Agree on A and C",
    "7. Restart B",
    "8. Agree on three servers",
];

/// Three servers: a committed entry survives on the one that crashed, not on the one that was away.
pub fn partitioned_leader_restarts(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(101, 3)?;
    let a = cluster.one_leader()?;
    let [b, c] = [1, 2].map(|k| cluster.after(a, k));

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

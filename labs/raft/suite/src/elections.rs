//! Workloads that test leader election, with and without disconnected servers.

use labkit::Result;
use labrt::thread;
use labrt::time::Duration;
use raft_api::ServerId;

use super::{Cluster, election_time};

/// Specifies whether a test expects the leader and its term to stay the same while nothing fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderStability {
    /// The leader and its term must stay the same (COMP385). They may change only if a former
    /// leader steps down while it is disconnected, and then reconnects.
    Lasting,
    /// Any server may be the leader. A term change only causes a warning (CS350).
    Any,
}

impl LeaderStability {
    /// Checks that `leader` is still the leader (for `Lasting`), or that any server is the leader
    /// (for `Any`). Returns the current leader.
    fn expect_leader(self, cluster: &Cluster, leader: ServerId) -> Result<ServerId> {
        match self {
            Self::Lasting => cluster.still_leads(leader).map(|()| leader),
            Self::Any => cluster.one_leader(),
        }
    }

    /// Reconnects `old_leader`, which was disconnected while it was the leader. Returns whether the
    /// current leader is expected to stay the leader afterwards.
    ///
    /// If `old_leader` still claims leadership, it returns with an old term and cannot depose the
    /// current leader. It may instead have stepped down because no majority answered it (§6.2 of
    /// Ongaro's thesis), and started elections in later terms. The current leader must then move to
    /// the later term (§5.1), so any server may become the leader.
    fn reconnect_old_leader(self, cluster: &Cluster, old_leader: ServerId) -> Self {
        let is_lasting = self == Self::Lasting
            && cluster.state(old_leader).is_some_and(|(_, is_leader)| is_leader);
        cluster.connect(old_leader);
        if is_lasting { Self::Lasting } else { Self::Any }
    }
}

/// Checks that three servers elect a leader when nothing fails.
pub fn without_failure(cluster: &Cluster, stability: LeaderStability) -> Result {
    cluster.step(1);

    cluster.step(2);
    let leader = cluster.one_leader()?;

    cluster.step(3);
    thread::sleep(Duration::from_millis(50));
    let term = cluster.same_term()?;
    if term == 0 {
        return Err(cluster.ctx().failure(format!(
            "server {leader} was elected leader, but the servers report term 0. After an election, \
             the term must be at least 1"
        )));
    }

    cluster.step(4);
    thread::sleep(2 * election_time());
    let new_term = cluster.same_term()?;
    if new_term != term {
        let message = cluster.leader_change_reason().prefixed(format!(
            "the term changed from {term} to {new_term} within {} s, although no server or network \
             link failed",
            (2 * election_time()).as_secs_f64(),
        ));
        match stability {
            LeaderStability::Lasting => return Err(cluster.ctx().overdue(message)),
            LeaderStability::Any => cluster.ctx().warn(message.to_string()),
        }
    }

    cluster.step(5);
    stability.expect_leader(cluster, leader)?;
    Ok(())
}

/// Checks the elections among three servers while leaders are disconnected and reconnected.
pub fn with_failure(cluster: &Cluster, stability: LeaderStability) -> Result {
    cluster.step(1);
    let first = cluster.one_leader()?;

    cluster.step(2);
    cluster.disconnect(first);

    cluster.step(3);
    let second = cluster.one_leader()?;

    cluster.step(4);
    let expectation = stability.reconnect_old_leader(cluster, first);

    cluster.step(5);
    let second = expectation.expect_leader(cluster, second)?;

    cluster.step(6);
    let successor = cluster.after(second, 1);
    cluster.disconnect_all([second, successor]);

    cluster.step(7);
    thread::sleep(2 * election_time());
    cluster.no_leader()?;

    cluster.step(8);
    cluster.connect(successor);

    cluster.step(9);
    let third = cluster.one_leader()?;

    cluster.step(10);
    let expectation = stability.reconnect_old_leader(cluster, second);

    cluster.step(11);
    expectation.expect_leader(cluster, third)?;
    Ok(())
}

/// Number of times that [`in_turn`] disconnects the leader. With three servers, at most two of
/// these rounds can elect a server for the first time. The other rounds must elect a former leader.
const LEADER_CHANGES: u32 = 8;

/// Descriptions of the steps of the [`in_turn`] workload.
pub const IN_TURN_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Disconnect the leader",
    "3. Wait for a new leader, and commit a command on the two connected servers",
    "4. Reconnect the old leader, and commit a command on all three servers",
];

/// Repeatedly disconnects the leader of three servers, so that former leaders must be elected
/// again.
pub fn in_turn(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.one_leader()?;

    for round in 1..=LEADER_CHANGES {
        cluster.ctx().round(round, LEADER_CHANGES);
        cluster.step(2);
        let leader = cluster.one_leader()?;
        cluster.disconnect(leader);

        cluster.step(3);
        cluster.one_leader()?;
        cluster.agree(10 * i64::from(round), 2)?;

        cluster.step(4);
        cluster.connect(leader);
        cluster.agree(10 * i64::from(round) + 1, 3)?;
    }
    cluster.ctx().rounds_over();
    Ok(())
}

/// Number of rounds in which [`many`] disconnects random servers.
const ROUNDS: u32 = 9;

/// Descriptions of the steps of the [`many`] workload.
pub const MANY_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Disconnect up to three random servers",
    "3. Wait for a leader among the connected servers",
    "4. Reconnect the disconnected servers",
    "5. Wait for a leader",
];

/// Repeatedly disconnects up to three random servers out of seven, and checks that the remaining
/// majority has a leader.
pub fn many(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.one_leader()?;

    for round in 1..=ROUNDS {
        cluster.ctx().round(round, ROUNDS);
        cluster.step(2);
        let disconnected = [(); 3].map(|()| cluster.random_server());
        cluster.disconnect_all(disconnected);

        cluster.step(3);
        cluster.one_leader()?;

        cluster.step(4);
        cluster.connect_all(disconnected);
    }
    cluster.ctx().rounds_over();

    cluster.step(5);
    cluster.one_leader()?;
    Ok(())
}

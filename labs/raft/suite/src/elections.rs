//! Workload: elections, without and with servers that are cut off.

use labkit::Result;
use labrt::thread;
use labrt::time::Duration;
use raft_api::ServerId;

use super::{Cluster, election_time};

/// The expectation of a leader and its term while nothing fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaderStability {
    /// Both last (COMP385), unless a leader that was cut off comes back and has stepped down.
    Lasting,
    /// There is a leader, whichever; a term that changed is worth a warning (CS350).
    Any,
}

impl LeaderStability {
    /// Expects `leader` to lead still, or some server to lead; returns who does.
    fn expect(self, cluster: &Cluster, leader: ServerId) -> Result<ServerId> {
        match self {
            Self::Lasting => cluster.still_leads(leader).map(|()| leader),
            Self::Any => cluster.one_leader(),
        }
    }

    /// Reconnects `back`, which has led and was cut off since. Returns what to expect of the
    /// present leader then.
    ///
    /// A leader that goes on to lead its term while it is cut off comes back in an old term, and
    /// deposes nobody. One that has stepped down meanwhile, since no majority answers it (§6.2 of
    /// Ongaro's thesis), may have stood for election in later terms, and whoever leads has to
    /// follow it there (§5.1): then any one leader is right.
    fn after_return(self, cluster: &Cluster, back: ServerId) -> Self {
        let lasting = self == Self::Lasting && cluster.state(back).is_some_and(|(_, leads)| leads);
        cluster.connect(back);
        if lasting { Self::Lasting } else { Self::Any }
    }
}

/// Three servers elect a leader, and nothing fails.
pub fn without_failure(cluster: &Cluster, stability: LeaderStability) -> Result {
    cluster.step(1);

    cluster.step(2);
    let leader = cluster.one_leader()?;

    cluster.step(3);
    thread::sleep(Duration::from_millis(50));
    let term = cluster.same_term()?;
    if term == 0 {
        return Err(cluster.ctx().failure(format!(
            "expected a term of at least 1, since server {leader} was elected; it is 0"
        )));
    }

    cluster.step(4);
    thread::sleep(2 * election_time());
    let later = cluster.same_term()?;
    if later != term {
        let changed = format!(
            "expected term {term} to last, since nothing failed; after {} s it is term {later}{}",
            (2 * election_time()).as_secs_f64(),
            cluster.why_leader_changed()
        );
        match stability {
            LeaderStability::Lasting => return Err(cluster.ctx().overdue(changed)),
            LeaderStability::Any => cluster.ctx().warn(changed),
        }
    }

    cluster.step(5);
    stability.expect(cluster, leader)?;
    Ok(())
}

/// Three servers: leaders are cut off and come back.
pub fn with_failure(cluster: &Cluster, stability: LeaderStability) -> Result {
    cluster.step(1);
    let first = cluster.one_leader()?;

    cluster.step(2);
    cluster.disconnect(first);

    cluster.step(3);
    let second = cluster.one_leader()?;

    cluster.step(4);
    let returned = stability.after_return(cluster, first);

    cluster.step(5);
    let second = returned.expect(cluster, second)?;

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
    let returned = stability.after_return(cluster, second);

    cluster.step(11);
    returned.expect(cluster, third)?;
    Ok(())
}

/// How often [`in_turn`] cuts the leader off. Of three servers one can lead for the first time in
/// each of the first two of these rounds, and in the others who has led before must lead again.
const TURNS: u32 = 8;

/// The steps of [`in_turn`].
pub const IN_TURN_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Disconnect the leader",
    "3. Wait for a new leader, and agree on a command",
    "4. Reconnect the old one, and agree on another",
];

/// Three servers: the leader is cut off, again and again, so that who has led must lead again.
pub fn in_turn(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.one_leader()?;

    for round in 1..=TURNS {
        cluster.ctx().round(round, TURNS);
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

/// How often [`many`] cuts servers off.
const ROUNDS: u32 = 9;

/// The steps of [`many`].
pub const MANY_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Disconnect up to three random servers",
    "3. Wait for a leader",
    "4. Reconnect them",
    "5. Wait for a leader",
];

/// Seven servers: up to three of them, drawn at random, are cut off, again and again. The others
/// are a majority.
pub fn many(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.one_leader()?;

    for round in 1..=ROUNDS {
        cluster.ctx().round(round, ROUNDS);
        cluster.step(2);
        let drawn = [(); 3].map(|()| cluster.random_server());
        cluster.disconnect_all(drawn);

        cluster.step(3);
        cluster.one_leader()?;

        cluster.step(4);
        cluster.connect_all(drawn);
    }
    cluster.ctx().rounds_over();

    cluster.step(5);
    cluster.one_leader()?;
    Ok(())
}

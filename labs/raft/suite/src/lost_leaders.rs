//! A workload in which leaders crash repeatedly on a network with latency.
//!
//! Without latency, the first candidate gets every vote before another server starts an election.
//! With latency, two servers can become candidates before they hear from each other, and the vote
//! splits. Split votes happen in every Raft, and new random timeouts resolve them in the next
//! election (§5.2). Servers that keep the same timeouts split the vote repeatedly.
//!
//! A single late election does not prove a bug, because several votes in a row can split by chance.
//! A slow Raft with random timeouts between 1 and 2 s misses `NEW_LEADER_DEADLINE` in one of ten
//! thousand cases. Faster implementations miss it far less often. Two late elections in
//! `LEADER_CRASHES` rounds are too unlikely to be chance.

use labkit::{Failure, FailureKind, Result};
use labrt::thread;
use labrt::time::Duration;
use protocol::hint::Explanation;
use raft_api::{ServerId, Term};

use super::Cluster;

/// Minimum one-way latency of a message in the `lost_leaders` workload.
pub const LATENCY_LEAST: Duration = Duration::from_millis(10);
/// Maximum one-way latency of a message in the `lost_leaders` workload.
pub const LATENCY: Duration = Duration::from_millis(40);

/// Number of times that the test crashes the leader.
const LEADER_CRASHES: u32 = 40;
/// Time after a leader's crash within which a new leader must be elected. CS350 allows the same
/// time on a network without latency.
const NEW_LEADER_DEADLINE: Duration = Duration::from_secs(5);
/// Maximum number of elections that may miss `NEW_LEADER_DEADLINE`.
const MAX_LATE_ELECTIONS: u32 = 1;
/// Interval between two checks for a new leader.
const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// Time that the test gives a restarted server to learn about the new leader.
const REJOIN_TIME: Duration = Duration::from_millis(400);

/// Descriptions of the steps of the [`lost_leaders`] workload.
pub const LOST_LEADERS_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Crash the leader, and wait up to 5 s for a new leader",
    "3. Restart the crashed server",
    "4. Check that a new leader was elected within 5 s of each crash (one late election is \
     allowed)",
];

/// Repeatedly crashes the leader on a network whose messages take 10 to 40 ms, and checks that a
/// new leader is elected in time.
pub fn lost_leaders(cluster: &Cluster) -> Result {
    cluster.step(1);
    let mut leader = cluster.one_leader()?;

    let mut late_elections = 0;
    for round in 1..=LEADER_CRASHES {
        cluster.ctx().round(round, LEADER_CRASHES);
        cluster.step(2);
        let (term, was_leader) = cluster.state(leader).unwrap_or((0, true));
        cluster.crash(leader);
        let crash_time = labrt::world::elapsed();
        let successor = wait_for_successor(cluster, term);
        let cause = successor
            .is_none()
            .then(|| explain_missing_leader(cluster, leader, crash_time, was_leader));

        cluster.step(3);
        cluster.restart(leader)?;

        cluster.step(4);
        late_elections += u32::from(successor.is_none());
        let limit = MAX_LATE_ELECTIONS.into();
        cluster.ctx().record_measurement("late elections", late_elections.into(), limit);
        if let Some(cause) = cause.filter(|_| late_elections > MAX_LATE_ELECTIONS) {
            return Err(late_elections_failure(cluster, round, late_elections, cause));
        }
        leader = match successor {
            Some(successor) => successor,
            None => cluster.one_leader()?,
        };
        thread::sleep(REJOIN_TIME);
    }
    cluster.ctx().rounds_over();
    Ok(())
}

/// Waits up to `NEW_LEADER_DEADLINE` for a leader of a term after `term`.
///
/// A leader does not count if an election for a later term has already started. If candidates skip
/// terms, two simultaneous candidates have different terms, and both may win in turn.
fn wait_for_successor(cluster: &Cluster, mut term: Term) -> Option<ServerId> {
    let deadline = labrt::world::elapsed() + NEW_LEADER_DEADLINE;
    let safety = &cluster.lab().observers.safety;
    loop {
        let remaining_time = deadline.checked_sub(labrt::world::elapsed())?;
        let leader = cluster.wait_for_new_leader(term, remaining_time, POLL_INTERVAL)?;
        let latest_election = safety.with_checkers(|checkers| checkers.latest_election());
        term = cluster.observed_term(leader);
        if latest_election <= term {
            return Some(leader);
        }
    }
}

/// Explains why no new leader was found after `leader` crashed at `crash_time`. `was_leader`
/// specifies whether the server was still the leader just before the crash.
fn explain_missing_leader(
    cluster: &Cluster,
    leader: ServerId,
    crash_time: Duration,
    was_leader: bool,
) -> Explanation {
    if was_leader {
        return cluster
            .no_leader_reason(crash_time)
            .prefixed("no server became the leader in time");
    }
    // The server had already stopped being the leader before the test crashed it. The message
    // therefore reports the unexpected change of leader.
    cluster.leader_change_reason().prefixed(format!(
        "server {leader} was elected, but was no longer the leader {} s later, although no server \
         crashed and no message was lost in that time",
        REJOIN_TIME.as_secs_f64(),
    ))
}

fn late_elections_failure(cluster: &Cluster, lost: u32, late: u32, cause: Explanation) -> Failure {
    let reason = if let Some(refusal) = cluster.lab().observers.safety.describe_refused_leader() {
        refusal.prefixed("Hint: ")
    } else {
        let (min, max) = (LATENCY_LEAST.as_millis(), LATENCY.as_millis());
        cause.prefixed(format!("Messages take {min} to {max} ms in this test. In the last round, "))
    };
    let message = reason.prefixed(format!(
        "expected a stable new leader within {} s of each leader crash, but there was no such \
         leader in {late} of {lost} rounds. ",
        NEW_LEADER_DEADLINE.as_secs(),
    ));
    Failure { kind: FailureKind::Liveness, ..cluster.ctx().overdue(message) }
}

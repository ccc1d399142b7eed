//! Workload: leaders that are lost, on a network whose messages take their time.
//!
//! Where a message takes no time, the first candidate has every vote before anybody else stands.
//! Here two servers may stand before they hear of each other, and neither wins. That happens to
//! every Raft, and the next election, whose time-outs are drawn anew, ends it (§5.2). Servers whose
//! time-outs stay as they are meet again and again.
//!
//! So a single late successor proves nothing: election after election may split by chance. A Raft
//! whose time-outs lie anywhere between 1 and 2 s, which is slow, finds none within `LATE` in one
//! of ten thousand cases, and others more seldom by far. Two of `LOST` are no chance.

use labkit::{Failure, FailureKind, Result};
use labrt::thread;
use labrt::time::Duration;
use raft_api::ServerId;

use super::Cluster;

/// The times of a message on its way: the least,
pub const LATENCY_LEAST: Duration = Duration::from_millis(10);
/// and the longest.
pub const LATENCY: Duration = Duration::from_millis(40);

/// How many leaders are lost.
const LOST: u32 = 40;
/// By now a new leader is late: a course grants so much on a network without latency.
const LATE: Duration = Duration::from_secs(5);
/// So many may be late.
const MOST_LATE: u32 = 1;
/// Between two looks for a new leader.
const LOOK: Duration = Duration::from_millis(25);
/// Time for who has come back to hear of the new leader.
const SETTLED: Duration = Duration::from_millis(400);

/// The steps of [`lost_leaders`].
pub const LOST_LEADERS_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Crash it, and wait for another, for 5 s at the most",
    "3. Restart it",
    "4. Expect a new leader in that time after every loss; one exception is allowed",
];

/// The leader crashes again and again, on a network whose messages take 10 to 40 ms.
pub fn lost_leaders(cluster: &Cluster) -> Result {
    cluster.step(1);
    let mut leader = cluster.one_leader()?;

    let mut late = 0;
    for round in 1..=LOST {
        cluster.ctx().round(round, LOST);
        cluster.step(2);
        let (term, has_stayed) = cluster.state(leader).unwrap_or((0, true));
        cluster.crash(leader);
        let lost_at = labrt::world::elapsed();
        let successor = cluster.successor(term, LATE, LOOK);
        let seen = successor.is_none().then(|| what_was_seen(cluster, leader, lost_at, has_stayed));

        cluster.step(3);
        cluster.restart(leader)?;

        cluster.step(4);
        late += u32::from(successor.is_none());
        if let Some(seen) = seen.filter(|_| late > MOST_LATE) {
            return Err(too_late(cluster, round, late, &seen));
        }
        leader = match successor {
            Some(successor) => successor,
            None => cluster.one_leader()?,
        };
        thread::sleep(SETTLED);
    }
    cluster.ctx().rounds_over();
    Ok(())
}

/// Describes why `leader`, which crashed at the time `lost_at`, got no successor.
fn what_was_seen(
    cluster: &Cluster,
    leader: ServerId,
    lost_at: Duration,
    has_stayed: bool,
) -> String {
    if has_stayed {
        return format!("nobody was seen to lead in time{}", cluster.why_nobody_leads(lost_at));
    }
    // Whoever has unseated it leads on, so its crash has called for no election.
    format!(
        "server {leader} was elected, but no longer led {} s later, although no server and no \
         message had been lost since{}",
        SETTLED.as_secs_f64(),
        cluster.why_leader_changed()
    )
}

fn too_late(cluster: &Cluster, lost: u32, late: u32, seen: &str) -> Failure {
    let why = cluster.lab().observers.safety.refused_leader().unwrap_or_else(|| {
        let (least, most) = (LATENCY_LEAST.as_millis(), LATENCY.as_millis());
        format!("Messages take {least} to {most} ms here. The last time, {seen}")
    });
    let message = format!(
        "expected a new leader within {} s after one was lost, and that it stays; in {late} of \
         {lost} rounds that was not so. {why}",
        LATE.as_secs(),
    );
    Failure { kind: FailureKind::Liveness, ..cluster.ctx().overdue(message) }
}

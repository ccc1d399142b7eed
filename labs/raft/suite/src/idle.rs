//! A workload that checks that the threads of idle servers sleep instead of busy-waiting.

use labkit::{Failure, PropertyCheck, Result};
use labrt::thread;
use labrt::time::Duration;
use labrt::world::{self, Clock};

use super::Cluster;

/// The name that reports use for the property that this workload checks.
const PROPERTY: &str = "idle threads wait";
/// How long the test leaves the servers idle.
const IDLE_DURATION: Duration = Duration::from_secs(10);
/// Maximum percentage of the idle period that all threads together may spend running.
///
/// The reference solution uses 0.03%. A Raft whose threads poll every millisecond uses less than
/// 4%. A Raft that polls without a pause uses more than 7%, even though the scheduling policy slows
/// it down with random delays.
const MAX_BUSY_PERCENT: u32 = 5;

/// Descriptions of the steps of the [`idle_servers_wait`] workload.
pub const IDLE_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Leave the servers idle for 10 s",
    "3. Check that the servers' threads slept or were blocked for at least 95 % of the idle time",
    "4. Commit a second command",
];

/// Checks that the threads of three idle servers sleep instead of busy-waiting.
///
/// Only the simulated clock measures how long threads run. On the real clock, the property is
/// reported as not observed.
pub fn idle_servers_wait(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 3)?;

    cluster.step(2);
    let before = world::stepping();
    thread::sleep(IDLE_DURATION);
    let busy_time = world::stepping().saturating_sub(before);

    cluster.step(3);
    expect_mostly_idle(cluster, busy_time)?;

    cluster.step(4);
    cluster.agree(2, 3)?;
    Ok(())
}

/// Checks that `busy_time`, the total time that threads were running, is at most `MAX_BUSY_PERCENT`
/// percent of the idle period.
fn expect_mostly_idle(cluster: &Cluster, busy_time: Duration) -> Result {
    let not_observed = (world::clock() == Clock::Real).then(|| {
        "the test can measure how long threads are busy only in a simulation, and this run used \
         the real clock"
            .to_owned()
    });
    let is_measurable = not_observed.is_none();
    cluster.ctx().record_check(PropertyCheck::new(PROPERTY, 1, not_observed));
    let busy_percent = 100.0 * busy_time.as_secs_f64() / IDLE_DURATION.as_secs_f64();
    if is_measurable {
        cluster.ctx().record_measurement("busy time in %", busy_percent, MAX_BUSY_PERCENT.into());
    }
    if is_measurable && busy_time > IDLE_DURATION * MAX_BUSY_PERCENT / 100 {
        let message = format!(
            "the servers had nothing to do, but their threads were busy for {busy_percent:.1} % of \
             the time (the limit is {MAX_BUSY_PERCENT} %). A thread probably polls in a loop \
             without a pause. Make idle threads sleep or block"
        );
        return Err(Failure { property: Some(PROPERTY.into()), ..cluster.ctx().failure(message) });
    }
    Ok(())
}

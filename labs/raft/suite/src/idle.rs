//! Workload: nothing to do.

use labkit::{Failure, PropertyCheck, Result};
use labrt::thread;
use labrt::time::Duration;
use labrt::world::{self, Clock};

use super::Cluster;

/// The name of the property in reports.
const PROPERTY: &str = "idle threads wait";
/// For this long the servers have nothing to do.
const IDLE: Duration = Duration::from_secs(10);
/// The most of that time which all threads together may spend on anything but waiting, in percent.
/// The reference takes 0.03; a Raft whose threads look for work every millisecond takes less than
/// 4; one that looks without a pause is held up by the policy, which is random with delays, and
/// still takes more than 7.
const BUSY: u32 = 5;

/// The steps of [`idle_servers_wait`].
pub const IDLE_STEPS: &[&str] = &[
    "1. Agree on a command on three servers",
    "2. Leave them alone for 10 s",
    "3. Expect their threads to have waited for 95 % of that time",
    "4. Agree on another",
];

/// Three servers with nothing to do: threads that wait sleep. The simulated clock counts what
/// threads do; the real one does not, and nothing is observed there.
pub fn idle_servers_wait(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 3)?;

    cluster.step(2);
    let before = world::stepping();
    thread::sleep(IDLE);
    let busy = world::stepping().saturating_sub(before);

    cluster.step(3);
    threads_waited(cluster, busy)?;

    cluster.step(4);
    cluster.agree(2, 3)?;
    Ok(())
}

/// Expects that threads which were `busy` for so long have waited for the rest of the time.
fn threads_waited(cluster: &Cluster, busy: Duration) -> Result {
    let not_observed = (world::clock() == Clock::Real)
        .then(|| "on the real clock it is not known whether threads wait".to_owned());
    let can_tell = not_observed.is_none();
    cluster.ctx().record_check(PropertyCheck::new(PROPERTY, 1, not_observed));
    if can_tell && busy > IDLE * BUSY / 100 {
        let message = format!(
            "expected the servers' threads to wait while there is nothing to do; they were busy \
             for {:.1} % of the time, as when one of them checks again and again instead of \
             sleeping",
            100.0 * busy.as_secs_f64() / IDLE.as_secs_f64()
        );
        return Err(Failure { property: Some(PROPERTY.into()), ..cluster.ctx().failure(message) });
    }
    Ok(())
}

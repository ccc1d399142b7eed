//! Measures real time without the time that the run has [lost](protocol::lost_time) to the
//! machine's load.
//!
//! Only limits that judge a submission use this measure. Sleeps, timeouts and
//! [`Instant`](crate::time::Instant) follow the wall clock, because a submission may compare them
//! with the standard library's clock.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use protocol::lost_time::LostTime;

use crate::time::to_nanos;

/// Maximum time to wait until the runner measures the run's delay again.
const MEASUREMENT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The file in which the runner reports how long the machine's load has delayed the run. A static
/// is enough, because a process executes only one run on the real clock.
static LOST_TIME_FILE: OnceLock<PathBuf> = OnceLock::new();
/// The last delay that was read from `LOST_TIME_FILE`, in nanoseconds. This value is used if a
/// later attempt to read the file fails.
static LOST_NS: AtomicU64 = AtomicU64::new(0);

/// Makes this process read the run's delay from the file that the runner writes. That file is in
/// the same folder as the file `schedule`. Call this only for a run on the real clock.
pub fn use_measurements(schedule: &Path) {
    let _ = LOST_TIME_FILE.set(LostTime::file(schedule));
}

fn latest_measurement() -> Option<LostTime> {
    LostTime::read(LOST_TIME_FILE.get()?)
}

/// Returns how long the machine's load has delayed the run so far. Returns zero if the delay is not
/// being measured.
pub fn lost_time() -> Duration {
    let latest_ns = latest_measurement().map_or(0, |latest| to_nanos(latest.total));
    Duration::from_nanos(LOST_NS.fetch_max(latest_ns, Ordering::Relaxed).max(latest_ns))
}

/// Blocks until the runner has measured the run once more. The runner cannot measure threads that
/// have exited, so it would otherwise miss a delay just before the end of the run.
pub fn wait_for_measurement() {
    let Some(before) = latest_measurement() else { return };
    let start = Instant::now();
    while latest_measurement() == Some(before) && start.elapsed() < MEASUREMENT_TIMEOUT {
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Measures elapsed time on the real clock, minus the delay that the machine's load causes.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch {
    start: Instant,
    lost_at_start: Duration,
}

impl Stopwatch {
    /// Starts measuring now.
    pub fn start() -> Self {
        Self { start: Instant::now(), lost_at_start: lost_time() }
    }

    /// Returns how long the machine's load has delayed the run since this stopwatch was started.
    pub fn lost(&self) -> Duration {
        lost_time().saturating_sub(self.lost_at_start)
    }

    /// Returns whether more than `limit` has passed, not counting the delay from the machine's
    /// load.
    pub fn has_exceeded(&self, limit: Duration) -> bool {
        // Compare the wall-clock time first, because reading the lost time opens a file.
        self.start.elapsed().checked_sub(limit).is_some_and(|excess| excess > self.lost())
    }
}

//! Measures how late the machine wakes up sleeping threads.
//!
//! On the real clock, a busy machine wakes threads late, which makes a correct aggregator look
//! slow. A thread of the test therefore takes short sleeps in a loop and measures its wake-up
//! latency. The timing checks add this latency to their tolerance.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use labrt::Clock;
use labrt::thread;
use labrt::time::{Duration, Instant};

use super::moment::TOLERANCE;

/// Duration of each sleep of the measuring thread.
const PROBE_SLEEP: Duration = Duration::from_millis(5);
/// Factor by which the measured latency is multiplied. The aggregator and the threads that it waits
/// for can each wake up late, so the delays add up.
const LATENCY_FACTOR: u32 = 2;

/// Measures the machine's wake-up latency on a background thread until this value is dropped.
#[derive(Debug, Default)]
pub(super) struct LatencyProbe {
    /// Maximum wake-up latency measured so far, in nanoseconds.
    max_latency_ns: Arc<AtomicU64>,
}

impl LatencyProbe {
    /// Starts measuring the wake-up latency. On the simulated clock no thread is started, and the
    /// latency stays 0.
    pub(super) fn start() -> Self {
        let latency_probe = Self::default();
        if labrt::world::clock() == Clock::Real {
            let max_latency_ns = Arc::downgrade(&latency_probe.max_latency_ns);
            thread::spawn(move || measure_latency(&max_latency_ns));
        }
        latency_probe
    }

    /// Returns the tolerance for timing checks, which is zero on the simulated clock. On the real
    /// clock, it is the course's tolerance plus a multiple of the measured latency.
    pub(super) fn slack(&self) -> Duration {
        match labrt::world::clock() {
            Clock::Sim => Duration::ZERO,
            Clock::Real => {
                TOLERANCE.time()
                    + LATENCY_FACTOR
                        * Duration::from_nanos(self.max_latency_ns.load(Ordering::Relaxed))
            }
        }
    }
}

fn measure_latency(max_latency_ns: &Weak<AtomicU64>) {
    while let Some(max_latency_ns) = max_latency_ns.upgrade() {
        let start = Instant::now();
        thread::sleep(PROBE_SLEEP);
        let latency = start.elapsed().saturating_sub(PROBE_SLEEP);
        max_latency_ns.fetch_max(latency.as_nanos() as u64, Ordering::Relaxed);
    }
}

//! Measures the time during which this process was suspended or had no CPU. That time does
//! not count toward time limits.

use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// Interval at which a background thread records that this process is running.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(50);

/// A gap between two heartbeats that is longer than this value means that the process was suspended
/// or had no CPU.
const MAX_HEARTBEAT_GAP: Duration = Duration::from_millis(250);

/// This process is considered to have been suspended only if its pauses add up to more than this
/// time.
pub(crate) const MIN_SUSPENSION: Duration = MAX_HEARTBEAT_GAP.saturating_mul(2);

/// A time limit is extended by the time that a process was suspended or waited for a CPU. This
/// constant is the maximum extension, as a multiple of the limit. The maximum is needed because a
/// submission can suspend or starve itself.
pub const MAX_EXTENSION_FACTOR: u32 = 4;

/// Returns the maximum time by which the time limit `limit` is extended. See
/// [`MAX_EXTENSION_FACTOR`].
pub fn max_lost_time(limit: Duration) -> Duration {
    limit.saturating_mul(MAX_EXTENSION_FACTOR)
}

struct Heartbeat {
    /// Time of the latest heartbeat. `None` if the heartbeat thread could not be spawned.
    last_beat: Option<Instant>,
    /// Start and end of each period in which this process was stalled, in chronological order.
    gaps: Vec<(Instant, Instant)>,
}

static HEARTBEAT: LazyLock<Mutex<Heartbeat>> = LazyLock::new(|| {
    let thread = thread::Builder::new().name("heartbeat".into()).spawn(|| {
        loop {
            thread::sleep(HEARTBEAT_INTERVAL);
            drop(record_heartbeat());
        }
    });
    Mutex::new(Heartbeat { last_beat: thread.is_ok().then(Instant::now), gaps: Vec::new() })
});

fn record_heartbeat() -> MutexGuard<'static, Heartbeat> {
    let mut heartbeat = HEARTBEAT.lock().unwrap_or_else(PoisonError::into_inner);
    let now = Instant::now();
    let last = heartbeat.last_beat.as_mut().map(|last| std::mem::replace(last, now));
    heartbeat
        .gaps
        .extend(last.filter(|last| now - *last > MAX_HEARTBEAT_GAP).map(|last| (last, now)));
    heartbeat
}

/// Returns the current time. The first call starts the thread that detects when this process is
/// suspended.
pub fn now() -> Instant {
    record_heartbeat().last_beat.unwrap_or_else(Instant::now)
}

/// Returns the time since `start`, excluding the periods in which this process was suspended.
pub fn elapsed(start: Instant) -> Duration {
    let heartbeat = record_heartbeat();
    let gaps = heartbeat.gaps.iter().rev().take_while(|(_, end)| *end > start);
    let stalled_time = gaps.map(|(begin, end)| *end - start.max(*begin)).sum();
    let now = heartbeat.last_beat.unwrap_or_else(Instant::now);
    now.saturating_duration_since(start).saturating_sub(stalled_time)
}

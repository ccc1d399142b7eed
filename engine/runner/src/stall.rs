//! Time in which this process, or a run, could not work. It counts against no limit.

use std::fs;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// How often a thread notes that this process runs.
const BEAT: Duration = Duration::from_millis(50);

/// After a longer gap between two beats, the process was stopped or had no processor.
const GAP: Duration = Duration::from_millis(250);

/// Time that runs have lost extends a limit by at most so many times that limit, since a submission
/// can stop or starve itself.
pub const MOST_LOST: u32 = 4;

struct Heartbeat {
    /// The latest beat; `None` if the machine gave no thread for them.
    last: Option<Instant>,
    /// The start and the end of each gap, in order.
    gaps: Vec<(Instant, Instant)>,
}

static HEARTBEAT: LazyLock<Mutex<Heartbeat>> = LazyLock::new(|| {
    let thread = thread::Builder::new().name("heartbeat".into()).spawn(|| {
        loop {
            thread::sleep(BEAT);
            drop(beat());
        }
    });
    Mutex::new(Heartbeat { last: thread.is_ok().then(Instant::now), gaps: Vec::new() })
});

fn beat() -> MutexGuard<'static, Heartbeat> {
    let mut heartbeat = HEARTBEAT.lock().unwrap_or_else(PoisonError::into_inner);
    let now = Instant::now();
    let last = heartbeat.last.as_mut().map(|last| std::mem::replace(last, now));
    heartbeat.gaps.extend(last.filter(|last| now - *last > GAP).map(|last| (last, now)));
    heartbeat
}

/// Returns the current time. From the first call on, stops of this process are noticed.
pub fn now() -> Instant {
    beat().last.unwrap_or_else(Instant::now)
}

/// Returns the time since `start`, without that in which this process was stopped.
pub fn elapsed(start: Instant) -> Duration {
    let heartbeat = beat();
    let gaps = heartbeat.gaps.iter().rev().take_while(|(_, end)| *end > start);
    let stopped = gaps.map(|(begin, end)| *end - start.max(*begin)).sum();
    let now = heartbeat.last.unwrap_or_else(Instant::now);
    now.saturating_duration_since(start).saturating_sub(stopped)
}

/// Whether this process was stopped after `start`, for longer than a busy machine explains.
pub(crate) fn has_stopped_since(start: Instant) -> bool {
    start.elapsed().saturating_sub(elapsed(start)) > 2 * GAP
}

/// Returns the part of its time, from 0 to 1, that a busy thread now waits for a processor. It is 0
/// where the system does not tell.
pub(crate) fn contention() -> f64 {
    // `/proc/loadavg` is about the whole machine, also in a container that has fewer cores.
    static PROCESSORS: LazyLock<usize> = LazyLock::new(|| {
        let stat = fs::read_to_string("/proc/stat").unwrap_or_default();
        stat.lines().filter(|line| line.starts_with("cpu")).skip(1).count()
    });
    /// The last answer and its time. Short runs ask hundreds of times a second.
    static LAST: Mutex<Option<(Instant, f64)>> = Mutex::new(None);
    let mut last = LAST.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, answer)) = last.filter(|(at, _)| at.elapsed() < BEAT) {
        return answer;
    }
    let load = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let runnable = load.split([' ', '/']).nth(3).and_then(|field| field.parse::<f64>().ok());
    // The thread that asks is one of them.
    let others = runnable.filter(|_| *PROCESSORS > 0).map(|runnable| (runnable - 1.0).max(1.0));
    let answer = others.map_or(0.0, |others| (1.0 - *PROCESSORS as f64 / others).max(0.0));
    *last = Some((Instant::now(), answer));
    answer
}

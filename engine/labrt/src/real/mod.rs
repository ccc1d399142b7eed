//! Runs a program on the real clock, with OS threads and the standard library's locks.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`pool`] | a pool of reusable OS threads |

pub(crate) mod pool;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Condvar, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use protocol::Warning;

use crate::sim::task::ThreadIdentity;
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::world::{Config, EndReason, Stats};
use crate::{load, panics};

/// The shared state of a run on the real clock.
pub(crate) struct RealWorld {
    start_time: Instant,
    seed: u64,
    time_limit: Option<Duration>,
    seed_counter: AtomicU64,
    state: Mutex<State>,
    ended: Condvar,
}

#[derive(Default)]
struct State {
    ending: Option<EndReason>,
    notes: Vec<Warning>,
}

impl RealWorld {
    /// Ends the run, and parks the calling thread forever.
    pub(crate) fn end(&self, ending: EndReason) -> ! {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.ending.get_or_insert(ending);
        drop(state);
        self.ended.notify_all();
        loop {
            std::thread::park();
        }
    }

    /// Adds a note to the statistics of the run, unless the same note exists already.
    pub(crate) fn add_note(&self, note: Warning) {
        let notes = &mut self.state.lock().unwrap_or_else(PoisonError::into_inner).notes;
        if !notes.contains(&note) {
            notes.push(note);
        }
    }

    /// Returns the wall-clock time since the run started.
    pub(crate) fn elapsed(&self) -> Duration {
        self.start_time.elapsed()
    }

    /// Returns a seed for a thread's random number generator. Each call returns a different seed.
    pub(crate) fn next_seed(&self) -> u64 {
        self.seed
            ^ self.seed_counter.fetch_add(1, Ordering::Relaxed).wrapping_mul(0x9e37_79b9_7f4a_7c15)
    }

    /// Blocks until the run has ended or has exceeded its time limit. Time that is lost to the
    /// machine's load does not count toward the limit. Returns the reason for the end, and the
    /// notes.
    fn wait_for_end(&self) -> (EndReason, Vec<Warning>) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        while state.ending.is_none() {
            let extended_limit =
                self.time_limit.map(|limit| limit.saturating_add(load::lost_time()));
            let remaining = extended_limit.map(|limit| limit.saturating_sub(self.elapsed()));
            state = match remaining {
                Some(Duration::ZERO) => {
                    state.ending = Some(EndReason::Verdict(time_limit_failure(self.time_limit)));
                    state
                }
                Some(remaining) => {
                    let wait_result = self.ended.wait_timeout(state, remaining);
                    wait_result.unwrap_or_else(PoisonError::into_inner).0
                }
                None => self.ended.wait(state).unwrap_or_else(PoisonError::into_inner),
            };
        }
        let ending = state.ending.take().expect("checked above");
        (ending, std::mem::take(&mut state.notes))
    }
}

fn time_limit_failure(limit: Option<Duration>) -> RuntimeFailure {
    let limit = limit.unwrap_or_default().as_secs_f64();
    RuntimeFailure::new(
        VerdictKind::TimeLimit,
        format!("the test did not finish within {limit} seconds"),
    )
}

/// Runs `main` on the real clock, and blocks until the run ends.
pub(crate) fn run(config: &Config, main: Box<dyn FnOnce() + Send>) -> (EndReason, Stats) {
    let world: &'static RealWorld = Box::leak(Box::new(RealWorld {
        start_time: Instant::now(),
        seed: config.seed,
        time_limit: config.time_limit,
        seed_counter: AtomicU64::new(1),
        state: Mutex::default(),
        ended: Condvar::new(),
    }));
    let main_thread = ThreadIdentity { name: Some("main".into()), ..ThreadIdentity::default() };
    pool::spawn(Some(world), main_thread, main);
    let (ending, warnings) = world.wait_for_end();
    let notes = warnings.iter().map(Warning::to_string).collect();
    let stats = Stats { time: world.elapsed(), notes, warnings, ..Stats::default() };
    (ending, stats)
}

/// Runs the body of a lab thread. An uncaught panic ends the run that the thread belongs to, if
/// any.
fn run_body(world: Option<&'static RealWorld>, body: impl FnOnce()) {
    let Err(panic) = panics::catch_panic(body) else { return };
    if let Some(world) = world {
        world.end(EndReason::Verdict(panic.into_verdict()));
    }
}

/// Returns the time of the first call to this function.
pub(crate) fn process_start() -> Instant {
    static START: OnceLock<Instant> = OnceLock::new();
    *START.get_or_init(Instant::now)
}

/// Returns the wall-clock time since [`process_start`].
pub(crate) fn process_time() -> Duration {
    process_start().elapsed()
}

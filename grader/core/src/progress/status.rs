//! Answers status requests with the list of active runs. A user requests the status by sending the
//! signal `SIGUSR1`, or by pressing a key while the progress bars are shown.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Instant;

use reports::units::{duration, plural};
use runner::active_runs;
use signal_hook::consts::SIGUSR1;
use signal_hook::iterator::Signals;

use crate::session::Session;
use crate::terminal::{self, Progress};

/// The session whose progress is on the screen, if any.
static SHOWN_SESSION: Mutex<Option<Arc<SessionStatus>>> = Mutex::new(None);

/// Spawns a thread that prints the status for each `SIGUSR1` until the process exits. Without this
/// thread, the signal would kill the process.
///
/// # Errors
/// Fails if the signal handler or the thread cannot be created.
pub fn answer_status_signals() -> io::Result<()> {
    let mut signals = Signals::new([SIGUSR1])?;
    thread::Builder::new().spawn(move || signals.forever().for_each(|_| print_status()))?;
    Ok(())
}

/// Prints a heading, followed by one line for each active run, oldest first.
pub(super) fn print_status() {
    let age = |since: Instant| duration(since.elapsed().as_secs_f64());
    let runs = active_runs::list();
    let lines = runs.iter().map(|run| {
        format!("\n  {}, seed {}: running for {}", run.test, run.seed, age(run.started))
    });
    let lines: String = lines.collect();
    // Hold the lock while printing, so that the session's progress bars are not cleared meanwhile.
    match &*lock_shown_session() {
        Some(session) => {
            let summary = session.summary();
            let heading =
                format!("{summary}, after {}, seed {}", age(session.started), session.seed);
            session.progress.line(&(heading + &lines));
        }
        None => terminal::tell(&format!("{}{lines}\n", plural(runs.len() as u64, "active run"))),
    }
}

/// Sets the session whose run counts are the heading of the status.
pub(super) fn set_shown_session(session: Option<Arc<SessionStatus>>) {
    *lock_shown_session() = session;
}

fn lock_shown_session() -> MutexGuard<'static, Option<Arc<SessionStatus>>> {
    SHOWN_SESSION.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The run counts of a session, shared with the threads that answer status requests.
pub(super) struct SessionStatus {
    /// The display that prints the session's lines above the progress bars.
    pub(super) progress: Progress,
    seed: u64,
    /// `None` if only time limits the runs.
    max_runs: Option<u64>,
    started: Instant,
    finished_runs: AtomicU64,
    failed_runs: AtomicU64,
}

impl SessionStatus {
    pub(super) fn new(session: &Session, progress: Progress) -> Self {
        Self {
            progress,
            seed: session.seed,
            max_runs: session.total_max_runs(),
            started: Instant::now(),
            finished_runs: AtomicU64::new(0),
            failed_runs: AtomicU64::new(0),
        }
    }

    pub(super) fn record_run(&self, passed: bool) {
        self.finished_runs.fetch_add(1, Relaxed);
        self.failed_runs.fetch_add(u64::from(!passed), Relaxed);
    }

    /// Returns a summary such as "3 of 20 runs, 1 failed".
    pub(super) fn summary(&self) -> String {
        let finished = self.finished_runs.load(Relaxed);
        let failed = self.failed_runs.load(Relaxed);
        match self.max_runs {
            Some(runs) => format!("{finished} of {}, {failed} failed", plural(runs, "run")),
            None => format!("{}, {failed} failed", plural(finished, "run")),
        }
    }
}

//! Handles Ctrl-C, SIGTERM and SIGHUP. The first signal starts a clean shutdown. The process exits
//! without finishing the shutdown if that takes too long, or if the user presses Ctrl-C again.

use std::fs::TryLockError;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};
use std::time::Duration;
use std::{io, thread};

use crossbeam_channel::{Receiver, Sender, bounded};
use runner::CancelToken;
use signal_hook::consts::{SIGALRM, SIGHUP, SIGINT, SIGTERM};
use signal_hook::flag::register_conditional_shutdown;
use signal_hook::iterator::Signals;

use crate::exit::{self, Result, Stop};
use crate::machine;
use crate::terminal;

const TERMINATION_SIGNALS: [i32; 3] = [SIGINT, SIGTERM, SIGHUP];

/// Maximum duration of a clean shutdown. `docker stop` sends SIGKILL after 10 s.
const MAX_SHUTDOWN_TIME: Duration = Duration::from_secs(8);

/// Interval between two attempts to get a file lock that another process holds.
const LOCK_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Whether a signal or a deadline has told this process to stop.
static IS_STOPPING: AtomicBool = AtomicBool::new(false);

/// Whether no [`Interrupt`] listens for signals yet.
static HAS_NO_LISTENER: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| Arc::new(true.into()));

/// Makes a termination signal end the first process of a container, until an [`Interrupt`] listens
/// for the signals. The kernel does this for every other process, but not for the process ID 1.
pub fn enable_for_init_process() {
    for signal in TERMINATION_SIGNALS.into_iter().filter(|_| std::process::id() == 1) {
        let code = i32::from(exit::interrupted(signal));
        let _ = register_conditional_shutdown(signal, code, HAS_NO_LISTENER.clone());
    }
}

/// Returns whether a signal or a deadline has told this process to stop.
pub(crate) fn is_stopping() -> bool {
    IS_STOPPING.load(Ordering::Acquire)
}

/// Calls `try_lock` until it gets its file lock. Unlike a blocking lock, this function gives up if
/// the process is told to stop.
pub fn wait_for_lock(mut try_lock: impl FnMut() -> Result<(), TryLockError>) -> io::Result<()> {
    loop {
        match try_lock() {
            Err(TryLockError::WouldBlock) if !is_stopping() => thread::sleep(LOCK_POLL_INTERVAL),
            result => return Ok(result?),
        }
    }
}

/// Kills the runs and the builds, removes their temporary folders, and restores the terminal. Call
/// this if the process ends while other threads are still working.
pub fn abandon_work() {
    confine::children::end_all();
    terminal::keys::restore_terminal();
    crate::leftovers::remove_own();
}

fn exit_immediately(signal: i32) -> ! {
    abandon_work();
    std::process::exit(i32::from(exit::interrupted(signal)));
}

/// Tracks whether this process has received a termination signal, and which signal it was.
#[derive(Clone, Debug)]
pub struct Interrupt {
    /// Number of the first signal received, or 0 if there has been no signal.
    signal: Arc<AtomicI32>,
    /// Whether Ctrl-C is currently ignored, because it is meant for another program on the same
    /// terminal.
    ignores_ctrl_c: Arc<AtomicBool>,
    /// Token that cancels the test runs. It is triggered by the first signal, or by a caller that
    /// needs no more runs.
    cancel: CancelToken,
    /// Token that cancels the work that follows the test runs. Only the first signal triggers it.
    post_run_cancel: CancelToken,
    /// Receiver of a channel that is disconnected when the first signal arrives.
    receiver: Receiver<()>,
    /// The sending side of the channel of `receiver`. It is dropped when the first signal arrives.
    sender: Arc<Mutex<Option<Sender<()>>>>,
}

impl Interrupt {
    /// Spawns a thread that listens for termination signals.
    pub fn listen() -> Result<Self> {
        let to_machine_error =
            |error| machine::fault("cannot set up the handler for Ctrl-C and other signals", error);
        let signals = Signals::new(TERMINATION_SIGNALS).map_err(to_machine_error)?;
        HAS_NO_LISTENER.store(false, Ordering::SeqCst);
        let (sender, receiver) = bounded(0);
        let cancel = CancelToken::new().map_err(to_machine_error)?;
        let post_run_cancel = CancelToken::new().map_err(to_machine_error)?;
        let (signal, ignores_ctrl_c) = Default::default();
        let sender = Arc::new(Mutex::new(Some(sender)));
        let interrupt = Self { signal, ignores_ctrl_c, cancel, post_run_cancel, receiver, sender };
        let listener_state = interrupt.clone();
        let listener = thread::Builder::new();
        listener.spawn(move || listener_state.handle_signals(signals)).map_err(to_machine_error)?;
        Ok(interrupt)
    }

    fn handle_signals(self, mut signals: Signals) {
        let mut is_stopping = false;
        for signal in signals.forever() {
            if signal == SIGINT && self.ignores_ctrl_c.load(Ordering::Acquire) {
                continue;
            }
            if !is_stopping {
                is_stopping = true;
                self.stop_work(signal);
                // Some work cannot be interrupted, such as a write to a pipe that nobody reads.
                let _ = thread::Builder::new().spawn(move || {
                    thread::sleep(MAX_SHUTDOWN_TIME);
                    exit_immediately(signal)
                });
            } else if signal == SIGINT {
                // Other signals do not cut the shutdown short, because they often arrive twice. For
                // example, `timeout` signals its command and then the whole process group.
                exit_immediately(signal);
            }
        }
    }

    fn stop_work(&self, signal: i32) {
        // Store the signal number before waking other threads, because they read it when they wake
        // up. The first reason for stopping is kept.
        let _ = self.signal.compare_exchange(0, signal, Ordering::AcqRel, Ordering::Acquire);
        IS_STOPPING.store(true, Ordering::Release);
        drop(self.sender.lock().unwrap_or_else(PoisonError::into_inner).take());
        self.cancel.cancel();
        self.post_run_cancel.cancel();
    }

    /// Stops all builds and runs because a deadline has passed, as if SIGALRM had arrived.
    pub fn time_out(&self) {
        self.stop_work(SIGALRM);
    }

    /// Returns whether [`time_out`](Self::time_out) has stopped the work.
    pub fn has_timed_out(&self) -> bool {
        self.signal() == Some(SIGALRM)
    }

    /// Like [`signal`](Self::signal), but returns `None` after [`time_out`](Self::time_out).
    pub fn external_signal(&self) -> Option<i32> {
        self.signal().filter(|_| !self.has_timed_out())
    }

    /// Calls `work` and ignores Ctrl-C until it returns, so that a debugger can use the terminal.
    pub fn without_ctrl_c<T>(&self, work: impl FnOnce() -> T) -> T {
        self.ignores_ctrl_c.store(true, Ordering::Release);
        let result = work();
        self.ignores_ctrl_c.store(false, Ordering::Release);
        result
    }

    /// Returns the token that cancels the test runs that were started with it. The first signal
    /// triggers the token.
    pub fn cancel(&self) -> &CancelToken {
        &self.cancel
    }

    /// Returns the token that cancels the work that follows the test runs. The first signal
    /// triggers this token, but a test failure that stops the runs does not.
    pub fn cancel_aftermath(&self) -> &CancelToken {
        &self.post_run_cancel
    }

    /// Returns a receiver that is disconnected when the first signal arrives, for use in `select!`.
    /// The channel never carries a message.
    pub fn receiver(&self) -> &Receiver<()> {
        &self.receiver
    }

    /// Returns the number of the first signal received, or `None` if there has been no signal.
    pub fn signal(&self) -> Option<i32> {
        Some(self.signal.load(Ordering::Acquire)).filter(|&number| number != 0)
    }

    /// Returns the "interrupted" error, for a command that received a signal before it had anything
    /// to report.
    pub fn stop(&self) -> Stop {
        Stop::new(exit::interrupted(self.signal().unwrap_or(SIGINT)), "interrupted")
    }
}

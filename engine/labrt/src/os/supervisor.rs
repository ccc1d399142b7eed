//! Runs a watchdog that detects a stuck simulation from another OS thread.
//!
//! If the simulation's OS thread uses CPU time without reaching a scheduling point, it is in an
//! endless loop. If it sleeps without reaching one, it is blocked on something outside labrt. In
//! both cases, a signal interrupts the thread and makes it report its source location.
//!
//! The watchdog measures the CPU time of that thread, so that an overloaded machine is not mistaken
//! for a stuck program.

use std::ffi::{c_int, c_void};
use std::os::unix::thread::JoinHandleExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Mutex, Once, PoisonError};
use std::time::Duration;

use super::{Frames, cpu_time, overflow, signals, slow_call, worker};
use crate::sim::Progress;
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::{context, foreign_thread};

/// The wall-clock interval between two checks of the simulation's progress.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// A thread that uses this much CPU time without reaching a scheduling point is considered to be in
/// an endless loop.
pub(super) const ENDLESS_LOOP_TIMEOUT: Duration = Duration::from_secs(3);
/// Number of consecutive checks without CPU usage or progress after which the thread is considered
/// blocked. This corresponds to 2 s.
const MAX_IDLE_CHECKS: u32 = 100;
/// Maximum time to wait for an interrupted thread to report its source location.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
/// The signal that interrupts the simulation's thread. Rust programs do not use this signal for
/// anything else.
const INTERRUPT_SIGNAL: c_int = libc::SIGPROF;

/// A handle to the OS thread that runs a simulation.
pub(crate) struct SimThread<T> {
    result: Receiver<T>,
    thread: ThreadId,
}

/// The C library's ID of an OS thread.
#[derive(Clone, Copy)]
pub(super) struct ThreadId(libc::pthread_t);

/// The name, source location and backtrace of an interrupted lab thread.
#[derive(Debug, Default)]
struct InterruptedThread {
    label: Option<String>,
    caller: Option<String>,
    frames: Option<Frames>,
}

/// The backtrace that the signal handler captured on the interrupted thread.
static CAPTURED_FRAMES: Mutex<Option<Frames>> = Mutex::new(None);
/// The label of the interrupted thread, and the source location of its last call into labrt.
static CAPTURED_LAST_CALL: Mutex<Option<(String, String)>> = Mutex::new(None);
static HANDLER_FINISHED: AtomicBool = AtomicBool::new(false);

/// Runs `body` on a worker's thread for simulations, or on a new OS thread outside a worker.
///
/// # Panics
/// Panics if the OS thread cannot be created.
pub(crate) fn spawn_sim_thread<T: Send + 'static>(
    body: impl FnOnce() -> T + Send + 'static,
) -> SimThread<T> {
    let (result_sender, result) = channel();
    let job = move || drop(result_sender.send(body()));
    let thread = match worker::sim_thread::take() {
        Some(thread) => thread.execute(Box::new(job)),
        None => spawn_prepared_thread(job),
    };
    SimThread { result, thread }
}

/// Runs `job` on a new OS thread that can execute simulations. The thread sleeps forever after
/// `job` returns, because the program's thread-local destructors must not run after the simulation
/// has ended.
pub(super) fn spawn_prepared_thread(job: impl FnOnce() + Send + 'static) -> ThreadId {
    install_handler();
    let thread = std::thread::Builder::new().name("world".into()).spawn(move || {
        overflow::install();
        super::interpose::detect_parker_address();
        job();
        sleep_forever()
    });
    // Do not drop the handle, which would detach the thread. The ID of a detached thread becomes
    // invalid if a bug in labrt ends the thread.
    ThreadId(thread.expect("an OS thread for the world").into_pthread_t() as _)
}

impl<T> SimThread<T> {
    /// Waits for the simulation to end, and returns its result. Returns a failure if the simulation
    /// is stuck, or if an OS thread outside the simulation called labrt.
    pub(crate) fn watch(self, progress: &Progress) -> Result<T, RuntimeFailure> {
        let mut steps = progress.steps();
        let mut cpu_at_last_step = thread_cpu_time(self.thread).unwrap_or_default();
        let mut cpu_at_last_check = cpu_at_last_step;
        let mut idle_checks = 0;
        let is_debugged = protocol::debugging::is_on();
        loop {
            match self.result.recv_timeout(CHECK_INTERVAL) {
                Ok(result) => return Ok(result),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    worker::retire();
                    let message = "the OS thread that runs the simulation exited unexpectedly. \
                                   This is a bug in the labrt runtime";
                    return Err(RuntimeFailure::new(VerdictKind::Panic, message));
                }
            }
            if let Some(frames) = foreign_thread::first_call() {
                // The flag is never reset. This simulation owns the whole process, so no other
                // simulation will be interrupted later.
                SKIP_BACKTRACE.store(true, Ordering::Release);
                interrupt(self.thread);
                return Err(foreign_call_failure(frames));
            }
            if progress.slow_call.begin_interruption() {
                // SAFETY: the simulation's thread never exits, so its ID is valid.
                unsafe { libc::pthread_kill(self.thread.0, slow_call::SIGNAL) };
            }
            let Some(cpu_used) = thread_cpu_time(self.thread) else { continue };
            if progress.steps() != steps || progress.is_suspended() || is_debugged {
                steps = progress.steps();
                cpu_at_last_step = cpu_used;
                idle_checks = 0;
                continue;
            }
            if cpu_used.saturating_sub(cpu_at_last_step) >= ENDLESS_LOOP_TIMEOUT {
                return Err(interrupt(self.thread)
                    .into_failure(VerdictKind::EndlessLoop, &endless_loop_message()));
            }
            idle_checks = if cpu_used == cpu_at_last_check { idle_checks + 1 } else { 0 };
            cpu_at_last_check = cpu_used;
            if idle_checks >= MAX_IDLE_CHECKS {
                // On an overloaded machine, the thread may only be waiting for a CPU. The watchdog
                // still gets to run, because its checks need very little CPU time. Give the thread
                // time to be scheduled, and then check again.
                cpu_time::spin_for_time_slice();
                if thread_cpu_time(self.thread) == Some(cpu_at_last_check)
                    && progress.steps() == steps
                {
                    let interrupted = interrupt(self.thread);
                    return Err(
                        interrupted.into_failure(VerdictKind::BlockedOutside, BLOCKED_MESSAGE)
                    );
                }
                idle_checks = 0;
            }
        }
    }
}

fn foreign_call_failure(frames: &Frames) -> RuntimeFailure {
    let message = "an OS thread that is not part of the simulation called labrt. Start threads \
                   with `labrt::thread::spawn` instead";
    RuntimeFailure::new(VerdictKind::ForeignThread, message).with_backtrace(frames)
}

/// Returns the message for a thread in an endless loop. The caller puts the thread's name in front
/// of it.
pub(super) fn endless_loop_message() -> String {
    format!(
        "has used {} s of CPU time without calling labrt, for example to sleep or to take a lock. \
         Check the thread for an endless loop",
        ENDLESS_LOOP_TIMEOUT.as_secs()
    )
}

/// The message for a thread that is blocked in the operating system. It follows the thread's name.
pub(super) const BLOCKED_MESSAGE: &str = "is blocked in the operating system, which stops the \
    whole simulation. Use only the threads, locks, channels and `sleep` that labrt provides";

impl InterruptedThread {
    /// Creates the failure for this thread. The failure's message is the thread's label followed by
    /// `message`.
    fn into_failure(self, kind: VerdictKind, message: &str) -> RuntimeFailure {
        let label = self.label.as_deref().unwrap_or("a thread");
        let verdict = RuntimeFailure::new(kind, format!("{label} {message}"));
        let verdict = match self.caller {
            Some(caller) => verdict.with_location(caller),
            None => verdict,
        };
        match self.frames {
            Some(frames) => verdict.with_backtrace(&frames),
            None => verdict,
        }
    }
}

/// Returns the CPU time that the thread has used, or `None` if its clock cannot be read.
fn thread_cpu_time(thread: ThreadId) -> Option<Duration> {
    let mut clock = 0;
    // SAFETY: the simulation's thread never exits, so its ID stays valid. `clock` is a valid,
    // writable variable.
    unsafe { libc::pthread_getcpuclockid(thread.0, &raw mut clock) };
    cpu_time::read_clock(clock)
}

fn install_handler() {
    static ONCE: Once = Once::new();
    // Run the handler on the alternate signal stack, because a lab thread may have little stack
    // left.
    ONCE.call_once(|| {
        let _ = signals::set_handler(INTERRUPT_SIGNAL, handle_signal, libc::SA_ONSTACK);
    });
}

/// Stops the simulation's thread permanently, and returns its name and source location.
///
/// Some fields are `None` if the thread does not respond in time, for example because it was
/// interrupted inside the allocator.
fn interrupt(thread: ThreadId) -> InterruptedThread {
    static INTERRUPT_LOCK: Mutex<()> = Mutex::new(());
    let _guard = INTERRUPT_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    worker::retire();
    HANDLER_FINISHED.store(false, Ordering::Release);
    // SAFETY: the simulation's thread never exits, so its ID is valid. The signal handler is
    // installed.
    unsafe { libc::pthread_kill(thread.0, INTERRUPT_SIGNAL) };
    let signal_time = std::time::Instant::now();
    while !HANDLER_FINISHED.load(Ordering::Acquire) && signal_time.elapsed() < RESPONSE_TIMEOUT {
        std::thread::sleep(Duration::from_millis(1));
    }
    let frames = CAPTURED_FRAMES.lock().unwrap_or_else(PoisonError::into_inner).take();
    let label_and_call = CAPTURED_LAST_CALL.lock().unwrap_or_else(PoisonError::into_inner).take();
    let (label, last_call) = label_and_call.unzip();
    let caller = frames.and_then(|frames| frames.user_location()).or(last_call);
    InterruptedThread { label, caller, frames }
}

/// Whether the signal handler only stops the thread, without capturing a backtrace. A simulation
/// that is still running may be switching stacks, and a backtrace would crash at that moment.
static SKIP_BACKTRACE: AtomicBool = AtomicBool::new(false);

/// Handles the watchdog's signal on the interrupted thread. It never returns, because the
/// simulation has already failed.
///
/// The backtrace is captured first, because that does not allocate and the thread may have been
/// interrupted inside the allocator. If the rest of the handler hangs, [`interrupt`] times out.
extern "C" fn handle_signal(_signal: c_int, _info: *mut libc::siginfo_t, ucontext: *mut c_void) {
    if !SKIP_BACKTRACE.load(Ordering::Acquire) {
        // SAFETY: with SA_SIGINFO, the kernel passes the context of the interrupted thread.
        let interrupted = unsafe { signals::program_counter(ucontext) };
        *CAPTURED_FRAMES.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(Frames::capture_interrupted(interrupted));
        let label_and_call =
            context::current_sim().and_then(crate::sim::Sim::try_label_and_location);
        let label_and_call = label_and_call.map(|(label, location)| (label, location.to_string()));
        *CAPTURED_LAST_CALL.lock().unwrap_or_else(PoisonError::into_inner) = label_and_call;
    }
    HANDLER_FINISHED.store(true, Ordering::Release);
    sleep_forever()
}

/// Blocks the calling OS thread without using CPU time.
///
/// `std::thread::park` cannot do that here. If a lab thread has failed inside that function, the OS
/// thread still counts as parked, and the next call would spin.
fn sleep_forever() -> ! {
    loop {
        // SAFETY: `pause` only waits for a signal.
        unsafe { libc::pause() };
    }
}

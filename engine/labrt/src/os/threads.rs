//! Lists the OS threads of this process, and captures their backtraces by interrupting one thread
//! at a time.
//!
//! An interrupted thread continues afterwards. As with any signal, a system call in progress may
//! return early. The standard library's blocking functions handle that case.

use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, Once, PoisonError};
use std::time::{Duration, Instant};

use super::{Frames, cpu_time, signals};

/// The kernel's ID of a thread.
pub(crate) type ThreadId = libc::pid_t;

/// The signal that requests a backtrace. Rust programs do not use this signal for anything else,
/// and the simulation's supervisor uses a different signal.
const BACKTRACE_SIGNAL: c_int = libc::SIGVTALRM;
/// Maximum time to wait for an interrupted thread to provide its backtrace.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(500);

/// The backtrace of the most recently interrupted thread.
static CAPTURED_FRAMES: Mutex<Option<Frames>> = Mutex::new(None);
static HANDLER_FINISHED: AtomicBool = AtomicBool::new(false);

/// The IDs of the live threads that this process has spawned. `/proc/self/task` has the same
/// information, but a process that was started by a sandboxed process cannot read it.
static LIVE_THREADS: Mutex<Vec<ThreadId>> = Mutex::new(Vec::new());

/// A thread's entry in `LIVE_THREADS`. Dropping this value removes the entry.
struct Registration(ThreadId);

thread_local! {
    static REGISTRATION: Registration = {
        let id = current_thread_id();
        LIVE_THREADS.lock().unwrap_or_else(PoisonError::into_inner).push(id);
        Registration(id)
    };
}

/// Adds the calling thread to `LIVE_THREADS`. The entry is removed when the thread exits,
/// regardless of how it exits.
pub(super) fn register_current_thread() {
    REGISTRATION.with(|_| ());
}

impl Drop for Registration {
    fn drop(&mut self) {
        LIVE_THREADS.lock().unwrap_or_else(PoisonError::into_inner).retain(|id| *id != self.0);
    }
}

/// Returns the ID of the calling thread.
fn current_thread_id() -> ThreadId {
    // SAFETY: `gettid` only returns the ID of the calling thread.
    unsafe { libc::gettid() }
}

/// Returns the IDs of all threads of this process, except for the calling thread.
pub(crate) fn other_threads() -> Vec<ThreadId> {
    // SAFETY: `getpid` only returns the process ID, which is also the ID of the main thread.
    let main_thread = unsafe { libc::getpid() };
    let mut threads = LIVE_THREADS.lock().unwrap_or_else(PoisonError::into_inner).clone();
    threads.push(main_thread);
    threads.retain(|id| *id != current_thread_id());
    threads
}

/// Returns the CPU time that a thread has used, or `None` if the thread has exited.
pub(crate) fn thread_cpu_time(thread: ThreadId) -> Option<Duration> {
    cpu_time::for_thread(thread)
}

/// Interrupts a thread and returns its backtrace. Returns `None` if the thread does not respond in
/// time.
pub(crate) fn capture_backtrace(thread: ThreadId) -> Option<Frames> {
    static INTERRUPT_LOCK: Mutex<()> = Mutex::new(());
    let _guard = INTERRUPT_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    install_handler();
    HANDLER_FINISHED.store(false, Ordering::Release);
    // SAFETY: both calls take and return only integers. The signal handler is installed.
    unsafe { libc::syscall(libc::SYS_tgkill, libc::getpid(), thread, BACKTRACE_SIGNAL) };
    let signal_time = Instant::now();
    while !HANDLER_FINISHED.load(Ordering::Acquire) {
        if signal_time.elapsed() > RESPONSE_TIMEOUT {
            return None;
        }
        std::thread::sleep(Duration::from_micros(100));
    }
    CAPTURED_FRAMES.lock().unwrap_or_else(PoisonError::into_inner).take()
}

fn install_handler() {
    static ONCE: Once = Once::new();
    // Run the handler on the thread's normal stack, because the alternate signal stack is small.
    ONCE.call_once(|| {
        let _ = signals::set_handler(BACKTRACE_SIGNAL, handle_signal, libc::SA_RESTART);
    });
}

/// Captures the backtrace of the interrupted thread, and stores it in `CAPTURED_FRAMES`. Other
/// threads lock `CAPTURED_FRAMES` only briefly, so `try_lock` rarely fails.
extern "C" fn handle_signal(_signal: c_int, _info: *mut libc::siginfo_t, _thread: *mut c_void) {
    let frames = Frames::capture();
    if let Ok(mut captured) = CAPTURED_FRAMES.try_lock() {
        *captured = Some(frames);
    }
    HANDLER_FINISHED.store(true, Ordering::Release);
}

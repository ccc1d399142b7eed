//! Detects from another process that a guest simulation is stuck. A *guest* is a simulation that
//! shares one simulated clock with simulations in other processes. The guest's process has a single
//! OS thread and no real clock.
//!
//! The guest's process must not have a watchdog thread, because the guest could use a second thread
//! as a real clock. The second thread could count while the first thread waits for its time slice.
//! So the guest publishes its step count in memory that it shares with a [`Watch`] in another
//! process. The `Watch` measures the guest's CPU time.
//!
//! If the guest is stuck, a signal makes it report its source location. The guest receives no
//! signal before that, because signals would also reveal the real time.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::ptr;
use std::sync::Once;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::time::{Duration, Instant};

use super::{Frames, cpu_time, overflow, signals, supervisor, symbols};
use crate::context;
use crate::sim::Progress;
use crate::verdict::VerdictKind;

/// The signal that interrupts a guest that uses CPU time without reaching a scheduling point.
const ENDLESS_LOOP_SIGNAL: c_int = libc::SIGVTALRM;
/// The signal that interrupts a guest that is blocked in the operating system during its time
/// slice.
const BLOCKED_SIGNAL: c_int = libc::SIGALRM;

/// Number of consecutive checks without CPU usage after which the guest is considered blocked. This
/// corresponds to 2 s.
const MAX_IDLE_CHECKS: u32 = 40;
/// Maximum number of signals that are sent to a stuck guest. If the guest has not responded by
/// then, it is killed.
const MAX_SIGNALS: u32 = 60;
/// Maximum number of signals that the guest ignores. The guest ignores an endless-loop signal that
/// arrives inside the C library, because the thread may be inside the allocator.
const MAX_IGNORED_SIGNALS: u32 = 20;

/// The shared memory in which the next guest simulation of this process publishes its progress.
/// Null if no process watches the guest.
static SHARED_PROGRESS: AtomicPtr<Progress> = AtomicPtr::new(ptr::null_mut());

/// A watchdog that detects when the process of a guest simulation is stuck during a time slice.
///
/// ```no_run
/// # fn fork_guest() -> i32 { 0 }
/// let mut watch = labrt::guest::Watch::new();
/// watch.begins(fork_guest());
/// while !watch.look() {
///     std::thread::sleep(std::time::Duration::from_millis(100));
/// }
/// ```
#[derive(Debug)]
pub struct Watch {
    /// The guest's progress, in shared memory. Null if the memory could not be mapped, in which
    /// case a stuck guest is not detected.
    progress: *mut Progress,
    pid: i32,
    /// The time of the previous check.
    last_check: Option<Instant>,
    /// The guest's step count at the previous check.
    steps: u64,
    /// The guest's CPU time at the first check that saw the current step count.
    cpu_at_last_step: Duration,
    /// The guest's CPU time at the previous check.
    cpu_at_last_check: Duration,
    /// Number of consecutive checks in which the guest had used no CPU time.
    idle_checks: u32,
    signals_sent: u32,
}

impl Watch {
    /// The wall-clock interval between two calls to `look`.
    pub const LOOK_EVERY: Duration = Duration::from_millis(50);

    /// Creates a watchdog for a process that the caller is about to fork. The process must be
    /// single-threaded.
    pub fn new() -> Self {
        let (protection, flags) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED);
        // SAFETY: the kernel chooses an unused address, so no existing mapping is affected.
        let mapping = unsafe {
            libc::mmap(ptr::null_mut(), PAGE_BYTES, protection, flags | libc::MAP_ANONYMOUS, -1, 0)
        };
        let progress = if mapping == libc::MAP_FAILED { ptr::null_mut() } else { mapping.cast() };
        SHARED_PROGRESS.store(progress, Ordering::Relaxed);
        let (cpu_at_last_step, cpu_at_last_check) = (Duration::ZERO, Duration::ZERO);
        Self {
            progress,
            pid: 0,
            last_check: None,
            steps: 0,
            cpu_at_last_step,
            cpu_at_last_check,
            idle_checks: 0,
            signals_sent: 0,
        }
    }

    /// Starts watching the forked process with the ID `pid`. The process must be a child that has
    /// not been waited for yet.
    pub fn begins(&mut self, pid: i32) {
        self.pid = pid;
        SHARED_PROGRESS.store(ptr::null_mut(), Ordering::Relaxed);
        // SAFETY: this `Watch` owns the mapping. `MADV_DONTFORK` ensures that processes that are
        // forked later share no memory with this guest.
        unsafe { libc::madvise(self.progress.cast(), PAGE_BYTES, libc::MADV_DONTFORK) };
    }

    /// Checks whether the guest is making progress, and sends it a signal if it is stuck. Returns
    /// `true` if a signal was sent. Call this method repeatedly during the guest's time slice.
    pub fn look(&mut self) -> bool {
        // SAFETY: the mapping lives as long as `self`, and zeroed memory is a valid `Progress`.
        let Some(progress) = (unsafe { self.progress.as_ref() }) else { return false };
        let Some(cpu_used) = cpu_time::for_process(self.pid) else { return false };
        let is_new_turn = self
            .last_check
            .replace(Instant::now())
            .is_none_or(|time| time.elapsed() > MAX_CHECK_GAP);
        if is_new_turn || progress.steps() != self.steps || progress.is_suspended() {
            (self.steps, self.cpu_at_last_step, self.cpu_at_last_check, self.idle_checks) =
                (progress.steps(), cpu_used, cpu_used, 0);
            return false;
        }
        self.idle_checks =
            if cpu_used == self.cpu_at_last_check { self.idle_checks + 1 } else { 0 };
        self.cpu_at_last_check = cpu_used;
        // Allow more time if no step was reported yet. A process that has started another program
        // with `exec` does not report its steps, but may still be making progress.
        let timeout = supervisor::ENDLESS_LOOP_TIMEOUT * if self.steps == 0 { 4 } else { 1 };
        if cpu_used.saturating_sub(self.cpu_at_last_step) >= timeout {
            self.interrupt(ENDLESS_LOOP_SIGNAL);
            return true;
        }
        if self.idle_checks < MAX_IDLE_CHECKS {
            return false;
        }
        // On an overloaded machine, the guest may only be waiting for a CPU. Give it time to be
        // scheduled, and then check again.
        cpu_time::spin_for_time_slice();
        let is_asleep = cpu_time::for_process(self.pid) == Some(cpu_used);
        if is_asleep {
            self.interrupt(BLOCKED_SIGNAL);
        }
        is_asleep
    }

    fn interrupt(&mut self, signal: c_int) {
        self.signals_sent += 1;
        let signal = if self.signals_sent > MAX_SIGNALS { libc::SIGKILL } else { signal };
        // SAFETY: the process is our child and has not been waited for, so no other process has its
        // ID.
        unsafe { libc::kill(self.pid, signal) };
    }
}

/// If two checks are further apart than this, they belong to different time slices of the guest.
const MAX_CHECK_GAP: Duration = Duration::from_millis(500);

const PAGE_BYTES: usize = 4096;

impl Default for Watch {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if !self.progress.is_null() {
            // SAFETY: no other code in this process has a pointer to the mapping.
            unsafe { libc::munmap(self.progress.cast(), PAGE_BYTES) };
        }
    }
}

/// Takes the shared memory in which the next guest simulation of this process publishes its
/// progress. Returns `None` if no process watches the guest.
pub(crate) fn take_shared_progress() -> Option<&'static Progress> {
    // SAFETY: the mapping exists until this process exits, and zeroed memory is a valid `Progress`.
    unsafe { SHARED_PROGRESS.swap(ptr::null_mut(), Ordering::Relaxed).as_ref() }
}

/// Performs the initialization that needs access to files or to a real clock. Call this function
/// before the guest's process gives up that access.
pub(crate) fn prepare() {
    symbols::open();
    super::interpose::detect_parker_address();
}

/// Runs a guest simulation on the calling OS thread. That thread must not exit before the process
/// does, because the program's thread-local destructors must not run after the simulation has
/// ended.
pub(crate) fn run<T>(progress: &Progress, simulate: impl FnOnce() -> T) -> T {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        // Run the handlers on the alternate signal stack, because a lab thread may have little
        // stack left.
        for signal in [ENDLESS_LOOP_SIGNAL, BLOCKED_SIGNAL] {
            signals::set_handler(signal, handle_signal, libc::SA_ONSTACK | libc::SA_RESTART);
        }
    });
    overflow::install();
    super::interpose::detect_parker_address();
    let results = simulate();
    // Suspend the watchdog, because the remaining work, such as resolving a source location, can
    // take a long time.
    progress.mark_suspended();
    results
}

/// Handles the watchdog's signal. Runs on the interrupted thread, and ends the simulation with a
/// failure.
extern "C" fn handle_signal(signal: c_int, _info: *mut libc::siginfo_t, ucontext: *mut c_void) {
    thread_local! {
        /// Number of signals that were ignored because they interrupted the C library.
        static IGNORED_SIGNALS: Cell<u32> = const { Cell::new(0) };
    }
    // Ignore the signal if it interrupted the runtime's own code instead of a lab thread.
    let Some(sim) = context::sim_in_task() else { return };
    // SAFETY: with SA_SIGINFO, the kernel passes the context of the interrupted thread.
    let interrupted = unsafe { signals::program_counter(ucontext) };
    // Reporting the failure allocates memory, and a thread in the C library may be inside the
    // allocator. In that case, wait for a later signal to interrupt the thread somewhere else.
    let is_in_library = interrupted.is_some_and(|address| !symbols::is_in_executable(address));
    if signal == ENDLESS_LOOP_SIGNAL && is_in_library && IGNORED_SIGNALS.get() < MAX_IGNORED_SIGNALS
    {
        return IGNORED_SIGNALS.set(IGNORED_SIGNALS.get() + 1);
    }
    let frames = Frames::capture_interrupted(interrupted);
    // Both calls switch away from the signal handler's stack and never return.
    match signal {
        BLOCKED_SIGNAL => {
            sim.fail(VerdictKind::BlockedOutside, supervisor::BLOCKED_MESSAGE, &frames)
        }
        _ => sim.fail(VerdictKind::EndlessLoop, &supervisor::endless_loop_message(), &frames),
    }
}

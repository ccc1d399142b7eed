//! Measures the CPU time of threads and processes.

use std::time::Duration;

/// The CPU time for which a watchdog spins before it decides that another thread is blocked. This
/// is longer than one OS time slice, so a waiting thread of the same priority gets a chance to run.
const SPIN_CPU_TIME: Duration = Duration::from_millis(50);

/// Returns the CPU time that a process has used, or `None` if the process has exited.
pub(super) fn for_process(process: libc::pid_t) -> Option<Duration> {
    read_clock((!process << 3) | 0b010)
}

/// Returns the CPU time that a thread has used, or `None` if the thread has exited.
pub(super) fn for_thread(thread: libc::pid_t) -> Option<Duration> {
    read_clock((!thread << 3) | 0b110)
}

/// Reads a CPU-time clock. Returns `None` if the clock does not exist.
pub(super) fn read_clock(clock: libc::clockid_t) -> Option<Duration> {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is a valid, writable `timespec`.
    let failed = unsafe { libc::clock_gettime(clock, &raw mut time) } != 0;
    (!failed).then(|| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
}

/// Spins long enough for the OS to also schedule the other runnable threads of the same priority.
pub(super) fn spin_for_time_slice() {
    let own_cpu_time = || read_clock(libc::CLOCK_THREAD_CPUTIME_ID).unwrap_or(Duration::MAX);
    let end = own_cpu_time().saturating_add(SPIN_CPU_TIME);
    while own_cpu_time() < end {
        std::hint::spin_loop();
    }
}

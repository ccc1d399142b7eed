//! The process of a guest. It has one OS thread and no clock, and is watched from outside.
//!
//! A second thread would be a clock: it can count while the first one waits for its turn. So nobody
//! in the process can watch for endless loops. It shows its steps in memory that it shares with a
//! [`Watch`] in another process, which measures its processor time. When the guest is stuck, a
//! signal makes it say where. Before that it gets none, since a signal also tells the time.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::ptr;
use std::sync::Once;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::time::{Duration, Instant};

use super::{Frames, overflow, processor, signals, supervisor, symbols};
use crate::context;
use crate::sim::Progress;
use crate::verdict::VerdictKind;

/// Interrupts a guest that works and takes no step.
const LOOPS: c_int = libc::SIGVTALRM;
/// Interrupts a guest that sleeps although it has a turn.
const SLEEPS: c_int = libc::SIGALRM;

/// So many looks in a row that find the process asleep: 2 s.
const ASLEEP_LOOKS: u32 = 40;
/// A guest that does not say where it is after so many signals has no wish to.
const MOST_SIGNALS: u32 = 60;
/// So many of them may find it in the C library.
const IN_LIBRARY: u32 = 20;

/// Where this process is to show the progress of its next guest, if somebody watches.
static SHOWN: AtomicPtr<Progress> = AtomicPtr::new(ptr::null_mut());

/// Watches the process of a guest during a turn that lasts long.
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
    /// Null when there was no memory for it: then nobody is found to be stuck.
    shown: *mut Progress,
    process: i32,
    /// The last look, and the steps that were taken by then.
    last: Option<Instant>,
    steps: u64,
    /// Processor time at the first look that found these steps, and at the last one.
    since: Duration,
    seen: Duration,
    /// Looks in a row that have found it asleep.
    asleep: u32,
    signals: u32,
}

impl Watch {
    /// Wall time between two looks.
    pub const LOOK_EVERY: Duration = Duration::from_millis(50);

    /// Makes ready to watch a process that this one is about to split off, which must have one
    /// thread.
    pub fn new() -> Self {
        let (access, kind) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED);
        // SAFETY: the kernel chooses a free place.
        let place =
            unsafe { libc::mmap(ptr::null_mut(), PAGE, access, kind | libc::MAP_ANONYMOUS, -1, 0) };
        let shown = if place == libc::MAP_FAILED { ptr::null_mut() } else { place.cast() };
        SHOWN.store(shown, Ordering::Relaxed);
        let (since, seen) = (Duration::ZERO, Duration::ZERO);
        Self { shown, process: 0, last: None, steps: 0, since, seen, asleep: 0, signals: 0 }
    }

    /// The process has this id. It must be a child that has not been waited for.
    pub fn begins(&mut self, process: i32) {
        self.process = process;
        SHOWN.store(ptr::null_mut(), Ordering::Relaxed);
        #[cfg(target_os = "linux")]
        // SAFETY: it is our mapping. Those who are split off later have nothing in common with this
        // one.
        unsafe {
            libc::madvise(self.shown.cast(), PAGE, libc::MADV_DONTFORK)
        };
    }

    /// Looks whether it gets on, and interrupts it if it does not; whether it did so. To be called
    /// again and again while the guest has a turn.
    pub fn look(&mut self) -> bool {
        // SAFETY: the mapping lives as long as this, and zeroes are a valid value.
        let Some(shown) = (unsafe { self.shown.as_ref() }) else { return false };
        let Some(used) = processor::of_process(self.process) else { return false };
        let is_new = self.last.replace(Instant::now()).is_none_or(|at| at.elapsed() > NEW_TURN);
        if is_new || shown.steps() != self.steps || shown.stands_still() {
            (self.steps, self.since, self.seen, self.asleep) = (shown.steps(), used, used, 0);
            return false;
        }
        self.asleep = if used == self.seen { self.asleep + 1 } else { 0 };
        self.seen = used;
        // One that has become another program shows no step, but may take some.
        let timeout = supervisor::LOOP_AFTER * if self.steps == 0 { 4 } else { 1 };
        if used.saturating_sub(self.since) >= timeout {
            self.interrupt(LOOPS);
            return true;
        }
        if self.asleep < ASLEEP_LOOKS {
            return false;
        }
        // On a busy machine it may wait for nothing but its turn.
        processor::take_a_turn();
        let is_asleep = processor::of_process(self.process) == Some(used);
        if is_asleep {
            self.interrupt(SLEEPS);
        }
        is_asleep
    }

    fn interrupt(&mut self, signal: c_int) {
        self.signals += 1;
        let signal = if self.signals > MOST_SIGNALS { libc::SIGKILL } else { signal };
        // SAFETY: it is a child of ours, so no other process has its id.
        unsafe { libc::kill(self.process, signal) };
    }
}

/// Time between two looks after which they belong to different turns.
const NEW_TURN: Duration = Duration::from_millis(500);

const PAGE: usize = 4096;

impl Default for Watch {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if !self.shown.is_null() {
            // SAFETY: nobody else in this process knows the place.
            unsafe { libc::munmap(self.shown.cast(), PAGE) };
        }
    }
}

/// Where the next guest of this process shows its progress.
pub(crate) fn progress() -> Option<&'static Progress> {
    // SAFETY: the mapping stays until this process ends, and zeroes are a valid value.
    unsafe { SHOWN.swap(ptr::null_mut(), Ordering::Relaxed).as_ref() }
}

/// Makes ready what needs files or a clock.
pub(crate) fn prepare() {
    symbols::open();
    #[cfg(target_os = "linux")]
    super::interpose::learn_parker();
}

/// Runs a world on the calling OS thread, which ends only with its process: destructors of
/// thread-local values of the program must not run after the end of its world.
pub(crate) fn run<T>(progress: &Progress, world: impl FnOnce() -> T) -> T {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        // A lab thread may have little stack left.
        for signal in [LOOPS, SLEEPS] {
            signals::handle(signal, answer, libc::SA_ONSTACK | libc::SA_RESTART);
        }
    });
    overflow::install();
    #[cfg(target_os = "linux")]
    super::interpose::learn_parker();
    let remains = world();
    // What is left to do, such as looking up a line, may take long.
    progress.stand_still();
    remains
}

/// Runs on the thread that was interrupted, and ends its world.
extern "C" fn answer(signal: c_int, _info: *mut libc::siginfo_t, thread: *mut c_void) {
    thread_local! {
        static IN_LIBRARY_SO_FAR: Cell<u32> = const { Cell::new(0) };
    }
    // Between two steps the runtime is at work.
    let Some(sim) = context::sim_in_task() else { return };
    // SAFETY: with SA_SIGINFO the kernel passes the state of the thread that it interrupted.
    let interrupted = unsafe { signals::program_counter(thread) };
    // What follows needs memory, and in the C library the thread may be taking some itself. The
    // next signal will find it elsewhere.
    let is_in_library = interrupted.is_some_and(|address| !symbols::contains(address));
    if signal == LOOPS && is_in_library && IN_LIBRARY_SO_FAR.get() < IN_LIBRARY {
        return IN_LIBRARY_SO_FAR.set(IN_LIBRARY_SO_FAR.get() + 1);
    }
    let frames = Frames::capture_interrupted(interrupted);
    // It leaves the stack of this handler for good.
    match signal {
        SLEEPS => sim.verdict(VerdictKind::BlockedOutside, supervisor::BLOCKED_OUTSIDE, &frames),
        _ => sim.verdict(VerdictKind::EndlessLoop, &supervisor::loops(), &frames),
    }
}

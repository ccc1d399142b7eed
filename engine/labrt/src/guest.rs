//! Runs a *guest*, which is a simulation that shares one clock with simulations in other processes.
//!
//! The *host* of a guest controls the clock. The guest runs independently as long as one of its
//! threads is runnable, and each step takes the same simulated time as in any other simulation. The
//! guest pauses when all its threads are waiting or its time slice is over. The host then lets the
//! other guests run. When the host resumes the guest, it passes the current time and whether input
//! has arrived. Simulated time therefore advances only for the guest that is running.
//!
//! A guest must not be able to measure how long other guests compute. It therefore has a single OS
//! thread and no clock except the simulated one. The process that started the guest
//! [watches](Watch) it from outside.

use std::io;
use std::panic::Location;

use protocol::Warning;

use crate::context::{self, Runtime};
use crate::os;
use crate::world::{self, Busy, Config, Outcome};

pub use crate::os::guest::Watch;

/// The status that a guest simulation reports to its host when it pauses. Times are simulated
/// nanoseconds on the host's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pause {
    /// The time at which the guest simulation pauses.
    pub now: u64,
    /// The next time at which a thread of the guest can run. `None` if all threads are waiting for
    /// external input.
    pub wakes: Option<u64>,
    /// The time since the previous pause during which all threads of the guest were waiting.
    pub waited: u64,
}

/// A time slice that the host grants to a guest simulation. Times are simulated nanoseconds on the
/// host's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Turn {
    /// The start of the time slice. If this is earlier than the time at which the guest paused, the
    /// guest keeps its current time.
    pub now: u64,
    /// The end of the time slice. The guest pauses at this time, even if it still has runnable
    /// threads.
    pub until: u64,
    /// Whether nothing outside the guest needs to run before `until`.
    ///
    /// If `true`, the guest advances its clock without the host while all its threads are waiting.
    /// If `false`, or after a call to [`speak`], the guest does so only for a short time.
    pub quiet: bool,
    /// Whether external input has arrived. If so, the thread that waits in [`wait_for_input`] is
    /// woken.
    pub news: bool,
}

/// Grants time slices to a guest simulation.
///
/// ```
/// use labrt::guest::{Host, Pause, Turn, run};
/// use labrt::time::Duration;
/// use labrt::world::{Busy, Config};
///
/// /// A host with a single guest. The clock jumps to the time at which the guest can run.
/// struct SingleGuest;
///
/// impl Host for SingleGuest {
///     fn pause(&mut self, pause: Pause) -> Turn {
///         let now = pause.wakes.expect("a thread that can run or sleeps");
///         Turn { now, until: now + 1_000_000, quiet: false, news: false }
///     }
///
///     fn busy(&mut self, _busy: Busy) {}
/// }
///
/// let hour = Duration::from_hours(1);
/// let outcome = run(Config::sim(1), SingleGuest, move || labrt::thread::sleep(hour));
/// assert!(outcome.stats.time >= hour);
/// ```
pub trait Host: Send {
    /// Blocks until the guest may continue, and returns its next time slice. No thread of the guest
    /// runs during this call. The implementation must not call any of labrt's primitives.
    fn pause(&mut self, pause: Pause) -> Turn;

    /// Receives the report that a thread of the guest is busy-waiting. Called right before
    /// [`pause`](Self::pause).
    fn busy(&mut self, busy: Busy);

    /// Receives a note that may explain a busy-waiting thread. The guest's statistics contain the
    /// note too, but the host may stop the guest before the guest returns its statistics.
    fn note(&mut self, _note: Warning) {}
}

/// Prepares a process that will run a guest simulation, or that will be forked into such processes.
/// This opens the system resources that a guest needs, so that the process needs no access to files
/// or clocks afterwards.
pub fn prepare() {
    os::guest::prepare();
}

/// Disables direct access to the system's clocks for this thread, and for all threads and processes
/// that it starts.
///
/// Afterwards, reading the CPU's timestamp counter crashes the process. Reading the time requires a
/// system call, which a sandbox can deny. A newly executed program may crash while it is loaded.
///
/// # Errors
/// Fails if the kernel or the CPU does not support this restriction.
pub fn forgo_clocks() -> io::Result<()> {
    os::clocks::disable_direct_access()
}

/// Like [`world::run`], but runs the simulation as a guest of `host`. The guest requests a time
/// slice from `host` before its first step.
///
/// `config` must select the simulated clock. The simulation runs on the calling OS thread, and
/// wall-clock time is not measured.
///
/// # Panics
/// Panics in the same cases as [`world::run`].
pub fn run<T: Send + 'static>(
    config: Config,
    host: impl Host + 'static,
    main: impl FnOnce() -> T + Send + 'static,
) -> Outcome<T> {
    world::run_with_host(config, Some(Box::new(host)), main)
}

/// Blocks until the host reports that external input has arrived. Only one thread of a guest may
/// wait here at a time. Outside a simulation, this function returns immediately.
#[track_caller]
pub fn wait_for_input() {
    if let Runtime::Sim(sim) = context::runtime() {
        sim.wait_for_input(Location::caller());
    }
}

/// Ends the simulation if the running thread has used up its stack. Call this function before you
/// take a lock that is also needed to report how the simulation ended.
pub fn check_stack() {
    if let Some(sim) = context::sim_in_task() {
        sim.check_stack();
    }
}

/// Records that the running thread has produced output to which other processes may respond. For
/// the rest of its time slice, the guest skips only a short idle time without asking the host. This
/// keeps the guest's clock from running far past the arrival of a response.
pub fn speak() {
    if let Some(sim) = context::sim_in_task() {
        sim.expect_response();
    }
}

/// Ends the guest's time slice at the running thread's next scheduling point. This lets other
/// processes respond to the output that the thread has just produced.
pub fn end_turn() {
    if let Some(sim) = context::sim_in_task() {
        sim.end_turn();
    }
}

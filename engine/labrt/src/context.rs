//! Tracks whether the current OS thread belongs to a simulation, to a run on the real clock, or to
//! neither.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::foreign_thread;
use crate::real::RealWorld;
use crate::sim::Sim;

/// The run (simulated or real) that an OS thread belongs to, if any.
///
/// The state of a run is never freed, because leftover threads may still access it after the run
/// has ended.
#[derive(Clone, Copy)]
enum RunMembership {
    Outside,
    Sim(&'static Sim),
    Real(&'static RealWorld),
}

thread_local! {
    static MEMBERSHIP: Cell<RunMembership> = const { Cell::new(RunMembership::Outside) };
}

/// Whether one simulation owns the whole process. If so, a call into labrt from any other OS thread
/// is an error.
static SIM_OWNS_PROCESS: AtomicBool = AtomicBool::new(false);

/// The implementation that handles a call into labrt.
#[derive(Clone, Copy)]
pub(crate) enum Runtime {
    /// The caller is a lab thread of this simulation, so the simulation's scheduler handles the
    /// call.
    Sim(&'static Sim),
    /// The operating system handles the call. This also applies to threads outside any run.
    Real,
}

/// Returns the implementation that handles the current thread's calls into labrt.
///
/// If a simulation owns the whole process, a call from an OS thread outside the simulation ends the
/// simulation and never returns.
#[inline]
pub(crate) fn runtime() -> Runtime {
    match MEMBERSHIP.get() {
        RunMembership::Sim(sim) if sim.is_in_task() => Runtime::Sim(sim),
        RunMembership::Outside if SIM_OWNS_PROCESS.load(Ordering::Relaxed) => {
            foreign_thread::record_and_park()
        }
        // `RunMembership::Sim` reaches this arm while no lab thread is running, for example between
        // two steps or inside `host::run_frozen`. The code that runs at those times does not use
        // labrt's primitives.
        RunMembership::Outside | RunMembership::Real(_) | RunMembership::Sim(_) => Runtime::Real,
    }
}

/// Returns the simulation that runs on this OS thread, even if no lab thread is currently running.
#[inline]
pub(crate) fn current_sim() -> Option<&'static Sim> {
    match MEMBERSHIP.get() {
        RunMembership::Sim(sim) => Some(sim),
        _ => None,
    }
}

/// Returns the current simulation if one of its lab threads is running.
///
/// Returns `None` while the runtime has borrowed the simulation's state. Calls made during that
/// time, for example to a std lock, come from the runtime and not from the lab thread.
#[inline]
pub(crate) fn sim_in_task() -> Option<&'static Sim> {
    current_sim().filter(|sim| sim.is_in_task() && !sim.is_core_borrowed())
}

/// Returns the real-clock run that this OS thread belongs to, if any.
pub(crate) fn current_real_world() -> Option<&'static RealWorld> {
    match MEMBERSHIP.get() {
        RunMembership::Real(world) => Some(world),
        _ => None,
    }
}

/// Returns whether the current thread is a lab thread, either in a simulation or on the real clock.
pub(crate) fn is_lab_thread() -> bool {
    sim_in_task().is_some() || current_real_world().is_some()
}

/// Registers the current OS thread as the thread that runs `sim`. If `exclusive` is true, the
/// simulation owns the whole process.
pub(crate) fn enter_sim(sim: &'static Sim, exclusive: bool) {
    MEMBERSHIP.set(RunMembership::Sim(sim));
    if exclusive {
        SIM_OWNS_PROCESS.store(true, Ordering::Relaxed);
    }
}

/// Registers the current OS thread with the real-clock run `world`. `None` unregisters the thread.
pub(crate) fn enter_real(world: Option<&'static RealWorld>) {
    MEMBERSHIP.set(world.map_or(RunMembership::Outside, RunMembership::Real));
}

/// Unregisters the current OS thread from its run.
pub(crate) fn leave_world() {
    MEMBERSHIP.set(RunMembership::Outside);
}

//! Makes threads stall at one *place* in the submission's code. A place is a source line that takes
//! a lock or starts a thread, and is written as `file:line`.
//!
//! A typical race checks a condition, releases the lock, takes the lock again, and then relies on
//! the old condition. The gap lasts microseconds, but it causes harm only if something slow, such
//! as an election, happens inside the gap. A stall widens the gap.
//!
//! A thread stalls before it takes the lock, or before its first step if it is a new thread. A
//! thread that holds a lock never stalls. In a run on the real clock, the functions in this module
//! have no effect. None of them is a scheduling point.

pub use protocol::stall::{StallMode, StallReport};

use crate::context;
use crate::sim::Sim;

/// Sets what the threads of the current simulation do when they reach a place. Threads that are
/// already stalled stay stalled for the time that was drawn for them.
pub fn set_mode(mode: StallMode) {
    context::current_sim().inspect(|sim| sim.set_stall_mode(mode));
}

/// Returns the mode that [`set_mode`] has set.
pub fn mode() -> StallMode {
    context::current_sim().map_or_default(Sim::stall_mode)
}

/// Returns whether a thread can be stalled at this time. A slow call is then not the submission's
/// fault.
pub fn is_possible() -> bool {
    context::current_sim().is_some_and(Sim::are_stalls_possible)
}

/// Returns the places that threads have reached, in the order in which they were first reached.
pub fn reached_places() -> Vec<String> {
    context::current_sim().map_or_default(Sim::reached_places)
}

/// Returns whether a thread has reached `place`, whose file may be the end of a path.
pub fn has_reached(place: &str) -> bool {
    context::current_sim().is_some_and(|sim| sim.has_reached_place(place))
}

/// Runs `work` on the current thread without stalls, and without recording the places that the
/// thread reaches. Use this for calls with which a test only observes or stops a server.
pub fn exempt<T>(work: impl FnOnce() -> T) -> T {
    let Some(sim) = context::sim_in_task() else { return work() };
    let was_exempt = sim.set_exempt_from_stalls(true);
    let result = work();
    sim.set_exempt_from_stalls(was_exempt);
    result
}

/// Takes the reports that a guest simulation has not yet sent to its host.
pub fn take_reports() -> Vec<StallReport> {
    context::current_sim().map_or_default(Sim::take_stall_reports)
}

/// Records a report from a guest simulation in its host.
pub fn add_report(report: StallReport) {
    context::current_sim().inspect(|sim| sim.add_stall_report(report));
}

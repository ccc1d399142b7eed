//! Functions that help the toolkit explain a failure in a simulation. They are not scheduling
//! points. In a run on the real clock, they have no effect.

use std::panic::Location;

pub use protocol::clue::Clue;
use protocol::probe::{Probe, ThreadStep};

use crate::context;
use crate::os::source_paths;
use crate::sim::Sim;

/// Sets the probe of the current simulation. A probe reseeds the run at a given time, or records
/// the steps of its threads. The `Host` of a guest simulation may also call this function.
pub fn set_probe(probe: Probe) {
    context::current_sim().inspect(|sim| sim.set_probe(probe));
}

/// Returns the [`Probe`] that [`set_probe`] set for the current simulation. The probe's times are
/// converted to the clock of the server that runs the current thread.
pub fn local_probe() -> Option<Probe> {
    context::current_sim()?.local_probe()
}

/// Returns whether the simulation has passed a [branch](Probe::Branch), which reseeds its random
/// numbers. Any generator that was seeded from the simulation before the branch must be seeded
/// again.
pub fn has_branched() -> bool {
    context::current_sim().is_some_and(Sim::has_branched)
}

/// Stores `clue`, a hint that may explain a later failure of the run. Only the first clue of a
/// simulation is kept.
pub fn add_clue(clue: Clue) {
    context::current_sim().inspect(|sim| sim.add_clue(clue));
}

/// Prevents the hints from [`add_clue`] from being added to the run's failure message. Call this if
/// the message already specifies the cause.
pub fn dismiss_clues() {
    context::current_sim().inspect(|sim| sim.dismiss_clues());
}

/// Returns whether `location` is in the submission's source code.
pub fn is_submissions(location: &Location<'_>) -> bool {
    source_paths::is_submission_code(location.file())
}

/// Returns whether a thread of a guest simulation has long been waiting for an RPC while it blocks
/// another thread. Each such observation is returned only once.
pub fn take_blocked_by_rpc() -> bool {
    context::current_sim().is_some_and(Sim::take_blocked_by_rpc)
}

/// Takes the diagnostics that a guest simulation has not yet sent to its host, which is a
/// simulation in another process. Returns the thread steps that the [`Probe`] recorded, and the
/// [`Clue`] if there is a new one.
pub fn take_news() -> (Vec<ThreadStep>, Option<Clue>) {
    context::current_sim().map_or_default(Sim::take_diagnostics)
}

//! These functions let the toolkit explain a failure in a simulated world. No function here is a
//! point of choice, and none does anything on the real clock.

use std::panic::Location;

pub use protocol::clue::Clue;
use protocol::probe::{Probe, ThreadStep};

use crate::context;
use crate::os::places;
use crate::sim::Sim;

/// Applies `probe` to the current world. A guest's host may call this, too.
pub fn set_probe(probe: Probe) {
    context::sim().inspect(|sim| sim.set_probe(probe));
}

/// Returns the world's probe, with its times on the clock of the running thread's machine.
pub fn local_probe() -> Option<Probe> {
    context::sim()?.local_probe()
}

/// Whether the world has passed a [branch](Probe::Branch). A generator that was seeded from the
/// world before that must be seeded again.
pub fn has_branched() -> bool {
    context::sim().is_some_and(Sim::has_branched)
}

/// Keeps `clue` for the case that the run fails. Only the first clue of a world counts.
pub fn add_clue(clue: Clue) {
    context::sim().inspect(|sim| sim.add_clue(clue));
}

/// Whether `place` is in the submission's sources.
pub fn is_submissions(place: &Location<'_>) -> bool {
    places::is_submissions(place.file())
}

/// Takes what a guest has to pass on to its host: watched steps, and a new clue.
pub fn take_news() -> (Vec<ThreadStep>, Option<Clue>) {
    context::sim().map(Sim::take_news).unwrap_or_default()
}

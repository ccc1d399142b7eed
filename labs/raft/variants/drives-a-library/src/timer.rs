//! Generates election timeouts with the run's seeded random number generator.

use raft::{RawNode, Storage};
use rand::RngExt;

use crate::timing::ELECTION_TIMEOUT_TICKS;

/// Advances the clock of the `raft` library by one tick.
///
/// If the election timer was restarted since the previous tick, this function sets a new random
/// timeout from the run's seed. The library picks its own timeout without that seed, which would
/// make runs impossible to reproduce. This function always replaces the library's timeout in time,
/// because no timer expires within one tick.
pub(crate) fn tick<S: Storage>(node: &mut RawNode<S>) {
    if node.raft.election_elapsed == 0 {
        let timeout = labrt::rand::rng().random_range(ELECTION_TIMEOUT_TICKS);
        node.raft.set_randomized_election_timeout(timeout);
    }
    node.tick();
}

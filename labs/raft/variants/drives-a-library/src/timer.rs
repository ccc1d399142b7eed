//! Generates election timeouts with the run's seeded random number generator.

use raft::{RawNode, Storage};
use rand::RngExt;

use crate::timing::ELECTION_TIMEOUT_TICKS;

/// Advances the clock of the `raft` library by one tick.
///
/// If the election timer was restarted since the previous tick, this function sets a new random
/// timeout. The library also picks a timeout, but not from the run's seed, so runs would not be
/// reproducible. The library's timeout never takes effect, because no timer expires within one
/// tick.
pub(crate) fn tick<S: Storage>(node: &mut RawNode<S>) {
    if node.raft.election_elapsed == 0 {
        let timeout = labrt::rand::rng().random_range(ELECTION_TIMEOUT_TICKS);
        node.raft.set_randomized_election_timeout(timeout);
    }
    node.tick();
}

//! Provides random numbers that are derived from the seed of the run.

use std::cell::RefCell;
use std::convert::Infallible;
use std::hash::{BuildHasher, Hasher, RandomState};

use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng, TryRng};

use crate::context::{self, Runtime};
use crate::real::RealWorld;

/// The random number generator of the current run. It implements the traits of the `rand` crate.
///
/// In a simulation, all threads share one generator. The numbers that a thread gets therefore
/// depend on the schedule, which depends only on the seed. On the real clock, each OS thread has
/// its own generator.
#[derive(Clone, Copy, Debug, Default)]
pub struct WorldRng(());

/// Returns the random number generator of the current run.
///
/// ```
/// use rand::RngExt;
///
/// let millis = labrt::rand::rng().random_range(350..700);
/// assert!((350..700).contains(&millis));
/// ```
pub fn rng() -> WorldRng {
    WorldRng(())
}

thread_local! {
    /// The random number generator that this OS thread uses on the real clock. The pointer
    /// identifies the run that seeded the generator.
    static THREAD_RNG: RefCell<Option<(*const RealWorld, ChaCha8Rng)>> =
        const { RefCell::new(None) };
}

impl TryRng for WorldRng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok(next_random() as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(next_random())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&next_random().to_le_bytes()[..chunk.len()]);
        }
        Ok(())
    }
}

fn next_random() -> u64 {
    match context::runtime() {
        Runtime::Sim(sim) => sim.next_random(),
        Runtime::Real => next_random_real(context::current_real_world()),
    }
}

/// Returns a new random seed on every call. It is used for threads that do not belong to a run.
fn fresh_seed() -> u64 {
    RandomState::new().build_hasher().finish()
}

fn next_random_real(world: Option<&'static RealWorld>) -> u64 {
    let world_ptr = world.map_or(std::ptr::null(), std::ptr::from_ref);
    THREAD_RNG.with_borrow_mut(|cached| {
        let cached_rng = cached.take().filter(|(owner, _)| *owner == world_ptr).map(|(_, rng)| rng);
        let mut rng = cached_rng.unwrap_or_else(|| {
            ChaCha8Rng::seed_from_u64(world.map_or_else(fresh_seed, RealWorld::next_seed))
        });
        let value = rng.next_u64();
        *cached = Some((world_ptr, rng));
        value
    })
}

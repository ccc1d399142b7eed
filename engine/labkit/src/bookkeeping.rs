//! The lock of the suites' own bookkeeping.

#![expect(
    clippy::disallowed_types,
    reason = "a lock under which nothing ever waits needs no scheduler"
)]

use std::collections::BTreeMap;
use std::panic::Location;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::conduct::Wait;

/// The waits of a course's code for a [`Lock`] that are under way or took long. A process makes one
/// run, so they are that run's.
pub(crate) static WAITS: Lock<BTreeMap<u64, Wait>> = Lock::new(BTreeMap::new());

/// A lock that the scheduler does not see: keeping books about a run is no point of choice in it,
/// and costs it nothing. It may be read from outside the world, too.
///
/// It must never be held across a call that could wait or that ends the run.
#[derive(Debug, Default)]
pub struct Lock<T>(Mutex<T>);

impl<T> Lock<T> {
    /// A lock around `value`.
    pub const fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    /// Takes the lock.
    #[track_caller]
    pub fn lock(&self) -> MutexGuard<'_, T> {
        match self.try_lock() {
            Some(guard) => guard,
            None => self.wait(Location::caller()),
        }
    }

    #[cold]
    fn wait(&self, at: &'static Location<'static>) -> MutexGuard<'_, T> {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let take = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !is_of_course(at) {
            return take();
        }
        Wait::during(&WAITS, COUNT.fetch_add(1, Ordering::Relaxed), at, take)
    }

    /// From outside the world: none if the world was interrupted while somebody held the lock, who
    /// then holds it for ever.
    pub fn try_lock(&self) -> Option<MutexGuard<'_, T>> {
        self.0.try_lock().ok()
    }
}

/// Whether a place is in a course's crate. Those of the toolkit are absolute, or begin with one of
/// its folders.
fn is_of_course(at: &Location<'_>) -> bool {
    let file = Path::new(at.file());
    file.is_relative() && !["engine", "labs", "backends"].iter().any(|it| file.starts_with(it))
}

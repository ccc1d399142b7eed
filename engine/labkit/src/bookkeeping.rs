//! Provides a mutex for the state of a test, such as the events that its checker has seen.

#![expect(
    clippy::disallowed_types,
    reason = "a lock under which nothing ever waits needs no scheduler"
)]

use std::collections::BTreeMap;
use std::panic::Location;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, TryLockError};

use crate::conduct::Wait;

/// The source locations in a course's own crates at which a thread is waiting for a [`Lock`], or
/// has waited for a long time. A static is enough, because each process executes only one run.
pub(crate) static LOCK_WAITS: Lock<BTreeMap<u64, Wait>> = Lock::new(BTreeMap::new());

/// A mutex for the state of a test. The scheduler does not see this mutex, so locking it does not
/// change the run.
///
/// Never hold the lock across a call, a sleep, or anything that ends the run. If a thread waits for
/// the lock for a long time and the test then fails, the result of the run is undetermined.
/// Solutions use `labrt::sync::Mutex` instead.
///
/// ```
/// # use std::sync::Arc;
/// # use labkit::doctest::{SECOND, Store, Stored, put};
/// # use labkit::{Cluster, cluster::Objects};
/// use labkit::bookkeeping::Lock;
///
/// # labkit::doctest::run(|ctx| {
/// let events = Arc::new(Lock::new(Vec::new()));
/// let seen = Arc::clone(&events);
/// let checker = move |server, _: Stored| Ok(seen.lock().push(server));
/// let cluster = Cluster::<Objects<Store>>::of(ctx, 3, |_| (), checker)?;
///
/// cluster.call(0, &put("x", "1"), SECOND);
/// assert_eq!(*events.lock(), [0, 1, 2]);
/// # Ok(()) });
/// ```
#[doc(alias = "Mutex")]
#[derive(Debug, Default)]
pub struct Lock<T>(Mutex<T>);

impl<T> Lock<T> {
    /// Returns a lock that guards `value`.
    pub const fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    /// Acquires the lock, and returns a guard that releases it when dropped. This also works after
    /// a thread has panicked while holding the lock.
    #[track_caller]
    pub fn lock(&self) -> MutexGuard<'_, T> {
        match self.try_lock() {
            Some(guard) => guard,
            None => self.lock_contended(Location::caller()),
        }
    }

    #[cold]
    fn lock_contended(&self, location: &'static Location<'static>) -> MutexGuard<'_, T> {
        static NEXT_WAIT_ID: AtomicU64 = AtomicU64::new(0);
        let acquire = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !is_in_course_crate(location) {
            return acquire();
        }
        Wait::track(&LOCK_WAITS, NEXT_WAIT_ID.fetch_add(1, Ordering::Relaxed), location, acquire)
    }

    /// Tries to acquire the lock without blocking. Returns `None` if the lock is held. Like
    /// [`lock`](Self::lock), this also works after a thread has panicked while holding the lock.
    ///
    /// Use this method in a [monitor](crate::Context::set_monitor), because a run may end while one
    /// of its threads holds the lock.
    #[inline]
    pub fn try_lock(&self) -> Option<MutexGuard<'_, T>> {
        match self.0.try_lock() {
            Ok(guard) => Some(guard),
            Err(TryLockError::Poisoned(error)) => Some(error.into_inner()),
            Err(TryLockError::WouldBlock) => None,
        }
    }
}

/// Returns whether `location` is in a crate written by a course. The source paths of the toolkit
/// are either absolute or start with one of the toolkit's top-level folders.
fn is_in_course_crate(location: &Location<'_>) -> bool {
    let file = Path::new(location.file());
    file.is_relative() && !["engine", "labs"].iter().any(|dir| file.starts_with(dir))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn try_lock_fails_only_while_the_lock_is_held() {
        let lock = Lock::new(7);
        let panic = std::panic::catch_unwind(|| {
            let _guard = lock.lock();
            assert!(lock.try_lock().is_none());
            std::panic::resume_unwind(Box::new(()));
        });
        assert!(panic.is_err_and(|payload| payload.is::<()>()));
        assert_eq!(lock.try_lock().as_deref(), Some(&7));
    }
}

//! The lock for a test's own state, such as what its checker has seen.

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

/// A mutex for a test's own state. The scheduler does not see it, so taking it does not change the
/// run.
///
/// Never hold it across a call, a sleep, or anything that ends the run. A run in which a thread
/// waits long for it is undetermined. Solutions use `labrt::sync::Mutex` instead.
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

    /// Takes the lock, and returns the guard that releases it. A panic does not poison it.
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

    /// Takes the lock if it is free; `None` if it is held. Use it in a
    /// [monitor](crate::Context::set_monitor): a run may end while one of its threads holds the
    /// lock.
    #[inline]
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

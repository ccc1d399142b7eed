//! Provides a mutex that works in a simulation and on the real clock.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::panic::Location;
use std::sync::{self, PoisonError, TryLockError};

use super::object::ObjectId;
use crate::context::{self, Runtime};
use crate::real::pool;
use crate::sim::locks::Access;
use crate::sim::{ObjectKind, Sim};
use crate::trace;

/// A mutual exclusion lock, like [`std::sync::Mutex`] but without poisoning.
///
/// In a simulation, locking and unlocking are scheduling points. A deadlock ends the simulation
/// immediately. A deadlock occurs if a thread locks a mutex that it already holds, or if threads
/// wait for each other's locks in a cycle.
///
/// ```
/// use labrt::sync::Mutex;
/// use labrt::world::{Config, End, VerdictKind, run};
///
/// let votes = Mutex::new(1);
/// *votes.lock() += 1;
/// assert_eq!(*votes.lock(), 2);
///
/// // This deadlocks, because the guard `before` still holds the lock when it is locked again.
/// let outcome = run(Config::sim(1), move || {
///     let before = votes.lock();
///     *votes.lock() = *before + 1;
/// });
/// assert!(matches!(outcome.end, End::Verdict(found) if found.kind == VerdictKind::Deadlock));
/// ```
pub struct Mutex<T: ?Sized> {
    id: ObjectId,
    /// The protected data. In a simulation, this inner mutex is never contended, because the
    /// scheduler grants access before it is locked.
    data: sync::Mutex<T>,
}

/// A guard that gives access to the data of a [`Mutex`]. Dropping the guard releases the lock.
pub struct MutexGuard<'a, T: ?Sized> {
    /// The guard of the inner std mutex. It is `None` after the lock has been released.
    data: Option<sync::MutexGuard<'a, T>>,
    mutex: &'a Mutex<T>,
    /// The simulation and the ID of the lock in it. `None` on the real clock.
    sim_lock: Option<(&'static Sim, u32)>,
    location: &'static Location<'static>,
}

impl<T> Mutex<T> {
    /// Creates an unlocked mutex that protects `data`.
    pub const fn new(data: T) -> Self {
        Self { id: ObjectId::new(ObjectKind::Lock), data: sync::Mutex::new(data) }
    }

    /// Consumes the mutex, and returns the protected data.
    pub fn into_inner(self) -> T {
        self.data.into_inner().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T: ?Sized> Mutex<T> {
    /// Takes the lock. Blocks while another thread holds it.
    #[inline]
    #[track_caller]
    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.lock_at(Location::caller())
    }

    /// Takes the lock, and records `location` as the source location of the call.
    #[inline]
    pub(super) fn lock_at(&self, location: &'static Location<'static>) -> MutexGuard<'_, T> {
        let sim_lock = match context::runtime() {
            Runtime::Real => {
                pool::record_lock(location);
                None
            }
            Runtime::Sim(sim) => {
                let lock = self.id.get(sim);
                sim.lock(lock, Access::Exclusive, location);
                Some((sim, lock))
            }
        };
        let data = self.data.lock().unwrap_or_else(PoisonError::into_inner);
        MutexGuard { data: Some(data), mutex: self, sim_lock, location }
    }

    /// Takes the lock without blocking. Returns `None` if the lock is already held.
    #[track_caller]
    pub fn try_lock(&self) -> Option<MutexGuard<'_, T>> {
        let location = Location::caller();
        let sim_lock = match context::runtime() {
            Runtime::Real => {
                pool::record_lock(location);
                None
            }
            Runtime::Sim(sim) => {
                let lock = self.id.get(sim);
                if !sim.try_lock(lock, Access::Exclusive, location) {
                    return None;
                }
                Some((sim, lock))
            }
        };
        let data = match self.data.try_lock() {
            Ok(data) => data,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => return None,
        };
        Some(MutexGuard { data: Some(data), mutex: self, sim_lock, location })
    }

    /// Returns a mutable reference to the data. No locking is needed, because `&mut self`
    /// guarantees exclusive access.
    pub fn get_mut(&mut self) -> &mut T {
        self.data.get_mut().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<'a, T: ?Sized> MutexGuard<'a, T> {
    /// Returns the mutex that this guard has locked.
    pub(super) fn mutex(&self) -> &'a Mutex<T> {
        self.mutex
    }

    /// Releases the lock without a scheduling point. In a simulation, returns the simulation and
    /// the ID of the released lock.
    #[inline]
    pub(super) fn release(&mut self) -> Option<(&'static Sim, u32)> {
        self.data = None;
        let sim_lock = self.sim_lock.take();
        if let Some((sim, lock)) = sim_lock {
            sim.unlock(lock);
        }
        sim_lock
    }

    /// Converts this guard into the guard of the inner std mutex, which stays locked.
    pub(super) fn into_std(mut self) -> sync::MutexGuard<'a, T> {
        self.data.take().expect("a guard holds its data")
    }

    /// Wraps a guard of the inner std mutex. Used on the real clock.
    pub(super) fn from_std(
        data: sync::MutexGuard<'a, T>,
        mutex: &'a Mutex<T>,
        location: &'static Location<'static>,
    ) -> Self {
        Self { data: Some(data), mutex, sim_lock: None, location }
    }
}

impl<T: ?Sized> Drop for MutexGuard<'_, T> {
    #[inline]
    fn drop(&mut self) {
        if let Some((sim, lock)) = self.release() {
            sim.scheduling_point(trace::UNLOCK, lock, 0, self.location);
        }
    }
}

impl<T: ?Sized> Deref for MutexGuard<'_, T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        self.data.as_ref().expect("a guard holds its data")
    }
}

impl<T: ?Sized> DerefMut for MutexGuard<'_, T> {
    #[inline]
    fn deref_mut(&mut self) -> &mut T {
        self.data.as_mut().expect("a guard holds its data")
    }
}

impl<T: ?Sized + fmt::Debug> fmt::Debug for MutexGuard<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<T: ?Sized + fmt::Display> fmt::Display for MutexGuard<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Shows the data unless the mutex is locked. This is not a scheduling point, because logging must
/// not change the schedule.
impl<T: ?Sized + fmt::Debug> fmt::Debug for Mutex<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.data.try_lock() {
            Ok(data) => f.debug_tuple("Mutex").field(&&*data).finish(),
            Err(TryLockError::Poisoned(data)) => {
                f.debug_tuple("Mutex").field(&&*data.into_inner()).finish()
            }
            Err(TryLockError::WouldBlock) => f.write_str("Mutex(<locked>)"),
        }
    }
}

impl<T: Default> Default for Mutex<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T> From<T> for Mutex<T> {
    fn from(data: T) -> Self {
        Self::new(data)
    }
}

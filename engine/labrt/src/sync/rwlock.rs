//! Provides a read-write lock, which allows either many readers or one writer.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::panic::Location;
use std::sync::{self, PoisonError, TryLockError, TryLockResult};

use super::object::ObjectId;
use crate::context::{self, Runtime};
use crate::real::pool;
use crate::sim::locks::Access;
use crate::sim::{ObjectKind, Sim};
use crate::trace;

/// A lock that allows either many readers or one writer, like [`std::sync::RwLock`] but without
/// poisoning.
///
/// In a simulation, a new reader cannot join the current readers while a writer is waiting. When
/// the lock becomes free, the scheduler decides which thread gets it. On the real clock, the
/// standard library decides.
///
/// ```
/// let term = labrt::sync::RwLock::new(1);
/// let (first, second) = (term.read(), term.read());
/// assert_eq!(*first + *second, 2);
/// assert!(term.try_write().is_none());
/// drop((first, second));
/// *term.write() += 1;
/// ```
pub struct RwLock<T: ?Sized> {
    id: ObjectId,
    data: sync::RwLock<T>,
}

/// The error for a lock that cannot be taken without blocking.
struct LockUnavailable;

/// Returns the guard even if the lock is poisoned. Returns `None` if the lock could not be taken
/// without blocking.
fn ignore_poison<G>(result: TryLockResult<G>) -> Option<G> {
    match result {
        Ok(guard) => Some(guard),
        Err(TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
        Err(TryLockError::WouldBlock) => None,
    }
}

/// A record that the current thread holds a read-write lock in a simulation.
struct SimHold {
    sim: &'static Sim,
    lock: u32,
    location: &'static Location<'static>,
}

impl SimHold {
    fn release(held: Option<Self>) {
        if let Some(Self { sim, lock, location }) = held {
            sim.unlock(lock);
            sim.scheduling_point(trace::UNLOCK, lock, 0, location);
        }
    }
}

macro_rules! guard {
    ($(#[$doc:meta])* $name:ident, $std:ident) => {
        $(#[$doc])*
        pub struct $name<'a, T: ?Sized> {
            /// The guard of the inner std lock. It is `Some` until this guard is dropped.
            data: Option<sync::$std<'a, T>>,
            held: Option<SimHold>,
        }

        impl<T: ?Sized> Drop for $name<'_, T> {
            fn drop(&mut self) {
                self.data = None;
                SimHold::release(self.held.take());
            }
        }

        impl<T: ?Sized> Deref for $name<'_, T> {
            type Target = T;

            fn deref(&self) -> &T {
                self.data.as_ref().expect("a guard holds its data")
            }
        }

        impl<T: ?Sized + fmt::Debug> fmt::Debug for $name<'_, T> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                (**self).fmt(f)
            }
        }
    };
}

guard! {
    /// A guard that gives shared access to the data of a [`RwLock`]. Dropping the guard releases
    /// the lock.
    RwLockReadGuard, RwLockReadGuard
}

guard! {
    /// A guard that gives exclusive access to the data of a [`RwLock`]. Dropping the guard releases
    /// the lock.
    RwLockWriteGuard, RwLockWriteGuard
}

impl<T: ?Sized> DerefMut for RwLockWriteGuard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        self.data.as_mut().expect("a guard holds its data")
    }
}

impl<T> RwLock<T> {
    /// Creates an unlocked read-write lock that protects `data`.
    pub const fn new(data: T) -> Self {
        Self { id: ObjectId::new(ObjectKind::Lock), data: sync::RwLock::new(data) }
    }

    /// Consumes the lock, and returns the protected data.
    pub fn into_inner(self) -> T {
        self.data.into_inner().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T: ?Sized> RwLock<T> {
    /// Takes the lock for reading. Blocks while a writer holds the lock, and may also block while a
    /// writer is waiting for it.
    #[track_caller]
    pub fn read(&self) -> RwLockReadGuard<'_, T> {
        let held = self.acquire(Access::Shared, Location::caller());
        let data = self.data.read().unwrap_or_else(PoisonError::into_inner);
        RwLockReadGuard { data: Some(data), held }
    }

    /// Takes the lock for writing. Blocks while any reader or writer holds the lock.
    #[track_caller]
    pub fn write(&self) -> RwLockWriteGuard<'_, T> {
        let held = self.acquire(Access::Exclusive, Location::caller());
        let data = self.data.write().unwrap_or_else(PoisonError::into_inner);
        RwLockWriteGuard { data: Some(data), held }
    }

    /// Takes the lock for reading without blocking. Returns `None` if a writer holds the lock, and
    /// may also return `None` if a writer is waiting for it.
    #[track_caller]
    pub fn try_read(&self) -> Option<RwLockReadGuard<'_, T>> {
        let held = self.try_acquire(Access::Shared, Location::caller()).ok()?;
        let data = ignore_poison(self.data.try_read())?;
        Some(RwLockReadGuard { data: Some(data), held })
    }

    /// Takes the lock for writing without blocking. Returns `None` if any reader or writer holds
    /// the lock.
    #[track_caller]
    pub fn try_write(&self) -> Option<RwLockWriteGuard<'_, T>> {
        let held = self.try_acquire(Access::Exclusive, Location::caller()).ok()?;
        let data = ignore_poison(self.data.try_write())?;
        Some(RwLockWriteGuard { data: Some(data), held })
    }

    /// Returns a mutable reference to the data. No locking is needed, because `&mut self`
    /// guarantees exclusive access.
    pub fn get_mut(&mut self) -> &mut T {
        self.data.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    fn acquire(&self, access: Access, location: &'static Location<'static>) -> Option<SimHold> {
        let Runtime::Sim(sim) = context::runtime() else {
            pool::record_lock(location);
            return None;
        };
        let lock = self.id.get(sim);
        sim.lock(lock, access, location);
        Some(SimHold { sim, lock, location })
    }

    /// Tries to take the lock in the simulation, and returns an error if the lock is unavailable.
    /// Returns `Ok(None)` on the real clock, because only the inner `std::sync::RwLock` is used
    /// there.
    fn try_acquire(
        &self,
        access: Access,
        location: &'static Location<'static>,
    ) -> Result<Option<SimHold>, LockUnavailable> {
        let Runtime::Sim(sim) = context::runtime() else {
            pool::record_lock(location);
            return Ok(None);
        };
        let lock = self.id.get(sim);
        if sim.try_lock(lock, access, location) {
            Ok(Some(SimHold { sim, lock, location }))
        } else {
            Err(LockUnavailable)
        }
    }
}

/// Shows the data unless a writer holds the lock. This is not a scheduling point.
impl<T: ?Sized + fmt::Debug> fmt::Debug for RwLock<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match ignore_poison(self.data.try_read()) {
            Some(data) => f.debug_tuple("RwLock").field(&&*data).finish(),
            None => f.write_str("RwLock(<locked>)"),
        }
    }
}

impl<T: Default> Default for RwLock<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

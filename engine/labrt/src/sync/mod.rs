//! Locks and other synchronization primitives, with an API that mirrors the standard library.
//!
//! The locks are never poisoned. An uncaught panic in a lab thread ends the whole run, so no thread
//! can observe the data that the panicking thread had locked. `lock` therefore returns the guard
//! directly, without a `Result`.
//!
//! | module | contents |
//! | --- | --- |
//! | [`mutex`] | [`Mutex`] |
//! | [`rwlock`] | [`RwLock`] |
//! | [`condvar`] | [`Condvar`] |
//! | [`barrier`] | [`Barrier`] |
//! | [`wait_group`] | [`WaitGroup`] |
//! | [`slot`] | [`Slot`], which passes a single value, such as the reply to an RPC |
//! | [`atomic`] | atomic types whose operations are scheduling points |

pub mod atomic;
pub mod barrier;
pub mod condvar;
pub mod mutex;
mod object;
pub mod rwlock;
pub mod slot;
pub mod wait_group;

pub use barrier::Barrier;
pub use condvar::Condvar;
pub use mutex::{Mutex, MutexGuard};
pub use rwlock::{RwLock, RwLockReadGuard, RwLockWriteGuard};
pub use slot::Slot;
pub use wait_group::WaitGroup;

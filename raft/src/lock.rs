//! Provides the guard for the server's single lock.
//!
//! The guard saves the persistent state before it releases the lock. It also checks the invariants
//! each time the lock is acquired or released.

use std::ops::{Deref, DerefMut};

use labrt::sync::{Condvar, MutexGuard};
use labrt::time::Duration;

use crate::invariants::Checkpoint;
use crate::server::Server;
use crate::state::State;

/// A lock guard that gives access to the server's state.
pub(crate) struct StateGuard<'a> {
    /// The mutex guard. It is `None` only after [`prepare_release`](Self::prepare_release) has
    /// taken it.
    guard: Option<MutexGuard<'a, State>>,
    checkpoint: Checkpoint,
}

/// Access to the server's lock. The caller must not already hold the lock.
impl Server {
    /// Acquires the server's lock.
    pub(crate) fn lock(&self) -> StateGuard<'_> {
        StateGuard::from_guard(self.state.lock())
    }
}

impl<'a> StateGuard<'a> {
    fn from_guard(guard: MutexGuard<'a, State>) -> Self {
        let checkpoint = Checkpoint::from_state(&guard);
        guard.check_invariants(&checkpoint);
        Self { guard: Some(guard), checkpoint }
    }

    /// Saves the state and checks its invariants. Returns the mutex guard, which still holds the
    /// lock, or `None` if the guard was already taken.
    fn prepare_release(&mut self) -> Option<MutexGuard<'a, State>> {
        let mut guard = self.guard.take()?;
        // Do not save during a panic, because an inconsistent state must not overwrite the last
        // saved state.
        if !std::thread::panicking() {
            guard.stable.save();
            guard.check_invariants(&self.checkpoint);
        }
        Some(guard)
    }

    /// Releases the lock, waits until `condvar` is notified, and acquires the lock again.
    pub(crate) fn wait(mut self, condvar: &Condvar) -> Self {
        let guard = self.prepare_release().expect("the lock is held");
        Self::from_guard(condvar.wait(guard))
    }

    /// Releases the lock, waits until `condvar` is notified or `timeout` has passed, and acquires
    /// the lock again.
    pub(crate) fn wait_timeout(mut self, condvar: &Condvar, timeout: Duration) -> Self {
        let guard = self.prepare_release().expect("the lock is held");
        let (guard, _timed_out) = condvar.wait_timeout(guard, timeout);
        Self::from_guard(guard)
    }
}

impl Drop for StateGuard<'_> {
    fn drop(&mut self) {
        drop(self.prepare_release());
    }
}

impl Deref for StateGuard<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        self.guard.as_ref().expect("the lock is held")
    }
}

impl DerefMut for StateGuard<'_> {
    fn deref_mut(&mut self) -> &mut State {
        self.guard.as_mut().expect("the lock is held")
    }
}

#[cfg(test)]
mod tests {
    use contracts::raft::Persister;

    use super::*;
    use crate::persist::Persistent;

    fn new_server(storage: &Persister) -> Server {
        Server::new(Server::initial_state(0, 3, storage.clone()), Vec::new())
    }

    #[test]
    fn state_changes_are_persisted_when_the_lock_is_released() {
        let storage = Persister::new();
        let server = new_server(&storage);
        let mut state = server.lock();
        state.become_candidate();
        assert_eq!(storage.size(), 0);
        drop(state);
        let saved = Persistent::restore(storage);
        assert_eq!((saved.current_term(), saved.voted_for()), (1, Some(0)));
    }

    #[test]
    fn state_changes_are_persisted_before_waiting_on_a_condvar() {
        let storage = Persister::new();
        let server = new_server(&storage);
        let mut state = server.lock();
        state.become_candidate();
        let state = state.wait_timeout(&server.signals.timer, Duration::from_millis(1));
        assert_ne!(storage.size(), 0);
        drop(state);
    }
}

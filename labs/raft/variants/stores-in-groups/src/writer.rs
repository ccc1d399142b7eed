//! The thread that stores: all that has changed since the last write began, at once.

use contracts::raft::{LogIndex, Persister, Term};
use labrt::sync::MutexGuard;
use labrt::thread;

use crate::server::Server;
use crate::state::State;
use crate::timing::DISK;

/// The state on the disk.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stored {
    /// Of the changes, so many.
    pub(crate) version: u64,
    pub(crate) term: Term,
    /// The part of the log, as it is now, that is there.
    pub(crate) last: LogIndex,
}

impl Server {
    /// Writes until the server is killed.
    pub(crate) fn write(&self, persister: &Persister) {
        let mut state = self.lock();
        loop {
            while !state.killed && state.stored.version == state.stable.version() {
                state = self.signals.changed.wait(state);
            }
            if state.killed {
                return;
            }
            let stable = &state.stable;
            let (bytes, version, term) = (stable.encode(), stable.version(), stable.term());
            state.uncut = stable.last_index();
            drop(state);

            thread::sleep(DISK);
            persister.save(bytes);

            state = self.lock();
            state.stored = Stored { version, term, last: state.uncut };
            state.advance_commit();
            self.signals.stored.notify_all();
            self.signals.timer.notify_all();
        }
    }

    /// Waits until everything is stored that `state` has now. Meanwhile it may change. `None` when
    /// the server was killed.
    pub(crate) fn store<'a>(
        &'a self,
        mut state: MutexGuard<'a, State>,
    ) -> Option<MutexGuard<'a, State>> {
        let version = state.stable.version();
        while !state.killed && state.stored.version < version {
            self.signals.changed.notify_all();
            state = self.signals.stored.wait(state);
        }
        (!state.killed).then_some(state)
    }
}

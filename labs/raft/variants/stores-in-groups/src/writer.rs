//! The writer thread. Each disk write persists all changes since the previous write began.

use contracts::raft::{LogIndex, Persister, Term};
use labrt::sync::MutexGuard;
use labrt::thread;

use crate::server::Server;
use crate::state::State;
use crate::timing::DISK_WRITE_TIME;

/// A summary of the state that has been written to disk.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DiskState {
    /// The value of `PersistentState::version` that has been written to disk.
    pub(crate) version: u64,
    pub(crate) term: Term,
    /// Highest index up to which the log in memory is also on disk.
    pub(crate) persisted_index: LogIndex,
}

impl Server {
    /// Runs the writer thread, which persists changed state until the server is killed.
    pub(crate) fn run_writer(&self, persister: &Persister) {
        let mut state = self.lock();
        loop {
            while !state.killed && state.on_disk.version == state.stable.version() {
                state = self.signals.state_changed.wait(state);
            }
            if state.killed {
                return;
            }
            let stable = &state.stable;
            let (bytes, version, term) = (stable.encode(), stable.version(), stable.term());
            state.pending_last_index = stable.last_index();
            drop(state);

            thread::sleep(DISK_WRITE_TIME);
            persister.save(bytes);

            state = self.lock();
            state.on_disk = DiskState { version, term, persisted_index: state.pending_last_index };
            state.advance_commit();
            self.signals.write_finished.notify_all();
            self.signals.timer_wakeup.notify_all();
        }
    }

    /// Waits until all changes made to `state` so far are on disk. The lock is released during the
    /// wait, so the state may change. Returns `None` if the server has been killed.
    pub(crate) fn wait_until_stored<'a>(
        &'a self,
        mut state: MutexGuard<'a, State>,
    ) -> Option<MutexGuard<'a, State>> {
        let version = state.stable.version();
        while !state.killed && state.on_disk.version < version {
            self.signals.state_changed.notify_all();
            state = self.signals.write_finished.wait(state);
        }
        (!state.killed).then_some(state)
    }
}

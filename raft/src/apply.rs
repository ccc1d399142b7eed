//! Sends committed entries to the state machine, in order and without gaps (§5.3).

use contracts::raft::{ApplyMsg, LogIndex, Update, Updates};

use crate::server::Server;
use crate::state::State;
use crate::timing::MAX_APPLY;

/// Applier methods that run while the server's lock is held.
impl State {
    /// Returns the next batch of committed entries that have not been applied, which may be empty.
    /// Returns the snapshot instead if the next entry was removed by log compaction (§7).
    fn unapplied_updates(&self) -> Vec<Update> {
        if self.last_applied < self.stable.snapshot().index {
            return vec![self.stable.snapshot().clone().into()];
        }
        let unapplied_count = (self.commit_index - self.last_applied) as usize;
        let first_index = self.last_applied + 1;
        let entries = self.log().entries_from(first_index, unapplied_count.min(MAX_APPLY));
        (first_index..)
            .zip(entries)
            .map(|(index, entry)| ApplyMsg { index, command: entry.command.clone() }.into())
            .collect()
    }
}

/// Methods of the applier thread. The caller must not hold the server's lock.
impl Server {
    /// Runs the applier thread, which sends committed entries to the state machine.
    ///
    /// No other thread sends on `apply`, so the entries arrive in order. The lock is not held
    /// during a send, because the state machine may be slow. `apply` is the only sender, so the
    /// channel closes when this function returns.
    pub(crate) fn apply_committed(&self, apply: Updates) {
        let mut applied = 0;
        while let Some(messages) = self.await_committed(applied) {
            for message in messages {
                applied = message.index();
                if apply.send(message).is_err() {
                    return;
                }
            }
        }
    }

    /// Records that all entries up to index `applied` were sent to the state machine, then waits
    /// for the next updates to send. Returns `None` if the server has been killed.
    fn await_committed(&self, applied: LogIndex) -> Option<Vec<Update>> {
        let mut state = self.lock();
        state.last_applied = applied;
        while !state.killed {
            if state.last_applied < state.commit_index {
                return Some(state.unapplied_updates());
            }
            state = state.wait(&self.signals.commit);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::leader;

    #[test]
    fn server_applies_each_committed_entry_once_in_bounded_batches() {
        let mut state = leader(600);
        state.commit_up_to(550);
        let mut applied = Vec::new();
        while state.last_applied < state.commit_index {
            let batch = state.unapplied_updates();
            assert!(batch.len() <= MAX_APPLY);
            applied.extend(batch.iter().map(Update::index));
            state.last_applied = *applied.last().unwrap();
        }
        assert_eq!(applied, (1..=550).collect::<Vec<_>>());
    }
}

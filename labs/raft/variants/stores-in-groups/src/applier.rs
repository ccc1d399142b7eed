//! Sends committed entries to the state machine. This runs on a separate thread, because the state
//! machine may be slow.

use contracts::raft::{ApplyMsg, LogIndex};
use labrt::channel::Sender;

use crate::server::Server;
use crate::timing::MAX_APPLY_BATCH;

impl Server {
    /// Sends committed entries to the state machine until the server is killed. The lock is not
    /// held while sending. This thread owns the only sender, so the channel closes when the thread
    /// exits.
    pub(crate) fn apply(&self, apply: &Sender<ApplyMsg>) {
        let mut last_applied = 0;
        while let Some(batch) = self.wait_for_committed(last_applied) {
            for message in batch {
                last_applied = message.index;
                if apply.send(message).is_err() {
                    return;
                }
            }
        }
    }

    /// Waits for committed entries after index `last_applied`, and returns the next batch. Returns
    /// `None` if the server has been killed.
    fn wait_for_committed(&self, last_applied: LogIndex) -> Option<Vec<ApplyMsg>> {
        let mut state = self.lock();
        while !state.killed && state.commit_index == last_applied {
            state = self.signals.commit_advanced.wait(state);
        }
        if state.killed {
            return None;
        }
        let count = (state.commit_index - last_applied).min(MAX_APPLY_BATCH as u64) as usize;
        let entries = (last_applied + 1..).zip(state.stable.entries_from(last_applied + 1, count));
        let to_message = |(index, entry): (LogIndex, &contracts::raft::Entry)| ApplyMsg {
            index,
            command: entry.command.clone(),
        };
        Some(entries.map(to_message).collect())
    }
}

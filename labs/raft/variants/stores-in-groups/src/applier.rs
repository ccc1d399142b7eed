//! Hands committed entries to the state machine, which may be slow.

use contracts::raft::{ApplyMsg, LogIndex};
use labrt::channel::Sender;

use crate::server::Server;
use crate::timing::MAX_APPLY;

impl Server {
    /// Applies until the server is killed, and never while it holds the lock. It has the only
    /// sender, so that the channel is closed in the end.
    pub(crate) fn apply(&self, apply: &Sender<ApplyMsg>) {
        let mut applied = 0;
        while let Some(batch) = self.committed(applied) {
            for message in batch {
                applied = message.index;
                if apply.send(message).is_err() {
                    return;
                }
            }
        }
    }

    /// Committed entries behind `applied`; waits for them. `None` when the server was killed.
    fn committed(&self, applied: LogIndex) -> Option<Vec<ApplyMsg>> {
        let mut state = self.lock();
        while !state.killed && state.commit == applied {
            state = self.signals.commit.wait(state);
        }
        if state.killed {
            return None;
        }
        let count = (state.commit - applied).min(MAX_APPLY as u64) as usize;
        let entries = (applied + 1..).zip(state.stable.from(applied + 1, count));
        let message = |(index, entry): (LogIndex, &contracts::raft::Entry)| ApplyMsg {
            index,
            command: entry.command.clone(),
        };
        Some(entries.map(message).collect())
    }
}

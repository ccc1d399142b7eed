//! Maps the log indices of the `raft` library to the log indices of the lab. The library numbers
//! all entries. The lab numbers only the entries that contain a command.

use contracts::raft::{ApplyMsg, LogIndex};
use raft::eraftpb::Entry;
use raft::{GetEntriesContext, RaftLog, Storage};

use crate::wire::decode_command;

/// The position up to which the log has been passed to the state machine.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct AppliedPosition {
    /// Index of the last applied entry, as numbered by the `raft` library.
    entry: u64,
    /// Index of the last applied command. This numbering skips entries without a command.
    command: LogIndex,
}

impl AppliedPosition {
    /// Advances the position to `entry`, which must be the next log entry. Returns the message to
    /// apply, or `None` if the entry contains no command.
    pub(crate) fn advance_to(&mut self, entry: &Entry) -> Option<ApplyMsg> {
        self.entry = entry.index;
        let command = decode_command(entry)?;
        self.command += 1;
        Some(ApplyMsg { index: self.command, command })
    }

    /// Returns the index of the last command in `log`, including commands that are not applied yet.
    pub(crate) fn last_command_index(self, log: &RaftLog<impl Storage>) -> LogIndex {
        let unapplied = log
            .entries(self.entry + 1, None, GetEntriesContext::empty(false))
            .expect("nothing is ever taken out of the log");
        let command_count = unapplied.iter().filter(|entry| !entry.data.is_empty()).count();
        self.command + command_count as LogIndex
    }
}

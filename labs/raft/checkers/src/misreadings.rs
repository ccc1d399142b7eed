//! Detects that the checkers have misread the entries in custom AppendEntries requests.
//!
//! The checkers assume that the entries of a request follow each other, starting after the previous
//! index. A custom message type may work differently. For example, each entry may specify its own
//! index, and a leader may then repeat older entries without any harm.
//!
//! The index that a leader returns for a command is stronger evidence than that assumption. If the
//! two disagree, the checks of entries stop, and their properties are reported as *not observed*.
//! The commands that servers apply are still checked, so a real bug that corrupts a log is still
//! reported.

use std::collections::BTreeMap;

use crate::traffic::{Append, Placement, Position};
use crate::{Checkers, LogIndex, ServerId};

/// Counts how often leaders have accepted each command, and how many log entries contain it.
#[derive(Debug, Default)]
pub(crate) struct CommandCounts(BTreeMap<u64, CommandCount>);

#[derive(Clone, Copy, Debug, Default)]
struct CommandCount {
    accepted: LogIndex,
    entries: LogIndex,
}

impl CommandCounts {
    /// Records that a leader has accepted the command with this hash.
    pub(crate) fn record_acceptance(&mut self, command: u64) {
        self.0.entry(command).or_default().accepted += 1;
    }

    /// Records a new log entry that contains the command with this hash.
    pub(crate) fn record_entry(&mut self, command: u64) {
        self.0.entry(command).or_default().entries += 1;
    }

    /// Returns the number of distinct commands.
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }
}

impl Checkers {
    /// Checks the indices that the checkers have assumed for the entries in `append`, a request
    /// from `server`. If these indices contradict those that leaders have returned for the
    /// commands, disables the safety checks that depend on log entries.
    pub(crate) fn check_inferred_indices(&mut self, server: ServerId, append: &Append) {
        if append.placement == Placement::Defined || !self.coverage.sees_entries() {
            return;
        }
        self.has_inferred_entries = true;
        if self.contradicts_reports(server, append) {
            self.coverage.record_misread_entries();
        }
    }

    /// Call this if a leader has returned an index for a command, but the messages show the command
    /// at another index. Returns whether the checkers may have misread the messages. If so, also
    /// disables the safety checks that depend on log entries.
    pub(crate) fn misreading_explains_index(&mut self) -> bool {
        if self.has_inferred_entries {
            self.coverage.record_misread_entries();
        }
        self.has_inferred_entries
    }

    fn contradicts_reports(&self, server: ServerId, append: &Append) -> bool {
        let mut new_entry_counts = BTreeMap::<u64, LogIndex>::new();
        let mut entries = (append.prev.index + 1..).zip(&append.entries);
        entries.any(|(index, entry)| {
            let position = Position { index, term: entry.term };
            // Treat a different command at this position as a misread message. This hides no bug.
            // If a leader really gives two commands the same index, the checkers detect the
            // violation from the indices that the leader returns.
            if let Some(known_command) = self.entry_tree.command_at(position) {
                return known_command != entry.command;
            }
            let new_entries = new_entry_counts.entry(entry.command).or_default();
            *new_entries += 1;
            let count = self.command_counts.0.get(&entry.command).copied().unwrap_or_default();
            // A leader may send an entry before it has returned the entry's index.
            let max_entries = count.accepted + self.servers[server].pending_starts;
            if count.accepted == 0 {
                // No leader has accepted this command from a client. The entry may be a real no-op
                // entry, or a placeholder that followers ignore. Only a wrong number in the entry's
                // index field (`Placement::Doubtful`) reveals a placeholder.
                return append.placement == Placement::Doubtful && max_entries == 0;
            }
            count.entries + *new_entries > max_entries
        })
    }
}

//! Blank entries, which a new leader may add by itself to commit those of earlier terms (§8).
//!
//! An entry is blank if no client has started its command. It is correct Raft, but the courses'
//! tests insist on indices; they name it as the cause when it moves one.

use labkit::Result;
use raft_api::{Command, LogIndex};

use super::Cluster;

/// The end of a failure whose cause is a blank entry at `index`.
pub(crate) fn was_added(index: LogIndex) -> String {
    format!(
        "; a leader has added a blank entry at index {index} (§8), which is correct Raft, but this \
         test counts indices: leave it out"
    )
}

/// The end of a failure whose cause is a blank entry at `index` that a server did not apply.
pub(super) fn was_skipped(index: LogIndex) -> String {
    format!("; index {index} holds a blank entry (§8), which must be applied like any other")
}

impl Cluster {
    /// The indices of the blank entries that were applied.
    fn blank_entries(&self) -> Vec<LogIndex> {
        let applied = (1..).zip(self.applied().commands());
        let blank = applied.filter(|(_, command)| self.lab().observers.safety.is_blank(command));
        blank.map(|(index, _)| index).collect()
    }

    /// The end of a failure of a test that expects a certain entry at `index`: it names a blank
    /// entry up to there as the cause. Empty if there is none.
    pub(super) fn blame_blank_entry(&self, index: LogIndex) -> String {
        let safety = &self.lab().observers.safety;
        let applied = self.blank_entries().into_iter().find(|blank| *blank <= index);
        let blank = applied.or_else(|| (1..=index).find(|blank| safety.is_blank_at(*blank)));
        blank.map_or_else(String::new, was_added)
    }

    /// Expects that `command`, which was applied at `index`, is the `nth` in the log, counted from
    /// 1 and without blank entries.
    pub(super) fn is_nth_command(
        &self,
        command: impl Into<Command>,
        index: LogIndex,
        nth: LogIndex,
    ) -> Result {
        let blank = self.blank_entries().into_iter().filter(|blank| *blank < index).count();
        let expected = nth + blank as LogIndex;
        if index == expected {
            return Ok(());
        }
        let command = command.into();
        let message =
            format!("expected command {command} at index {expected}; it is at index {index}");
        Err(self.ctx().failure(message))
    }
}

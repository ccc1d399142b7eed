//! Blank entries, which a new leader may add by itself to commit those of earlier terms (§8).
//!
//! An entry is blank if no client has started its command. It is correct Raft, but some of the
//! courses' tests insist on indices. If a blank entry moves one, they fail by that rule.

use labkit::{Failure, Result};
use raft_api::{Command, LogIndex};
use raft_checkers::{CourseRule, Violation};

use super::Cluster;

/// Names the blank entry at `index` as the cause of `failure`.
pub(crate) fn was_added(mut failure: Failure, index: LogIndex, remedy: &str) -> Failure {
    failure.message = format!(
        "{}; a leader has added a blank entry at index {index} (§8), which is correct Raft, but \
         this test counts indices: {remedy}",
        failure.message
    );
    CourseRule::NoBlankEntries.broken(failure)
}

/// Names the entry at `index`, which may be blank and was not applied, as the cause of `gap`.
pub(super) fn was_skipped(mut gap: Violation, index: LogIndex) -> Violation {
    gap.message = format!(
        "{}; if index {index} holds a blank entry (§8), apply it like any other, or do not count it",
        gap.message
    );
    gap.of_rule(CourseRule::EveryIndexIsApplied)
}

impl Cluster {
    /// The indices of the blank entries that were applied.
    fn blank_entries(&self) -> Vec<LogIndex> {
        let applied = (1..).zip(self.applied().commands());
        let blank = applied.filter(|(_, command)| self.lab().observers.safety.is_blank(command));
        blank.map(|(index, _)| index).collect()
    }

    /// The failure of a test that expects a certain entry at `index`. It names a blank entry up to
    /// there as the cause, if there is one.
    pub(super) fn misplaced(&self, index: LogIndex, message: String) -> Failure {
        let (safety, failure) = (&self.lab().observers.safety, self.ctx().failure(message));
        let applied = self.blank_entries().into_iter().find(|blank| *blank <= index);
        match applied.or_else(|| (1..=index).find(|blank| safety.is_blank_at(*blank))) {
            Some(blank) => was_added(failure, blank, "add none, or neither apply nor count it"),
            None => failure,
        }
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

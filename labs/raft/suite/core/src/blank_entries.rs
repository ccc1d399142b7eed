//! Handles blank (no-op) entries. A new leader may append a blank entry to commit the entries of
//! earlier terms (§8).
//!
//! An entry is blank if no client has submitted its command. Blank entries are correct Raft, but
//! some course tests expect commands at exact indices. If a blank entry shifts such an index, the
//! test fails with a violation of that course rule.

use labkit::{Failure, Result};
use raft_api::{Command, LogIndex};
use raft_checkers::{CourseRule, Violation};

use super::Cluster;

/// Extends the message of `failure` to report that the blank entry at `index` caused it. Marks the
/// failure as a violation of a course rule.
pub fn explain_added_blank(mut failure: Failure, index: LogIndex, remedy: &str) -> Failure {
    failure.message = format!(
        "{}. A leader added a blank (no-op) entry at index {index}. Raft allows this (§8), but \
         this test expects exact log indices. To pass, {remedy}",
        failure.message
    );
    CourseRule::NoBlankEntries.broken(failure)
}

/// Adds a possible cause to the message of `gap`. The violation `gap` reports that a server did not
/// apply the entry at `index`. That entry may be a blank (no-op) entry.
pub(super) fn explain_skipped_blank(mut gap: Violation, index: LogIndex) -> Violation {
    gap.message = format!(
        "{}. If the entry at index {index} is a blank (no-op) entry (§8), either apply it like any \
         other entry, or do not count it in log indices",
        gap.message
    );
    gap.of_rule(CourseRule::EveryIndexIsApplied)
}

impl Cluster {
    /// Returns the indices of the blank entries that have been applied.
    fn applied_blank_indices(&self) -> Vec<LogIndex> {
        let applied = (1..).zip(self.applied().commands());
        let blank = applied.filter(|(_, command)| self.lab().observers.safety.is_blank(command));
        blank.map(|(index, _)| index).collect()
    }

    /// Creates the failure for a test that expected a different entry at `index`. If the log has a
    /// blank entry at or before `index`, the failure reports that blank entry as the cause.
    #[doc(hidden)]
    #[track_caller]
    pub fn wrong_index_failure(&self, index: LogIndex, message: String) -> Failure {
        let (safety, failure) = (&self.lab().observers.safety, self.ctx().failure(message));
        let applied = self.applied_blank_indices().into_iter().find(|blank| *blank <= index);
        match applied.or_else(|| (1..=index).find(|blank| safety.is_blank_at(*blank))) {
            Some(blank) => explain_added_blank(
                failure,
                blank,
                "do not add blank entries, or skip them when you apply entries and when you count \
                 indices",
            ),
            None => failure,
        }
    }

    /// Checks that `command`, which was applied at `index`, is the `nth` command in the log.
    /// Counting starts at 1 and skips blank entries.
    #[doc(hidden)]
    pub fn expect_nth_command(
        &self,
        command: impl Into<Command>,
        index: LogIndex,
        nth: LogIndex,
    ) -> Result {
        let blank_count =
            self.applied_blank_indices().into_iter().filter(|blank| *blank < index).count();
        let expected = nth + blank_count as LogIndex;
        if index == expected {
            return Ok(());
        }
        let command = command.into();
        let message = format!(
            "expected command {command} at log index {expected}, but the command is at index \
             {index}"
        );
        Err(self.ctx().failure(message))
    }
}

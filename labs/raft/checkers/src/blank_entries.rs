//! Tracks blank entries. An entry is blank if no client submitted its command. An example is the
//! no-op entry of a new leader (§8).
//!
//! A Raft implementation may apply blank entries like any other entry. It may also hide them, and
//! count only client commands. In that case, the indices that `start` returns and the indices that
//! the server applies are lower than the indices in the log.

use crate::leaders::{EntrySource, check_promise};
use crate::traffic::{EntrySeen, Position};
use crate::{Checkers, LogIndex, SafetyResult, ServerId};

/// Observations about blank entries, which are entries whose command no client submitted.
#[derive(Debug, Default)]
pub(crate) struct BlankEntries {
    /// Whether any log has contained an entry whose command no client submitted.
    has_blank_entry: bool,
    /// Whether a command was applied at a lower index than its log index. This shows that the
    /// implementation does not count blank (no-op) entries.
    hides_blanks: bool,
    /// Whether any applied command was equal to the command in its log entry. If so, the
    /// implementation does not wrap commands in a custom type.
    has_plain_commands: bool,
}

impl Checkers {
    /// Returns whether the command with this hash is blank, which means that no client submitted
    /// it. Always returns `false` if the checkers do not observe the submitted commands.
    pub fn is_blank(&self, command: u64) -> bool {
        self.sees_submissions && !self.submitted_commands.contains(&command)
    }

    /// Returns whether the entry at `index` is blank (not submitted by a client). The entry must be
    /// *committable*, as defined in the module `commits`. Returns `false` if the implementation
    /// does not count blank entries in the indices that clients see.
    pub fn is_blank_at(&self, index: LogIndex) -> bool {
        let command = self.commits.command_at(index).filter(|_| !self.blanks.hides_blanks);
        command.is_some_and(|command| self.is_blank(command))
    }

    /// Returns whether the committable entry at `index` may be blank (not submitted by a client).
    ///
    /// If submitted commands are observed, this is the same as `is_blank_at`. Otherwise it returns
    /// whether the entry is the first entry of its term.
    pub fn may_be_blank_at(&self, index: LogIndex) -> bool {
        if self.sees_submissions {
            return self.is_blank_at(index);
        }
        let term = self.commits.term_at(index);
        term.is_some() && term != self.commits.term_at(index.saturating_sub(1))
    }

    /// Returns whether an entry with this `command` hash may be blank (not submitted by a client).
    pub(crate) fn may_be_blank(&self, command: u64) -> bool {
        !self.sees_submissions || self.is_blank(command)
    }

    /// Returns whether the indices that clients see differ from the log indices, because blank
    /// (no-op) entries are not counted.
    pub(crate) fn hides_blanks(&self) -> bool {
        self.blanks.hides_blanks
    }

    /// Returns whether the indices that clients see are known to equal the log indices, up to
    /// `end`.
    pub(crate) fn client_indices_match(&self, end: Position) -> bool {
        !self.blanks.has_blank_entry && self.entry_tree.term_at(end, 0).is_some()
    }

    /// Records that the log of `server` contains `entries` directly after `prev`. Checks these
    /// entries against the known entries, and against the commands that leaders have accepted.
    pub(crate) fn record_entries(
        &mut self,
        server: ServerId,
        prev: Position,
        entries: &[EntrySeen],
        source: EntrySource,
    ) -> SafetyResult {
        let mut new_entries = Vec::new();
        self.entry_tree.record_entries(server, prev, entries, |position, command| {
            new_entries.push((position, command));
        })?;
        for (position, command) in new_entries {
            self.blanks.has_blank_entry |= self.is_blank(command);
            self.command_counts.record_entry(command);
            if let Err(violation) = check_promise(&self.promises, position, command, source)
                && self.client_indices_match(position)
                && !self.misreading_explains_index()
            {
                return Err(violation);
            }
        }
        Ok(())
    }

    /// Finds the log index of an applied command. A server has applied `command` at `index`, but
    /// the log index is higher if the implementation does not count blank entries.
    ///
    /// The function searches the *committable* entries (see the module `commits`), and returns the
    /// first match. If no entry matches, the implementation may wrap commands in a custom type.
    /// Returns `index` if the entry at `index` may be such a wrapped command, and `None` otherwise.
    pub(crate) fn find_applied_entry(&mut self, index: LogIndex, command: u64) -> Option<LogIndex> {
        let commits = &self.commits;
        let is_in_reach = |log_index: &LogIndex| {
            log_index - index <= commits.blanks_up_to(log_index.saturating_sub(1))
        };
        let mut log_indices = (index..=commits.last_committable()).take_while(is_in_reach);
        if let Some(log_index) =
            log_indices.find(|log_index| commits.command_at(*log_index) == Some(command))
        {
            self.blanks.has_plain_commands = true;
            self.blanks.hides_blanks |= log_index > index && self.sees_submissions;
            return Some(log_index);
        }
        // No entry has the same hash, but the implementation may wrap commands in a custom type.
        let entry_command = commits.command_at(index)?;
        self.may_wrap(entry_command).then_some(index)
    }

    /// Returns whether the entry with the hash `entry_command` may be a client's command that the
    /// implementation has wrapped in a custom type.
    pub(crate) fn may_wrap(&self, entry_command: u64) -> bool {
        !self.blanks.has_plain_commands && self.may_be_blank(entry_command)
    }
}

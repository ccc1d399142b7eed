//! Blank entries: those whose command no client has started, such as a new leader's first (§8).
//!
//! A Raft may apply them like any other entry. It may also hide them, and leave them out of the
//! indices that `start` returns and that it applies. Those indices are then lower than the log's.

use crate::leaders::keeps_promise;
use crate::traffic::{EntrySeen, Position};
use crate::{Checkers, LogIndex, SafetyResult, ServerId};

/// What is known about how a cluster's entries relate to its clients' commands.
#[derive(Debug, Default)]
pub(crate) struct Blanks {
    /// Whether a log has had a blank entry.
    exist: bool,
    /// Whether a command was applied at a lower index than its entry has.
    are_hidden: bool,
    /// Whether a command was applied in the form in which its entry has it.
    has_plain_commands: bool,
}

impl Checkers {
    /// Whether the command with this hash is a blank entry's: no client has started it.
    pub fn is_blank(&self, command: u64) -> bool {
        self.sees_submissions && !self.submitted.contains(&command)
    }

    /// Whether the entry that can be committed at `index` is blank, and counts as an index.
    pub fn is_blank_at(&self, index: LogIndex) -> bool {
        let command = self.commits.command_at(index).filter(|_| !self.blanks.are_hidden);
        command.is_some_and(|command| self.is_blank(command))
    }

    /// The same; but where commands are not seen, whether it is the first entry of its term.
    pub fn may_be_blank_at(&self, index: LogIndex) -> bool {
        if self.sees_submissions {
            return self.is_blank_at(index);
        }
        let term = self.commits.term_at(index);
        term.is_some() && term != self.commits.term_at(index.saturating_sub(1))
    }

    /// Whether an entry with this `command` may be blank.
    pub(crate) fn may_be_blank(&self, command: u64) -> bool {
        !self.sees_submissions || self.is_blank(command)
    }

    /// Whether clients have been told other indices than the log's.
    pub(crate) fn hides_blanks(&self) -> bool {
        self.blanks.are_hidden
    }

    /// Whether clients are certainly told the log's own indices, up to `end`.
    pub(crate) fn shares_indices(&self, end: Position) -> bool {
        !self.blanks.exist && self.chain.term_at(end, 0).is_some()
    }

    /// Takes in that the log of `server` holds `entries` right after `prev`.
    pub(crate) fn learns(
        &mut self,
        server: ServerId,
        prev: Position,
        entries: &[EntrySeen],
    ) -> SafetyResult {
        let mut new = Vec::new();
        self.chain.learn(server, prev, entries, |place, command| new.push((place, command)))?;
        for (place, command) in new {
            self.blanks.exist |= self.is_blank(command);
            if let Err(broken) = keeps_promise(&self.promises, place, command)
                && self.shares_indices(place)
            {
                return Err(broken);
            }
        }
        Ok(())
    }

    /// The log's index of the entry that a server applies as `command` at `index`; none if no entry
    /// that can be committed fits. If several do, it is the first.
    pub(crate) fn entry_applied(&mut self, index: LogIndex, command: u64) -> Option<LogIndex> {
        let commits = &self.commits;
        let fits = |own: &LogIndex| own - index <= commits.blanks_to(own.saturating_sub(1));
        let mut fitting = (index..=commits.possible_to()).take_while(fits);
        if let Some(own) = fitting.find(|own| commits.command_at(*own) == Some(command)) {
            self.blanks.has_plain_commands = true;
            self.blanks.are_hidden |= own > index && self.sees_submissions;
            return Some(own);
        }
        // An entry may also hold its command in a wrapping of the Raft's own.
        let there = commits.command_at(index)?;
        let is_wrapped =
            !self.blanks.has_plain_commands && (self.is_blank(there) || !self.sees_submissions);
        is_wrapped.then_some(index)
    }
}

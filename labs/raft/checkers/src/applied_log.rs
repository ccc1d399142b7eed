//! Checks the commands that state machines apply (State Machine Safety, Figure 3).
//!
//! A server must apply every index once and in order. No two servers may apply different commands
//! at the same index.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry::{Occupied, Vacant};
use std::fmt::Display;

use raft_trace::Property;

use crate::violation::{SafetyResult, Violation};
use crate::{CourseRule, LogIndex, ServerId};

/// The commands of type `C` that any server has applied.
///
/// Two different commands at the same index are a violation. A single list is therefore enough for
/// all servers, and each server needs only its last applied index.
#[derive(Debug)]
pub struct AppliedLog<C> {
    /// The applied entries by index. An index is missing if all servers have skipped it.
    entries: BTreeMap<LogIndex, AppliedEntry<C>>,
    /// For each server, the last index that the server has applied or skipped to since it started.
    /// The index is 0 at the start.
    last_applied: Vec<LogIndex>,
    /// For each server, the highest value that `last_applied` had before `skip_to` replaced it.
    /// This shows how far the server had come before a restart.
    max_applied: Vec<LogIndex>,
}

#[derive(Debug)]
struct AppliedEntry<C> {
    command: C,
    /// The server that applied this entry first.
    first_server: ServerId,
}

impl<C: Clone + Display + PartialEq> AppliedLog<C> {
    /// Creates an empty log for a cluster of `servers` servers.
    pub fn new(servers: usize) -> Self {
        Self {
            entries: BTreeMap::new(),
            last_applied: vec![0; servers],
            max_applied: vec![0; servers],
        }
    }

    /// Returns the last index that each server has applied or skipped to since it started.
    pub fn progress(&self) -> &[LogIndex] {
        &self.last_applied
    }

    /// Returns the command that was applied at `index`, if any.
    pub fn at(&self, index: LogIndex) -> Option<&C> {
        self.entries.get(&index).map(|entry| &entry.command)
    }

    /// Returns all applied commands in index order.
    pub fn commands(&self) -> impl Iterator<Item = &C> {
        self.entries.values().map(|entry| &entry.command)
    }

    /// Makes `server` continue after `index`. For example, pass the last index of its snapshot, or
    /// 0 if the server starts without a snapshot.
    pub fn skip_to(&mut self, server: ServerId, index: LogIndex) {
        self.max_applied[server] = self.max_applied[server].max(self.last_applied[server]);
        self.last_applied[server] = index;
    }

    /// Records that `server` applies `command` at `index`. Returns `true` if no server has applied
    /// `index` before.
    pub fn record(&mut self, server: ServerId, index: LogIndex, command: &C) -> SafetyResult<bool> {
        let expected = self.last_applied[server].saturating_add(1);
        if index != expected {
            let gap = gap_violation(server, index, expected, command);
            // If a state machine survives a restart of its server, the server may continue after
            // the last applied index instead of at index 1. That is safe, and breaks only a course
            // rule.
            let may_continue = expected == 1 && self.max_applied[server] > 0;
            return Err(match index {
                0 if expected == 1 => gap.of_rule(CourseRule::Numbering),
                _ if may_continue && self.at(index.saturating_sub(1)).is_some() => {
                    gap.of_rule(CourseRule::EveryIndexIsApplied)
                }
                _ => gap,
            });
        }
        self.last_applied[server] = index;
        match self.entries.entry(index) {
            Occupied(entry) if entry.get().command == *command => Ok(false),
            Occupied(entry) => Err(conflict_violation(index, entry.get(), server, command)),
            Vacant(slot) => {
                slot.insert(AppliedEntry { command: command.clone(), first_server: server });
                Ok(true)
            }
        }
    }
}

fn gap_violation(
    server: ServerId,
    index: LogIndex,
    expected: LogIndex,
    command: &impl Display,
) -> Violation {
    let message = format!(
        "server {server} applied command {command} at index {index}, but the next index to apply \
         was {expected}. Since its start, the server had applied {}",
        match expected {
            1 => "nothing".to_string(),
            _ => format!("the entries up to index {}", expected - 1),
        }
    );
    Violation::new(Property::NoGaps, message)
        .servers([server])
        .index(index)
        .applied_before(expected - 1)
}

fn conflict_violation<C: Display>(
    index: LogIndex,
    entry: &AppliedEntry<C>,
    server: ServerId,
    command: &C,
) -> Violation {
    let AppliedEntry { command: earlier, first_server } = entry;
    let message = if *first_server == server {
        format!(
            "server {server} applied command {command} at index {index}. Before its last restart, \
             the server had applied a different command ({earlier}) at that index"
        )
    } else {
        format!(
            "servers {first_server} and {server} applied different commands at index {index}: \
             server {first_server} applied {earlier}, but server {server} applied {command}"
        )
    };
    Violation::new(Property::StateMachineSafety, message)
        .servers([*first_server, server])
        .index(index)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checker_accepts_servers_that_apply_the_same_commands_in_order() {
        let mut state = AppliedLog::new(2);
        assert_eq!(state.record(0, 1, &7), Ok(true));
        assert_eq!(state.record(1, 1, &7), Ok(false));
        assert_eq!(state.record(1, 2, &8), Ok(true));
    }

    #[test]
    fn error_for_a_skipped_index_shows_the_expected_index() {
        let mut state = AppliedLog::new(2);
        state.record(0, 1, &7).unwrap();
        assert_eq!(
            state.record(0, 3, &9).unwrap_err().message,
            "server 0 applied command 9 at index 3, but the next index to apply was 2. Since its \
             start, the server had applied the entries up to index 1"
        );
        assert_eq!(
            state.record(1, 0, &9).unwrap_err().message,
            "server 1 applied command 9 at index 0, but the next index to apply was 1. Since its \
             start, the server had applied nothing"
        );
    }

    #[test]
    fn checker_rejects_applying_an_index_twice() {
        let mut state = AppliedLog::new(1);
        state.record(0, 1, &7).unwrap();
        assert!(state.record(0, 1, &7).is_err());
    }

    #[test]
    fn error_for_conflicting_commands_shows_both_servers_and_commands() {
        let mut state = AppliedLog::new(3);
        state.record(2, 1, &7).unwrap();
        assert_eq!(
            state.record(0, 1, &8).unwrap_err().message,
            "servers 2 and 0 applied different commands at index 1: server 2 applied 7, but server \
             0 applied 8"
        );
    }

    #[test]
    fn checker_rejects_a_different_command_at_the_same_index_after_a_restart() {
        let mut state = AppliedLog::new(1);
        state.record(0, 1, &7).unwrap();
        state.skip_to(0, 0);
        assert_eq!(
            state.record(0, 1, &8).unwrap_err().message,
            "server 0 applied command 8 at index 1. Before its last restart, the server had \
             applied a different command (7) at that index"
        );
    }
}

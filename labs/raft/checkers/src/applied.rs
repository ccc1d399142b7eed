//! What state machines apply (State Machine Safety, Figure 3): a server applies every index once
//! and in order, and no two servers ever apply different commands at one index.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry::{Occupied, Vacant};
use std::fmt::Display;

use raft_trace::Property;

use crate::violation::{SafetyResult, Violation};
use crate::{CourseRule, LogIndex, ServerId};

/// Everything that any server has applied, with commands of the type `C`.
///
/// Two commands at one index are a violation. So one list holds what all servers applied, and a
/// server's part of it is a length.
#[derive(Debug)]
pub struct AppliedLog<C> {
    /// The entries by index, without those that all servers have skipped.
    entries: BTreeMap<LogIndex, Entry<C>>,
    /// For each server, the last index that it has applied since its start; 0 for none.
    last: Vec<LogIndex>,
    /// For each server, the last index that it has applied in any life.
    ever: Vec<LogIndex>,
}

#[derive(Debug)]
struct Entry<C> {
    command: C,
    /// The server that applied it first.
    first: ServerId,
}

impl<C: Clone + Display + PartialEq> AppliedLog<C> {
    /// Nothing applied yet, by this many servers.
    pub fn new(servers: usize) -> Self {
        Self { entries: BTreeMap::new(), last: vec![0; servers], ever: vec![0; servers] }
    }

    /// The last index that each server has applied since its start.
    pub fn progress(&self) -> &[LogIndex] {
        &self.last
    }

    /// The command that was applied at `index`.
    pub fn at(&self, index: LogIndex) -> Option<&C> {
        self.entries.get(&index).map(|entry| &entry.command)
    }

    /// All commands that were applied, in order.
    pub fn commands(&self) -> impl Iterator<Item = &C> {
        self.entries.values().map(|entry| &entry.command)
    }

    /// Lets `server` go on after `index`: that of its snapshot, or 0 at a start without one.
    pub fn skip_to(&mut self, server: ServerId, index: LogIndex) {
        self.ever[server] = self.ever[server].max(self.last[server]);
        self.last[server] = index;
    }

    /// Takes in that `server` applies `command`. Returns whether it is the first to apply `index`.
    pub fn record(&mut self, server: ServerId, index: LogIndex, command: &C) -> SafetyResult<bool> {
        let expected = self.last[server].saturating_add(1);
        if index != expected {
            let gap = gap(server, index, expected, command);
            // A state machine that outlives its server goes on where it was.
            let goes_on = expected == 1 && self.ever[server] > 0;
            return Err(match index {
                0 if expected == 1 => gap.of_rule(CourseRule::Numbering),
                _ if goes_on && self.at(index.saturating_sub(1)).is_some() => {
                    gap.of_rule(CourseRule::EveryIndexIsApplied)
                }
                _ => gap,
            });
        }
        self.last[server] = index;
        match self.entries.entry(index) {
            Occupied(known) if known.get().command == *command => Ok(false),
            Occupied(known) => Err(conflict(index, known.get(), server, command)),
            Vacant(unknown) => {
                unknown.insert(Entry { command: command.clone(), first: server });
                Ok(true)
            }
        }
    }
}

fn gap(server: ServerId, index: LogIndex, expected: LogIndex, command: &impl Display) -> Violation {
    let message = format!(
        "server {server} applied {command} at index {index}, expected index {expected}: since its \
         start it has applied {}",
        match expected {
            1 => "nothing".to_string(),
            _ => format!("up to index {}", expected - 1),
        }
    );
    Violation::new(Property::NoGaps, message)
        .servers([server])
        .index(index)
        .applied_before(expected - 1)
}

fn conflict<C: Display>(
    index: LogIndex,
    known: &Entry<C>,
    server: ServerId,
    command: &C,
) -> Violation {
    let Entry { command: earlier, first } = known;
    let message = if *first == server {
        format!(
            "server {server} applied {command} at index {index}, where it had applied {earlier} \
             before its last restart"
        )
    } else {
        format!(
            "servers {first} and {server} applied different commands at index {index}: server \
             {first} applied {earlier}, server {server} applied {command}"
        )
    };
    Violation::new(Property::StateMachineSafety, message).servers([*first, server]).index(index)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_order_and_the_same_everywhere_is_fine() {
        let mut state = AppliedLog::new(2);
        assert_eq!(state.record(0, 1, &7), Ok(true));
        assert_eq!(state.record(1, 1, &7), Ok(false));
        assert_eq!(state.record(1, 2, &8), Ok(true));
    }

    #[test]
    fn a_gap_names_server_index_command_and_what_was_expected() {
        let mut state = AppliedLog::new(2);
        state.record(0, 1, &7).unwrap();
        assert_eq!(
            state.record(0, 3, &9).unwrap_err().message,
            "server 0 applied 9 at index 3, expected index 2: since its start it has applied up to \
             index 1"
        );
        assert_eq!(
            state.record(1, 0, &9).unwrap_err().message,
            "server 1 applied 9 at index 0, expected index 1: since its start it has applied \
             nothing"
        );
    }

    #[test]
    fn applying_an_index_twice_is_a_gap() {
        let mut state = AppliedLog::new(1);
        state.record(0, 1, &7).unwrap();
        assert!(state.record(0, 1, &7).is_err());
    }

    #[test]
    fn a_conflict_names_both_servers_and_both_commands() {
        let mut state = AppliedLog::new(3);
        state.record(2, 1, &7).unwrap();
        assert_eq!(
            state.record(0, 1, &8).unwrap_err().message,
            "servers 2 and 0 applied different commands at index 1: server 2 applied 7, server 0 \
             applied 8"
        );
    }

    #[test]
    fn a_server_may_not_change_its_mind_over_a_restart() {
        let mut state = AppliedLog::new(1);
        state.record(0, 1, &7).unwrap();
        state.skip_to(0, 0);
        assert_eq!(
            state.record(0, 1, &8).unwrap_err().message,
            "server 0 applied 8 at index 1, where it had applied 7 before its last restart"
        );
    }
}

//! Stores every observed log entry with a link to its predecessor.
//!
//! By Log Matching (Figure 3), an index and a term identify an entry *and all entries before it*.
//! The entries of all logs therefore form one tree, in which each entry stores the term of its
//! predecessor. A [`Position`] identifies a whole log.

use std::collections::BTreeMap;

use crate::{LogIndex, ServerId, Term};
use raft_trace::Property::LogMatching;

use super::violation::{SafetyResult, Violation};
use crate::traffic::{EntrySeen, Position};

/// A log entry in the tree of all observed entries. Its index and term identify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct EntryNode {
    term: Term,
    /// The term of the previous entry, or 0 if this is the first entry of the log.
    prev_term: Term,
    command: u64,
    /// The first server in whose log this entry was observed.
    first_server: ServerId,
    /// The lowest known index at which this entry's term starts in its log. A search uses this
    /// index to skip a whole term, because a log may have thousands of entries but has few terms.
    term_start: LogIndex,
}

/// All observed log entries. They form a tree, because each entry has one predecessor.
#[derive(Debug, Default)]
pub(crate) struct EntryTree {
    /// The most recently observed entry for each log index. Element `i` has log index `i + 1`. Most
    /// indices only ever have one entry.
    latest_entries: Vec<EntryNode>,
    /// The entries that are not in `latest_entries`, keyed by index and term.
    other_entries: BTreeMap<(LogIndex, Term), EntryNode>,
}

impl EntryTree {
    /// Records that the log of `server` contains `entries` directly after `prev`, and checks Log
    /// Matching. Calls `on_new` for each entry that was not observed before.
    pub(crate) fn record_entries(
        &mut self,
        server: ServerId,
        prev: Position,
        entries: &[EntrySeen],
        mut on_new: impl FnMut(Position, u64),
    ) -> SafetyResult {
        let mut previous = prev;
        for entry in entries {
            let position = Position { index: previous.index + 1, term: entry.term };
            match self.find(position) {
                Some(node) if node.prev_term != previous.term || node.command != entry.command => {
                    return Err(mismatch_violation(position, *node, server, previous.term));
                }
                Some(_) => {}
                None => {
                    self.append(server, previous, *entry);
                    on_new(position, entry.command);
                }
            }
            previous = position;
        }
        Ok(())
    }

    /// Returns whether no entry has been observed yet.
    pub(crate) fn is_empty(&self) -> bool {
        self.latest_entries.is_empty() && self.other_entries.is_empty()
    }

    /// Returns the number of observed entries.
    pub(crate) fn entry_count(&self) -> usize {
        self.latest_entries.len() + self.other_entries.len()
    }

    fn find(&self, position: Position) -> Option<&EntryNode> {
        match self.latest_entries.get(position.index.checked_sub(1)? as usize) {
            Some(latest) if latest.term == position.term => Some(latest),
            _ => self.other_entries.get(&(position.index, position.term)),
        }
    }

    fn append(&mut self, server: ServerId, prev: Position, entry: EntrySeen) {
        let index = prev.index + 1;
        let EntrySeen { term, command } = entry;
        let same_term = self.find(prev).filter(|prev_node| prev_node.term == term);
        let term_start = same_term.map_or(index, |prev_node| prev_node.term_start);
        self.insert(
            index,
            EntryNode { term, prev_term: prev.term, command, first_server: server, term_start },
        );
    }

    fn insert(&mut self, index: LogIndex, node: EntryNode) {
        let (slot, end) = (index as usize - 1, self.latest_entries.len());
        match self.latest_entries.get_mut(slot) {
            Some(latest) => {
                let older = std::mem::replace(latest, node);
                self.other_entries.insert((index, older.term), older);
            }
            None if slot == end => self.latest_entries.push(node),
            // `index` is past the end of `latest_entries`, and storing the entry there would leave
            // a gap.
            None => {
                self.other_entries.insert((index, node.term), node);
            }
        }
    }

    /// Returns the hash of the command at `position`, or `None` if that entry was not observed.
    pub(crate) fn command_at(&self, position: Position) -> Option<u64> {
        self.find(position).map(|node| node.command)
    }

    /// Returns the term at `index` in the log that ends at `end`. Returns `None` if `index` is
    /// after `end`, or if the entries in between were not observed.
    pub(crate) fn term_at(&self, end: Position, index: LogIndex) -> Option<Term> {
        if index > end.index {
            return None;
        }
        let mut position = end;
        while position.index > index {
            let term_start = self.find(position)?.term_start;
            if term_start <= index {
                break;
            }
            position = self.predecessor(Position { index: term_start, ..position })?;
        }
        Some(position.term)
    }

    /// Returns the position of the entry before `position`, or `None` if the entry at `position`
    /// was not observed.
    pub(crate) fn predecessor(&self, position: Position) -> Option<Position> {
        let node = self.find(position)?;
        Some(Position { index: position.index - 1, term: node.prev_term })
    }

    /// Returns the end of the common prefix of the two logs that end at `a` and `b`. Returns `None`
    /// if the necessary entries were not observed.
    pub(crate) fn common_prefix_end(&self, mut a: Position, mut b: Position) -> Option<Position> {
        while a.term != b.term {
            let later = if a.term > b.term { &mut a } else { &mut b };
            *later =
                self.predecessor(Position { index: self.find(*later)?.term_start, ..*later })?;
        }
        Some(a.min(b))
    }

    /// Returns whether one of the two logs that end at `a` and `b` is a prefix of the other log.
    /// Returns `None` if the necessary entries were not observed.
    pub(crate) fn logs_agree(&self, a: Position, b: Position) -> Option<bool> {
        let (short, long) = if a.index <= b.index { (a, b) } else { (b, a) };
        Some(self.term_at(long, short.index)? == short.term)
    }
}

/// Builds a Log Matching violation. `node` is the known entry at `position`. The entry of `server`
/// at that position has a different command, or a different predecessor. `before` is the term of
/// the predecessor in the log of `server`.
#[cold]
fn mismatch_violation(
    position: Position,
    node: EntryNode,
    server: ServerId,
    before: Term,
) -> Violation {
    let Position { index, term } = position;
    let first = node.first_server;
    let message = match (node.prev_term == before, first == server) {
        (true, true) => format!(
            "the log of server {server} contained two different commands at index {index} at \
             different times, although both entries have term {term}"
        ),
        (true, false) => format!(
            "the logs of servers {first} and {server} contain different commands at index {index}, \
             although both entries have term {term}"
        ),
        (false, true) => format!(
            "the log of server {server} contains an entry of term {term} at index {index}, but the \
             preceding entry has changed from term {} to term {before}",
            node.prev_term
        ),
        (false, false) => format!(
            "servers {first} and {server} both store an entry of term {term} at index {index}, but \
             their logs differ before that entry. The preceding entry has term {} on server \
             {first}, and term {before} on server {server}",
            node.prev_term
        ),
    };
    Violation::new(LogMatching, message).servers([first, server]).terms([term]).index(index)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn position(index: LogIndex, term: Term) -> Position {
        Position { index, term }
    }

    fn entries(terms: &[Term]) -> Vec<EntrySeen> {
        terms.iter().map(|&term| EntrySeen { term, command: 7 }).collect()
    }

    fn learn(
        tree: &mut EntryTree,
        server: ServerId,
        prev: Position,
        terms: &[Term],
    ) -> SafetyResult {
        tree.record_entries(server, prev, &entries(terms), |_, _| ())
    }

    #[test]
    fn entry_tree_identifies_a_whole_log_by_the_last_index_and_term() {
        let mut tree = EntryTree::default();
        learn(&mut tree, 0, position(0, 0), &[1, 1, 2]).unwrap();
        learn(&mut tree, 0, position(2, 1), &[3, 3]).unwrap();
        let terms = |end| (0..=5).map(|i| tree.term_at(end, i)).collect::<Vec<_>>();
        assert_eq!(terms(position(3, 2)), [Some(0), Some(1), Some(1), Some(2), None, None]);
        assert_eq!(terms(position(4, 3)), [Some(0), Some(1), Some(1), Some(3), Some(3), None]);
        assert_eq!(tree.logs_agree(position(3, 2), position(4, 3)), Some(false));
        assert_eq!(tree.logs_agree(position(4, 3), position(2, 1)), Some(true));
        assert_eq!(tree.common_prefix_end(position(3, 2), position(4, 3)), Some(position(2, 1)));
        assert_eq!(tree.common_prefix_end(position(4, 3), position(1, 1)), Some(position(1, 1)));
    }

    #[test]
    fn entry_tree_returns_no_term_for_an_unseen_entry() {
        let mut tree = EntryTree::default();
        learn(&mut tree, 0, position(7, 2), &[3]).unwrap();
        assert_eq!(tree.term_at(position(8, 3), 7), Some(2));
        assert_eq!(tree.term_at(position(8, 3), 6), None);
    }

    #[test]
    fn same_entry_with_different_previous_terms_violates_log_matching() {
        let mut tree = EntryTree::default();
        learn(&mut tree, 0, position(0, 0), &[1, 2]).unwrap();
        learn(&mut tree, 0, position(0, 0), &[2]).unwrap();
        let violation = learn(&mut tree, 1, position(1, 2), &[2]).unwrap_err();
        assert_eq!(violation.property, LogMatching);
        assert_eq!((violation.index, &violation.terms[..]), (Some(2), &[2][..]));
        assert_eq!(violation.servers, [0, 1]);
        assert!(
            violation
                .message
                .ends_with("The preceding entry has term 1 on server 0, and term 2 on server 1")
        );
    }

    #[test]
    fn different_commands_with_the_same_index_and_term_violate_log_matching() {
        let mut tree = EntryTree::default();
        learn(&mut tree, 0, position(0, 0), &[1]).unwrap();
        let other = [EntrySeen { term: 1, command: 8 }];
        let violation = tree.record_entries(2, position(0, 0), &other, |_, _| ()).unwrap_err();
        assert!(
            violation.message.starts_with("the logs of servers 0 and 2 contain different commands"),
        );
    }
}

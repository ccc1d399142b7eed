//! Stores the log entries, and looks them up by absolute index (§5.3).
//!
//! Index 1 is the first entry that was ever appended, even after that entry has been compacted. The
//! *base* of a log is the entry directly before the first stored entry. Initially, the base is the
//! sentinel with index 0 and term 0. Each snapshot moves the base forward (§7).

use contracts::raft::{Entry, LogIndex, Term};

/// The log entries that a server stores after its latest snapshot.
#[derive(Clone, Debug)]
pub(crate) struct Log {
    /// Index of the last entry that the snapshot includes, or 0 if there is no snapshot.
    base_index: LogIndex,
    base_term: Term,
    entries: Vec<Entry>,
}

impl Log {
    /// Creates a log in which the first of `entries` has the index `base_index + 1`.
    pub(crate) fn with_base(base_index: LogIndex, base_term: Term, entries: Vec<Entry>) -> Self {
        Self { base_index, base_term, entries }
    }

    /// Returns the index and term of the base, which is the entry before the first stored entry.
    pub(crate) fn base(&self) -> (LogIndex, Term) {
        (self.base_index, self.base_term)
    }

    /// Returns `true` if this log matches the current leader's entry at `index`, whose term is
    /// `term`. Entries before the log's base always match, because they are committed (§5.4).
    pub(crate) fn matches_entry(&self, index: LogIndex, term: Term) -> bool {
        index < self.base_index || self.term_at(index) == Some(term)
    }

    /// Discards all entries up to and including `index`, and makes (`index`, `term`) the new base.
    /// Later entries are kept only if the entry at `index` has the term `term` (Figure 13, rules 6
    /// and 7).
    pub(crate) fn compact(&mut self, index: LogIndex, term: Term) {
        if self.term_at(index) == Some(term) {
            self.entries.drain(..(index - self.base_index) as usize);
        } else {
            self.entries.clear();
        }
        (self.base_index, self.base_term) = (index, term);
    }

    /// Returns the index of the last entry, or `base_index` if no entries are stored.
    pub(crate) fn last_index(&self) -> LogIndex {
        self.base_index + self.entries.len() as LogIndex
    }

    /// Returns the term of the last entry, or `base_term` if no entries are stored.
    pub(crate) fn last_term(&self) -> Term {
        self.entries.last().map_or(self.base_term, |e| e.term)
    }

    /// Returns the term of the entry at `index`. Returns `None` if `index` is less than
    /// `base_index` or past the end of the log.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.base_index {
            Some(self.base_term)
        } else {
            self.entries.get(self.offset_of(index)?).map(|e| e.term)
        }
    }

    /// Returns at most `limit` entries, starting at index `first`. The slice is empty if `first` is
    /// past the end of the log.
    pub(crate) fn entries_from(&self, first: LogIndex, limit: usize) -> &[Entry] {
        let offset = self.offset_of(first).unwrap_or_else(|| {
            panic!(
                "cannot read from index {first}, because the log stores only the entries after \
                 index {}",
                self.base_index
            )
        });
        let rest = self.entries.get(offset..).unwrap_or_default();
        &rest[..rest.len().min(limit)]
    }

    /// Returns all stored entries. The first entry has the index `base_index + 1`.
    pub(crate) fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Appends an entry and returns its index.
    pub(crate) fn append(&mut self, entry: Entry) -> LogIndex {
        self.entries.push(entry);
        self.last_index()
    }

    /// Deletes the entry at index `first` and all later entries.
    pub(crate) fn truncate_from(&mut self, first: LogIndex) {
        let offset = self.offset_of(first).unwrap_or_else(|| {
            panic!(
                "cannot truncate from index {first}, because the log stores only the entries after \
                 index {}",
                self.base_index
            )
        });
        self.entries.truncate(offset);
    }

    /// Performs the consistency check of AppendEntries (§5.3). Returns `None` if the log matches
    /// the leader's entry at `prev_index`. Otherwise, returns the index from which the leader
    /// should retry.
    ///
    /// If the log is too short, the result is the index after its last entry. Otherwise, the result
    /// is the first index of the conflicting term, so that one round trip skips the whole term.
    pub(crate) fn conflict_hint(&self, prev_index: LogIndex, prev_term: Term) -> Option<LogIndex> {
        match self.term_at(prev_index) {
            _ if self.matches_entry(prev_index, prev_term) => None,
            Some(term) => Some(self.first_index_of(term)),
            None => Some(self.last_index() + 1),
        }
    }

    /// Returns the index of the first stored entry with the given term. Binary search works because
    /// terms never decrease along a log.
    fn first_index_of(&self, term: Term) -> LogIndex {
        let earlier_count = self.entries.partition_point(|e| e.term < term);
        self.base_index + earlier_count as LogIndex + 1
    }

    /// Converts a log index to an offset in `entries`, which may be out of bounds. Returns `None`
    /// if `index` is at most `base_index`.
    fn offset_of(&self, index: LogIndex) -> Option<usize> {
        Some(index.checked_sub(self.base_index + 1)? as usize)
    }
}

#[cfg(test)]
mod tests {
    use contracts::raft::Command;
    use proptest::prelude::*;

    use super::*;

    fn entry(term: Term) -> Entry {
        Entry { term, command: Command::Int(0) }
    }

    fn log(terms: &[Term]) -> Log {
        Log::with_base(0, 0, terms.iter().copied().map(entry).collect())
    }

    #[test]
    fn empty_log_has_a_sentinel_entry_at_index_zero() {
        let log = log(&[]);
        assert_eq!((log.last_index(), log.last_term()), (0, 0));
        assert_eq!((log.term_at(0), log.term_at(1)), (Some(0), None));
        assert_eq!(log.conflict_hint(0, 0), None);
        assert_eq!(log.conflict_hint(5, 1), Some(1));
    }

    #[test]
    fn conflict_hint_is_the_first_index_of_the_conflicting_term() {
        let log = log(&[2, 2, 2, 3, 3, 4, 4, 4]);
        assert_eq!(log.conflict_hint(8, 6), Some(6));
        assert_eq!(log.conflict_hint(5, 5), Some(4));
        assert_eq!(log.conflict_hint(2, 1), Some(1));
        assert_eq!(log.conflict_hint(9, 4), Some(9));
        assert_eq!(log.conflict_hint(3, 2), None);
    }

    /// A modification that the property test applies to a log.
    #[derive(Clone, Debug)]
    enum Change {
        Append(Term),
        /// Truncates the log so that this percentage of its entries remains.
        KeepPercent(u64),
    }

    fn changes() -> impl Strategy<Value = Vec<Change>> {
        let change = prop_oneof![
            4 => (0..3u64).prop_map(Change::Append),
            1 => (0..=100u64).prop_map(Change::KeepPercent),
        ];
        prop::collection::vec(change, 0..60)
    }

    proptest! {
        /// Compares the log with a simple model, which is a map from absolute index to term.
        #[test]
        fn log_behaves_like_a_map_from_index_to_term(
            base in 0..10u64, base_term in 0..3u64, changes in changes(),
        ) {
            let mut log = Log::with_base(base, base_term, Vec::new());
            let mut model = std::collections::BTreeMap::from([(base, base_term)]);
            for change in changes {
                let (&last, &last_term) = model.last_key_value().unwrap();
                match change {
                    Change::Append(step) => {
                        prop_assert_eq!(log.append(entry(last_term + step)), last + 1);
                        model.insert(last + 1, last_term + step);
                    }
                    Change::KeepPercent(percent) => {
                        let first = base + 1 + (last - base) * percent / 100;
                        log.truncate_from(first);
                        model.split_off(&first);
                    }
                }
                let (&last, &last_term) = model.last_key_value().unwrap();
                prop_assert_eq!((log.last_index(), log.last_term()), (last, last_term));
                for index in 0..last + 3 {
                    prop_assert_eq!(log.term_at(index), model.get(&index).copied());
                }
                for first in base + 1..last + 3 {
                    let terms: Vec<_> = log.entries_from(first, 4).iter().map(|e| e.term).collect();
                    let expected: Vec<_> = model.range(first..).take(4).map(|(_, t)| *t).collect();
                    prop_assert_eq!(terms, expected);
                }
            }
        }

        /// The conflict hint is the first index of the conflicting term. The hint is at most
        /// `prev`, so the leader always makes progress.
        #[test]
        fn conflict_hint_never_exceeds_prev_log_index(
            steps in prop::collection::vec(0..3u64, 1..30), prev in 1..40u64, prev_term in 1..40u64,
        ) {
            let terms: Vec<Term> = steps.iter().scan(1, |t, s| { *t += s; Some(*t) }).collect();
            let log = log(&terms);
            if let Some(hint) = log.conflict_hint(prev, prev_term) {
                prop_assert!(1 <= hint && hint <= prev);
                if let Some(term) = log.term_at(prev) {
                    prop_assert_eq!(log.term_at(hint), Some(term));
                    prop_assert_ne!(log.term_at(hint - 1), Some(term));
                }
            }
        }
    }
}

//! The library's stable storage: a copy in memory, and a `save` for each change.

use std::collections::BTreeMap;

use anyhow::Result;
use raft::prelude::{ConfState, HardState};
use raft::{GetEntriesContext, RaftState, Storage, StorageError, eraftpb};
use serde_json::{Value, from_value, json};

use crate::lines::Action;
use crate::wire::{Entry, Snapshot};

/// The keys in the grader's storage. That of an entry is its index.
const STATE: &str = "state";
const SNAPSHOT: &str = "snapshot";

/// What a server keeps over a crash.
#[derive(Default)]
pub struct Disk {
    pub members: ConfState,
    pub snapshot: Snapshot,
    state: HardState,
    /// The entries after the snapshot.
    entries: Vec<eraftpb::Entry>,
    /// The saves that the grader has not got yet.
    pub saves: Vec<Action>,
}

impl Disk {
    /// Reads what earlier lives of the server have `saved`.
    pub fn open(members: ConfState, mut saved: BTreeMap<String, Value>) -> Result<Self> {
        let mut disk = Self { members, ..Self::default() };
        if let Some(state) = saved.remove(STATE) {
            (disk.state.term, disk.state.vote, disk.state.commit) = from_value(state)?;
        }
        if let Some(snapshot) = saved.remove(SNAPSHOT) {
            disk.snapshot = from_value(snapshot)?;
        }
        while let Some(entry) = saved.remove(&disk.end().to_string()) {
            disk.entries.push(from_value::<Entry>(entry)?.at(disk.end()));
        }
        Ok(disk)
    }

    pub fn set_state(&mut self, state: HardState) {
        self.save(STATE, json!([state.term, state.vote, state.commit]));
        self.state = state;
    }

    /// Replaces the log from the first of `entries` on.
    pub fn append(&mut self, entries: &[eraftpb::Entry]) -> Result<()> {
        let Some(first) = entries.first() else { return Ok(()) };
        self.discard(|index| index >= first.index);
        for entry in entries {
            self.save(&entry.index.to_string(), json!(Entry::of(entry)?));
        }
        self.entries.extend_from_slice(entries);
        Ok(())
    }

    /// Replaces the log up to `index` with the state machine's `data`, unless that is old.
    pub fn compact(&mut self, index: u64, data: String) -> Result<()> {
        if index > self.snapshot.index {
            let term = self.term(index)?;
            self.discard(|other| other <= index);
            self.set_snapshot(Snapshot { index, term, data });
        }
        Ok(())
    }

    /// Replaces the whole log with a leader's `snapshot`.
    pub fn install(&mut self, snapshot: Snapshot) {
        self.discard(|_| true);
        self.set_snapshot(snapshot);
    }

    fn set_snapshot(&mut self, snapshot: Snapshot) {
        self.save(SNAPSHOT, json!(snapshot));
        self.snapshot = snapshot;
    }

    fn discard(&mut self, goes: impl Fn(u64) -> bool) {
        for entry in self.entries.extract_if(.., |entry| goes(entry.index)) {
            self.saves.push(Action::Save { key: entry.index.to_string(), value: Value::Null });
        }
    }

    fn save(&mut self, key: &str, value: Value) {
        self.saves.push(Action::Save { key: key.to_owned(), value });
    }

    /// The index after the last entry.
    fn end(&self) -> u64 {
        self.snapshot.index + 1 + self.entries.len() as u64
    }

    /// The place of `index` in `entries`.
    fn place(&self, index: u64) -> Result<usize, StorageError> {
        let place = index.checked_sub(self.snapshot.index + 1).ok_or(StorageError::Compacted)?;
        place.try_into().map_err(|_| StorageError::Unavailable)
    }
}

impl Storage for Disk {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.state.clone(), self.members.clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<eraftpb::Entry>> {
        let mut entries = self.entries[self.place(low)?..self.place(high)?].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.snapshot.index {
            return Ok(self.snapshot.term);
        }
        Ok(self.entries.get(self.place(index)?).ok_or(StorageError::Unavailable)?.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot.index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.end() - 1)
    }

    fn snapshot(&self, _least_index: u64, _to: u64) -> raft::Result<eraftpb::Snapshot> {
        Ok(self.snapshot.with(&self.members))
    }
}

//! Implements stable storage for raft-rs. The state is kept in memory, and each change is also sent
//! to the grader as a `save` action.

use std::collections::BTreeMap;

use anyhow::Result;
use raft::prelude::{ConfState, HardState};
use raft::{GetEntriesContext, RaftState, Storage, StorageError, eraftpb};
use serde_json::{Value, from_value, json};

use crate::lines::Action;
use crate::wire::{Entry, Snapshot};

/// The key of the term, vote and commit index in the grader's storage. Each log entry is stored
/// with its index as the key.
const STATE_KEY: &str = "state";
const SNAPSHOT_KEY: &str = "snapshot";

/// The persistent state of a server, which survives a crash.
#[derive(Default)]
pub struct Disk {
    pub members: ConfState,
    pub snapshot: Snapshot,
    state: HardState,
    /// The log entries that follow the snapshot.
    entries: Vec<eraftpb::Entry>,
    /// The `Save` actions that have not been sent to the grader yet.
    pub saves: Vec<Action>,
}

impl Disk {
    /// Restores the state from `saved`, the values that the server persisted before it restarted.
    pub fn open(members: ConfState, mut saved: BTreeMap<String, Value>) -> Result<Self> {
        let mut disk = Self { members, ..Self::default() };
        if let Some(state) = saved.remove(STATE_KEY) {
            (disk.state.term, disk.state.vote, disk.state.commit) = from_value(state)?;
        }
        if let Some(snapshot) = saved.remove(SNAPSHOT_KEY) {
            disk.snapshot = from_value(snapshot)?;
        }
        while let Some(entry) = saved.remove(&disk.next_index().to_string()) {
            disk.entries.push(from_value::<Entry>(entry)?.to_library(disk.next_index()));
        }
        Ok(disk)
    }

    pub fn set_state(&mut self, state: HardState) {
        self.save(STATE_KEY, json!([state.term, state.vote, state.commit]));
        self.state = state;
    }

    /// Appends `entries` to the log. Existing entries at or after the first new index are removed
    /// first.
    pub fn append(&mut self, entries: &[eraftpb::Entry]) -> Result<()> {
        let Some(first) = entries.first() else { return Ok(()) };
        self.discard(|index| index >= first.index);
        for entry in entries {
            self.save(&entry.index.to_string(), json!(Entry::from_library(entry)?));
        }
        self.entries.extend_from_slice(entries);
        Ok(())
    }

    /// Replaces the log up to `index` with a snapshot that contains the state machine's `data`.
    /// Does nothing if the current snapshot already covers `index`.
    pub fn compact(&mut self, index: u64, data: String) -> Result<()> {
        if index > self.snapshot.index {
            let term = self.term(index)?;
            self.discard(|other| other <= index);
            self.set_snapshot(Snapshot { index, term, data });
        }
        Ok(())
    }

    /// Replaces the whole log with a `snapshot` that was received from the leader.
    pub fn install(&mut self, snapshot: Snapshot) {
        self.discard(|_| true);
        self.set_snapshot(snapshot);
    }

    fn set_snapshot(&mut self, snapshot: Snapshot) {
        self.save(SNAPSHOT_KEY, json!(snapshot));
        self.snapshot = snapshot;
    }

    fn discard(&mut self, should_discard: impl Fn(u64) -> bool) {
        for entry in self.entries.extract_if(.., |entry| should_discard(entry.index)) {
            self.saves.push(Action::Save { key: entry.index.to_string(), value: Value::Null });
        }
    }

    fn save(&mut self, key: &str, value: Value) {
        self.saves.push(Action::Save { key: key.to_owned(), value });
    }

    /// Returns the index that follows the last log entry.
    fn next_index(&self) -> u64 {
        self.snapshot.index + 1 + self.entries.len() as u64
    }

    /// Returns the position in `entries` of the log entry with the given `index`.
    fn position(&self, index: u64) -> Result<usize, StorageError> {
        let position = index.checked_sub(self.snapshot.index + 1).ok_or(StorageError::Compacted)?;
        position.try_into().map_err(|_| StorageError::Unavailable)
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
        let mut entries = self.entries[self.position(low)?..self.position(high)?].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.snapshot.index {
            return Ok(self.snapshot.term);
        }
        Ok(self.entries.get(self.position(index)?).ok_or(StorageError::Unavailable)?.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.snapshot.index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.next_index() - 1)
    }

    fn snapshot(&self, _least_index: u64, _to: u64) -> raft::Result<eraftpb::Snapshot> {
        Ok(self.snapshot.to_library(&self.members))
    }
}

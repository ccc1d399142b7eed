//! The state that survives a crash: the log and the `HardState` of the `raft` library.

use contracts::raft::Persister;
use protobuf::{CodedInputStream, Message as _, ProtobufResult};
use raft::eraftpb::{Entry, HardState};

/// A server's stable storage. The log is cached in encoded form, so that a save only has to encode
/// the new entries.
#[derive(Debug)]
pub(crate) struct StableStorage {
    persister: Persister,
    /// The encoded log entries, concatenated. Each entry is prefixed with its length.
    encoded_log: Vec<u8>,
    /// End offset of each entry in `encoded_log`.
    entry_ends: Vec<usize>,
}

impl StableStorage {
    /// Loads the hard state and the log entries from `persister`. Both are empty when a server
    /// starts for the first time.
    pub(crate) fn restore(persister: Persister) -> (Self, HardState, Vec<Entry>) {
        let saved = persister.load();
        let (hard_state, entries) = decode(&saved).expect("what was saved can be read");
        let mut stable = Self { persister, encoded_log: Vec::new(), entry_ends: Vec::new() };
        stable.append(&entries);
        (stable, hard_state, entries)
    }

    /// Adds `entries` to the encoded log, replacing all existing entries from the first new index
    /// onwards. Does not persist the log.
    pub(crate) fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first() else { return };
        self.entry_ends.truncate(first.index as usize - 1);
        self.encoded_log.truncate(self.entry_ends.last().copied().unwrap_or(0));
        for entry in entries {
            entry
                .write_length_delimited_to_vec(&mut self.encoded_log)
                .expect("an entry can be encoded");
            self.entry_ends.push(self.encoded_log.len());
        }
    }

    /// Persists the log together with `hard_state`.
    pub(crate) fn save(&self, hard_state: &HardState) {
        let mut bytes = Vec::with_capacity(self.encoded_log.len() + 32);
        hard_state.write_length_delimited_to_vec(&mut bytes).expect("a state can be encoded");
        bytes.extend_from_slice(&self.encoded_log);
        self.persister.save(bytes);
    }
}

fn decode(saved: &[u8]) -> ProtobufResult<(HardState, Vec<Entry>)> {
    let mut input = CodedInputStream::from_bytes(saved);
    if input.eof()? {
        return Ok(Default::default());
    }
    let hard_state = input.read_message()?;
    let mut entries = Vec::new();
    while !input.eof()? {
        entries.push(input.read_message()?);
    }
    Ok((hard_state, entries))
}

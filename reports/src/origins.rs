//! Which file each piece of a merge comes from, so that none is counted twice or overlooked.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::part::PartError;
use crate::shard::Shard;

/// The file of each piece: of a shard, or of an entry of an audit.
#[derive(Debug, Default)]
pub struct Origins<K>(BTreeMap<K, PathBuf>);

impl<K: Ord> Origins<K> {
    /// Records that `file` has the piece `key`, which messages call `name`.
    ///
    /// # Errors
    /// When the piece was recorded before.
    pub fn add(&mut self, key: K, name: &str, file: &Path) -> Result<(), PartError> {
        let Some(first) = self.0.insert(key, file.to_owned()) else { return Ok(()) };
        Err(PartError::new(file, format!("has {name}, which {} has already", first.display())))
    }
}

impl Origins<Shard> {
    /// Records that `file` has `shard`.
    ///
    /// # Errors
    /// When the shard was recorded before, or the others divide the work by another number.
    pub fn add_shard(&mut self, shard: Shard, file: &Path) -> Result<(), PartError> {
        if let Some(other) = self.0.keys().next().filter(|other| other.of() != shard.of()) {
            let why = format!("it is shard {shard}, and there is one of {}", other.of());
            return Err(PartError::mismatch(file, &why));
        }
        self.add(shard, &format!("shard {shard}"), file)
    }

    /// The siblings of the recorded shards that no file has.
    pub fn missing(&self) -> Vec<Shard> {
        let all = self.0.keys().take(1).flat_map(|shard| shard.siblings());
        all.filter(|shard| !self.0.contains_key(shard)).collect()
    }
}

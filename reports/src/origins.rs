//! Tracks which file each shard or audit entry comes from during a merge, to detect duplicates and
//! missing shards.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::part::PartError;
use crate::shard::Shard;

/// Maps each merged item (a shard or an audit entry) to the file that contains it.
#[derive(Debug, Default)]
pub struct Origins<K>(BTreeMap<K, PathBuf>);

impl<K: Ord> Origins<K> {
    /// Records that `file` contains the item `key`. Error messages refer to the item as `name`.
    ///
    /// # Errors
    /// Returns an error if the item was already recorded.
    pub fn add(&mut self, key: K, name: &str, file: &Path) -> Result<(), PartError> {
        let Some(first) = self.0.insert(key, file.to_owned()) else { return Ok(()) };
        Err(PartError::new(
            file,
            format!(
                "contains {name}, but `{}` also contains {name}. Pass only one of these two files",
                first.display()
            ),
        ))
    }
}

impl Origins<Shard> {
    /// Records that `file` contains `shard`.
    ///
    /// # Errors
    /// Returns an error if the shard was already recorded, or if its total number of shards differs
    /// from the recorded shards.
    pub fn add_shard(&mut self, shard: Shard, file: &Path) -> Result<(), PartError> {
        if let Some(other) = self.0.keys().next().filter(|other| other.total() != shard.total()) {
            let reason = format!(
                "the file contains shard {shard}, but another file is from a split into {} shards",
                other.total()
            );
            return Err(PartError::mismatch(file, &reason));
        }
        self.add(shard, &format!("shard {shard}"), file)
    }

    /// Returns the shards of the session that have not been recorded for any file.
    pub fn missing(&self) -> Vec<Shard> {
        let all_shards = self.0.keys().take(1).flat_map(|shard| shard.siblings());
        all_shards.filter(|shard| !self.0.contains_key(shard)).collect()
    }
}

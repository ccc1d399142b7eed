//! Hashes commands to numbers. A command has the same hash in every run.

use xxhash_rust::xxh3::xxh3_64;

/// Returns the hash of an integer command.
pub fn int_hash(value: i64) -> u64 {
    xxh3_64(&value.to_le_bytes())
}

/// Returns the hash of a string command.
pub fn text_hash(text: &str) -> u64 {
    xxh3_64(text.as_bytes())
}

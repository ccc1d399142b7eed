//! Commands as numbers, which are the same in every run.

use xxhash_rust::xxh3::xxh3_64;

/// The hash of a command that is a number.
pub fn int_hash(value: i64) -> u64 {
    xxh3_64(&value.to_le_bytes())
}

/// The hash of a command that is a text.
pub fn text_hash(text: &str) -> u64 {
    xxh3_64(text.as_bytes())
}

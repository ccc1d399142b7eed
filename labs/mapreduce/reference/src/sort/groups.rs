//! Groups key-value pairs by key in memory.
//!
//! All keys and values are stored consecutively in one byte buffer. A hash table has one entry per
//! key. Each entry is the size of a cache line, and contains the first bytes of the key and of its
//! latest value. For a short key with a short, repeated value, adding a pair therefore touches only
//! that entry.
//!
//! A value that equals the previous value of its key only increments a counter. The many "1" values
//! of a word count therefore need no additional memory.

use contracts::mapreduce::bucket;
use hashbrown::HashTable;
use xxhash_rust::xxh3::xxh3_64;

use super::run::RunWriter;
use crate::error::Result;

/// The location of a key or value in the byte buffer of `Groups`.
#[derive(Clone, Copy, Debug)]
struct TextSpan {
    /// The first [`PREFIX_BYTES`] bytes of the string as a big-endian integer, which has the same
    /// sort order as the bytes.
    prefix: u64,
    start: usize,
    length: usize,
}

/// A value, and the number of consecutive times that it was added to its key.
#[derive(Clone, Copy, Debug)]
struct RepeatedValue {
    value: TextSpan,
    count: u64,
}

/// A hash table entry, which contains a key and the latest value of that key.
#[derive(Debug)]
struct Group {
    key: TextSpan,
    latest_value: RepeatedValue,
    /// Index of the key's previous value in `Groups::earlier_values`, or [`NO_INDEX`] if the key
    /// has no previous value.
    previous_index: usize,
}

/// An in-memory collection of key-value pairs, grouped by key.
#[derive(Debug, Default)]
pub(crate) struct Groups {
    buffer: Vec<u8>,
    table: HashTable<Group>,
    /// All values except the latest value of each key. Each value is stored with the index of the
    /// same key's previous value, which forms a linked list.
    earlier_values: Vec<(RepeatedValue, usize)>,
}

const NO_INDEX: usize = usize::MAX;
const PREFIX_BYTES: usize = size_of::<u64>();

impl Groups {
    /// Adds a key-value pair. Returns whether the memory usage has grown.
    pub(crate) fn push(&mut self, key: &[u8], value: &[u8]) -> bool {
        let Self { buffer, table, earlier_values } = self;
        let (hash, key_prefix, value_prefix) = (xxh3_64(key), prefix_key(key), prefix_key(value));
        let Some(group) = table.find_mut(hash, |group| group.key.equals(key, key_prefix, buffer))
        else {
            let key = append(buffer, key, key_prefix);
            let value = append(buffer, value, value_prefix);
            let group = Group {
                key,
                latest_value: RepeatedValue { value, count: 1 },
                previous_index: NO_INDEX,
            };
            table.insert_unique(hash, group, |group| xxh3_64(group.key.bytes_in(buffer)));
            return true;
        };
        if group.latest_value.value.equals(value, value_prefix, buffer) {
            group.latest_value.count += 1;
            return false;
        }
        earlier_values.push((group.latest_value, group.previous_index));
        group.previous_index = earlier_values.len() - 1;
        let value = append(buffer, value, value_prefix);
        group.latest_value = RepeatedValue { value, count: 1 };
        true
    }

    /// Returns whether the collection contains no pairs.
    pub(crate) fn is_empty(&self) -> bool {
        self.table.is_empty()
    }

    /// Returns the number of bytes that the pairs use, plus the bytes that are needed to sort them.
    pub(crate) fn memory_usage(&self) -> usize {
        const BYTES_PER_GROUP: usize = size_of::<Group>() + size_of::<SortEntry<'static>>();
        const BYTES_PER_VALUE: usize = size_of::<(RepeatedValue, usize)>();
        self.buffer.len()
            + self.table.len() * BYTES_PER_GROUP
            + self.earlier_values.len() * BYTES_PER_VALUE
    }

    /// Removes all pairs, but keeps the allocated memory for reuse.
    pub(crate) fn clear(&mut self) {
        self.buffer.clear();
        self.table.clear();
        self.earlier_values.clear();
    }

    /// Returns the groups sorted by reduce task and then by key.
    pub(crate) fn sorted(&self, reduces: u32) -> SortedGroups<'_> {
        let buffer = &self.buffer;
        let entries = self.table.iter().map(|group| {
            let reduce = reduce_task_for(group, buffer, reduces);
            SortEntry { reduce, prefix: group.key.prefix, group }
        });
        let mut entries: Vec<SortEntry<'_>> = entries.collect();
        entries.sort_unstable_by(|a, b| {
            let order = (a.reduce, a.prefix).cmp(&(b.reduce, b.prefix));
            order.then_with(|| a.group.key.bytes_in(buffer).cmp(b.group.key.bytes_in(buffer)))
        });
        SortedGroups { groups: self, entries }
    }
}

impl TextSpan {
    /// Returns the bytes that this span refers to in `buffer`.
    fn bytes_in(self, buffer: &[u8]) -> &[u8] {
        &buffer[self.start..self.start + self.length]
    }

    /// Returns whether the bytes of this span equal `text`. `prefix` must be the result of
    /// `prefix_key(text)`.
    fn equals(self, text: &[u8], prefix: u64, buffer: &[u8]) -> bool {
        self.prefix == prefix
            && self.length == text.len()
            && (self.length <= PREFIX_BYTES || self.bytes_in(buffer) == text)
    }
}

fn append(buffer: &mut Vec<u8>, text: &[u8], prefix: u64) -> TextSpan {
    let start = buffer.len();
    buffer.extend_from_slice(text);
    TextSpan { prefix, start, length: text.len() }
}

/// Returns the first eight bytes of `text` as a big-endian integer, which has the same sort order
/// as the bytes. A shorter string is padded with zeros.
fn prefix_key(text: &[u8]) -> u64 {
    if let Some(first_bytes) = text.first_chunk() {
        return u64::from_be_bytes(*first_bytes);
    }
    let number = text.iter().fold(0, |number, &byte| number << 8 | u64::from(byte));
    // Use `checked_shl`, because an empty string needs a shift by 64 bits, which would overflow.
    number.checked_shl(8 * (PREFIX_BYTES - text.len()) as u32).unwrap_or(0)
}

/// Returns the number of the reduce task that handles the key of `group`.
fn reduce_task_for(group: &Group, buffer: &[u8], reduces: u32) -> u32 {
    let key = std::str::from_utf8(group.key.bytes_in(buffer)).expect("keys come as text");
    bucket(key, reduces)
}

/// The sort key of a group, with a reference to the group. Most keys differ in their prefix, so
/// most comparisons do not need to read the group.
#[derive(Clone, Copy, Debug)]
struct SortEntry<'a> {
    reduce: u32,
    prefix: u64,
    group: &'a Group,
}

/// A view of `Groups` that is sorted by reduce task and then by key.
#[derive(Debug)]
pub(crate) struct SortedGroups<'a> {
    groups: &'a Groups,
    entries: Vec<SortEntry<'a>>,
}

impl SortedGroups<'_> {
    /// Writes the keys and values for reduce task `reduce` to `run`, sorted by key.
    pub(crate) fn write(&self, reduce: u32, run: &mut RunWriter<'_>) -> Result<()> {
        let Groups { buffer, earlier_values, .. } = self.groups;
        let start = self.entries.partition_point(|entry| entry.reduce < reduce);
        for entry in self.entries[start..].iter().take_while(|entry| entry.reduce == reduce) {
            run.begin_key(entry.group.key.bytes_in(buffer))?;
            let mut next = Some(&(entry.group.latest_value, entry.group.previous_index));
            while let Some(&(RepeatedValue { value, count }, previous_index)) = next {
                run.write_value(value.bytes_in(buffer), count)?;
                next = earlier_values.get(previous_index);
            }
            run.end_key()?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefix_keys_sort_in_the_same_order_as_the_full_strings() {
        let texts = ["", "\0", "a", "a\0", "ab", "abcdefg", "abcdefgh", "abcdefghi", "b", "ä"];
        assert!(texts.map(|text| prefix_key(text.as_bytes())).is_sorted());
    }

    #[test]
    fn keys_that_differ_only_in_trailing_nul_bytes_get_separate_groups() {
        let mut groups = Groups::default();
        for key in ["a", "a\0", "a\0\0", "a"] {
            groups.push(key.as_bytes(), b"");
        }
        assert_eq!(groups.table.len(), 3);
    }

    #[test]
    fn group_struct_has_the_size_of_a_cache_line() {
        assert_eq!(size_of::<Group>(), 64);
    }
}

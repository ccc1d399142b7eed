//! Splits a value that was read into the texts of the writes that produced the value.

use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of bytes that are compared to split one value.
const MAX_COMPARED_BYTES: usize = 16 << 20;

/// The puts and appends that may have produced a value. Each list contains the indices of
/// operations, in the order of their calls.
#[derive(Default)]
pub(super) struct Writes<'a> {
    /// Maps a string to the puts that wrote it. If the value may begin with the key's initial
    /// value, the map also contains the empty string, possibly with an empty list.
    pub(super) puts: BTreeMap<&'a str, Vec<usize>>,
    /// Maps a non-empty string to the appends that wrote it.
    pub(super) appends: BTreeMap<&'a str, Vec<usize>>,
}

/// A key's value, split into the strings that one put and the following appends have written.
#[derive(Default)]
pub(super) struct Parts<'a> {
    /// The beginning of the value, which a put has written. Empty if the value consists only of
    /// appends.
    pub(super) start: &'a str,
    /// The number of times that each appended text occurs after `start`.
    pub(super) appended: BTreeMap<&'a str, usize>,
}

pub(super) enum SplitError {
    /// No sequence of the writes produces the value.
    Impossible,
    /// Several sequences of texts produce the value.
    Ambiguous,
    TooLong,
}

/// Splits `value` into the text of a put and the texts of appends. An append may occur repeatedly.
pub(super) fn split<'a>(value: &'a str, writes: &Writes<'_>) -> Result<Parts<'a>, SplitError> {
    // `reached` contains the length of each prefix of `value` that the writes can produce. For each
    // prefix, it stores the offset at which the last append starts, and whether the prefix can be
    // produced in several ways.
    let starts = writes.puts.keys().filter(|text| value.starts_with(**text));
    let mut reached: BTreeMap<usize, (Option<usize>, bool)> =
        starts.map(|text| (text.len(), (None, false))).collect();
    let lengths: BTreeSet<usize> = writes.appends.keys().map(|text| text.len()).collect();
    let (mut next_offset, mut compared_bytes) = (0, 0);
    while let Some((&offset, &(_, is_ambiguous))) = reached.range(next_offset..).next() {
        for length in lengths.range(..=value.len() - offset) {
            compared_bytes += length;
            if compared_bytes > MAX_COMPARED_BYTES {
                return Err(SplitError::TooLong);
            }
            let text = value.get(offset..offset + length);
            if text.is_some_and(|text| writes.appends.contains_key(text)) {
                (reached.entry(offset + length))
                    .and_modify(|(_, is_ambiguous)| *is_ambiguous = true)
                    .or_insert((Some(offset), is_ambiguous));
            }
        }
        next_offset = offset + 1;
    }
    let (mut end, mut appended) = (value.len(), BTreeMap::new());
    loop {
        match *reached.get(&end).ok_or(SplitError::Impossible)? {
            (_, true) => return Err(SplitError::Ambiguous),
            (None, false) => return Ok(Parts { start: &value[..end], appended }),
            (Some(start), false) => {
                *appended.entry(&value[start..end]).or_default() += 1;
                end = start;
            }
        }
    }
}

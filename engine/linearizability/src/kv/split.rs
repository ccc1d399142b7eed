//! Splits a value that was read into the texts of the writes that produced the value.

use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of bytes that are compared to split one value.
const MAX_COMPARED_BYTES: usize = 16 << 20;

/// The writes that a value may consist of. Each list holds operations in the order of their calls.
#[derive(Default)]
pub(super) struct Writes<'a> {
    /// The puts of each text. The empty text has an entry, possibly with no puts, if the value may
    /// start with the initial value.
    pub(super) puts: BTreeMap<&'a str, Vec<usize>>,
    /// The appends of each text, except the empty text.
    pub(super) appends: BTreeMap<&'a str, Vec<usize>>,
}

/// A value that is split into the texts of its writes.
#[derive(Default)]
pub(super) struct Parts<'a> {
    /// The text of the put that the value starts with, or the empty initial value.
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
    // For each offset that a sequence of texts reaches, stores the offset of the last append in
    // that sequence, and whether several sequences reach the offset.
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

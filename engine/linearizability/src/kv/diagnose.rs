//! Finds the symptom of a wrong read, by comparing the value that was read with the writes.
//!
//! A write is blamed only if no other write can have produced the same part of the value. Tests
//! usually write a different text each time, at least until the next put.

use super::split::{Parts, SplitError, Writes, split};
use super::{Action, Kv};
use crate::history::Operation;
use crate::{Diagnosis, History, Symptom};

/// Maximum number of neighbouring reads that are examined on each side of the wrong read.
const MAX_NEARBY_READS: usize = 8;

/// Returns the diagnosis for the operation `wrong_read`, whose answer is impossible.
pub(super) fn diagnose(history: &History<Kv>, wrong_read: usize) -> Option<Diagnosis> {
    let operations = &*history.operations;
    let key = &operations[wrong_read].call.key;
    let has_key =
        |number: &usize| !operations[*number].is_void && operations[*number].call.key == *key;
    let key_history =
        KeyHistory { operations, numbers: (0..operations.len()).filter(has_key).collect() };
    let read = match key_history.examine(wrong_read)? {
        Ok(read) => read,
        Err(SplitError::Impossible) => {
            return Some(Diagnosis::new(wrong_read, Some(Symptom::UnwrittenValue)));
        }
        Err(SplitError::Ambiguous | SplitError::TooLong) => return None,
    };
    match read.repeated_append() {
        Some(append) => key_history.diagnose_repetition(&read, append),
        None => (key_history.diagnose_missing_write(&read))
            .or_else(|| key_history.find_later_repetition(wrong_read)),
    }
}

/// A completed read. Its returned value is split into the strings that individual puts and appends
/// have written.
struct Read<'a> {
    number: usize,
    parts: Parts<'a>,
    /// The writes that `parts` may come from.
    writes: Writes<'a>,
    /// The last put before the read. Only set if the read returned data that this put should have
    /// overwritten.
    missing_put: Option<usize>,
}

impl Read<'_> {
    /// Returns the earliest append that the answer contains too often.
    fn repeated_append(&self) -> Option<usize> {
        let repeated = self.parts.appended.iter().filter_map(|(text, count)| {
            let [append] = self.writes.appends[text][..] else { return None };
            (*count > 1 || append == self.number).then_some(append)
        });
        repeated.min().filter(|_| self.missing_put.is_none())
    }

    /// Returns whether the answer contains a text that only `write` can have written.
    fn shows(&self, write: usize) -> bool {
        let Parts { start, appended } = &self.parts;
        !start.is_empty() && self.writes.puts[start] == [write]
            || appended.keys().any(|text| self.writes.appends[text] == [write])
    }
}

/// The operations on one key.
struct KeyHistory<'a> {
    operations: &'a [Operation<Kv>],
    /// The indices in `operations` of the key's operations, in the order of their calls.
    numbers: Vec<usize>,
}

impl<'a> KeyHistory<'a> {
    /// Returns whether the operation `first` returned before the operation `second` was called.
    fn precedes(&self, first: usize, second: usize) -> bool {
        let returned = self.operations[first].span().returned;
        returned.is_some_and(|order| order < self.operations[second].invoked.order)
    }

    /// Returns the value that the operation `number` has read, if it is a completed read.
    fn read_value(&self, number: usize) -> Option<&'a str> {
        let operation = &self.operations[number];
        operation.answer().filter(|_| operation.call.returns_value()).map(|value| &**value)
    }

    /// Returns the completed reads for which `is_wanted` is true, in the order of their calls.
    fn reads_where(&self, is_wanted: impl Fn(usize) -> bool) -> Vec<usize> {
        let numbers = self.numbers.iter().copied();
        numbers.filter(|number| self.read_value(*number).is_some() && is_wanted(*number)).collect()
    }

    fn last_put_before(&self, read: usize) -> Option<usize> {
        self.numbers.iter().copied().rfind(|number| {
            matches!(self.operations[*number].call.action, Action::Put(_))
                && self.precedes(*number, read)
        })
    }

    /// Returns the writes whose text may appear in the value that `read` returned. This excludes
    /// writes that were called after `read` returned. It also excludes writes that returned before
    /// `put` was called, because `put` has overwritten them.
    fn writes_between(&self, put: Option<usize>, read: usize) -> Writes<'a> {
        let mut writes = Writes::default();
        if put.is_none() {
            writes.puts.insert("", Vec::new());
        }
        for &number in &self.numbers {
            if self.precedes(read, number) || put.is_some_and(|put| self.precedes(number, put)) {
                continue;
            }
            match &self.operations[number].call.action {
                Action::Put(text) => writes.puts.entry(text).or_default().push(number),
                Action::Append(text) | Action::GetAndAppend(text) if !text.is_empty() => {
                    writes.appends.entry(text).or_default().push(number);
                }
                _ => {}
            }
        }
        writes
    }

    /// Finds the writes that produced the value returned by the operation `number`. Returns `None`
    /// if that operation is not a completed read.
    fn examine(&self, number: usize) -> Option<Result<Read<'a>, SplitError>> {
        let (value, last_put) = (self.read_value(number)?, self.last_put_before(number));
        let writes = self.writes_between(last_put, number);
        match split(value, &writes) {
            Err(SplitError::Impossible) if last_put.is_some() => {}
            parts => {
                return Some(parts.map(|parts| Read { number, parts, writes, missing_put: None }));
            }
        }
        let writes = self.writes_between(None, number);
        let parts = match split(value, &writes) {
            Err(SplitError::Ambiguous) => Ok(Parts::default()),
            parts => parts,
        };
        Some(parts.map(|parts| Read { number, parts, writes, missing_put: last_put }))
    }

    fn examine_all(&self, reads: impl Iterator<Item = usize>) -> Vec<Read<'a>> {
        reads.filter_map(|read| self.examine(read)?.ok()).collect()
    }

    /// Diagnoses a `read` whose answer contains the text of `append` too often.
    fn diagnose_repetition(&self, read: &Read<'_>, append: usize) -> Option<Diagnosis> {
        let blame = |write, symptom| Diagnosis {
            write: Some(write),
            ..Diagnosis::new(read.number, Some(symptom))
        };
        // A test may append some strings, overwrite the key with a put, and append the same strings
        // again. If the put is lost, the strings occur twice although no append was repeated. In
        // that case, the answer starts with the value that the key had before the put.
        if let Some(put) = self.last_put_before(read.number)
            && let Some(old_read) = self.reads_where(|other| self.precedes(other, put)).pop()
            && let Some(old_value) = self.read_value(old_read).filter(|old| !old.is_empty())
            && let Some(rest) = self.read_value(read.number)?.strip_prefix(old_value)
            && let Some((first_text, _)) = read.writes.appends.iter().min_by_key(|(_, all)| all[0])
            && rest.starts_with(first_text)
        {
            return (old_value != *first_text).then(|| blame(put, Symptom::LostWrite));
        }
        let is_own_append = append == read.number;
        Some(blame(
            append,
            if is_own_append { Symptom::OwnAppendReturned } else { Symptom::RepeatedWrite },
        ))
    }

    /// Finds a repeated append in one of the next reads. The first wrong answer may show only that
    /// the order of the appends is wrong.
    fn find_later_repetition(&self, wrong_read: usize) -> Option<Diagnosis> {
        let later = self.reads_where(|other| !self.precedes(other, wrong_read));
        let later = self.examine_all(later.into_iter().take(MAX_NEARBY_READS));
        later.iter().find_map(|read| self.diagnose_repetition(read, read.repeated_append()?))
    }

    /// Finds the earliest write that had taken effect before `read`, and that the answer lacks.
    fn diagnose_missing_write(&self, read: &Read<'_>) -> Option<Diagnosis> {
        let earlier = self.reads_where(|other| self.precedes(other, read.number));
        let earlier = self.examine_all(earlier.into_iter().rev().take(MAX_NEARBY_READS));
        let find_read_of = |write, reads: &[Read<'_>]| {
            reads.iter().find(|other| other.shows(write)).map(|other| other.number)
        };
        let (write, earlier_read) = self.missing_writes(read).into_iter().find_map(|write| {
            if self.precedes(write, read.number) {
                return Some((write, None));
            }
            Some((write, Some(find_read_of(write, &earlier)?)))
        })?;

        let mut later = self.reads_where(|other| self.precedes(read.number, other));
        let last_read = later.pop();
        let later = self.examine_all(later.into_iter().take(MAX_NEARBY_READS).chain(last_read));
        let later_read = find_read_of(write, &later);
        // Checks whether a read contains an append that was called after the missing write
        // returned. If so, the read did not just return an old value, and the missing write was
        // lost.
        let has_newer_append = |read: &Read<'_>| {
            let mut texts = read.parts.appended.keys();
            texts.any(|text| self.precedes(write, read.writes.appends[text][0]))
        };
        let stays_missing = later.iter().any(|other| {
            (Some(other.number) == last_read || has_newer_append(other))
                && self.missing_writes(other).contains(&write)
        });
        let is_lost = has_newer_append(read) || later_read.is_none() && stays_missing;
        let symptom = if is_lost { Symptom::LostWrite } else { Symptom::StaleRead };
        let visible_put = match read.writes.puts.get(read.parts.start).map(Vec::as_slice) {
            Some(&[put]) if !read.parts.start.is_empty() => Some(put),
            _ => None,
        };
        let is_proven = |other: &Read<'_>| {
            has_newer_append(other) && self.missing_writes(other).contains(&write)
        };
        let mut earlier_writes = self.numbers.iter().filter(|number| {
            self.read_value(**number).is_none() && self.precedes(**number, read.number)
        });
        Some(Diagnosis {
            may_be_stale: is_lost && !has_newer_append(read) && !later.iter().any(is_proven),
            is_empty_read: self.read_value(read.number) == Some("")
                && earlier_writes.nth(1).is_some(),
            write: Some(write),
            visible_put,
            earlier_read,
            later_read: later_read.filter(|_| !is_lost),
            ..Diagnosis::new(read.number, Some(symptom))
        })
    }

    /// Returns the writes that are missing from the value that `read` returned, in the order of
    /// their calls. The value begins with the text of some put. A write does not count as missing
    /// if that put may have overwritten it.
    fn missing_writes(&self, read: &Read<'_>) -> Vec<usize> {
        let Read { parts, writes, missing_put: None, .. } = read else {
            return read.missing_put.into_iter().collect();
        };
        // Find a time by which the put that wrote the beginning of the value had certainly taken
        // effect. The put took effect before every append in the value. So use the earliest time at
        // which the put or one of these appends returned.
        let last_return = |candidates: &Vec<usize>| {
            candidates.iter().try_fold(0, |latest, write| {
                Some(self.operations[*write].span().returned?.max(latest))
            })
        };
        let present = parts.appended.keys().map(|text| &writes.appends[text]);
        let present = present.chain(writes.puts.get(parts.start));
        let Some(start_order) = present.filter_map(last_return).min() else { return Vec::new() };
        let puts = writes.puts.iter().filter(|(text, _)| **text != parts.start);
        let appends = writes.appends.iter().filter(|(text, _)| !parts.appended.contains_key(*text));
        let mut missing: Vec<usize> =
            puts.chain(appends).flat_map(|(_, writes)| writes).copied().collect();
        missing.retain(|write| self.operations[*write].invoked.order > start_order);
        missing.sort_unstable();
        missing
    }
}

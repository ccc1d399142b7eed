//! Merges many sorted runs into one sorted sequence.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;
use std::path::Path;

use contracts::mapreduce::Values;

use super::run::{RunReader, RunWriter};
use crate::error::{Error, IoContext, Result};
use crate::files::{FileWriter, Segment};

/// Maximum number of sorted runs that a merge opens at the same time. Each open run needs a file
/// descriptor and a buffer.
pub(crate) const MAX_FAN_IN: usize = 64;

/// A merge of sorted runs, which is read one key at a time.
#[derive(Debug, Default)]
pub(crate) struct Merge {
    /// Min-heap of the run readers, ordered by their next key. The readers are boxed, because the
    /// heap moves its elements often.
    waiting_runs: BinaryHeap<Reverse<Box<RunReader>>>,
    /// The readers of the runs that contain the merge's current key.
    #[expect(clippy::vec_box, reason = "they go back and forth between here and the heap")]
    current_runs: Vec<Box<RunReader>>,
}

impl Merge {
    /// Opens a merge of any number of `runs`. If there are more than [`MAX_FAN_IN`] runs, first
    /// merges some of them into temporary files in the folder `scratch`.
    pub(crate) fn open(runs: Vec<Segment>, scratch: &Path) -> Result<Self> {
        let mut merge = Self::default();
        for run in merge_down_to_fan_in(runs, scratch)? {
            merge.enqueue(Box::new(RunReader::open(run)?))?;
        }
        Ok(merge)
    }

    /// Advances `run` to its next key and adds it to the heap. Drops `run` if it has no more keys.
    fn enqueue(&mut self, mut run: Box<RunReader>) -> Result<()> {
        if run.next_key()? {
            self.waiting_runs.push(Reverse(run));
        }
        Ok(())
    }

    /// Advances to the next key and stores it in `key`. Returns `false` if there are no more keys.
    pub(crate) fn next_key(&mut self, key: &mut String) -> Result<bool> {
        while let Some(run) = self.current_runs.pop() {
            self.enqueue(run)?;
        }
        let Some(Reverse(first)) = self.waiting_runs.pop() else { return Ok(false) };
        key.clear();
        key.push_str(first.key());
        self.current_runs.push(first);
        while let Some(next) = self.waiting_runs.peek_mut() {
            if next.0.key() != key {
                break;
            }
            self.current_runs.push(PeekMut::pop(next).0);
        }
        Ok(true)
    }

    /// Returns the values of the current key.
    pub(crate) fn values(&mut self) -> MergedValues<'_> {
        MergedValues {
            runs: &mut self.current_runs,
            run_index: 0,
            remaining_repeats: 0,
            error: None,
        }
    }

    /// Appends all remaining keys and their values to `output` as a single sorted run.
    pub(crate) fn write(mut self, output: &mut FileWriter) -> Result<()> {
        let mut run = RunWriter(output);
        let mut key = String::new();
        while self.next_key(&mut key)? {
            run.begin_key(key.as_bytes())?;
            for reader in &mut self.current_runs {
                while let Some(count) = reader.next_value()? {
                    run.write_value(reader.value().as_bytes(), count)?;
                }
            }
            run.end_key()?;
        }
        Ok(())
    }
}

/// Merges batches of `runs` into temporary files in `scratch` until at most [`MAX_FAN_IN`] runs
/// remain. Returns the remaining runs.
fn merge_down_to_fan_in(mut runs: Vec<Segment>, scratch: &Path) -> Result<Vec<Segment>> {
    while runs.len() > MAX_FAN_IN {
        let batch = runs.split_off(runs.len() - MAX_FAN_IN);
        let mut output = create_merge_file(scratch)?;
        Merge::open(batch, scratch)?.write(&mut output)?;
        runs.insert(0, Segment::whole_file(output.finish()?));
    }
    Ok(runs)
}

/// Creates a file with a unique name in `scratch`. The file is removed when the folder `scratch` is
/// removed.
fn create_merge_file(scratch: &Path) -> Result<FileWriter> {
    let file = tempfile::Builder::new().prefix("merge-").tempfile_in(scratch);
    let path = file.and_then(|file| Ok(file.into_temp_path().keep()?));
    FileWriter::create(path.with_path("write to", scratch)?)
}

/// An iterator over the values of one key in a merge. A read error ends the iteration early, and
/// [`into_error`](Self::into_error) returns that error.
#[derive(Debug)]
pub(crate) struct MergedValues<'a> {
    runs: &'a mut [Box<RunReader>],
    /// Index in `runs` of the run that is being read.
    run_index: usize,
    /// Number of times that the current value must still be returned.
    remaining_repeats: u64,
    error: Option<Error>,
}

impl MergedValues<'_> {
    /// Returns the read error that ended the iteration early, if there was one.
    pub(crate) fn into_error(self) -> Option<Error> {
        self.error
    }

    /// Reads the next stored value and its repeat count. Returns `false` if the key has no more
    /// values or if a read error occurred.
    fn advance(&mut self) -> bool {
        while let Some(run) = self.runs.get_mut(self.run_index).filter(|_| self.error.is_none()) {
            match run.next_value() {
                Ok(Some(count)) => {
                    self.remaining_repeats = count;
                    return true;
                }
                Ok(None) => self.run_index += 1,
                Err(error) => self.error = Some(error),
            }
        }
        false
    }
}

impl Values for MergedValues<'_> {
    fn next(&mut self) -> Option<&str> {
        if self.remaining_repeats == 0 && !self.advance() {
            return None;
        }
        self.remaining_repeats -= 1;
        Some(self.runs[self.run_index].value())
    }
}

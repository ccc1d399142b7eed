//! Collects key-value pairs, and spills them to files if they do not fit in memory.

use std::path::{Path, PathBuf};

use super::groups::Groups;
use super::merge::{MAX_FAN_IN, Merge};
use super::run::RunWriter;
use crate::error::Result;
use crate::files::{FileWriter, Segment};

/// Collects key-value pairs and partitions them by reduce task. Writes the pairs to temporary files
/// (spills) when they use too much memory.
#[derive(Debug)]
pub(crate) struct Collector<'a> {
    reduces: u32,
    /// Approximate memory limit in bytes.
    memory_limit: usize,
    /// Folder in which the spill files are created.
    scratch: &'a Path,
    groups: &'a mut Groups,
    spills: Vec<Spill>,
    /// Number of spill files created so far, including deleted files. The number gives each spill
    /// file a unique name.
    spills_created: usize,
}

/// A temporary file that contains one sorted run for each reduce task, in the order of the tasks.
#[derive(Debug)]
struct Spill {
    path: PathBuf,
    /// For each reduce task, the offset in the file at which the task's sorted run ends.
    end_offsets: Vec<u64>,
}

impl<'a> Collector<'a> {
    /// Creates a collector for `reduces` reduce tasks. The collector uses about `memory_limit`
    /// bytes, and spills further data to the folder `scratch`. Clears `groups` and reuses its
    /// allocated memory.
    pub(crate) fn new(
        reduces: u32,
        memory_limit: usize,
        scratch: &'a Path,
        groups: &'a mut Groups,
    ) -> Self {
        groups.clear();
        Self { reduces, memory_limit, scratch, groups, spills: Vec::new(), spills_created: 0 }
    }

    /// Adds a key-value pair, and spills the collected pairs to a file if they use too much memory.
    pub(crate) fn push(&mut self, key: &str, value: &str) -> Result<()> {
        let has_grown = self.groups.push(key.as_bytes(), value.as_bytes());
        // Spill at half of the memory limit, because a full buffer doubles its capacity when it
        // grows.
        if has_grown && self.groups.memory_usage() > self.memory_limit / 2 {
            self.spill()
        } else {
            Ok(())
        }
    }

    /// Sorts the pairs that are in memory, writes them to a new spill file, and clears the
    /// in-memory buffer.
    fn spill(&mut self) -> Result<()> {
        let sorted = self.groups.sorted(self.reduces);
        let mut file = self.create_spill_file()?;
        let mut end_offsets = Vec::new();
        for reduce in 0..self.reduces {
            sorted.write(reduce, &mut RunWriter(&mut file))?;
            end_offsets.push(file.bytes_written());
        }
        drop(sorted);
        self.groups.clear();
        self.spills_created += 1;
        self.spills.push(Spill { path: file.finish()?, end_offsets });
        if self.spills.len() == MAX_FAN_IN { self.merge_spills() } else { Ok(()) }
    }

    /// Merges all spill files into one file, so that the number of spills never exceeds the number
    /// of runs that a merge can open at once.
    fn merge_spills(&mut self) -> Result<()> {
        let mut file = self.create_spill_file()?;
        let mut end_offsets = Vec::new();
        for reduce in 0..self.reduces {
            Merge::open(self.spilled_runs(reduce), self.scratch)?.write(&mut file)?;
            end_offsets.push(file.bytes_written());
        }
        self.spills_created += 1;
        let merged_spill = Spill { path: file.finish()?, end_offsets };
        for old_spill in self.spills.drain(..) {
            // Ignore errors, because the file is removed later together with the scratch folder.
            let _ = std::fs::remove_file(old_spill.path);
        }
        self.spills.push(merged_spill);
        Ok(())
    }

    fn create_spill_file(&self) -> Result<FileWriter> {
        FileWriter::create(self.scratch.join(format!("spill-{}", self.spills_created)))
    }

    /// Returns the segment of each spill file that contains the pairs for reduce task `reduce`.
    fn spilled_runs(&self, reduce: u32) -> Vec<Segment> {
        let reduce = reduce as usize;
        let run = |spill: &Spill| {
            let start = if reduce == 0 { 0 } else { spill.end_offsets[reduce - 1] };
            Segment { path: spill.path.clone(), start, length: spill.end_offsets[reduce] - start }
        };
        self.spills.iter().map(run).collect()
    }

    /// Spills the remaining pairs, and returns the sorted runs of all collected pairs. Panics
    /// unless the collector was created for exactly one reduce task.
    pub(crate) fn into_runs(mut self) -> Result<Vec<Segment>> {
        assert_eq!(
            self.reduces, 1,
            "`into_runs` requires a collector with exactly one reduce task"
        );
        self.spill()?;
        Ok(self.spilled_runs(0))
    }

    /// Writes all collected pairs to one file per reduce task. The file for a task is created at
    /// `path_for(task)` and contains one sorted run.
    pub(crate) fn write_files(mut self, path_for: impl Fn(u32) -> PathBuf) -> Result<()> {
        if self.spills.is_empty() {
            let sorted = self.groups.sorted(self.reduces);
            for reduce in 0..self.reduces {
                let mut file = FileWriter::create(path_for(reduce))?;
                sorted.write(reduce, &mut RunWriter(&mut file))?;
                file.finish()?;
            }
            return Ok(());
        }
        if !self.groups.is_empty() {
            self.spill()?;
        }
        for reduce in 0..self.reduces {
            let mut file = FileWriter::create(path_for(reduce))?;
            Merge::open(self.spilled_runs(reduce), self.scratch)?.write(&mut file)?;
            file.finish()?;
        }
        Ok(())
    }
}

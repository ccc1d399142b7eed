//! Writes the part file of a shard, which gets one line for each run as soon as the run finishes.

use std::cell::RefCell;
use std::path::Path;

use reports::Report;
use reports::part::{End, Head, Line, PartWriter, Plan};
use reports::writer::WriteError;

use crate::exit::{self, Result};

/// The file that stores the results of one shard.
///
/// After a write error, nothing more is written. The file then lacks its end line, so the command
/// that merges the shards can tell that it is incomplete.
#[derive(Debug)]
pub struct PartFile {
    writer: PartWriter,
    error: RefCell<Option<WriteError>>,
}

impl PartFile {
    /// Creates the part file at `path`, and writes `head` and `plan` to it.
    pub fn create(path: &Path, head: &Head, plan: &Plan) -> Result<Self> {
        let writer = PartWriter::create(path, head, plan).map_err(exit::write_failed)?;
        Ok(Self { writer, error: RefCell::default() })
    }

    /// Appends `line` to the part file, unless an earlier write has failed.
    pub(crate) fn append(&self, line: Line) {
        let mut error = self.error.borrow_mut();
        if error.is_none() {
            *error = self.writer.add(line).err();
        }
    }

    /// Writes the end line, which contains the information from `report` about the shard as a
    /// whole.
    ///
    /// # Errors
    /// Returns an error if this line or an earlier line could not be written.
    pub fn finish(self, report: &Report) -> Result<()> {
        self.append(Line::End(End::from_report(report)));
        self.error.into_inner().map_or(Ok(()), |error| Err(exit::write_failed(error)))
    }
}

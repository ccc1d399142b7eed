//! The file with the runs of a shard, written as they end.

use std::cell::RefCell;
use std::path::Path;

use reports::Report;
use reports::part::{End, Head, Line, PartWriter, Plan};
use reports::writer::WriteError;

use crate::exit::{self, Result};

/// The file. After an error nothing more is written to it, so that it has no end: whoever merges
/// the parts sees that this one is not whole.
#[derive(Debug)]
pub struct PartFile {
    writer: PartWriter,
    error: RefCell<Option<WriteError>>,
}

impl PartFile {
    /// Begins the file at `path`.
    pub fn begin(path: &Path, head: &Head, plan: &Plan) -> Result<Self> {
        let writer = PartWriter::create(path, head, plan).map_err(exit::write_failed)?;
        Ok(Self { writer, error: RefCell::default() })
    }

    /// Adds a line.
    pub fn add(&self, line: Line) {
        let mut error = self.error.borrow_mut();
        if error.is_none() {
            *error = self.writer.add(line).err();
        }
    }

    /// Adds what is known of the whole shard.
    ///
    /// # Errors
    /// When a line could not be written.
    pub fn end(self, report: &Report) -> Result<()> {
        self.add(Line::End(End::of(report)));
        self.error.into_inner().map_or(Ok(()), |error| Err(exit::write_failed(error)))
    }
}

//! Manages the temporary file to which a sandboxed run writes its trace.
//!
//! A sandboxed run cannot and should not write to the path that the user specified. The run writes
//! to a temporary file instead, which is copied to that path when the run ends.

use std::fs::File;
use std::io::{self, Seek};
use std::path::{Path, PathBuf};

use confine::Job;
use confine::owner::name_prefix;
use tempfile::NamedTempFile;

/// The temporary trace file of a run, and the path to which it is copied afterwards.
pub(crate) struct TraceFile {
    /// The temporary file that the run writes to. It is copied through this open handle, so the run
    /// cannot substitute another file at the same path.
    temp_file: NamedTempFile,
    destination: PathBuf,
}

impl TraceFile {
    /// Creates a temporary trace file in `temp` that the user of `job` owns. `persist` later copies
    /// it to `destination`.
    pub(crate) fn new(destination: &Path, temp: &Path, job: &Job) -> io::Result<Self> {
        let temp_file = tempfile::Builder::new().prefix(&name_prefix("trace")).tempfile_in(temp)?;
        job.transfer_ownership(temp_file.path())?;
        Ok(Self { temp_file, destination: destination.to_owned() })
    }

    /// Returns the path of the temporary file that the run writes to.
    pub(crate) fn path(&self) -> &Path {
        self.temp_file.path()
    }

    /// Copies the trace that the run wrote to the destination path.
    pub(crate) fn persist(mut self) -> io::Result<()> {
        let mut output = File::create(&self.destination)?;
        self.temp_file.rewind()?;
        io::copy(&mut self.temp_file, &mut output).map(drop)
    }
}

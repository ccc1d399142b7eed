//! Runs a job sequentially in the current process. A distributed run must produce the same output
//! lines.

use std::path::{Path, PathBuf};

use contracts::mapreduce::{Application, output_file};

use crate::error::{Error, Result};
use crate::files::FileWriter;
use crate::folder::{Attempt, JobFolder};
use crate::sort::collector::Collector;
use crate::sort::groups::Groups;
use crate::{input, run};

/// Runs a job on `files` in the current process, and writes the output to the file `mr-out-0` in
/// `folder`. The output has one line `key value` for each key, sorted by the bytes of the key.
///
/// Uses about `memory` bytes in addition to the contents of one input file. Removes the output of
/// earlier jobs from `folder`.
///
/// # Errors
/// Returns an error that identifies the cause, and writes no output, if the job fails. For example,
/// a file cannot be read or written, an input is not UTF-8, another job is running in the folder,
/// or the application fails.
pub fn sequential(
    app: &dyn Application,
    files: &[PathBuf],
    folder: &Path,
    memory: usize,
) -> Result<(), Error> {
    let inputs = input::validate_all(files)?;
    let job = JobFolder::open(folder, files)?;
    let path = folder.join(job.name());
    let attempt = Attempt::begin(folder, &path)?;
    let mut groups = Groups::default();
    let mut collector = Collector::new(1, memory, attempt.scratch_folder(), &mut groups);
    for input in &inputs {
        run::map(app, &input.name, &input.path, &mut collector)?;
    }
    let mut output = FileWriter::create(attempt.scratch_folder().join(output_file(0)))?;
    run::reduce(app, collector.into_runs()?, attempt.scratch_folder(), &mut output)?;
    output.finish()?;
    attempt.publish_output(0)
}

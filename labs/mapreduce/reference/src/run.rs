//! Calls the application's map and reduce functions. Both the workers and the sequential runner use
//! this module.

use std::path::Path;

use contracts::mapreduce::Application;

use crate::error::{Error, Result};
use crate::files::{self, FileWriter, Segment};
use crate::sort::collector::Collector;
use crate::sort::merge::Merge;

/// Calls the map function on the file at `path`, and adds the emitted pairs to `collector`. `name`
/// is the file name that the application receives.
pub(crate) fn map(
    app: &dyn Application,
    name: &str,
    path: &Path,
    collector: &mut Collector<'_>,
) -> Result<()> {
    let contents = files::read_text(path, Path::new(name))?;
    // The `emit` callback cannot return an error, so store the first error and return it after the
    // map call.
    let mut collect_result = Ok(());
    let map_result = app.map(name, &contents, &mut |key, value| {
        if collect_result.is_ok() {
            collect_result = collector.push(key, value);
        }
    });
    collect_result?;
    map_result.map_err(|error| application_error(error, name, "file"))
}

/// Merges the sorted `runs`, calls the reduce function for each key, and appends one line per key
/// to `output`. The merge writes its temporary files to the folder `scratch`.
pub(crate) fn reduce(
    app: &dyn Application,
    runs: Vec<Segment>,
    scratch: &Path,
    output: &mut FileWriter,
) -> Result<()> {
    let mut merge = Merge::open(runs, scratch)?;
    let mut key = String::new();
    while merge.next_key(&mut key)? {
        let mut values = merge.values();
        let reduce_result = app.reduce(&key, &mut values);
        if let Some(error) = values.into_error() {
            return Err(error);
        }
        let reduced_value = reduce_result.map_err(|error| application_error(error, &key, "key"))?;
        for part in [&key, " ", &reduced_value, "\n"] {
            output.write(part.as_bytes())?;
        }
    }
    Ok(())
}

/// Wraps an error from the application. Adds `name`, which is the file name or the key that was
/// being processed, unless the message already contains it.
fn application_error(error: contracts::mapreduce::Error, name: &str, kind: &str) -> Error {
    if error.to_string().contains(name) {
        return Error::Application(error);
    }
    Error::Other(format!("the application failed while processing the {kind} `{name}`: {error}"))
}

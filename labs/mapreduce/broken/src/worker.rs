//! Implements the worker, which requests tasks from the coordinator and runs them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use contracts::mapreduce::{Application, Error, Listed, Workplace, output_file};

use crate::rules::{IdleBehaviour, rules};
use crate::wire::{Answer, Question, Task, call_coordinator};

/// Time that a worker waits before it retries a failed call to the coordinator.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Runs a worker, which requests and runs tasks until the job ends.
pub(crate) fn run_worker(
    app: Arc<dyn Application>,
    Workplace { folder, socket }: Workplace,
) -> Result<(), Error> {
    let mut request = Question::Ask;
    loop {
        let response = match call_coordinator(&socket, &request) {
            Ok(response) => response,
            Err(_) if rules().exits_if_unreachable => return Ok(()),
            Err(_) => {
                thread::sleep(RETRY_DELAY);
                continue;
            }
        };
        let last_request = std::mem::replace(&mut request, Question::Ask);
        match response {
            Answer::Do(task) => {
                if let Err(error) = run_task(&*app, &folder, &task) {
                    if rules().reports_failures {
                        // Ignore an error of this call, because a coordinator that has exited needs
                        // no report.
                        let _ = call_coordinator(&socket, &Question::Failed(error.to_string()));
                    }
                    return Err(error);
                }
                request = Question::Finished(task);
            }
            Answer::Wait if matches!(last_request, Question::Ask) => match rules().idle_behaviour {
                IdleBehaviour::Sleep(pause) => thread::sleep(pause),
                IdleBehaviour::Spin => {}
                IdleBehaviour::Exit => return Ok(()),
            },
            Answer::Wait => {}
            Answer::Over => return Ok(()),
        }
    }
}

fn run_task(app: &dyn Application, folder: &Path, task: &Task) -> Result<(), Error> {
    match task {
        Task::Map { number, file, reduces } => run_map_task(app, *number, file, *reduces),
        Task::Reduce { number, maps } => run_reduce_task(app, folder, *number, *maps),
    }
}

type Pairs = Vec<(String, String)>;

/// Runs a map task, and writes the intermediate files into the current directory, as the handout
/// says. The reduce tasks read these files from the job's folder. A job therefore succeeds only if
/// the job's folder is the current directory.
fn run_map_task(
    app: &dyn Application,
    number: usize,
    file: &Path,
    reduces: u32,
) -> Result<(), Error> {
    let name = file.to_string_lossy();
    let text = (rules().decode_input)(fs::read(file).map_err(|error| format!("{name}: {error}"))?);
    let text = text.ok_or_else(|| format!("{name}: not UTF-8"))?;
    let mut buckets: Vec<Pairs> = vec![Pairs::new(); reduces as usize];
    app.map(&name, &text, &mut |key, value| {
        buckets[(rules().bucket)(key, reduces) as usize].push((key.to_owned(), value.to_owned()));
    })?;
    for (reduce, pairs) in buckets.iter().enumerate() {
        let bytes = postcard::to_vec(pairs)?;
        let path = PathBuf::from(format!("mr-{number}-{reduce}"));
        let write = |file: &mut BufWriter<File>| {
            file.write_all(&bytes)?;
            Ok(file.flush()?)
        };
        write_atomically(&path, write).map_err(|error| format!("{}: {error}", path.display()))?;
    }
    Ok(())
}

fn run_reduce_task(
    app: &dyn Application,
    folder: &Path,
    number: usize,
    maps: usize,
) -> Result<(), Error> {
    let mut values = BTreeMap::<String, Vec<String>>::new();
    for map in 0..maps {
        let path = folder.join(format!("mr-{map}-{number}"));
        // The intermediate file is missing if its map task has not finished. Skip the file in that
        // case.
        let Ok(bytes) = fs::read(path) else { continue };
        for (key, value) in postcard::from_bytes::<Pairs>(&bytes)? {
            values.entry(key).or_default().push(value);
        }
    }
    let path = folder.join(output_file(number as u32));
    let write = |file: &mut BufWriter<File>| {
        for (key, values) in std::mem::take(&mut values) {
            let value = app.reduce(&key, &mut Listed::new(&(rules().select_values)(values)))?;
            check_write(writeln!(file, "{key} {value}"))?;
        }
        check_write(file.flush())
    };
    let write_result = if rules().writes_atomically {
        write_atomically(&path, write)
    } else {
        write_in_place(&path, write)
    };
    write_result.map_err(|error| format!("{}: {error}", path.display()).into())
}

fn check_write(result: io::Result<()>) -> Result<(), Error> {
    match result {
        Err(_) if !rules().checks_write_errors => Ok(()),
        result => Ok(result?),
    }
}

/// Calls `write` on a temporary file, and renames the file to `path` when it is complete.
fn write_atomically(
    path: &Path,
    write: impl FnOnce(&mut BufWriter<File>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut temp_path = path.as_os_str().to_owned();
    temp_path.push(format!(".{}", std::process::id()));
    let temp_path = PathBuf::from(temp_path);
    let result = write_in_place(&temp_path, write).and_then(|()| Ok(fs::rename(&temp_path, path)?));
    if result.is_err() {
        let _ = fs::remove_file(&temp_path);
    }
    result
}

fn write_in_place(
    path: &Path,
    write: impl FnOnce(&mut BufWriter<File>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut file = BufWriter::new(File::create(path)?);
    write(&mut file)?;
    // Discard the buffer without flushing it. The buffer can still contain data if a write error
    // was ignored.
    let _ = file.into_parts();
    Ok(())
}

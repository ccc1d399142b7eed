//! Runs tasks.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use contracts::mapreduce::{Application, Error, Listed, Workplace, output_file};

use crate::rules::{Idle, rules};
use crate::wire::{Answer, Question, Task, ask};

/// How long a worker waits that tries again to reach the coordinator.
const PAUSE: Duration = Duration::from_millis(100);

/// A worker.
pub(crate) fn work(
    app: Arc<dyn Application>,
    Workplace { folder, socket }: Workplace,
) -> Result<(), Error> {
    let mut question = Question::Ask;
    loop {
        let answer = match ask(&socket, &question) {
            Ok(answer) => answer,
            Err(_) if rules().gives_up => return Ok(()),
            Err(_) => {
                thread::sleep(PAUSE);
                continue;
            }
        };
        let asked = std::mem::replace(&mut question, Question::Ask);
        match answer {
            Answer::Do(task) => {
                if let Err(why) = run(&*app, &folder, &task) {
                    if rules().reports {
                        // A coordinator that is gone needs no report.
                        let _ = ask(&socket, &Question::Failed(why.to_string()));
                    }
                    return Err(why);
                }
                question = Question::Finished(task);
            }
            Answer::Wait if matches!(asked, Question::Ask) => match rules().idle {
                Idle::Sleep(pause) => thread::sleep(pause),
                Idle::Spin => {}
                Idle::Leave => return Ok(()),
            },
            Answer::Wait => {}
            Answer::Over => return Ok(()),
        }
    }
}

fn run(app: &dyn Application, folder: &Path, task: &Task) -> Result<(), Error> {
    match task {
        Task::Map { number, file, reduces } => map(app, folder, *number, file, *reduces),
        Task::Reduce { number, maps } => reduce(app, folder, *number, *maps),
    }
}

type Pairs = Vec<(String, String)>;

fn map(
    app: &dyn Application,
    folder: &Path,
    number: usize,
    file: &Path,
    reduces: u32,
) -> Result<(), Error> {
    let name = file.to_string_lossy();
    let text = (rules().text)(fs::read(file).map_err(|error| format!("{name}: {error}"))?);
    let text = text.ok_or_else(|| format!("{name}: not UTF-8"))?;
    let mut buckets: Vec<Pairs> = vec![Pairs::new(); reduces as usize];
    app.map(&name, &text, &mut |key, value| {
        buckets[(rules().bucket)(key, reduces) as usize].push((key.to_owned(), value.to_owned()));
    })?;
    for (reduce, pairs) in buckets.iter().enumerate() {
        let bytes = postcard::to_stdvec(pairs)?;
        let place = folder.join(format!("mr-{number}-{reduce}"));
        let write = |file: &mut BufWriter<File>| {
            file.write_all(&bytes)?;
            Ok(file.flush()?)
        };
        renamed(&place, write).map_err(|error| format!("{}: {error}", place.display()))?;
    }
    Ok(())
}

fn reduce(app: &dyn Application, folder: &Path, number: usize, maps: usize) -> Result<(), Error> {
    let mut values = BTreeMap::<String, Vec<String>>::new();
    for map in 0..maps {
        let place = folder.join(format!("mr-{map}-{number}"));
        // A map that has not ended has left none.
        let Ok(bytes) = fs::read(place) else { continue };
        for (key, value) in postcard::from_bytes::<Pairs>(&bytes)? {
            values.entry(key).or_default().push(value);
        }
    }
    let place = folder.join(output_file(number as u32));
    let write = |file: &mut BufWriter<File>| {
        for (key, values) in std::mem::take(&mut values) {
            let value = app.reduce(&key, &mut Listed::new(&(rules().values)(values)))?;
            heed(writeln!(file, "{key} {value}"))?;
        }
        heed(file.flush())
    };
    let written = if rules().renames { renamed(&place, write) } else { in_place(&place, write) };
    written.map_err(|error| format!("{}: {error}", place.display()).into())
}

fn heed(written: io::Result<()>) -> Result<(), Error> {
    match written {
        Err(_) if !rules().heeds_write_errors => Ok(()),
        written => Ok(written?),
    }
}

/// Writes another file, and gives it the name `place` when all of it is there.
fn renamed(
    place: &Path,
    write: impl FnOnce(&mut BufWriter<File>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut other = place.as_os_str().to_owned();
    other.push(format!(".{}", std::process::id()));
    let other = PathBuf::from(other);
    let done = in_place(&other, write).and_then(|()| Ok(fs::rename(&other, place)?));
    if done.is_err() {
        let _ = fs::remove_file(&other);
    }
    done
}

fn in_place(
    place: &Path,
    write: impl FnOnce(&mut BufWriter<File>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut file = BufWriter::new(File::create(place)?);
    write(&mut file)?;
    // What is left in it after an error that was overlooked goes the same way.
    let _ = file.into_parts();
    Ok(())
}

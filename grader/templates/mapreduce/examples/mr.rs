//! Runs your coordinator and your workers by hand. README.md shows how. This file is not graded.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "real processes on the real clock"
)]

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs, thread};

use contracts::mapreduce::apps::{Indexer, WordCount};
use contracts::mapreduce::{Application, Error, Job, Listed, Workplace};

const USAGE: &str = "expected one of these commands, where APP is wc, indexer or credit:
  cargo run --example mr -- coordinator FILE...
  cargo run --example mr -- worker APP
  cargo run --example mr -- sequential APP FILE...";

/// The job's folder, which is the current directory of the coordinator and the workers.
const FOLDER: &str = "mr-tmp";
/// Path of the socket. The path is relative, because a socket's path may have only 107 bytes.
const SOCKET: &str = "socket";

fn main() -> ExitCode {
    let args: Vec<String> = env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let result = match args.as_slice() {
        ["coordinator", files @ ..] if !files.is_empty() => coordinator(files),
        ["worker", app] => worker(app),
        ["sequential", app, files @ ..] if !files.is_empty() => sequential(app, files),
        _ => Err(USAGE.into()),
    };
    if let Err(error) = result {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn coordinator(files: &[&str]) -> Result<(), Error> {
    let files = absolute_paths(files)?;
    let job = Job {
        files,
        reduces: 10,
        folder: enter_folder()?,
        socket: SOCKET.into(),
        reissue_after: Duration::from_secs(10),
    };
    let solution = submission().map_reduce().ok_or("no MapReduce")?;
    let coordinator = (solution.coordinator)(job)?;
    eprintln!("The coordinator is ready. Start workers in other terminals.");
    while !coordinator.done()? {
        thread::sleep(Duration::from_millis(50));
    }
    eprintln!("The job is done. The output is in {FOLDER}/mr-out-*.");
    Ok(())
}

fn worker(app: &str) -> Result<(), Error> {
    let app = application(app)?;
    let workplace = Workplace {
        folder: enter_folder()?,
        socket: SOCKET.into(),
    };
    if !workplace.socket.exists() {
        return Err(format!("{FOLDER}/{SOCKET} does not exist. Start the coordinator").into());
    }
    let solution = submission().map_reduce().ok_or("no MapReduce")?;
    (solution.worker)(app, workplace)
}

/// Runs the whole job in this process, and prints the output.
fn sequential(app: &str, files: &[&str]) -> Result<(), Error> {
    let app = application(app)?;
    let mut groups = BTreeMap::<String, Vec<String>>::new();
    for file in absolute_paths(files)? {
        let name = file.to_string_lossy();
        let text = fs::read_to_string(&file).map_err(|error| format!("{name}: {error}"))?;
        app.map(&name, &text, &mut |key, value| {
            groups.entry(key.into()).or_default().push(value.into());
        })?;
    }
    for (key, values) in &groups {
        println!("{key} {}", app.reduce(key, &mut Listed::new(values))?);
    }
    Ok(())
}

fn submission() -> contracts::Submission {
    {{ library }}::submission()
}

fn application(name: &str) -> Result<Arc<dyn Application>, Error> {
    match name {
        "wc" => Ok(Arc::new(WordCount)),
        "indexer" => Ok(Arc::new(Indexer)),
        "credit" => Ok(submission().credit_app().ok_or("no `credit` app")?),
        _ => Err(USAGE.into()),
    }
}

fn absolute_paths(files: &[&str]) -> Result<Vec<PathBuf>, Error> {
    let absolute = |file| fs::canonicalize(file).map_err(|error| format!("{file}: {error}"));
    Ok(files.iter().map(absolute).collect::<Result<_, _>>()?)
}

/// Creates the job's folder, makes it the current directory, and returns its absolute path.
fn enter_folder() -> Result<PathBuf, Error> {
    fs::create_dir_all(FOLDER)?;
    env::set_current_dir(FOLDER)?;
    Ok(env::current_dir()?)
}

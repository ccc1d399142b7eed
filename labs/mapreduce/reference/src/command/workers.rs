//! Spawns the worker processes of `mapreduce run`, and replaces workers that die.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};

use contracts::mapreduce::Workplace;
use mapreduce::Progress;

use super::cli::AppArgs;
use super::exit::{CommandError, Result};

/// Limits how many workers may die while no task finishes. The limit is this number times the size
/// of the pool. More deaths indicate a systematic problem, so the job fails.
const MAX_DEATHS_PER_WORKER: usize = 5;

/// A set of worker processes. Dropping the pool kills the processes.
pub(crate) struct WorkerPool<'a> {
    app: AppArgs,
    workplace: &'a Workplace,
    workers: Vec<Worker>,
    /// The job's progress when a worker last died, and the number of workers that have died since
    /// the progress reached that value.
    deaths_at_progress: (Progress, usize),
}

struct Worker {
    process: Child,
    /// Temporary file that receives the standard error of the process.
    stderr_file: File,
}

impl<'a> WorkerPool<'a> {
    /// Spawns `count` worker processes.
    pub(crate) fn start(count: u16, app: AppArgs, workplace: &'a Workplace) -> Result<Self> {
        let mut pool =
            Self { app, workplace, workers: Vec::new(), deaths_at_progress: Default::default() };
        for _ in 0..count {
            let worker = pool.new_worker()?;
            pool.workers.push(worker);
        }
        Ok(pool)
    }

    fn new_worker(&self) -> Result<Worker> {
        self.spawn().map_err(|error| {
            CommandError::failed(format!("cannot start a worker process: {error}"))
        })
    }

    fn spawn(&self) -> io::Result<Worker> {
        let stderr_file = tempfile::tempfile()?;
        let process = Command::new(std::env::current_exe()?)
            .args(["worker", "--app", &self.app.app.name()])
            .args(["--memory", &self.app.memory.to_string(), "--output"])
            .arg(&self.workplace.folder)
            .arg("--socket")
            .arg(&self.workplace.socket)
            // Give the worker its own process group, so that Ctrl-C reaches only the coordinator's
            // process.
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(stderr_file.try_clone()?)
            .spawn()?;
        Ok(Worker { process, stderr_file })
    }

    /// Replaces the workers that have exited. Returns an error if too many workers have exited
    /// while the job made no progress.
    pub(crate) fn replace_dead_workers(&mut self, progress: Progress) -> Result {
        for index in 0..self.workers.len() {
            let wait_result = self.workers[index].process.try_wait();
            let Some(status) =
                wait_result.map_err(|error| CommandError::failed(error.to_string()))?
            else {
                continue;
            };
            if self.deaths_at_progress.0 != progress {
                self.deaths_at_progress = (progress, 0);
            }
            self.deaths_at_progress.1 += 1;
            if self.deaths_at_progress.1 > MAX_DEATHS_PER_WORKER * self.workers.len() {
                return Err(self.workers[index].repeated_deaths_error(status));
            }
            self.workers[index] = self.new_worker()?;
        }
        Ok(())
    }
}

impl Worker {
    /// Returns the error that reports that the workers keep dying. The message contains this
    /// worker's exit `status` and the last line of its standard error.
    fn repeated_deaths_error(&mut self, status: ExitStatus) -> CommandError {
        let mut text = Vec::new();
        let read_result = self
            .stderr_file
            .rewind()
            .and_then(|()| (&self.stderr_file).take(1 << 20).read_to_end(&mut text));
        let text =
            String::from_utf8_lossy(if read_result.is_ok() { &text } else { b"" }).into_owned();
        let last_line = text.lines().rev().map(str::trim).find(|line| !line.is_empty());
        let suffix = last_line.map_or_default(|line| {
            format!(". That worker's last line on standard error was: {line}")
        });
        CommandError::failed(format!(
            "the worker processes keep exiting, and the job makes no progress. The last worker's \
             result was `{status}`{suffix}"
        ))
    }
}

impl Drop for WorkerPool<'_> {
    fn drop(&mut self) {
        // Kill all workers first, and then wait for them. The job has ended, so any unfinished work
        // would be discarded anyway.
        for worker in &mut self.workers {
            let _ = worker.process.kill();
        }
        for worker in &mut self.workers {
            let _ = worker.process.wait();
        }
    }
}

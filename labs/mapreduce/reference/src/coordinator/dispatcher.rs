//! Holds the state of a job, and decides how to answer the calls of workers.

use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use contracts::mapreduce::Job;

use super::Options;
use super::socket::Socket;
use crate::error::{Error, IoContext, Result};
use crate::folder::JobFolder;
use crate::input::InputFile;
use crate::rpc::build;
use crate::rpc::message::{
    Answer, Call, Greeting, Hello, MAGIC, MapTask, PROTOCOL_VERSION, ReduceTask, Report,
};
use crate::tasks::{NextAction, Progress, Task, Tasks};

/// The folder and the socket that a job holds while it runs.
#[derive(Debug)]
pub(crate) struct JobResources {
    pub(crate) folder: JobFolder,
    pub(crate) socket: Socket,
}

/// The job configuration and state that all threads of a coordinator share.
#[derive(Debug)]
pub(crate) struct Dispatcher {
    inputs: Vec<InputFile>,
    reduces: u32,
    reissue_after: Duration,
    options: Options,
    /// Hash of the coordinator's executable. A worker must have the same hash.
    build_id: u64,
    /// Device and inode number of the shared folder. A worker must use the same folder.
    folder_id: (u64, u64),
    /// Name of the job's temporary folder, which is sent to each worker in `Greeting::Welcome`.
    job_folder_name: Vec<u8>,
    state: Mutex<JobState>,
    /// Notified when a task is finished or becomes idle again, and when the job ends.
    state_changed: Condvar,
}

#[derive(Debug)]
struct JobState {
    tasks: Tasks,
    /// The job's folder and socket, or `None` after the job has ended.
    resources: Option<JobResources>,
    /// The outcome of the job, or `None` while the job is running.
    outcome: Option<JobOutcome>,
    /// Name of the application that the workers run. The first worker that sends a non-empty name
    /// sets this field.
    application: Option<String>,
}

/// The outcome of a job that has ended.
#[derive(Debug, PartialEq, Eq)]
enum JobOutcome {
    Done,
    /// The job failed. Contains the error message.
    Failed(String),
}

impl Dispatcher {
    pub(crate) fn new(
        job: &Job,
        options: Options,
        inputs: Vec<InputFile>,
        resources: JobResources,
    ) -> Result<Self> {
        let folder = job.folder.metadata().with_path("read the folder", &job.folder)?;
        let maps = u32::try_from(inputs.len());
        let maps = maps.map_err(|_| {
            Error::Other(
                "too many input files. A job must have fewer than 2^32 input files".to_owned(),
            )
        })?;
        let state = JobState {
            tasks: Tasks::new(maps, job.reduces),
            outcome: None,
            application: None,
            resources: None,
        };
        Ok(Self {
            inputs,
            reduces: job.reduces,
            reissue_after: job.reissue_after,
            options,
            build_id: build::executable_hash()?,
            folder_id: (folder.dev(), folder.ino()),
            job_folder_name: resources.folder.name().as_bytes().to_owned(),
            state: Mutex::new(JobState { resources: Some(resources), ..state }),
            state_changed: Condvar::new(),
        })
    }

    /// Locks and returns the job's state. A poisoned mutex is ignored, because each change to the
    /// state is a single step that a panic cannot leave half done.
    fn lock_state(&self) -> MutexGuard<'_, JobState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the response to a worker's `Hello`, which either accepts or rejects the worker.
    pub(crate) fn greet(&self, hello: &Hello) -> Greeting {
        match self.rejection_reason(hello) {
            Some(reason) => Greeting::Refused(reason),
            None => Greeting::Welcome(self.job_folder_name.clone()),
        }
    }

    /// Returns the reason for rejecting the worker that sent `hello`, or `None` if the worker is
    /// accepted.
    fn rejection_reason(&self, hello: &Hello) -> Option<String> {
        if hello.magic != MAGIC {
            return Some("the connecting program is not a MapReduce worker".to_owned());
        }
        if hello.protocol != PROTOCOL_VERSION || hello.build != self.build_id {
            return Some(
                "the worker and the coordinator are different builds. Start both from the same \
                 executable"
                    .to_owned(),
            );
        }
        if hello.folder != self.folder_id {
            let state = self.lock_state();
            let folder = state
                .resources
                .as_ref()
                .map(|resources| resources.folder.shared_folder().display());
            // If the job has already ended, `folder?` returns `None`, so the worker is accepted.
            // The answer to the worker's first call then reports the end of the job.
            return Some(format!(
                "the worker does not use the coordinator's folder `{}`. Start the worker with that \
                 output folder",
                folder?
            ));
        }
        let job_app = &mut self.lock_state().application;
        let worker_app = &hello.application;
        match job_app {
            Some(job_app) if !worker_app.is_empty() && job_app != worker_app => Some(format!(
                "the worker runs the application `{worker_app}`, but the other workers of this job \
                 run `{job_app}`"
            )),
            None if !worker_app.is_empty() => {
                *job_app = Some(worker_app.clone());
                None
            }
            _ => None,
        }
    }

    /// Records the report in a worker's `call`, and returns the worker's next instruction. Blocks
    /// until a task is available or the job ends.
    pub(crate) fn answer(&self, call: Call) -> Answer {
        let mut state = self.lock_state();
        if let Some(report) = call.report {
            self.record_report(&mut state, report);
        }
        loop {
            match &state.outcome {
                Some(JobOutcome::Done) => return Answer::Done,
                Some(JobOutcome::Failed(_)) => return Answer::Failed,
                None => {}
            }
            let now = Instant::now();
            state =
                match state.tasks.assign_next(now, self.reissue_after, self.options.backup_tasks) {
                    NextAction::Run(task) => return self.task_assignment(task),
                    NextAction::AllDone => return Answer::Done,
                    NextAction::Wait(until) => {
                        let timeout =
                            until.map_or(Duration::MAX, |until| until.duration_since(now));
                        let wait_result = self.state_changed.wait_timeout(state, timeout);
                        wait_result.unwrap_or_else(PoisonError::into_inner).0
                    }
                };
        }
    }

    /// Builds the `Answer` that assigns `task` to a worker.
    fn task_assignment(&self, task: Task) -> Answer {
        match task {
            Task::Map(number) => {
                let input = &self.inputs[number as usize];
                Answer::Map(MapTask {
                    number,
                    name: input.name.clone(),
                    path: input.path.as_os_str().as_bytes().to_owned(),
                    reduces: self.reduces,
                })
            }
            Task::Reduce(number) => {
                Answer::Reduce(ReduceTask { number, maps: self.inputs.len() as u32 })
            }
        }
    }

    /// Updates the state with a worker's report on a task. A report on a task that is already done
    /// is ignored.
    fn record_report(&self, state: &mut JobState, report: Report) {
        if state.outcome.is_some() {
            return;
        }
        match report {
            Report::Finished(task) => {
                if state.tasks.finish(task) {
                    if state.tasks.all_done() {
                        self.end_job(state, JobOutcome::Done);
                    }
                    self.state_changed.notify_all();
                }
            }
            Report::Failed(task, reason) => {
                if state.tasks.is_pending(task) {
                    self.end_job(state, JobOutcome::Failed(reason));
                }
            }
        }
    }

    /// Marks the task in `answer` as idle again, because the answer could not be sent to the
    /// worker.
    pub(crate) fn revoke_assignment(&self, answer: &Answer) {
        let task = match answer {
            Answer::Map(task) => Task::Map(task.number),
            Answer::Reduce(task) => Task::Reduce(task.number),
            Answer::Done | Answer::Failed => return,
        };
        self.lock_state().tasks.unassign(task);
        self.state_changed.notify_all();
    }

    /// Ends the job with the given `outcome`. Cleans up the folder first, so that the cleanup is
    /// complete when another thread sees the outcome.
    fn end_job(&self, state: &mut JobState, mut outcome: JobOutcome) {
        if let Some(JobResources { folder, socket }) = state.resources.take() {
            if outcome == JobOutcome::Done
                && self.options.keep_intermediate
                && let Err(error) = folder.keep_intermediate()
            {
                outcome = JobOutcome::Failed(error.to_string());
            }
            folder.close();
            if outcome != JobOutcome::Done {
                folder.remove_output(self.reduces);
            }
            drop((folder, socket));
        }
        state.outcome = Some(outcome);
        self.state_changed.notify_all();
    }

    /// Makes the job fail with the given `reason`. Does nothing if the job has already ended.
    pub(crate) fn fail(&self, reason: &str) {
        let mut state = self.lock_state();
        if state.outcome.is_none() {
            self.end_job(&mut state, JobOutcome::Failed(reason.to_owned()));
        }
    }

    /// Returns whether the job has ended, either successfully or with a failure.
    pub(crate) fn has_ended(&self) -> bool {
        self.lock_state().outcome.is_some()
    }

    /// Waits until the job has ended, for at most `limit`. Returns `true` if the job is done,
    /// `false` if the job is still running, and an error if the job has failed.
    pub(crate) fn wait(&self, limit: Duration) -> Result<bool> {
        let is_running = |state: &mut JobState| state.outcome.is_none();
        let wait_result =
            self.state_changed.wait_timeout_while(self.lock_state(), limit, is_running);
        match &wait_result.unwrap_or_else(PoisonError::into_inner).0.outcome {
            None => Ok(false),
            Some(JobOutcome::Done) => Ok(true),
            Some(JobOutcome::Failed(reason)) => Err(Error::Other(reason.clone())),
        }
    }

    /// Returns the job's numbers of finished tasks and of all tasks.
    pub(crate) fn progress(&self) -> Progress {
        self.lock_state().tasks.progress()
    }
}

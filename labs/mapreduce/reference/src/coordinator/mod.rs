//! Implements the coordinator, which assigns tasks to workers.
//!
//! One thread accepts connections, and a separate thread answers the calls of each worker. All
//! threads share the [`Dispatcher`], whose state is protected by a single mutex.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`dispatcher`] | holds the state of the job, and decides how to answer workers |
//! | [`serve`] | accepts and serves connections |
//! | [`socket`] | ensures that only one coordinator uses a socket at a time |

pub(crate) mod dispatcher;
mod serve;
mod socket;

use std::sync::Arc;
use std::time::Duration;

use contracts::mapreduce::{self, Job};

use crate::error::{Error, Result};
use crate::folder::{self, JobFolder};
use crate::input;
use crate::tasks::Progress;
use dispatcher::{Dispatcher, JobResources};
use socket::Socket;

/// Additional job options that the contract's [`Job`] does not contain.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options {
    /// Whether to use *backup tasks* (§3.6 of the paper). If set, a worker that would otherwise
    /// wait gets a copy of the longest-running task. The task is done as soon as either worker
    /// finishes it.
    pub backup_tasks: bool,
    /// Whether to keep the intermediate files `mr-X-Y` after the job is done.
    pub keep_intermediate: bool,
}

/// The coordinator of the reference solution.
///
/// Dropping the coordinator before its job has ended makes the job fail.
#[derive(Debug)]
pub struct Coordinator(Arc<Dispatcher>);

impl Coordinator {
    /// Starts a coordinator like [`make`](mapreduce::Coordinator::make), but with additional
    /// options.
    ///
    /// Removes the files that earlier jobs left in the folder: `mr-out-Y`, `mr-X-Y`, and the
    /// temporary files of a coordinator that was killed. Also replaces the stale socket of a killed
    /// coordinator.
    ///
    /// # Errors
    /// Returns an error if the job cannot start. For example, an input file cannot be read, the
    /// folder is not writable, another job is running in the folder, or another coordinator is
    /// listening at the socket.
    pub fn with(job: Job, options: Options) -> Result<Self, Error> {
        if job.reduces == 0 {
            return Err(Error::Other("a job needs at least 1 reduce task".to_owned()));
        }
        let inputs = input::validate_all(&job.files)?;
        folder::check_readable(&job.folder)?;
        // Claim the socket before changing the folder. If another job uses the socket, this
        // coordinator then fails without touching that job's files.
        let (socket, listener) = Socket::claim(&job.socket)?;
        let folder = JobFolder::open(&job.folder, &job.files)?;
        let dispatcher = Dispatcher::new(&job, options, inputs, JobResources { folder, socket })?;
        let dispatcher = Arc::new(dispatcher);
        serve::spawn_accept_loop(Arc::clone(&dispatcher), listener);
        Ok(Self(dispatcher))
    }

    /// Waits until the job has ended, for at most `limit`. Returns `true` if the job is done, and
    /// `false` if the job is still running.
    ///
    /// # Errors
    /// Returns an error if the job has failed.
    pub fn wait(&self, limit: Duration) -> Result<bool, Error> {
        self.0.wait(limit)
    }

    /// Returns how many tasks the job has, and how many of them are finished.
    pub fn progress(&self) -> Progress {
        self.0.progress()
    }

    /// Makes the job fail with the given `reason`. Does nothing if the job has already ended.
    pub fn fail(&self, reason: &str) {
        self.0.fail(reason);
    }
}

impl mapreduce::Coordinator for Coordinator {
    fn make(job: Job) -> Result<Self, mapreduce::Error> {
        Ok(Self::with(job, Options::default())?)
    }

    fn done(&self) -> Result<bool, mapreduce::Error> {
        Ok(self.wait(Duration::ZERO)?)
    }
}

impl Drop for Coordinator {
    fn drop(&mut self) {
        self.fail("the coordinator stopped before the job was finished");
    }
}

//! Implements the coordinator, the process that assigns tasks to workers (§3.1).

use contracts::mapreduce::{self, Error, Job};

/// The state of the coordinator. Add the fields that you need, for example the state of each task
/// and the time at which the task was assigned.
pub struct Coordinator {}

impl mapreduce::Coordinator for Coordinator {
    /// Creates the socket and starts serving requests on background threads. Workers must be able
    /// to connect as soon as this function returns.
    ///
    /// Each input file is one map task, and there are `job.reduces` reduce tasks.
    ///
    /// Return an error if an input cannot be read or is a folder, if `job.folder` is not writable,
    /// or if another coordinator listens on the socket. The error message must include the path of
    /// the file or socket. If the socket exists but no process answers on it, its coordinator has
    /// exited, and you may replace the socket.
    ///
    /// If a task is not finished within `job.reissue_after` of being assigned, give it to the next
    /// worker that asks (§3.3). The coordinator cannot distinguish a crashed worker from a slow
    /// worker.
    fn make(job: Job) -> Result<Self, Error> {
        todo!("listen at the socket and hand out tasks")
    }

    /// Returns whether every reduce task has finished, which means that the output is complete.
    ///
    /// Return an error if the job cannot be finished. For example, if a worker reports that the
    /// application rejected an input, any other worker would fail on that input too.
    fn done(&self) -> Result<bool, Error> {
        todo!("say whether the job is done")
    }
}

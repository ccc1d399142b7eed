//! Defines the messages between worker and coordinator. Each connection carries one request and one
//! response.

use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A request from a worker to the coordinator.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Question {
    /// The worker is idle and requests a task.
    Ask,
    /// The worker has finished this task.
    Finished(Task),
    /// The worker's task failed. Contains the error message.
    Failed(String),
}

/// The coordinator's response to a worker's request.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// The worker must run this task.
    Do(Task),
    /// The coordinator assigns no task for now. This response also acknowledges a finished task.
    Wait,
    /// The job is done or has failed, so the worker must exit.
    Over,
}

/// A map task or a reduce task, with the data that a worker needs to run the task.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Task {
    /// The map task for the input file with index `number`.
    Map { number: usize, file: PathBuf, reduces: u32 },
    /// The reduce task with index `number`. `maps` is the number of map tasks whose output must be
    /// read.
    Reduce { number: usize, maps: usize },
}

/// Sends `request` to the coordinator at `socket`, and returns the response.
pub(crate) fn call_coordinator(socket: &Path, request: &Question) -> io::Result<Answer> {
    let mut stream = UnixStream::connect(socket)?;
    send(&mut stream, request)?;
    stream.shutdown(Shutdown::Write)?;
    receive(&mut stream)
}

pub(crate) fn send(stream: &mut UnixStream, message: &impl Serialize) -> io::Result<()> {
    let bytes = postcard::to_vec(message).map_err(io::Error::other)?;
    stream.write_all(&bytes)
}

pub(crate) fn receive<T: DeserializeOwned>(stream: &mut UnixStream) -> io::Result<T> {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(io::Error::other)
}

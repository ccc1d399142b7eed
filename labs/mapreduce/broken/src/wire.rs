//! Messages between worker and coordinator: one question and one answer on a connection.

use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A worker's question.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Question {
    /// It has nothing to do.
    Ask,
    /// It has finished this task.
    Finished(Task),
    /// It cannot do its task, for this reason.
    Failed(String),
}

/// The coordinator's answer.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// Do this.
    Do(Task),
    /// There is nothing to do at the moment.
    Wait,
    /// There is nothing to do any more.
    Over,
}

/// A task.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Task {
    /// Of the file with this number.
    Map { number: usize, file: PathBuf, reduces: u32 },
    /// Of this number, over the output of so many maps.
    Reduce { number: usize, maps: usize },
}

/// Asks the coordinator at `socket`.
pub(crate) fn ask(socket: &Path, question: &Question) -> io::Result<Answer> {
    let mut stream = UnixStream::connect(socket)?;
    send(&mut stream, question)?;
    stream.shutdown(Shutdown::Write)?;
    receive(&mut stream)
}

pub(crate) fn send(stream: &mut UnixStream, what: &impl Serialize) -> io::Result<()> {
    let bytes = postcard::to_stdvec(what).map_err(io::Error::other)?;
    stream.write_all(&bytes)
}

pub(crate) fn receive<T: DeserializeOwned>(stream: &mut UnixStream) -> io::Result<T> {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(io::Error::other)
}

//! The socket, the thread behind it, the contract.

use std::fs::{self, File};
use std::io;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use contracts::mapreduce::{Coordinator, Error, Job, output_file};

use crate::rules::rules;
use crate::tasks::Tasks;
use crate::wire::{self, Answer, Question};

/// How long a worker may take to say what it wants.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A coordinator.
pub(crate) struct Plain {
    tasks: Arc<Mutex<Tasks>>,
}

impl Coordinator for Plain {
    fn make(job: Job) -> Result<Self, Error> {
        let inputs = if rules().checks_inputs { job.files.as_slice() } else { &[] };
        inputs.iter().try_for_each(|file| readable(file).map_err(|error| named(file, error)))?;
        prepare(&job).map_err(|error| named(&job.folder, error))?;
        let listener = listen(&job.socket).map_err(|error| named(&job.socket, error))?;
        let tasks = Arc::new(Mutex::new(Tasks::new(&job)));
        let shared = Arc::clone(&tasks);
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                // A worker that says nothing sensible gets no answer.
                let _ = answer(stream, &shared);
            }
        });
        Ok(Self { tasks })
    }

    fn done(&self) -> Result<bool, Error> {
        let tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        match &tasks.failed {
            Some(why) => Err(why.clone().into()),
            None => Ok(tasks.is_over()),
        }
    }
}

fn named(path: &Path, error: io::Error) -> Error {
    format!("{}: {error}", path.display()).into()
}

fn readable(file: &Path) -> io::Result<()> {
    if File::open(file)?.metadata()?.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    Ok(())
}

/// Shows that the folder can be written, and takes away what an earlier job left in it.
fn prepare(job: &Job) -> io::Result<()> {
    let probe = job.folder.join(".writable");
    fs::write(&probe, "")?;
    fs::remove_file(probe)?;
    for reduce in 0..job.reduces {
        match fs::remove_file(job.folder.join(output_file(reduce))) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

fn listen(socket: &Path) -> io::Result<UnixListener> {
    if !(rules().takes_socket)(UnixStream::connect(socket).is_ok()) {
        return Err(io::Error::other("another coordinator listens there"));
    }
    match fs::remove_file(socket) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => UnixListener::bind(socket),
    }
}

fn answer(mut stream: UnixStream, tasks: &Mutex<Tasks>) -> io::Result<()> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    let question = wire::receive(&mut stream)?;
    let mut tasks = tasks.lock().unwrap_or_else(PoisonError::into_inner);
    let answer = match question {
        Question::Ask => tasks.next(),
        Question::Finished(task) => {
            tasks.finish(&task);
            Answer::Wait
        }
        Question::Failed(why) => {
            tasks.failed = Some(why);
            Answer::Over
        }
    };
    wire::send(&mut stream, &answer)
}

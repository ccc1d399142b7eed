//! Provides the thread that starts long-lived processes, such as workers and fork servers.
//!
//! The kernel kills such a process when the thread that started it exits. This thread never exits.

use std::io;
use std::sync::mpsc::{self, Sender};
use std::sync::{Mutex, PoisonError};
use std::thread;

type Job = Box<dyn FnOnce() + Send>;

static JOBS: Mutex<Option<Sender<Job>>> = Mutex::new(None);

/// Calls `start` on the parent thread, and returns its result. Fails if the thread cannot be
/// created.
pub(crate) fn call<T: Send + 'static>(start: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let (result_sender, result) = mpsc::channel();
    // If the thread has panicked, the job is dropped, and `recv` fails.
    let _ = job_sender()?.send(Box::new(move || drop(result_sender.send(start()))));
    result.recv().map_err(io::Error::other)
}

fn job_sender() -> io::Result<Sender<Job>> {
    let mut jobs = JOBS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(sender) = &*jobs {
        return Ok(sender.clone());
    }
    let (sender, receiver) = mpsc::channel::<Job>();
    thread::Builder::new()
        .name("parent".into())
        .spawn(|| receiver.into_iter().for_each(|job| job()))?;
    Ok(jobs.insert(sender).clone())
}

//! Accepts connections from workers, and serves each connection on a separate thread.

use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use super::dispatcher::Dispatcher;
use crate::rpc::frame::{self, FrameError};
use crate::rpc::message::{Answer, Call, Greeting, HANDSHAKE_TIMEOUT};

/// Spawns a thread that accepts connections until the job has ended.
pub(super) fn spawn_accept_loop(dispatcher: Arc<Dispatcher>, listener: UnixListener) {
    thread::spawn(move || {
        loop {
            match listener.accept() {
                Ok((connection, _)) => {
                    let dispatcher = Arc::clone(&dispatcher);
                    thread::spawn(move || serve_worker(&dispatcher, &connection));
                }
                Err(_) if dispatcher.has_ended() => return,
                // Retry after a short pause, because the error may be temporary. For example, "too
                // many open files" ends when workers disconnect.
                Err(error) => {
                    tracing::warn!("cannot accept a connection from a worker: {error}");
                    thread::sleep(Duration::from_millis(50));
                }
            }
        }
    });
}

/// Answers the calls of one worker until the worker disconnects or the job ends.
fn serve_worker(dispatcher: &Dispatcher, worker: &UnixStream) {
    match handshake(dispatcher, worker) {
        Ok(Greeting::Welcome(_)) => {}
        Ok(Greeting::Refused(reason)) => {
            return tracing::warn!("refused a worker's connection: {reason}");
        }
        Err(error) => {
            return tracing::warn!("the handshake with a connecting worker failed: {error}");
        }
    }
    while let Ok(call) = frame::receive::<Call>(worker) {
        let answer = dispatcher.answer(call);
        if frame::send(worker, &answer).is_err() {
            return dispatcher.revoke_assignment(&answer);
        }
        if matches!(answer, Answer::Done | Answer::Failed) {
            return;
        }
    }
}

fn handshake(dispatcher: &Dispatcher, worker: &UnixStream) -> Result<Greeting, FrameError> {
    // The write timeout stays in effect after the handshake. A worker that does not read its answer
    // in time is considered lost.
    worker.set_write_timeout(Some(HANDSHAKE_TIMEOUT))?;
    worker.set_read_timeout(Some(HANDSHAKE_TIMEOUT))?;
    let greeting = match frame::receive(worker) {
        Ok(hello) => dispatcher.greet(&hello),
        Err(FrameError::NotAMessage) => {
            Greeting::Refused("the connecting program is not a MapReduce worker".to_owned())
        }
        Err(error) => return Err(error),
    };
    frame::send(worker, &greeting)?;
    worker.set_read_timeout(None)?;
    Ok(greeting)
}

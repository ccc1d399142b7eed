//! Listens for status requests. A user requests the status by pressing a key in the terminal, or by
//! sending the signal `SIGUSR1`.

use std::io::{self, Read};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::thread::{self, JoinHandle};

use rustix::event::{PollFd, PollFlags, poll};
use signal_hook::SigId;
use signal_hook::consts::SIGUSR1;
use signal_hook::low_level::{pipe, unregister};

use crate::terminal::keys::Keys;

/// A background thread that handles status requests until this value is dropped.
#[derive(Debug)]
pub(super) struct StatusListener {
    signal: Option<SigId>,
    /// Closing this socket makes the listener thread exit.
    stop_sender: Option<UnixStream>,
    thread: Option<JoinHandle<()>>,
    has_keys: bool,
}

impl StatusListener {
    /// Spawns a thread that calls `on_request` for each status request. If key presses cannot be
    /// read, the thread reacts only to `SIGUSR1`.
    pub(super) fn spawn(
        wants_keys: bool,
        on_request: impl Fn() + Send + 'static,
    ) -> io::Result<Self> {
        let (stop_sender, stop_receiver) = UnixStream::pair()?;
        let (signal_pipe, write_end) = UnixStream::pair()?;
        let signal = pipe::register(SIGUSR1, OwnedFd::from(write_end))?;
        let keys = if wants_keys { Keys::take() } else { None };
        let has_keys = keys.is_some();
        let thread = thread::spawn(move || listen(keys, signal_pipe, stop_receiver, on_request));
        Ok(Self {
            signal: Some(signal),
            stop_sender: Some(stop_sender),
            thread: Some(thread),
            has_keys,
        })
    }

    /// Returns whether the listener reacts to key presses.
    pub(super) fn has_keys(&self) -> bool {
        self.has_keys
    }
}

impl Drop for StatusListener {
    fn drop(&mut self) {
        if let Some(signal) = self.signal.take() {
            unregister(signal);
        }
        drop(self.stop_sender.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// The byte that Ctrl-D sends.
const END_OF_INPUT: u8 = 4;

/// Calls `on_request` for each key press or signal, until the other end of `stop_receiver` is
/// closed.
fn listen(
    keys: Option<Keys>,
    mut signal_pipe: UnixStream,
    stop_receiver: UnixStream,
    on_request: impl Fn(),
) {
    let stdin = io::stdin();
    let mut keys = keys;
    loop {
        let mut poll_fds = vec![
            PollFd::new(&stop_receiver, PollFlags::IN),
            PollFd::new(&signal_pipe, PollFlags::IN),
        ];
        if keys.is_some() {
            poll_fds.push(PollFd::from_borrowed_fd(stdin.as_fd(), PollFlags::IN));
        }
        match poll(&mut poll_fds, None) {
            Err(rustix::io::Errno::INTR) => continue,
            Err(_) => return,
            Ok(_) => {}
        }
        let events: Vec<PollFlags> = poll_fds.iter().map(PollFd::revents).collect();
        if !events[0].is_empty() {
            return;
        }
        let mut bytes = [0; 64];
        if !events[1].is_empty() && !matches!(signal_pipe.read(&mut bytes), Ok(1..)) {
            return;
        }
        if let Some(&stdin_flags) = events.get(2).filter(|flags| !flags.is_empty()) {
            match rustix::io::read(stdin.as_fd(), &mut bytes) {
                // Ignore this byte. Programs that provide a pseudo-terminal, such as `script`, send
                // it when their input ends.
                Ok(1) if matches!(bytes[0], 0 | END_OF_INPUT) => continue,
                Ok(1..) => {}
                // Nothing was read, because Ctrl-C discarded the pending input.
                Ok(_) if !stdin_flags.intersects(PollFlags::HUP | PollFlags::ERR) => continue,
                // The terminal is gone, so listen only for signals from here on.
                _ => {
                    keys = None;
                    continue;
                }
            }
        }
        on_request();
    }
}

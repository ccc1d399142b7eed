//! Somebody asks what is going on: by a key on the terminal, or by the signal USR1 from anywhere.

use std::io::{self, Read};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::thread::{self, JoinHandle};

use rustix::event::{PollFd, PollFlags, poll};
use signal_hook::SigId;
use signal_hook::consts::SIGUSR1;
use signal_hook::low_level::{pipe, unregister};

use crate::terminal::keys::Keys;

/// Answers until it is dropped.
#[derive(Debug)]
pub(super) struct StatusListener {
    signal: Option<SigId>,
    /// Closing it ends the thread.
    open: Option<UnixStream>,
    thread: Option<JoinHandle<()>>,
    has_keys: bool,
}

impl StatusListener {
    /// Begins to call `answer` whenever somebody asks. Where keys cannot be had, only the signal
    /// counts.
    pub(super) fn begin(wants_keys: bool, answer: impl Fn() + Send + 'static) -> io::Result<Self> {
        let (open, closed) = UnixStream::pair()?;
        let (signalled, write_end) = UnixStream::pair()?;
        let signal = pipe::register(SIGUSR1, OwnedFd::from(write_end))?;
        let keys = if wants_keys { Keys::take() } else { None };
        let has_keys = keys.is_some();
        let thread = thread::spawn(move || listen(keys, signalled, closed, answer));
        Ok(Self { signal: Some(signal), open: Some(open), thread: Some(thread), has_keys })
    }

    /// Whether a key is a question.
    pub(super) fn has_keys(&self) -> bool {
        self.has_keys
    }
}

impl Drop for StatusListener {
    fn drop(&mut self) {
        if let Some(signal) = self.signal.take() {
            unregister(signal);
        }
        drop(self.open.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// The byte of Ctrl-D.
const END_OF_INPUT: u8 = 4;

/// Waits for questions until `closed` is.
fn listen(keys: Option<Keys>, mut signalled: UnixStream, closed: UnixStream, answer: impl Fn()) {
    let stdin = io::stdin();
    let mut keys = keys;
    loop {
        let mut waits =
            vec![PollFd::new(&closed, PollFlags::IN), PollFd::new(&signalled, PollFlags::IN)];
        if keys.is_some() {
            waits.push(PollFd::from_borrowed_fd(stdin.as_fd(), PollFlags::IN));
        }
        match poll(&mut waits, None) {
            Err(rustix::io::Errno::INTR) => continue,
            Err(_) => return,
            Ok(_) => {}
        }
        let came: Vec<PollFlags> = waits.iter().map(PollFd::revents).collect();
        if !came[0].is_empty() {
            return;
        }
        let mut bytes = [0; 64];
        if !came[1].is_empty() && !matches!(signalled.read(&mut bytes), Ok(1..)) {
            return;
        }
        if let Some(&key) = came.get(2).filter(|came| !came.is_empty()) {
            match rustix::io::read(stdin.as_fd(), &mut bytes) {
                // Programs that lend a terminal, such as `script`, send the end of their input.
                Ok(1) if matches!(bytes[0], 0 | END_OF_INPUT) => continue,
                Ok(1..) => {}
                // Ctrl-C has taken it back.
                Ok(_) if !key.intersects(PollFlags::HUP | PollFlags::ERR) => continue,
                // The terminal is gone; signals still count.
                _ => {
                    keys = None;
                    continue;
                }
            }
        }
        answer();
    }
}

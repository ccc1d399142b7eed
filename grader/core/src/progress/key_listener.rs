//! Listens for key presses in the terminal.

use std::io;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::thread::{self, JoinHandle};

use rustix::event::{PollFd, PollFlags, poll};

use crate::terminal::keys::Keys;

/// A background thread that handles key presses until this value is dropped.
#[derive(Debug)]
pub(super) struct KeyListener {
    /// Closing this socket makes the listener thread exit.
    stop_sender: Option<UnixStream>,
    thread: Option<JoinHandle<()>>,
}

impl KeyListener {
    /// Spawns a thread that calls `on_key` for each key press. Returns `None` if key presses cannot
    /// be read.
    pub(super) fn spawn(on_key: fn()) -> Option<Self> {
        let (stop_sender, stop_receiver) = UnixStream::pair().ok()?;
        let keys = Keys::take()?;
        let thread = thread::Builder::new().spawn(move || listen(keys, stop_receiver, on_key));
        Some(Self { stop_sender: Some(stop_sender), thread: Some(thread.ok()?) })
    }
}

impl Drop for KeyListener {
    fn drop(&mut self) {
        drop(self.stop_sender.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// The byte that Ctrl-D sends.
const END_OF_INPUT: u8 = 4;

/// Calls `on_key` for each key press, until the other end of `stop_receiver` is closed or the
/// terminal is gone.
fn listen(_keys: Keys, stop_receiver: UnixStream, on_key: fn()) {
    let stdin = io::stdin();
    loop {
        let mut poll_fds =
            [PollFd::new(&stop_receiver, PollFlags::IN), PollFd::new(&stdin, PollFlags::IN)];
        match poll(&mut poll_fds, None) {
            Err(rustix::io::Errno::INTR) => continue,
            Err(_) => return,
            Ok(_) => {}
        }
        let [stop_flags, stdin_flags] = poll_fds.map(|poll_fd| poll_fd.revents());
        if !stop_flags.is_empty() {
            return;
        }
        let mut bytes = [0; 64];
        match rustix::io::read(stdin.as_fd(), &mut bytes) {
            // Ignore this byte. Programs that provide a pseudo-terminal, such as `script`, send it
            // when their input ends.
            Ok(1) if matches!(bytes[0], 0 | END_OF_INPUT) => {}
            Ok(1..) => on_key(),
            // Nothing was read, because Ctrl-C discarded the pending input.
            Ok(_) if !stdin_flags.intersects(PollFlags::HUP | PollFlags::ERR) => {}
            _ => return,
        }
    }
}

//! Listens for key presses in the terminal.

use std::io;
use std::os::unix::net::UnixStream;
use std::thread::{self, JoinHandle};
use std::time::Duration;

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

/// Time that a background job waits for another program to read the pending input.
const BACKGROUND_PAUSE: Duration = Duration::from_millis(100);

/// Calls `on_key` for each key press, until the other end of `stop_receiver` is closed or the
/// terminal is gone.
fn listen(keys: Keys, stop_receiver: UnixStream, on_key: fn()) {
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
        if stdin_flags.intersects(PollFlags::HUP | PollFlags::ERR | PollFlags::NVAL) {
            return;
        }
        match keys.read().as_deref() {
            // Nothing is read if Ctrl-C has discarded the pending input. Programs that provide a
            // pseudo-terminal, such as `script`, send one of these bytes when their input ends.
            Some([] | [0 | END_OF_INPUT]) => {}
            Some(_) => on_key(),
            None => thread::sleep(BACKGROUND_PAUSE),
        }
    }
}

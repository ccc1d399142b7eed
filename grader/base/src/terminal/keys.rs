//! Turns off terminal echo and line buffering while a command runs, so that key presses are not
//! shown and can be read one at a time. Ctrl-C still works.

use std::io;
use std::os::fd::AsFd;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::process::getpgrp;
use rustix::termios::{
    LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcgetpgrp, tcsetattr,
};

/// Global state of the terminal's input mode. The changed mode lasts from the first `Keys::take`
/// until the command ends, so that keys typed between two steps are not echoed either.
static KEYBOARD: Mutex<Keyboard> = Mutex::new(Keyboard { original: None, is_taken: false });

struct Keyboard {
    /// The original terminal settings, or `None` if they are not currently changed.
    original: Option<Termios>,
    /// Whether a `Keys` guard currently exists in this process.
    is_taken: bool,
}

fn lock_keyboard() -> MutexGuard<'static, Keyboard> {
    KEYBOARD.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A guard that gives its owner exclusive use of the keyboard input, with terminal echo turned off.
#[derive(Debug)]
pub struct Keys(());

impl Keys {
    /// Acquires the keyboard, and turns off echo and line buffering.
    ///
    /// Returns `None` if another `Keys` guard exists or standard input is not a terminal. Also
    /// returns `None` if this process runs in the background, because changing the terminal
    /// settings would suspend it.
    pub fn take() -> Option<Self> {
        let mut keyboard = lock_keyboard();
        if keyboard.is_taken {
            return None;
        }
        if keyboard.original.is_none() {
            let original = tcgetattr(io::stdin()).ok().filter(|_| is_in_foreground(io::stdin()))?;
            enter_key_mode(original.clone()).ok()?;
            keyboard.original = Some(original);
        }
        keyboard.is_taken = true;
        Some(Self(()))
    }

    /// Returns the bytes that the user has typed since the last call, without waiting.
    ///
    /// Returns `None` if the terminal is gone. Also returns `None` while this process runs in the
    /// background, because reading would suspend it.
    pub fn read(&self) -> Option<Vec<u8>> {
        // Hold the lock, so that the mode is never changed after `restore_terminal`.
        let keyboard = lock_keyboard();
        if keyboard.original.is_none() || !is_in_foreground(io::stdin()) {
            return None;
        }
        // After Ctrl-Z and `fg`, the terminal has the shell's settings.
        let settings = tcgetattr(io::stdin()).ok()?;
        if settings.local_modes.contains(LocalModes::ICANON) {
            enter_key_mode(settings).ok()?;
        }
        let mut bytes = [0; 64];
        let length = rustix::io::read(io::stdin(), &mut bytes).ok()?;
        Some(bytes[..length].to_vec())
    }
}

/// Returns whether `stream` is the terminal of this process, and the process is not a background
/// job.
pub fn is_in_foreground(stream: impl AsFd) -> bool {
    tcgetpgrp(stream).is_ok_and(|group| group == getpgrp())
}

/// Applies `settings` to the terminal, but with echo and line buffering turned off.
fn enter_key_mode(mut settings: Termios) -> rustix::io::Result<()> {
    settings.local_modes.remove(LocalModes::ECHO | LocalModes::ECHOCTL | LocalModes::ICANON);
    // Make reads non-blocking. Ctrl-C discards unread input, so a read could otherwise block even
    // though input was just reported as available.
    settings.special_codes[SpecialCodeIndex::VMIN] = 0;
    settings.special_codes[SpecialCodeIndex::VTIME] = 0;
    tcsetattr(io::stdin(), OptionalActions::Now, &settings)
}

impl Drop for Keys {
    fn drop(&mut self) {
        lock_keyboard().is_taken = false;
    }
}

/// Restores the original terminal settings if they were changed. Call this function when the
/// command ends.
pub fn restore_terminal() {
    // In the background, the shell has already applied its own settings. Changing them would
    // suspend this process.
    if let Some(original) = lock_keyboard().original.take()
        && is_in_foreground(io::stdin())
    {
        // Discard pending input, because it was not meant for the shell. Ignore errors, because a
        // closed terminal does not need to be restored.
        let _ = tcsetattr(io::stdin(), OptionalActions::Flush, &original);
    }
}

//! Turns off terminal echo and line buffering while a command runs, so that key presses are not
//! shown and can be read one at a time. Ctrl-C still works.

use std::io;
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
        if keyboard.original.is_some() {
            keyboard.is_taken = true;
            return Some(Self(()));
        }
        let original = tcgetattr(io::stdin()).ok()?;
        if tcgetpgrp(io::stdin()).ok()? != getpgrp() {
            return None;
        }
        let mut settings = original.clone();
        settings.local_modes.remove(LocalModes::ECHO | LocalModes::ECHOCTL | LocalModes::ICANON);
        // Make reads non-blocking. Ctrl-C discards unread input, so a read could otherwise block
        // even though input was just reported as available.
        settings.special_codes[SpecialCodeIndex::VMIN] = 0;
        settings.special_codes[SpecialCodeIndex::VTIME] = 0;
        tcsetattr(io::stdin(), OptionalActions::Now, &settings).ok()?;
        *keyboard = Keyboard { original: Some(original), is_taken: true };
        Some(Self(()))
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        lock_keyboard().is_taken = false;
    }
}

/// Restores the original terminal settings if they were changed. Call this function when the
/// command ends.
pub fn restore_terminal() {
    if let Some(original) = lock_keyboard().original.take() {
        // Discard pending input, because it was not meant for the shell. Ignore errors, because a
        // closed terminal does not need to be restored.
        let _ = tcsetattr(io::stdin(), OptionalActions::Flush, &original);
    }
}

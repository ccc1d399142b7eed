//! The terminal's keyboard while something runs: what is typed is not shown and comes key by key.
//! Ctrl-C works as ever.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::process::getpgrp;
use rustix::termios::{
    LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcgetpgrp, tcsetattr,
};

/// The keyboard, from the first who takes it to the end of the command: what is typed between two
/// steps is not shown, either.
static KEYBOARD: Mutex<Keyboard> = Mutex::new(Keyboard { before: None, is_taken: false });

struct Keyboard {
    /// Settings that the terminal had before.
    before: Option<Termios>,
    /// Whether somebody in this process has it now.
    is_taken: bool,
}

fn keyboard() -> MutexGuard<'static, Keyboard> {
    KEYBOARD.lock().unwrap_or_else(PoisonError::into_inner)
}

/// While it lives, keys are ours.
#[derive(Debug)]
pub struct Keys(());

impl Keys {
    /// Takes them, where there is a terminal and it is ours: a process in the background that
    /// changed it would be stopped. `None` while somebody else in this process has them.
    pub fn take() -> Option<Self> {
        let mut keyboard = keyboard();
        if keyboard.is_taken {
            return None;
        }
        if keyboard.before.is_some() {
            keyboard.is_taken = true;
            return Some(Self(()));
        }
        let before = tcgetattr(io::stdin()).ok()?;
        if tcgetpgrp(io::stdin()).ok()? != getpgrp() {
            return None;
        }
        let mut ours = before.clone();
        ours.local_modes.remove(LocalModes::ECHO | LocalModes::ECHOCTL | LocalModes::ICANON);
        // Ctrl-C throws away what was typed and not yet read. Whoever was told of it must not wait
        // for it.
        ours.special_codes[SpecialCodeIndex::VMIN] = 0;
        ours.special_codes[SpecialCodeIndex::VTIME] = 0;
        tcsetattr(io::stdin(), OptionalActions::Now, &ours).ok()?;
        *keyboard = Keyboard { before: Some(before), is_taken: true };
        Some(Self(()))
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        keyboard().is_taken = false;
    }
}

/// Makes the terminal as it was, if it is not: at the end of the command.
pub fn give_back() {
    if let Some(before) = keyboard().before.take() {
        // A terminal that is gone needs nothing. What was typed meanwhile was not meant for the
        // shell.
        let _ = tcsetattr(io::stdin(), OptionalActions::Flush, &before);
    }
}

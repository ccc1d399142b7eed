//! Waits for the file changes, keys and signals that start a new round or end `grader watch`.

use std::time::Duration;

use super::files::WatchedFiles;
use crate::signals::Interrupt;
use crate::terminal::{self, keys::Keys};

/// Interval at which the keyboard and a running round are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// An event that ends the current round, or the wait for the next round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trigger {
    FileChanged,
    Rerun,
    RunAll,
    Quit,
    /// A termination signal with this number has arrived.
    Signal(i32),
}

impl Trigger {
    /// Returns the trigger for the typed `keys`. Quitting takes precedence over the other keys.
    fn from_keys(keys: &[u8]) -> Option<Self> {
        let is_typed = |choices: &[u8]| keys.iter().any(|key| choices.contains(key));
        match () {
            () if is_typed(b"q") => Some(Self::Quit),
            () if is_typed(b"a") => Some(Self::RunAll),
            () if is_typed(b"r\r\n") => Some(Self::Rerun),
            () => None,
        }
    }
}

/// The sources of triggers.
pub(super) struct Triggers {
    pub(super) files: WatchedFiles,
    interrupt: Interrupt,
    keys: Option<Keys>,
}

impl Triggers {
    pub(super) fn new(files: WatchedFiles, interrupt: Interrupt) -> Self {
        Self { files, interrupt, keys: Keys::take() }
    }

    /// Waits for a short time, and returns the trigger that has occurred, if any.
    pub(super) fn poll(&mut self) -> Option<Trigger> {
        let _ = self.interrupt.receiver().recv_timeout(POLL_INTERVAL);
        if let Some(signal) = self.interrupt.signal() {
            return Some(Trigger::Signal(signal));
        }
        // A background job gets the keyboard when the user moves it to the foreground.
        self.keys = self.keys.take().or_else(Keys::take);
        let typed = self.keys.as_ref().and_then(Keys::read).unwrap_or_default();
        if let Some(trigger) = Trigger::from_keys(&typed) {
            // The new round tests the current files, so a recent save must not restart it.
            self.files.accept_changes();
            return Some(trigger);
        }
        self.files.poll().then_some(Trigger::FileChanged)
    }

    /// Tells the user how to continue, and waits for the next trigger.
    pub(super) fn wait(&mut self) -> Trigger {
        if let Some(signal) = self.interrupt.signal() {
            return Trigger::Signal(signal);
        }
        terminal::tell(if self.keys.is_some() {
            "waiting for a file to change. Enter or r: rerun, a: run all tests, q: quit\n"
        } else {
            "waiting for a file to change. Press Ctrl-C to quit\n"
        });
        loop {
            if let Some(trigger) = self.poll() {
                return trigger;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watch_prefers_the_quit_key_and_ignores_unknown_keys() {
        assert_eq!(Trigger::from_keys(b"rqa"), Some(Trigger::Quit));
        assert_eq!(Trigger::from_keys(b"x\x04\x1b[A"), None);
    }
}

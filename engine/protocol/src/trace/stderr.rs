//! Defines the error messages that the runtime prints to standard error. The code that prints them
//! and the code that parses them share these definitions.

use std::fmt;

/// The prefix of every line that the runtime prints.
pub const PREFIX: &str = "labrt: ";

/// The prefix of each stack frame that follows the line about a [`Panic`].
pub const FRAME_PREFIX: &str = "labrt:   in ";

/// The prefix of the line that reports a stack overflow. The rest of the line identifies the
/// thread.
pub const OVERFLOW: &str = "labrt: stack overflow: ";

/// Advice on the likely causes of a stack overflow.
pub const OVERFLOW_ADVICE: &str = "look for endless recursion or very large local variables";

/// Exit code of a process in which a thread's stack overflowed.
pub const EXIT_STACK_OVERFLOW: i32 = 70;

/// A panic, as reported on standard error. It is formatted like a panic of the standard library,
/// but with the runtime's prefix and with the message on the same line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panic {
    /// The label of the thread that panicked, such as `server 2/ticker`.
    pub thread: String,
    /// The source location of the panic, such as `src/server.rs:120:9`.
    pub location: String,
    /// The panic message. `Panic::read` keeps only the first line of the message.
    pub message: String,
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { thread, location, message } = self;
        write!(f, "{PREFIX}thread '{thread}' panicked at {location}: {message}")
    }
}

impl Panic {
    /// Parses a panic from the start of `lines`. Accepts both the runtime's one-line format and the
    /// standard library's format, which has the message on a second line. Returns `None` if the
    /// first line does not report a panic.
    pub fn read(lines: &[&str]) -> Option<Self> {
        let (_, rest) = lines.first()?.split_once("thread '")?;
        let (thread, rest) = rest.split_once('\'')?;
        let (_, rest) = rest.split_once("panicked at ")?;
        let (location, message) = match rest.split_once(": ") {
            Some((location, message)) => (location, message),
            None => {
                (rest.trim_end().trim_end_matches(':'), lines.get(1).copied().unwrap_or_default())
            }
        };
        Some(Self {
            thread: thread.to_owned(),
            location: location.to_owned(),
            message: message.trim().to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panic_message_round_trips_through_text() {
        let panic = Panic {
            thread: "server 2/ticker".into(),
            location: "src/server.rs:120:9".into(),
            message: "no: log".into(),
        };
        assert_eq!(Panic::read(&[&panic.to_string()]), Some(panic));
        assert!(OVERFLOW.starts_with(PREFIX));
    }

    #[test]
    fn parser_accepts_the_std_panic_format() {
        let lines = ["thread 'main' (77) panicked at src/y.rs:3:4:", "boom", "note: run with"];
        let panic = Panic::read(&lines).expect("a panic");
        assert_eq!((&*panic.location, &*panic.message), ("src/y.rs:3:4", "boom"));
        assert_eq!(Panic::read(&lines[1..]), None);
    }
}

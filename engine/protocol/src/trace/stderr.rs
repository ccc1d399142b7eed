//! What the runtime prints on standard error when something goes wrong in a process, for the code
//! that prints it and the code that looks for it there.

use std::fmt;

/// How each line of the runtime begins.
pub const PREFIX: &str = "labrt: ";

/// How the line about a stack overflow begins; the rest says whose stack it was.
pub const OVERFLOW: &str = "labrt: stack overflow: ";

/// What may have made a stack overflow.
pub const OVERFLOW_ADVICE: &str = "look for endless recursion or very large local variables";

/// Exit status of a process in which a thread's stack overflowed.
pub const EXIT_STACK_OVERFLOW: i32 = 70;

/// A panic. As text, it is a whole line, which differs from the standard library's only in its
/// beginning and in that the message is on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Panic {
    /// Label of the thread: `server 2/ticker`.
    pub thread: String,
    /// Source location: `src/server.rs:120:9`.
    pub location: String,
    /// What it said; of a panic that was read, the first line.
    pub message: String,
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { thread, location, message } = self;
        write!(f, "{PREFIX}thread '{thread}' panicked at {location}: {message}")
    }
}

impl Panic {
    /// Reads a panic from its first line, or from its first two, as the standard library writes it:
    /// with the message on the second.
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
    fn what_is_printed_is_read_back() {
        let panic = Panic {
            thread: "server 2/ticker".into(),
            location: "src/server.rs:120:9".into(),
            message: "no: log".into(),
        };
        assert_eq!(Panic::read(&[&panic.to_string()]), Some(panic));
        assert!(OVERFLOW.starts_with(PREFIX));
    }

    #[test]
    fn a_panic_may_be_the_standard_librarys() {
        let lines = ["thread 'main' (77) panicked at src/y.rs:3:4:", "boom", "note: run with"];
        let panic = Panic::read(&lines).expect("a panic");
        assert_eq!((&*panic.location, &*panic.message), ("src/y.rs:3:4", "boom"));
        assert_eq!(Panic::read(&lines[1..]), None);
    }
}

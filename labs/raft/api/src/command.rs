//! Defines client commands, and the message that delivers a committed command to the state machine.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::LogIndex;

/// A client's command for the state machine. Raft stores, sends and applies commands, but never
/// interprets them.
///
/// The courses' testers use integers and long strings. Both variants are cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Command {
    /// An integer command.
    Int(i64),
    /// A string command. Its length counts towards the tests' byte limits.
    Text(Arc<str>),
}

impl From<i64> for Command {
    fn from(value: i64) -> Self {
        Self::Int(value)
    }
}

impl From<&str> for Command {
    fn from(value: &str) -> Self {
        Self::Text(value.into())
    }
}

/// Converts bytes to a `Text` command with one character per byte, in the range U+0000 to U+00FF. A
/// Raft that was written for integers and strings can therefore also replicate arbitrary bytes.
impl From<&[u8]> for Command {
    fn from(bytes: &[u8]) -> Self {
        Self::Text(bytes.iter().copied().map(char::from).collect::<String>().into())
    }
}

impl Command {
    /// Returns the bytes that the command was created from. Returns `None` for an integer command,
    /// and for a string with a character above U+00FF.
    ///
    /// ```
    /// # use raft_api::Command;
    /// let command = Command::from([0, 7, 255].as_slice());
    /// assert_eq!(command.to_bytes(), Some(vec![0, 7, 255]));
    /// assert_eq!(Command::from(7).to_bytes(), None);
    /// ```
    pub fn to_bytes(&self) -> Option<Vec<u8>> {
        let Self::Text(text) = self else { return None };
        text.chars().map(|character| u8::try_from(character).ok()).collect()
    }
}

/// Formats an integer as a plain number, and a string in quotes. Long strings are truncated.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_DISPLAY_CHARS: usize = 16;
        match self {
            Self::Int(value) => write!(f, "{value}"),
            Self::Text(text) if text.chars().count() <= MAX_DISPLAY_CHARS => write!(f, "{text:?}"),
            Self::Text(text) => {
                let prefix: String = text.chars().take(MAX_DISPLAY_CHARS).collect();
                write!(f, "{prefix:?}… ({} bytes)", text.len())
            }
        }
    }
}

/// The message that a server sends to its state machine for each committed entry (§5.3, "applies
/// log entries to its state machine").
///
/// The messages must be sent in log order and without gaps. After a restart, a server that has no
/// snapshot applies the entries again, starting at index 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApplyMsg {
    /// The log index of the committed entry. The first entry has index 1.
    pub index: LogIndex,
    /// The command to apply.
    pub command: Command,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_converts_to_and_from_arbitrary_bytes() {
        let bytes: Vec<u8> = (0..=u8::MAX).collect();
        assert_eq!(Command::from(&bytes[..]).to_bytes(), Some(bytes));
        assert_eq!([Command::Int(1), "€".into()].map(|command| command.to_bytes()), [None, None]);
    }

    #[test]
    fn long_text_command_is_truncated_when_displayed() {
        assert_eq!(Command::from("short").to_string(), "\"short\"");
        let long = "é".repeat(5000);
        assert_eq!(
            Command::from(long.as_str()).to_string(),
            format!("\"{}\"… (10000 bytes)", "é".repeat(16))
        );
    }
}

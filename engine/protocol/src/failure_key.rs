//! Defines the key that tells which check has created a failure.

use std::hash::{Hash, Hasher};
use std::panic::Location;

use serde::{Deserialize, Serialize};

/// Identifies the check that created a failure, without regard to the wording of its message.
///
/// The key is a hash, so it reveals nothing about a hidden test. It is the same on every machine,
/// but it changes when the check moves to another line. The default value stands for a missing key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct FailureKey(pub(crate) u32);

impl FailureKey {
    /// Returns the key of the source location that calls this function.
    #[track_caller]
    pub fn from_caller() -> Self {
        let location = Location::caller();
        // Ignore the folder, because the path depends on how the program was built.
        let file = location.file().rsplit('/').next();
        Self::default().with((file, location.line(), location.column()))
    }

    /// Returns the key for a `text` that another program wrote, such as the message of a panic.
    /// Numbers in the text are ignored.
    pub fn from_text(text: &str) -> Self {
        Self::default().with(shape(&crate::cut(text)))
    }

    /// Returns a key that also depends on `value`.
    #[must_use]
    pub fn with(self, value: impl Hash) -> Self {
        let mut hasher = Fnv::default();
        (self.0, value).hash(&mut hasher);
        Self(hasher.0.max(1))
    }

    /// Returns whether the failure came without a key, as it does in an old report.
    pub fn is_missing(&self) -> bool {
        self.0 == 0
    }
}

/// The hash function FNV-1a. The output of the standard hasher may change between Rust releases.
pub(crate) struct Fnv(pub(crate) u32);

impl Default for Fnv {
    fn default() -> Self {
        Self(0x811c_9dc5)
    }
}

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = (self.0 ^ u32::from(*byte)).wrapping_mul(0x0100_0193);
        }
    }

    fn finish(&self) -> u64 {
        self.0.into()
    }
}

/// The separators that can appear between the numbers of a list in a message.
const LIST_SEPARATORS: [&str; 6] = [", ", ",", ";", " and ", " ", "-"];

/// Returns `message` with each number and each list of numbers replaced by `#`. The result is the
/// same for messages that differ only in indices, terms, server IDs or times.
pub fn shape(message: &str) -> String {
    let mut shape = String::with_capacity(message.len());
    let mut rest = message.chars().peekable();
    while let Some(c) = rest.next() {
        if !c.is_ascii_digit() {
            shape.push(c);
            continue;
        }
        while rest.next_if(|c| c.is_ascii_alphanumeric() || *c == '.').is_some() {}
        // Collapse a list of numbers into one `#`, because list lengths differ between runs.
        // "servers 1 and 2" must get the same shape as "server 1".
        let in_list =
            |separator| shape.strip_suffix(separator).filter(|prefix| prefix.ends_with('#'));
        if let Some(list) = LIST_SEPARATORS.into_iter().find_map(in_list) {
            shape.truncate(list.len());
        } else if let Some(singular) = shape.strip_suffix("servers ") {
            shape = format!("{singular}server #");
        } else {
            shape.push('#');
        }
    }
    shape
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shape_ignores_numbers() {
        assert_eq!(shape("server 2 committed 105 at index 7"), "server # committed # at index #");
        assert_eq!(shape("servers [0, 1, 2] agree"), shape("servers [3, 4] agree"));
        assert_eq!(shape("after 1.25s"), shape("after 350ms"));
        assert_eq!(shape("hash 0x1f2e"), shape("hash 0x9"));
        assert_eq!(shape("it reads \"2;3;7;\""), shape("it reads \"9;\""));
        assert_eq!(shape("not at servers 0, 2 and 3"), shape("not at server 1"));
    }

    #[test]
    fn shape_separates_messages_with_different_words() {
        assert_ne!(shape("two leaders in term 3"), shape("no leader in term 3"));
        assert_eq!(shape("no number"), "no number");
        assert_eq!(shape("größer als 3"), "größer als #");
    }
}

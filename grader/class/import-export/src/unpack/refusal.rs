//! Describes why an archive or an upload cannot be read.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::stored_keys;

/// The reason why an archive or an upload cannot be read.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredRefusal")]
pub(crate) struct Refusal {
    /// A stable identifier of the problem, from [`stored_keys`]. It stays the same if the message
    /// in `problem` is reworded. Empty if the instructor is never asked about this problem.
    pub(crate) key: String,
    /// Describes the problem. The text may lack its subject, as in "is protected by a password".
    pub(crate) problem: String,
    /// Tells the author of the archive what to do. May be empty.
    advice: String,
}

impl Refusal {
    pub(crate) fn new(key: &str, problem: &str, advice: &str) -> Self {
        Self { key: key.to_owned(), problem: problem.to_owned(), advice: advice.to_owned() }
    }

    /// Adds the file `name` as the subject of the problem.
    pub(crate) fn about_file(self, name: &str) -> Self {
        Self {
            key: stored_keys::refused_file(name, &self.key),
            problem: format!("`{name}` {}", self.problem),
            ..self
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.advice.as_str() {
            "" => f.write_str(&self.problem),
            advice => write!(f, "{}; {advice}", self.problem),
        }
    }
}

/// The JSON formats of a saved [`Refusal`]. A `Refusal` is saved together with the other results of
/// unpacking a folder.
#[derive(Deserialize)]
#[serde(untagged)]
enum StoredRefusal {
    Fields {
        key: String,
        problem: String,
        advice: String,
    },
    /// Versions up to 1.3 stored "problem; advice", and used the problem as the key.
    Message(String),
}

impl From<StoredRefusal> for Refusal {
    fn from(stored: StoredRefusal) -> Self {
        match stored {
            StoredRefusal::Fields { key, problem, advice } => Self { key, problem, advice },
            StoredRefusal::Message(message) => {
                let (problem, advice) = message.rsplit_once("; ").unwrap_or((&message, ""));
                Self::new(problem, problem, advice)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn archive_error_deserializes_from_both_old_and_new_json_formats() {
        let old: Refusal = serde_json::from_str("\"has a password; remove it\"").expect("parsed");
        assert_eq!(old, Refusal::new(stored_keys::ENCRYPTED, "has a password", "remove it"));
        let new = Refusal::new(stored_keys::ENCRYPTED, "is encrypted; sorry", "");
        let json = serde_json::to_string(&new).expect("serialized");
        assert_eq!(serde_json::from_str::<Refusal>(&json).expect("parsed"), new);
    }
}

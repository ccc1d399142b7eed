//! Defines hints, which tell a student which part of the solution probably causes a failure.
//!
//! A check creates an [`Explanation`], which consists of observed facts and a [`Hint`]. A
//! [`Failure`](crate::Failure) carries the two in separate fields. Where one line must show both,
//! the line has this form:
//!
//! ```text
//! FACTS. Look at PART, at PART, and at PART. ADVICE
//! ```

mod part;
mod text;

use std::borrow::Borrow;
use std::fmt;

pub use part::Part;
use serde::{Deserialize, Serialize};
use text::LOOK_AT;

const PART_SEPARATOR: &str = ", at ";
const LAST_PART_SEPARATOR: &str = ", and at ";
const ADVICE_SEPARATOR: &str = ". ";

/// The parts of a solution that may cause a failure, with optional advice on what to check there.
///
/// A hint must name every part that fits the evidence, with the most likely part first. The tests
/// compare the hints for each faulty solution of the corpus with the `parts` in its `bug.toml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredHint", into = "StoredHint")]
pub struct Hint {
    parts: Vec<Part>,
    pub(crate) advice: String,
}

/// The serialized form of a [`Hint`].
#[derive(Serialize, Deserialize)]
struct StoredHint {
    /// The formatted hint. Only other programs that read a report use this field.
    text: String,
    parts: Vec<Part>,
    advice: String,
}

impl From<Hint> for StoredHint {
    fn from(hint: Hint) -> Self {
        Self { text: hint.to_string(), parts: hint.parts, advice: hint.advice }
    }
}

impl From<StoredHint> for Hint {
    fn from(stored: StoredHint) -> Self {
        Self::at(stored.parts).advise(stored.advice)
    }
}

impl Hint {
    /// Maximum number of parts in a hint. A longer list would be right more often, but would not
    /// help a student.
    const MAX_PARTS: usize = 3;

    /// Creates a hint that names the first three different `parts`.
    pub fn at(parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        Self { parts: Vec::new(), advice: String::new() }.or_at(parts)
    }

    /// Creates a hint that names no [`Part`]. `words` complete the sentence "Look at …".
    pub fn from_words(words: impl Into<String>) -> Self {
        Self { parts: Vec::new(), advice: words.into() }
    }

    /// Adds less likely `parts` at the end, as long as the hint has room for them.
    #[must_use]
    pub fn or_at(mut self, parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        for part in parts {
            if self.parts.len() < Self::MAX_PARTS && !self.parts.contains(part.borrow()) {
                self.parts.push(*part.borrow());
            }
        }
        self
    }

    /// Puts more likely `parts` first. The least likely parts are dropped if there is no room.
    #[must_use]
    pub fn prefer(self, parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        Self { advice: self.advice, ..Self::at(parts) }.or_at(self.parts)
    }

    /// Puts `part` after the most likely part. The least likely part is dropped if there is no
    /// room.
    #[must_use]
    pub fn also(self, part: Part) -> Self {
        let first = self.parts.first().copied();
        self.prefer(first.into_iter().chain([part]))
    }

    /// Adds `advice`, which consists of whole sentences without the final full stop.
    #[must_use]
    pub fn advise(mut self, advice: impl AsRef<str>) -> Self {
        if !self.advice.is_empty() {
            self.advice += ADVICE_SEPARATOR;
        }
        self.advice += advice.as_ref();
        self
    }

    /// Returns the named parts. The list is empty for a hint in a course's or an earlier release's
    /// own words.
    pub fn parts(&self) -> &[Part] {
        &self.parts
    }
}

impl From<Part> for Hint {
    fn from(part: Part) -> Self {
        Self::at([part])
    }
}

/// Formats the hint as the end of a sentence that begins with "Look at".
impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, part) in self.parts.iter().enumerate() {
            let separator = match index {
                0 => "",
                _ if index + 1 == self.parts.len() => LAST_PART_SEPARATOR,
                _ => PART_SEPARATOR,
            };
            write!(f, "{separator}{}", part.description())?;
        }
        if !self.parts.is_empty() && !self.advice.is_empty() {
            f.write_str(ADVICE_SEPARATOR)?;
        }
        f.write_str(&self.advice)
    }
}

/// Facts that were observed in a run, with an optional hint about their cause.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Explanation {
    /// What was observed, without the final full stop.
    pub facts: String,
    /// Where the cause probably is, or `None` if the facts do not show that.
    pub hint: Option<Hint>,
}

impl Explanation {
    /// Creates an explanation with a hint.
    pub fn new(facts: impl Into<String>, hint: impl Into<Hint>) -> Self {
        Self { facts: facts.into(), hint: Some(hint.into()) }
    }

    /// Creates an explanation without a hint.
    pub fn without_hint(facts: impl Into<String>) -> Self {
        Self { facts: facts.into(), hint: None }
    }

    /// Returns the explanation with `prefix` in front of its facts.
    #[must_use]
    pub fn prefixed(self, prefix: impl fmt::Display) -> Self {
        Self { facts: format!("{prefix}{}", self.facts), ..self }
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.facts)?;
        self.hint.as_ref().map_or(Ok(()), |hint| write!(f, "{LOOK_AT}{hint}"))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn hint_is_stored_with_its_text_and_read_back_from_its_values() {
        let hint = Hint::at([Part::Voting, Part::Locking]).advise("Vote once");
        let mut stored = serde_json::to_value(&hint).unwrap();
        let text = "the RequestVote handler, and at the use of locks. Vote once";
        assert_eq!(
            stored,
            json!({"text": text, "parts": ["voting", "locking"], "advice": "Vote once"})
        );
        stored["text"] = "other words".into();
        assert_eq!(serde_json::from_value::<Hint>(stored).unwrap(), hint);
    }
}

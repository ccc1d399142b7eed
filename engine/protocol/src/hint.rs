//! Defines hints, which tell a student which part of the solution probably causes a failure.
//!
//! A check creates an [`Explanation`], which consists of observed facts and a [`Hint`]. A
//! [`Failure`](crate::Failure) carries the two in separate fields. Where one line must show both,
//! the line has this form:
//!
//! ```text
//! FACTS. Look at PART, at PART, and at PART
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

/// The parts of a solution that may cause a failure, with one sentence for each part.
///
/// A hint must name every part that the run leaves open, with the most likely part first. The tests
/// compare the hints for each faulty solution of the corpus with the `parts` in its `bug.toml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredHint", into = "StoredHint")]
pub struct Hint {
    parts: Vec<Part>,
    /// One sentence for each of the `parts`. A hint without parts has the course's own words here.
    pub(crate) sentences: Vec<String>,
}

/// The serialized form of a [`Hint`].
#[derive(Serialize, Deserialize)]
struct StoredHint {
    text: String,
    parts: Vec<Part>,
    #[serde(default)]
    sentences: Vec<String>,
}

impl From<Hint> for StoredHint {
    fn from(hint: Hint) -> Self {
        Self { text: hint.to_string(), parts: hint.parts, sentences: hint.sentences }
    }
}

impl From<StoredHint> for Hint {
    fn from(StoredHint { text, parts, sentences }: StoredHint) -> Self {
        if parts.is_empty() {
            return Self::from_words(text);
        }
        let advice = parts.iter().zip(sentences);
        advice.fold(Self::at(&parts), |hint, (part, sentence)| hint.advise(*part, sentence))
    }
}

impl Hint {
    /// Maximum number of parts in a hint. A longer list would be right more often, but would not
    /// help a student.
    const MAX_PARTS: usize = 3;

    /// Creates a hint that names the first three different `parts`.
    pub fn at(parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        let mut hint = Self { parts: Vec::new(), sentences: Vec::new() };
        for part in parts {
            let part = *part.borrow();
            if hint.parts.len() < Self::MAX_PARTS && !hint.parts.contains(&part) {
                hint.parts.push(part);
                hint.sentences.push(part.description().to_owned());
            }
        }
        hint
    }

    /// Creates a hint that names no [`Part`]. `words` complete the sentence "Look at …".
    pub fn from_words(words: impl Into<String>) -> Self {
        Self { parts: Vec::new(), sentences: vec![words.into()] }
    }

    /// Adds less likely `parts` at the end, as long as the hint has room for them.
    #[must_use]
    pub fn or_at(self, parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        let added = Self::at(parts);
        self.with_parts(self.parts.iter().chain(&added.parts))
    }

    /// Puts more likely `parts` first. The least likely parts are dropped if there is no room.
    #[must_use]
    pub fn prefer(self, parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        self.with_parts(Self::at(parts).parts.iter().chain(&self.parts))
    }

    /// Puts `part` after the most likely part. The least likely part is dropped if there is no
    /// room.
    #[must_use]
    pub fn also(self, part: Part) -> Self {
        let first = self.parts.first().copied();
        self.prefer(first.into_iter().chain([part]))
    }

    /// Removes the parts that are ruled out. Returns `None` if no part is left.
    pub fn without(self, is_ruled_out: impl Fn(Part) -> bool) -> Option<Self> {
        let open_parts: Vec<_> = self.parts.iter().filter(|part| !is_ruled_out(**part)).collect();
        (!open_parts.is_empty()).then(|| self.with_parts(open_parts))
    }

    /// Replaces the sentence for `part`, if the hint names that part. `sentence` completes "Look at
    /// …", as in "the AppendEntries handler, which must keep entries that match". It should fit
    /// into 70 columns.
    #[must_use]
    pub fn advise(mut self, part: Part, sentence: impl Into<String>) -> Self {
        if let Some(index) = self.parts.iter().position(|named| *named == part) {
            self.sentences[index] = sentence.into();
        }
        self
    }

    /// Returns the named parts. The list is empty for a hint in a course's or an earlier release's
    /// own words.
    pub fn parts(&self) -> &[Part] {
        &self.parts
    }

    /// Returns one sentence for each part, with the most likely part first. Each sentence completes
    /// "Look at …", and has no final full stop. A hint in a course's own words has one sentence.
    pub fn sentences(&self) -> impl Iterator<Item = String> {
        self.sentences.iter().cloned()
    }

    /// Returns a hint that names `parts`, in which each part of this hint keeps its sentence.
    fn with_parts<'a>(&self, parts: impl IntoIterator<Item = &'a Part>) -> Self {
        let hint = Self::at(parts);
        if hint.parts.is_empty() {
            return self.clone();
        }
        let advice = self.parts.iter().zip(&self.sentences);
        advice.fold(hint, |hint, (part, sentence)| hint.advise(*part, sentence))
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
        for (index, sentence) in self.sentences.iter().enumerate() {
            let separator = match index {
                0 => "",
                _ if index + 1 == self.sentences.len() => LAST_PART_SEPARATOR,
                _ => PART_SEPARATOR,
            };
            write!(f, "{separator}{sentence}")?;
        }
        Ok(())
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

    const VOTE_ONCE: &str = "the RequestVote handler, which may vote only once";

    #[test]
    fn hint_is_stored_with_its_text_and_read_back_from_its_sentences() {
        let hint = Part::Voting.advise(VOTE_ONCE).or_at([Part::Locking]);
        let mut stored = serde_json::to_value(&hint).unwrap();
        let expected = json!({
            "text": format!("{VOTE_ONCE}, and at the use of locks"),
            "parts": ["voting", "locking"],
            "sentences": [VOTE_ONCE, "the use of locks"],
        });
        assert_eq!(stored, expected);
        stored["text"] = "other words".into();
        assert_eq!(serde_json::from_value::<Hint>(stored).unwrap(), hint);
    }

    #[test]
    fn hint_in_the_words_of_a_course_is_read_back_as_one_sentence() {
        let stored = serde_json::to_value(Hint::from_words("your retries")).unwrap();
        let hint: Hint = serde_json::from_value(stored).unwrap();
        assert_eq!(hint.sentences().collect::<Vec<_>>(), ["your retries"]);
    }

    #[test]
    fn advice_moves_and_disappears_together_with_its_part() {
        let hint = Part::Voting.advise(VOTE_ONCE).prefer([Part::Locking]);
        assert_eq!(hint.sentences().collect::<Vec<_>>(), ["the use of locks", VOTE_ONCE]);
        assert_eq!(hint.clone().without(|part| part == Part::Voting), Some(Part::Locking.into()));
        let more_likely = [Part::Saving, Part::Applying, Part::Locking];
        assert_eq!(hint.clone().prefer(more_likely), Hint::at(more_likely));
        assert_eq!(hint.without(|_| true), None);
    }
}

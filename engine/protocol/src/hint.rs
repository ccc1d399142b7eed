//! Defines hints, which tell a student which part of the solution probably causes a failure.
//!
//! A check creates an [`Explanation`], which consists of observed facts and a [`Hint`]. Released
//! types such as [`Failure`](crate::Failure) and stored reports have only a text message. This
//! module is the only code that writes a hint into such a message, or reads a hint from it:
//!
//! ```text
//! FACTS. Look at PART, at PART, and at PART. ADVICE
//! ```

mod part;

use std::borrow::Borrow;
use std::fmt;

pub use part::Part;

use crate::clue::LOOK_AT;

const PART_SEPARATOR: &str = ", at ";
const LAST_PART_SEPARATOR: &str = ", and at ";
const ADVICE_SEPARATOR: &str = ". ";

/// The parts of a solution that may cause a failure, with optional advice on what to check there.
///
/// A hint must name every part that fits the evidence, with the most likely part first. The tests
/// compare the hints for each faulty solution of the corpus with the `parts` in its `bug.toml`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hint {
    parts: Vec<Part>,
    advice: String,
}

impl Hint {
    /// Maximum number of parts in a hint. A longer list would be right more often, but would not
    /// help a student.
    const MAX_PARTS: usize = 3;

    /// Creates a hint that names the first three different `parts`.
    pub fn at(parts: impl IntoIterator<Item = impl Borrow<Part>>) -> Self {
        Self { parts: Vec::new(), advice: String::new() }.or_at(parts)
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

    /// Reads the `text` that follows "Look at". Unknown wording is kept as advice without parts.
    pub(crate) fn parse(text: &str) -> Self {
        let (list, advice) = text.split_once(ADVICE_SEPARATOR).unwrap_or((text, ""));
        let descriptions =
            list.split(LAST_PART_SEPARATOR).flat_map(|items| items.split(PART_SEPARATOR));
        let parts: Option<Vec<Part>> = descriptions.map(Part::from_description).collect();
        let hint = parts.map(|parts| Self { parts, advice: advice.to_owned() });
        hint.filter(|hint| hint.to_string() == text)
            .unwrap_or_else(|| Self { parts: Vec::new(), advice: text.to_owned() })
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
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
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

    /// Reads the explanation from the `message` of a released type or of a stored report.
    pub fn parse(message: &str) -> Self {
        match message.rsplit_once(LOOK_AT) {
            Some((facts, hint)) => Self::new(facts, Hint::parse(hint)),
            None => Self::without_hint(message),
        }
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

impl From<Explanation> for String {
    fn from(explanation: Explanation) -> Self {
        explanation.to_string()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;

    proptest! {
        #[test]
        fn explanation_is_unchanged_after_formatting_and_parsing(
            parts in prop::collection::vec(select(Part::ALL), 1..5),
            advice in prop::option::of("[A-Z][a-z,. ]{0,30}"),
        ) {
            let hint = Hint::at(parts).advise(advice.unwrap_or_default());
            let explanation = Explanation::new("server 1 voted twice", hint);
            prop_assert_eq!(Explanation::parse(&explanation.to_string()), explanation);
        }

        #[test]
        fn parsing_keeps_the_text_of_any_message(
            message in "(a|\\. |, at |, and at |\\. Look at |the election timer){0,8}",
        ) {
            prop_assert_eq!(Explanation::parse(&message).to_string(), message);
        }
    }

    #[test]
    fn hint_in_the_words_of_a_course_names_no_part() {
        let Explanation { facts, hint } =
            Explanation::parse("a message was lost. Look at how you retry RPCs");
        let hint = hint.expect("a hint");
        assert_eq!(facts, "a message was lost");
        assert_eq!((hint.parts(), &*hint.to_string()), (&[][..], "how you retry RPCs"));
    }
}

//! Decides which tests a name from the command line refers to.
//!
//! All commands and options accept the same names. They differ only in the meaning that they try
//! first: `--test` prefers a regular expression, and the others prefer a suite, a lab or a part of
//! a test's name.

use protocol::{Catalogue, SuiteInfo, TestInfo};
use regex_lite::Regex;

use crate::lab::Labs;

/// A name, with the first of its meanings that matches a test.
#[derive(Clone, Debug)]
pub struct Name<'a> {
    pub(super) text: &'a str,
    pub(super) meaning: Meaning,
}

#[derive(Clone, Debug)]
pub(super) enum Meaning {
    /// The ID of a suite. It selects only that suite, even if other tests contain the same string.
    Suite,
    /// The name of a lab.
    Lab,
    /// A part of a test's name, as `cargo test` prints it. Case is ignored.
    Substring,
    /// A regular expression for a test's ID or for its name in the course.
    Pattern(Regex),
}

impl<'a> Name<'a> {
    /// Resolves a name that is given without an option. Returns `None` if no test matches.
    pub fn from_word(text: &'a str, catalogue: &Catalogue) -> Option<Self> {
        Self::first_match(text, word_meanings(text), catalogue)
    }

    /// Resolves the value of `--test`. Returns `None` if no test matches.
    pub fn from_pattern(pattern: &'a Regex, catalogue: &Catalogue) -> Option<Self> {
        let meanings = [Meaning::Pattern(pattern.clone())].into_iter().chain(LITERAL_MEANINGS);
        Self::first_match(pattern.as_str(), meanings, catalogue)
    }

    fn first_match(
        text: &'a str,
        meanings: impl Iterator<Item = Meaning>,
        catalogue: &Catalogue,
    ) -> Option<Self> {
        meanings.map(|meaning| Self { text, meaning }).find(|name| {
            let has_match =
                |suite: &SuiteInfo| suite.tests.iter().any(|test| name.matches(suite, test));
            catalogue.suites.iter().any(has_match)
        })
    }

    /// Returns whether the name refers to `test` of `suite`.
    pub fn matches(&self, suite: &SuiteInfo, test: &TestInfo) -> bool {
        match self.meaning {
            Meaning::Lab => Labs::all()
                .iter()
                .any(|lab| lab.name.eq_ignore_ascii_case(self.text) && lab.has_suite(suite)),
            _ => self.matches_stored(&test.id, &test.course_name),
        }
    }

    /// Like [`matches`](Self::matches), for a test that is known only by its two names.
    fn matches_stored(&self, id: &str, course_name: &str) -> bool {
        let suite = id.split('/').next().unwrap_or(id);
        match &self.meaning {
            Meaning::Suite => suite.eq_ignore_ascii_case(self.text),
            Meaning::Lab => Labs::all().iter().any(|lab| {
                lab.name.eq_ignore_ascii_case(self.text)
                    && lab.starter.suites.iter().any(|own| own == suite)
            }),
            Meaning::Substring => contains_ignore_case(&format!("{id}::{course_name}"), self.text),
            Meaning::Pattern(regex) => regex.is_match(id) || regex.is_match(course_name),
        }
    }
}

const LITERAL_MEANINGS: [Meaning; 3] = [Meaning::Suite, Meaning::Lab, Meaning::Substring];

fn word_meanings(text: &str) -> impl Iterator<Item = Meaning> {
    let pattern =
        std::iter::once_with(|| Regex::new(&wildcards_as_regex(text)).ok().map(Meaning::Pattern));
    LITERAL_MEANINGS.into_iter().chain(pattern.flatten())
}

/// Converts a name such as `part2*`, whose `*` means any text, as in a shell. As a regular
/// expression, that name would also match `part1`. Returns any other `text` unchanged.
fn wildcards_as_regex(text: &str) -> String {
    let is_plain = text.chars().all(|letter| letter.is_alphanumeric() || "*/-_:".contains(letter));
    if is_plain { text.replace('*', ".*") } else { text.to_owned() }
}

/// Returns whether `text` refers to a test of a stored report, in any of its meanings.
pub fn refers_to(text: &str, id: &str, course_name: &str) -> bool {
    word_meanings(text).any(|meaning| Name { text, meaning }.matches_stored(id, course_name))
}

/// Returns whether `name` contains `part`, ignoring ASCII case.
pub(super) fn contains_ignore_case(name: &str, part: &str) -> bool {
    name.to_ascii_lowercase().contains(&part.to_ascii_lowercase())
}

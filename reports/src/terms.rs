//! The terms of a result: the seed, settings and versions that it depends on. Results of runs,
//! classes, explorations and audits are merged only if their terms are equal.

use std::collections::BTreeMap;
use std::path::Path;

use crate::part::PartError;

/// The value of each term, by its name. A term that is absent counts as empty.
pub type Terms = BTreeMap<String, String>;

/// Collects pairs of name and value.
pub fn from<'a>(pairs: impl IntoIterator<Item = (&'a str, String)>) -> Terms {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// The terms whose values are hashes of a course's tests, which tell a reader nothing.
const OF_THE_COURSE: [&str; 2] = ["the course's tests", "the course's own tests"];

/// Describes the first term that differs.
pub fn difference(was: &Terms, is: &Terms) -> Option<String> {
    let show = |of: &Terms, key: &str| of.get(key).cloned().unwrap_or_default();
    let key = was.keys().chain(is.keys()).find(|key| show(was, key) != show(is, key))?;
    if OF_THE_COURSE.contains(&key.as_str()) {
        return Some(format!("{key} have changed"));
    }
    Some(format!("{key} was {:?} and is {:?}", show(was, key), show(is, key)))
}

/// Checks that `file`, which was made on the terms `was`, fits the `expected` ones.
///
/// # Errors
/// When a term differs.
pub fn check(file: &Path, was: &Terms, expected: &Terms) -> Result<(), PartError> {
    difference(was, expected).map_or(Ok(()), |why| Err(PartError::mismatch(file, &why)))
}

/// The term for the compiler's version. It is absent where grading needed none.
pub const COMPILER: &str = "compiler";

/// The terms that say which grader did the work. An update changes them, and no setting can.
const OF_THE_GRADER: [&str; 6] = [
    "version",
    "the grader's version",
    COMPILER,
    "the toolkit",
    "the toolkit's content",
    "the judge",
];

/// Selects the terms that say which grader did the work.
pub fn of_the_grader(terms: &Terms) -> Terms {
    let mut terms = terms.clone();
    terms.retain(|key, _| OF_THE_GRADER.contains(&key.as_str()));
    terms
}

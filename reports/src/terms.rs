//! Compares the inputs that a result depends on, such as the seed, settings and versions. These
//! inputs are called terms. Results of runs, classes, explorations and audits are merged only if
//! their terms are equal.

use std::collections::BTreeMap;
use std::path::Path;

use crate::part::PartError;

/// The inputs that a result depends on (seed, settings, versions), keyed by name. A missing entry
/// is treated as an empty string.
///
/// The saved results of shards and classes use these names as keys, so a name must never be
/// reworded. `label` converts a name to the words that messages show.
pub type Terms = BTreeMap<String, String>;

/// Builds `Terms` from name-value pairs.
pub fn from<'a>(pairs: impl IntoIterator<Item = (&'a str, String)>) -> Terms {
    pairs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Names of the entries whose values are hashes of a course's tests. Messages omit these values,
/// because a hash means nothing to the user.
const COURSE_HASH_KEYS: [&str; 2] = ["the course's tests", "the course's own tests"];

/// Describes the first entry that differs between `old` and `new`. Returns `None` if all entries
/// are equal.
pub fn difference(old: &Terms, new: &Terms) -> Option<String> {
    let value = |terms: &Terms, key: &str| terms.get(key).cloned().unwrap_or_default();
    let key = old.keys().chain(new.keys()).find(|key| value(old, key) != value(new, key))?;
    if COURSE_HASH_KEYS.contains(&key.as_str()) {
        return Some("the course's tests have changed".to_owned());
    }
    Some(format!("{} was {:?}, but is now {:?}", label(key), value(old, key), value(new, key)))
}

/// Returns the words that messages use for the entry with the stored name `key`.
fn label(key: &str) -> &str {
    match key {
        "version" => "the grader's version",
        COMPILER => "the compiler",
        "the toolkit" => "the toolkit's version",
        "the toolkit's content" => "the hash of the toolkit's files",
        "the submission's content" => "the hash of the submission's files",
        "the judge" => "the hash of the grader's test program for Go",
        other => other,
    }
}

/// Checks that the inputs `actual`, with which `file` was produced, equal the `expected` inputs.
///
/// # Errors
/// Returns an error if any entry differs.
pub fn check(file: &Path, actual: &Terms, expected: &Terms) -> Result<(), PartError> {
    difference(actual, expected).map_or(Ok(()), |reason| Err(PartError::mismatch(file, &reason)))
}

/// Name of the `Terms` entry for the compiler version. The entry is missing if the prebuilt judge
/// is used on a machine without Rust.
pub const COMPILER: &str = "compiler";

/// Names of the entries that identify the version of the grader. They change when the grader is
/// updated, and no setting affects them.
const GRADER_KEYS: [&str; 6] = [
    "version",
    "the grader's version",
    COMPILER,
    "the toolkit",
    "the toolkit's content",
    "the judge",
];

/// Returns only the entries of `terms` that identify the version of the grader.
pub fn grader_version_terms(terms: &Terms) -> Terms {
    let mut terms = terms.clone();
    terms.retain(|key, _| GRADER_KEYS.contains(&key.as_str()));
    terms
}

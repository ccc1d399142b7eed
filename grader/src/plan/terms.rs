//! What results depend on, each thing under its name. Results that are joined have the same.

use std::collections::BTreeMap;

/// Says in which of its terms the work `was` done before and `is` done now differ: the first.
pub(crate) fn difference(
    was: &BTreeMap<String, String>,
    is: &BTreeMap<String, String>,
) -> Option<String> {
    let show = |of: &BTreeMap<String, String>, key: &str| of.get(key).cloned().unwrap_or_default();
    let key = was.keys().chain(is.keys()).find(|key| show(was, key) != show(is, key))?;
    Some(format!("{key} was {:?} and is {:?}", show(was, key), show(is, key)))
}

/// The terms that say which grader did the work. An update changes them, and no setting can.
const OF_THE_GRADER: [&str; 6] = [
    "version",
    "the grader's version",
    "compiler",
    "the toolkit",
    "the toolkit's content",
    "the judge",
];

/// Those of `terms` that say which grader did the work.
pub(crate) fn of_the_grader(terms: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut terms = terms.clone();
    terms.retain(|key, _| OF_THE_GRADER.contains(&key.as_str()));
    terms
}

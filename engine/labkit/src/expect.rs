//! Provides assertions that return a failure with the expected and the actual value.

use std::fmt::Debug;

use crate::{Failure, FailureKind};

/// Fails unless `actual` equals `expected`. `label` describes the value in the failure message.
///
/// ```
/// let failure = labkit::expect::equal("the term", 3, 4).unwrap_err();
/// assert_eq!(failure.message, "the term: expected 4, saw 3");
/// ```
#[track_caller]
pub fn equal<T: PartialEq + Debug>(label: &str, actual: T, expected: T) -> Result<(), Failure> {
    check(actual == expected, || format!("{label}: expected {expected:?}, saw {actual:?}"))
}

/// Fails unless `condition` is true. The failure message shows `expected` and `actual`.
///
/// ```
/// let leaders = [0, 2];
/// let failure = labkit::expect::that(leaders.len() == 1, "one leader", leaders).unwrap_err();
/// assert_eq!(failure.message, "expected one leader, saw [0, 2]");
/// ```
#[track_caller]
pub fn that(condition: bool, expected: &str, actual: impl Debug) -> Result<(), Failure> {
    check(condition, || format!("expected {expected}, saw {actual:?}"))
}

/// Fails unless `condition` is true. `message` builds the failure message, and is only called if
/// the check fails.
///
/// ```
/// let votes = 1;
/// let failure = labkit::expect::check(votes >= 2, || format!("won with {votes} vote"));
/// assert_eq!(failure.unwrap_err().message, "won with 1 vote");
/// ```
#[track_caller]
pub fn check(condition: bool, message: impl FnOnce() -> String) -> Result<(), Failure> {
    if condition { Ok(()) } else { Err(Failure::check(message())) }
}

/// Creates the failure for a violation of the safety property named `property`. `message` describes
/// what happened. Reports group all violations of one property as one failure, even if their
/// messages differ.
///
/// ```
/// let failure = labkit::expect::violation("agreement", "0 commits, 1 aborts".into());
/// assert_eq!(failure.to_string(), "safety violated (agreement): 0 commits, 1 aborts");
/// ```
#[track_caller]
pub fn violation(property: &str, message: String) -> Failure {
    Failure { property: Some(property.into()), ..Failure::new(FailureKind::Safety, message) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failure_message_shows_the_expected_and_actual_values() {
        let failure = equal("next index", 3, 4).unwrap_err();
        assert_eq!(failure.message, "next index: expected 4, saw 3");
        let failure = that(false, "a leader", 7).unwrap_err();
        assert_eq!(failure.message, "expected a leader, saw 7");
    }

    #[test]
    fn failure_key_depends_on_the_calling_line_and_not_on_the_message() {
        let first_check = |label| equal(label, 3, 4).unwrap_err();
        let second_check = |label| equal(label, 3, 4).unwrap_err();
        assert_eq!(first_check("the term").key, first_check("reworded").key);
        assert_ne!(first_check("the term").key, second_check("the term").key);
        assert_eq!(first_check("the term"), second_check("the term"));
    }
}

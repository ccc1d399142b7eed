//! Checks that say what was expected and what was seen.

use std::fmt::Debug;

use crate::{Failure, FailureKind};

/// Fails unless `seen` equals `expected`. `what` names the value in the message.
///
/// ```
/// let failure = labkit::expect::equal("the term", 3, 4).unwrap_err();
/// assert_eq!(failure.message, "the term: expected 4, saw 3");
/// ```
pub fn equal<T: PartialEq + Debug>(what: &str, seen: T, expected: T) -> Result<(), Failure> {
    check(seen == expected, || format!("{what}: expected {expected:?}, saw {seen:?}"))
}

/// Fails unless `holds` is true. The message says that `expected` was expected, and shows `seen`.
///
/// ```
/// let leaders = [0, 2];
/// let failure = labkit::expect::that(leaders.len() == 1, "one leader", leaders).unwrap_err();
/// assert_eq!(failure.message, "expected one leader, saw [0, 2]");
/// ```
pub fn that(holds: bool, expected: &str, seen: impl Debug) -> Result<(), Failure> {
    check(holds, || format!("expected {expected}, saw {seen:?}"))
}

/// Fails unless `holds` is true. `message` is called only then, and returns the failure's text.
///
/// ```
/// let votes = 1;
/// let failure = labkit::expect::check(votes >= 2, || format!("won with {votes} vote"));
/// assert_eq!(failure.unwrap_err().message, "won with 1 vote");
/// ```
pub fn check(holds: bool, message: impl FnOnce() -> String) -> Result<(), Failure> {
    if holds { Ok(()) } else { Err(Failure::check(message())) }
}

/// Returns the failure for a violation of the safety property named `property`. `message` says what
/// was seen. Reports count all violations of one property as one failure, whatever their messages.
///
/// ```
/// let failure = labkit::expect::violation("agreement", "0 commits, 1 aborts".into());
/// assert_eq!(failure.to_string(), "safety violated (agreement): 0 commits, 1 aborts");
/// ```
pub fn violation(property: &str, message: String) -> Failure {
    Failure { property: Some(property.into()), ..Failure::new(FailureKind::Safety, message) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_says_what_was_expected_and_what_was_seen() {
        let failure = equal("next index", 3, 4).unwrap_err();
        assert_eq!(failure.message, "next index: expected 4, saw 3");
        let failure = that(false, "a leader", 7).unwrap_err();
        assert_eq!(failure.message, "expected a leader, saw 7");
    }
}

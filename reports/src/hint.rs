//! Separates the facts of a failure from its hint.
//!
//! The built-in suites put their hints into the failure's message. A violation has no hint in its
//! message if it comes from a stored report of an earlier release, or from a course's own test. It
//! then gets the general hint for the violated property.

use linearizability::Symptom;
use protocol::Failure;
use protocol::hint::{Explanation, Hint, Part};
use raft_trace::Property;

/// Returns the parts of a solution that can violate `property` in the way that `message` describes.
fn general_parts(property: &str, message: &str) -> Option<&'static [Part]> {
    match property {
        "linearizability" => Some(match Symptom::from_message(message)? {
            Symptom::RepeatedWrite | Symptom::OwnAppendReturned => &[Part::DetectingDuplicates],
            Symptom::LostWrite => &[Part::AnsweringWrites],
            Symptom::StaleRead => &[Part::AnsweringReads],
            _ => &[Part::ApplyingWrites, Part::AnsweringWrites],
        }),
        "money is conserved" => Some(&[Part::Locking]),
        _ => Property::named(property).map(Property::parts),
    }
}

/// Returns the most likely code to look at for the property that `failure` violates. Returns `None`
/// if the property is unknown, or if the failure's message already ends with a hint.
pub fn for_violation(failure: &Failure) -> Option<&'static str> {
    let has_hint = failure.hint().is_some();
    let parts = general_parts(failure.violated().filter(|_| !has_hint)?, &failure.message)?;
    parts.first().map(|part| part.description())
}

/// Returns the facts and the hint of a failure with this violated `property` and `message`.
pub fn explain(property: Option<&str>, message: &str) -> Explanation {
    let mut explanation = Explanation::parse(message);
    if explanation.hint.is_none() {
        let parts = property.and_then(|property| general_parts(property, message));
        explanation.hint = parts.map(Hint::at);
    }
    explanation
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_violation_without_a_hint_gets_the_hint_of_its_property() {
        let parts = |property, message| {
            explain(Some(property), message).hint.map(|hint| hint.parts().to_vec())
        };
        assert_eq!(parts("no gaps", "server 1 applied index 3 first"), Some(vec![Part::Applying]));
        assert_eq!(parts("linearizability", "A write was lost"), Some(vec![Part::AnsweringWrites]));
        assert_eq!(parts("total order", "server 1 delivered 3 first"), None);
    }
}

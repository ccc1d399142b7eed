//! Chooses the hint that a report shows for a failure.
//!
//! A violation that has no hint of its own gets the general hint for the violated property.

use protocol::Failure;
use protocol::hint::{Hint, Part};
use raft_trace::Property;

/// Returns the hint of `failure`, or else the general hint for the property that it violates.
pub fn for_failure(failure: &Failure) -> Option<Hint> {
    failure.hint.as_deref().cloned().or_else(|| match failure.violated()? {
        "money is conserved" => Some(Part::Locking.into()),
        property => Property::named(property).map(|property| Hint::at(property.parts())),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn violation_without_a_hint_gets_the_hint_of_its_property() {
        let violation = |property: &str| Failure {
            property: Some(property.into()),
            ..Failure::check("server 1 applied index 3 first")
        };
        assert_eq!(for_failure(&violation("no gaps")), Some(Part::Applying.into()));
        assert_eq!(for_failure(&violation("total order")), None);
        let with_own_hint = violation("no gaps").with_hint(Part::Saving);
        assert_eq!(for_failure(&with_own_hint), Some(Part::Saving.into()));
    }
}

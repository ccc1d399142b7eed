//! Finds the "look at" hint of a failure, which tells a student where to start searching for the
//! bug.

use linearizability::Symptom;
use protocol::Failure;
use protocol::clue::LOOK_AT;
use raft_trace::Property;

/// Returns the hint for a history that is not linearizable, and whose violation has this `symptom`.
fn for_symptom(symptom: Option<Symptom>) -> &'static str {
    match symptom {
        Some(Symptom::RepeatedWrite) => {
            "how a server recognizes a repeated request, also after it has restored a snapshot"
        }
        Some(Symptom::LostWrite) => {
            "when a server reports a write as done. It must wait until that same write is \
             committed and applied"
        }
        Some(Symptom::StaleRead) => {
            "how a server answers a read. It must still be the leader, have a valid lease (if \
             any), and have applied all committed writes"
        }
        Some(Symptom::UnwrittenValue) => {
            "how a server applies a write, and how it matches a result to the waiting request"
        }
        Some(Symptom::OwnAppendReturned) => {
            "the reply to a repeated request, which must be the same as the first reply"
        }
        _ => "when a server answers a call. Each call must take effect once, before its answer",
    }
}

/// Returns the code to look at for the property that `failure` violates. Returns `None` if the
/// property is unknown, or if the failure's message already ends with a more specific hint.
pub fn for_violation(failure: &Failure) -> Option<&'static str> {
    for_property(failure.property.as_deref(), &failure.message)
}

/// Like [`for_violation`], for a failure with this `property` and `message`.
pub(crate) fn for_property(property: Option<&str>, message: &str) -> Option<&'static str> {
    let property = property.filter(|_| !message.contains(LOOK_AT))?;
    match property {
        "linearizability" => Some(for_symptom(Symptom::from_message(message))),
        "money is conserved" => {
            Some("which locks a transfer holds while it changes the two balances")
        }
        _ => Property::named(property).map(Property::kept_by),
    }
}

/// Splits a failure's `message` into the observed facts and the code to look at. If the message has
/// no hint, uses the hint for the violated `property`.
pub(crate) fn split<'a>(property: Option<&str>, message: &'a str) -> (&'a str, Option<&'a str>) {
    match message.rsplit_once(LOOK_AT) {
        Some((facts, code)) => (facts, Some(code)),
        None => (message, for_property(property, message)),
    }
}

#[cfg(test)]
mod tests {
    use linearizability::kv::{Call, Kv};
    use linearizability::{CheckResult, History, Unit};

    use super::*;

    #[test]
    fn each_kind_of_linearizability_violation_gets_a_specific_hint() {
        let cases = [
            ("abb", "recognizes a repeated request"),
            ("b", "reports a write as done"),
            ("a", "answers a read"),
            ("z", "matches a result"),
            ("ba", "must take effect once"),
        ];
        for (value, expected) in cases {
            let mut history = History::<Kv>::new(Unit::Events);
            for call in [Call::append("x", "a"), Call::append("x", "b"), Call::get("x")] {
                let operation = history.invoke(0, call, 0);
                history.complete(operation, value.into(), 0);
            }
            let CheckResult::Violated(violation) = history.check(100_000) else {
                panic!("the read of {value} is wrong");
            };
            let hint = for_property(Some("linearizability"), &violation.sentence);
            assert!(hint.is_some_and(|hint| hint.contains(expected)), "{value}: {hint:?}");
        }
    }
}

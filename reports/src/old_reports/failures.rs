//! Gives the failures of old reports, shards and explorations their key and their hint. Releases
//! before 2.0 stored only a message, which ended with the hint.

use protocol::hint::{Explanation, Hint, Part};
use protocol::{Failure, RunOutcome};

use crate::exploration::Exploration;
use crate::model::Report;

/// The phrases with which old releases described a violation of linearizability, and the parts of a
/// solution that can cause each violation. The first matching phrase counts.
const LINEARIZABILITY_PHRASES: [(&str, &[Part]); 5] = [
    ("A write was lost", &[Part::AnsweringWrites]),
    ("had taken effect more than once", &[Part::DetectingDuplicates]),
    ("The read returned an old value", &[Part::AnsweringReads]),
    ("No client wrote this value", &[Part::ApplyingWrites, Part::AnsweringWrites]),
    ("The append returned its own effect", &[Part::DetectingDuplicates]),
];

/// Converts the failures of `report`.
pub(crate) fn convert_report(report: &mut Report) {
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for group in tests.flat_map(|test| &mut test.failures) {
        let mut failure = group.as_failure();
        convert(&mut failure);
        (group.message, group.key) = (failure.message, failure.key);
        (group.hint, group.detail_hint) = (failure.hint, failure.detail_hint);
    }
}

/// Converts the failures of a `run` from the part file of a shard.
pub(crate) fn convert_run(run: &mut RunOutcome) {
    run.failure.iter_mut().for_each(convert);
    if let Some(record) = &mut run.record {
        record.failure.iter_mut().chain(record.final_failure.as_deref_mut()).for_each(convert);
    }
}

impl Exploration {
    /// Converts the failures, if a release before 2.0 has stored this exploration.
    pub fn convert_old_failures(&mut self) {
        for violation in &mut self.violations {
            let runs = [&mut violation.found].into_iter().chain(&mut violation.shrunk);
            runs.for_each(|run| convert(&mut run.failure));
        }
    }
}

/// Converts `failure`, unless it has a key and therefore already has today's form.
fn convert(failure: &mut Failure) {
    if !failure.key.is_missing() {
        return;
    }
    failure.complete_from_message();
    if failure.hint.is_none() && failure.violated() == Some("linearizability") {
        let known =
            LINEARIZABILITY_PHRASES.iter().find(|(phrase, _)| failure.message.contains(phrase));
        failure.hint = known.map(|(_, parts)| Box::new(Hint::at(*parts)));
    }
    let first_detail = failure.details.first().map(Explanation::from);
    failure.detail_hint = first_detail.and_then(|detail| detail.hint).map(Box::new);
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::groups::Key;

    fn converted(stored: Value) -> Failure {
        let mut failure = serde_json::from_value(stored).expect("a failure");
        convert(&mut failure);
        failure
    }

    #[test]
    fn old_failure_gets_the_hints_of_its_message_and_its_first_detail() {
        let failure = converted(json!({
            "kind": "check",
            "message": "no leader. Look at the election timer",
            "details": ["a write was lost. Look at how a shard moves"],
        }));
        assert_eq!(failure.message, "no leader");
        assert_eq!(failure.hint.unwrap().to_string(), "the election timer");
        assert_eq!(failure.detail_hint.unwrap().to_string(), "how a shard moves");
    }

    #[test]
    fn old_violation_of_linearizability_gets_the_hint_of_its_phrase() {
        let failure = converted(
            json!({"kind": "safety", "property": "linearizability", "message": "A write was lost"}),
        );
        assert_eq!(failure.hint.unwrap().parts(), [Part::AnsweringWrites]);
    }

    #[test]
    fn old_failures_are_in_one_group_if_their_messages_differ_only_in_numbers() {
        let key = |message: &str| Key::of(&converted(json!({"kind": "check", "message": message})));
        assert_eq!(key("no leader in term 3"), key("no leader in term 14"));
        assert_ne!(key("no leader in term 3"), key("two leaders in term 3"));
    }
}

//! Converts a violation to a test failure, and chooses the parts of the solution that its hint names.

use protocol::hint::{Explanation, Hint, Part};
use protocol::{Failure, FailureKind};
use raft_trace::Property;

use crate::{Checkers, Violation};

impl Checkers {
    /// Converts `violation` to a test failure, which also lists the events that led to the
    /// violation.
    pub fn failure(&self, violation: &Violation) -> Failure {
        let suspect_snapshot = self.describe_suspect_snapshot(violation);
        let snapshot_hint = self.snapshot_hint(violation, suspect_snapshot.is_some());
        let message = match suspect_snapshot {
            Some(snapshot) => format!("after {snapshot}, {}", violation.message),
            None => violation.message.clone(),
        };
        let details = self
            .departures
            .related_lines(violation)
            .chain(self.events_leading_to(violation))
            .collect();
        let usual_hint = || Hint::at(violation.property.parts());
        if let Some(rule) = violation.rule {
            let explanation = Explanation::new(message, snapshot_hint.unwrap_or_else(usual_hint));
            return rule.broken(Failure { details, ..Failure::check(explanation) });
        }
        let facts = violation.property.with_source(&message);
        let explanation = match (violation.hint.clone(), self.describe_unsaved_server(violation)) {
            (Some(hint), _) => Explanation::new(facts, hint),
            (None, Some(unsaved)) => {
                Explanation::new(format!("{facts}. Note that {unsaved}"), Part::Saving)
            }
            (None, None) => {
                let hint = snapshot_hint.or_else(|| self.restart_hint(violation));
                Explanation::new(facts, hint.unwrap_or_else(usual_hint))
            }
        };
        Failure {
            property: Some(violation.property.name().into()),
            details,
            ..Failure::new(FailureKind::Safety, explanation)
        }
    }

    /// Returns the events that led to `violation`, with one line for each event.
    pub(crate) fn events_leading_to(&self, violation: &Violation) -> Vec<String> {
        let involves_majority = matches!(
            violation.property,
            Property::StateMachineSafety | Property::LeaderCompleteness
        );
        let index = violation.index.filter(|_| involves_majority);
        let majority = index.map(|index| self.commits.majority_of(index)).unwrap_or_default();
        self.history.events_leading_to(violation, majority)
    }
}

//! Runs whose failure came from the machine, and not from the submission.

use protocol::{Failure, FailureKind};

use crate::model::Report;
use crate::remarks::listed;
use crate::units::plural;

/// Marks such a failure in a shard's file, whose runs have no field for it.
const PREFIX: &str = "the machine may have disturbed the run: ";

/// Returns a failure in place of `failure` that leaves its test undetermined, unless all other runs
/// fail.
pub fn undetermined(failure: &Failure) -> Failure {
    let message = protocol::cut(&format!("{PREFIX}{}", failure.message));
    let details = failure.details.clone();
    Failure { details, ..Failure::new(FailureKind::Undetermined, message) }
}

/// Whether `failure` was made by [`undetermined`].
pub(crate) fn is_undetermined(failure: &Failure) -> bool {
    failure.kind == FailureKind::Undetermined && failure.message.starts_with(PREFIX)
}

impl Report {
    /// Says which tests had runs that were replaced by a second run; `None` if none had.
    pub fn disturbed(&self) -> Option<String> {
        let tests = || self.tests().filter(|test| test.disturbed_runs > 0);
        let names = listed(&tests().map(|test| test.id.as_str()).collect::<Vec<_>>())?;
        let runs = plural(tests().map(|test| test.disturbed_runs).sum(), "failure");
        Some(format!("{runs} did not repeat with the same seed, so the new result counts: {names}"))
    }
}

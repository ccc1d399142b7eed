//! Runs whose failure came from the machine, and not from the submission.

use protocol::{Failure, FailureKind};

use crate::model::Report;
use crate::remarks::listed;
use crate::units::plural;

/// Returns a failure in place of `failure` that does not count. If its run
/// [`is_disturbed`](protocol::RunOutcome::is_disturbed), the test is undetermined unless all other
/// runs fail.
pub fn undetermined(failure: &Failure) -> Failure {
    let message =
        protocol::cut(&format!("the machine may have disturbed the run: {}", failure.message));
    let details = failure.details.clone();
    Failure { details, ..Failure::new(FailureKind::Undetermined, message) }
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

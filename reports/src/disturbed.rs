//! Reports runs that failed because of the machine and not because of the submission.

use protocol::{Failure, FailureKind};

use crate::model::Report;
use crate::remarks::listed;
use crate::units::plural;

/// Converts `failure` into an undetermined failure, which is not counted against the submission.
///
/// If the run is marked as [`is_disturbed`](protocol::RunOutcome::is_disturbed), the test's verdict
/// is undetermined unless all other runs fail. An exploration still fails if any other run fails.
pub fn undetermined(failure: &Failure) -> Failure {
    let message = protocol::cut(&format!(
        "a problem with the grading machine may have caused this failure: {}",
        failure.message
    ));
    let details = failure.details.clone();
    Failure { details, ..Failure::new(FailureKind::Undetermined, message) }
}

impl Report {
    /// Returns a remark that lists the tests in which a failed run was replaced by a second run.
    /// Returns `None` if no run was replaced.
    pub fn disturbed(&self) -> Option<String> {
        let tests = || self.tests().filter(|test| test.disturbed_runs > 0);
        let names = listed(&tests().map(|test| test.id.as_str()).collect::<Vec<_>>())?;
        let runs = plural(tests().map(|test| test.disturbed_runs).sum(), "failure");
        Some(format!(
            "{runs} did not repeat with the same seed, so the result of the retry is used. \
             Affected tests: {names}"
        ))
    }
}

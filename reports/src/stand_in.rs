//! Creates tests that stand in for results which a report cannot list. A failed build and a failed
//! hidden test then appear as a failed test in every format, so that no script or CI service
//! mistakes the report for a pass.

use std::time::Duration;

use protocol::{Failure, FailureKind, Limits, TestInfo};

use crate::model::{Evidence, Report, SuiteReport};
use crate::source_check::SourceCheck;
use crate::tally::{Aggregate, Session};

/// ID of the only test in the report of a submission that cannot be tested.
pub(crate) const BUILD_TEST: &str = "submission/builds";

impl Report {
    /// Creates the report of a submission that cannot be tested, for example because it does not
    /// compile. `details` is the compiler's output.
    pub fn for_failed_build(session: &Session, message: &str, details: &str) -> Self {
        let details = details.lines().map(str::to_owned).collect();
        let failure = Failure { details, ..Failure::new(FailureKind::Check, message) };
        let description = "The submission must build and start. No other test was run.";
        let suite = suite(BUILD_TEST, "Building the submission", description, Some(failure));
        let mut report = Aggregate::new(Vec::new(), 1).report(session, Duration::ZERO, false);
        report.totals.add_test(&suite.tests[0]);
        report.suites.push(suite);
        report
    }

    /// Returns whether the report comes from [`Report::for_failed_build`].
    pub(crate) fn is_failed_build(&self) -> bool {
        self.tests().any(|test| test.id == BUILD_TEST)
    }
}

/// Returns a suite that says only whether all hidden tests passed.
pub(crate) fn for_hidden_tests(is_passed: bool) -> SuiteReport {
    let message = "at least one hidden test did not pass, or a suite with hidden tests took too \
                   long. The course does not show these tests";
    let failure = (!is_passed).then(|| Failure::new(FailureKind::Check, message));
    suite("hidden/tests", "Hidden tests", "All hidden tests must pass.", failure)
}

/// Returns a suite with a single test, which has the full ID `id`.
fn suite(id: &str, title: &str, description: &str, failure: Option<Failure>) -> SuiteReport {
    let test = TestInfo {
        id: id.to_owned(),
        course_name: String::new(),
        description: description.to_owned(),
        steps: Vec::new(),
        points: 0,
        limits: Limits::default(),
    };
    let check = SourceCheck { test: id.to_owned(), failure, replay: String::new() };
    SuiteReport {
        id: id.split('/').next().unwrap_or(id).to_owned(),
        title: title.to_owned(),
        course: "grader".to_owned(),
        clock: None,
        evidence: Evidence::Sources,
        budget_s: 0.0,
        iteration_s: None,
        slow: false,
        tests: vec![SourceCheck::test_report(Some(&check), &test)],
    }
}

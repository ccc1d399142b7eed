//! Detects a Raft in Go that the checkers could not follow, although the course makes violations
//! cost points. Such a Raft may be unsafe and still pass, so a person should look at it.

use raft_trace::Property;

use crate::model::{PropertyReport, Report, TestReport};
use crate::terminal::text::plain;
use crate::unobserved::{describe, unobserved_reason};

/// The checkers must observe votes, log entries and applied commands. This list has one property
/// for each of the three, which can be checked only if those events are observed.
const ESSENTIAL_PROPERTIES: [Property; 3] =
    [Property::OneVoteATerm, Property::LogMatching, Property::StateMachineSafety];

impl Report {
    /// Sets [`TestReport::has_unchecked_raft`] if the checkers could not interpret the behaviour of
    /// the submission's Raft. `enforces_raft_safety` takes a test ID, and returns whether Raft's
    /// safety affects that test's result. Only such tests are marked, and only if they have a
    /// passed run.
    pub fn mark_unchecked_raft(&mut self, enforces_raft_safety: impl Fn(&str) -> bool) {
        let is_relevant = |test: &TestReport| enforces_raft_safety(&test.id) && test.passed() > 0;
        let tests: Vec<&TestReport> =
            self.tests().filter(|test| enforces_raft_safety(&test.id)).collect();
        if is_raft_missing(&tests)
            || ESSENTIAL_PROPERTIES.into_iter().any(|property| is_hidden(property, &tests))
        {
            for test in self.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
                test.has_unchecked_raft = is_relevant(test);
            }
        }
    }

    /// Returns sentences that explain why the submission's Raft was not checked. Returns `None` if
    /// no test has [`TestReport::has_unchecked_raft`] set.
    pub fn unchecked_raft(&self) -> Option<String> {
        let tests = || self.tests().filter(|test| test.has_unchecked_raft);
        tests().next()?;
        let reason = describe(tests().flat_map(|test| &test.properties)).map_or_else(
            || "No run started a server whose RPC handlers look like those of a Raft".to_owned(),
            |properties| format!("They could not check {properties}"),
        );
        Some(format!(
            "Safety violations cost points in this course, but the checkers could not follow the \
             submission's Raft. {reason}."
        ))
    }
}

/// Returns the name and the text of an extra row for the results on a grading platform. The row
/// tells the course staff that the safety of the submission's Raft could not be checked.
pub(crate) fn unchecked_raft_row(report: &Report) -> Option<(String, String)> {
    Some(("Raft not checked: for the staff to review".to_owned(), plain(&report.unchecked_raft()?)))
}

/// Returns `true` if no run of `tests` checked any property, because the checkers never recognized
/// a Raft that they could observe.
fn is_raft_missing(tests: &[&TestReport]) -> bool {
    let mut results = tests.iter().flat_map(|test| &test.properties);
    results.all(|result| !was_checked(result) && unobserved_reason(result).is_some())
}

/// Returns whether `property` was never checked, because the checkers could not interpret the
/// behaviour of the servers.
///
/// A test without RPCs does not count. Such a unit test calls the RPC handlers directly, so the
/// checkers cannot observe it for any submission.
fn is_hidden(property: Property, tests: &[&TestReport]) -> bool {
    let is_wanted = |result: &&PropertyReport| result.property == property.name();
    let mut all_results = tests.iter().flat_map(|test| &test.properties).filter(is_wanted);
    let cluster_tests = tests.iter().filter(|test| test.rpcs.is_some_and(|rpcs| rpcs.max > 0));
    let mut cluster_results = cluster_tests.flat_map(|test| &test.properties).filter(is_wanted);
    !all_results.any(was_checked)
        && cluster_results.any(|result| unobserved_reason(result).is_some())
}

fn was_checked(result: &PropertyReport) -> bool {
    result.held + result.violated > 0
}

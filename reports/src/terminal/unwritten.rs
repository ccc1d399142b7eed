//! Prints the locations of code that is not implemented yet. Each location is listed once, with the
//! tests that reach it.

use super::Page;
use super::text::{TextStyle, plain};
use crate::model::{FailureGroup, Report, TestReport};
use crate::units::plural;
use crate::verdict::TestVerdict;

/// Maximum number of unimplemented locations that are shown. The locations are in test order, so
/// the student should implement the first location next.
const MAX_LOCATIONS_SHOWN: usize = 10;

/// Maximum number of tests that are listed for one unimplemented location.
const MAX_TESTS_LISTED: usize = 6;

/// A location of unimplemented code that test runs reached.
pub(crate) struct UnimplementedCode<'a> {
    failure: &'a FailureGroup,
    /// IDs of the tests that were stopped by this unimplemented code.
    tests: Vec<&'a str>,
}

/// Returns `true` if `test` was run, and every run stopped at code that is not implemented yet.
pub(crate) fn hit_unimplemented_code(test: &TestReport) -> bool {
    test.verdict == TestVerdict::NotImplemented && test.runs > 0
}

/// Prints the unimplemented code locations that the tests of `report` reached.
pub(super) fn print_unimplemented(page: &mut Page, report: &Report) {
    let stubs = collect_unimplemented(report);
    if stubs.is_empty() {
        return;
    }
    page.blank_line();
    page.styled(TextStyle::Bold, "code that is not implemented yet, and the tests that need it:");
    for stub in stubs.iter().take(MAX_LOCATIONS_SHOWN) {
        page.blank_line();
        page.wrapped(2, &stub.describe());
        page.wrapped(4, &stub.describe_tests());
    }
    if let Some(more) = stubs.len().checked_sub(MAX_LOCATIONS_SHOWN).filter(|more| *more > 0) {
        page.blank_line();
        page.wrapped(2, &format!("and {}", plural(more as u64, "more place")));
    }
}

/// Returns each location of unimplemented code that the tests of `report` reached.
pub(crate) fn collect_unimplemented(report: &Report) -> Vec<UnimplementedCode<'_>> {
    let mut stubs: Vec<UnimplementedCode<'_>> = Vec::new();
    for test in report.tests().filter(|test| hit_unimplemented_code(test)) {
        for failure in &test.failures {
            let is_same_location = |stub: &&mut UnimplementedCode<'_>| {
                let other = stub.failure;
                (&other.location, &other.message) == (&failure.location, &failure.message)
            };
            match stubs.iter_mut().find(is_same_location) {
                Some(stub) => stub.tests.push(&test.id),
                None => stubs.push(UnimplementedCode { failure, tests: vec![&test.id] }),
            }
        }
    }
    stubs
}

impl UnimplementedCode<'_> {
    /// Returns the location and the message of the placeholder.
    pub(crate) fn describe(&self) -> String {
        let FailureGroup { message, location, .. } = self.failure;
        let location = location.as_deref().map_or_default(|location| plain(location) + ": ");
        format!("{location}{message}")
    }

    /// Returns the number and the first IDs of the tests that reached the placeholder.
    pub(crate) fn describe_tests(&self) -> String {
        let listed_ids = self.tests.iter().take(MAX_TESTS_LISTED).map(|id| plain(id));
        let mut text = listed_ids.collect::<Vec<_>>().join(", ");
        if let Some(more) = self.tests.len().checked_sub(MAX_TESTS_LISTED).filter(|more| *more > 0)
        {
            text = format!("{text}, and {more} more");
        }
        format!("{}: {text}", plural(self.tests.len() as u64, "test"))
    }
}

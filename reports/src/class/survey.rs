//! Aggregates the reports of a class, to find the tests that most submissions fail and the most
//! common failures.

use std::collections::BTreeMap;

use protocol::FailureKind;

use super::{Class, Row};
use crate::groups::shape;
use crate::model::{FailureGroup, Report, TestReport};
use crate::verdict::TestVerdict;

/// The failed tests and the failures that the submissions of a class have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Survey {
    /// The tests in which at least one submission failed a run, ordered by descending number of
    /// affected submissions.
    pub tests: Vec<Common>,
    /// The distinct failures, ordered by descending number of affected submissions. Failures are
    /// grouped by the violated property or by the expected result, regardless of the actual result.
    pub failures: Vec<Common>,
    /// Number of submissions whose report could not be read.
    pub unread: u64,
}

/// A failed test or a failure, with the submissions that it affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Common {
    /// The full ID of the test, or the kind of the failure.
    pub what: String,
    /// The description of the test, or the message of the failure in the first affected submission.
    /// If a failed check has different messages in different submissions, only the part that
    /// describes the expected result is included.
    pub note: String,
    /// The affected submissions, in the order of the class summary.
    pub affected: Vec<Affected>,
}

/// A submission that is affected by a common failed test or failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Affected {
    /// Index of the submission's row in [`Class::submissions`].
    pub(crate) row: usize,
    /// Full ID of the affected test. If several tests are affected, this is the first of them.
    pub(crate) test: String,
    /// Number of the submission's runs that failed in this test or with this failure.
    pub(crate) failed: u64,
}

/// The key that groups the failures of different submissions. It consists of the failure's kind,
/// the violated property and the normalized message. The message is empty if a property is set.
/// Source locations are omitted, because they cannot be compared between submissions.
type FailureKey = (FailureKind, Option<Box<str>>, Option<protocol::FailureKey>);

impl Survey {
    /// Builds the survey by reading the reports of `class` one at a time. `report` loads the report
    /// of a submission, or returns `None` if it cannot be read.
    pub fn from_class(class: &Class, report: impl Fn(&Row) -> Option<Report>) -> Self {
        let (mut tests, mut failures) = (BTreeMap::new(), BTreeMap::new());
        let mut unread = 0;
        for (row, submission) in class.submissions.iter().enumerate() {
            if !submission.progress().has_report() {
                continue;
            }
            let Some(report) = report(submission) else {
                unread += 1;
                continue;
            };
            for test in report.tests().filter(|test| is_failed(test)) {
                let new_test = || Common::new(&test.id, &test.description);
                tests.entry(test.id.clone()).or_insert_with(new_test).add(row, test, test.failed);
                for failure in test.failures.iter().filter(|group| !group.kind.says_nothing()) {
                    let message = failure.full_message();
                    let new_failure = || Common::new(&failure.title(), &message);
                    let common = failures.entry(failure_key(failure)).or_insert_with(new_failure);
                    common.add(row, test, failure.runs);
                    if failure.property.is_none() && shape(&common.note) != shape(&message) {
                        common.note.truncate(expected_part(&common.note).len());
                    }
                }
            }
        }
        Self {
            tests: sort_by_most_affected(tests),
            failures: sort_by_most_affected(failures),
            unread,
        }
    }
}

impl Common {
    fn new(what: &str, note: &str) -> Self {
        Self { what: what.to_owned(), note: note.to_owned(), affected: Vec::new() }
    }

    /// Counts `failed` runs of `test` for the submission with the index `row`.
    fn add(&mut self, row: usize, test: &TestReport, failed: u64) {
        match self.affected.last_mut().filter(|last| last.row == row) {
            Some(last) => last.failed += failed,
            None => self.affected.push(Affected { row, test: test.id.clone(), failed }),
        }
    }
}

fn is_failed(test: &TestReport) -> bool {
    matches!(test.verdict, TestVerdict::Fail | TestVerdict::Flaky)
}

fn failure_key(failure: &FailureGroup) -> FailureKey {
    (failure.kind, failure.property.clone(), failure.property.is_none().then_some(failure.key))
}

/// Returns the part of a failed check's message before the first semicolon or full stop, which
/// usually describes the expected result. The rest contains the actual result and the likely cause,
/// which differ between submissions.
fn expected_part(message: &str) -> &str {
    let end = [";", ". "].iter().filter_map(|separator| message.find(separator)).min();
    &message[..end.unwrap_or(message.len())]
}

fn sort_by_most_affected<K>(groups: BTreeMap<K, Common>) -> Vec<Common> {
    let mut sorted: Vec<Common> = groups.into_values().collect();
    sorted.sort_by_key(|common| std::cmp::Reverse(common.affected.len()));
    sorted
}

//! The reports on a class, taken together: the tests that most submissions do not pass, and the
//! ways in which most fail.

use std::collections::BTreeMap;

use protocol::FailureKind;

use super::{Class, Row};
use crate::groups::shape;
use crate::model::{FailureGroup, Report, TestReport};
use crate::verdict::TestVerdict;

/// Something that submissions of a class have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Survey {
    /// The tests that some submission did not pass in every run; what most have comes first.
    pub tests: Vec<Common>,
    /// The distinct failures: a property that was violated, or something that was expected,
    /// whatever came instead. What most have comes first.
    pub failures: Vec<Common>,
    /// Submissions with a report that could not be read.
    pub unread: u64,
}

/// Something that submissions have in common.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Common {
    /// Full id of the test, or the kind of failure.
    pub what: String,
    /// The test's subject, or the message of one of the failures: of several, what they share.
    pub note: String,
    /// The submissions that have it, in the order of the class.
    pub affected: Vec<Affected>,
}

/// A submission that has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Affected {
    /// Index of its row in [`Class::submissions`].
    pub row: usize,
    /// Full id of the test, the first one if there are several.
    pub test: String,
    /// Runs that failed so.
    pub failed: u64,
}

/// The part in which two failures of different submissions are the same. Their places in the source
/// say nothing, and a property says more than its message.
type Key = (FailureKind, Option<Box<str>>, String);

impl Survey {
    /// Reads the reports on a class, one after the other: `report` gives that of a submission.
    pub fn of(class: &Class, report: impl Fn(&Row) -> Option<Report>) -> Self {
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
                let one = Affected { row, test: test.id.clone(), failed: test.failed };
                add(&mut tests, test.id.clone(), (&test.id, &test.description), one);
                for failure in test.failures.iter().filter(|of| !of.kind.says_nothing()) {
                    let one = Affected { row, test: test.id.clone(), failed: failure.runs };
                    let common =
                        add(&mut failures, key(failure), (&failure.title(), &failure.message), one);
                    if failure.property.is_none() && shape(&common.note) != shape(&failure.message)
                    {
                        common.note.truncate(expected(&common.note).len());
                    }
                }
            }
        }
        Self { tests: most_first(tests), failures: most_first(failures), unread }
    }
}

fn is_failed(test: &TestReport) -> bool {
    matches!(test.verdict, TestVerdict::Fail | TestVerdict::Flaky)
}

fn key(failure: &FailureGroup) -> Key {
    let message = match failure.property {
        Some(_) => String::new(),
        None if failure.kind == FailureKind::Check => shape(expected(&failure.message)),
        None => shape(&failure.message),
    };
    (failure.kind, failure.property.clone(), message)
}

/// The part of a failed check's message that says what was expected. What came instead, and the
/// likely cause, are behind a semicolon and differ from one submission to the next.
fn expected(message: &str) -> &str {
    message.split_once(';').map_or(message, |(expected, _)| expected)
}

/// Adds a submission to those with the same key. The first one says what it is.
fn add<'a, K: Ord>(
    known: &'a mut BTreeMap<K, Common>,
    key: K,
    (what, note): (&str, &str),
    one: Affected,
) -> &'a mut Common {
    let common = known.entry(key).or_insert_with(|| Common {
        what: what.to_owned(),
        note: note.to_owned(),
        affected: Vec::new(),
    });
    match common.affected.last_mut().filter(|last| last.row == one.row) {
        Some(last) => last.failed += one.failed,
        None => common.affected.push(one),
    }
    common
}

fn most_first<K>(known: BTreeMap<K, Common>) -> Vec<Common> {
    let mut all: Vec<Common> = known.into_values().collect();
    all.sort_by_key(|common| std::cmp::Reverse(common.affected.len()));
    all
}

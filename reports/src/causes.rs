//! Merges the equal failures of different tests into *causes*, and orders the causes.
//!
//! The terminal numbers the causes in this order, and `grader replay --failure` uses the same
//! numbers.

use protocol::FailureKind;

use crate::groups::Key;
use crate::model::{FailureGroup, Report, SuiteReport, TestReport};
use crate::terminal::unwritten::hit_unimplemented_code;

/// How much a kind of failure tells about the mistake behind it. Reports list the smallest value
/// first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// A panic has a source line, and the dead thread usually explains the other failures.
    Panic,
    /// A safety violation proves that a certain rule was broken.
    Violation,
    /// The runtime has stopped the code at a known line, for example because of a deadlock.
    Stopped,
    /// A check has failed or a limit was exceeded, which is often only a consequence.
    Symptom,
    /// The run counts neither for nor against the submission.
    Inconclusive,
}

impl FailureGroup {
    pub(crate) fn rank(&self) -> Rank {
        match self.kind {
            FailureKind::Panic => Rank::Panic,
            FailureKind::Safety => Rank::Violation,
            kind if kind.says_nothing() => Rank::Inconclusive,
            FailureKind::Style | FailureKind::NotImplemented => Rank::Symptom,
            kind if kind.is_symptom() || self.location.is_none() => Rank::Symptom,
            _ => Rank::Stopped,
        }
    }
}

/// The equal failures of one or more tests, represented by the failure of the first test.
#[derive(Debug)]
pub(crate) struct Cause<'a> {
    pub(crate) suite: &'a SuiteReport,
    pub(crate) test: &'a TestReport,
    /// `None` if the test is disputed and has no failures left, because a passing second attempt
    /// replaced each failed run.
    pub(crate) failure: Option<&'a FailureGroup>,
    /// Number of runs of `test` that failed with this cause.
    pub(crate) runs: u64,
    /// Number of runs of all tests that failed with this cause.
    total_runs: u64,
    /// IDs of the later tests that failed with this cause.
    pub(crate) other_test_ids: Vec<&'a str>,
}

impl<'a> Cause<'a> {
    /// Returns the failure, unless there is no run to replay.
    pub(crate) fn replayable(&self) -> Option<&'a FailureGroup> {
        self.failure.filter(|_| self.suite.has_runs())
    }

    /// Returns whether the code has panicked or was stopped, for example because of a deadlock.
    pub(crate) fn is_crash(&self) -> bool {
        matches!(self.failure.map(FailureGroup::rank), Some(Rank::Panic | Rank::Stopped))
    }

    /// Returns whether `other` is probably a consequence of this cause. A crash usually causes the
    /// other failures, unless those are more frequent.
    pub(crate) fn explains(&self, other: &Self) -> bool {
        self.is_crash() && self.total_runs >= other.total_runs
    }

    fn add(&mut self, test: &'a TestReport, runs: u64) {
        self.total_runs += runs;
        if self.test.id == test.id {
            self.runs += runs;
        } else if self.other_test_ids.last() != Some(&&*test.id) {
            self.other_test_ids.push(&test.id);
        }
    }
}

impl Report {
    fn tests_with_suites(&self) -> impl Iterator<Item = (&SuiteReport, &TestReport)> {
        self.suites.iter().flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
    }

    /// Returns all tests with their suites, ordered by the best [`Rank`] of their failures.
    pub(crate) fn tests_in_failure_order(&self) -> Vec<(&SuiteReport, &TestReport)> {
        let mut tests: Vec<_> = self.tests_with_suites().collect();
        tests.sort_by_key(|(_, test)| {
            test.failures.iter().map(FailureGroup::rank).fold(Rank::Symptom, Rank::min)
        });
        tests
    }

    /// Returns the causes by [`Rank`], followed by the causes that have no run to replay. Skips the
    /// tests that are not implemented or whose lab does not build.
    pub(crate) fn causes(&self) -> Vec<Cause<'_>> {
        let mut causes: Vec<(Option<Key>, Cause<'_>)> = Vec::new();
        for (suite, test) in self.tests_with_suites() {
            if hit_unimplemented_code(test) || test.is_unbuilt() {
                continue;
            }
            let new_cause = |failure, runs| Cause {
                suite,
                test,
                failure,
                runs,
                total_runs: runs,
                other_test_ids: Vec::new(),
            };
            if test.failures.is_empty() && (test.is_disputed() || test.replaced_runs > 0) {
                causes.push((None, new_cause(None, 0)));
            }
            // The user must read each failure of a source code check, and each failure of a test
            // whose verdict has a caveat.
            let is_mergeable = suite.has_runs() && test.caveats().is_empty();
            for failure in &test.failures {
                let key = is_mergeable.then(|| Key::across_tests(&failure.as_failure()));
                match causes.iter_mut().find(|(other_key, _)| key.is_some() && *other_key == key) {
                    Some((_, cause)) => cause.add(test, failure.runs),
                    None => causes.push((key, new_cause(Some(failure), failure.runs))),
                }
            }
        }
        causes.sort_by_key(|(_, cause)| {
            (cause.replayable().is_none(), cause.failure.map(FailureGroup::rank))
        });
        causes.into_iter().map(|(_, cause)| cause).collect()
    }

    /// Returns the failures that `grader replay --failure` selects by number, each with its test.
    /// One failure of each cause comes first, and then all other failures that have a run.
    pub fn replayable(&self) -> impl Iterator<Item = (&TestReport, &FailureGroup)> {
        let causes = self.causes();
        let examples = causes.iter().filter_map(|cause| Some((cause.test, cause.replayable()?)));
        let mut failures: Vec<_> = examples.collect();
        let tests = self.tests_with_suites();
        for (_, test) in tests.filter(|(suite, test)| suite.has_runs() && !test.is_unbuilt()) {
            let is_listed = |failure| {
                causes
                    .iter()
                    .filter_map(Cause::replayable)
                    .any(|other| std::ptr::eq(other, failure))
            };
            let others = test.failures.iter().filter(|failure| !is_listed(*failure));
            failures.extend(others.map(|failure| (test, failure)));
        }
        failures.into_iter()
    }
}

//! Handles disputed tests. A test is disputed if a simulated run failed, but the test then passed
//! on the real clock or the run passed in a second attempt. That pass replaces the failure for the
//! points, but never gives the test the verdict `pass`.

use std::cmp::Reverse;

use protocol::FailureKind;
use serde::{Deserialize, Serialize};

use crate::groups::Key;
use crate::interval::Rate;
use crate::model::{Report, TestReport, Totals};
use crate::plain_text::sanitize_line;
use crate::remarks::listed;
use crate::terminal::text::plain;
use crate::units::plural;
use crate::verdict::{Counts, TestVerdict};

/// The result of rerunning a test on the real clock to confirm a simulated failure. The reruns stop
/// at the first failure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SecondOpinion {
    /// Number of real-clock runs that passed.
    pub passed: u64,
    /// The failure message of the real-clock run that failed. If this is `None` and `passed` is 0,
    /// no real-clock run produced a verdict.
    pub failure: Option<String>,
    /// Whether the instructor decided to grade the simulated runs, regardless of the result on the
    /// real clock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_overruled: bool,
}

impl SecondOpinion {
    /// Returns whether at least one real-clock run passed and no real-clock run failed.
    pub fn passes(&self) -> bool {
        self.passed > 0 && self.failure.is_none()
    }
}

/// Computes the verdict of an implemented test from its run counts.
pub(crate) fn verdict_from_counts(runs: u64, failed: u64, errors: u64) -> TestVerdict {
    TestVerdict::from_counts(Counts { runs, failed, errors, ..Counts::default() })
}

impl TestReport {
    /// Returns whether the test is disputed. This means that a simulated run failed, but the test
    /// then passed on the real clock or the run passed in a second attempt. Only a session that
    /// awards points has disputed tests.
    pub fn is_disputed(&self) -> bool {
        let has_replacement = |opinion: &SecondOpinion| opinion.passes() || self.replaced_runs > 0;
        self.second_opinion.as_ref().is_some_and(has_replacement)
    }

    /// Returns whether the test is graded as passed because it passed on the real clock, regardless
    /// of its simulated runs.
    pub(crate) fn passes_on_real_clock(&self) -> bool {
        self.second_opinion.as_ref().is_some_and(SecondOpinion::passes) && !self.is_overruled()
    }

    /// Returns whether the test should have been rerun on the real clock, but no such run produced
    /// a verdict.
    pub fn is_unconfirmed(&self) -> bool {
        let lacks_failure = |opinion: &SecondOpinion| opinion.failure.is_none();
        self.second_opinion.as_ref().is_some_and(lacks_failure) && !self.is_disputed()
    }

    /// Returns whether the instructor decided to grade this test by its simulated runs.
    pub(crate) fn is_overruled(&self) -> bool {
        self.second_opinion.as_ref().is_some_and(|opinion| opinion.is_overruled)
    }

    /// Adds the test's replaced runs (runs that passed only in a second attempt) to its failed
    /// runs. If `as_failed` is false, subtracts them again. Also updates the verdict and the
    /// failure rate.
    fn recount_replaced_runs(&mut self, as_failed: bool) {
        if self.replaced_runs == 0 {
            return;
        }
        self.failed = if as_failed {
            self.failed.saturating_add(self.replaced_runs).min(self.runs)
        } else {
            self.failed.saturating_sub(self.replaced_runs)
        };
        self.update_verdict();
        self.failure_rate = Rate::from_counts(self.failed, self.runs);
    }

    /// Recomputes the verdict of an implemented test after its run counts have changed.
    pub(crate) fn update_verdict(&mut self) {
        let verdict = verdict_from_counts(self.runs, self.failed, self.errors);
        self.verdict = verdict.with_replaced_runs(self.replaced_runs);
    }

    /// Returns a key for the test's main failure, or `None` if the test has no failures. The main
    /// failure is a safety violation, or else the most frequent failure. Two tests have the same
    /// key if their main failures would be in the same group.
    pub fn failure_key(&self) -> Option<Key> {
        let main_failure = self
            .failures
            .iter()
            .min_by_key(|failure| (failure.kind != FailureKind::Safety, Reverse(failure.runs)));
        Some(Key::of(&main_failure?.as_failure()))
    }

    /// Describes the result of the test's real-clock reruns and second attempts. Returns `None` if
    /// the test had neither.
    pub(crate) fn describe_second_opinion(&self) -> Option<String> {
        let replaced = format!(
            "In {}, the first attempt failed and a second attempt passed",
            plural(self.replaced_runs, "run")
        );
        let Some(SecondOpinion { passed, failure, is_overruled }) = &self.second_opinion else {
            let remedy = "A second attempt can hide a rare bug, so it does not count as a pass. If \
                          the test cannot be simulated, run it with `--clock real`";
            return (self.replaced_runs > 0).then(|| format!("{replaced}. {remedy}."));
        };
        let runs = plural(*passed, "run");
        Some(match failure {
            Some(message) => {
                format!("The test also failed on the real clock: {}", sanitize_line(message))
            }
            None if self.replaced_runs > 0 && *is_overruled => {
                format!("{replaced}. The grade uses the failed first attempts.")
            }
            None if self.replaced_runs > 0 && *passed == 0 => {
                format!("{replaced}. The grade uses the second attempts.")
            }
            None if self.replaced_runs > 0 => format!(
                "{replaced}. The test also passed {runs} on the real clock, so it is graded as \
                 passed."
            ),
            None if *passed == 0 => {
                "The failure could not be confirmed, because no run on the real clock gave a \
                 verdict."
                    .to_owned()
            }
            None if *is_overruled => {
                format!(
                    "The test passed {runs} on the real clock, but the grade uses the simulated \
                     runs."
                )
            }
            None => format!("The test passed {runs} on the real clock, so it is graded as passed."),
        })
    }
}

impl Report {
    /// Returns a remark that lists the disputed tests, and the tests whose failure could not be
    /// checked on the real clock. Returns `None` if there are no such tests.
    pub fn disputes(&self) -> Option<String> {
        let remark = |is_selected: fn(&TestReport) -> bool, label: &str| {
            let tests = self.tests().filter(|test| is_selected(test)).map(|test| test.id.as_str());
            Some(format!("{label}: {}", listed(&tests.collect::<Vec<_>>())?))
        };
        let remarks = [
            remark(
                TestReport::is_disputed,
                "disputed, because these tests failed only in simulated runs",
            ),
            remark(
                TestReport::is_unconfirmed,
                "not confirmed, because these tests have no result on the real clock (for more \
                 time, raise `--submission-time` or `--session-time`)",
            ),
        ];
        let remarks: Vec<String> = remarks.into_iter().flatten().collect();
        (!remarks.is_empty()).then(|| remarks.join("; "))
    }

    /// Selects which runs are graded in all disputed tests. The simulated runs are graded if
    /// `is_overruled` is true, and the real-clock runs otherwise.
    pub fn overrule_real_clock(&mut self, is_overruled: bool) {
        self.amend_tests(|test| {
            if test.is_disputed() && test.is_overruled() != is_overruled {
                test.recount_replaced_runs(is_overruled);
                test.second_opinion.get_or_insert_default().is_overruled = is_overruled;
            }
        });
    }

    /// Marks a test as disputed if any of its runs passed only in a second attempt.
    pub fn dispute_replaced_runs(&mut self) {
        self.amend_tests(|test| {
            if test.replaced_runs > 0 {
                test.second_opinion.get_or_insert_default();
            }
        });
    }

    /// In each test for which `should_fail` returns true, counts a run as failed if it passed only
    /// in a second attempt. This change is permanent.
    pub fn fail_replaced_runs(&mut self, should_fail: impl Fn(&TestReport) -> bool) {
        self.amend_tests(|test| {
            if should_fail(test) {
                test.recount_replaced_runs(true);
                test.replaced_runs = 0;
            }
        });
    }

    /// Applies `amend` to each test, and recomputes the totals.
    pub(crate) fn amend_tests(&mut self, amend: impl Fn(&mut TestReport)) {
        let Totals { wall_s, cpu_s, virtual_s, .. } = self.totals;
        self.totals = Totals { wall_s, cpu_s, virtual_s, ..Totals::default() };
        for test in self.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            amend(test);
            self.totals.add_test(test);
        }
    }
}

/// Returns the name and the text of the row that alerts course staff to disputed tests on a course
/// platform. Returns `None` if no test is disputed or unconfirmed.
pub(crate) fn dispute_row(report: &Report) -> Option<(String, String)> {
    let text = format!("Some failures are {}.", report.disputes()?);
    Some(("disputed: for the staff to review".to_owned(), plain(&text)))
}

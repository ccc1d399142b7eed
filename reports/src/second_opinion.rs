//! Disputes: tests in which a pass has replaced a simulated failure.

use serde::{Deserialize, Serialize};

use crate::account::words;
use crate::groups::shape;
use crate::interval::Rate;
use crate::model::{Report, TestReport, Totals};
use crate::remarks::listed;
use crate::terminal::text::plain;
use crate::units::plural;
use crate::verdict::{Counts, TestVerdict};

/// The runs of a test on the real clock, which end with the first one that fails.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SecondOpinion {
    /// Runs that passed.
    pub passed: u64,
    /// The message of the run that failed. Without one, and without a pass, no run gave a verdict.
    pub failure: Option<String>,
    /// Whether the instructor has decided that the simulated runs count all the same.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overruled: bool,
}

impl SecondOpinion {
    /// Whether a run passed and none failed.
    pub fn passes(&self) -> bool {
        self.passed > 0 && self.failure.is_none()
    }
}

/// The verdict on a test that is implemented.
pub(crate) fn verdict_of(runs: u64, failed: u64, errors: u64) -> TestVerdict {
    TestVerdict::of(Counts { runs, failed, errors, ..Counts::default() })
}

impl TestReport {
    /// Whether points are at stake, and a pass has replaced a simulated run that did not pass.
    pub fn is_disputed(&self) -> bool {
        let replaces = |opinion: &SecondOpinion| opinion.passes() || self.replaced_runs > 0;
        self.second_opinion.as_ref().is_some_and(replaces)
    }

    /// Whether it gets the real clock's pass in place of its simulated runs' verdict.
    pub fn passes_on_real_clock(&self) -> bool {
        self.second_opinion.as_ref().is_some_and(SecondOpinion::passes) && !self.is_overruled()
    }

    /// Whether it was to be tried on the real clock, and no run there gave a verdict.
    pub fn is_unconfirmed(&self) -> bool {
        let lacks_failure = |opinion: &SecondOpinion| opinion.failure.is_none();
        self.second_opinion.as_ref().is_some_and(lacks_failure) && !self.is_disputed()
    }

    /// Whether the instructor has decided that its simulated runs count.
    pub(crate) fn is_overruled(&self) -> bool {
        self.second_opinion.as_ref().is_some_and(|opinion| opinion.is_overruled)
    }

    /// Counts its replaced runs as failed, or takes that back.
    fn count_replaced(&mut self, as_failed: bool) {
        if self.replaced_runs == 0 {
            return;
        }
        self.failed = if as_failed {
            self.failed.saturating_add(self.replaced_runs).min(self.runs)
        } else {
            self.failed.saturating_sub(self.replaced_runs)
        };
        self.verdict = verdict_of(self.runs, self.failed, self.errors);
        self.failure_rate = Rate::of(self.failed, self.runs);
    }

    /// A text that tests share whose most frequent failure is the same but for its numbers.
    pub fn failure_key(&self) -> Option<String> {
        let failure = self.failures.first()?;
        Some(format!("{:?} {:?} {}", failure.kind, failure.location, shape(&failure.message)))
    }

    /// The sentence on its runs on the real clock, if any were to be made.
    pub(crate) fn second_opinion_words(&self) -> Option<String> {
        let SecondOpinion { passed, failure, is_overruled } = self.second_opinion.as_ref()?;
        let runs = plural(*passed, "run");
        let replaced =
            format!("Only a second attempt passed in {}", plural(self.replaced_runs, "run"));
        Some(match failure {
            Some(why) => format!("On the real clock it fails, too: {}", words(why)),
            None if self.replaced_runs > 0 && *is_overruled => {
                format!("{replaced}, and the first attempts count.")
            }
            None if self.replaced_runs > 0 && *passed == 0 => {
                format!("{replaced}, and that result counts.")
            }
            None if self.replaced_runs > 0 => format!(
                "{replaced}. On the real clock it passed in {runs} more, and that result counts."
            ),
            None if *passed == 0 => "No run on the real clock gave a verdict.".to_owned(),
            None if *is_overruled => {
                format!("On the real clock it passed in {runs}, but the simulated runs count.")
            }
            None => format!("On the real clock it passed in {runs}, and that result counts."),
        })
    }
}

impl Report {
    /// The remark on disputed tests, and on failures that could not be tried on the real clock.
    pub fn disputes(&self) -> Option<String> {
        let remark = |is_meant: fn(&TestReport) -> bool, what: &str| {
            let tests = self.tests().filter(|test| is_meant(test)).map(|test| test.id.as_str());
            Some(format!("{what}: {}", listed(&tests.collect::<Vec<_>>())?))
        };
        let all = [
            remark(TestReport::is_disputed, "disputed, since only the simulated runs fail"),
            remark(
                TestReport::is_unconfirmed,
                "not confirmed on the real clock, for lack of a run",
            ),
        ];
        let all: Vec<String> = all.into_iter().flatten().collect();
        (!all.is_empty()).then(|| all.join("; "))
    }

    /// Lets the simulated runs of all disputed tests count, or else the real clock's.
    pub fn overrule_real_clock(&mut self, is_overruled: bool) {
        self.amend_tests(|test| {
            if test.is_disputed() && test.is_overruled() != is_overruled {
                test.count_replaced(is_overruled);
                test.second_opinion.get_or_insert_default().is_overruled = is_overruled;
            }
        });
    }

    /// Marks every test with a replaced run as disputed.
    pub fn dispute_replaced_runs(&mut self) {
        self.amend_tests(|test| {
            if test.replaced_runs > 0 {
                test.second_opinion.get_or_insert_default();
            }
        });
    }

    /// Counts the replaced runs as failed for good, in the tests whose simulation `stands`.
    pub fn fail_replaced_runs(&mut self, stands: impl Fn(&TestReport) -> bool) {
        self.amend_tests(|test| {
            if stands(test) {
                test.count_replaced(true);
                test.replaced_runs = 0;
            }
        });
    }

    /// Applies `amend` to each test, and counts the verdicts anew.
    fn amend_tests(&mut self, amend: impl Fn(&mut TestReport)) {
        let Totals { wall_s, cpu_s, virtual_s, .. } = self.totals;
        self.totals = Totals { wall_s, cpu_s, virtual_s, ..Totals::default() };
        for test in self.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            amend(test);
            self.totals.count(test);
        }
    }
}

/// The name and the text of the row that marks disputes on a platform, if there are any.
pub(crate) fn for_staff(report: &Report) -> Option<(String, String)> {
    let text = format!("Some failures are {}.", report.disputes()?);
    Some(("disputed: for the staff to review".to_owned(), plain(&text)))
}

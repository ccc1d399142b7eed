//! Computes and explains the points that a failure costs in a test without points.
//!
//! Some suites have tests without points, so that adding such a test does not change the suite's
//! total. A failure of such a test still proves a bug. The suite therefore loses what one of its
//! typical tests would lose for the same runs. A suite never gives less than 0 points.

use protocol::FailureKind;

use crate::counts::{SuiteCounts, TestCounts};
use crate::model::{Report, TestReport};
use crate::remarks::{Subject, listed};
use crate::score::{Scheme, Score};
use crate::units::plural;

/// The note for a report that contains only tests without points. Its score is always "0 of 0
/// points", although a failure costs points in a graded run.
const NO_POINTS_TO_LOSE: &str = "a failed test without points costs as much as one other test of \
                                 its suite. To see this cost in the points, run the whole suite";

/// The note for a report in which a test without points might have failed in a missing run.
const MISSING_RUNS: &str = "not every test without points got all its runs. The score may be too \
                            high, because a failure of such a test costs points";

impl Scheme {
    /// Adds notes about the deductions that the score of `report` cannot show.
    pub(crate) fn note_hidden_costs(&self, report: &mut Report) {
        let deducting = || report.tests().filter(|test| self.charges_for_failures(&(*test).into()));
        let unfinished = deducting().filter(|test| test.failed == 0 && test.missing_runs() > 0);
        let unfinished: Vec<String> = unfinished.map(|test| test.id.clone()).collect();
        let Some(score) = report.score.as_ref().map(|marks| marks.score) else { return };
        let has_no_points = score.of <= 0.0 && report.tests().all(|test| test.points == 0);
        let (note, subject) = if has_no_points && deducting().any(|test| test.failed > 0) {
            (NO_POINTS_TO_LOSE, Subject::Runs)
        } else if score.points > 0.0 && !unfinished.is_empty() {
            (MISSING_RUNS, Subject::Tests(unfinished))
        } else {
            return;
        };
        if !report.notes.iter().any(|existing| existing.text == note) {
            report.add_note(note, subject);
        }
    }

    /// Returns whether `test` has a safety violation that must cost points.
    pub(crate) fn charges_for_violation(&self, test: &TestCounts) -> bool {
        test.has_costly_violation && !self.skips_deductions
    }

    /// Returns whether any failure of `test` causes a deduction. If the course has set the test's
    /// points itself, even to 0, those points apply instead.
    fn charges_for_failures(&self, test: &TestCounts) -> bool {
        test.deducts_for_failures && !self.skips_deductions && !self.tests.contains_key(&test.test)
    }

    /// Returns how many points `suite` loses because `test` failed. Only a test that is worth 0
    /// points causes such a deduction. All deductions together never exceed the points that the
    /// suite has earned.
    pub(crate) fn deduction(&self, suite: &SuiteCounts, test: &TestCounts) -> f64 {
        let fraction = self.deducted_fraction(suite, test);
        if fraction <= 0.0 {
            return 0.0;
        }
        let earlier_tests = suite.tests.iter().take_while(|other| other.test != test.test);
        let earlier: f64 = earlier_tests.map(|test| self.deducted_fraction(suite, test)).sum();
        let earned: f64 =
            suite.tests.iter().map(|test| self.score_without_deduction(suite, test).points).sum();
        let typical = self.points_of_typical_test(suite);
        (earned - earlier * typical).clamp(0.0, fraction * typical)
    }

    /// Returns what `test` costs, as a fraction of a typical test, from 0 to 1.
    ///
    /// The rule for flaky tests applies to all failures except safety violations. A test without
    /// points would otherwise be stricter than a test with points.
    fn deducted_fraction(&self, suite: &SuiteCounts, test: &TestCounts) -> f64 {
        match () {
            () if self.max_points(suite, test) > 0.0 => 0.0,
            () if self.charges_for_violation(test) => 1.0,
            () if test.failed > 0 && self.charges_for_failures(test) => {
                1.0 - self.flaky.earned_fraction(test)
            }
            () => 0.0,
        }
    }

    /// Returns the median of the points of the tests in `suite`, ignoring the tests without points.
    fn points_of_typical_test(&self, suite: &SuiteCounts) -> f64 {
        let all_points = suite.tests.iter().map(|test| self.max_points(suite, test));
        let mut points: Vec<f64> = all_points.filter(|points| *points > 0.0).collect();
        points.sort_by(f64::total_cmp);
        points.get(points.len().saturating_sub(1) / 2).copied().unwrap_or(0.0)
    }
}

/// Returns a message that names the tests with negative scores, or `None` if there are none.
pub(crate) fn explain_deductions(scored: &[(TestCounts, Score)]) -> Option<String> {
    let deducted = || scored.iter().filter(|(_, score)| score.points < 0.0);
    let tests = listed(&deducted().map(|(test, _)| test.test.as_str()).collect::<Vec<_>>())?;
    let cost = format_cost(deducted().map(|(_, score)| *score).sum());
    let count = plural(deducted().count() as u64, "failed test");
    Some(format!("{count} without points cost {cost}: {tests}"))
}

/// Formats a negative `score` as a cost, such as "1.5 points".
fn format_cost(score: Score) -> String {
    let points = Score { points: -score.points, ..score }.rounded().points;
    let unit = if (points - 1.0).abs() < f64::EPSILON { "point" } else { "points" };
    format!("{points} {unit}")
}

impl TestReport {
    /// Describes what this test has earned or cost, for example `0 of 2 points`. Returns `None` if
    /// the session awards no points, or if the test does not affect them.
    pub(crate) fn describe_score(&self) -> Option<String> {
        let score = self.score.map(Score::rounded).filter(|score| score.of > 0.0);
        let earned = score.map(|Score { points, of }| format!("{points} of {of} points"));
        earned.or_else(|| self.describe_deduction())
    }

    /// Returns whether a run had a safety violation, and this test deducts points for violations.
    /// The result does not consider whether the course has turned these deductions off.
    pub(crate) fn has_costly_violation(&self) -> bool {
        self.deducts_for_violations
            && self.failures.iter().any(|failure| failure.kind == FailureKind::Safety)
    }

    /// Returns a phrase such as "costs 1 point", if this test is worth 0 points and its failure
    /// reduces the score.
    pub(crate) fn describe_deduction(&self) -> Option<String> {
        let score = self.score.filter(|score| score.points < 0.0)?;
        Some(format!("costs {}", format_cost(score)))
    }
}

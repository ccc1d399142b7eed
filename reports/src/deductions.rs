//! Computes and explains the points that a safety violation costs in a test without points.
//!
//! Some suites have tests without points, so that adding such a test does not change the suite's
//! total. A violation in such a test still proves that the submission is unsafe. It therefore costs
//! as much as one other test of the suite. A suite never gives less than 0 points.

use protocol::FailureKind;

use crate::counts::{SuiteCounts, TestCounts};
use crate::model::{Report, TestReport};
use crate::remarks::{Subject, listed};
use crate::score::{Scheme, Score};
use crate::units::plural;

/// The rule for deductions, as reports state it.
const RULE: &str =
    "a safety violation in a test without points costs as much as one other test of its suite";

impl Scheme {
    /// Adds a note about deductions if the scored `report` contains only tests without points. Its
    /// score is then always "0 of 0 points", although a violation costs points in a graded run.
    pub(crate) fn note_hidden_cost(&self, report: &mut Report) {
        let note = format!("{RULE}. To see this cost in the points, run the whole suite");
        let has_no_points = report.tests().all(|test| test.points == 0)
            && report.score.as_ref().is_some_and(|marks| marks.score.of <= 0.0);
        let deducts =
            !self.skips_deductions && report.tests().any(|test| test.deducts_for_violations);
        if has_no_points && deducts && !report.notes.contains(&note) {
            report.add_note(&note, Subject::Session);
        }
    }

    /// Returns whether `test` has a safety violation that must cost points.
    pub(crate) fn charges_for_violation(&self, test: &TestCounts) -> bool {
        test.has_costly_violation && !self.skips_deductions
    }

    /// Returns how many points `suite` loses because of a safety violation in `test`. Only a test
    /// that is worth 0 points causes such a deduction. All deductions together never exceed the
    /// points that the suite has earned.
    pub(crate) fn deduction(&self, suite: &SuiteCounts, test: &TestCounts) -> f64 {
        let has_deduction = |test: &&TestCounts| {
            self.charges_for_violation(test) && self.max_points(suite, test) <= 0.0
        };
        if !has_deduction(&test) {
            return 0.0;
        }
        let earlier_tests = suite.tests.iter().take_while(|other| other.test != test.test);
        let earlier_deductions = earlier_tests.filter(has_deduction).count() as f64;
        let earned: f64 =
            suite.tests.iter().map(|test| self.score_without_deduction(suite, test).points).sum();
        let cost = self.points_of_typical_test(suite);
        (earned - earlier_deductions * cost).clamp(0.0, cost)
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
    let is_unpaid = |(test, score): &&(TestCounts, Score)| {
        test.has_costly_violation && score.of <= 0.0 && score.points >= 0.0
    };
    let remainder = match scored.iter().filter(is_unpaid).count() {
        0 => String::new(),
        count => format!(
            ". Violations in {} cost nothing more, because a suite never gives less than 0 points",
            plural(count as u64, "other test")
        ),
    };
    Some(format!("safety violations cost {cost} in these tests without points: {tests}{remainder}"))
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
        earned.or_else(|| self.describe_deduction().map(|cost| format!("a violation {cost}")))
    }

    /// Returns whether a run had a safety violation, and this test deducts points for violations.
    /// The result does not consider whether the course has turned these deductions off.
    pub(crate) fn has_costly_violation(&self) -> bool {
        self.deducts_for_violations
            && self.failures.iter().any(|failure| failure.kind == FailureKind::Safety)
    }

    /// Returns whether this test will cost points in a graded run. Returns `false` if the test is
    /// already scored, because its score then shows the cost.
    fn predicts_deduction(&self) -> bool {
        self.score.is_none() && self.points == 0 && self.has_costly_violation()
    }

    /// Returns a phrase such as "costs 1 point", if this test is worth 0 points and a safety
    /// violation in it reduces the score.
    pub(crate) fn describe_deduction(&self) -> Option<String> {
        match self.score {
            Some(score) => (score.points < 0.0).then(|| format!("costs {}", format_cost(score))),
            None => self.predicts_deduction().then(|| "costs points".to_owned()),
        }
    }
}

impl Report {
    /// Returns a remark about the tests that are worth 0 points, but whose safety violations will
    /// reduce the score in a graded run. Returns `None` if there are no such tests, or if the
    /// report has a score.
    pub(crate) fn predicted_deductions(&self) -> Option<String> {
        let tests = self.tests().filter(|test| test.predicts_deduction());
        let tests = listed(&tests.map(|test| test.id.as_str()).collect::<Vec<_>>())?;
        Some(format!("{RULE}. This applies to: {tests}"))
    }
}

//! Computes points from the results of tests, and explains the points in words.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use thiserror::Error;

use crate::counts::{SuiteCounts, TestCounts};
use crate::deductions::explain_deductions;
use crate::model::Report;
use crate::units::{count, plural};
use crate::unobserved::Unobserved;
use crate::verdict::TestVerdict;

/// The rule that decides how many points a flaky test earns. A test is flaky if it passed in only
/// some of its runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(with = "String", extend("pattern" = crate::schema::FLAKY_RULE_PATTERN)))]
pub enum Flaky {
    /// A test earns points only if all its runs passed.
    #[default]
    AllOrNothing,
    /// A test earns points in proportion to the runs that passed.
    Proportional,
    /// A test earns all its points if at least this many runs passed, and otherwise no points.
    AtLeast(u64),
}

impl fmt::Display for Flaky {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AllOrNothing => f.write_str("all-or-nothing"),
            Self::Proportional => f.write_str("proportional"),
            Self::AtLeast(runs) => write!(f, "at-least {runs}"),
        }
    }
}

/// The error for a string that is not a valid scoring rule for flaky tests.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error(
    "expected `all-or-nothing`, `proportional` or `at-least N` (N is the number of runs that must \
     pass), but found {0:?}"
)]
pub struct UnknownRule(String);

impl FromStr for Flaky {
    type Err = UnknownRule;

    fn from_str(text: &str) -> Result<Self, UnknownRule> {
        let at_least =
            || text.strip_prefix("at-least ")?.trim().parse().ok().filter(|&runs| runs > 0);
        match (text, at_least()) {
            ("all-or-nothing", _) => Ok(Self::AllOrNothing),
            ("proportional", _) => Ok(Self::Proportional),
            (_, Some(runs)) => Ok(Self::AtLeast(runs)),
            _ => Err(UnknownRule(text.to_owned())),
        }
    }
}

impl Serialize for Flaky {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Flaky {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// The scoring rules that convert test results to points.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Scheme {
    /// The rule that decides how many points a flaky test earns.
    pub flaky: Flaky,
    /// The scoring rule for tests in which a property could not be observed because of the
    /// submission's design.
    pub unobserved: Unobserved,
    /// Total points of each suite, keyed by suite ID. The points are divided among the suite's
    /// tests by weight. In a suite without an entry, each test is worth its weight.
    pub suites: BTreeMap<String, f64>,
    /// Points of individual tests, keyed by full test ID. An entry here overrides the points from
    /// `suites`.
    pub tests: BTreeMap<String, f64>,
    /// Whether the course has turned off the rules that a safety violation always costs points, and
    /// that a failed test without points costs points.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skips_deductions: bool,
}

/// The points earned and the maximum possible points.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Score {
    /// The points that were earned. The number is negative for a test without points whose failure
    /// costs points.
    #[cfg_attr(test, schemars(with = "serde_json::Number"))]
    pub points: f64,
    /// The maximum possible points.
    pub of: f64,
}

impl Score {
    /// Returns a score of zero points out of `max_points`.
    pub fn zero_out_of(max_points: f64) -> Self {
        Self { points: 0.0, of: max_points }
    }

    /// Returns the score rounded to two decimal places, which is the precision of published scores.
    #[must_use]
    pub fn rounded(self) -> Self {
        // Add a small epsilon, because a floating-point sum can fall just below a value that should
        // be rounded up.
        let round = |points: f64| (points * 100.0 + 1e-6).round() / 100.0;
        Self { points: round(self.points), of: round(self.of) }
    }
}

impl std::iter::Sum for Score {
    fn sum<I: Iterator<Item = Self>>(scores: I) -> Self {
        scores.fold(Self::default(), |sum, score| Self {
            points: sum.points + score.points,
            of: sum.of + score.of,
        })
    }
}

/// The total score of a report, and the scoring rule that was used.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Marks {
    /// The total points that the tests awarded, before any adjustment by the course.
    #[serde(flatten)]
    pub score: Score,
    /// The rule that decides how many points a flaky test earns.
    pub flaky: Flaky,
    /// Whether further points come from tests that this report does not show.
    pub partial: bool,
    /// The course's adjustment of the points, if the course made one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adjusted: Option<Adjusted>,
}

/// An adjustment that the course applied to the points from the tests, such as a late penalty or a
/// manual grade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Adjusted {
    /// The final points after the adjustment. `None` if the total is hidden from the reader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub points: Option<f64>,
    /// One-line reason for the adjustment.
    pub why: String,
}

impl fmt::Display for Adjusted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.points {
            Some(points) => write!(f, "adjusted to {points} points: {}", self.why),
            None => f.write_str(&self.why),
        }
    }
}

impl Scheme {
    /// Computes the score of each test and the total score, and stores them in `report`.
    pub fn mark(&self, report: &mut Report) {
        let counts = SuiteCounts::from_report(report);
        for (suite, counts) in report.suites.iter_mut().zip(&counts) {
            for (test, test_counts) in suite.tests.iter_mut().zip(&counts.tests) {
                // Do not round the score of a test, because programs that read the report add up
                // these scores.
                test.score = Some(self.test(counts, test_counts));
            }
        }
        let score = self.score(&counts).rounded();
        let flaky = self.flaky;
        report.score = Some(Marks { score, flaky, partial: false, adjusted: None });
        self.note_hidden_costs(report);
    }

    /// Returns messages that explain why passed tests did not earn their full points, and why tests
    /// without points cost points. The list is usually empty.
    pub fn unearned(&self, suites: &[SuiteCounts]) -> Vec<String> {
        let scored = suites.iter().flat_map(|suite| {
            suite.tests.iter().map(|test| (test.clone(), self.test(suite, test).rounded()))
        });
        let scored: Vec<(TestCounts, Score)> = scored.collect();
        let lines = explain_passed_tests(&scored).into_iter().chain(explain_deductions(&scored));
        lines.chain(explain_undecided_tests(&scored, self.flaky)).collect()
    }

    /// Computes the total score of a submission over all `suites`.
    pub fn score(&self, suites: &[SuiteCounts]) -> Score {
        suites.iter().map(|suite| self.suite(suite)).sum()
    }

    /// Computes the score of one suite.
    pub(crate) fn suite(&self, suite: &SuiteCounts) -> Score {
        suite.tests.iter().map(|test| self.test(suite, test)).sum()
    }

    /// Computes the score of one test of `suite`. The points are negative if the test has no points
    /// of its own, and its failure costs points.
    pub fn test(&self, suite: &SuiteCounts, test: &TestCounts) -> Score {
        let score = self.score_without_deduction(suite, test);
        Score { points: score.points - self.deduction(suite, test), ..score }
    }

    pub(crate) fn score_without_deduction(&self, suite: &SuiteCounts, test: &TestCounts) -> Score {
        let max_points = self.max_points(suite, test);
        let fraction = self.flaky.earned_fraction(test);
        let is_withheld = test.unobserved && self.unobserved == Unobserved::Withhold;
        // `Flaky::AtLeast` forgives some failed runs, but it must not forgive a violation.
        if is_withheld || (fraction >= 1.0 && self.charges_for_violation(test)) {
            return Score::zero_out_of(max_points);
        }
        Score { points: max_points * fraction, of: max_points }
    }

    /// Returns the maximum points that `test` can earn.
    pub(crate) fn max_points(&self, suite: &SuiteCounts, test: &TestCounts) -> f64 {
        if let Some(points) = self.tests.get(&test.test) {
            return *points;
        }
        let Some(points) = self.suites.get(&suite.suite) else { return f64::from(test.weight) };
        let others = suite.tests.iter().filter(|test| !self.tests.contains_key(&test.test));
        let weights: u32 = others.map(|test| test.weight).sum();
        // Give all the suite's points to an exploration that is the suite's only test. This special
        // case is needed because the exploration has no weight in Go labs.
        if let [_] = suite.tests[..]
            && suite.suite == "explore"
        {
            return *points;
        }
        points * f64::from(test.weight) / f64::from(weights.max(1))
    }
}

impl Flaky {
    /// Returns the fraction of its points that `test` earns, from 0 to 1.
    ///
    /// Planned runs that were not executed count as failed, and excused runs count as passed. Runs
    /// that neither passed nor failed, such as toolkit errors, are ignored. If fewer runs were
    /// requested than `AtLeast` requires, all runs must pass.
    pub(crate) fn earned_fraction(self, test: &TestCounts) -> f64 {
        let requested = test.planned.saturating_add(test.excused);
        let graded_runs = requested.saturating_sub(test.errors);
        let passed = test.passed().saturating_add(test.excused);
        let all_passed = test.verdict == TestVerdict::Pass && passed >= graded_runs;
        match self {
            _ if test.passes_on_real_clock => 1.0,
            _ if graded_runs == 0 || test.runs == 0 || test.verdict == TestVerdict::Fail => 0.0,
            _ if all_passed => 1.0,
            Self::AllOrNothing => 0.0,
            Self::Proportional => passed as f64 / graded_runs as f64,
            Self::AtLeast(runs) => f64::from(u8::from(passed >= runs.min(requested))),
        }
    }

    /// Returns how many of a test's `count` runs may fail before the test can earn no points.
    pub fn max_failed_runs(self, count: u64) -> u64 {
        match self {
            Self::AllOrNothing => 0,
            Self::Proportional => count.saturating_sub(1),
            Self::AtLeast(runs) => count.saturating_sub(runs),
        }
    }

    /// Describes the condition under which a flaky test earns its points.
    fn describe_condition(self) -> String {
        match self {
            Self::AllOrNothing => "a test earns points only if every run passes".to_owned(),
            Self::Proportional => {
                "a test earns points in proportion to the runs that passed".to_owned()
            }
            Self::AtLeast(runs) => {
                format!("a test earns points only if it passes in at least {}", plural(runs, "run"))
            }
        }
    }
}

/// Returns the lines that all output formats use to describe the score. They show the points, and
/// explain why points are lower than the verdicts suggest. Returns no lines if the report has no
/// score.
pub fn explain_points(report: &Report) -> Vec<String> {
    let Some(Marks { score: Score { points, of: max_points }, flaky, partial, adjusted }) =
        &report.score
    else {
        return Vec::new();
    };
    let suffix = if *partial {
        " for the tests shown (other tests also count toward the grade)"
    } else {
        ""
    };
    let mut lines = vec![format!("{points} of {max_points} points{suffix}")];
    lines.extend(adjusted.as_ref().map(Adjusted::to_string));
    lines.extend(explain_lost_points(report, *flaky));
    lines
}

/// Returns messages that explain why tests earned fewer points than their verdicts suggest.
fn explain_lost_points(report: &Report, flaky: Flaky) -> Vec<String> {
    let scored = report.tests().filter_map(|test| Some((test.into(), test.score?)));
    let scored: Vec<(TestCounts, Score)> = scored.collect();
    let mut lines = explain_passed_tests(&scored);
    lines.extend(explain_deductions(&scored));
    lines.extend(explain_undecided_tests(&scored, flaky));
    let lost_points = |(test, score): &&(TestCounts, Score)| {
        test.verdict == TestVerdict::Flaky && score.of > 0.0 && score.points < score.of
    };
    if let n_tests @ 1.. = scored.iter().filter(lost_points).count() as u64 {
        let effect = if flaky == Flaky::Proportional {
            "earned only partial points"
        } else {
            "earned no points"
        };
        let tests = plural(n_tests, "flaky test");
        let has_violation =
            scored.iter().filter(lost_points).any(|(test, _)| test.has_costly_violation);
        let suffix = match flaky {
            Flaky::AtLeast(_) if has_violation => ", and no run violates safety",
            _ => "",
        };
        lines.push(format!("{tests} {effect}: {}{suffix}", flaky.describe_condition()));
    }
    let requested = scored.iter().map(|(test, _)| test.planned.saturating_add(test.excused));
    let planned = requested.max().unwrap_or(0);
    if let Flaky::AtLeast(required) = flaky
        && (1..required).contains(&planned)
    {
        let planned = plural(planned, "run");
        lines.push(format!(
            "the rule for flaky tests is `{flaky}`, but no test has more than {planned}, so every \
             run must pass"
        ));
    }
    lines
}

/// Returns a message about the tests with failed runs whose missing runs could have earned points
/// under the rule `flaky`. Returns `None` if there is no such test.
fn explain_undecided_tests(scored: &[(TestCounts, Score)], flaky: Flaky) -> Option<String> {
    let is_undecided = |(test, score): &&(TestCounts, Score)| {
        let max_failed = flaky.max_failed_runs(test.planned.saturating_add(test.excused));
        let has_missing_runs = test.runs.saturating_add(test.errors) < test.planned;
        has_missing_runs && (1..=max_failed).contains(&test.failed) && score.points < score.of
    };
    let tests = scored.iter().filter(is_undecided).count() as u64;
    (tests > 0).then(|| {
        format!(
            "{} with failed runs did not get all planned runs. The score may be too low, because \
             the missing runs count as failed",
            plural(tests, "test")
        )
    })
}

/// Returns messages that explain why passed tests earned less than their maximum. If the submission
/// earned no points at all, a message also reports the passed tests that are worth no points.
fn explain_passed_tests(scored: &[(TestCounts, Score)]) -> Vec<String> {
    let passed = || scored.iter().filter(|(test, _)| test.verdict == TestVerdict::Pass);
    let mut lines = Vec::new();
    let reduced = passed().filter(|(_, score)| score.points < score.of);
    let (withheld, incomplete): (Vec<_>, Vec<_>) =
        reduced.partition(|(test, _)| test.unobserved && test.runs + test.errors >= test.planned);
    if let n_tests @ 1.. = withheld.len() as u64 {
        lines.push(format!(
            "{} passed but earned no points, because the grader could not check some properties in \
             the submission's custom messages",
            plural(n_tests, "test"),
        ));
    }
    let mut incomplete = incomplete.into_iter();
    if let Some((first, _)) = incomplete.next() {
        let tests = 1 + incomplete.count() as u64;
        let (id, finished, planned) =
            (&first.test, count(first.runs), plural(first.planned, "run"));
        lines.push(format!(
            "{} passed but did not earn full points, because some planned runs were not completed \
             (`{id}` completed {finished} of {planned})",
            plural(tests, "test"),
        ));
    }
    let has_points = scored.iter().any(|(_, score)| score.points > 0.0);
    if let n_tests @ 1.. = passed().filter(|(_, score)| score.of <= 0.0).count() as u64
        && !has_points
    {
        let are = if n_tests == 1 { "is" } else { "are" };
        lines.push(format!("{} passed but {are} worth 0 points", plural(n_tests, "test")));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scoring_rule_for_flaky_tests_round_trips_through_text() {
        for rule in [Flaky::AllOrNothing, Flaky::Proportional, Flaky::AtLeast(18)] {
            assert_eq!(rule.to_string().parse(), Ok(rule));
        }
        let error = "at-least 0".parse::<Flaky>().expect_err("none is no rule").to_string();
        assert!(error.starts_with("expected `all-or-nothing`"), "{error}");
    }
}

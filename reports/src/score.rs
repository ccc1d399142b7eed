//! From the runs of tests to points, and what is said of them.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use thiserror::Error;

use crate::counts::{SuiteCounts, TestCounts};
use crate::model::Report;
use crate::units::{count, plural};
use crate::unobserved::Unobserved;
use crate::verdict::TestVerdict;

/// Rule for the points of a test that passed in some of its runs only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(with = "String", extend("pattern" = crate::schema::FLAKY)))]
pub enum Flaky {
    /// Nothing: a test passes in all of its runs, or not.
    #[default]
    AllOrNothing,
    /// The part of its runs that passed.
    Proportional,
    /// All of its points where at least so many runs passed, else nothing.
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

/// A text that names no rule for flaky tests.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("expected `all-or-nothing`, `proportional` or `at-least N` (runs), not {0:?}")]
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

/// How points are given.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Scheme {
    /// Rule for the points of flaky tests.
    pub flaky: Flaky,
    /// Rule for the points of tests with properties that the submission left unobserved.
    pub unobserved: Unobserved,
    /// Points of a suite, by id, shared among its tests by their weights. Without an entry a test
    /// has its own weight in points.
    pub suites: BTreeMap<String, f64>,
    /// Points of a test, by full id; these come first.
    pub tests: BTreeMap<String, f64>,
}

/// Points that were reached, of those that there were.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Score {
    /// Points reached.
    pub points: f64,
    /// Points that there are.
    pub of: f64,
}

impl Score {
    /// None, of `of`.
    pub fn none_of(of: f64) -> Self {
        Self { points: 0.0, of }
    }

    /// Rounded to hundredths, as scores are published.
    #[must_use]
    pub fn rounded(self) -> Self {
        // A sum of thirds may be a hair less than the half that is rounded up.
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

/// The points of a report, and by which rule they are given.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Marks {
    /// The points that its tests give.
    #[serde(flatten)]
    pub score: Score,
    /// Rule for the points of flaky tests.
    pub flaky: Flaky,
    /// Whether tests give points that are not in the report.
    pub partial: bool,
    /// The points after changes by the course, if it made any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub adjusted: Option<Adjusted>,
}

/// The points after a course changed those that tests gave: fewer for late submissions, others by
/// hand.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Adjusted {
    /// The points that count; none where the reader is not to know the sum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub points: Option<f64>,
    /// Reason for the change, in one line.
    pub why: String,
}

impl fmt::Display for Adjusted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.points {
            Some(points) => write!(f, "{points} points count: {}", self.why),
            None => f.write_str(&self.why),
        }
    }
}

impl Scheme {
    /// Writes points into the report, and into each of its tests.
    pub fn mark(&self, report: &mut Report) {
        let counts = SuiteCounts::of(report);
        for (suite, counts) in report.suites.iter_mut().zip(&counts) {
            for (test, counts_of_test) in suite.tests.iter_mut().zip(&counts.tests) {
                // Not rounded, since readers add up those that they see.
                test.score = Some(self.test(counts, counts_of_test));
            }
        }
        let score = self.score(&counts).rounded();
        let flaky = self.flaky;
        report.score = Some(Marks { score, flaky, partial: false, adjusted: None });
    }

    /// Why tests that pass give fewer points than that promises; often nothing.
    pub fn unearned(&self, suites: &[SuiteCounts]) -> Vec<String> {
        let scored = suites.iter().flat_map(|suite| {
            suite.tests.iter().map(|test| (test.clone(), self.test(suite, test).rounded()))
        });
        unearned(&scored.collect::<Vec<_>>())
    }

    /// The score of a submission.
    pub fn score(&self, suites: &[SuiteCounts]) -> Score {
        suites.iter().map(|suite| self.suite(suite)).sum()
    }

    /// The score of one suite.
    pub fn suite(&self, suite: &SuiteCounts) -> Score {
        suite.tests.iter().map(|test| self.test(suite, test)).sum()
    }

    /// The score of one test of `suite`.
    pub fn test(&self, suite: &SuiteCounts, test: &TestCounts) -> Score {
        let of = self.points(suite, test);
        if test.unobserved && self.unobserved == Unobserved::Withhold {
            return Score::none_of(of);
        }
        Score { points: of * self.flaky.credit(test), of }
    }

    /// The points that the test is worth.
    fn points(&self, suite: &SuiteCounts, test: &TestCounts) -> f64 {
        if let Some(points) = self.tests.get(&test.test) {
            return *points;
        }
        let Some(points) = self.suites.get(&suite.suite) else { return f64::from(test.weight) };
        let others = suite.tests.iter().filter(|test| !self.tests.contains_key(&test.test));
        let weights: u32 = others.map(|test| test.weight).sum();
        // In Go, the exploration is a suite's only test, and has no weight.
        if let [_] = suite.tests[..]
            && suite.suite == "explore"
        {
            return *points;
        }
        points * f64::from(test.weight) / f64::from(weights.max(1))
    }
}

impl Flaky {
    /// The part of its points that the test gets, from 0 to 1. Runs that were planned and not made
    /// count as failed, and runs in which the toolkit failed as neither. Of fewer planned runs than
    /// a rule asks for, all must pass.
    fn credit(self, test: &TestCounts) -> f64 {
        let counted = test.planned.saturating_sub(test.errors);
        let all = test.verdict == TestVerdict::Pass && test.passed() >= counted;
        match self {
            _ if test.passes_on_real_clock => 1.0,
            _ if counted == 0 || test.runs == 0 || test.verdict == TestVerdict::Fail => 0.0,
            _ if all => 1.0,
            Self::AllOrNothing => 0.0,
            Self::Proportional => test.passed() as f64 / counted as f64,
            Self::AtLeast(runs) => f64::from(u8::from(test.passed() >= runs.min(test.planned))),
        }
    }

    /// The condition on which a flaky test gets its points, in words.
    fn demand(self) -> String {
        match self {
            Self::AllOrNothing => "every run must pass".to_owned(),
            Self::Proportional => "points are in proportion to the runs that passed".to_owned(),
            Self::AtLeast(runs) => format!("{} must pass", plural(runs, "run")),
        }
    }
}

/// The points of a report in words, the same wherever they are shown: how many, and why there are
/// fewer than its verdicts promise. None where points are not given.
pub fn story(report: &Report) -> Vec<String> {
    let Some(Marks { score: Score { points, of }, flaky, partial, adjusted }) = &report.score
    else {
        return Vec::new();
    };
    let rest = if *partial { " for the tests shown; others give points, too" } else { "" };
    let mut lines = vec![format!("{points} of {of} points{rest}")];
    lines.extend(adjusted.as_ref().map(Adjusted::to_string));
    lines.extend(why(report, *flaky));
    lines
}

/// Reasons why tests give fewer points than their verdicts promise.
fn why(report: &Report, flaky: Flaky) -> Vec<String> {
    let scored = report.tests().filter_map(|test| Some((test.into(), test.score?)));
    let scored: Vec<(TestCounts, Score)> = scored.collect();
    let mut lines = unearned(&scored);
    let short = |(test, score): &&(TestCounts, Score)| {
        test.verdict == TestVerdict::Flaky && score.points < score.of
    };
    if let some @ 1.. = scored.iter().filter(short).count() as u64 {
        let fewer =
            if flaky == Flaky::Proportional { "gave fewer points" } else { "gave no points" };
        let tests = plural(some, "flaky test");
        lines.push(format!("{tests} {fewer}: {}", flaky.demand()));
    }
    let planned = scored.iter().map(|(test, _)| test.planned).max().unwrap_or(0);
    if let Flaky::AtLeast(asked) = flaky
        && (1..asked).contains(&planned)
    {
        let planned = plural(planned, "run");
        lines.push(format!("{flaky}, but no test has more than {planned}, so all runs must pass"));
    }
    lines
}

/// Why tests that pass give fewer points than they are worth, or are worth none although there are
/// no others.
fn unearned(scored: &[(TestCounts, Score)]) -> Vec<String> {
    let passed = || scored.iter().filter(|(test, _)| test.verdict == TestVerdict::Pass);
    let mut lines = Vec::new();
    let short = passed().filter(|(_, score)| score.points < score.of);
    let (withheld, short): (Vec<_>, Vec<_>) =
        short.partition(|(test, _)| test.unobserved && test.runs + test.errors >= test.planned);
    if let some @ 1.. = withheld.len() as u64 {
        lines.push(format!(
            "{} passed and {} no points, because the submission's own messages hide properties \
             from the checkers",
            plural(some, "test"),
            if some == 1 { "gives" } else { "give" },
        ));
    }
    let mut short = short.into_iter();
    if let Some((first, _)) = short.next() {
        let tests = 1 + short.count() as u64;
        let (id, made, planned) = (&first.test, count(first.runs), plural(first.planned, "run"));
        lines.push(format!(
            "{} passed and {} fewer points or none, because not all runs were made ({id}: {made} \
             of {planned})",
            plural(tests, "test"),
            if tests == 1 { "gives" } else { "give" },
        ));
    }
    let earned = scored.iter().any(|(_, score)| score.points > 0.0);
    if let some @ 1.. = passed().filter(|(_, score)| score.of <= 0.0).count() as u64
        && !earned
    {
        let are = if some == 1 { "is" } else { "are" };
        lines.push(format!("{} passed and {are} worth no points", plural(some, "test")));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_reads_back() {
        for rule in [Flaky::AllOrNothing, Flaky::Proportional, Flaky::AtLeast(18)] {
            assert_eq!(rule.to_string().parse(), Ok(rule));
        }
        let error = "at-least 0".parse::<Flaky>().expect_err("none is no rule").to_string();
        assert!(error.starts_with("expected `all-or-nothing`"), "{error}");
    }
}

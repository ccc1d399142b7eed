//! Defines how points are awarded, and which test results are hidden from students.

use std::collections::BTreeMap;

use protocol::Catalogue;
use regex_lite::Regex;
use reports::gradescope::{Output, Visibility};
use reports::score::{Flaky, Scheme};
use reports::units::plural;
use reports::unobserved::Unobserved;

use crate::exit::{Result, Stop};
use crate::settings::{Settings, TestOutput};
use crate::suggest::hint;

/// The rules from the settings file for awarding points and for hiding test results from students.
#[derive(Clone, Debug, Default)]
pub struct ScoringRules {
    /// The scheme for awarding points to suites and tests.
    pub scheme: Scheme,
    /// Whether the settings file sets any key in its `[points]` table.
    pub has_point_settings: bool,
    /// Patterns for the tests whose results students never see.
    pub hidden_tests: TestPatterns,
    /// Patterns for the tests whose results students see only after uploads have closed.
    after_due_date: TestPatterns,
    /// Patterns for the tests whose results students see only after the grades are published.
    after_published: TestPatterns,
    /// Format of each test's output on Gradescope.
    pub(crate) output: Output,
    /// Whether submissions are ranked on Gradescope's leaderboard.
    pub(crate) has_leaderboard: bool,
}

impl ScoringRules {
    /// Returns all settings that affect points as a JSON value. The value contains no Rust field
    /// names, so renaming a field does not change it.
    pub fn points_key(&self) -> serde_json::Value {
        let Scheme { flaky, unobserved, suites, tests, skips_deductions } = &self.scheme;
        let key = serde_json::json!([flaky, *unobserved == Unobserved::Withhold, suites, tests]);
        // Add `skips_deductions` to the key only if it is true. Classes that were graded before
        // this setting existed have stored a hash of the key, and that hash must stay valid.
        if *skips_deductions { serde_json::json!([key, "no deductions"]) } else { key }
    }

    /// Reads the rules for points and hidden tests from `settings`.
    pub fn new(settings: &Settings) -> Result<Self> {
        let scheme = Scheme {
            flaky: settings.points.flaky.unwrap_or_default(),
            unobserved: settings.points.unobserved.unwrap_or_default(),
            suites: settings
                .points
                .suites
                .iter()
                .map(|(id, points)| (id.clone(), points.0))
                .collect(),
            tests: settings
                .points
                .tests
                .iter()
                .map(|(id, points)| (id.clone(), points.0))
                .collect(),
            skips_deductions: settings.points.deduct_for_violations == Some(false),
        };
        let results = &settings.results;
        let points = &settings.points;
        let has_point_settings = points.flaky.is_some()
            || points.unobserved.is_some()
            || points.deduct_for_violations.is_some()
            || !points.suites.is_empty()
            || !points.tests.is_empty();
        Ok(Self {
            scheme,
            has_point_settings,
            hidden_tests: TestPatterns::new("hidden", &settings.hidden)?,
            after_due_date: TestPatterns::new("after-due-date", &results.after_due_date)?,
            after_published: TestPatterns::new("after-published", &results.after_published)?,
            output: match results.output {
                None | Some(TestOutput::Text) => Output::Text,
                Some(TestOutput::Ansi) => Output::Ansi,
                Some(TestOutput::Md) => Output::Markdown,
            },
            has_leaderboard: results.leaderboard,
        })
    }

    /// Hides the tests with the full IDs `ids`, unless the settings already hide them in some way.
    pub fn hide(&mut self, ids: &[String]) {
        let visible = ids.iter().filter(|id| self.visibility(id) == Visibility::Visible);
        let patterns = visible.map(|id| Regex::new(&format!("^{}$", regex_lite::escape(id))));
        let patterns: Vec<Regex> = patterns.flatten().collect();
        self.hidden_tests.0.extend(patterns);
    }

    /// Returns an error if the course requires more passing runs of a test than the `count` runs
    /// that are planned.
    ///
    /// Call this only if points are awarded. A student's quick run may have fewer runs.
    pub fn check_run_count(&self, count: u64) -> Result<()> {
        match self.scheme.flaky {
            Flaky::AtLeast(min_passes) if min_passes > count => Err(Stop::usage(format!(
                "the setting `flaky = \"at-least {min_passes}\"` requires {min_passes} passing \
                 runs, but each test gets only {}. Raise `count` to at least {min_passes}",
                plural(count, "run")
            ))),
            _ => Ok(()),
        }
    }

    /// Returns when students may see the result of the test with the full ID `id`. If several
    /// settings match the test, the most restrictive setting applies.
    pub(crate) fn visibility(&self, id: &str) -> Visibility {
        let restrictions = [
            (&self.hidden_tests, Visibility::Hidden),
            (&self.after_published, Visibility::AfterPublished),
            (&self.after_due_date, Visibility::AfterDueDate),
        ];
        let restriction = restrictions.into_iter().find(|(patterns, _)| patterns.is_match(id));
        restriction.map_or(Visibility::Visible, |(_, visibility)| visibility)
    }

    /// Returns an error if a suite ID, test ID or pattern in the settings file matches nothing in
    /// the catalogue. Without this check, a typo could silently withhold points or reveal a hidden
    /// test.
    pub fn check(&self, catalogue: &Catalogue) -> Result<()> {
        let suites: Vec<&str> = catalogue.suites.iter().map(|suite| suite.id.as_str()).collect();
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let tests: Vec<&str> = tests.map(|test| test.id.as_str()).collect();
        check_ids_exist("suite", "points.suites", &self.scheme.suites, &suites)?;
        check_ids_exist("test", "points.tests", &self.scheme.tests, &tests)?;
        match self.first_unmatched_pattern(&tests) {
            None => Ok(()),
            Some((key, pattern)) => Err(Stop::usage(format!(
                "`{key}` in `grader.toml` contains the pattern {pattern:?}, which matches no test. \
                 Run `grader list` to see all tests"
            ))),
        }
    }

    /// Returns the first ID in the `[points]` settings that is not in `suites` or `tests`, as
    /// (table name, ID).
    pub fn first_unknown_id(
        &self,
        suites: &[&str],
        tests: &[&str],
    ) -> Option<(&'static str, &str)> {
        let Scheme { suites: suite_points, tests: test_points, .. } = &self.scheme;
        let suite = find_unknown_id(suite_points, suites).map(|id| ("points.suites", id));
        suite.or_else(|| Some(("points.tests", find_unknown_id(test_points, tests)?)))
    }

    /// Returns the first pattern for hidden tests that matches none of `tests`, as (settings key,
    /// pattern).
    pub fn first_unmatched_pattern(&self, tests: &[&str]) -> Option<(&'static str, &str)> {
        let patterns = [
            ("hidden", &self.hidden_tests),
            ("after-due-date", &self.after_due_date),
            ("after-published", &self.after_published),
        ];
        patterns.into_iter().find_map(|(key, patterns)| {
            let is_unmatched = |pattern: &&Regex| !tests.iter().any(|test| pattern.is_match(test));
            Some((key, patterns.0.iter().find(is_unmatched)?.as_str()))
        })
    }
}

/// Regular expressions that are matched against full test IDs.
#[derive(Clone, Debug, Default)]
pub struct TestPatterns(pub(super) Vec<Regex>);

impl TestPatterns {
    /// Compiles `patterns`. `key` is their key in the settings file, for the error message.
    fn new(key: &str, patterns: &[String]) -> Result<Self> {
        let compile = |pattern: &String| {
            Regex::new(pattern).map_err(|error| {
                Stop::usage(format!(
                    "`{key}` in `grader.toml` contains {pattern:?}, which is not a valid regular \
                     expression: {error}"
                ))
            })
        };
        patterns.iter().map(compile).collect::<Result<Vec<_>, _>>().map(Self)
    }

    /// Returns the patterns of all tests that are hidden from students, either permanently or until
    /// a later time.
    pub fn ever_hidden(settings: &Settings) -> Result<Self> {
        let ScoringRules { hidden_tests, after_due_date, after_published, .. } =
            ScoringRules::new(settings)?;
        Ok(Self([hidden_tests.0, after_due_date.0, after_published.0].concat()))
    }

    /// Returns whether there are no patterns.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the patterns as they are written in the settings file.
    pub fn as_strings(&self) -> Vec<&str> {
        self.0.iter().map(Regex::as_str).collect()
    }

    /// Returns whether any pattern matches the full test ID `id`.
    pub fn is_match(&self, id: &str) -> bool {
        self.0.iter().any(|pattern| pattern.is_match(id))
    }
}

/// Returns an error if `points` contains an ID that is not in `known_ids`.
fn check_ids_exist(
    item_kind: &str,
    table: &str,
    points: &BTreeMap<String, f64>,
    known_ids: &[&str],
) -> Result<()> {
    let Some(id) = find_unknown_id(points, known_ids) else { return Ok(()) };
    let hint = hint(id, known_ids.iter().copied());
    Err(Stop::usage(format!(
        "the `[{table}]` table in `grader.toml` gives points to `{id}`, but there is no such \
         {item_kind}{hint}. Run `grader list` to see all suites and tests"
    )))
}

/// Returns the first ID in `points` that is not in `known_ids`.
fn find_unknown_id<'a>(points: &'a BTreeMap<String, f64>, known_ids: &[&str]) -> Option<&'a str> {
    points.keys().map(String::as_str).find(|id| !known_ids.contains(id))
}

//! How points are given, and which results students do not see.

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

/// The rules of the settings file for points and for results that students do not see.
#[derive(Clone, Debug, Default)]
pub struct Marking {
    /// How points are given.
    pub scheme: Scheme,
    /// Whether the course sets how points are given.
    pub is_set: bool,
    /// Tests that students do not see.
    pub hidden: Patterns,
    /// Tests that students see when nobody can submit any more.
    after_due_date: Patterns,
    /// Tests that students see when grades are published.
    after_published: Patterns,
    /// Format of the text about a test, for Gradescope.
    pub output: Output,
    /// Whether Gradescope compares submissions.
    pub(crate) leaderboard: bool,
}

impl Marking {
    /// All that points are given by, in a form that outlasts any renaming in the code.
    pub fn points_key(&self) -> serde_json::Value {
        let Scheme { flaky, unobserved, suites, tests } = &self.scheme;
        serde_json::json!([flaky, *unobserved == Unobserved::Withhold, suites, tests])
    }

    /// Reads the rules.
    pub fn new(settings: &Settings) -> Result<Self> {
        let scheme = Scheme {
            flaky: settings.points.flaky.unwrap_or_default(),
            unobserved: settings.points.unobserved.unwrap_or_default(),
            suites: settings.points.suites.iter().map(|(id, of)| (id.clone(), of.0)).collect(),
            tests: settings.points.tests.iter().map(|(id, of)| (id.clone(), of.0)).collect(),
        };
        let results = &settings.results;
        let points = &settings.points;
        let is_set = points.flaky.is_some()
            || points.unobserved.is_some()
            || !points.suites.is_empty()
            || !points.tests.is_empty();
        Ok(Self {
            scheme,
            is_set,
            hidden: Patterns::new("hidden", &settings.hidden)?,
            after_due_date: Patterns::new("after-due-date", &results.after_due_date)?,
            after_published: Patterns::new("after-published", &results.after_published)?,
            output: match results.output {
                None | Some(TestOutput::Text) => Output::Text,
                Some(TestOutput::Ansi) => Output::Ansi,
                Some(TestOutput::Md) => Output::Markdown,
            },
            leaderboard: results.leaderboard,
        })
    }

    /// Refuses `count` runs of each test where the course asks for more that pass: points that
    /// count are not given for fewer. A student's quick run need not have so many.
    pub fn check_count(&self, count: u64) -> Result<()> {
        match self.scheme.flaky {
            Flaky::AtLeast(runs) if runs > count => Err(Stop::usage(format!(
                "`flaky = \"at-least {runs}\"` can never be reached with {}; raise --count",
                plural(count, "run")
            ))),
            _ => Ok(()),
        }
    }

    /// When students see the test with this full id. For a test that is named more than once, the
    /// latest time counts.
    pub(crate) fn visibility(&self, id: &str) -> Visibility {
        let later = [
            (&self.hidden, Visibility::Hidden),
            (&self.after_published, Visibility::AfterPublished),
            (&self.after_due_date, Visibility::AfterDueDate),
        ];
        let found = later.into_iter().find(|(tests, _)| tests.is_match(id));
        found.map_or(Visibility::Visible, |(_, visibility)| visibility)
    }

    /// Refuses names and patterns in the settings file that match nothing in the catalogue: points
    /// that are silently not given, and tests that are silently shown, are worse than an error.
    pub fn check(&self, catalogue: &Catalogue) -> Result<()> {
        let suites: Vec<&str> = catalogue.suites.iter().map(|suite| suite.id.as_str()).collect();
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let tests: Vec<&str> = tests.map(|test| test.id.as_str()).collect();
        known("suite", "points.suites", &self.scheme.suites, &suites)?;
        known("test", "points.tests", &self.scheme.tests, &tests)?;
        match self.unmatched(&tests) {
            None => Ok(()),
            Some((key, pattern)) => Err(Stop::usage(format!(
                "`{key}` in grader.toml: no test matches {pattern:?}; `grader list` names them"
            ))),
        }
    }

    /// The first name under `points` that is none of these `suites` and `tests`, and its table.
    pub fn unknown(&self, suites: &[&str], tests: &[&str]) -> Option<(&'static str, &str)> {
        let Scheme { suites: of_suites, tests: of_tests, .. } = &self.scheme;
        let suite = stranger(of_suites, suites).map(|id| ("points.suites", id));
        suite.or_else(|| Some(("points.tests", stranger(of_tests, tests)?)))
    }

    /// The first pattern that none of these `tests` matches, and its key.
    pub fn unmatched(&self, tests: &[&str]) -> Option<(&'static str, &str)> {
        let patterns = [
            ("hidden", &self.hidden),
            ("after-due-date", &self.after_due_date),
            ("after-published", &self.after_published),
        ];
        patterns.into_iter().find_map(|(key, patterns)| {
            let is_unmatched = |pattern: &&Regex| !tests.iter().any(|test| pattern.is_match(test));
            Some((key, patterns.0.iter().find(is_unmatched)?.as_str()))
        })
    }
}

/// Regular expressions for the full ids of tests.
#[derive(Clone, Debug, Default)]
pub struct Patterns(pub(super) Vec<Regex>);

impl Patterns {
    /// Reads those under `key` of the settings file.
    fn new(key: &str, patterns: &[String]) -> Result<Self> {
        let read = patterns.iter().map(|pattern| Regex::new(pattern)).collect::<Result<_, _>>();
        read.map(Self).map_err(|error| {
            Stop::usage(format!("`{key}` in grader.toml is not a regular expression: {error}"))
        })
    }

    /// Reads those of the tests that students never see, or only later.
    pub(super) fn ever_hidden(settings: &Settings) -> Result<Self> {
        let Marking { hidden, after_due_date, after_published, .. } = Marking::new(settings)?;
        Ok(Self([hidden.0, after_due_date.0, after_published.0].concat()))
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// As they were written.
    pub fn texts(&self) -> Vec<&str> {
        self.0.iter().map(Regex::as_str).collect()
    }

    /// Whether one of them matches the test `id`.
    pub fn is_match(&self, id: &str) -> bool {
        self.0.iter().any(|pattern| pattern.is_match(id))
    }
}

/// Refuses points for what is not `known`.
fn known(what: &str, table: &str, points: &BTreeMap<String, f64>, known: &[&str]) -> Result<()> {
    let Some(id) = stranger(points, known) else { return Ok(()) };
    let hint = hint(id, known.iter().copied());
    Err(Stop::usage(format!("[{table}] in grader.toml: there is no {what} `{id}`{hint}")))
}

/// The first of those that get `points` that is not `known`.
fn stranger<'a>(points: &'a BTreeMap<String, f64>, known: &[&str]) -> Option<&'a str> {
    points.keys().map(String::as_str).find(|id| !known.contains(id))
}

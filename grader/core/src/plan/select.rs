//! Selects the tests in the catalogue that match the user's request.

mod filter;
pub mod name;

use std::collections::BTreeSet;

use protocol::{Catalogue, SuiteInfo, TestInfo};
use regex_lite::Regex;
use reports::remarks;

use self::filter::Filter;
use self::name::Name;
use super::scoring::TestPatterns;
use crate::exit::{NO_TESTS, Result, Stop};
use crate::lab::{Lab, Labs, NETWORK_SUITE};
use crate::suggest::hint;
use crate::terminal;

/// The criteria by which the user selected tests.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// The [names](Name) that were given without an option. An empty list does not restrict the
    /// selection.
    pub names: Vec<String>,
    /// IDs of the selected suites. If the list is empty, the other criteria and the defaults decide
    /// which suites are selected.
    pub suites: Vec<String>,
    /// The values of `--test`. If there are any, a test must match one of them.
    pub patterns: Vec<Regex>,
    /// The names of the tests to leave out.
    pub skipped: Vec<String>,
    /// Full test IDs to which the selection is restricted. `None` means no restriction.
    pub only_ids: Option<BTreeSet<String>>,
    /// Whether to run the exploration suites, regardless of the other criteria.
    pub includes_exploration: bool,
    /// Which matching suites are selected although the submission does not implement them.
    pub coverage: Coverage,
    /// Whether the submission is written in another language than Rust, so that it cannot implement
    /// every suite.
    pub is_other_language: bool,
    /// The tests that error messages must not list or suggest, because the course hides them.
    pub unmentioned: TestPatterns,
}

/// Specifies which matching suites are selected although the submission does not implement them.
/// Their tests fail. A suite or lab that the user specifies by name is always selected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Coverage {
    /// The suites of a lab's main contract, if the submission implements any part of that lab. This
    /// is for the user's own work in progress.
    #[default]
    MainContracts,
    /// All required suites of a lab, if the submission implements any part of that lab. An
    /// untrusted submission then cannot avoid a suite by leaving out its contract.
    StartedLabs,
    /// Like `StartedLabs`, but regardless of the submission's language, and a substring or pattern
    /// selects every match. All submissions then have the same maximum score.
    ForPoints,
    /// Every suite that concerns the course. This is for listing tests, not for running them.
    Everything,
}

impl Selection {
    /// Creates a selection from the values of the flags `--suite` and `--test`.
    pub fn new(suites: Vec<String>, tests: &[String]) -> Result<Self> {
        let parse = |pattern: &String| {
            Regex::new(pattern).map_err(|error| {
                Stop::usage(format!(
                    "the `--test` pattern {pattern:?} is not a valid regular expression: {error}"
                ))
            })
        };
        let patterns = tests.iter().map(parse).collect::<Result<_>>()?;
        Ok(Self { suites, patterns, ..Self::default() })
    }

    /// Describes the values of `--test` and `--skip` in one line.
    pub fn describe_patterns(&self) -> String {
        let patterns: Vec<&str> = self.patterns.iter().map(Regex::as_str).collect();
        let skipped = self.skipped.iter().map(|name| format!(" --skip {name}"));
        (patterns.join("|") + &skipped.collect::<String>()).trim_prefix(" ").to_owned()
    }

    /// Returns whether the user requested suites or tests by name.
    pub(crate) fn has_explicit_names(&self) -> bool {
        !self.suites.is_empty() || !self.names.is_empty()
    }

    /// Returns whether the selection is restricted by names, by a pattern or by a list of test IDs.
    pub fn is_restricted(&self) -> bool {
        self.has_explicit_names() || !self.patterns.is_empty() || self.only_ids.is_some()
    }

    /// Returns the selected suites in catalogue order, each with only its selected tests. Returns
    /// an error if a name is unknown or no test is selected.
    pub fn apply(&self, catalogue: &Catalogue) -> Result<Vec<SuiteInfo>> {
        let expanded = self.expand_short_names(catalogue)?;
        expanded.check_suites(catalogue)?;
        expanded.check_names(catalogue)?;
        expanded.check_patterns(catalogue)?;
        expanded.check_rerun_ids(catalogue)?;
        let suites = expanded.select(catalogue);
        if suites.is_empty() { Err(expanded.no_tests_error(catalogue)) } else { Ok(suites) }
    }

    /// Returns whether the labs in `catalogue` are enough, so that no other lab needs to be built.
    ///
    /// They are enough if the catalogue has tests for every requested name, or if no requested name
    /// refers to another lab. A mistyped name therefore does not trigger a build.
    pub fn is_covered_by(&self, catalogue: &Catalogue) -> bool {
        let name_check = self.check_suites(catalogue).and_then(|()| self.check_names(catalogue));
        let name_check = name_check.and_then(|()| self.check_patterns(catalogue));
        let names = self.names.iter().chain(&self.suites).chain(self.only_ids.iter().flatten());
        let mut names = names.map(String::as_str).chain(self.patterns.iter().map(Regex::as_str));
        (name_check.is_ok() && !self.select(catalogue).is_empty())
            || (self.is_restricted() && !names.any(|name| mentions_unbuilt_lab(name, catalogue)))
    }

    /// Returns an error if a requested name or pattern matches nothing in `catalogue`. Ignores
    /// which suites the submission implements.
    pub fn check(&self, catalogue: &Catalogue) -> Result<()> {
        self.check_suites(catalogue)?;
        self.check_names(catalogue)?;
        self.check_patterns(catalogue)
    }

    /// Prints a warning if a skipped name matches no test, or if two consecutive names together
    /// form a suite ID, as in `grader run part 2`.
    pub fn warn_of_likely_mistakes(&self, catalogue: &Catalogue) {
        for name in &self.skipped {
            if Name::from_word(name, catalogue).is_none() && !mentions_unbuilt_lab(name, catalogue)
            {
                let hint = hint(name, all_names(&self.mentionable_suites(catalogue)));
                terminal::warn(&format!("`--skip {name}` matches no test{hint}"));
            }
        }
        for [first, second] in self.names.array_windows() {
            let joined_name = format!("{first}{second}");
            if catalogue.suites.iter().any(|suite| is_suite_id(suite, &joined_name)) {
                crate::terminal::warn(&format!(
                    "this command runs all tests whose names contain `{first}` or `{second}`. To \
                     run only the suite `{joined_name}`, write its name without the space"
                ));
            }
        }
    }

    /// Creates a selection for the suite or test called `name`.
    pub fn from_name(name: &str) -> Self {
        Self { names: vec![name.to_owned()], ..Self::default() }
    }

    /// Returns the names of the built-in labs that contain the selected tests. Returns `None` if
    /// the answer needs a catalogue, for example when tests are selected by a substring or a
    /// pattern.
    pub(crate) fn labs(&self) -> Option<Vec<&'static str>> {
        let lab_for_name = |name: &String| {
            let suite = name.split('/').next()?.to_ascii_lowercase();
            let is_match = |lab: &&Lab| lab.name == suite || lab.starter.suites.contains(&suite);
            Labs::built_in().iter().find(is_match).map(|lab| lab.name)
        };
        let names = if self.suites.is_empty() { &self.names } else { &self.suites };
        (!names.is_empty() && !self.includes_exploration)
            .then(|| names.iter().map(lab_for_name).collect())?
    }

    /// Returns the IDs of the selected suites. Errors in the selection are ignored here, because
    /// `apply` reports them.
    pub fn suite_ids(&self, catalogue: &Catalogue) -> Vec<String> {
        let suites = self.expand_short_names(catalogue).map(|expanded| expanded.select(catalogue));
        suites.unwrap_or_default().into_iter().map(|suite| suite.id).collect()
    }

    /// Returns a copy of the selection in which short names are replaced by suite IDs.
    ///
    /// Short names exist in a Go course with several labs. For example, `raft1` means all suites of
    /// that lab, and `3a` means `raft1-3a`.
    fn expand_short_names(&self, catalogue: &Catalogue) -> Result<Self> {
        let parts: Vec<_> = catalogue.suites.iter().filter_map(split_go_suite_id).collect();
        if parts.iter().all(|(lab, ..)| *lab == parts[0].0) {
            return Ok(self.clone());
        }
        let matching_ids = |name: &String, is_lab_name: bool| {
            let is_match = |lab: &str, short_name: &str| {
                name.eq_ignore_ascii_case(if is_lab_name { lab } else { short_name })
            };
            let matches = parts.iter().filter(|(lab, short_name, _)| is_match(lab, short_name));
            Some(matches.map(|(.., id)| (*id).to_owned()).collect::<Vec<_>>())
                .filter(|ids| !ids.is_empty())
        };
        let mut suites = Vec::new();
        for name in &self.suites {
            match (matching_ids(name, true), matching_ids(name, false)) {
                (None, Some(ids)) if ids.len() > 1 => {
                    let ids = ids.join(", ");
                    return Err(Stop::usage(format!(
                        "the suite name `{name}` is ambiguous, because several labs have such a \
                         suite. Use one of these full names: {ids}"
                    )));
                }
                (lab_ids, suite_ids) => {
                    suites.extend(lab_ids.or(suite_ids).unwrap_or_else(|| vec![name.clone()]));
                }
            }
        }
        let expand_lab =
            |name: &String| matching_ids(name, true).unwrap_or_else(|| vec![name.clone()]);
        let skipped = self.skipped.iter().flat_map(expand_lab).collect();
        Ok(Self {
            suites,
            names: self.names.iter().flat_map(expand_lab).collect(),
            skipped,
            ..self.clone()
        })
    }

    fn select(&self, catalogue: &Catalogue) -> Vec<SuiteInfo> {
        Filter::new(self, catalogue).suites()
    }

    /// Returns the suites and tests of `catalogue` that a message may mention.
    pub fn mentionable_suites(&self, catalogue: &Catalogue) -> Vec<SuiteInfo> {
        let mut suites = catalogue.suites.clone();
        suites.retain_mut(|suite| {
            suite.tests.retain(|test| !self.unmentioned.is_match(&test.id));
            !suite.tests.is_empty()
        });
        suites
    }

    /// Returns an error if `self.suites` contains a suite that does not exist.
    fn check_suites(&self, catalogue: &Catalogue) -> Result<()> {
        let suites = self.mentionable_suites(catalogue);
        let known_ids: Vec<&str> = suites.iter().map(|suite| suite.id.as_str()).collect();
        let is_known = |name: &str| catalogue.suites.iter().any(|suite| is_suite_id(suite, name));
        match self.suites.iter().find(|name| !is_known(name)) {
            None => Ok(()),
            Some(unknown) => Err(Stop::usage(format!(
                "there is no suite `{unknown}`{}. The available suites are {}",
                hint(unknown, known_ids.iter().copied()),
                known_ids.join(", ")
            ))),
        }
    }

    /// Returns an error if `self.names` contains a name that matches no lab, suite or test.
    fn check_names(&self, catalogue: &Catalogue) -> Result<()> {
        match self.names.iter().find(|name| Name::from_word(name, catalogue).is_none()) {
            None => Ok(()),
            Some(unknown) => Err(Stop::new(
                NO_TESTS,
                format!(
                    "no suite or test has `{unknown}` in its name{}. Run `grader list` to see all \
                     suites and tests",
                    hint(unknown, all_names(&self.mentionable_suites(catalogue)))
                ),
            )),
        }
    }

    /// Returns an error if a pattern matches no test.
    fn check_patterns(&self, catalogue: &Catalogue) -> Result<()> {
        let is_unknown = |regex: &&Regex| Name::from_pattern(regex, catalogue).is_none();
        match self.patterns.iter().find(is_unknown) {
            None => Ok(()),
            Some(regex) => Err(self.pattern_error(regex.as_str(), catalogue)),
        }
    }

    /// Prints a warning if tests that failed last time (`--rerun-failed`) are missing from
    /// `catalogue`. Returns an error if all of these tests are missing.
    fn check_rerun_ids(&self, catalogue: &Catalogue) -> Result<()> {
        let Some(only_ids) = &self.only_ids else { return Ok(()) };
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let known_ids: BTreeSet<&str> = tests.map(|test| test.id.as_str()).collect();
        let missing_ids = only_ids.iter().map(String::as_str).filter(|id| !known_ids.contains(id));
        let missing_ids: Vec<&str> = missing_ids.collect();
        let Some(names) = remarks::listed(&missing_ids) else { return Ok(()) };
        let message =
            format!("these tests failed in the latest session, but no longer exist: {names}");
        if missing_ids.len() == only_ids.len() {
            return Err(Stop::new(
                NO_TESTS,
                format!("{message}. Run the command again without `--rerun-failed`"),
            ));
        }
        terminal::warn(&message);
        Ok(())
    }

    /// Builds the error for a selection that matches no test, with a hint on how to select tests.
    fn no_tests_error(&self, catalogue: &Catalogue) -> Stop {
        let without_skipping = Self { skipped: Vec::new(), ..self.clone() };
        let message = match (self.names.as_slice(), self.only_ids.is_some()) {
            _ if catalogue.suites.is_empty() => "the test program contains no tests".to_owned(),
            _ if !without_skipping.select(catalogue).is_empty() => {
                "`--skip` leaves out all selected tests. Skip fewer tests".to_owned()
            }
            _ if !self.patterns.is_empty() => {
                return self.pattern_error(&without_skipping.describe_patterns(), catalogue);
            }
            ([], _) => "none of the selected tests failed in the latest session. Run the command \
                        again without `--rerun-failed`"
                .to_owned(),
            (names, false) => format!(
                "no test in the selected suites ({}) has `{}` in its name. To run several suites, \
                 use `grader run {}`",
                self.suites.join(", "),
                names.join("` or `"),
                [&self.suites[..], names].concat().join(" "),
            ),
            (names, true) => format!(
                "no test with `{}` in its name failed in the latest session. Run the command again \
                 without `--rerun-failed`",
                names.join("` or `")
            ),
        };
        Stop::new(NO_TESTS, message)
    }

    /// Builds the error for a `pattern` that matches no test of the selected suites.
    fn pattern_error(&self, pattern: &str, catalogue: &Catalogue) -> Stop {
        let suites = self.mentionable_suites(catalogue);
        let filter = Filter::new(self, catalogue);
        let allowed_suites =
            suites.iter().filter(|suite| self.suites.is_empty() || filter.allows_suite(suite));
        let tests: Vec<&TestInfo> = allowed_suites.flat_map(|suite| &suite.tests).collect();
        let names = tests.iter().flat_map(|test| [test.id.as_str(), test.course_name.as_str()]);
        let ids: Vec<&str> = tests.iter().map(|test| test.id.as_str()).collect();
        let hint = hint(pattern, names);
        let available = available_tests_hint(&ids);
        Stop::new(NO_TESTS, format!("no test matches the pattern `{pattern}`{hint}. {available}"))
    }
}

/// Returns the IDs of `suites`, and both names of each of their tests.
fn all_names(suites: &[SuiteInfo]) -> impl Iterator<Item = &str> {
    let tests = suites.iter().flat_map(|suite| &suite.tests);
    let tests = tests.flat_map(|test| [test.id.as_str(), test.course_name.as_str()]);
    suites.iter().map(|suite| suite.id.as_str()).chain(tests)
}

/// Splits a suite ID that starts with the name of its Go package into (lab, short suite name, full
/// ID), for example (`raft1`, `3a`, `raft1-3a`). Returns `None` for other suite IDs.
fn split_go_suite_id(suite: &SuiteInfo) -> Option<(&str, &str, &str)> {
    suite.course.match_indices('/').find_map(|(slash_index, _)| {
        let lab = suite.course[slash_index + 1..].replace('/', "-");
        let rest = suite.id.strip_prefix(&lab)?;
        let short_name = if rest.is_empty() { rest } else { rest.strip_prefix('-')? };
        Some((&suite.id[..lab.len()], short_name, &*suite.id))
    })
}

/// Returns whether `name` is the ID of `suite`. Case is ignored, because many courses write `2A`.
fn is_suite_id(suite: &SuiteInfo, name: &str) -> bool {
    suite.id.eq_ignore_ascii_case(name)
}

/// Returns whether `suite` is optional, which means that a solution to the lab is complete without
/// it.
pub fn is_optional(suite: &SuiteInfo) -> bool {
    Labs::all().iter().flat_map(|lab| &lab.optional).any(|kind| suite.tests_kind(kind))
}

/// Returns the names of the labs that `suites` belong to.
pub fn lab_names(suites: &[SuiteInfo]) -> Vec<&'static str> {
    let labs = Labs::all().iter().filter(|lab| suites.iter().any(|suite| lab.has_suite(suite)));
    labs.map(|lab| lab.name).collect()
}

/// Returns whether a word in `text` refers to a built-in lab that is missing from `catalogue`,
/// either by the lab's name or by one of its suite IDs.
pub fn mentions_unbuilt_lab(text: &str, catalogue: &Catalogue) -> bool {
    let is_built = |lab: &&Lab| catalogue.suites.iter().any(|suite| lab.has_suite(suite));
    let names = Labs::built_in()
        .iter()
        .filter(|lab| !is_built(lab))
        .flat_map(|lab| lab.starter.suites.iter().map(String::as_str).chain([lab.name]));
    let mut names = names.filter(|name| !catalogue.suites.iter().any(|suite| suite.id == *name));
    let words = || text.split(|letter: char| !letter.is_alphanumeric());
    names.any(|name| words().any(|word| word.eq_ignore_ascii_case(name)))
}

/// Returns whether `suite` tests the toolkit itself. The suite ID alone is not enough to decide,
/// because a Go course may have a package with the same name.
fn is_toolkit_suite(suite: &SuiteInfo) -> bool {
    suite.id == NETWORK_SUITE && split_go_suite_id(suite).is_none()
}

/// Maximum number of test IDs that an error message lists.
const MAX_LISTED_TESTS: usize = 12;

fn available_tests_hint(ids: &[&str]) -> String {
    match ids.len() {
        1..=MAX_LISTED_TESTS => format!("The available tests are {}", ids.join(", ")),
        0 => "Run `grader list` to see all tests".to_owned(),
        count => format!("Run `grader list` to see all {count} tests"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_filter_selects_labs_by_suite_name_but_not_by_other_words() {
        assert_eq!(Selection::from_name("Part2/rpc").labs(), Some(vec!["raft"]));
        let two_suites =
            Selection::new(vec!["4b".into(), "bank".into()], &["a".into()]).expect("valid");
        assert_eq!(two_suites.labs(), Some(vec!["raft", "bank"]));
        assert_eq!(
            [Selection::from_name("leader").labs(), Selection::default().labs()],
            [None, None]
        );
    }

    #[test]
    fn another_lab_is_built_only_if_the_test_filter_names_that_lab() {
        let text = include_str!("../../../tests/fixtures/catalogue.json").replace("PROTOCOL", "1");
        let mut catalogue: Catalogue = serde_json::from_str(&text).expect("a catalogue");
        catalogue.suites[0].needs = Some("bank".into());
        for (name, builds) in [
            ("steady", false),
            ("election_no_failure", false),
            ("bank/fwe", false),
            ("weather", true),
            ("KV/basic", true),
            ("part2", true),
            ("raft-plus", true),
        ] {
            let by_name = Selection { names: vec![name.into()], ..Selection::default() };
            let by_suite = Selection::new(vec![name.into()], &[]).expect("valid");
            let by_pattern = Selection::new(Vec::new(), &[name.into()]).expect("valid");
            for selection in [by_name, by_suite, by_pattern] {
                assert_eq!(!selection.is_covered_by(&catalogue), builds, "{selection:?}");
            }
        }
    }
}

//! Selects the tests in the catalogue that match the user's request.

use std::collections::BTreeSet;

use protocol::{Catalogue, SuiteInfo, SuiteKind, TestInfo};
use regex_lite::Regex;
use reports::remarks;

use super::scoring::TestPatterns;
use crate::exit::{NO_TESTS, Result, Stop};
use crate::lab::{Lab, Labs, NETWORK_SUITE};
use crate::suggest::hint;
use crate::terminal;

/// The criteria by which the user selected tests.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// Suite IDs, lab names or substrings of test names. An empty list does not restrict the
    /// selection.
    pub names: Vec<String>,
    /// IDs of the selected suites. If the list is empty, the other criteria and the defaults decide
    /// which suites are selected.
    pub suites: Vec<String>,
    /// Regular expression that must match a test's ID, or the name that the test has in its
    /// original course.
    pub test_pattern: Option<Regex>,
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
    pub fn new(suites: Vec<String>, test: Option<&str>) -> Result<Self> {
        let test = test.map(Regex::new).transpose().map_err(|error| {
            let pattern = test.unwrap_or_default();
            Stop::usage(format!(
                "the `--test` pattern {pattern:?} is not a valid regular expression: {error}"
            ))
        })?;
        Ok(Self { suites, test_pattern: test, ..Self::default() })
    }

    /// Returns whether the user requested suites or tests by name.
    pub(crate) fn has_explicit_names(&self) -> bool {
        !self.suites.is_empty() || !self.names.is_empty()
    }

    /// Returns whether the selection is restricted by names, by a pattern or by a list of test IDs.
    pub fn is_restricted(&self) -> bool {
        self.has_explicit_names() || self.test_pattern.is_some() || self.only_ids.is_some()
    }

    /// Returns whether tests of `suite` can be selected. Source checks, explorations and the
    /// toolkit's own tests are selected only on request.
    fn allows_suite(&self, suite: &SuiteInfo) -> bool {
        let is_default = suite.kind == SuiteKind::Runs && !is_toolkit_suite(suite);
        match self.suites.as_slice() {
            _ if self.must_explore(suite) => true,
            // An exploration suite without `needs` tests a lab in Go. Select such a suite only if
            // it is requested by name. Otherwise, a course's pattern for its own Go tests could
            // start the exploration by accident.
            [] if suite.kind == SuiteKind::Explores && suite.needs.is_none() => {
                let names = self.names.iter().map(String::as_str);
                let mut names = names.chain(self.test_pattern.as_ref().map(Regex::as_str));
                names.any(|name| {
                    contains_ignore_case(name, &suite.id)
                        || contains_ignore_case(name, "any-scenario")
                })
            }
            [] => is_default || self.test_pattern.is_some() || !self.names.is_empty(),
            suite_names => suite_names.iter().any(|name| is_suite_id(suite, name)),
        }
    }

    fn must_explore(&self, suite: &SuiteInfo) -> bool {
        self.includes_exploration && suite.kind == SuiteKind::Explores
    }

    /// Returns whether `test` passes the `only_ids` and `test_pattern` filters. Does not check the
    /// test's suite.
    fn allows_test(&self, test: &TestInfo) -> bool {
        self.only_ids.as_ref().is_none_or(|only_ids| only_ids.contains(&test.id))
            && self
                .test_pattern
                .as_ref()
                .is_none_or(|regex| regex.is_match(&test.id) || regex.is_match(&test.course_name))
    }

    /// Returns whether `self.names` is empty or contains a name that selects `test` of `suite`.
    ///
    /// A suite ID selects only that suite, and a lab name selects only the suites of that lab, even
    /// if the names of other tests contain the same string.
    fn matches_names(&self, catalogue: &Catalogue, suite: &SuiteInfo, test: &TestInfo) -> bool {
        let selects_test =
            |name: &String| match catalogue.suites.iter().find(|suite| is_suite_id(suite, name)) {
                Some(named_suite) => named_suite.id == suite.id,
                None if catalogue.suites.iter().any(|suite| belongs_to_lab(suite, name)) => {
                    let is_counted = suite.implemented && self.coverage != Coverage::ForPoints;
                    belongs_to_lab(suite, name) && (is_counted || self.is_required(suite))
                }
                None => {
                    let is_match = |test: &TestInfo| test_name_contains(test, name);
                    is_match(test) && self.is_meant(catalogue, suite, name, is_match)
                }
            };
        self.names.is_empty() || self.names.iter().any(selects_test)
    }

    /// Returns whether a complete solution of the lab must implement `suite`.
    fn is_required(&self, suite: &SuiteInfo) -> bool {
        let needs_rust = Labs::all().iter().any(|lab| lab.starter.only_in_rust.contains(&suite.id));
        let is_impossible = needs_rust && self.is_other_language;
        !is_optional(suite) && (!is_impossible || self.coverage == Coverage::ForPoints)
    }

    /// Returns whether the user means the tests of `suite` with `text`, a substring or pattern that
    /// matches them. `is_match` applies `text` to a test.
    ///
    /// A word such as `concurrent` also matches tests of other labs, which must not fail a
    /// submission of this lab.
    fn is_meant(
        &self,
        catalogue: &Catalogue,
        suite: &SuiteInfo,
        text: &str,
        is_match: impl Fn(&TestInfo) -> bool,
    ) -> bool {
        let is_implemented = |suite: &&SuiteInfo| {
            suite.implemented && !is_toolkit_suite(suite) && self.allows_suite(suite)
        };
        let mut implemented_tests =
            catalogue.suites.iter().filter(is_implemented).flat_map(|suite| &suite.tests);
        let mut words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
        suite.implemented
            || self.coverage == Coverage::ForPoints
            || !self.suites.is_empty()
            || self.is_expected(catalogue, suite)
            || words.any(|word| is_suite_id(suite, word))
            || !implemented_tests.any(|test| is_match(test) && self.allows_test(test))
    }

    /// Returns whether the submission should implement `suite`, because it has started the suite's
    /// lab. See [`Coverage`].
    fn is_expected(&self, catalogue: &Catalogue, suite: &SuiteInfo) -> bool {
        let labs = Labs::all().iter();
        let mut labs = labs.filter(|lab| lab.has_suite(suite) && lab.is_implemented(catalogue));
        labs.any(|lab| match self.coverage {
            Coverage::MainContracts => suite.tests_kind(&lab.contracts[0]),
            _ => self.is_required(suite),
        })
    }

    /// Returns whether `suite` passes the criteria that apply to a whole suite.
    fn covers(&self, catalogue: &Catalogue, suite: &SuiteInfo) -> bool {
        match &self.test_pattern {
            _ if suite.implemented || self.has_explicit_names() || self.only_ids.is_some() => true,
            Some(pattern) => self.is_meant(catalogue, suite, pattern.as_str(), |_| true),
            None => match self.coverage {
                Coverage::ForPoints => !is_unattempted(catalogue, suite),
                Coverage::Everything => !is_unrelated(catalogue, suite),
                _ => self.must_explore(suite) || self.is_meant(catalogue, suite, "", |_| true),
            },
        }
    }

    /// Returns the selected suites in catalogue order, each with only its selected tests. Returns
    /// an error if a name is unknown or no test is selected.
    pub fn apply(&self, catalogue: &Catalogue) -> Result<Vec<SuiteInfo>> {
        let expanded = self.expand_short_names(catalogue)?;
        expanded.check_suites(catalogue)?;
        expanded.check_names(catalogue)?;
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
        let names = self.names.iter().chain(&self.suites).chain(self.only_ids.iter().flatten());
        let mut names =
            names.map(String::as_str).chain(self.test_pattern.as_ref().map(Regex::as_str));
        (name_check.is_ok() && !self.select(catalogue).is_empty())
            || (self.is_restricted() && !names.any(|name| mentions_unbuilt_lab(name, catalogue)))
    }

    /// Returns an error if a requested name or pattern matches nothing in `catalogue`. Ignores
    /// which suites the submission implements.
    pub fn check(&self, catalogue: &Catalogue) -> Result<()> {
        self.check_suites(catalogue)?;
        self.check_names(catalogue)?;
        let mut tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let matches_nothing = self.only_ids.is_none() && !tests.any(|test| self.allows_test(test));
        if matches_nothing { Err(self.no_tests_error(catalogue)) } else { Ok(()) }
    }

    /// Prints a warning if two consecutive names together form a suite ID, as in
    /// `grader run part 2`.
    pub fn warn_of_split_name(&self, catalogue: &Catalogue) {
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
        let names = self
            .names
            .iter()
            .flat_map(|name| matching_ids(name, true).unwrap_or_else(|| vec![name.clone()]));
        Ok(Self { suites, names: names.collect(), ..self.clone() })
    }

    fn select(&self, catalogue: &Catalogue) -> Vec<SuiteInfo> {
        catalogue
            .suites
            .iter()
            .filter(|suite| self.allows_suite(suite))
            .filter(|suite| self.covers(catalogue, suite))
            .map(|suite| SuiteInfo {
                tests: suite
                    .tests
                    .iter()
                    .filter(|test| {
                        self.must_explore(suite)
                            || (self.matches_names(catalogue, suite, test)
                                && self.allows_test(test))
                    })
                    .cloned()
                    .collect(),
                ..suite.clone()
            })
            .filter(|suite| !suite.tests.is_empty())
            .collect()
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
        let is_known = |name: &&String| {
            all_names(&catalogue.suites).any(|known_name| contains_ignore_case(known_name, name))
                || catalogue.suites.iter().any(|suite| belongs_to_lab(suite, name))
        };
        match self.names.iter().find(|name| !is_known(name)) {
            None => Ok(()),
            Some(pattern) if pattern.contains(['*', '^', '$', '[', '|', '?']) => Err(Stop::new(
                NO_TESTS,
                format!(
                    "no suite or test has `{pattern}` in its name. To select tests with a regular \
                     expression, use `--test`, as in `grader run --test '^part[12]/'`"
                ),
            )),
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
        let suites = self.mentionable_suites(catalogue);
        let allowed_suites =
            suites.iter().filter(|suite| self.suites.is_empty() || self.allows_suite(suite));
        let tests: Vec<&TestInfo> = allowed_suites.flat_map(|suite| &suite.tests).collect();
        let Some(regex) = &self.test_pattern else {
            let message = match (self.names.as_slice(), self.only_ids.is_some()) {
                _ if catalogue.suites.is_empty() => "the test program contains no tests".to_owned(),
                ([], _) => "none of the selected tests failed in the latest session. Run the \
                            command again without `--rerun-failed`"
                    .to_owned(),
                (names, false) => format!(
                    "no test in the selected suites ({}) has `{}` in its name. To run several \
                     suites, use `grader run {}`",
                    self.suites.join(", "),
                    names.join("` or `"),
                    [&self.suites[..], names].concat().join(" "),
                ),
                (names, true) => format!(
                    "no test with `{}` in its name failed in the latest session. Run the command \
                     again without `--rerun-failed`",
                    names.join("` or `")
                ),
            };
            return Stop::new(NO_TESTS, message);
        };
        let names = tests.iter().flat_map(|test| [test.id.as_str(), test.course_name.as_str()]);
        let ids: Vec<&str> = tests.iter().map(|test| test.id.as_str()).collect();
        Stop::new(
            NO_TESTS,
            format!(
                "no test matches the pattern `{regex}`{}. {}",
                hint(regex.as_str(), names),
                available_tests_hint(&ids)
            ),
        )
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

/// Returns whether the submission makes no attempt at `suite`. An optional suite is unattempted if
/// the submission does not implement the suite. A required suite is unattempted if the submission
/// implements another lab, but no part of this suite's lab.
fn is_unattempted(catalogue: &Catalogue, suite: &SuiteInfo) -> bool {
    if is_optional(suite) {
        return !suite.implemented;
    }
    let is_implemented = |lab: &Lab| lab.is_implemented(catalogue);
    let mut suite_labs = Labs::all().iter().filter(|lab| lab.has_suite(suite)).peekable();
    suite_labs.peek().is_some()
        && !suite_labs.any(is_implemented)
        && Labs::all().iter().any(is_implemented)
}

/// Returns whether `suite` is unrelated to a course that defines its own labs. An unrelated suite
/// belongs to a built-in lab that the course's labs do not extend and that the submission does not
/// implement.
fn is_unrelated(catalogue: &Catalogue, suite: &SuiteInfo) -> bool {
    Labs::course_labs()
        .is_some_and(|course_labs| !course_labs.with_bases().any(|lab| lab.has_suite(suite)))
        && Labs::built_in().iter().any(|lab| lab.has_suite(suite) && !lab.is_implemented(catalogue))
}

/// Returns the names of the labs that `suites` belong to.
pub fn lab_names(suites: &[SuiteInfo]) -> Vec<&'static str> {
    let labs = Labs::all().iter().filter(|lab| suites.iter().any(|suite| lab.has_suite(suite)));
    labs.map(|lab| lab.name).collect()
}

/// Returns whether `suite` belongs to the lab called `name`. Case is ignored.
fn belongs_to_lab(suite: &SuiteInfo, name: &str) -> bool {
    Labs::all().iter().any(|lab| lab.name.eq_ignore_ascii_case(name) && lab.has_suite(suite))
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

/// Returns whether `word` occurs in the ID of `test`, or in the name that the test has in its
/// original course.
fn test_name_contains(test: &TestInfo, word: &str) -> bool {
    contains_ignore_case(&test.id, word) || contains_ignore_case(&test.course_name, word)
}

/// Returns whether `name` contains `part`, ignoring ASCII case.
fn contains_ignore_case(name: &str, part: &str) -> bool {
    name.to_ascii_lowercase().contains(&part.to_ascii_lowercase())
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
            Selection::new(vec!["4b".into(), "bank".into()], Some("a")).expect("valid");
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
            let by_suite = Selection::new(vec![name.into()], None).expect("valid");
            let by_pattern = Selection::new(Vec::new(), Some(name)).expect("valid");
            for selection in [by_name, by_suite, by_pattern] {
                assert_eq!(!selection.is_covered_by(&catalogue), builds, "{selection:?}");
            }
        }
    }
}

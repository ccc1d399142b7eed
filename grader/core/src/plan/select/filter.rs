//! Applies a selection to the suites and tests of a catalogue.

use protocol::{Catalogue, SuiteInfo, SuiteKind, TestInfo};
use regex_lite::Regex;

use super::name::{Meaning, Name, contains_ignore_case};
use super::{Coverage, Selection, is_optional, is_suite_id, is_toolkit_suite};
use crate::lab::{Lab, Labs};

/// A selection whose names are resolved in a catalogue. Names that match no test are left out.
pub(super) struct Filter<'a> {
    selection: &'a Selection,
    catalogue: &'a Catalogue,
    names: Vec<Name<'a>>,
    patterns: Vec<Name<'a>>,
    skipped: Vec<Name<'a>>,
}

impl<'a> Filter<'a> {
    pub(super) fn new(selection: &'a Selection, catalogue: &'a Catalogue) -> Self {
        let resolve = |words: &'a [String]| {
            words.iter().filter_map(|word| Name::from_word(word, catalogue)).collect()
        };
        let patterns = selection.patterns.iter();
        Self {
            selection,
            catalogue,
            names: resolve(&selection.names),
            patterns: patterns.filter_map(|regex| Name::from_pattern(regex, catalogue)).collect(),
            skipped: resolve(&selection.skipped),
        }
    }

    /// Returns the selected suites in catalogue order, each with only its selected tests.
    pub(super) fn suites(&self) -> Vec<SuiteInfo> {
        let with_selected_tests = |suite: &SuiteInfo| {
            let is_selected = |test: &&TestInfo| {
                (self.must_explore(suite) || self.is_requested(suite, test))
                    && !self.skipped.iter().any(|name| name.matches(suite, test))
            };
            let tests = suite.tests.iter().filter(is_selected).cloned().collect();
            SuiteInfo { tests, ..suite.clone() }
        };
        let suites = self.catalogue.suites.iter();
        suites
            .filter(|suite| self.allows_suite(suite) && self.covers(suite))
            .map(with_selected_tests)
            .filter(|suite| !suite.tests.is_empty())
            .collect()
    }

    /// Returns whether tests of `suite` can be selected. Source checks, explorations and the
    /// toolkit's own tests are selected only on request.
    pub(super) fn allows_suite(&self, suite: &SuiteInfo) -> bool {
        let Selection { suites, names, patterns, .. } = self.selection;
        let is_default = suite.kind == SuiteKind::Runs && !is_toolkit_suite(suite);
        match suites.as_slice() {
            _ if self.must_explore(suite) => true,
            // An exploration suite without `needs` tests a lab in Go. Select such a suite only if
            // it is requested by name. Otherwise, a course's pattern for its own Go tests could
            // start the exploration by accident.
            [] if suite.kind == SuiteKind::Explores && suite.needs.is_none() => {
                let names = names.iter().map(String::as_str);
                names.chain(patterns.iter().map(Regex::as_str)).any(|name| {
                    contains_ignore_case(name, &suite.id)
                        || contains_ignore_case(name, "any-scenario")
                })
            }
            [] => is_default || !patterns.is_empty() || !names.is_empty(),
            suite_names => suite_names.iter().any(|name| is_suite_id(suite, name)),
        }
    }

    fn must_explore(&self, suite: &SuiteInfo) -> bool {
        self.selection.includes_exploration && suite.kind == SuiteKind::Explores
    }

    /// Returns whether the names, the patterns and `only_ids` all select `test` of `suite`.
    fn is_requested(&self, suite: &SuiteInfo, test: &TestInfo) -> bool {
        let Selection { names, patterns, only_ids, .. } = self.selection;
        let selects = |name: &Name<'_>| name.matches(suite, test) && self.is_meant(suite, name);
        let is_narrowing = self.selection.has_explicit_names() || only_ids.is_some();
        self.allows_test(suite, test)
            && (names.is_empty() || self.names.iter().any(selects))
            && (patterns.is_empty() || is_narrowing || self.patterns.iter().any(selects))
    }

    /// Returns whether `test` is in `only_ids`, and matches one of the patterns.
    fn allows_test(&self, suite: &SuiteInfo, test: &TestInfo) -> bool {
        let Selection { patterns, only_ids, .. } = self.selection;
        only_ids.as_ref().is_none_or(|only_ids| only_ids.contains(&test.id))
            && (patterns.is_empty() || self.patterns.iter().any(|name| name.matches(suite, test)))
    }

    /// Returns whether the user means the tests of `suite` that match `name`.
    ///
    /// A word such as `concurrent` also matches tests of other labs, which must not fail a
    /// submission of this lab.
    fn is_meant(&self, suite: &SuiteInfo, name: &Name<'_>) -> bool {
        let is_for_points = self.selection.coverage == Coverage::ForPoints;
        let mut words = name.text.split(|letter: char| !letter.is_alphanumeric() && letter != '-');
        match name.meaning {
            Meaning::Suite => true,
            Meaning::Lab => (suite.implemented && !is_for_points) || self.is_required(suite),
            Meaning::Substring | Meaning::Pattern(_) => {
                suite.implemented
                    || is_for_points
                    || !self.selection.suites.is_empty()
                    || self.is_expected(suite)
                    || words.any(|word| is_suite_id(suite, word))
                    || !self.has_implemented_test(|suite, test| name.matches(suite, test))
            }
        }
    }

    /// Returns whether the submission implements a test that can be selected and is a match.
    fn has_implemented_test(&self, is_match: impl Fn(&SuiteInfo, &TestInfo) -> bool) -> bool {
        self.catalogue.suites.iter().any(|suite| {
            let is_selected = |test| is_match(suite, test) && self.allows_test(suite, test);
            suite.implemented
                && !is_toolkit_suite(suite)
                && self.allows_suite(suite)
                && suite.tests.iter().any(is_selected)
        })
    }

    /// Returns whether a complete solution of the lab must implement `suite`.
    fn is_required(&self, suite: &SuiteInfo) -> bool {
        let needs_rust = Labs::all().iter().any(|lab| lab.starter.only_in_rust.contains(&suite.id));
        let is_impossible = needs_rust && self.selection.is_other_language;
        !is_optional(suite) && (!is_impossible || self.selection.coverage == Coverage::ForPoints)
    }

    /// Returns whether the submission should implement `suite`, because it has started the suite's
    /// lab. See [`Coverage`].
    fn is_expected(&self, suite: &SuiteInfo) -> bool {
        let is_started = |lab: &&Lab| lab.has_suite(suite) && lab.is_implemented(self.catalogue);
        Labs::all().iter().filter(is_started).any(|lab| match self.selection.coverage {
            Coverage::MainContracts => suite.tests_kind(&lab.contracts[0]),
            _ => self.is_required(suite),
        })
    }

    /// Returns whether `suite` belongs to the default selection, or the user has chosen the tests.
    fn covers(&self, suite: &SuiteInfo) -> bool {
        match self.selection.coverage {
            _ if suite.implemented || self.selection.is_restricted() => true,
            Coverage::ForPoints => !is_unattempted(self.catalogue, suite),
            Coverage::Everything => !is_unrelated(self.catalogue, suite),
            _ => {
                self.must_explore(suite)
                    || self.is_expected(suite)
                    || !self.has_implemented_test(|_, _| true)
            }
        }
    }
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

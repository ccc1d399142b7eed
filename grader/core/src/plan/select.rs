//! Selects the tests of the catalogue that are meant.

use std::collections::BTreeSet;

use protocol::{Catalogue, SuiteInfo, SuiteKind, TestInfo};
use regex_lite::Regex;
use reports::remarks;

use crate::exit::{NO_TESTS, Result, Stop};
use crate::lab::{Lab, Labs};
use crate::suggest::hint;
use crate::terminal;

/// The tests that the person asked for.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// Ids of suites, and parts of the names of tests; empty for all.
    pub names: Vec<String>,
    /// Ids of suites; empty for all that the submission implements.
    pub suites: Vec<String>,
    /// Pattern that a test's id or its name in its course must match.
    pub test: Option<Regex>,
    /// Full ids of the only tests that are meant; none for all.
    pub only: Option<BTreeSet<String>>,
    /// Whether to explore, whatever else is selected.
    pub explores: bool,
    /// Whether the name of a lab means all its suites, and not only those that the submission
    /// implements: where points are given, all can have the same.
    pub whole_labs: bool,
}

impl Selection {
    /// Reads the flags `--suite` and `--test`.
    pub fn new(suites: Vec<String>, test: Option<&str>) -> Result<Self> {
        let test = test.map(Regex::new).transpose().map_err(|error| {
            let pattern = test.unwrap_or_default();
            Stop::usage(format!("--test {pattern:?} is not a regular expression: {error}"))
        })?;
        Ok(Self { suites, test, ..Self::default() })
    }

    /// Whether suites or tests were asked for by name, so that it is a failure if the submission
    /// does not have them.
    pub fn is_named(&self) -> bool {
        !self.suites.is_empty() || !self.names.is_empty()
    }

    /// Whether anything was asked for, in whatever way.
    pub fn is_limited(&self) -> bool {
        self.is_named() || self.test.is_some() || self.only.is_some()
    }

    /// Whether tests of `suite` may be meant. Sources are read, scenarios explored, and the toolkit
    /// itself is tested only where somebody asks for it.
    fn takes_suite(&self, suite: &SuiteInfo) -> bool {
        let is_usual = suite.kind == SuiteKind::Runs && !is_of_toolkit(suite);
        match self.suites.as_slice() {
            _ if self.must_explore(suite) => true,
            // A course's pattern for its own tests in Go must not start an exploration.
            [] if suite.kind == SuiteKind::Explores && suite.needs.is_none() => {
                let names = self.names.iter().map(String::as_str);
                let mut names = names.chain(self.test.as_ref().map(Regex::as_str));
                names.any(|name| has(name, &suite.id) || has(name, "any-scenario"))
            }
            [] => is_usual || self.test.is_some() || !self.names.is_empty(),
            named => named.iter().any(|name| is_suite(suite, name)),
        }
    }

    fn must_explore(&self, suite: &SuiteInfo) -> bool {
        self.explores && suite.kind == SuiteKind::Explores
    }

    /// Whether `test` is meant, whatever its suite.
    fn takes(&self, test: &TestInfo) -> bool {
        self.only.as_ref().is_none_or(|only| only.contains(&test.id))
            && self
                .test
                .as_ref()
                .is_none_or(|regex| regex.is_match(&test.id) || regex.is_match(&test.course_name))
    }

    /// Whether one of the names means `test` of `suite`. The id of a suite means that suite alone,
    /// and the name of a lab all its suites, although the names of other tests may contain it.
    fn names(&self, catalogue: &Catalogue, suite: &SuiteInfo, test: &TestInfo) -> bool {
        let means =
            |name: &String| match catalogue.suites.iter().find(|suite| is_suite(suite, name)) {
                Some(named) => named.id == suite.id,
                None => lab_means(catalogue, name, suite, self.whole_labs).unwrap_or_else(|| {
                    has_word(test, name) && (suite.implemented || !self.narrows(catalogue, name))
                }),
            };
        self.names.is_empty() || self.names.iter().any(means)
    }

    /// Whether `word` means only tests that the submission implements: it does if it matches one.
    /// Where points are given it never does, so that every submission has the same maximum.
    fn narrows(&self, catalogue: &Catalogue, word: &str) -> bool {
        let is_own = |suite: &&SuiteInfo| {
            suite.implemented && !is_of_toolkit(suite) && self.takes_suite(suite)
        };
        let mut tests = catalogue.suites.iter().filter(is_own).flat_map(|suite| &suite.tests);
        !self.whole_labs && tests.any(|test| has_word(test, word) && self.takes(test))
    }

    /// The selected suites of `catalogue`, in its order, and in each the selected tests.
    pub fn apply(&self, catalogue: &Catalogue) -> Result<Vec<SuiteInfo>> {
        let meant = self.with_ids(catalogue)?;
        meant.check_suites(catalogue)?;
        meant.check_names(catalogue)?;
        meant.check_only(catalogue)?;
        let suites = meant.select(catalogue);
        if suites.is_empty() { Err(meant.nothing(catalogue)) } else { Ok(suites) }
    }

    /// Whether no lab needs to be built besides those of `catalogue`: it has tests for each name,
    /// or nothing names another lab. So a mistyped name costs no build.
    pub fn is_within(&self, catalogue: &Catalogue) -> bool {
        let is_known = self.check_suites(catalogue).and_then(|()| self.check_names(catalogue));
        let names = self.names.iter().chain(&self.suites).chain(self.only.iter().flatten());
        let mut names = names.map(String::as_str).chain(self.test.as_ref().map(Regex::as_str));
        (is_known.is_ok() && !self.select(catalogue).is_empty())
            || (self.is_limited() && !names.any(|name| names_unbuilt_lab(name, catalogue)))
    }

    /// Refuses names that `catalogue` does not know, whatever a submission implements.
    pub fn check(&self, catalogue: &Catalogue) -> Result<()> {
        self.check_suites(catalogue)?;
        self.check_names(catalogue)?;
        let mut tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let is_in_vain = self.only.is_none() && !tests.any(|test| self.takes(test));
        if is_in_vain { Err(self.nothing(catalogue)) } else { Ok(()) }
    }

    /// Warns if two names are the halves of a suite's, as in `grader run part 2`.
    pub fn warn_of_split_name(&self, catalogue: &Catalogue) {
        for [first, second] in self.names.array_windows() {
            let whole = format!("{first}{second}");
            if catalogue.suites.iter().any(|suite| is_suite(suite, &whole)) {
                crate::terminal::warn(&format!(
                    "this runs all tests with `{first}` or `{second}` in their names; for one \
                     suite, type `{whole}`"
                ));
            }
        }
    }

    /// The selection of one suite or test, by its name.
    pub fn of(name: &str) -> Self {
        Self { names: vec![name.to_owned()], ..Self::default() }
    }

    /// The names of our labs that have all selected tests. `None` if only a catalogue can tell, as
    /// for a word or a pattern.
    pub fn labs(&self) -> Option<Vec<&'static str>> {
        let lab = |name: &String| {
            let suite = name.split('/').next()?.to_ascii_lowercase();
            let has = |lab: &&Lab| lab.name == suite || lab.starter.suites.contains(&suite);
            Labs::built_in().each().find(has).map(|lab| lab.name)
        };
        let names = if self.suites.is_empty() { &self.names } else { &self.suites };
        (!names.is_empty() && !self.explores).then(|| names.iter().map(lab).collect())?
    }

    /// The ids of the selected suites. What is wrong with the selection shows when it is applied.
    pub fn ids(&self, catalogue: &Catalogue) -> Vec<String> {
        let suites = self.with_ids(catalogue).map(|meant| meant.select(catalogue));
        suites.unwrap_or_default().into_iter().map(|suite| suite.id).collect()
    }

    /// The selection with the ids of suites in place of the names that a whole course in Go has for
    /// them: `raft1` for all suites of that lab, and `3a` for `raft1-3a`.
    fn with_ids(&self, catalogue: &Catalogue) -> Result<Self> {
        let parts: Vec<_> = catalogue.suites.iter().filter_map(go_parts).collect();
        if parts.iter().all(|(lab, ..)| *lab == parts[0].0) {
            return Ok(self.clone());
        }
        let ids = |name: &String, of_lab: bool| {
            let is_meant =
                |lab: &str, own: &str| name.eq_ignore_ascii_case(if of_lab { lab } else { own });
            let meant = parts.iter().filter(|(lab, own, _)| is_meant(lab, own));
            Some(meant.map(|(.., id)| (*id).to_owned()).collect::<Vec<_>>())
                .filter(|it| !it.is_empty())
        };
        let mut suites = Vec::new();
        for name in &self.suites {
            match (ids(name, true), ids(name, false)) {
                (None, Some(ids)) if ids.len() > 1 => {
                    let ids = ids.join(", ");
                    return Err(Stop::usage(format!("several labs have a suite `{name}`: {ids}")));
                }
                (of_lab, own) => {
                    suites.extend(of_lab.or(own).unwrap_or_else(|| vec![name.clone()]));
                }
            }
        }
        let names =
            self.names.iter().flat_map(|it| ids(it, true).unwrap_or_else(|| vec![it.clone()]));
        Ok(Self { suites, names: names.collect(), ..self.clone() })
    }

    fn select(&self, catalogue: &Catalogue) -> Vec<SuiteInfo> {
        catalogue
            .suites
            .iter()
            .filter(|suite| self.takes_suite(suite))
            .filter(|suite| !self.whole_labs || self.is_limited() || !is_unasked(catalogue, suite))
            .filter(|suite| self.whole_labs || self.is_limited() || !is_unrelated(catalogue, suite))
            .map(|suite| SuiteInfo {
                tests: suite
                    .tests
                    .iter()
                    .filter(|test| {
                        self.must_explore(suite)
                            || (self.names(catalogue, suite, test) && self.takes(test))
                    })
                    .cloned()
                    .collect(),
                ..suite.clone()
            })
            .filter(|suite| !suite.tests.is_empty())
            .collect()
    }

    /// Refuses names of suites that do not exist.
    fn check_suites(&self, catalogue: &Catalogue) -> Result<()> {
        let known: Vec<&str> = catalogue.suites.iter().map(|suite| suite.id.as_str()).collect();
        let is_known = |name: &str| catalogue.suites.iter().any(|suite| is_suite(suite, name));
        match self.suites.iter().find(|wanted| !is_known(wanted)) {
            None => Ok(()),
            Some(unknown) => Err(Stop::usage(format!(
                "there is no suite `{unknown}`{}; the suites are {}",
                hint(unknown, known.iter().copied()),
                known.join(", ")
            ))),
        }
    }

    /// Refuses names that mean neither a suite nor a test.
    fn check_names(&self, catalogue: &Catalogue) -> Result<()> {
        let suites = catalogue.suites.iter().map(|suite| suite.id.as_str());
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let tests = tests.flat_map(|test| [test.id.as_str(), test.course_name.as_str()]);
        let known: Vec<&str> = suites.chain(tests).collect();
        let is_known = |name: &&String| {
            known.iter().any(|known| has(known, name))
                || catalogue.suites.iter().any(|suite| is_of_lab(suite, name))
        };
        match self.names.iter().find(|name| !is_known(name)) {
            None => Ok(()),
            Some(pattern) if pattern.contains(['*', '^', '$', '[', '|', '?']) => Err(Stop::new(
                NO_TESTS,
                format!(
                    "`{pattern}` is not a part of a name; for a regular expression, use --test, as \
                     in `grader run --test '^part[12]/'`"
                ),
            )),
            Some(unknown) => Err(Stop::new(
                NO_TESTS,
                format!(
                    "no suite or test has `{unknown}` in its name{}; `grader list` shows all",
                    hint(unknown, known.iter().copied())
                ),
            )),
        }
    }

    /// Names the tests that failed last time and are there no more; refuses to run nothing.
    fn check_only(&self, catalogue: &Catalogue) -> Result<()> {
        let Some(only) = &self.only else { return Ok(()) };
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let known: BTreeSet<&str> = tests.map(|test| test.id.as_str()).collect();
        let gone = only.iter().map(String::as_str).filter(|id| !known.contains(id));
        let gone: Vec<&str> = gone.collect();
        let Some(names) = remarks::listed(&gone) else { return Ok(()) };
        let why = format!("failed last time, and no test is called so any more: {names}");
        if gone.len() == only.len() {
            return Err(Stop::new(NO_TESTS, format!("{why}; run without --rerun-failed")));
        }
        terminal::warn(&why);
        Ok(())
    }

    /// Says that no test matches, and what would.
    fn nothing(&self, catalogue: &Catalogue) -> Stop {
        let inside = catalogue
            .suites
            .iter()
            .filter(|suite| self.suites.is_empty() || self.takes_suite(suite));
        let tests: Vec<&TestInfo> = inside.flat_map(|suite| &suite.tests).collect();
        let Some(regex) = &self.test else {
            let nothing = match (self.names.as_slice(), self.only.is_some()) {
                _ if catalogue.suites.is_empty() => "the harness has no tests".to_owned(),
                ([], _) => {
                    "none of these tests failed last time; run without --rerun-failed".to_owned()
                }
                (names, false) => format!(
                    "no test of {} has `{}` in its name; for several suites, type `grader run {}`",
                    self.suites.join(", "),
                    names.join("` or `"),
                    [&self.suites[..], names].concat().join(" "),
                ),
                (names, true) => format!(
                    "no test with `{}` in its name failed last time; run without --rerun-failed",
                    names.join("` or `")
                ),
            };
            return Stop::new(NO_TESTS, nothing);
        };
        let names = tests.iter().flat_map(|test| [test.id.as_str(), test.course_name.as_str()]);
        let ids: Vec<&str> = tests.iter().map(|test| test.id.as_str()).collect();
        Stop::new(
            NO_TESTS,
            format!("no test matches `{regex}`{}; {}", hint(regex.as_str(), names), listed(&ids)),
        )
    }
}

/// The lab, the suite's own name and its id, where the id begins with the name of its Go package:
/// `raft1`, `3a` and `raft1-3a`.
fn go_parts(suite: &SuiteInfo) -> Option<(&str, &str, &str)> {
    suite.course.match_indices('/').find_map(|(at, _)| {
        let lab = suite.course[at + 1..].replace('/', "-");
        let rest = suite.id.strip_prefix(&lab)?;
        let own = if rest.is_empty() { rest } else { rest.strip_prefix('-')? };
        Some((&suite.id[..lab.len()], own, &*suite.id))
    })
}

/// Whether `name` is the id of `suite`, in capitals or not: many courses write `2A`.
fn is_suite(suite: &SuiteInfo, name: &str) -> bool {
    suite.id.eq_ignore_ascii_case(name)
}

/// Whether `suite` is meant by the name of a lab: the suites that the submission implements, or all
/// if it implements none, or the `whole` lab is meant. `None` where it is the name of no lab.
///
/// The whole lab has no optional suite, so that every submission has the same maximum.
fn lab_means(catalogue: &Catalogue, name: &str, suite: &SuiteInfo, whole: bool) -> Option<bool> {
    let of_lab = || catalogue.suites.iter().filter(|suite| is_of_lab(suite, name));
    of_lab().next()?;
    if is_optional(suite) && (whole || !suite.implemented) {
        return Some(false);
    }
    let is_implemented = of_lab().any(|suite| suite.implemented);
    Some(is_of_lab(suite, name) && (whole || suite.implemented == is_implemented))
}

/// Whether a solution of its lab is complete without `suite`.
pub fn is_optional(suite: &SuiteInfo) -> bool {
    Labs::all().each().flat_map(|lab| &lab.optional).any(|kind| suite.tests_kind(kind))
}

/// Whether the submission lacks an optional `suite`, or implements nothing of the suite's lab and
/// does implement another.
fn is_unasked(catalogue: &Catalogue, suite: &SuiteInfo) -> bool {
    if is_optional(suite) {
        return !suite.implemented;
    }
    let is_there = |lab: &Lab| lab.is_implemented(catalogue);
    let mut own = Labs::all().each().filter(|lab| lab.has(suite)).peekable();
    own.peek().is_some() && !own.any(is_there) && Labs::all().each().any(is_there)
}

/// Whether the course has labs of its own, and `suite` is of one of ours that they do not build on
/// and that the submission does not implement.
fn is_unrelated(catalogue: &Catalogue, suite: &SuiteInfo) -> bool {
    Labs::of_course().is_some_and(|own| !own.with_bases().any(|lab| lab.has(suite)))
        && Labs::built_in().each().any(|lab| lab.has(suite) && !lab.is_implemented(catalogue))
}

/// The names of the labs to which `suites` belong.
pub fn labs_of(suites: &[SuiteInfo]) -> Vec<&'static str> {
    let labs = Labs::all().each().filter(|lab| suites.iter().any(|suite| lab.has(suite)));
    labs.map(|lab| lab.name).collect()
}

/// Whether `name` is that of the lab to which `suite` belongs.
fn is_of_lab(suite: &SuiteInfo, name: &str) -> bool {
    Labs::all().each().any(|lab| lab.name.eq_ignore_ascii_case(name) && lab.has(suite))
}

/// Whether a word of `text` is the name of a lab that `catalogue` lacks, or of one of its suites.
pub fn names_unbuilt_lab(text: &str, catalogue: &Catalogue) -> bool {
    let is_built = |lab: &&Lab| catalogue.suites.iter().any(|suite| lab.has(suite));
    let names = Labs::built_in()
        .each()
        .filter(|lab| !is_built(lab))
        .flat_map(|lab| lab.starter.suites.iter().map(String::as_str).chain([lab.name]));
    let mut names = names.filter(|name| !catalogue.suites.iter().any(|suite| suite.id == *name));
    let words = || text.split(|letter: char| !letter.is_alphanumeric());
    names.any(|name| words().any(|word| word.eq_ignore_ascii_case(name)))
}

/// Whether `suite` tests the toolkit. A course in Go may have a package of the same name.
fn is_of_toolkit(suite: &SuiteInfo) -> bool {
    suite.id == OF_TOOLKIT && go_parts(suite).is_none()
}

/// Whether `word` stands in the id of `test`, or in its name in the course.
fn has_word(test: &TestInfo, word: &str) -> bool {
    has(&test.id, word) || has(&test.course_name, word)
}

/// Whether `part` stands in `name`, in capitals or not.
fn has(name: &str, part: &str) -> bool {
    name.to_ascii_lowercase().contains(&part.to_ascii_lowercase())
}

/// The suite that tests the toolkit and not a submission.
const OF_TOOLKIT: &str = "labrpc";

/// At most this many names are listed in an error.
const LISTED: usize = 12;

fn listed(ids: &[&str]) -> String {
    match ids.len() {
        0..=LISTED => format!("the tests are {}", ids.join(", ")),
        many => format!("`grader list` shows the {many} tests"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suites_name_their_labs_and_words_do_not() {
        assert_eq!(Selection::of("Part2/rpc").labs(), Some(vec!["raft"]));
        let two = Selection::new(vec!["4b".into(), "bank".into()], Some("a")).expect("valid");
        assert_eq!(two.labs(), Some(vec!["raft", "bank"]));
        assert_eq!([Selection::of("leader").labs(), Selection::default().labs()], [None, None]);
    }

    #[test]
    fn only_the_name_of_another_lab_or_of_its_suite_builds_it() {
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
                assert_eq!(!selection.is_within(&catalogue), builds, "{selection:?}");
            }
        }
    }
}

//! The limits that hold for a test.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use protocol::{Catalogue, Limits, SuiteInfo, SuiteKind, TestInfo, Together};

use crate::cli::values::Seconds;
use crate::exit::{Result, Stop};
use crate::settings::{Settings, SuiteSettings};
use crate::suggest::hint;

/// Limits from the flags and from the settings file, and budgets from the file.
#[derive(Clone, Debug, Default)]
pub struct LimitRules {
    flags: Limits,
    all: Limits,
    suites: BTreeMap<String, SuiteSettings>,
    tests: BTreeMap<String, Limits>,
    /// Limits of an earlier session, for tests that are run again.
    earlier: BTreeMap<String, Limits>,
    /// Seconds for one iteration of a suite, or of suites that are timed together.
    suite_time: Option<Seconds>,
    /// The settings file, where there is one.
    file: PathBuf,
}

impl fmt::Display for LimitRules {
    /// Writes the limits that are set, as they are in the settings file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut all = vec![("flags".to_owned(), self.flags), ("[limits]".to_owned(), self.all)];
        let suites = self.suites.iter();
        all.extend(suites.map(|(id, suite)| (format!("[suites.{id}]"), suite.limits())));
        all.extend(self.tests.iter().map(|(id, limits)| (format!("[tests.{id:?}]"), *limits)));
        let mut told = Vec::new();
        for (whose, Limits { time_s, rpcs, bytes, busy }) in all {
            let time = time_s.map(|time_s| format!("{whose} time-limit = {time_s}"));
            let others = [("rpc", rpcs), ("byte", bytes), ("busy", busy)];
            let others = others.map(|(of, limit)| Some(format!("{whose} {of}-limit = {}", limit?)));
            told.extend(time.into_iter().chain(others.into_iter().flatten()));
        }
        let budgets = self.suites.iter().filter_map(|(id, suite)| Some((id, suite.budget?)));
        told.extend(budgets.map(|(id, budget)| format!("[suites.{id}] budget = {}", budget.0)));
        told.extend(self.suite_time.map(|time| format!("suite-time-limit = {}", time.0)));
        f.write_str(&told.join(", "))
    }
}

impl LimitRules {
    /// `flags`, and what the settings file says.
    pub fn new(flags: Limits, settings: &Settings) -> Self {
        let tests = settings.tests.iter().map(|(id, limits)| (id.clone(), limits.of_run()));
        Self {
            flags,
            all: settings.limits.into(),
            suites: settings.suites.clone(),
            tests: tests.collect(),
            earlier: BTreeMap::new(),
            suite_time: None,
            file: settings.file.as_ref().map(|file| file.path.clone()).unwrap_or_default(),
        }
    }

    /// Limits the test with this full id as in an earlier session, whatever the settings file says.
    pub(crate) fn limit_again(&mut self, test: &str, limits: Limits) {
        self.earlier.insert(test.to_owned(), limits);
    }

    /// Limits one iteration of a suite, or of suites that are timed together, to this time; none
    /// leaves it to the course.
    pub fn limit_suites(&mut self, time: Option<Seconds>) {
        self.suite_time = time;
    }

    /// The limits that replace the test's own: the flag, else what the file says of the test, of
    /// its suite, of all tests.
    pub fn overrides(&self, test: &str) -> Limits {
        let suite = test.split_once('/').map_or(test, |(suite, _)| suite);
        let of_suite = self.suites.get(suite).map_or_else(Limits::default, SuiteSettings::limits);
        let of_test = self.tests.get(test).copied().unwrap_or_default();
        let earlier = self.earlier.get(test).copied().unwrap_or_default();
        self.flags.or(earlier).or(of_test).or(of_suite).or(self.all)
    }

    /// `suite` with the limits and the budget that are in force. They are those of tests that run.
    pub fn in_force(&self, suite: SuiteInfo) -> SuiteInfo {
        if suite.kind != SuiteKind::Runs {
            return suite;
        }
        let budget = self.suites.get(&suite.id).and_then(|suite| suite.budget);
        let with_limits =
            |test: TestInfo| TestInfo { limits: self.overrides(&test.id).or(test.limits), ..test };
        let together = match self.suite_time {
            None => suite.together,
            Some(Seconds(limit_s)) => Some(Together {
                name: suite.together.map_or_else(|| suite.id.clone(), |together| together.name),
                limit_s,
            }),
        };
        SuiteInfo {
            together,
            budget_s: budget.map_or(suite.budget_s, |seconds| seconds.0),
            tests: suite.tests.into_iter().map(with_limits).collect(),
            ..suite
        }
    }

    /// Refuses names in the settings file that the catalogue does not have, and those of what has
    /// no limits: a limit must not silently be none.
    pub fn check(&self, catalogue: &Catalogue) -> Result<()> {
        for suite in catalogue.suites.iter().filter(|suite| suite.kind != SuiteKind::Runs) {
            let tests = suite.tests.iter().map(|test| ("tests", &test.id));
            let mut names = tests.chain([("suites", &suite.id)]);
            let is_set = |(table, name): &(&str, &String)| match *table {
                "tests" => self.tests.contains_key(*name),
                _ => self.suites.contains_key(*name),
            };
            if let Some((table, name)) = names.find(is_set) {
                return Err(Stop::usage(format!(
                    "{} has [{table}.\"{name}\"], but only tests that run have limits and budgets",
                    self.file.display()
                )));
            }
        }
        let suites: Vec<&str> = catalogue.suites.iter().map(|suite| suite.id.as_str()).collect();
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let tests: Vec<&str> = tests.map(|test| test.id.as_str()).collect();
        self.check_names("suites", self.suites.keys(), &suites)?;
        self.check_names("tests", self.tests.keys(), &tests)
    }

    fn check_names<'a>(
        &self,
        table: &str,
        names: impl IntoIterator<Item = &'a String>,
        known: &[&str],
    ) -> Result<()> {
        let Some(name) = names.into_iter().find(|name| !known.contains(&name.as_str())) else {
            return Ok(());
        };
        let (file, hint) = (self.file.display(), hint(name, known.iter().copied()));
        Err(Stop::usage(format!(
            "{file} has [{table}.\"{name}\"], but none of the {table} has that name{hint}"
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limits(time_s: Option<f64>, rpcs: Option<u64>, bytes: Option<u64>) -> Limits {
        Limits { time_s, rpcs, bytes, ..Limits::default() }
    }

    #[test]
    fn the_nearest_setting_wins_for_each_limit() {
        let suite = SuiteSettings { rpc_limit: Some(2), byte_limit: Some(2), ..Default::default() };
        let rules = LimitRules {
            flags: limits(Some(4.0), None, None),
            all: limits(Some(1.0), Some(1), Some(1)),
            suites: [("part2".to_owned(), suite)].into(),
            tests: [("part2/x".to_owned(), limits(Some(3.0), Some(3), None))].into(),
            ..LimitRules::default()
        };
        assert_eq!(rules.overrides("part2/x"), limits(Some(4.0), Some(3), Some(2)));
        assert_eq!(rules.overrides("part2/y"), limits(Some(4.0), Some(2), Some(2)));
        assert_eq!(rules.overrides("part3/x"), limits(Some(4.0), Some(1), Some(1)));
    }

    #[test]
    fn a_suite_that_no_course_limits_is_limited_alone() {
        let suite = |id: &str, together| SuiteInfo {
            id: id.to_owned(),
            title: String::new(),
            course: String::new(),
            budget_s: 1.0,
            together,
            clock: None,
            effort: protocol::Weight::Normal,
            kind: SuiteKind::Runs,
            processes: false,
            nodes: false,
            needs: None,
            implemented: true,
            tests: Vec::new(),
        };
        let raft = Together { name: "a course's Raft".to_owned(), limit_s: 600.0 };
        let mut rules = LimitRules::default();
        assert_eq!(rules.in_force(suite("a", None)).together, None);
        assert_eq!(rules.in_force(suite("a", Some(raft.clone()))).together, Some(raft.clone()));
        rules.limit_suites(Some(Seconds(5.0)));
        let alone = Together { name: "a".to_owned(), limit_s: 5.0 };
        assert_eq!(rules.in_force(suite("a", None)).together, Some(alone));
        let tighter = Together { limit_s: 5.0, ..raft.clone() };
        assert_eq!(rules.in_force(suite("a", Some(raft))).together, Some(tighter));
    }
    #[test]
    fn they_are_told_as_they_are_set() {
        let mut rules = LimitRules::default();
        assert_eq!(rules.to_string(), "");
        rules.flags.time_s = Some(3.0);
        rules.tests.insert("a/b".to_owned(), Limits { rpcs: Some(9), ..Limits::default() });
        rules.limit_suites(Some(Seconds(5.0)));
        let told = "flags time-limit = 3, [tests.\"a/b\"] rpc-limit = 9, suite-time-limit = 5";
        assert_eq!(rules.to_string(), told);
    }
}

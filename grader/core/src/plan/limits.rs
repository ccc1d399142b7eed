//! Resolves the time, RPC and other limits that apply to each test.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use protocol::{Catalogue, Limits, SuiteInfo, SuiteKind, TestInfo, Together};

use crate::cli::values::Seconds;
use crate::exit::{Result, Stop};
use crate::settings::{Settings, SuiteSettings};
use crate::suggest::hint;

/// The test limits from the flags and the settings file, and the suites' time budgets from the
/// settings file.
#[derive(Clone, Debug, Default)]
pub struct LimitRules {
    flags: Limits,
    all_tests: Limits,
    suites: BTreeMap<String, SuiteSettings>,
    tests: BTreeMap<String, Limits>,
    /// The limits that each test had in an earlier session, for `--rerun-failed`.
    earlier_limits: BTreeMap<String, Limits>,
    /// Time limit for one iteration of a suite, or of a group of suites that are timed together.
    suite_time: Option<Seconds>,
    /// Whether a warning about the submission fails a run.
    pub denies_warnings: bool,
    /// Path of the settings file, for error messages. Empty if there is no settings file.
    file: PathBuf,
}

impl fmt::Display for LimitRules {
    /// Writes the limits that are set, in the notation of the settings file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut scopes =
            vec![("flags".to_owned(), self.flags), ("[limits]".to_owned(), self.all_tests)];
        let suites = self.suites.iter();
        scopes.extend(suites.map(|(id, suite)| (format!("[suites.{id}]"), suite.run_limits)));
        scopes.extend(self.tests.iter().map(|(id, limits)| (format!("[tests.{id:?}]"), *limits)));
        let mut parts = Vec::new();
        for (scope, limits) in scopes {
            let values = limits.named_values();
            parts.extend(values.map(|(name, value)| format!("{scope} {name} = {value}")));
        }
        let budgets = self.suites.iter().filter_map(|(id, suite)| Some((id, suite.budget?)));
        parts.extend(budgets.map(|(id, budget)| format!("[suites.{id}] budget = {}", budget.0)));
        parts.extend(self.suite_time.map(|time| format!("suite-time-limit = {}", time.0)));
        parts.extend(self.denies_warnings.then(|| "deny-warnings = true".to_owned()));
        f.write_str(&parts.join(", "))
    }
}

impl LimitRules {
    /// Combines the limits in `flags` with the limits in the settings file.
    pub fn new(flags: Limits, settings: &Settings) -> Self {
        let tests = settings.tests.iter().map(|(id, test)| (id.clone(), test.run_limits));
        Self {
            flags,
            all_tests: settings.limits,
            suites: settings.suites.clone(),
            tests: tests.collect(),
            earlier_limits: BTreeMap::new(),
            suite_time: None,
            denies_warnings: settings.deny_warnings.unwrap_or(false),
            file: settings.file.as_ref().map_or_default(|file| file.path.clone()),
        }
    }

    /// Applies the `limits` of an earlier session to the test with the full ID `test`. These limits
    /// override the settings file.
    pub(crate) fn set_earlier_limits(&mut self, test: &str, limits: Limits) {
        self.earlier_limits.insert(test.to_owned(), limits);
    }

    /// Sets the time limit for one iteration of a suite, or of suites that are timed together.
    /// `None` keeps the course's own limit.
    pub fn set_suite_time_limit(&mut self, time: Option<Seconds>) {
        self.suite_time = time;
    }

    /// Returns the limits that override the defaults of `test`. The order of precedence is: flags,
    /// an earlier session, and then the settings for the test, for its suite and for all tests.
    pub fn overrides(&self, test: &str) -> Limits {
        let suite = test.split_once('/').map_or(test, |(suite, _)| suite);
        let suite_limits = self.suites.get(suite).map_or_default(|suite| suite.run_limits);
        let test_limits = self.tests.get(test).copied().unwrap_or_default();
        let earlier = self.earlier_limits.get(test).copied().unwrap_or_default();
        self.flags.or(earlier).or(test_limits).or(suite_limits).or(self.all_tests)
    }

    /// Returns `suite` with the effective limits and budget applied. A suite whose tests do not run
    /// the submission is returned unchanged.
    pub fn apply_to_suite(&self, suite: SuiteInfo) -> SuiteInfo {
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

    /// Returns an error if the settings file configures a suite or test that is not in `catalogue`,
    /// or that cannot have limits. Otherwise, such a limit would be ignored silently.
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
                    "`{}` contains the table `[{table}.\"{name}\"]`, but limits and budgets do not \
                     apply to source code checks or to explorations. Remove this table",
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
        known_names: &[&str],
    ) -> Result<()> {
        let Some(name) = names.into_iter().find(|name| !known_names.contains(&name.as_str()))
        else {
            return Ok(());
        };
        let (file, hint) = (self.file.display(), hint(name, known_names.iter().copied()));
        Err(Stop::usage(format!(
            "`{file}` contains the table `[{table}.\"{name}\"]`, but none of the {table} is named \
             `{name}`{hint}. Run `grader list` to see all {table}"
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
    fn most_specific_setting_wins_for_each_limit() {
        let suite =
            SuiteSettings { run_limits: limits(None, Some(2), Some(2)), ..Default::default() };
        let rules = LimitRules {
            flags: limits(Some(4.0), None, None),
            all_tests: limits(Some(1.0), Some(1), Some(1)),
            suites: [("part2".to_owned(), suite)].into(),
            tests: [("part2/x".to_owned(), limits(Some(3.0), Some(3), None))].into(),
            ..LimitRules::default()
        };
        assert_eq!(rules.overrides("part2/x"), limits(Some(4.0), Some(3), Some(2)));
        assert_eq!(rules.overrides("part2/y"), limits(Some(4.0), Some(2), Some(2)));
        assert_eq!(rules.overrides("part3/x"), limits(Some(4.0), Some(1), Some(1)));
    }

    #[test]
    fn suite_time_limit_applies_to_single_suites_and_suite_groups() {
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
            deducts_for_violations: false,
            needs: None,
            implemented: true,
            tests: Vec::new(),
        };
        let raft = Together { name: "a course's Raft".to_owned(), limit_s: 600.0 };
        let mut rules = LimitRules::default();
        assert_eq!(rules.apply_to_suite(suite("a", None)).together, None);
        assert_eq!(
            rules.apply_to_suite(suite("a", Some(raft.clone()))).together,
            Some(raft.clone())
        );
        rules.set_suite_time_limit(Some(Seconds(5.0)));
        let alone = Together { name: "a".to_owned(), limit_s: 5.0 };
        assert_eq!(rules.apply_to_suite(suite("a", None)).together, Some(alone));
        let tighter = Together { limit_s: 5.0, ..raft.clone() };
        assert_eq!(rules.apply_to_suite(suite("a", Some(raft))).together, Some(tighter));
    }
    #[test]
    fn limit_rules_are_displayed_with_the_names_of_the_settings() {
        let mut rules = LimitRules::default();
        assert_eq!(rules.to_string(), "");
        rules.flags.time_s = Some(3.0);
        rules.tests.insert("a/b".to_owned(), Limits { rpcs: Some(9), ..Limits::default() });
        rules.set_suite_time_limit(Some(Seconds(5.0)));
        let expected = "flags time-limit = 3, [tests.\"a/b\"] rpc-limit = 9, suite-time-limit = 5";
        assert_eq!(rules.to_string(), expected);
    }
}

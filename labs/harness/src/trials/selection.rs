//! Parses the command line of `cargo test`, and decides which tests it selects.

use clap::builder::{PossibleValuesParser, Resettable, TypedValueParser};
use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, CommandFactory, FromArgMatches};
use libtest_mimic::Arguments;
use protocol::SuiteInfo;
use protocol::test_setup::TestSetup;

use crate::Harness;
use crate::settings::VARIABLES_HELP;
use crate::setup::{self, ListedTest};

/// Name of the test that fails if the package implements no lab. Otherwise, such a package would
/// pass with no tests.
const NO_LAB_TEST: &str = "submission/implements-a-lab";

/// A test as `cargo test` lists it.
pub(super) struct Trial<'a> {
    pub(super) name: String,
    /// The test to run, or a description of the code that the package would have to register.
    pub(super) test: Result<ListedTest<'a>, String>,
    /// Whether the test runs only with `--ignored` or `--include-ignored`.
    pub(super) is_ignored: bool,
}

/// The command line of `cargo test`, applied to the tests of a package.
pub(super) struct Selection<'a> {
    /// The arguments, without the filters.
    pub(super) arguments: Arguments,
    /// The filters. They are separate from the arguments, because libtest-mimic supports only one.
    pub(super) filters: Vec<String>,
    setup: &'a TestSetup,
    harness: Harness,
}

impl<'a> Selection<'a> {
    /// Parses the command line as libtest does. Exits the process if the command line is invalid.
    pub(super) fn from_command_line(setup: &'a TestSetup, harness: Harness) -> Self {
        let command = Arguments::command()
            .override_usage("cargo test -- [OPTIONS] [FILTER]...")
            .after_help(VARIABLES_HELP)
            .mut_arg("filter", |filter| filter.action(ArgAction::Append))
            .mut_arg("nocapture", |flag| flag.alias("no-capture"))
            .mut_arg("quiet", |quiet| quiet.conflicts_with(Resettable::Reset))
            .mut_arg("test_threads", |threads| threads.env("RUST_TEST_THREADS"));
        let mut matches = command.try_get_matches().unwrap_or_else(|error| {
            let _ = error.print();
            if error.kind() == ErrorKind::UnknownArgument {
                eprintln!("\n{VARIABLES_HELP}");
            }
            std::process::exit(error.exit_code())
        });
        let mut filters: Vec<String> =
            matches.remove_many("filter").into_iter().flatten().collect();
        let mut arguments =
            Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
        arguments.nocapture |=
            std::env::var_os("RUST_TEST_NOCAPTURE").is_some_and(|value| value != "0");
        if arguments.test_threads == Some(0) {
            clap::Error::raw(ErrorKind::InvalidValue, "--test-threads must be at least 1\n").exit();
        }
        if arguments.exact {
            for name in filters.iter_mut().chain(&mut arguments.skip) {
                if let Some(listed) = setup::find_test(setup, name) {
                    *name = listed.name();
                }
            }
        }
        Self { arguments, filters, setup, harness }
    }

    /// Returns whether `suite` runs if there is no filter.
    fn is_default(&self, suite: &SuiteInfo) -> bool {
        self.setup.required_suites.contains(&suite.id)
            || (suite.implemented && (suite.needs.is_some() || self.harness.tests_toolkit))
    }

    /// Returns the tests that run if there is no filter.
    fn default_tests(&self) -> impl Iterator<Item = ListedTest<'a>> {
        setup::tests(self.setup).filter(|listed| self.is_default(listed.suite))
    }

    /// Returns the default tests, and the other tests that a filter asks for.
    ///
    /// A filter asks for a suite by starting with the suite's ID. A filter that matches no default
    /// test also asks for the tests of the APIs that the package does not implement.
    fn listed_tests(&self) -> Vec<ListedTest<'a>> {
        let is_unmatched =
            |filter: &&String| !self.default_tests().any(|test| self.matches(filter, &test.name()));
        let unmatched: Vec<&String> = self.filters.iter().filter(is_unmatched).collect();
        let is_listed = |listed: &ListedTest<'_>| {
            self.is_default(listed.suite)
                || self.filters.iter().any(|filter| suite_id(filter) == listed.suite.id)
                || (!listed.suite.implemented
                    && unmatched.iter().any(|filter| self.matches(filter, &listed.name())))
        };
        setup::tests(self.setup).filter(is_listed).collect()
    }

    /// Returns the tests that the package has for this command line, before they are filtered.
    pub(super) fn trials(&self) -> Vec<Trial<'a>> {
        // Only the toolkit's own long tests are ignored, like its other slow tests. A student's
        // package would otherwise pass without them.
        let ignores_long_tests =
            self.harness.tests_toolkit && (self.filters.is_empty() || self.arguments.ignored);
        let to_trial = |listed: ListedTest<'a>| {
            let test = match &listed.suite.needs {
                Some(kind) if !listed.suite.implemented => Err(format!("the API `{kind}`")),
                _ => Ok(listed),
            };
            let linked_test = self.harness.find_test(&listed.test.id);
            let is_long = linked_test.is_some_and(|(_, test)| test.is_long);
            Trial { name: listed.name(), test, is_ignored: is_long && ignores_long_tests }
        };
        let mut trials: Vec<_> = self.listed_tests().into_iter().map(to_trial).collect();
        let mut add_failing = |name: &str, missing: String| {
            trials.push(Trial { name: name.to_owned(), test: Err(missing), is_ignored: false });
        };
        if self.default_tests().next().is_none() {
            add_failing(NO_LAB_TEST, "any lab".to_owned());
        }
        for filter in &self.filters {
            if let Some(id) = self.setup.unbuilt_suites.get(suite_id(filter)) {
                add_failing(filter, format!("the lab of the suite `{id}`"));
            }
        }
        trials
    }

    /// Returns whether the filters and the flags select `trial`.
    pub(super) fn selects(&self, trial: &Trial<'_>) -> bool {
        let is_match = |filter: &String| self.matches(filter, &trial.name);
        (self.filters.is_empty() || self.filters.iter().any(is_match))
            && !self.arguments.skip.iter().any(is_match)
            && (trial.is_ignored || !self.arguments.ignored)
            && !self.arguments.bench
    }

    fn matches(&self, filter: &str, name: &str) -> bool {
        if self.arguments.exact { name == filter } else { name.contains(filter) }
    }

    /// Prints a note for each filter that matches none of `trials`. This is no error, because cargo
    /// passes the same filter to each test executable of the package.
    pub(super) fn note_unused_filters(&self, trials: &[Trial<'_>]) {
        for filter in &self.filters {
            if !trials.iter().any(|trial| self.matches(filter, &trial.name)) {
                let hint = self.spelling_hint(filter);
                eprintln!(
                    "note: the filter `{filter}` matches no test in the suites of the labs{hint}"
                );
            }
        }
    }

    /// Returns a "did you mean" hint with the name that is most similar to `filter`, or an empty
    /// string if no name is similar.
    ///
    /// The function uses clap, which is already a dependency, so that students need not compile the
    /// crate `reports`.
    fn spelling_hint(&self, filter: &str) -> String {
        let names = self.default_tests().flat_map(|ListedTest { suite, test }| {
            let short_id = test.id.rsplit('/').next().unwrap_or_default();
            [&suite.id, short_id, &test.course_name].map(|name| &*name.to_owned().leak())
        });
        let parser = PossibleValuesParser::new(names);
        let error = parser.parse_ref(&clap::Command::new("test"), None, filter.as_ref()).err();
        let nearest = error.as_ref().and_then(|error| error.get(ContextKind::SuggestedValue));
        nearest.map_or_else(String::new, |name| format!(" (did you mean `{name}`?)"))
    }
}

/// Returns the part of `filter` that may be the ID of a suite.
fn suite_id(filter: &str) -> &str {
    filter.split('/').next().unwrap_or(filter)
}

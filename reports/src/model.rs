//! Defines the report of a grading session, from which every output format is rendered.
//!
//! A field's unit is the suffix of its name, and `_s` means seconds. "Virtual" seconds are measured
//! on the run's clock, so they are simulated time on the simulated clock and wall-clock time on the
//! real clock. Rates are fractions from 0 to 1.
//!
//! Seconds are rounded to microseconds and rates to six significant digits, so that a report
//! contains no floating-point noise and no `NaN`. Fields are serialized in declaration order.

mod failure;
mod suite;
mod test;

use std::fmt;
use std::path::Path;

use jiff::Timestamp;
use protocol::{Clock, Policy};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use self::failure::{ComparedRun, FailureGroup};
pub use self::suite::{Evidence, IterationReport, IterationTime, SuiteReport};
pub use self::test::{
    MeasurementReport, PropertyReport, Reason, SampledRun, Spread, TestReport, Warning,
};
use crate::remarks::Note;
use crate::sandbox::Sandbox;
use crate::score::Marks;
use crate::verdict::{NOT_RUN, TestVerdict};

/// Name of the report's schema, without its version.
pub(crate) const SCHEMA_NAME: &str = "lab-report";

/// Version of the report's schema. Within a version, fields may be added, but existing fields keep
/// their name and meaning and are never removed.
pub(crate) const SCHEMA_VERSION: u32 = 1;

/// Returns the value that this crate writes to [`Report::schema`], such as `lab-report/1`.
pub(crate) fn schema_id() -> String {
    format!("{SCHEMA_NAME}/{SCHEMA_VERSION}")
}

/// The report of a grading session. Seconds are rounded to microseconds, and rates are rounded to
/// six significant digits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[allow(clippy::struct_excessive_bools, reason = "independent facts of the JSON format")]
pub struct Report {
    /// Name and version of the JSON schema. The value is `lab-report/1`.
    pub schema: String,
    /// Name and version of the program that wrote the report.
    pub tool: Tool,
    /// The base seed, from which the seed of each run is derived.
    pub seed: Seed,
    /// The clock (simulated or real) that the runs used. Individual suites may override it.
    #[cfg_attr(test, schemars(with = "crate::schema::Names<Clock>"))]
    pub clock: Clock,
    /// The scheduling policy of the simulation. `None` if the runs used the real clock.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Policy>"))]
    pub policy: Option<Policy>,
    /// The submission that was graded.
    pub submission: SubmissionInfo,
    /// Start time of the first run, in UTC with a precision of one second.
    #[cfg_attr(test, schemars(extend("pattern" = crate::schema::UTC_TIMESTAMP_PATTERN)))]
    #[cfg_attr(test, schemars(with = "crate::schema::DateTime"))]
    pub started: Timestamp,
    /// Whether the session ended before all planned runs had finished.
    pub interrupted: bool,
    /// Whether the course's hidden tests were removed, because students may read the report. No
    /// points can be computed from such a report.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub omits_hidden_tests: bool,
    /// Whether the submission was judged by tests that its author has chosen. No points can be
    /// computed from such a report.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uses_submitted_tests: bool,
    /// Whether a warning about the submission fails the session.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub denies_warnings: bool,
    /// Test counts, run counts and times, summed over all suites.
    pub totals: Totals,
    /// The score of the submission, if points are awarded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub score: Option<Marks>,
    /// The results of each suite, in the order in which the session's plan lists the suites.
    pub suites: Vec<SuiteReport>,
    /// The iteration times of each group of suites that share a time limit.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub iterations: Vec<IterationReport>,
    /// The sandbox protections that applied to the runs. `None` if the report does not record them.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub sandbox: Option<Sandbox>,
    /// Notes about the whole session.
    #[serde(flatten, with = "crate::remarks::stored")]
    #[cfg_attr(test, schemars(with = "crate::remarks::stored::StoredNotes"))]
    pub notes: Vec<Note>,
    /// The folder that contains the logs of failed runs, if it exists.
    pub logs: Option<String>,
}

impl Report {
    /// Returns the verdict of the whole session. The verdict is `Pass` only if every planned run of
    /// every selected test was made and passed.
    pub fn verdict(&self) -> TestVerdict {
        let has = |verdict| self.tests().any(|test| test.verdict == verdict && !test.is_passed());
        let is_in_doubt =
            |test: &TestReport| !test.is_passed() || test.is_disputed() || test.excused_runs > 0;
        let has_overrun = self.iterations.iter().any(|group| group.over > 0);
        if has(TestVerdict::Fail) || has_overrun || !self.denied_session_warnings().is_empty() {
            TestVerdict::Fail
        } else if has(TestVerdict::NotImplemented) {
            TestVerdict::NotImplemented
        } else if has(TestVerdict::Flaky) {
            TestVerdict::Flaky
        } else if self.interrupted || self.suites.is_empty() || self.tests().any(is_in_doubt) {
            TestVerdict::Undetermined
        } else {
            TestVerdict::Pass
        }
    }

    /// Returns the tests of all suites, in suite order.
    pub fn tests(&self) -> impl Iterator<Item = &TestReport> + Clone {
        self.suites.iter().flat_map(|suite| &suite.tests)
    }

    /// Returns the suites that are slow although no run failed. A failed run often waits for a
    /// timeout, so its time says little about the speed.
    pub(crate) fn slow_suites(&self) -> impl Iterator<Item = &SuiteReport> {
        let has_passed = |suite: &SuiteReport| suite.tests.iter().all(|test| test.failed == 0);
        self.suites.iter().filter(move |suite| suite.slow && has_passed(suite))
    }

    /// Updates the log and timeline paths in the report after the files have been moved to
    /// `folder`.
    pub fn move_logs(&mut self, folder: &Path) {
        let update_path = |file: &mut String| {
            let name = Path::new(&*file).file_name().unwrap_or_default().to_owned();
            *file = folder.join(name).to_string_lossy().into_owned();
        };
        if let Some(logs) = &mut self.logs {
            *logs = folder.to_string_lossy().into_owned();
        }
        for test in self.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.failures
                .iter_mut()
                .flat_map(|failure| failure.log.iter_mut().chain(&mut failure.folder))
                .for_each(update_path);
            test.timelines_mut().flatten().for_each(update_path);
        }
    }

    /// Returns the paths of all timeline files. The timelines of failures come first, followed by
    /// the timelines of the runs that they are compared with.
    pub(crate) fn timelines(&self) -> impl Iterator<Item = &String> {
        let failures = || self.tests().flat_map(|test| &test.failures);
        let passed = self.tests().filter_map(|test| test.passed_run.as_ref());
        let compared = passed.chain(failures().filter_map(|failure| failure.other_run.as_ref()));
        let failures = failures().filter_map(|failure| failure.timeline.as_ref());
        failures.chain(compared.filter_map(|run| run.timeline.as_ref()))
    }

    /// Returns the tests whose verdict is undetermined because some of their runs neither passed
    /// nor failed, for example because of an error in the grader.
    pub fn not_judged(&self) -> impl Iterator<Item = &TestReport> {
        self.tests().filter(|test| test.verdict == TestVerdict::Undetermined && test.errors > 0)
    }
}

/// Name and version of the program that wrote a report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Tool {
    /// Name of the program that wrote the report.
    pub name: String,
    /// Version of the program that wrote the report.
    pub version: String,
    /// The Git commit that the program was built from. `None` if the commit is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
}

impl Tool {
    /// Returns the version, followed by the first 12 digits of the commit if the commit is known.
    /// An example is `1.0.0 (47d6c30f12ab)`.
    pub fn long_version(&self) -> String {
        match &self.commit {
            Some(commit) => format!("{} ({commit:.12})", self.version),
            None => self.version.clone(),
        }
    }
}

impl fmt::Display for Tool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.name, self.long_version())
    }
}

/// Name and path of the submission that was graded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SubmissionInfo {
    /// The name that the submission declares for itself.
    pub name: String,
    /// Path of the submission's package folder. `None` for the built-in reference solution.
    pub path: Option<String>,
}

/// A 64-bit random seed. It is serialized as a string of decimal digits, because most JSON parsers
/// preserve only 53 bits of a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(with = "String", extend("pattern" = "^(0|[1-9][0-9]{0,19})$")))]
pub struct Seed(pub u64);

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for Seed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Seed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let digits = String::deserialize(deserializer)?;
        let seed = digits.parse().map_err(|_| {
            D::Error::custom(format!("the seed {digits:?} is not an integer from 0 to 2^64-1"))
        })?;
        Ok(Self(seed))
    }
}

/// Test counts, run counts and times, summed over all tests of a report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Totals {
    /// Number of tests for the contracts (traits) that the submission provides. It is the sum of
    /// `pass`, `flaky`, `fail`, `not_implemented` and `undetermined`.
    pub tests: u64,
    /// Number of tests that passed in every run.
    pub pass: u64,
    /// Number of tests that passed in some runs and failed in others.
    pub flaky: u64,
    /// Number of tests that failed in every run. An exploration (a test that runs random scenarios)
    /// is counted if any of its runs failed.
    pub fail: u64,
    /// Number of tests that reached code that is not implemented yet.
    pub not_implemented: u64,
    /// Number of tests whose verdict could not be determined from their runs.
    pub undetermined: u64,
    /// Number of undetermined tests for which no run finished.
    #[serde(default)]
    pub not_run: u64,
    /// Number of tests for contracts (traits) that the submission does not provide. These tests are
    /// not included in any other count.
    #[serde(default)]
    pub absent: u64,
    /// Number of runs that passed or failed.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed_runs: u64,
    /// Number of runs that neither passed nor failed, for example because of an error in the
    /// toolkit.
    pub errors: u64,
    /// Wall-clock time in seconds from the start of the first run to the end of the last run.
    pub wall_s: f64,
    /// Total CPU time of all runs, in seconds.
    pub cpu_s: f64,
    /// Total time in seconds on the session's clock (simulated or real), summed over the runs that
    /// used this clock.
    pub virtual_s: f64,
}

impl Totals {
    /// Adds the verdict and the run counts of `test` to the totals. The time fields are not
    /// updated.
    pub(crate) fn add_test(&mut self, test: &TestReport) {
        self.tests += u64::from(!test.is_absent());
        *match test.verdict {
            TestVerdict::NotImplemented if test.is_absent() => &mut self.absent,
            TestVerdict::Pass => &mut self.pass,
            TestVerdict::Flaky => &mut self.flaky,
            TestVerdict::Fail => &mut self.fail,
            TestVerdict::NotImplemented => &mut self.not_implemented,
            TestVerdict::Undetermined => &mut self.undetermined,
        } += 1;
        self.not_run += u64::from(test.is_not_run());
        self.runs += test.runs;
        self.failed_runs += test.failed;
        self.errors += test.errors;
    }

    /// Returns the number of selected tests, including those for contracts that the submission does
    /// not provide.
    pub(crate) fn selected(&self) -> u64 {
        self.tests.saturating_add(self.absent)
    }

    /// Returns (number of tests, verdict, label) for each verdict that at least one test has.
    /// Undetermined tests that were not run get a separate entry.
    pub(crate) fn verdicts(&self) -> impl Iterator<Item = (u64, TestVerdict, &'static str)> {
        let entry = |tests, verdict: TestVerdict| (tests, verdict, verdict.words());
        let counts = [
            entry(self.pass, TestVerdict::Pass),
            entry(self.flaky, TestVerdict::Flaky),
            entry(self.fail, TestVerdict::Fail),
            entry(self.not_implemented.saturating_add(self.absent), TestVerdict::NotImplemented),
            entry(self.undetermined.saturating_sub(self.not_run), TestVerdict::Undetermined),
            (self.not_run, TestVerdict::Undetermined, NOT_RUN),
        ];
        counts.into_iter().filter(|(tests, ..)| *tests > 0)
    }
}

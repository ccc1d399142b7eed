//! The report: what a grading session found, in a form that every format is rendered from.
//!
//! Units are last in a name: `_s` is seconds. "Virtual" seconds are seconds on the clock in use:
//! simulated time on the simulated clock, wall time on the real one. Rates are fractions, 0 to 1.
//! Seconds are rounded to microseconds, rates to six significant digits, so that a report holds no
//! noise and no `NaN`. The order of the fields is the order in the file.

mod suite;
mod test;

use std::fmt;
use std::path::Path;

use jiff::Timestamp;
use protocol::{Clock, Policy};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use self::suite::{Evidence, IterationReport, IterationTime, SuiteReport};
pub use self::test::{
    ComparedRun, FailureGroup, PropertyReport, Reason, SampledRun, Spread, TestReport, Warning,
};
use crate::sandbox::Sandbox;
use crate::score::Marks;
use crate::verdict::{NOT_RUN, TestVerdict};

/// Name of the report's schema, without its version.
pub const SCHEMA_NAME: &str = "lab-report";

/// Version of the report's schema. Within a version fields may be added; none is removed, renamed
/// or changes its meaning.
pub const SCHEMA_VERSION: u32 = 1;

/// The value of [`Report::schema`] that this crate writes.
pub fn schema_id() -> String {
    format!("{SCHEMA_NAME}/{SCHEMA_VERSION}")
}

/// Report of a grading session. Seconds are rounded to microseconds, and rates to six significant
/// digits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Report {
    /// Name and version of the schema: `lab-report/1`.
    pub schema: String,
    /// The tool that wrote the report.
    pub tool: Tool,
    /// The base seed, from which the seed of each run is derived.
    pub seed: Seed,
    /// The clock that the runs were on, but for suites that have one of their own.
    #[cfg_attr(test, schemars(with = "crate::schema::Names<Clock>"))]
    pub clock: Clock,
    /// The scheduling policy; `None` on the real clock.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Policy>"))]
    pub policy: Option<Policy>,
    /// The submission that was graded.
    pub submission: SubmissionInfo,
    /// When the first run started, to the second, UTC.
    #[cfg_attr(test, schemars(extend("pattern" = crate::schema::UTC_SECOND)))]
    pub started: Timestamp,
    /// Whether the session ended before every planned run was done.
    pub interrupted: bool,
    /// Sums over all suites.
    pub totals: Totals,
    /// Points of the submission, where points are given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub score: Option<Marks>,
    /// The suites, in the order in which they were run.
    pub suites: Vec<SuiteReport>,
    /// How long the iterations of suites took that have a time limit as a whole.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub iterations: Vec<IterationReport>,
    /// How far the runs were confined; none where a report does not say.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub sandbox: Option<Sandbox>,
    /// Remarks on the session as a whole.
    pub notes: Vec<String>,
    /// The subjects of `notes`, and of the notes below the errors of a lab that does not build.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subjects: Vec<crate::remarks::Note>,
    /// Folder of the logs of failing runs, where there is one.
    pub logs: Option<String>,
}

impl Report {
    /// All tests, suite by suite.
    pub fn tests(&self) -> impl Iterator<Item = &TestReport> {
        self.suites.iter().flat_map(|suite| &suite.tests)
    }

    /// The failures that `grader replay --failure` counts, with their tests. Checks of the sources
    /// and labs that do not build have no run to replay.
    pub fn replayable(&self) -> impl Iterator<Item = (&TestReport, &FailureGroup)> {
        let tests = self.suites.iter().filter(|suite| suite.has_runs()).flat_map(|of| &of.tests);
        let built = tests.filter(|test| !test.is_unbuilt());
        built.flat_map(|test| test.failures.iter().map(move |failure| (test, failure)))
    }

    /// Names its logs and timelines in `folder`, to which they have been moved.
    pub fn move_logs(&mut self, folder: &Path) {
        let moved = |file: &mut String| {
            let name = Path::new(&*file).file_name().unwrap_or_default().to_owned();
            *file = folder.join(name).to_string_lossy().into_owned();
        };
        if let Some(logs) = &mut self.logs {
            *logs = folder.to_string_lossy().into_owned();
        }
        for test in self.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.failures.iter_mut().filter_map(|failure| failure.log.as_mut()).for_each(moved);
            test.timelines_mut().flatten().for_each(moved);
        }
    }

    /// The files of its timelines: those of failures first, then those to compare them with.
    pub fn timelines(&self) -> impl Iterator<Item = &String> {
        let failures = || self.tests().flat_map(|test| &test.failures);
        let passed = self.tests().filter_map(|test| test.passed_run.as_ref());
        let compared = passed.chain(failures().filter_map(|failure| failure.other_run.as_ref()));
        let failures = failures().filter_map(|failure| failure.timeline.as_ref());
        failures.chain(compared.filter_map(|run| run.timeline.as_ref()))
    }

    /// The tests of which nothing is known because the grader itself failed in runs of theirs.
    pub fn not_judged(&self) -> impl Iterator<Item = &TestReport> {
        self.tests().filter(|test| test.verdict == TestVerdict::Undetermined && test.errors > 0)
    }
}

/// The tool that wrote a report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Tool {
    /// Name of the command.
    pub name: String,
    /// Version of the command.
    pub version: String,
    /// The commit that the command was built from; `None` where that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
}

impl Tool {
    /// The version, with the first 12 digits of the commit if it is known: `1.0.0 (47d6c30f12ab)`.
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

// Versions before 1.0 have this name.
#[doc(hidden)]
pub use SubmissionInfo as Submission;

/// Name and place of the submission that was graded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SubmissionInfo {
    /// Name of the submission, as it calls itself.
    pub name: String,
    /// Folder of its package; `None` for the built-in reference.
    pub path: Option<String>,
}

/// A seed. In JSON it is a string of decimal digits, because a JSON number keeps only 53 of its 64
/// bits in most readers.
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
            D::Error::custom(format!("seed {digits:?} is not a number from 0 to 2^64-1"))
        })?;
        Ok(Self(seed))
    }
}

/// Sums over all tests of a report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Totals {
    /// Tests of what the submission has; the sum of the five counts that follow.
    pub tests: u64,
    /// Tests that passed in every run.
    pub pass: u64,
    /// Tests that passed in some runs and failed in others.
    pub flaky: u64,
    /// Tests that failed in every run.
    pub fail: u64,
    /// Tests of code that is not written yet.
    pub not_implemented: u64,
    /// Tests that nothing can be said about, because no run of theirs counts.
    pub undetermined: u64,
    /// Those of them of which no run ended.
    #[serde(default)]
    pub not_run: u64,
    /// Tests of contracts that the submission does not have; they are in none of the other counts.
    #[serde(default)]
    pub absent: u64,
    /// Runs that passed or failed.
    pub runs: u64,
    /// Runs that failed.
    pub failed_runs: u64,
    /// Runs in which the toolkit itself failed: neither passed nor failed.
    pub errors: u64,
    /// Wall seconds from the first start to the last end.
    pub wall_s: f64,
    /// CPU seconds of all runs.
    pub cpu_s: f64,
    /// Seconds on the session's clock, of all runs that were on it.
    pub virtual_s: f64,
}

impl Totals {
    /// Counts `test` and its runs; times are not added.
    pub(crate) fn count(&mut self, test: &TestReport) {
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

    /// How many tests have each verdict, and the verdict in words, those that none has left out.
    pub fn verdicts(&self) -> impl Iterator<Item = (u64, TestVerdict, &'static str)> {
        let of = |tests, verdict: TestVerdict| (tests, verdict, verdict.words());
        let counts = [
            of(self.pass, TestVerdict::Pass),
            of(self.flaky, TestVerdict::Flaky),
            of(self.fail, TestVerdict::Fail),
            of(self.not_implemented, TestVerdict::NotImplemented),
            of(self.undetermined.saturating_sub(self.not_run), TestVerdict::Undetermined),
            (self.not_run, TestVerdict::Undetermined, NOT_RUN),
        ];
        counts.into_iter().filter(|(tests, ..)| *tests > 0)
    }
}

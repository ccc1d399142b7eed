//! Defines a struct for each table of the settings file, such as `[build]` and `[points]`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::str::FromStr;

use protocol::Limits;
use reports::score::Flaky;
use reports::unobserved::Unobserved;
use scenario::Scenario;
use serde::Deserialize;

use super::reading::{deserialize_due_time, deserialize_text, word};
use crate::cli::values::{ExploreLimit, Seconds, TimeSpan};
use crate::cli::{Gradebook, UploadSelection};
use crate::history::Retention;
use class_late_work::time::{self, DateOrder, Moment};
use handin::Points;

/// The `[build]` settings, which specify the code and crates that a submission may use.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct BuildSettings {
    /// Accept only Rust submissions, and ignore any `node.toml`.
    pub rust_only: bool,
    /// Allow `unsafe` code in submissions.
    pub(crate) allow_unsafe: bool,
    /// Additional crates that submissions may use, written as in a `Cargo.toml`.
    pub dependencies: toml::Table,
    /// Absolute paths of the folders that the top-level key `labs` lists.
    #[serde(skip)]
    pub labs: Vec<PathBuf>,
    /// The changes that `[suites]` and `[tests]` make to the definitions of suites and tests, by
    /// ID.
    #[serde(skip)]
    pub changes: BTreeMap<String, TestChange>,
    /// IDs of the suites that appear in `suite`, `[suites]` or `[points.suites]`.
    #[serde(skip)]
    pub(crate) mentioned_suites: BTreeSet<String>,
}

/// The changes that a settings file makes to the definition of one suite or test.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TestChange {
    /// The scenario to run, if this change adds a new test.
    pub(crate) scenario: Option<Scenario>,
    /// The description of the test that runs the scenario.
    pub(crate) description: Option<String>,
    /// New values for the named limits of the suite or test, by limit name.
    pub limits: BTreeMap<String, LimitValue>,
    /// Whether the test was added by the submission's author instead of the course.
    pub(crate) is_from_submission: bool,
}

/// The value of a named limit, from 0 to one billion.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct LimitValue(pub f64);

impl TryFrom<f64> for LimitValue {
    type Error = &'static str;

    fn try_from(value: f64) -> Result<Self, Self::Error> {
        (0.0..=1e9)
            .contains(&value)
            .then_some(Self(value))
            .ok_or("expected a number from 0 to 1000000000")
    }
}

impl BuildSettings {
    /// Returns whether the course defines its own labs, tests or limits.
    pub fn has_course_definitions(&self) -> bool {
        !self.labs.is_empty() || self.changes.values().any(|change| !change.is_from_submission)
    }

    /// Returns whether the course needs a custom build of the judge. The course's labs are compiled
    /// into the judge, and the course's libraries may enable features of the toolkit's crates.
    pub fn needs_custom_judge(&self) -> bool {
        !self.labs.is_empty() || !self.dependencies.is_empty()
    }

    /// Returns the scenarios that the settings define as tests, each with its full test ID.
    pub fn scenarios(&self) -> impl Iterator<Item = (&String, &Scenario)> {
        self.changes.iter().filter_map(|(id, change)| Some((id, change.scenario.as_ref()?)))
    }

    /// Returns whether a submission may contain code that runs before `main`. The crates that the
    /// toolkit provides to submissions contain no such code.
    pub fn may_run_before_main(&self) -> bool {
        self.allow_unsafe || !self.dependencies.is_empty()
    }
}

/// The `[proof]` settings, which specify the solutions that validate a course's tests before any
/// student is graded.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct ProofSettings {
    /// Folder of a solution, in any language, that must pass every test. `--reference` runs this
    /// solution. If your course adds its own lab, `grader` also tests the solution in that lab's
    /// `reference/` folder.
    pub reference: Option<PathBuf>,
    /// Folder of the starter code that students get. The starter must build, but must not get full
    /// points. Default: the top-level `starter` setting, or the starter of a lab that your course
    /// adds.
    pub starter: Option<PathBuf>,
    /// Full IDs of the suites and tests that the reference solution may fail. Students still get
    /// points for these tests.
    pub excused: Vec<String>,
}

/// The `[points]` settings, which specify how points are awarded.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct PointSettings {
    /// How to award points for a test that passes only some of its runs. `all-or-nothing` (default)
    /// gives no points. `proportional` gives points in proportion to the passed runs. `at-least N`
    /// gives all points if at least N runs passed.
    pub flaky: Option<Flaky>,
    /// What happens if `grader` cannot check a safety property, because it cannot interpret the
    /// submission's messages. With `warn` (default), the test still gives its points. With
    /// `withhold`, the test gives no points.
    pub(crate) unobserved: Option<Unobserved>,
    /// Whether a failed test without points costs points in `raft-plus`, `snapshots`, `kv` and
    /// `mapreduce-plus`, and whether a safety violation in these suites always costs points.
    /// Default: `true`.
    pub(crate) deduct_for_violations: Option<bool>,
    /// The maximum score of the lab in `grader class`. Set it above the points of the tests if a
    /// part of the lab is graded by hand, and below them if some tests give extra credit. Default:
    /// the points of the tests.
    pub maximum: Option<Points>,
    /// Points for each suite, by suite ID.
    pub(crate) suites: BTreeMap<String, Points>,
    /// Points for each test, by full test ID.
    pub(crate) tests: BTreeMap<String, Points>,
}

/// The `[late]` settings, which specify the deadline and the penalty for late submissions.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct LateSettings {
    /// The deadline, such as `2026-03-01 23:59`. On Gradescope, the assignment's due date overrides
    /// this value, unless the value includes a time zone or `time-zone` is set.
    #[serde(deserialize_with = "deserialize_due_time")]
    pub(crate) due: Option<Moment>,
    /// Time zone for times that do not specify a zone, such as `America/New_York`. Default: the
    /// time zone of the machine that first graded the class.
    #[serde(deserialize_with = "deserialize_text")]
    pub time_zone: Option<Zone>,
    /// How to read an ambiguous date such as `12/1/2026`: `month-first` or `day-first`.
    #[serde(deserialize_with = "word")]
    pub date_order: Option<DateOrder>,
    /// Maximum number of days that a submission may be late. After that, the submission gets no
    /// points.
    pub(crate) days: Option<u64>,
    /// Percentage of the points that is deducted per late day. A partial day counts as a full day.
    pub penalty: Option<Percent>,
    /// Number of late days without a penalty that each student gets. All labs of the semester share
    /// these days.
    pub grace_days: Option<u64>,
    /// Maximum number of grace days that a student can use in this lab. Default: no limit.
    pub grace_days_per_lab: Option<u64>,
}

/// A time zone that is parsed from the settings file.
#[derive(Clone, Debug)]
pub struct Zone(pub jiff::tz::TimeZone);

impl FromStr for Zone {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        time::zone(text).map(Self)
    }
}

/// A percentage from 0 to 100.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Percent(pub f64);

impl TryFrom<f64> for Percent {
    type Error = &'static str;

    fn try_from(percent: f64) -> Result<Self, Self::Error> {
        let is_valid = (0.0..=100.0).contains(&percent);
        if is_valid { Ok(Self(percent)) } else { Err("expected a percentage from 0 to 100") }
    }
}

/// The `[history]` settings, which specify where and for how long past sessions are stored.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct HistorySettings {
    /// Do not store sessions or remember failures, like `--no-history`.
    pub off: bool,
    /// Folder that stores the sessions. See `--history`.
    pub(crate) folder: Option<PathBuf>,
    /// Number of days to keep a session. Default: 90.
    pub(crate) keep_days: Option<u32>,
    /// Number of sessions to keep for each submission. Default: 200.
    pub(crate) keep_sessions: Option<u32>,
}

impl HistorySettings {
    /// Returns how many sessions are retained and for how long. Unset values get their defaults.
    pub(crate) fn retention(&self) -> Retention {
        let default = Retention::default();
        Retention {
            max_days: self.keep_days.unwrap_or(default.max_days),
            max_sessions: self
                .keep_sessions
                .map_or(default.max_sessions, |sessions| sessions as usize),
        }
    }
}

/// The `[results]` settings, which specify how Gradescope shows results. The regular expressions
/// are matched against full test IDs.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct ResultSettings {
    /// Format of each test's output: `text`, `ansi` or `md`.
    #[serde(deserialize_with = "word")]
    pub(crate) output: Option<TestOutput>,
    /// Rank submissions by CPU time and number of RPCs.
    pub(crate) leaderboard: bool,
    /// Regular expressions that select tests. Students see the results of these tests only after
    /// uploads close.
    pub(crate) after_due_date: Vec<String>,
    /// Regular expressions that select tests. Students see the results of these tests only after
    /// you publish the grades.
    pub(crate) after_published: Vec<String>,
}

/// Format of each test's output on Gradescope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum TestOutput {
    /// As plain text.
    Text,
    /// As text with colours.
    Ansi,
    /// As Markdown.
    Md,
}

/// The `[assignment]` settings, which provide the values for the result file of Classroom 50.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct AssignmentSettings {
    /// The classroom's name.
    pub(crate) classroom: Option<String>,
    /// The assignment's name.
    pub(crate) assignment: Option<String>,
    /// Type of the assignment: `individual` (default) or `group`.
    pub(crate) assignment_type: Option<String>,
    /// Owner of the repository.
    pub(crate) owner: Option<String>,
    /// The git tag of the submission: `submit/…`.
    pub(crate) submission: Option<String>,
    /// URL of the graded commit.
    pub(crate) commit: Option<String>,
    /// The release's URL.
    pub(crate) release: Option<String>,
    /// The review's URL.
    pub(crate) review: Option<String>,
}

/// The `[class]` settings for the command `grader class`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct ClassSettings {
    /// See `--out`.
    pub out: Option<PathBuf>,
    /// See `--list`.
    pub list: Option<PathBuf>,
    /// See `--groups`.
    pub groups: Option<PathBuf>,
    /// See `--late-report`.
    pub late_report: Option<PathBuf>,
    /// See `--exceptions`.
    pub exceptions: Option<PathBuf>,
    /// See `--export`.
    #[serde(deserialize_with = "word")]
    pub export: Option<Gradebook>,
    /// See `--assignment`.
    pub assignment: Option<String>,
    /// The naming scheme of the files that you download from your platform: `blackboard`,
    /// `brightspace`, `autolab`, or a pattern such as `{login}_{attempt}_{file}`.
    pub file_names: Option<String>,
    /// Which of a student's submissions is graded: `latest` or `best`. Default: `latest` for
    /// uploads, and `best` for commits.
    #[serde(deserialize_with = "word")]
    pub counts: Option<UploadSelection>,
    /// The branch or tag to grade, in each repository where it exists. Default: the checked-out
    /// branch.
    pub branch: Option<String>,
    /// The e-mail addresses or names that your staff use in commits. A staff commit does not make a
    /// student's work late, because `grader` gives the commit the time of the work that it changes.
    pub staff: Vec<String>,
    /// See `--earlier`. For the first lab, write `[]`. If this list contains the grades folder of
    /// the current lab, `grader` uses only the folders before that entry.
    pub earlier: Option<Vec<PathBuf>>,
    /// See `--html`.
    pub html: bool,
    /// See `--explore`. Only `grader class` uses this key.
    #[serde(deserialize_with = "deserialize_text")]
    pub explore: Option<ExploreLimit>,
    /// See `--submission-time`.
    #[serde(deserialize_with = "deserialize_text")]
    pub submission_time: Option<TimeSpan>,
    /// See `--deadline`.
    #[serde(deserialize_with = "deserialize_text")]
    pub deadline: Option<TimeSpan>,
}

/// The settings for one test. If `scenario` is set, they define a new test.
#[derive(Clone, Debug, Default, Deserialize)]
// The module `listed_keys` implements `Deserialize`.
#[serde(remote = "Self", rename_all = "kebab-case", default)]
pub struct TestSettings {
    /// The limits for each run of the test.
    #[serde(skip)]
    pub(crate) run_limits: Limits,
    /// New values for the limits inside the test, such as `{ idle-rpcs = 80 }`.
    /// `grader list --steps` prints the names of these limits.
    pub(crate) limits: BTreeMap<String, LimitValue>,
    /// A script of faults and commands, in the format that `grader explore` prints. `grader` adds a
    /// test that runs this scenario. The table's name gives the ID of the new test.
    #[serde(deserialize_with = "deserialize_text")]
    pub(crate) scenario: Option<Scenario>,
    /// A one-line description of the test that `scenario` defines.
    pub(crate) description: Option<String>,
    /// Points of the test, as in `[points.tests]`.
    pub(crate) points: Option<Points>,
    /// Hide the test's result from students.
    pub(crate) hidden: bool,
}

/// Settings for one suite.
#[derive(Clone, Debug, Default, Deserialize)]
// The module `listed_keys` implements `Deserialize`.
#[serde(remote = "Self", rename_all = "kebab-case", default)]
pub struct SuiteSettings {
    /// The limits for each test of the suite.
    #[serde(skip)]
    pub(crate) run_limits: Limits,
    /// New values for the limits inside the suite's tests, such as `{ agreement-s = 20 }`.
    /// `grader list --steps` prints the names of these limits.
    pub(crate) limits: BTreeMap<String, LimitValue>,
    /// Time budget, in seconds, for running each test of the suite once. A suite that takes longer
    /// is marked as slow.
    pub(crate) budget: Option<Seconds>,
}

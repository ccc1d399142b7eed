//! The tables of the file, each about one subject.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::str::FromStr;

use protocol::Limits;
use reports::score::Flaky;
use reports::unobserved::Unobserved;
use scenario::Scenario;
use serde::Deserialize;

use super::reading::{moment, text, word};
use crate::cli::values::{Extent, Seconds, Span};
use crate::cli::{Counts, Gradebook};
use crate::history::Retention;
use handin::Points;
use handin::time::{self, DateOrder, Moment};

/// Code and crates that a submission may be built from.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct BuildSettings {
    /// Accept only Rust, and ignore a `node.toml`.
    pub rust_only: bool,
    /// Accept unsafe code.
    pub(crate) allow_unsafe: bool,
    /// More crates that submissions may use, written as in a `Cargo.toml`.
    pub dependencies: toml::Table,
    /// The folders that `labs` names, absolute.
    #[serde(skip)]
    pub labs: Vec<PathBuf>,
    /// Changes that `[suites]` and `[tests]` make to the suites themselves, by id.
    #[serde(skip)]
    pub changes: BTreeMap<String, Change>,
    /// The suites that `suite`, `[suites]` or `[points.suites]` name.
    #[serde(skip)]
    pub named: BTreeSet<String>,
}

/// A course's changes to a suite or a test.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Change {
    /// The scenario of a test that it adds.
    pub scenario: Option<Scenario>,
    /// The description of a scenario's test.
    pub description: Option<String>,
    /// Values of limits that have a name.
    pub limits: BTreeMap<String, Amount>,
    /// Whether the submission's author has added the test, and not the course.
    pub is_own: bool,
}

/// The value of a limit, from 0 to a billion.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Amount(pub f64);

impl TryFrom<f64> for Amount {
    type Error = &'static str;

    fn try_from(value: f64) -> Result<Self, Self::Error> {
        (0.0..=1e9).contains(&value).then_some(Self(value)).ok_or("expected 0 to a billion")
    }
}

impl BuildSettings {
    /// Whether the course has labs, tests or limits of its own.
    pub fn has_course(&self) -> bool {
        !self.labs.is_empty() || self.changes.values().any(|change| !change.is_own)
    }

    /// Whether the course needs a judge of its own: its labs are part of that, and its libraries
    /// may turn on features of ours.
    pub fn changes_judge(&self) -> bool {
        !self.labs.is_empty() || !self.dependencies.is_empty()
    }

    /// The scenarios that are tests, by their full ids.
    pub fn scenarios(&self) -> impl Iterator<Item = (&String, &Scenario)> {
        self.changes.iter().filter_map(|(id, change)| Some((id, change.scenario.as_ref()?)))
    }

    /// Whether a submission may have code that runs before `main`. The crates that the toolkit has
    /// for it have none.
    pub fn may_run_before_main(&self) -> bool {
        self.allow_unsafe || !self.dependencies.is_empty()
    }
}

/// The solutions by which a course proves itself before it grades.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct ProofSettings {
    /// Folder of a solution, in any language, that must pass every test. `--reference` runs it.
    /// Your own lab's `reference/` is tried, too.
    pub reference: Option<PathBuf>,
    /// Folder of your starter, which must build and miss some points. Default: the top-level
    /// `starter`, or your own lab's.
    pub starter: Option<PathBuf>,
    /// Suites and tests, by full id, that the reference may fail. They still give points.
    pub excused: Vec<String>,
}

/// How points are given.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct PointSettings {
    /// Points for a test that passes only some runs: `all-or-nothing` (default), `proportional` or
    /// `at-least N` (passed runs).
    pub flaky: Option<Flaky>,
    /// If a submission's messages hide a property from the checkers, `warn` (default) gives the
    /// test's points and `withhold` does not.
    pub unobserved: Option<Unobserved>,
    /// Points by suite id.
    pub suites: BTreeMap<String, Points>,
    /// Points by full test id.
    pub tests: BTreeMap<String, Points>,
}

/// When the work of a class is due, and what it costs to be late.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct LateSettings {
    /// The deadline: `2026-03-01 23:59`. On Gradescope, the assignment's due date wins unless you
    /// add a time zone.
    #[serde(deserialize_with = "moment")]
    pub due: Option<Moment>,
    /// Zone for times without one: `America/New_York`. Default: that of the machine that first
    /// graded the class.
    #[serde(deserialize_with = "text")]
    pub time_zone: Option<Zone>,
    /// How to read an ambiguous date such as `12/1/2026`: `month-first` or `day-first`.
    #[serde(deserialize_with = "word")]
    pub date_order: Option<DateOrder>,
    /// Work that is more days late gets no points.
    pub days: Option<u64>,
    /// Percent of the points lost per late day. Part of a day counts as one.
    pub penalty: Option<Percent>,
    /// Free late days that each student has for all labs of the term together.
    pub grace_days: Option<u64>,
}

/// A time zone.
#[derive(Clone, Debug)]
pub struct Zone(pub jiff::tz::TimeZone);

impl FromStr for Zone {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        time::zone(text).map(Self)
    }
}

/// A part of something in percent, from 0 to 100.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Percent(pub f64);

impl TryFrom<f64> for Percent {
    type Error = &'static str;

    fn try_from(percent: f64) -> Result<Self, Self::Error> {
        let good = (0.0..=100.0).contains(&percent);
        if good { Ok(Self(percent)) } else { Err("expected a number of percent, from 0 to 100") }
    }
}

/// Rules for keeping sessions.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct HistorySettings {
    /// Keep nothing, like `--no-history`.
    pub off: bool,
    /// See `--history`.
    pub folder: Option<PathBuf>,
    /// Days to keep a session. Default: 90.
    pub(crate) keep_days: Option<u32>,
    /// Number of sessions to keep. Default: 200.
    pub(crate) keep_sessions: Option<u32>,
}

impl HistorySettings {
    /// How many sessions stay, and how long.
    pub fn keep(&self) -> Retention {
        let default = Retention::default();
        Retention {
            days: self.keep_days.unwrap_or(default.days),
            sessions: self.keep_sessions.map_or(default.sessions, |sessions| sessions as usize),
        }
    }
}

/// How Gradescope shows results. Regular expressions are for full test ids.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct ResultSettings {
    /// Format of each test's output: `text`, `ansi` or `md`.
    #[serde(deserialize_with = "word")]
    pub output: Option<TestOutput>,
    /// Rank submissions by CPU time and number of RPCs.
    pub(crate) leaderboard: bool,
    /// Regular expressions for tests that students see once uploads close.
    pub(crate) after_due_date: Vec<String>,
    /// The same, once you publish the grades.
    pub(crate) after_published: Vec<String>,
}

/// Format of the text about a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum TestOutput {
    /// As plain text.
    Text,
    /// As text with colours.
    Ansi,
    /// As Markdown.
    Md,
}

/// The assignment, for Classroom 50.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct AssignmentSettings {
    /// The classroom's name.
    pub classroom: Option<String>,
    /// The assignment's name.
    pub assignment: Option<String>,
    /// `individual` (default) or `group`.
    pub(crate) assignment_type: Option<String>,
    /// Owner of the repository.
    pub owner: Option<String>,
    /// The tag: `submit/…`.
    pub submission: Option<String>,
    /// The commit's URL.
    pub commit: Option<String>,
    /// The release's URL.
    pub release: Option<String>,
    /// The review's URL.
    pub review: Option<String>,
}

/// Settings for a class.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct ClassSettings {
    /// See `--out`.
    pub out: Option<PathBuf>,
    /// See `--list`.
    pub list: Option<PathBuf>,
    /// See `--exceptions`.
    pub exceptions: Option<PathBuf>,
    /// See `--export`.
    #[serde(deserialize_with = "word")]
    pub export: Option<Gradebook>,
    /// See `--assignment`.
    pub assignment: Option<String>,
    /// How your platform names the files in its download: `blackboard`, `brightspace`, `autolab`,
    /// or a pattern such as `{login}_{attempt}_{file}`.
    pub file_names: Option<String>,
    /// Which of a student's hand-ins counts: `latest` or `best`. Default: the latest upload, and
    /// the best commit.
    #[serde(deserialize_with = "word")]
    pub counts: Option<Counts>,
    /// The branch or tag to grade in each repository that has it. Default: the one checked out.
    pub branch: Option<String>,
    /// The e-mail addresses or names with which your staff make commits. These are never late.
    pub staff: Vec<String>,
    /// See `--earlier`. If this lab's own folder is listed, only those before it count.
    pub earlier: Vec<PathBuf>,
    /// See `--html`.
    pub html: bool,
    /// See `--explore`; other commands ignore it.
    #[serde(deserialize_with = "text")]
    pub explore: Option<Extent>,
    /// See `--submission-time`.
    #[serde(deserialize_with = "text")]
    pub submission_time: Option<Span>,
    /// See `--deadline`.
    #[serde(deserialize_with = "text")]
    pub deadline: Option<Span>,
}

/// Limits, as the file words them.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct LimitSettings {
    /// See `--time-limit`.
    pub time_limit: Option<Seconds>,
    /// See `--rpc-limit`.
    pub rpc_limit: Option<u64>,
    /// See `--byte-limit`.
    pub byte_limit: Option<u64>,
    /// See `--busy-limit`.
    pub busy_limit: Option<u64>,
}

/// Settings for one test, which a scenario makes a new one.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct TestSettings {
    /// See `--time-limit`.
    pub time_limit: Option<Seconds>,
    /// See `--rpc-limit`.
    pub rpc_limit: Option<u64>,
    /// See `--byte-limit`.
    pub byte_limit: Option<u64>,
    /// See `--busy-limit`.
    pub busy_limit: Option<u64>,
    /// Values for the limits that `grader list --steps` names: `{ idle-rpcs = 80 }`.
    pub limits: BTreeMap<String, Amount>,
    /// A scenario, as `grader explore` prints it. It becomes a test with this id.
    #[serde(deserialize_with = "text")]
    pub scenario: Option<Scenario>,
    /// One line about what that test shows.
    pub description: Option<String>,
    /// Points of the test, as in `[points.tests]`.
    pub points: Option<Points>,
    /// Hide its result from students.
    pub hidden: bool,
}

impl TestSettings {
    /// The limits of a run.
    pub fn of_run(&self) -> Limits {
        let Self { time_limit, rpc_limit, byte_limit, busy_limit, .. } = *self;
        LimitSettings { time_limit, rpc_limit, byte_limit, busy_limit }.into()
    }
}

/// Settings for one suite.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct SuiteSettings {
    /// See `--time-limit`; for each test of the suite.
    pub time_limit: Option<Seconds>,
    /// See `--rpc-limit`; for each test of the suite.
    pub rpc_limit: Option<u64>,
    /// See `--byte-limit`; for each test of the suite.
    pub byte_limit: Option<u64>,
    /// See `--busy-limit`; for each test of the suite.
    pub busy_limit: Option<u64>,
    /// Values for the limits that `grader list --steps` names, for each test of the suite.
    pub limits: BTreeMap<String, Amount>,
    /// Seconds for running each test once. A longer suite is marked slow.
    pub budget: Option<Seconds>,
}

impl From<LimitSettings> for Limits {
    fn from(written: LimitSettings) -> Self {
        Self {
            time_s: written.time_limit.map(|seconds| seconds.0),
            rpcs: written.rpc_limit,
            bytes: written.byte_limit,
            busy: written.busy_limit,
        }
    }
}

impl SuiteSettings {
    /// The limits of the suite's tests.
    pub fn limits(&self) -> Limits {
        LimitSettings {
            time_limit: self.time_limit,
            rpc_limit: self.rpc_limit,
            byte_limit: self.byte_limit,
            busy_limit: self.busy_limit,
        }
        .into()
    }
}

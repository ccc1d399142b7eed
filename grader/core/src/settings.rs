//! Reads `grader.toml`, the file with the permanent settings of a course or a student.
//!
//! The keys are named after the command-line flags. Flags and environment variables override the
//! file, and the file overrides the defaults. The module [`discovery`] finds the file, and
//! [`in_submission`] defines which keys are allowed in a file inside a submission.

mod discovery;
mod download;
mod in_submission;
mod listed_keys;
mod profile;
mod reading;
mod tables;
mod wording;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub use grader_go::settings::GoSettings;
use protocol::{Clock, Limits, Policy};
use serde::Deserialize;
use serde::de::{self, Deserializer};
use toml::de::{DeTable, DeValue};

use crate::cli::values::{CacheSize, Count, ExploreLimit, Seconds, Seed, TimeSpan};
use crate::cli::{JunitFlaky, NoTests, ReportFiles, SandboxMode};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP, absolute};
use crate::terminal::{Color, ProgressMode};
pub use discovery::DiscoveredFiles;
pub(crate) use discovery::course_file;
pub use download::DownloadSettings;
use listed_keys::deserialize_limits;
use reading::{deserialize_text, word};
pub use reading::{excerpt, parse};
pub(crate) use tables::TestChange;
pub use tables::{
    AssignmentSettings, BuildSettings, ClassSettings, HistorySettings, LateSettings, PointSettings,
    ProofSettings, ResultSettings, SuiteSettings, TestOutput, TestSettings,
};

/// Name of the settings file.
pub const FILE_NAME: &str = "grader.toml";

/// The content of `grader.toml`. Paths in the file are relative to the file's folder.
///
/// The tables in `docs/settings.md` are generated from the doc comments of these fields.
#[derive(Debug, Default, Deserialize)]
// The module `listed_keys` implements `Deserialize`.
#[serde(remote = "Self", rename_all = "kebab-case", default)]
#[serde(expecting = "a TOML table of settings")]
pub struct Settings {
    /// See `--submission`.
    pub submission: Option<PathBuf>,
    /// See `--starter`.
    pub starter: Option<PathBuf>,
    /// See `--node`.
    pub node: Option<String>,
    /// See `--toolkit`.
    pub toolkit: Option<PathBuf>,
    /// See `--cache-size`.
    #[serde(deserialize_with = "deserialize_text")]
    pub cache_size: Option<CacheSize>,
    /// Folders that contain the course's own labs, tests or libraries. `grader` trusts the code in
    /// these folders.
    pub labs: Vec<PathBuf>,
    /// See `--suite`.
    pub suite: Vec<String>,
    /// See `--test`.
    pub test: Option<String>,
    /// See `--count`.
    pub count: Option<Count>,
    /// See `--explore`.
    #[serde(deserialize_with = "deserialize_text")]
    pub explore: Option<ExploreLimit>,
    /// See `--fail-fast`.
    pub fail_fast: Option<bool>,
    /// See `--jobs`.
    pub jobs: Option<Count>,
    /// See `--seed`.
    pub seed: Option<Seed>,
    /// See `--clock`.
    #[serde(deserialize_with = "deserialize_text")]
    pub clock: Option<Clock>,
    /// See `--policy`.
    #[serde(deserialize_with = "deserialize_text")]
    pub policy: Option<Policy>,
    /// See `--isolation`.
    #[serde(deserialize_with = "deserialize_text")]
    pub isolation: Option<protocol::Isolation>,
    /// See `--vlevel`.
    pub vlevel: Option<u8>,
    /// The output files for reports. Each report format has a separate key, which is named like its
    /// flag.
    #[serde(skip)]
    pub reports: ReportFiles,
    /// See `--junit-flaky`.
    #[serde(deserialize_with = "word")]
    pub(crate) junit_flaky: Option<JunitFlaky>,
    /// See `--github`.
    pub github: Option<bool>,
    /// See `--logs`.
    pub logs: Option<PathBuf>,
    /// See `--progress`.
    #[serde(deserialize_with = "word")]
    pub progress: Option<ProgressMode>,
    /// See `--color`.
    #[serde(deserialize_with = "word")]
    pub color: Option<Color>,
    /// See `--sandbox`. A settings file cannot set this key to `off`.
    #[serde(deserialize_with = "deserialize_sandbox")]
    pub sandbox: Option<SandboxMode>,
    /// See `--no-tests`.
    #[serde(deserialize_with = "word")]
    pub no_tests: Option<NoTests>,
    /// See `--deny-warnings`. In a course's file, this key also makes warnings cost points.
    pub deny_warnings: Option<bool>,
    /// See `--suite-time-limit`.
    pub suite_time_limit: Option<Seconds>,
    /// See `--session-time`.
    #[serde(deserialize_with = "deserialize_text")]
    pub session_time: Option<TimeSpan>,
    /// Languages, crates and `unsafe` code that a submission may use.
    pub build: BuildSettings,
    /// Settings for labs in Go.
    pub go: GoSettings,
    /// Regular expressions that match the full IDs of hidden tests. Students do not see the results
    /// of these tests.
    pub hidden: Vec<String>,
    /// Settings for how points are awarded.
    pub points: PointSettings,
    /// The course's reference solution and starter, which `grader` checks before it grades
    /// students.
    pub proof: ProofSettings,
    /// The deadline, and the penalty for late work.
    pub late: LateSettings,
    /// Settings for how Gradescope displays results.
    pub results: ResultSettings,
    /// Settings for how long past sessions are stored.
    pub history: HistorySettings,
    /// Values for the result file of Classroom 50. The CI job's environment variables override
    /// them.
    pub assignment: AssignmentSettings,
    /// Settings for `grader class`.
    pub class: ClassSettings,
    /// The URLs from which dev containers, CI jobs and autograders download the prebuilt `grader`.
    pub download: DownloadSettings,
    /// Limits that apply to every test.
    #[serde(deserialize_with = "deserialize_limits")]
    pub limits: Limits,
    /// Settings for individual suites, by suite ID. A limit applies to each test of the suite.
    pub suites: BTreeMap<String, SuiteSettings>,
    /// Settings for individual tests, by full test ID. Put the ID in quotation marks.
    pub tests: BTreeMap<String, TestSettings>,
    /// Named groups of settings. `--profile NAME` applies the table `[profile.NAME]`.
    pub profile: BTreeMap<String, Settings>,
    /// The file that these settings were read from, if any.
    #[serde(skip)]
    pub file: Option<File>,
}

/// The file that the settings were read from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Path of the settings file.
    pub path: PathBuf,
    /// Whether the user specified the file. Otherwise, it was found in the current folder or a
    /// parent folder.
    pub is_explicit: bool,
    /// Name of the selected profile, if any.
    pub profile: Option<String>,
    /// The content of the settings file, with the selected profile applied.
    pub text: String,
}

impl Settings {
    /// Reads the settings file at `path`. `package` is the folder of the submission that contains
    /// the file, if any.
    fn read(
        path: &Path,
        is_explicit: bool,
        package: Option<&Path>,
        profile: Option<&str>,
    ) -> Result<Self> {
        let display_path = path.display();
        let links = if package.is_some() { Links::Refused } else { Links::Followed };
        let is_null = path == Path::new("/dev/null");
        let mut text = if is_null { String::new() } else { read_text(path, links)? };
        // Students may read the log of a CI job, and the invalid line may define a hidden test.
        let mut settings: Self = reading::parse_quoting(&text, !protocol::is_ci())
            .map_err(|error| Stop::usage(format!("{display_path}{error:#}")))?;
        if let Some(package) = package {
            in_submission::check_allowed_keys(&text, path, package)?;
        }
        if let Some(name) = profile {
            (settings, text) = profile::apply_profile(name, &text, path)?;
        }
        if package.is_some() {
            // Remove the tests that the submission's author defined. The commands that need these
            // tests read them separately.
            settings.tests.clear();
        }
        // Use `.` for an empty folder, so that the file name `-` becomes `./-` and does not mean
        // standard output.
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        settings.resolve_paths(folder.unwrap_or(Path::new(".")));
        settings
            .propagate_tables()
            .map_err(|reason| Stop::usage(format!("{display_path}: {reason}")))?;
        let profile = profile.map(str::to_owned);
        settings.file = Some(File { path: absolute(path), is_explicit, profile, text });
        Ok(settings)
    }

    /// Parses `text`, the settings file that was generated from `self` for an autograder. The key
    /// `labs` is ignored, because the labs have different paths on this machine.
    pub fn for_autograder(&self, text: &str) -> Result<Self> {
        let mut settings = Self { labs: Vec::new(), ..parse(text).map_err(Stop::usage)? };
        settings.propagate_tables().map_err(Stop::usage)?;
        Ok(Self { file: self.file.clone(), ..settings })
    }

    /// Returns the path of the settings file if the file affects how a submission is built or
    /// judged.
    pub fn file_affecting_build(&self) -> Option<&Path> {
        let file = self.file.as_ref().map(|file| file.path.as_path());
        let mut build = self.build.clone();
        build.changes.retain(|_, change| !change.is_from_submission);
        file.filter(|_| build != BuildSettings::default())
    }

    /// Returns the path of the settings file if the file defines custom labs, scenarios or limits
    /// for a course.
    pub(crate) fn file_defining_course(&self) -> Option<&Path> {
        self.file_affecting_build().filter(|_| self.build.has_course_definitions())
    }

    /// Returns the path of the settings file if the file configures the build or the suites of labs
    /// in Go.
    pub(crate) fn file_affecting_go(&self) -> Option<&Path> {
        let file = self.file.as_ref().map(|file| file.path.as_path());
        file.filter(|_| self.go != GoSettings::default())
    }

    /// Resolves all relative paths in the settings against `folder`.
    fn resolve_paths(&mut self, folder: &Path) {
        let resolve = |path: &mut PathBuf| *path = folder.join(&path);
        let class = &mut self.class;
        let paths = [
            &mut self.submission,
            &mut self.starter,
            &mut self.toolkit,
            &mut self.logs,
            &mut self.history.folder,
            &mut self.go.toolchain,
            &mut self.go.tests,
            &mut self.proof.reference,
            &mut self.proof.starter,
            &mut class.out,
            &mut class.list,
            &mut class.groups,
            &mut class.late_report,
            &mut class.exceptions,
        ];
        let earlier = class.earlier.iter_mut().flatten().filter(|path| *path != Path::new("none"));
        let lists = self.reports.0.values_mut().chain(&mut self.labs).chain(earlier);
        paths.into_iter().flatten().chain(lists).for_each(resolve);
    }

    /// Copies the values of `labs`, `[suites]` and `[tests]` into the fields where they take effect
    /// (`build`, `points` and `hidden`).
    fn propagate_tables(&mut self) -> Result<(), String> {
        for folder in &self.labs {
            let lab_folder = folder.canonicalize().ok().filter(|path| {
                ["lab.toml", "Cargo.toml"].iter().any(|file| path.join(file).is_file())
            });
            let error_message = || {
                format!(
                    "the setting `labs` lists `{}`, but this path is not a folder that contains a \
                     lab.toml or a Cargo.toml. Correct the path in `labs`",
                    folder.display()
                )
            };
            self.build.labs.push(lab_folder.ok_or_else(error_message)?);
        }
        for (id, SuiteSettings { limits, .. }) in &self.suites {
            let change = TestChange { limits: limits.clone(), ..TestChange::default() };
            self.build.changes.insert(id.clone(), change);
        }
        for (id, test) in &self.tests {
            let TestSettings { scenario, description, limits, .. } = test.clone();
            if description.is_some() && scenario.is_none() {
                return Err(format!(
                    "[tests.{id:?}] has a `description`, but no `scenario`. Add a `scenario`, or \
                     remove the `description`"
                ));
            }
            self.build.changes.insert(
                id.clone(),
                TestChange { scenario, description, limits, is_from_submission: false },
            );
            self.points.tests.extend(test.points.map(|points| (id.clone(), points)));
            self.hidden.extend(test.hidden.then(|| format!("^{}$", regex_lite::escape(id))));
        }
        let suite_names =
            self.suite.iter().chain(self.suites.keys()).chain(self.points.suites.keys());
        self.build.mentioned_suites = suite_names.cloned().collect();
        self.build.changes.retain(|_, change| *change != TestChange::default());
        Ok(())
    }
}

/// Reads the settings file at `path`. Normalizes the encoding, line endings and spaces, which
/// differ between editors.
fn read_text(path: &Path, links: Links) -> Result<String> {
    let bytes = files::bytes(path, SETTINGS_CAP, links).map_err(|reason| {
        Stop::usage(format!("the settings file `{}` {reason}", path.display()))
    })?;
    let text = files::decoded(&bytes).0.replace("\r\n", "\n").replace('\r', "\n");
    Ok(reading::with_plain_spaces(&text))
}

/// Returns the output files and folders that the settings `file` specifies, each after its key.
/// Errors in the file are skipped, because old reports must be removed even if the file is invalid.
pub(crate) fn output_paths(file: &Path, profile: Option<&str>) -> Vec<(String, PathBuf)> {
    let text = read_text(file, Links::Followed).unwrap_or_default();
    let (table, _errors) = DeTable::parse_recoverable(&text);
    let table = DeValue::Table(table.into_inner());
    let profile = profile.and_then(|name| table.get(profile::PROFILE_KEY)?.get_ref().get(name));
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    let keys = reports::format::ALL.iter().map(|format| format.name).chain(["logs"]);
    keys.filter_map(|key| {
        let value = profile.and_then(|profile| profile.get_ref().get(key)).or(table.get(key))?;
        Some((key.to_owned(), folder.unwrap_or(Path::new(".")).join(value.get_ref().as_str()?)))
    })
    .collect()
}

/// Deserializes the sandbox mode and rejects `off`. A submission may contain a settings file, and
/// that file must not be able to disable the sandbox.
fn deserialize_sandbox<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<SandboxMode>, D::Error> {
    match word(deserializer)? {
        Some(SandboxMode::Off) => Err(de::Error::custom(
            "expected one of require, auto. A settings file cannot turn the sandbox off. To run \
             without a sandbox, pass `--sandbox off` on the command line",
        )),
        mode => Ok(mode),
    }
}

#[cfg(test)]
mod tests {
    use handin::Points;
    use reports::score::Flaky;

    use super::tables::Percent;
    use super::*;
    use crate::history::Retention;

    #[test]
    fn settings_parser_accepts_a_file_with_keys_from_all_sections() {
        let settings = parse::<Settings>(
            r#"
            submission = "me"
            toolkit = ".."
            suite = ["part1"]
            test = "Election"
            count = 50
            explore = "10s"
            fail-fast = true
            jobs = 2
            seed = "0xffffffffffffffff"
            clock = "real"
            policy = "random:50"
            vlevel = 2
            json = "report.json"
            html = "report.html"
            junit = "junit.xml"
            junit-flaky = "pass"
            markdown = "report.md"
            csv = "report.csv"
            tap = "report.tap"
            github = true
            gradescope = "results.json"
            classroom50 = "classroom50.json"
            logs = "logs"
            color = "never"
            progress = "plain"
            sandbox = "require"
            no-tests = "warn"
            suite-time-limit = 600
            session-time = "9m"
            hidden = ["^4b/"]
            go = { toolchain = "/go", tests = "ours", package = "raft", suites = { a = "A$" } }
            [build]
            rust-only = true
            allow-unsafe = true
            [points]
            flaky = "at-least 18"
            suites = { part1 = 10 }
            tests = { "part2/re-election" = 2.5 }
            [late]
            due = "2026-03-01T23:59-05:00"
            days = 3
            penalty = 10
            [results]
            output = "md"
            leaderboard = true
            after-due-date = ["^part4/"]
            after-published = ["^4b/"]
            [history]
            off = true
            folder = "history"
            keep-days = 30
            keep-sessions = 50
            [assignment]
            classroom = "cs350"
            assignment = "raft"
            assignment-type = "individual"
            owner = "ada"
            submission = "submit/1"
            commit = "0123abc"
            release = "1"
            review = "none"
            [class]
            out = "grades"
            list = "class.csv"
            exceptions = "exceptions.csv"
            html = true
            explore = "500runs"
            submission-time = "10m"
            deadline = "2h"
            [limits]
            time-limit = 120
            [suites.part2]
            budget = 60.5
            rpc-limit = 1000
            busy-limit = 0
            [tests."part2/re-election"]
            byte-limit = 5
            "#,
        )
        .expect("valid");
        assert_eq!(settings.seed, Some(Seed(u64::MAX)));
        assert_eq!(settings.policy, Some(Policy::Random { delay_one_in: 50 }));
        assert_eq!(settings.suite_time_limit, Some(Seconds(600.0)));
        assert_eq!(settings.session_time, Some(TimeSpan(std::time::Duration::from_mins(9))));
        assert_eq!(settings.sandbox, Some(SandboxMode::Require));
        assert_eq!(settings.limits.time_s, Some(120.0));
        assert_eq!(settings.points.flaky, Some(Flaky::AtLeast(18)));
        assert_eq!(settings.late.due, Some("2026-03-01 23:59 -0500".parse().expect("a time")));
        assert_eq!((settings.late.days, settings.late.penalty), (Some(3), Some(Percent(10.0))));
        assert_eq!(settings.reports.0["tap"], Path::new("report.tap"));
        assert_eq!(settings.history.retention(), Retention { max_days: 30, max_sessions: 50 });
        assert_eq!(settings.results.output, Some(TestOutput::Md));
        assert_eq!(settings.points.tests["part2/re-election"], Points(2.5));
        assert_eq!(settings.class.explore, Some(ExploreLimit::Runs(500)));
        assert_eq!(settings.class.deadline, Some(TimeSpan(std::time::Duration::from_hours(2))));
        assert_eq!(settings.suites["part2"].run_limits.rpcs, Some(1000));
        assert_eq!(settings.suites["part2"].run_limits.busy, Some(0));
        assert_eq!(settings.tests["part2/re-election"].run_limits.bytes, Some(5));
    }

    #[test]
    fn points_parser_accepts_a_decimal_comma() {
        assert_eq!("7,5".parse(), Ok(Points(7.5)));
        assert_eq!("7.25".parse(), Ok(Points(7.25)));
        for invalid_text in ["", "1,000", "1.000,5", "-1", "nan", "inf"] {
            assert!(invalid_text.parse::<Points>().is_err(), "{invalid_text}");
        }
    }

    #[test]
    fn settings_parser_treats_an_unquoted_non_breaking_space_as_a_space() {
        let branch = |text| parse::<Settings>(text).expect("settings").class.branch;
        assert_eq!(branch("[class]\nbranch\u{a0}=\u{a0}'lab'\u{a0}").as_deref(), Some("lab"));
        assert_eq!(branch("[class]\nbranch = 'a\u{a0}b'").as_deref(), Some("a\u{a0}b"));
    }

    #[test]
    fn settings_error_shows_the_line_number_and_the_invalid_line() {
        let error_for = |text| parse::<Settings>(text).expect_err("invalid").to_string();
        assert!(
            error_for("jobs = 2\ncuont = 5\n")
                .starts_with(":2: unknown key `cuont` (did you mean `count`?). The line is ")
        );
        assert_eq!(
            error_for("\n\ncount = 0"),
            ":3: expected a whole number, 1 or more. The line is `count = 0`"
        );
        assert_eq!(
            error_for("clock = 'fake'"),
            ":1: unknown clock `fake`: expected `sim` or `real`. The line is `clock = 'fake'`"
        );
        assert_eq!(
            error_for("color = 'red'"),
            ":1: expected one of auto, always, never, but found \"red\". The line is `color = \
             'red'`"
        );
        assert_eq!(
            error_for("sandbox = 'off'"),
            ":1: expected one of require, auto. A settings file cannot turn the sandbox off. To \
             run without a sandbox, pass `--sandbox off` on the command line. The line is `sandbox \
             = 'off'`"
        );
        assert_eq!(
            error_for("[limits]\ntime-limit = -1"),
            ":2: expected a positive number of seconds without a unit, such as `10`. The line is \
             `time-limit = -1`"
        );
        assert!(error_for("count = ").ends_with(". The line is `count =`"));
    }
}

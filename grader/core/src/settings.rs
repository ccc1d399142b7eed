//! `grader.toml`: the settings that a course or a student always wants.
//!
//! Its keys are named after the flags. A flag and an environment variable win over the file, the
//! file over the defaults. [`own`] says what a submission's own file may set.

mod download;
mod own;
mod profile;
mod reading;
mod report_keys;
mod tables;
mod wording;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub use go_labs::settings::GoSettings;
use protocol::{Clock, Policy};
use serde::Deserialize;
use serde::de::{self, Deserializer};

use crate::cli::values::{Count, Extent, Seconds, Seed, Span};
use crate::cli::{JunitFlaky, NoTests, ReportFiles, SandboxMode};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP, absolute};
use crate::package;
use crate::terminal::{self, Color, ProgressMode};
pub use download::DownloadSettings;
pub use reading::{excerpt, parse};
use reading::{text, word};
pub(crate) use tables::Change;
pub use tables::{
    AssignmentSettings, BuildSettings, ClassSettings, HistorySettings, LateSettings, LimitSettings,
    PointSettings, ProofSettings, ResultSettings, SuiteSettings, TestOutput, TestSettings,
};

/// Name of the file.
pub const FILE: &str = "grader.toml";

/// The file's content. Paths in it are relative to its folder.
///
/// `docs/settings.md` repeats what is said of each field here.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
// `report_keys` implements the trait, with the function that is derived here.
#[serde(remote = "Self")]
pub struct Settings {
    /// See `--submission`.
    pub submission: Option<PathBuf>,
    /// See `--starter`.
    pub starter: Option<PathBuf>,
    /// See `--node`.
    pub node: Option<String>,
    /// See `--toolkit`.
    pub toolkit: Option<PathBuf>,
    /// Folders with the course's own labs, tests or libraries. Their code is trusted.
    pub labs: Vec<PathBuf>,
    /// See `--suite`.
    pub suite: Vec<String>,
    /// See `--test`.
    pub test: Option<String>,
    /// See `--count`.
    pub count: Option<Count>,
    /// See `--explore`.
    #[serde(deserialize_with = "text")]
    pub explore: Option<Extent>,
    /// See `--fail-fast`.
    pub fail_fast: Option<bool>,
    /// See `--jobs`.
    pub jobs: Option<Count>,
    /// See `--seed`.
    pub seed: Option<Seed>,
    /// See `--clock`.
    #[serde(deserialize_with = "text")]
    pub clock: Option<Clock>,
    /// See `--policy`.
    #[serde(deserialize_with = "text")]
    pub policy: Option<Policy>,
    /// See `--isolation`.
    #[serde(deserialize_with = "text")]
    pub isolation: Option<protocol::Isolation>,
    /// See `--vlevel`.
    pub vlevel: Option<u8>,
    /// The files for reports. Each format has a key of its own, as it has a flag.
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
    /// See `--sandbox`; in a settings file, never `off`.
    #[serde(deserialize_with = "sandbox")]
    pub sandbox: Option<SandboxMode>,
    /// See `--no-tests`.
    #[serde(deserialize_with = "word")]
    pub no_tests: Option<NoTests>,
    /// See `--suite-time-limit`.
    pub suite_time_limit: Option<Seconds>,
    /// See `--session-time`.
    #[serde(deserialize_with = "text")]
    pub session_time: Option<Span>,
    /// Languages, crates and `unsafe` code that a submission may use.
    pub build: BuildSettings,
    /// Labs in Go.
    pub go: GoSettings,
    /// Regular expressions for the full ids of tests whose results students do not see.
    pub hidden: Vec<String>,
    /// How points are given.
    pub points: PointSettings,
    /// Your own solutions, which `grader` tries before it grades students.
    pub proof: ProofSettings,
    /// The deadline, and the penalty for late work.
    pub late: LateSettings,
    /// How Gradescope shows results.
    pub results: ResultSettings,
    /// How long past sessions are kept.
    pub history: HistorySettings,
    /// Values for Classroom 50's result file. Its runner's variables win over them.
    pub assignment: AssignmentSettings,
    /// Settings for `grader class`.
    pub class: ClassSettings,
    /// Where other machines download the prebuilt `grader`.
    pub download: DownloadSettings,
    /// Limits of every test.
    pub limits: LimitSettings,
    /// Settings for one suite.
    pub suites: BTreeMap<String, SuiteSettings>,
    /// Settings for one test. Put its full id in quotation marks.
    pub tests: BTreeMap<String, TestSettings>,
    /// Settings that `--profile NAME` selects.
    pub profile: BTreeMap<String, Settings>,
    /// The file that all of this stands in, if there is one.
    #[serde(skip)]
    pub file: Option<File>,
}

/// The settings files that count although nobody named them: they were found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unnamed {
    /// All; a submission's own has little to say.
    All,
    /// Those outside of submissions: the result is not for the author of the submission.
    OfJudges,
    /// None: the author of the submission may have written all of them.
    None,
}

/// The file that settings stand in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// Path of the file.
    pub path: PathBuf,
    /// Whether somebody named it; else it was found from the current folder upwards.
    pub is_named: bool,
    /// The profile that was chosen.
    pub profile: Option<String>,
    /// Its text, with that profile applied.
    pub text: String,
}

impl Settings {
    /// Reads `named`, or else the nearest `grader.toml` from `folder` upwards; without one,
    /// everything is left open. `unnamed` says which of those count, `profile` which of its
    /// profiles.
    ///
    /// # Errors
    /// When the file cannot be read, sets what it may not, or does not have the profile.
    pub fn find(
        named: Option<&Path>,
        profile: Option<&str>,
        folder: &Path,
        unnamed: Unnamed,
    ) -> Result<Self> {
        if let Some(file) = named {
            return Self::read(file, true, None, profile);
        }
        // A command that gives points warns of each file that it ignores.
        let matters =
            |file: &PathBuf| matches!(unnamed, Unnamed::OfJudges) || !own::sets_nothing(file);
        for file in files_above(folder).filter(matters) {
            let package = file.parent().and_then(package::around);
            let counts = match unnamed {
                Unnamed::All => true,
                Unnamed::OfJudges => package.is_none(),
                Unnamed::None => false,
            };
            if !counts {
                terminal::warn(&own::ignored(&file));
                continue;
            }
            return Self::read(&file, false, package, profile);
        }
        match profile {
            None => Ok(Self::default()),
            Some(name) => Err(Stop::usage(format!(
                "there is no profile `{name}`: no {FILE} was found, from {} upwards",
                folder.display()
            ))),
        }
    }

    /// The nearest file from `folder` upwards.
    pub(crate) fn nearest(folder: &Path) -> Option<PathBuf> {
        files_above(folder).find(|file| !own::sets_nothing(file))
    }

    /// Reads the file at `path`, which lies in the submission `package` or in none.
    fn read(
        path: &Path,
        is_named: bool,
        package: Option<&Path>,
        profile: Option<&str>,
    ) -> Result<Self> {
        let shown = path.display();
        let links = if package.is_some() { Links::Refused } else { Links::Followed };
        let mut text = read_text(path, links)?;
        let mut settings: Self =
            parse(&text).map_err(|wrong| Stop::usage(format!("{shown}{wrong:#}")))?;
        if let Some(package) = package {
            own::check(&text, path, package)?;
        }
        if let Some(name) = profile {
            (settings, text) = profile::with(name, &text, path)?;
        }
        if package.is_some() {
            // They are the author's own, which only some commands add.
            settings.tests.clear();
        }
        // With the dot, the file `-` is none of those that stand for standard output.
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        settings.anchor(folder.unwrap_or(Path::new(".")));
        settings.gather().map_err(|why| Stop::usage(format!("{shown}: {why}")))?;
        let profile = profile.map(str::to_owned);
        settings.file = Some(File { path: absolute(path), is_named, profile, text });
        Ok(settings)
    }

    /// The settings of an autograder, whose file has the `text` that was made from these. Its labs
    /// are left out, since they lie elsewhere on this machine.
    pub fn of_autograder(&self, text: &str) -> Result<Self> {
        let mut settings = Self { labs: Vec::new(), ..parse(text).map_err(Stop::usage)? };
        settings.gather().map_err(Stop::usage)?;
        Ok(Self { file: self.file.clone(), ..settings })
    }

    /// The file, where it says what a submission is built from or judged by.
    pub fn of_build(&self) -> Option<&Path> {
        let file = self.file.as_ref().map(|file| file.path.as_path());
        let mut build = self.build.clone();
        build.changes.retain(|_, change| !change.is_own);
        file.filter(|_| build != BuildSettings::default())
    }

    /// The file, where it gives a course labs, scenarios or limits of its own.
    pub fn of_course(&self) -> Option<&Path> {
        self.of_build().filter(|_| self.build.has_course())
    }

    /// The file, where it says how labs in Go are built and which suites they have.
    pub(crate) fn of_go(&self) -> Option<&Path> {
        let file = self.file.as_ref().map(|file| file.path.as_path());
        file.filter(|_| self.go != GoSettings::default())
    }

    /// Makes paths relative to `folder` instead of to the current one.
    fn anchor(&mut self, folder: &Path) {
        let anchor = |path: &mut PathBuf| *path = folder.join(&path);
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
            &mut class.exceptions,
        ];
        let lists = self.reports.0.values_mut().chain(&mut self.labs).chain(&mut class.earlier);
        paths.into_iter().flatten().chain(lists).for_each(anchor);
    }

    /// Puts what `labs`, `[suites]` and `[tests]` say to where it takes effect.
    fn gather(&mut self) -> Result<(), String> {
        for folder in &self.labs {
            let found = folder
                .canonicalize()
                .ok()
                .filter(|it| ["lab.toml", "Cargo.toml"].iter().any(|file| it.join(file).is_file()));
            let none = || {
                format!(
                    "`labs` names {}, which has no lab.toml and no Cargo.toml",
                    folder.display()
                )
            };
            self.build.labs.push(found.ok_or_else(none)?);
        }
        for (id, SuiteSettings { limits, .. }) in &self.suites {
            let change = Change { limits: limits.clone(), ..Change::default() };
            self.build.changes.insert(id.clone(), change);
        }
        for (id, test) in &self.tests {
            let TestSettings { scenario, description, limits, .. } = test.clone();
            if description.is_some() && scenario.is_none() {
                return Err(format!("[tests.{id:?}] has a `description`, but no `scenario`"));
            }
            self.build
                .changes
                .insert(id.clone(), Change { scenario, description, limits, is_own: false });
            self.points.tests.extend(test.points.map(|points| (id.clone(), points)));
            self.hidden.extend(test.hidden.then(|| format!("^{}$", regex_lite::escape(id))));
        }
        let named = self.suite.iter().chain(self.suites.keys()).chain(self.points.suites.keys());
        self.build.named = named.cloned().collect();
        self.build.changes.retain(|_, change| *change != Change::default());
        Ok(())
    }
}

/// The text of the settings file at `path`, however an editor has saved it.
fn read_text(path: &Path, links: Links) -> Result<String> {
    let bytes = files::bytes(path, SETTINGS_CAP, links)
        .map_err(|why| Stop::usage(format!("the settings file {} {why}", path.display())))?;
    let text = files::decoded(&bytes).0.replace("\r\n", "\n").replace('\r', "\n");
    Ok(reading::with_plain_spaces(&text))
}

/// The files of this name in `folder` and above it, the nearest first.
fn files_above(folder: &Path) -> impl Iterator<Item = PathBuf> {
    folder.ancestors().map(|up| up.join(FILE)).filter(|file| file.is_file())
}

/// Reads how far to confine. A submission may bring a settings file along, which must not set it
/// free.
fn sandbox<'de, D: Deserializer<'de>>(from: D) -> Result<Option<SandboxMode>, D::Error> {
    match word(from)? {
        Some(SandboxMode::Off) => Err(de::Error::custom(
            "expected one of require, auto; to go without a sandbox, type --sandbox off",
        )),
        mode => Ok(mode),
    }
}

#[cfg(test)]
mod tests {
    use handin::Points;

    use protocol::Limits;
    use reports::score::Flaky;

    use super::tables::Percent;
    use super::*;
    use crate::history::Retention;

    #[test]
    fn reads_every_key() {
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
        assert_eq!(settings.session_time, Some(Span(std::time::Duration::from_mins(9))));
        assert_eq!(settings.sandbox, Some(SandboxMode::Require));
        assert_eq!(Limits::from(settings.limits).time_s, Some(120.0));
        assert_eq!(settings.points.flaky, Some(Flaky::AtLeast(18)));
        assert_eq!(settings.late.due, Some("2026-03-01 23:59 -0500".parse().expect("a time")));
        assert_eq!((settings.late.days, settings.late.penalty), (Some(3), Some(Percent(10.0))));
        assert_eq!(settings.reports.0["tap"], Path::new("report.tap"));
        assert_eq!(settings.history.keep(), Retention { days: 30, sessions: 50 });
        assert_eq!(settings.results.output, Some(TestOutput::Md));
        assert_eq!(settings.points.tests["part2/re-election"], Points(2.5));
        assert_eq!(settings.class.explore, Some(Extent::Runs(500)));
        assert_eq!(settings.class.deadline, Some(Span(std::time::Duration::from_hours(2))));
        assert_eq!(settings.suites["part2"].limits().rpcs, Some(1000));
        assert_eq!(settings.suites["part2"].limits().busy, Some(0));
        assert_eq!(settings.tests["part2/re-election"].byte_limit, Some(5));
    }

    #[test]
    fn points_may_have_a_decimal_comma() {
        assert_eq!("7,5".parse(), Ok(Points(7.5)));
        assert_eq!("7.25".parse(), Ok(Points(7.25)));
        for wrong in ["", "1,000", "1.000,5", "-1", "nan", "inf"] {
            assert!(wrong.parse::<Points>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_no_break_space_is_a_space_unless_it_is_quoted() {
        let branch = |text| parse::<Settings>(text).expect("settings").class.branch;
        assert_eq!(branch("[class]\nbranch\u{a0}=\u{a0}'lab'\u{a0}").as_deref(), Some("lab"));
        assert_eq!(branch("[class]\nbranch = 'a\u{a0}b'").as_deref(), Some("a\u{a0}b"));
    }

    #[test]
    fn an_error_names_the_line_and_the_key() {
        let wrong = |text| parse::<Settings>(text).expect_err("invalid").to_string();
        assert!(
            wrong("jobs = 2\ncuont = 5\n")
                .starts_with(":2: there is no key `cuont` here (did you mean `count`?), in ")
        );
        assert_eq!(
            wrong("\n\ncount = 0"),
            ":3: expected a whole number, 1 or more, in `count = 0`"
        );
        assert_eq!(
            wrong("clock = 'fake'"),
            ":1: unknown clock `fake`: expected `sim` or `real`, in `clock = 'fake'`"
        );
        assert_eq!(
            wrong("color = 'red'"),
            ":1: expected one of auto, always, never, not \"red\", in `color = 'red'`"
        );
        assert_eq!(
            wrong("sandbox = 'off'"),
            ":1: expected one of require, auto; to go without a sandbox, type --sandbox off, in \
             `sandbox = 'off'`"
        );
        assert_eq!(
            wrong("[limits]\ntime-limit = -1"),
            ":2: expected seconds without a unit, above 0, such as 10, in `time-limit = -1`"
        );
        assert!(wrong("count = ").ends_with(", in `count =`"));
    }
}

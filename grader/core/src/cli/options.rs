//! Defines the groups of options that several commands share.

use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{Args, ValueEnum};
use protocol::{Clock, Policy};

use super::batch::{self, BatchArgs};
use super::values::{self, Count, ExploreLimit, Seconds};
use super::{GoArgs, LimitArgs, StarterArgs};
use crate::terminal::{Color, Detail, ProgressMode};

/// The options that every command accepts.
#[derive(Debug, Args)]
#[command(next_help_heading = "Global options")]
pub struct GlobalArgs {
    /// When to use colours in the output [default: auto]
    ///
    /// `auto` respects the environment variable `NO_COLOR`.
    #[arg(long, global = true, env = "GRADER_COLOR", value_name = "WHEN", hide_env_values = true)]
    pub color: Option<Color>,
    /// Show more detail in reports
    ///
    /// This adds the resources that each test used, and the properties (such as election safety)
    /// that held. `grader run` also shows what the submission prints in tests that pass.
    #[arg(short, long, global = true, env = "GRADER_VERBOSE", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new(), conflicts_with = "quiet")]
    #[arg(overrides_with = "verbose")]
    pub(crate) verbose: bool,
    /// Print only the failures and the final verdict
    #[arg(short, long, global = true, env = "GRADER_QUIET", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new())]
    pub(crate) quiet: bool,
    /// Read the settings from this file
    ///
    /// By default, `grader` looks for `grader.toml` in the current folder and its parent folders.
    /// In a CI job, a course's file must be specified with this option.
    #[arg(long, global = true, env = "GRADER_CONFIG", value_name = "FILE", hide_env_values = true)]
    pub config: Option<PathBuf>,
    /// Use this profile from the settings file
    ///
    /// The settings under `[profile.NAME]` override the other settings in the file.
    #[arg(long, global = true, env = "GRADER_PROFILE", value_name = "NAME")]
    #[arg(hide_env_values = true)]
    pub(crate) profile: Option<String>,
    /// Show hidden tests even in a CI job
    ///
    /// In a CI job, the log and the reports leave out the course's hidden tests. Use this option if
    /// only the course staff can read the job. It also allows hidden tests in an autograder for
    /// Classroom 50, whose files are public.
    #[arg(long, global = true, env = "GRADER_SHOW_HIDDEN", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new())]
    pub show_hidden: bool,
    /// Folder that stores the results of earlier `grader run` commands
    ///
    /// The default is `~/.local/state/grader/history`.
    #[arg(long, global = true, env = "GRADER_HISTORY", value_name = "DIR", hide_env_values = true)]
    pub(crate) history: Option<PathBuf>,
    /// Size limit of the cache of builds and logs [default: 2GB]
    ///
    /// Above this size, `grader` removes what was used least recently. It never removes files that
    /// a running command needs. `grader doctor` shows the cache's folder and its current size.
    #[arg(long, global = true, env = "GRADER_CACHE_SIZE", value_name = "SIZE")]
    #[arg(hide_env_values = true)]
    pub(crate) cache_size: Option<values::CacheSize>,
    /// How to show progress [default: auto]
    ///
    /// `bar` shows progress bars, `plain` prints a line every ten seconds, and `none` shows no
    /// progress. `auto` means `bar` on a terminal, and `plain` otherwise. While the bars are shown,
    /// press a key to see which tests are running.
    #[arg(long, global = true, env = "GRADER_PROGRESS", value_name = "auto|bar|plain|none")]
    #[arg(hide_env_values = true, hide_possible_values = true)]
    pub(crate) progress: Option<ProgressMode>,
    /// How strictly to sandbox the submission [default: auto]
    ///
    /// The sandbox limits what the submission's code can do on this machine. `auto` uses every
    /// protection that the machine supports. `require` refuses to run unless all protections are
    /// available. `off` turns the sandbox off.
    #[arg(
        long,
        global = true,
        env = "GRADER_SANDBOX",
        value_name = "MODE",
        hide_env_values = true
    )]
    #[arg(hide_possible_values = true)]
    pub(crate) sandbox: Option<SandboxMode>,
    /// Use the toolkit in this folder
    ///
    /// The toolkit is the set of crates that tests and submissions are built with. The default is
    /// the toolkit that came with this `grader`.
    #[arg(long, global = true, env = "GRADER_TOOLKIT", value_name = "DIR", hide_env_values = true)]
    pub toolkit: Option<PathBuf>,
}

impl GlobalArgs {
    /// Returns the level of detail for reports, as selected by `--quiet` or `--verbose`.
    pub(crate) fn detail(&self) -> Detail {
        match self {
            Self { quiet: true, .. } => Detail::Failures,
            Self { verbose: true, .. } => Detail::All,
            _ => Detail::Summary,
        }
    }
}

/// The options that select the submission.
#[derive(Clone, Debug, Default, Args)]
pub struct SubmissionArgs {
    /// The submission to test [default: the current folder]
    ///
    /// Give a folder, a zip file or a tar.gz file. It must contain a Rust package with
    /// `pub fn submission()`, a Go package for the course's tests, or servers in any language with
    /// a `node.toml`. At the root of a clone of the toolkit's repository, the default is the
    /// reference solutions.
    #[arg(
        short = 'S',
        long,
        env = "GRADER_SUBMISSION",
        value_name = "PATH",
        hide_env_values = true
    )]
    pub submission: Option<PathBuf>,
    /// The option that specifies the starter package.
    #[command(flatten)]
    pub starter: StarterArgs,
    /// The options for labs in Go.
    #[command(flatten)]
    pub go: GoArgs,
    /// Command that starts one server, such as 'python3 raft.py'
    ///
    /// Use this option for servers in any language that follow the JSON-lines protocol (see
    /// languages.md in the manual). The command runs in the submission's folder.
    #[arg(long, env = "GRADER_NODE", value_name = "COMMAND", hide_env_values = true)]
    #[arg(conflicts_with_all = ["harness", "reference"])]
    pub node: Option<String>,
    /// Run this prebuilt test program instead of building a submission
    ///
    /// The program must have been built from a submission's package earlier.
    #[arg(long, env = "GRADER_HARNESS", value_name = "FILE", hide_env_values = true)]
    pub harness: Option<PathBuf>,
    /// Test the reference solution instead of a submission
    ///
    /// The reference solution is your course's known-good solution. If the course has none,
    /// `grader` uses the solutions in a clone of the toolkit's repository.
    #[arg(long)]
    pub reference: bool,
}

impl SubmissionArgs {
    /// Returns `true` if `--submission`, `--node`, `--harness` or `--reference` is given.
    pub fn is_given(&self) -> bool {
        self.submission.is_some() || self.node.is_some() || self.harness.is_some() || self.reference
    }
}

/// The options for the conditions of each run: the clock, the scheduling policy, the isolation,
/// logging and limits.
#[derive(Debug, Default, Args)]
pub struct WorldArgs {
    /// Use the simulated clock or the real clock [default: sim]
    ///
    /// With `sim`, time and threads are simulated, so a run does not wait for its timers and can be
    /// replayed exactly. With `real`, the test runs in real time on the operating system's threads,
    /// and every run is different.
    #[arg(long, env = "GRADER_CLOCK", value_name = "sim|real", hide_env_values = true)]
    pub clock: Option<Clock>,
    /// How the simulator chooses the next thread [default: random]
    ///
    /// `fifo` runs threads in the order in which they became ready.
    ///
    /// `random` chooses any ready thread, and sometimes delays a thread. `random:N` adds a delay at
    /// about one in N scheduling decisions, and `random:0` adds no delays.
    ///
    /// `pct` (probabilistic concurrency testing) gives the threads random priorities. `pct:D:L`
    /// changes a priority D times within the first L steps.
    #[arg(long, env = "GRADER_POLICY", value_name = "POLICY", hide_env_values = true)]
    pub policy: Option<Policy>,
    /// The option that gives each server a separate process.
    #[command(flatten)]
    pub isolation: batch::IsolationArgs,
    /// How much to log, from 0 (nothing) to 11 [default: 0]
    ///
    /// Level 1 logs the submission's errors, warnings and info messages. Level 2 adds its debug
    /// messages, and levels 3 to 10 add its trace messages. Levels 11 and above also log the
    /// network's messages. `grader run` shows the log of one passing run of each test. For a
    /// submission in Rust, `RUST_LOG=debug` is the same as level 2.
    #[arg(long, env = "GRADER_VLEVEL", value_name = "N", hide_env_values = true)]
    pub vlevel: Option<u8>,
    /// The options that set the limits of each run.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// Fail a run that has a warning about the submission
    ///
    /// Examples are a departure from Figure 2 of the Raft paper, and a thread that busy-waits. The
    /// run counts like any other failed run, also if points are awarded. A warning that belongs to
    /// no single run, such as a slow suite, fails `grader run` but costs no points.
    #[arg(long, env = "GRADER_DENY_WARNINGS", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub deny_warnings: Option<bool>,
}

/// The options that select the tests and control how they are run.
#[derive(Debug, Default, Args)]
pub struct TestArgs {
    /// Names of suites and tests from the command line. If there are any, they replace the
    /// selection in the settings file.
    #[arg(skip)]
    pub names: Vec<String>,
    /// Run only this suite (can be repeated)
    ///
    /// A suite is a group of tests, such as `part2`. By default, `grader` runs every suite that the
    /// submission implements.
    #[arg(long = "suite", env = "GRADER_SUITE", value_name = "SUITE", hide_env_values = true)]
    #[arg(value_delimiter = ',', value_parser = super::values::trimmed())]
    pub(crate) suites: Vec<String>,
    /// Run only the tests that match this name or regular expression (can be repeated)
    ///
    /// The expression is matched against each test's ID, such as `part3/figure8`, and against the
    /// name that the test has in the original course. A name that `cargo test` prints also works.
    #[arg(long = "test", visible_alias = "run", env = "GRADER_TEST", value_name = "NAME")]
    #[arg(hide_env_values = true)]
    pub(crate) patterns: Vec<String>,
    /// Leave out the tests that match this name (can be repeated)
    ///
    /// Give a suite, a lab, any part of a test's name, or a regular expression.
    #[arg(long = "skip", env = "GRADER_SKIP", value_name = "NAME", hide_env_values = true)]
    #[arg(value_delimiter = ',')]
    pub(crate) skipped: Vec<String>,
    /// Run each test this many times [default: 1]
    ///
    /// Each run uses a different seed, so more runs can find rarer bugs. Without this option, a
    /// test that has failed before gets more runs.
    #[arg(long, short = 'n', env = "GRADER_COUNT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub(crate) count: Option<Count>,
    /// Stop at the first failure
    #[arg(long, visible_alias = "failfast", env = "GRADER_FAIL_FAST", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    #[arg(overrides_with = "no_fail_fast")]
    pub(crate) fail_fast: Option<bool>,
    /// Continue after a failure (this is the default)
    #[arg(long, visible_alias = "no-failfast", overrides_with = "fail_fast")]
    pub(crate) no_fail_fast: bool,
    /// The options for the number of parallel runs and the base seed.
    #[command(flatten)]
    pub batch: BatchArgs,
    /// After the tests, search for bugs with random faults
    ///
    /// This is the same search as `grader explore`. Give a time, such as `10s`, or a number of
    /// runs, such as `500runs`. For grading, use a number of runs, so that every submission gets
    /// equally many. If the search finds a violation, the test `explore/any-scenario` fails.
    #[arg(long, env = "GRADER_EXPLORE", value_name = "TIME|RUNS", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub explore: Option<ExploreLimit>,
    /// Build the submission and the tests, but run nothing
    #[arg(long)]
    pub no_run: bool,
    /// What to do if no test is selected [default: fail]
    #[arg(long, env = "GRADER_NO_TESTS", value_name = "ACTION", hide_env_values = true)]
    pub no_tests: Option<NoTests>,
    /// The options for the conditions of each run, such as the clock and the limits.
    #[command(flatten)]
    pub(crate) world: WorldArgs,
    /// Fail a suite that takes longer than this many seconds
    ///
    /// The limit applies to the total time of one run of each selected test in the suite. It is in
    /// simulated seconds, unless you use `--clock real`. If a course has one limit for several
    /// suites, their times are added up. The default is the course's own limit.
    #[arg(long, env = "GRADER_SUITE_TIME_LIMIT", value_name = "SECONDS", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub(crate) suite_time_limit: Option<Seconds>,
}

/// How strictly the processes of a submission are sandboxed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum SandboxMode {
    /// Use all protections, and refuse to run if any protection is unavailable.
    Require,
    /// Use the protections that the machine supports.
    #[default]
    Auto,
    /// Use no protections.
    Off,
}

impl From<SandboxMode> for confine::Mode {
    fn from(mode: SandboxMode) -> Self {
        match mode {
            SandboxMode::Require => Self::Require,
            SandboxMode::Auto => Self::Auto,
            SandboxMode::Off => Self::Off,
        }
    }
}

/// The action to take if no test matches the selection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum NoTests {
    /// Exit with code 0, without a warning.
    Pass,
    /// Print a warning, and exit with code 0.
    Warn,
    /// Print an error, and exit with code 4.
    #[default]
    Fail,
}

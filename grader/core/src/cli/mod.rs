//! Defines and parses the command line. The flags here are raw, and [`plan`](crate::plan) resolves
//! them.
//!
//! An absent option usually stays `None`, so that the plan can distinguish "not given" from a
//! default value. Many options also have an environment variable, which clap reads. A flag
//! overrides the variable.

mod audit;
mod batch;
mod bench;
mod check;
mod class;
mod cluster;
mod docs;
mod doctor;
mod explore;
mod go;
mod go_test_flags;
mod help;
mod linearizable;
mod list;
mod log;
mod outputs;
mod packages;
mod replay;
mod run;
mod sessions;
mod shell;
mod toolkit;
mod typed;
mod usage_errors;
pub mod values;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use protocol::{Clock, Limits, Policy};

use crate::terminal::{Color, Detail, ProgressMode};
pub use audit::AuditArgs;
use batch::BatchArgs;
pub use bench::BenchArgs;
pub use check::CheckArgs;
pub use class::{ClassArgs, ExportArgs, Gradebook, StarterArgs, UploadSelection};
pub use cluster::{ClusterArgs, ClusterService};
pub use docs::{DOCUMENTED_CRATES, DocsArgs};
pub use doctor::{DoctorArgs, LanguageName};
pub use explore::ExploreArgs;
pub use go::{GoArgs, GoCommand, GradescopeArgs};
pub use linearizable::{LinearizableArgs, Model};
pub use list::ListArgs;
pub use log::LogArgs;
pub(crate) use outputs::{JunitFlaky, OutputArgs, ReportFiles};
pub use packages::{CiService, LinkArgs, NewArgs, SetupArgs};
pub use replay::ReplayArgs;
pub use run::RunArgs;
pub use sessions::{CompareArgs, HistoryArgs, MergeArgs, ReportArgs, ShowArgs};
pub use shell::{CompletionsArgs, ManArgs};
pub use toolkit::ToolkitCommand;
pub use typed::CommandLineParts;
pub use usage_errors::report_parse_error;
use values::{Count, ExploreLimit, Seconds};

/// Returns the git commit that this executable was built from, if it was known at build time.
pub fn commit() -> Option<&'static str> {
    Some(env!("TOOLKIT_COMMIT")).filter(|commit| !commit.is_empty())
}

/// Returns `true` if this executable was compiled with optimizations.
pub fn is_optimized() -> bool {
    env!("TOOLKIT_OPT_LEVEL") != "0"
}

/// Returns the version and the commit, as `--version` prints them.
pub fn version() -> String {
    format!("{} ({})", env!("CARGO_PKG_VERSION"), commit().unwrap_or("unknown commit"))
}

/// Grades distributed-systems labs. `grader` builds a submission, runs each test as often as you
/// choose, and reports which tests pass, fail or are flaky (fail only in some runs).
#[derive(Debug, Parser)]
#[command(name = "grader", version = version(), max_term_width = 100)]
#[command(after_help = "Run `grader help COMMAND` to see the options of a command.\n\n\
                  The manual is in the folder docs/ of the release archive, and in toolkit/docs/ \
                  of a Rust starter package. Start with student.md, student-go.md (for labs in \
                  Go) or instructor.md. The exit codes are listed in grader.md.")]
pub struct Cli {
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: Command,
    /// The options that every command accepts.
    #[command(flatten)]
    pub global: GlobalArgs,
}

/// Parses a command line and the environment variables. The first of `words` is the program name.
///
/// # Errors
///
/// Returns clap's error if the command line is invalid, and also for `--help` and `--version`.
pub fn parse<W>(words: impl IntoIterator<Item = W>) -> Result<Cli, clap::Error>
where
    W: Into<OsString> + Clone,
{
    let mut command = help::command_with_grouped_help();
    let words: Result<Vec<_>, _> =
        words.into_iter().map(|w| go_test_flags::translate(w.into())).collect();
    let words = words.map_err(|reason| command.error(ErrorKind::ArgumentConflict, reason))?;
    let mut matches = command.try_get_matches_from_mut(words)?;
    let typed = CommandLineParts::from_matches(&command, &matches);
    let (_, sub_matches) = matches.subcommand().expect("a command is required");
    let sub_matches = sub_matches.clone();
    let mut cli = Cli::from_arg_matches_mut(&mut matches)?;
    if let Some(submission) = cli.command.submission() {
        SubmissionSources::from_matches(&sub_matches).resolve(submission)?;
    }
    if let Command::Cluster(args) = &mut cli.command {
        args.global = typed.global;
    }
    Ok(cli)
}

/// The source (command line or environment) of each of the options that select a submission.
struct SubmissionSources([(&'static str, Option<ValueSource>); 3]);

impl SubmissionSources {
    fn from_matches(matches: &ArgMatches) -> Self {
        Self(["submission", "harness", "reference"].map(|id| (id, matches.value_source(id))))
    }

    /// Keeps only one of `--submission`, `--harness` and `--reference` in `args`. A flag overrides
    /// an environment variable. Fails if two of the options are given as flags, or if none is given
    /// as a flag and two are given as variables.
    fn resolve(self, args: &mut SubmissionArgs) -> Result<(), clap::Error> {
        let set_by = |source| self.0.iter().filter(move |(_, actual)| *actual == Some(source));
        let flags: Vec<_> = set_by(ValueSource::CommandLine).map(|(id, _)| *id).collect();
        let names: Vec<_> = match flags.as_slice() {
            [] => set_by(ValueSource::EnvVariable).map(|(id, _)| *id).collect(),
            _ => flags,
        };
        if let [first, second, ..] = names[..] {
            return Err(Cli::command().error(
                ErrorKind::ArgumentConflict,
                format!(
                    "--{first} and --{second} cannot be used together, because both select the \
                     code to test. Remove one of the two options"
                ),
            ));
        }
        let is_selected = |id| names.is_empty() || names.contains(&id);
        args.submission = args.submission.take().filter(|_| is_selected("submission"));
        args.harness = args.harness.take().filter(|_| is_selected("harness"));
        Ok(())
    }
}

/// The subcommands of `grader`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Build a submission, run its tests and report the results
    Run(RunArgs),
    /// Rerun the tests each time the submission changes, until you press Ctrl-C
    Watch(RunArgs),
    /// Grade the submissions of a whole class, or resume an unfinished grading
    Class(ClassArgs),
    /// List the test suites and their tests
    List(ListArgs),
    /// Search for bugs with random faults, and reduce each failure to a small example
    Explore(ExploreArgs),
    /// Repeat one run of a test exactly, to debug a failure
    Replay(ReplayArgs),
    /// Show a saved report, or convert it to other formats
    Report(ReportArgs),
    /// Combine the results of `grader run --shard` from several machines
    Merge(MergeArgs),
    /// Generate scripts that split a command across a compute cluster or CI jobs
    Cluster(ClusterArgs),
    /// Compare two reports, and show which tests got significantly better or worse
    Compare(CompareArgs),
    /// List the stored results (sessions) of earlier `grader run` commands
    History(HistoryArgs),
    /// Show the report of an earlier `grader run`, or convert it to other formats
    Show(ShowArgs),
    /// Measure how fast `grader` builds submissions and runs tests on this machine
    Bench(BenchArgs),
    /// Check that the test suites catch known bugs and pass correct solutions
    Audit(AuditArgs),
    /// Check that a server in any language follows the JSON-lines protocol of `grader`
    Check(CheckArgs),
    /// Check whether a history of operations in Jepsen's format is linearizable
    Linearizable(LinearizableArgs),
    /// Create a package with the starter code for a lab
    New(NewArgs),
    /// Add or update the dev container, CI files and autograders in an existing folder
    Setup(SetupArgs),
    /// Relink a package to the lab libraries after you change machines or update grader
    Link(LinkArgs),
    /// Open the API documentation of the Rust crates that solutions and labs use
    Docs(DocsArgs),
    /// Check that this machine can build and run tests, and show how to fix problems
    Doctor(DoctorArgs),
    /// Install Go, or create an autograder for a lab in Go
    #[command(subcommand)]
    Go(GoCommand),
    /// Print a tab-completion script for your shell
    Completions(CompletionsArgs),
    /// Write man pages for all commands to a folder
    Man(ManArgs),
    /// Build the program that a package's `cargo test` runs, and print its path
    #[command(hide = true)]
    TestProgram(LinkArgs),
    /// Prebuild the toolkit (used by the install and release scripts)
    #[command(hide = true, subcommand)]
    Toolkit(ToolkitCommand),
}

impl Command {
    fn submission(&mut self) -> Option<&mut SubmissionArgs> {
        match self {
            Self::Run(args) | Self::Watch(args) => Some(&mut args.submission),
            Self::Class(_)
            | Self::Audit(_)
            | Self::New(_)
            | Self::Setup(_)
            | Self::Link(_)
            | Self::Report(_)
            | Self::Merge(_)
            | Self::Cluster(_)
            | Self::Compare(_)
            | Self::History(_)
            | Self::Show(_)
            | Self::Linearizable(_)
            | Self::Docs(_)
            | Self::TestProgram(_)
            | Self::Doctor(_)
            | Self::Toolkit(_)
            | Self::Go(_)
            | Self::Completions(_)
            | Self::Man(_) => None,
            Self::List(args) => Some(&mut args.submission),
            Self::Check(args) => Some(&mut args.submission),
            Self::Explore(args) => Some(&mut args.submission),
            Self::Replay(args) => Some(&mut args.submission),
            Self::Bench(args) => Some(&mut args.submission),
        }
    }
}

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
    /// that held.
    #[arg(short, long, global = true, env = "GRADER_VERBOSE", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new(), conflicts_with = "quiet")]
    pub(crate) verbose: bool,
    /// Print only the failures and the final verdict
    #[arg(short, long, global = true, env = "GRADER_QUIET", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new())]
    pub quiet: bool,
    /// Read the settings from this file
    ///
    /// By default, `grader` uses the first `grader.toml` that it finds in the current folder or in
    /// a parent folder.
    #[arg(long, global = true, env = "GRADER_CONFIG", value_name = "FILE", hide_env_values = true)]
    pub config: Option<PathBuf>,
    /// Use this profile from the settings file
    ///
    /// The settings under `[profile.NAME]` override the other settings in the file.
    #[arg(long, global = true, env = "GRADER_PROFILE", value_name = "NAME")]
    #[arg(hide_env_values = true)]
    pub profile: Option<String>,
    /// Folder that stores the results of earlier `grader run` commands
    ///
    /// The default is `~/.local/state/grader/history`.
    #[arg(long, global = true, env = "GRADER_HISTORY", value_name = "DIR", hide_env_values = true)]
    pub history: Option<PathBuf>,
    /// Size limit of the cache of builds and logs [default: 2GB]
    ///
    /// Above this size, `grader` removes what was used least recently. It never removes files that
    /// a running command needs. `grader doctor` shows the cache's folder and its current size.
    #[arg(long, global = true, env = "GRADER_CACHE_SIZE", value_name = "SIZE")]
    #[arg(hide_env_values = true)]
    pub cache_size: Option<values::CacheSize>,
    /// How to show progress [default: auto]
    ///
    /// `bar` shows progress bars, `plain` prints lines of text, and `none` shows no progress.
    /// `auto` means `bar` on a terminal, and `plain` otherwise. While the bars are shown, press a
    /// key to see which tests are running.
    #[arg(long, global = true, env = "GRADER_PROGRESS", value_name = "auto|bar|plain|none")]
    #[arg(hide_env_values = true, hide_possible_values = true)]
    pub progress: Option<ProgressMode>,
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
    pub sandbox: Option<SandboxMode>,
    /// Use the toolkit in this folder
    ///
    /// The toolkit is the set of crates that tests and submissions are built with. The default is
    /// the toolkit that came with this `grader`.
    #[arg(long, global = true, env = "GRADER_TOOLKIT", value_name = "DIR", hide_env_values = true)]
    pub toolkit: Option<PathBuf>,
}

impl GlobalArgs {
    /// Returns the level of detail for reports, as selected by `--quiet` or `--verbose`.
    pub fn detail(&self) -> Detail {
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
    /// network's messages.
    #[arg(long, env = "GRADER_VLEVEL", value_name = "N", hide_env_values = true)]
    pub vlevel: Option<u8>,
    /// Fail a run that takes longer than this many seconds
    ///
    /// The limit is in simulated seconds, unless you use `--clock real`. By default, each test uses
    /// its own limit.
    #[arg(long, env = "GRADER_TIME_LIMIT", value_name = "SECONDS", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub time_limit: Option<Seconds>,
    /// Fail a run that sends more than N RPCs
    ///
    /// By default, each test uses its own limit.
    #[arg(long, env = "GRADER_RPC_LIMIT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    #[arg(value_parser = values::parse_amount)]
    pub rpc_limit: Option<u64>,
    /// Fail a run that sends more than N bytes
    ///
    /// By default, each test uses its own limit.
    #[arg(long, env = "GRADER_BYTE_LIMIT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    #[arg(value_parser = values::parse_amount)]
    pub byte_limit: Option<u64>,
    /// Fail a run in which more than N threads busy-wait
    ///
    /// A thread busy-waits if it polls in a loop instead of blocking. Use 0 to forbid busy-waiting.
    /// This limit applies only on the simulated clock. By default, busy-waiting only causes a
    /// warning.
    #[arg(long, env = "GRADER_BUSY_LIMIT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    #[arg(value_parser = values::parse_amount)]
    pub busy_limit: Option<u64>,
}

impl WorldArgs {
    /// Returns the limits for each run that were set by `--time-limit` and the related flags.
    pub fn limits(&self) -> Limits {
        Limits {
            time_s: self.time_limit.map(|seconds| seconds.0),
            rpcs: self.rpc_limit,
            bytes: self.byte_limit,
            busy: self.busy_limit,
        }
    }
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
    #[arg(value_delimiter = ',')]
    pub suites: Vec<String>,
    /// Run only the tests that match this regular expression
    ///
    /// The expression is matched against each test's ID, such as `part3/figure8`, and against the
    /// name that the test has in the original course.
    #[arg(
        long,
        visible_alias = "run",
        env = "GRADER_TEST",
        value_name = "REGEX",
        hide_env_values = true
    )]
    pub test: Option<String>,
    /// Run each test this many times [default: 1]
    ///
    /// Each run uses a different seed, so more runs can find rarer bugs.
    #[arg(long, short = 'n', env = "GRADER_COUNT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub count: Option<Count>,
    /// Stop at the first failure
    #[arg(long, visible_alias = "failfast", env = "GRADER_FAIL_FAST", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    #[arg(overrides_with = "no_fail_fast")]
    pub fail_fast: Option<bool>,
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
    pub world: WorldArgs,
    /// Fail a suite that takes longer than this many seconds
    ///
    /// The limit applies to the total time of one run of each selected test in the suite. It is in
    /// simulated seconds, unless you use `--clock real`. If a course has one limit for several
    /// suites, their times are added up. The default is the course's own limit.
    #[arg(long, env = "GRADER_SUITE_TIME_LIMIT", value_name = "SECONDS", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub suite_time_limit: Option<Seconds>,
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

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn is_well_formed() {
        Cli::command().debug_assert();
    }

    fn run_args(line: &str) -> RunArgs {
        let words = ["grader", "run"].into_iter().chain(line.split_whitespace());
        match Cli::try_parse_from(words).expect("valid").command {
            Command::Run(args) => args,
            other => panic!("not a run: {other:?}"),
        }
    }

    #[test]
    fn knows_the_names_that_people_bring_along() {
        assert_eq!(run_args("--failfast").tests.fail_fast, Some(true));
        assert_eq!(run_args("--fail-fast").tests.fail_fast, Some(true));
        assert_eq!(run_args("--run Election").tests.test.as_deref(), Some("Election"));
        assert_eq!(run_args("--suite a,b --suite c").tests.suites, ["a", "b", "c"]);
    }

    #[test]
    fn the_last_of_a_pair_of_flags_wins() {
        let last_is_no = run_args("--fail-fast --no-fail-fast");
        assert!(last_is_no.tests.no_fail_fast && last_is_no.tests.fail_fast.is_none());
        let last_is_yes = run_args("--no-fail-fast --fail-fast");
        assert!(!last_is_yes.tests.no_fail_fast && last_is_yes.tests.fail_fast == Some(true));
    }
}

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
pub mod values;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use protocol::{Clock, Limits, Policy};

use crate::terminal::{self, Color, Detail, ProgressMode};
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

/// Grades distributed-systems labs: builds a submission, runs every test many times, and reports
/// which tests pass, which fail, and which are flaky, and how often.
#[derive(Debug, Parser)]
#[command(name = "grader", version = version(), max_term_width = 100)]
#[command(
    after_help = "`grader help COMMAND` lists a command's options. The manual is in docs/ of the \
                  release archive, and in toolkit/docs/ of a starter in Rust. Begin with \
                  student.md, student-go.md or instructor.md. Exit codes are in grader.md."
)]
pub struct Cli {
    /// The command.
    #[command(subcommand)]
    pub command: Command,
    /// Options of every command.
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

/// Prints an error from [`parse`] and returns the exit code. An invalid value is reported in one
/// line, because the full usage text would hide the problem.
pub fn report_parse_error(error: &clap::Error) -> u8 {
    match error.kind() {
        ErrorKind::ValueValidation | ErrorKind::InvalidValue | ErrorKind::ArgumentConflict => {
            let text = error.to_string();
            let line = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
            let valid = match error.get(ContextKind::ValidValue) {
                Some(ContextValue::Strings(valid)) if !valid.is_empty() => {
                    format!(": expected one of {}", valid.join(", "))
                }
                _ => String::new(),
            };
            terminal::complain(&format!("{line}{valid}{}", env_var_suffix(error)));
        }
        ErrorKind::MissingRequiredArgument
        | ErrorKind::MissingSubcommand
        | ErrorKind::InvalidSubcommand
        | ErrorKind::UnknownArgument => {
            terminal::complain(&format!(
                "{}; see `{} --help`",
                describe_usage_error(error),
                command_name(error)
            ));
        }
        // Ignore a failure to print, because a closed pipe leaves no way to report it.
        _ => drop(error.print()),
    }
    error.exit_code() as u8
}

/// Returns a suffix such as ` (from GRADER_COUNT)` if the invalid value came from an environment
/// variable. Otherwise returns an empty string.
fn env_var_suffix(error: &clap::Error) -> String {
    let text = |kind| error.get(kind).map(ToString::to_string).unwrap_or_default();
    let (argument, value) = (text(ContextKind::InvalidArg), text(ContextKind::InvalidValue));
    let flag = argument.split_whitespace().next().and_then(|flag| flag.strip_prefix("--"));
    let variable = flag.map(|flag| format!("GRADER_{}", flag.to_uppercase().replace('-', "_")));
    match variable.filter(|name| std::env::var(name).is_ok_and(|actual| actual == value)) {
        Some(name) => format!(" (from {name})"),
        None => String::new(),
    }
}

/// Describes the missing or unexpected argument in `error`, with suggestions if there are any.
fn describe_usage_error(error: &clap::Error) -> String {
    let context_values = |kind| match error.get(kind) {
        Some(ContextValue::Strings(values)) => values.clone(),
        Some(ContextValue::String(value)) => vec![value.clone()],
        _ => Vec::new(),
    };
    let (problem, suggestions) = match error.kind() {
        ErrorKind::MissingSubcommand => return "a command is missing".to_owned(),
        ErrorKind::MissingRequiredArgument => {
            return format!("missing: {}", context_values(ContextKind::InvalidArg).join(" "));
        }
        ErrorKind::InvalidSubcommand => {
            let word = context_values(ContextKind::InvalidSubcommand).concat();
            let similar = context_values(ContextKind::SuggestedSubcommand);
            let is_top_level = command_name(error) == "grader";
            let suggestions =
                if is_top_level { help::suggest_commands(&word, similar) } else { similar };
            (format!("there is no command {word}"), suggestions)
        }
        _ => {
            let flag = context_values(ContextKind::InvalidArg).concat();
            let suggestions = help::suggest_command_for_flag(&flag).into_iter();
            (
                format!("unexpected argument {flag}"),
                suggestions.chain(context_values(ContextKind::SuggestedArg)).collect(),
            )
        }
    };
    if suggestions.is_empty() {
        problem
    } else {
        format!("{problem} (did you mean {}?)", suggestions.join(" or "))
    }
}

/// Returns the name of the command that `error` refers to, such as `grader new`.
fn command_name(error: &clap::Error) -> String {
    let usage = error.get(ContextKind::Usage).map(ToString::to_string).unwrap_or_default();
    // Skip the first word, which is "Usage:".
    let words = usage.split_whitespace().skip(1);
    let name: Vec<&str> = words.take_while(|word| !word.starts_with(['-', '<', '['])).collect();
    name.join(" ")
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
                format!("--{first} and --{second} exclude each other: each names what is graded"),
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
    /// Run the tests again after each change to the submission, until Ctrl-C
    Watch(RunArgs),
    /// Grade a folder of submissions; run it again to continue where it stopped
    Class(ClassArgs),
    /// List the suites and their tests
    List(ListArgs),
    /// Search for a schedule and faults that break a cluster, and shrink what is found
    Explore(ExploreArgs),
    /// Repeat one run exactly, usually one that failed
    Replay(ReplayArgs),
    /// Show a saved report, or convert it to other formats
    Report(ReportArgs),
    /// Join the parts of a session that several machines made with --shard
    Merge(MergeArgs),
    /// Write what a cluster or a CI service needs to share the work of one command
    Cluster(ClusterArgs),
    /// Compare two reports: what got better or worse, beyond noise
    Compare(CompareArgs),
    /// List past sessions
    History(HistoryArgs),
    /// Show a past session, or convert its report to other formats
    Show(ShowArgs),
    /// Measure how fast the toolkit is on this machine
    Bench(BenchArgs),
    /// Check the suites: do they catch known bugs, and accept correct solutions?
    Audit(AuditArgs),
    /// Talk to a server written in any language, and say what it does wrong
    Check(CheckArgs),
    /// Check whether a history from Jepsen, or in its format, is linearizable
    Linearizable(LinearizableArgs),
    /// Create a starter package for a lab
    New(NewArgs),
    /// Add or renew the dev container, CI files and autograders in an existing folder
    Setup(SetupArgs),
    /// Repair a package's link to the toolkit, after a move to another machine or grader
    Link(LinkArgs),
    /// Open the documentation of the crates that solutions and labs are written with
    Docs(DocsArgs),
    /// Check what this machine has for grading, and say how to get what is missing
    Doctor(DoctorArgs),
    /// Install Go, and make autograders for labs in Go
    #[command(subcommand)]
    Go(GoCommand),
    /// Print a script that completes commands and options in your shell
    Completions(CompletionsArgs),
    /// Write manual pages
    Man(ManArgs),
    /// Build the program that a package's `cargo test` runs, and print its path
    #[command(hide = true)]
    TestProgram(LinkArgs),
    /// Build the toolkit ahead of its use, for the scripts that install and release it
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

/// Options of every command.
#[derive(Debug, Args)]
#[command(next_help_heading = "Global options")]
pub struct GlobalArgs {
    /// When to use colours; `NO_COLOR` is respected
    #[arg(long, global = true, env = "GRADER_COLOR", value_name = "WHEN", hide_env_values = true)]
    pub color: Option<Color>,
    /// In reports, also show what each test cost and which properties held
    #[arg(short, long, global = true, env = "GRADER_VERBOSE", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new(), conflicts_with = "quiet")]
    pub(crate) verbose: bool,
    /// Print failures and the verdict, and nothing else: no progress, no heading
    #[arg(short, long, global = true, env = "GRADER_QUIET", hide_env_values = true)]
    #[arg(value_parser = BoolishValueParser::new())]
    pub quiet: bool,
    /// Settings file [default: the nearest grader.toml, from the current folder upwards]
    #[arg(long, global = true, env = "GRADER_CONFIG", value_name = "FILE", hide_env_values = true)]
    pub config: Option<PathBuf>,
    /// Use the settings under [profile.NAME] in the settings file, which win over the others there
    #[arg(long, global = true, env = "GRADER_PROFILE", value_name = "NAME")]
    #[arg(hide_env_values = true)]
    pub profile: Option<String>,
    /// Folder in which past sessions are kept [default: ~/.local/state/grader/history]
    #[arg(long, global = true, env = "GRADER_HISTORY", value_name = "DIR", hide_env_values = true)]
    pub history: Option<PathBuf>,
    /// How to show progress: bars (press a key to see what each worker is doing), plain lines, or
    /// nothing [default: bars on a terminal, plain lines elsewhere]
    #[arg(long, global = true, env = "GRADER_PROGRESS", value_name = "auto|bar|plain|none")]
    #[arg(hide_env_values = true, hide_possible_values = true)]
    pub progress: Option<ProgressMode>,
    /// How strictly to confine a submission: `require` refuses to run unless every protection is
    /// available, `auto` uses those that the machine has, `off` uses none [default: auto]
    #[arg(
        long,
        global = true,
        env = "GRADER_SANDBOX",
        value_name = "MODE",
        hide_env_values = true
    )]
    #[arg(hide_possible_values = true)]
    pub sandbox: Option<SandboxMode>,
    /// Folder of the toolkit [default: the one that came with this command]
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

/// Which submission.
#[derive(Clone, Debug, Default, Args)]
pub struct SubmissionArgs {
    /// Folder, zip or tar.gz file of the submission: a Rust package with `pub fn submission()`, a
    /// Go package with the course's tests, or servers with a `node.toml` [default: the current
    /// folder; at the root of a clone of the toolkit, its reference solutions]
    #[arg(
        short = 'S',
        long,
        env = "GRADER_SUBMISSION",
        value_name = "DIR",
        hide_env_values = true
    )]
    pub submission: Option<PathBuf>,
    /// For single files in Rust.
    #[command(flatten)]
    pub starter: StarterArgs,
    /// For labs in Go.
    #[command(flatten)]
    pub go: GoArgs,
    /// Servers in any language: the command that starts one, such as 'python3 raft.py'; it is
    /// started in the submission's folder
    #[arg(long, env = "GRADER_NODE", value_name = "COMMAND", hide_env_values = true)]
    #[arg(conflicts_with_all = ["harness", "reference"])]
    pub node: Option<String>,
    /// Build nothing: run this test program, which was built from a package before
    #[arg(long, env = "GRADER_HARNESS", value_name = "FILE", hide_env_values = true)]
    pub harness: Option<PathBuf>,
    /// Use the course's reference solution, or else those in a clone of the toolkit
    #[arg(long)]
    pub reference: bool,
}

impl SubmissionArgs {
    /// Returns `true` if `--submission`, `--node`, `--harness` or `--reference` is given.
    pub fn is_given(&self) -> bool {
        self.submission.is_some() || self.node.is_some() || self.harness.is_some() || self.reference
    }
}

/// The world in which a test runs.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Run conditions")]
pub struct WorldArgs {
    /// Run on the simulated clock, or in real time on real threads [default: sim]
    #[arg(long, env = "GRADER_CLOCK", value_name = "sim|real", hide_env_values = true)]
    pub clock: Option<Clock>,
    /// How the simulated scheduler picks the next thread: `fifo`; `random` or `random:N` (delay a
    /// thread at one in N decisions; 0 for never); `pct` or `pct:D:L` (D priority changes over L
    /// steps) [default: random]
    #[arg(long, env = "GRADER_POLICY", value_name = "POLICY", hide_env_values = true)]
    pub policy: Option<Policy>,
    /// Whether servers have processes of their own.
    #[command(flatten)]
    pub isolation: batch::IsolationArgs,
    /// How much to log: 0 nothing, 1 info, 2 debug, 3 to 10 the submission's trace messages, 11 and
    /// above the network's as well [default: 0]
    #[arg(long, env = "GRADER_VLEVEL", value_name = "N", hide_env_values = true)]
    pub vlevel: Option<u8>,
    /// Fail a run after this many seconds on its clock [default: the test's own limit]
    #[arg(long, env = "GRADER_TIME_LIMIT", value_name = "SECONDS", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub time_limit: Option<Seconds>,
    /// Fail a run that sends more RPCs than this [default: the test's own limit]
    #[arg(long, env = "GRADER_RPC_LIMIT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    #[arg(value_parser = values::parse_amount)]
    pub rpc_limit: Option<u64>,
    /// Fail a run that sends more bytes than this [default: the test's own limit]
    #[arg(long, env = "GRADER_BYTE_LIMIT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    #[arg(value_parser = values::parse_amount)]
    pub byte_limit: Option<u64>,
    /// Fail a run in which more threads than this poll in a loop instead of waiting; 0 allows none.
    /// Simulated clock only [default: no limit, just a warning]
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

/// Which tests to run, how often and how.
#[derive(Debug, Default, Args)]
pub struct TestArgs {
    /// Names of suites and tests. Where they are given, the settings file selects none.
    #[arg(skip)]
    pub names: Vec<String>,
    /// Run only this suite; repeat for more [default: every suite that the submission implements]
    #[arg(long = "suite", env = "GRADER_SUITE", value_name = "SUITE", hide_env_values = true)]
    #[arg(value_delimiter = ',')]
    pub suites: Vec<String>,
    /// Run only tests whose id or course name matches this regular expression
    #[arg(
        long,
        visible_alias = "run",
        env = "GRADER_TEST",
        value_name = "REGEX",
        hide_env_values = true
    )]
    pub test: Option<String>,
    /// Run each test this many times [default: 1]
    #[arg(long, short = 'n', env = "GRADER_COUNT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub count: Option<Count>,
    /// Stop at the first failure
    #[arg(long, visible_alias = "failfast", env = "GRADER_FAIL_FAST", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    #[arg(overrides_with = "no_fail_fast")]
    pub fail_fast: Option<bool>,
    /// Keep going after failures (the default)
    #[arg(long, visible_alias = "no-failfast", overrides_with = "fail_fast")]
    pub(crate) no_fail_fast: bool,
    /// How many at a time, and from which seed.
    #[command(flatten)]
    pub batch: BatchArgs,
    /// Afterwards, explore as `grader explore` does, for a time (10s) or a number of runs (500runs,
    /// the same ones for everybody). A violation fails the test explore/any-scenario
    #[arg(long, env = "GRADER_EXPLORE", value_name = "HOW LONG", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub explore: Option<ExploreLimit>,
    /// Build everything that the runs need, but run nothing
    #[arg(long)]
    pub no_run: bool,
    /// What to do when no test matches [default: fail]
    #[arg(long, env = "GRADER_NO_TESTS", value_name = "ACTION", hide_env_values = true)]
    pub no_tests: Option<NoTests>,
    /// The world in which a test runs.
    #[command(flatten)]
    pub world: WorldArgs,
    /// Fail a suite when one run of each of its selected tests takes more than this in total, in
    /// seconds on the clock in use. Suites that a course times together count as one [default: the
    /// course's own limit]
    #[arg(long, env = "GRADER_SUITE_TIME_LIMIT", value_name = "SECONDS", hide_env_values = true)]
    #[arg(help_heading = "Run conditions", allow_hyphen_values = true)]
    pub suite_time_limit: Option<Seconds>,
}

/// How strictly the processes of a submission are sandboxed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum SandboxMode {
    /// By all protections, or nothing is run.
    Require,
    /// By those that the machine offers.
    #[default]
    Auto,
    /// By none.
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
    /// Exit with 0, silently.
    Pass,
    /// Warn, and exit with 0.
    Warn,
    /// Report an error, and exit with 4.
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

    #[test]
    fn what_does_not_fit_is_told_in_a_line() {
        let error_text = |line: &str| {
            let error = parse(line.split(' ')).expect_err("it does not fit");
            format!("{}; {}", describe_usage_error(&error), command_name(&error))
        };
        assert_eq!(error_text("grader new raft"), "missing: <PATH>; grader new");
        assert_eq!(
            error_text("grader run --cuont 5"),
            "unexpected argument --cuont (did you mean --count?); grader run"
        );
    }
}

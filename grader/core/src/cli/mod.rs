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
mod flag;
mod go;
mod help;
mod limits;
mod linearizable;
mod list;
mod log;
mod misspelled;
mod options;
mod other_runners;
mod outputs;
mod packages;
mod paths;
mod replay;
mod run;
mod sessions;
mod shell;
mod toolkit;
mod typed;
mod usage_errors;
pub mod values;

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};

pub use audit::AuditArgs;
pub use bench::BenchArgs;
pub use check::CheckArgs;
pub use class::{ClassArgs, Gradebook, StarterArgs, UploadSelection};
pub use cluster::{ClusterArgs, ClusterService};
pub use docs::{DOCUMENTED_CRATES, DocsArgs};
pub use doctor::{DoctorArgs, LanguageName};
pub use explore::ExploreArgs;
pub use go::{GoArgs, GoCommand, GradescopeArgs};
pub use limits::LimitArgs;
pub use linearizable::{LinearizableArgs, Model};
pub use list::ListArgs;
pub use log::LogArgs;
pub use misspelled::warn_of_misspelled_variables;
pub use options::{GlobalArgs, NoTests, SandboxMode, SubmissionArgs, TestArgs, WorldArgs};
pub use other_runners::warn_of_cargo_variables;
pub(crate) use outputs::{JunitFlaky, OutputArgs, ReportFiles};
pub use packages::{CiService, LinkArgs, NewArgs, SetupArgs, TestProgramArgs};
pub use paths::CommandPaths;
pub(crate) use paths::shard_file;
pub use replay::ReplayArgs;
pub use run::RunArgs;
pub use sessions::{CompareArgs, HistoryArgs, MergeArgs, ReportArgs, ShowArgs};
pub use shell::{CompletionsArgs, ManArgs};
pub use toolkit::ToolkitCommand;
pub use typed::CommandLineParts;
pub use usage_errors::report_parse_error;

/// Returns the git commit that this executable was built from, if it was known at build time.
pub fn commit() -> Option<&'static str> {
    Some(crate::embedded::data().commit).filter(|commit| !commit.is_empty())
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
                  of a Rust starter package. Start with student.md, go.md (for labs in Go) or \
                  instructor.md. The exit codes are listed in grader.md.")]
pub struct Cli {
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: Command,
    /// The options that every command accepts.
    #[command(flatten)]
    pub global: GlobalArgs,
    /// The files that the command writes and reads.
    #[arg(skip)]
    pub paths: CommandPaths,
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
    let words = other_runners::translate(words.into_iter().map(Into::into)).map_err(|reason| {
        help::command_with_grouped_help().error(ErrorKind::ArgumentConflict, reason)
    })?;
    // Arranging the help takes ten times as long as parsing, so do it only to print a message.
    let mut command = Cli::command();
    let mut matches = command
        .try_get_matches_from_mut(&words)
        .or_else(|_| help::command_with_grouped_help().try_get_matches_from(&words))?;
    let typed = CommandLineParts::from_matches(&command, &matches);
    let (_, sub_matches) = matches.subcommand().expect("a command is required");
    let sub_matches = sub_matches.clone();
    let paths = CommandPaths::from_matches(&matches);
    let mut cli = Cli { paths, ..Cli::from_arg_matches_mut(&mut matches)? };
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
    /// Rerun the tests each time the submission changes
    ///
    /// The tests that failed last time run first. If you save a file while tests are running, the
    /// tests start again.
    ///
    /// In a terminal, press Enter or `r` to rerun the tests, `a` to run all selected tests without
    /// running the failed tests first, and `q` to quit. After `q`, the exit code is 0 only if the
    /// latest tests have finished and passed.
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
    TestProgram(TestProgramArgs),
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

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn cli_definition_passes_the_clap_debug_assertions() {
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
    fn cli_accepts_aliases_such_as_failfast() {
        assert_eq!(run_args("--failfast").tests.fail_fast, Some(true));
        assert_eq!(run_args("--fail-fast").tests.fail_fast, Some(true));
        assert_eq!(run_args("--run Election").tests.patterns, ["Election"]);
        assert_eq!(run_args("--suite a,b --suite c").tests.suites, ["a", "b", "c"]);
    }

    #[test]
    fn last_flag_wins_between_fail_fast_and_no_fail_fast() {
        let last_is_no = run_args("--fail-fast --no-fail-fast");
        assert!(last_is_no.tests.no_fail_fast && last_is_no.tests.fail_fast.is_none());
        let last_is_yes = run_args("--no-fail-fast --fail-fast");
        assert!(!last_is_yes.tests.no_fail_fast && last_is_yes.tests.fail_fast == Some(true));
    }
}

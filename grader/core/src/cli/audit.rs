//! The flags of `grader audit`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use regex_lite::Regex;

use super::batch::{BatchArgs, ShardArgs};
use super::values::{Count, TimeSpan};

/// The arguments of `grader audit`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("parts").args(["shard", "merge"]).multiple(true))]
pub struct AuditArgs {
    /// Audit only this lab
    ///
    /// The lab is raft, kv, weather, bank, mapreduce, or one of your course's own labs. By default,
    /// the audit covers your course's labs, or all built-in labs if the course has no labs of its
    /// own.
    #[arg(long, value_name = "LAB")]
    pub lab: Option<String>,
    /// Audit only the solutions that match this regular expression
    ///
    /// An audit runs the suites on solutions with known bugs, and on correct solutions. The
    /// expression is matched against `LAB/NAME` of each solution, as in `--only raft/counts`.
    #[arg(long, value_name = "REGEX")]
    pub only: Option<Regex>,
    /// Maximum runs of each suite against each bug [default: 50]
    ///
    /// The audit moves on to the next bug as soon as it is 95 % sure that the suites catch the
    /// current bug.
    #[arg(long, short = 'n', env = "GRADER_COUNT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub count: Option<Count>,
    /// Do all --count runs, even after a bug is clearly caught
    ///
    /// This takes longer, but measures more exactly how often each test catches each bug.
    #[arg(long)]
    pub exhaustive: bool,
    /// Like --count, for suites that need the real clock [default: 3]
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub real_count: Option<Count>,
    /// Runs of each suite against each correct solution
    ///
    /// The default is 20, or the value of --count if that is smaller.
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub variants_count: Option<Count>,
    /// Also explore each buggy solution, for at most this long
    ///
    /// After the suites, the audit runs random fault scenarios on each buggy Raft or key/value
    /// service, as `grader explore` does. The search stops when a run fails or gives a warning.
    /// Write the time as `60s`, `10m` or a number of seconds.
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    pub explore: Option<TimeSpan>,
    /// Build the solutions and the suites, but run no tests
    #[arg(long)]
    pub no_run: bool,
    /// Keep the solutions as Cargo packages in this new folder
    ///
    /// You can then read a solution's code, or test the solution with `grader run -S bugs/LAB/NAME`
    /// in that folder.
    #[arg(long, value_name = "DIR")]
    pub packages: Option<PathBuf>,
    /// The option that selects a shard of the audit.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// Balance the shards with the timings of an earlier audit
    ///
    /// FILE is the JSON report of the earlier audit. Give the same file to all shards.
    #[arg(long, value_name = "FILE", requires = "parts")]
    pub costs: Option<PathBuf>,
    /// Merge the JSON reports of shards or of a stopped audit
    ///
    /// Any solution that is missing from these reports is audited now.
    #[arg(long, value_name = "FILE", num_args = 1.., value_delimiter = ',')]
    pub merge: Vec<PathBuf>,
    /// The options for the number of parallel runs and the base seed.
    #[command(flatten)]
    pub batch: BatchArgs,
    /// The option that gives each server a separate process.
    #[command(flatten)]
    pub isolation: super::batch::IsolationArgs,
    /// Write the audit's results as JSON to this file
    ///
    /// Use `-` for standard output. Messages then go to standard error. With --shard, the default
    /// is `audit-K-of-N.json`.
    #[arg(long, env = "GRADER_JSON", value_name = "FILE", hide_env_values = true)]
    pub json: Option<PathBuf>,
    /// Write the audit's results as a web page to this file
    ///
    /// The page is a single, self-contained file. Use `-` for standard output.
    #[arg(long, env = "GRADER_HTML", value_name = "FILE", hide_env_values = true)]
    pub html: Option<PathBuf>,
}

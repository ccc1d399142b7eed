//! The flags of `grader explore`.

use std::path::PathBuf;

use clap::Args;
use protocol::Policy;

use super::SubmissionArgs;
use super::batch::{BatchArgs, ShardArgs};
use super::values::{self, Count, Faults, TimeSpan};

/// `grader explore`.
#[derive(Debug, Args)]
#[command(mut_arg("jobs", |arg| arg.help("Make this many runs at a time [default: one per \
                                          core]")))]
// Hide `--tests` and `--race`, which are for labs in Go. If one of these flags is given anyway, the
// command rejects it with an explanation.
#[command(mut_arg("tests", |arg| arg.hide(true)), mut_arg("race", |arg| arg.hide(true)))]
pub struct ExploreArgs {
    /// The lab to explore: raft, kv, or one of the course's [default: the course's last, or raft]
    pub lab: Option<String>,
    /// Which submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// Shrink the scenario in which this test fails with --seed; a failure of a test
    /// `drawn-scenarios` prints that line
    #[arg(long, value_name = "TEST", requires = "seed")]
    #[arg(conflicts_with_all = ["lab", "servers", "faults", "shard", "merge"])]
    pub test: Option<String>,
    /// Stop after this many runs
    #[arg(long, short = 'n', env = "GRADER_RUNS", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub runs: Option<Count>,
    /// Stop after this time: 60s, 10m, or a number of seconds [default: 60s; no limit with --runs]
    #[arg(long = "for", env = "GRADER_FOR", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub time: Option<TimeSpan>,
    /// How many at a time, and from which seed.
    #[command(flatten)]
    pub batch: BatchArgs,
    /// Whether servers have processes of their own.
    #[command(flatten)]
    pub isolation: super::batch::IsolationArgs,
    /// Cluster sizes to choose from for each run [default: the lab's; 1,2,3,5,7 for Raft; 3,5 in
    /// Go]
    #[arg(long, env = "GRADER_SERVERS", value_name = "N,N", hide_env_values = true)]
    #[arg(value_delimiter = ',', value_parser = values::parse_server_count)]
    #[arg(allow_hyphen_values = true)]
    pub servers: Vec<usize>,
    /// Faults to draw beside crashes, partitions and an unreliable network: all, none, or some of
    /// hold, duplicate, link, pause, clock [default: the lab's; all for raft and kv]
    #[arg(long, env = "GRADER_FAULTS", value_name = "KIND,KIND", hide_env_values = true)]
    pub faults: Option<Faults>,
    /// How the simulated scheduler picks the next thread: `fifo`, `random`, `random:N`, `pct` or
    /// `pct:D:L` [default: a different one for each run]
    #[arg(long, value_name = "POLICY")]
    pub policy: Option<Policy>,
    /// Keep searching after a violation, and report every distinct one
    #[arg(long)]
    pub keep_going: bool,
    /// Show violations as they were found, without shrinking them
    #[arg(long)]
    pub(crate) no_shrink: bool,
    /// Time to spend on shrinking each distinct violation [default: 20s]
    #[arg(long, env = "GRADER_SHRINK_FOR", value_name = "TIME", hide_env_values = true)]
    #[arg(conflicts_with = "no_shrink", allow_hyphen_values = true)]
    pub(crate) shrink_for: Option<TimeSpan>,
    /// Runs to spend on shrinking each distinct violation [default: as many as fit into that time]
    #[arg(long, env = "GRADER_SHRINK_RUNS", value_name = "N", hide_env_values = true)]
    #[arg(conflicts_with = "no_shrink", allow_hyphen_values = true)]
    pub(crate) shrink_runs: Option<Count>,
    /// Build everything that the runs need, but run nothing
    #[arg(long)]
    pub no_run: bool,
    /// The part of the runs that is made.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// Join the findings of shards, from the JSON that they wrote, and shrink each violation once;
    /// shards that are missing are explored now
    #[arg(long, value_name = "FILE", num_args = 1.., value_delimiter = ',')]
    #[arg(conflicts_with = "shard")]
    pub merge: Vec<PathBuf>,
    /// Write the findings as JSON to this file; - means standard output, and messages then go to
    /// standard error [default for a shard: found-K-of-N.json]
    #[arg(long, value_name = "FILE", help_heading = "Reports")]
    pub json: Option<PathBuf>,
}

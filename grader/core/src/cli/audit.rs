//! The flags of `grader audit`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use regex_lite::Regex;

use super::batch::{BatchArgs, ShardArgs};
use super::values::{Count, TimeSpan};

/// `grader audit`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("parts").args(["shard", "merge"]).multiple(true))]
pub struct AuditArgs {
    /// Audit only this lab: raft, kv, weather, bank, mapreduce or a course's [default: the
    /// course's, or all]
    #[arg(long, value_name = "LAB")]
    pub lab: Option<String>,
    /// Audit only entries whose LAB/NAME matches this regular expression
    #[arg(long, value_name = "REGEX")]
    pub only: Option<Regex>,
    /// Run each suite at most this many times against a bug; fewer are enough once it is clear that
    /// the bug is caught [default: 50]
    #[arg(long, short = 'n', env = "GRADER_COUNT", value_name = "N", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub count: Option<Count>,
    /// Always make all of these runs, for more exact rates
    #[arg(long)]
    pub exhaustive: bool,
    /// Like --count, for suites that only run in real time [default: 3]
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub real_count: Option<Count>,
    /// Run each suite this many times against each correct solution [default: 20]
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub variants_count: Option<Count>,
    /// Afterwards, explore every faulty Raft until it fails, for at most this long: 60s, 10m, or a
    /// number of seconds
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    pub explore: Option<TimeSpan>,
    /// Build everything that the entries need, but audit nothing
    #[arg(long)]
    pub no_run: bool,
    /// The part of the entries that is audited.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// Balance the shards by the time that each entry took in an earlier audit: the JSON that it
    /// wrote, the same for all shards
    #[arg(long, value_name = "FILE", requires = "parts")]
    pub costs: Option<PathBuf>,
    /// Take over what other audits found, from the JSON that they wrote; what is still missing is
    /// audited now
    #[arg(long, value_name = "FILE", num_args = 1.., value_delimiter = ',')]
    pub merge: Vec<PathBuf>,
    /// How many at a time, and from which seed.
    #[command(flatten)]
    pub batch: BatchArgs,
    /// Whether servers have processes of their own.
    #[command(flatten)]
    pub isolation: super::batch::IsolationArgs,
    /// Write the audit as JSON to this file; - means standard output, and messages then go to
    /// standard error [default for a shard: audit-K-of-N.json]
    #[arg(long, env = "GRADER_JSON", value_name = "FILE", hide_env_values = true)]
    #[arg(help_heading = "Reports")]
    pub json: Option<PathBuf>,
    /// Write the audit as a self-contained web page to this file; - means standard output
    #[arg(long, env = "GRADER_HTML", value_name = "FILE", hide_env_values = true)]
    #[arg(help_heading = "Reports")]
    pub html: Option<PathBuf>,
}

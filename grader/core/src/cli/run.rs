//! The flags of `grader run`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::BoolishValueParser;

use super::batch::ShardArgs;
use super::values::TimeSpan;
use super::{OutputArgs, SubmissionArgs, TestArgs};

/// `grader run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// The suites and tests to run: a suite's id (part2), or any part of a test's name (figure8)
    /// [default: all that the submission implements]
    #[arg(value_name = "NAME", value_delimiter = ',')]
    pub names: Vec<String>,
    /// Which submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// Which tests, how often and how.
    #[command(flatten)]
    pub tests: TestArgs,
    /// Run only the tests that did not pass in the latest session of this submission, with the same
    /// number of runs and the same seeds; if all passed, run all tests
    #[arg(long, conflicts_with = "shard")]
    pub rerun_failed: bool,
    /// In a lab in Go, try failures that strike at least half of a test's runs on the real clock,
    /// as is always done where points are given
    #[arg(long, conflicts_with = "shard")]
    pub(crate) confirm: bool,
    /// The part of the runs that is made.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// File for the runs of this shard [default: part-K-of-N.jsonl]
    #[arg(long, env = "GRADER_PART", value_name = "FILE", hide_env_values = true)]
    #[arg(requires = "shard")]
    pub part: Option<PathBuf>,
    /// Time limit for the whole session, including the build: 90s, 10m, or a number of seconds.
    /// After it no run is started, and the report says what is missing
    #[arg(long, env = "GRADER_SESSION_TIME", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub session_time: Option<TimeSpan>,
    /// Where reports go.
    #[command(flatten)]
    pub outputs: OutputArgs,
    /// Do not keep this session in the history
    #[arg(long, env = "GRADER_NO_HISTORY", hide_env_values = true, help_heading = "Reports")]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub no_history: Option<bool>,
    /// Folder for the logs of failed runs [default: a new one in the toolkit's target folder]
    #[arg(long, env = "GRADER_LOGS", value_name = "DIR", hide_env_values = true)]
    #[arg(help_heading = "Reports")]
    pub logs: Option<PathBuf>,
}

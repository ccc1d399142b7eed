//! The flags of `grader run`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::BoolishValueParser;

use super::batch::ShardArgs;
use super::values::TimeSpan;
use super::{OutputArgs, SubmissionArgs, TestArgs};

/// The arguments of `grader run` and `grader watch`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// The suites or tests to run
    ///
    /// A suite is a group of tests. Give a suite ID (`part2`), a lab (`raft`), any part of a test's
    /// name (`figure8`), or a regular expression. `grader list` shows the names. By default,
    /// `grader` runs the tests of every part that the submission implements.
    #[arg(value_name = "NAME", value_delimiter = ',')]
    pub names: Vec<String>,
    /// The options that select the submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// The options that select the tests and control how they are run.
    #[command(flatten)]
    pub tests: TestArgs,
    /// Repeat the tests for this long, such as `5m`
    ///
    /// Each test runs at least once, and each run that has started also finishes. With --failfast,
    /// the tests stop earlier if a run fails. The time does not include the build.
    #[arg(long = "for", value_name = "TIME", allow_hyphen_values = true)]
    #[arg(conflicts_with_all = ["count", "shard"])]
    pub duration: Option<TimeSpan>,
    /// Run only the tests that did not pass last time
    ///
    /// The tests are taken from the latest `grader run` of this submission. They are run with the
    /// same seeds and the same number of runs as before. If no test failed, all tests are run.
    #[arg(long, conflicts_with = "shard")]
    pub rerun_failed: bool,
    /// Recheck frequent failures on the real clock (Go labs only)
    ///
    /// If at least half of a test's simulated runs fail, the test is also run on the real clock. If
    /// it never fails there, the test passes and is marked as disputed. `grader` does this check by
    /// default when it awards points.
    #[arg(long, conflicts_with = "shard")]
    pub(crate) confirm: bool,
    /// The option that selects a shard of the runs.
    #[command(flatten)]
    pub shard: ShardArgs,
    /// File for this shard's results [default: part-K-of-N.jsonl]
    ///
    /// Pass the files of all shards to `grader merge`.
    #[arg(long, env = "GRADER_PART", value_name = "FILE", hide_env_values = true)]
    #[arg(requires = "shard")]
    pub part: Option<PathBuf>,
    /// Time limit for building the submission and running all tests
    ///
    /// After this wall time, all runs are stopped, and the report shows which tests are incomplete.
    /// With `--gradescope` or `--classroom50`, the result is written before the time is over.
    /// Write the time as `90s`, `10m` or a number of seconds.
    #[arg(long, env = "GRADER_SESSION_TIME", value_name = "TIME", hide_env_values = true)]
    #[arg(allow_hyphen_values = true)]
    pub session_time: Option<TimeSpan>,
    /// The options that select report formats and their files.
    #[command(flatten)]
    pub outputs: OutputArgs,
    /// Do not store the results in the history
    ///
    /// Normally, the results of each `grader run` are stored as a session, which `grader show`,
    /// `grader replay` and `grader compare` can read later. The history also remembers failed
    /// tests, and gives them more runs until they are fixed.
    #[arg(long, env = "GRADER_NO_HISTORY", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub no_history: Option<bool>,
    /// Folder for the logs of failed runs
    ///
    /// The default is a new folder in the cache, from which old logs are removed (--cache-size).
    #[arg(long, env = "GRADER_LOGS", value_name = "DIR", hide_env_values = true)]
    pub logs: Option<PathBuf>,
}

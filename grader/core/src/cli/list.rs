//! The flags of `grader list`.

use clap::Args;

use super::SubmissionArgs;

/// `grader list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// The suites and tests to list: a suite's id (part2), or any part of a test's name (figure8)
    #[arg(value_name = "NAME", value_delimiter = ',')]
    pub names: Vec<String>,
    /// Which submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// List only this suite; repeat for more
    #[arg(long = "suite", env = "GRADER_SUITE", value_name = "SUITE", hide_env_values = true)]
    #[arg(value_delimiter = ',')]
    pub suites: Vec<String>,
    /// Also list the steps of each test
    #[arg(long)]
    pub steps: bool,
    /// Print JSON, with steps and limits
    #[arg(long, conflicts_with = "steps")]
    pub json: bool,
}

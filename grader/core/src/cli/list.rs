//! The flags of `grader list`.

use clap::Args;

use super::SubmissionArgs;

/// The arguments of `grader list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// The suites or tests to list
    ///
    /// A suite is a group of tests. Give a suite ID (`part2`) or any part of a test's name
    /// (`figure8`).
    #[arg(value_name = "NAME", value_delimiter = ',')]
    pub names: Vec<String>,
    /// The options that select the submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// List only this suite (can be repeated)
    #[arg(long = "suite", env = "GRADER_SUITE", value_name = "SUITE", hide_env_values = true)]
    #[arg(value_delimiter = ',', value_parser = super::values::trimmed())]
    pub suites: Vec<String>,
    /// Also list the steps of each test
    #[arg(long)]
    pub steps: bool,
    /// Print the list as JSON, with each test's steps and limits
    #[arg(long, conflicts_with = "steps")]
    pub json: bool,
}

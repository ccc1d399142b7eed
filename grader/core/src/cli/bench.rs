//! The flags of `grader bench`.

use std::path::PathBuf;

use clap::Args;

use super::SubmissionArgs;

/// The arguments of `grader bench`.
#[derive(Debug, Args)]
pub struct BenchArgs {
    /// The options that select the submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// Use this `mapreduce` executable instead of building it
    #[arg(long, env = "GRADER_MAPREDUCE", value_name = "FILE", hide_env_values = true)]
    pub mapreduce: Option<PathBuf>,
    /// Write the measurements as JSON to this file
    ///
    /// Use `-` for standard output.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

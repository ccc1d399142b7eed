//! The flags of `grader bench`.

use std::path::PathBuf;

use clap::Args;

use super::SubmissionArgs;

/// `grader bench`.
#[derive(Debug, Args)]
pub struct BenchArgs {
    /// Which submission.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// Use this `mapreduce` executable instead of building one
    #[arg(long, env = "GRADER_MAPREDUCE", value_name = "FILE", hide_env_values = true)]
    pub mapreduce: Option<PathBuf>,
    /// Write the figures as JSON to this file; - means standard output
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

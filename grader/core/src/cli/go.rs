//! The flags for labs written in Go, and the subcommands of `grader go`.

use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{Args, Subcommand};

/// How a lab in Go is graded.
#[derive(Clone, Debug, Default, Args)]
pub struct GoArgs {
    /// For a lab in Go: folder with the course's own tests and other files, laid out like the
    /// module; they are used in place of the submission's
    #[arg(long, env = "GRADER_TESTS", value_name = "DIR", hide_env_values = true)]
    pub tests: Option<PathBuf>,
    /// For a lab in Go: look for data races with Go's race detector, which needs a C compiler. Runs
    /// take several times as long
    #[arg(long, env = "GRADER_RACE", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub race: Option<bool>,
}

/// The subcommands of `grader go`.
#[derive(Debug, Subcommand)]
pub enum GoCommand {
    /// Download a Go that fits, and print its folder (60 MB; 230 MB on the disk)
    Install {
        /// One of the supported versions, such as 1.27
        #[arg(default_value = go_labs::build::install::VERSION)]
        version: String,
    },
    /// Make autograder.zip for Gradescope from the course's tests and the settings in grader.toml
    Gradescope(GradescopeArgs),
}

/// `grader go gradescope`.
#[allow(rustdoc::broken_intra_doc_links, reason = "these comments are the help, as typed")]
#[derive(Debug, Args)]
pub struct GradescopeArgs {
    /// Folder with the course's tests and other files, laid out like the module [default: `tests`
    /// in [go] of grader.toml]
    #[arg(long, env = "GRADER_TESTS", value_name = "DIR", hide_env_values = true)]
    pub tests: Option<PathBuf>,
    /// File to write
    #[arg(long, short, value_name = "FILE", default_value = "autograder.zip")]
    pub out: PathBuf,
}

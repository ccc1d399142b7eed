//! The flags for labs written in Go, and the subcommands of `grader go`.

use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{Args, Subcommand};

/// The options for labs in Go.
#[derive(Clone, Debug, Default, Args)]
pub struct GoArgs {
    /// Folder with the course's own test files (Go labs only)
    ///
    /// The folder must have the same layout as the Go module. Its tests and other files replace the
    /// submission's files of the same name. A lab in Go needs this option in CI and for points. To
    /// use the submission's own tests there, pass the submission's folder, as in `--tests .`.
    #[arg(long, env = "GRADER_TESTS", value_name = "DIR", hide_env_values = true)]
    pub tests: Option<PathBuf>,
    /// Run the tests with Go's race detector (Go labs only)
    ///
    /// The race detector needs a C compiler, and makes runs several times slower. For a
    /// submission in Rust, the option has no effect.
    #[arg(long, env = "GRADER_RACE", hide_env_values = true)]
    #[arg(num_args = 0, default_missing_value = "true", value_parser = BoolishValueParser::new())]
    pub race: Option<bool>,
}

/// The subcommands of `grader go`.
#[derive(Debug, Subcommand)]
pub enum GoCommand {
    /// Download Go and print its folder (a 60 MB download that takes 230 MB on disk)
    Install {
        /// The version of Go to install, such as 1.27
        ///
        /// The version must be one that `grader` supports.
        #[arg(default_value = grader_go::build::install::VERSION)]
        version: String,
    },
    /// Create a Gradescope autograder from the course's tests and grader.toml
    Gradescope(GradescopeArgs),
}

/// The arguments of `grader go gradescope`.
#[derive(Debug, Args)]
pub struct GradescopeArgs {
    /// Folder with the course's own test files
    ///
    /// The folder must have the same layout as the Go module. The default is the setting `tests`
    /// under `[go]` in grader.toml.
    #[arg(long, env = "GRADER_TESTS", value_name = "DIR", hide_env_values = true)]
    pub tests: Option<PathBuf>,
    /// Write the autograder to this zip file
    #[arg(long, short, value_name = "FILE", default_value = "autograder.zip")]
    pub out: PathBuf,
}

//! The flags of the commands that make `grader` at home in a shell.

use std::path::PathBuf;

use clap::Args;
use clap_complete::Shell;

/// `grader completions`.
#[derive(Debug, Args)]
pub struct CompletionsArgs {
    /// The shell
    pub shell: Shell,
}

/// `grader man`.
#[derive(Debug, Args)]
pub struct ManArgs {
    /// The folder for the pages: one for `grader`, one for each of its commands
    #[arg(value_name = "DIR")]
    pub folder: PathBuf,
}

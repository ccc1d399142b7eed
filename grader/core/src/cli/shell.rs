//! The flags of the commands that generate shell completions and manual pages.

use std::path::PathBuf;

use clap::Args;
use clap_complete::Shell;

/// `grader completions`.
#[derive(Debug, Args)]
pub struct CompletionsArgs {
    /// The shell. For bash, save the script as ~/.local/share/bash-completion/completions/grader
    pub shell: Shell,
}

/// `grader man`.
#[derive(Debug, Args)]
pub struct ManArgs {
    /// The folder for the pages, such as ~/.local/share/man/man1. Each command gets one
    #[arg(value_name = "DIR")]
    pub folder: PathBuf,
}

//! The flags of the commands that generate shell completions and manual pages.

use std::path::PathBuf;

use clap::Args;
use clap_complete::Shell;

/// The arguments of `grader completions`.
#[derive(Debug, Args)]
pub struct CompletionsArgs {
    /// The shell to print the completion script for
    ///
    /// For bash, save the script as `~/.local/share/bash-completion/completions/grader`.
    pub shell: Shell,
}

/// The arguments of `grader man`.
#[derive(Debug, Args)]
pub struct ManArgs {
    /// Folder for the man pages, such as `~/.local/share/man/man1`
    ///
    /// Each command gets its own page.
    #[arg(value_name = "DIR")]
    pub folder: PathBuf,
}

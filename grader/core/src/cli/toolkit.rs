//! The arguments of the hidden command `grader toolkit`.

use std::path::PathBuf;

use clap::Subcommand;

/// The subcommands of `grader toolkit`.
#[derive(Debug, Subcommand)]
pub enum ToolkitCommand {
    /// Build or unpack all that submissions are linked to
    Build {
        /// Also the suites, for a course's own labs
        #[arg(long)]
        suites: bool,
    },
    /// Write a copy of this command that brings the judge and those libraries along
    Pack {
        /// The new executable
        out: PathBuf,
        /// Do not compress them
        #[arg(long)]
        store: bool,
    },
}

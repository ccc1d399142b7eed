//! The arguments of the hidden command `grader toolkit`.

use std::path::PathBuf;

use clap::Subcommand;

/// The subcommands of `grader toolkit`.
#[derive(Debug, Subcommand)]
pub enum ToolkitCommand {
    /// Build or unpack the libraries that submissions are linked against
    Build {
        /// Also build the test suites, which a course's own labs need
        #[arg(long)]
        suites: bool,
    },
    /// Write a copy of `grader` that includes the compiled test program and libraries
    Pack {
        /// Path of the new executable
        out: PathBuf,
        /// Do not compress the included test program and libraries
        #[arg(long)]
        store: bool,
    },
}

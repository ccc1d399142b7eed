//! The flags of `grader docs`.

use std::path::PathBuf;

use clap::Args;

/// The crates that are documented, each after its dependencies: rustdoc links only to pages that
/// exist.
pub const DOCUMENTED: [&str; 7] =
    ["labrt", "labrpc", "labapi", "contracts", "linearizability", "labkit", "raft-suite"];

/// `grader docs`.
#[derive(Debug, Args)]
pub struct DocsArgs {
    /// The crate to open. Solutions use contracts, labrt and labrpc; a course's labs also the rest
    #[arg(value_name = "CRATE", value_parser = DOCUMENTED, default_value = "contracts")]
    pub name: String,
    /// Write the pages of all crates to this folder, and open nothing
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
}

//! The flags of `grader docs`.

use std::path::PathBuf;

use clap::Args;

/// The crates that `grader docs` documents. Each crate is listed after its dependencies, because
/// rustdoc only links to pages that already exist.
pub const DOCUMENTED_CRATES: [&str; 7] =
    ["labrt", "labrpc", "labapi", "contracts", "linearizability", "labkit", "raft-suite"];

/// `grader docs`.
#[derive(Debug, Args)]
pub struct DocsArgs {
    /// The crate to open. Solutions use contracts, labrt and labrpc; a course's labs also the rest
    #[arg(value_name = "CRATE", value_parser = DOCUMENTED_CRATES, default_value = "contracts")]
    pub name: String,
    /// Write the pages of all crates to this folder, and open nothing
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
}

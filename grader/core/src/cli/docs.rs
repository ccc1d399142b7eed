//! The flags of `grader docs`.

use std::path::PathBuf;

use clap::Args;

/// The crates that `grader docs` documents. Each crate is listed after its dependencies, because
/// rustdoc only links to pages that already exist.
pub const DOCUMENTED_CRATES: [&str; 8] =
    ["labrt", "labrpc", "labapi", "contracts", "raft", "linearizability", "labkit", "raft-suite"];

/// The arguments of `grader docs`.
#[derive(Debug, Args)]
pub struct DocsArgs {
    /// The crate whose documentation to open
    ///
    /// To write a solution, you need `contracts`, `labrt` and `labrpc`. The crate `raft` is our
    /// own Raft, and its documentation needs a clone of the repository. The other crates are for
    /// instructors who write their own labs.
    #[arg(value_name = "CRATE", value_parser = DOCUMENTED_CRATES, default_value = "contracts")]
    pub name: String,
    /// Write all documentation to this folder instead of opening it
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
}

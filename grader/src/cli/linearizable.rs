//! The flags of `grader linearizable`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::values::Count;

/// `grader linearizable`.
#[derive(Debug, Args)]
pub(crate) struct LinearizableArgs {
    /// The history: Jepsen's EDN lines or text log, or JSON lines with the same field names
    pub(crate) file: PathBuf,
    /// The object that its clients have called
    #[arg(long)]
    pub(crate) model: Model,
    /// Most steps of the search; past them the history is undetermined [default: 100000000]
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub(crate) steps: Option<Count>,
    /// Write a web page that draws the history; `-` for standard output
    #[arg(long, value_name = "FILE")]
    pub(crate) html: Option<PathBuf>,
}

/// A sequential specification.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Model {
    /// Keys with get, put and append; a missing key reads as ""
    Kv,
    /// A register with read, write and cas; it starts as nil
    Register,
}

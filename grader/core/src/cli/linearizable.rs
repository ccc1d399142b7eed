//! The flags of `grader linearizable`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::values::Count;

/// `grader linearizable`.
#[derive(Debug, Args)]
pub struct LinearizableArgs {
    /// The history: Jepsen's history.edn, history.txt or jepsen.log, or JSON with the same fields
    pub file: PathBuf,
    /// The object that its clients have called
    #[arg(long)]
    pub model: Model,
    /// The value of each register before the first call [default: nil]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial: Option<String>,
    /// Check that a failed cas found another value, if it has no error or one that contains TEXT
    /// [default: precondition]
    #[arg(long, value_name = "TEXT", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "precondition")]
    pub check_failed_cas: Option<String>,
    /// Most steps of the search; past them the history is undetermined [default: 100000000]
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub steps: Option<Count>,
    /// Write a web page that draws the history; `-` for standard output
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

/// The sequential specification against which a history is checked for linearizability.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Model {
    /// Keys with get, put and append; a missing key reads as ""
    Kv,
    /// A register with read, write and cas, or one for each key
    Register,
}

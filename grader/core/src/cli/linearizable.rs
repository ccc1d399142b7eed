//! The flags of `grader linearizable`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::values::Count;

/// The arguments of `grader linearizable`.
#[derive(Debug, Args)]
pub struct LinearizableArgs {
    /// File with the history of client operations to check
    ///
    /// This can be Jepsen's `history.edn`, `history.txt` or `jepsen.log`, or a JSON file with the
    /// same fields.
    pub file: PathBuf,
    /// The kind of data store that the clients used
    #[arg(long)]
    pub model: Model,
    /// Initial value of each register [default: nil]
    ///
    /// This option needs `--model register`.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial: Option<String>,
    /// Also check that each failed compare-and-set was right to fail
    ///
    /// Normally, a failed `cas` only means that the operation had no effect. With this option, the
    /// register must also have held a different value than the `cas` expected. The check applies to
    /// each failed `cas` that has no error message, or whose error message contains TEXT. The
    /// default TEXT is `precondition`. This option needs `--model register`.
    #[arg(long, value_name = "TEXT", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "precondition")]
    pub check_failed_cas: Option<String>,
    /// Maximum number of search steps [default: 100000000]
    ///
    /// If the check needs more steps, the result is undetermined.
    #[arg(long, value_name = "N", allow_hyphen_values = true)]
    pub steps: Option<Count>,
    /// Write a web page with a diagram of the history to this file
    ///
    /// Use `-` for standard output.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

/// The sequential specification against which a history is checked for linearizability.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Model {
    /// A key/value store with get, put and append. A missing key reads as ""
    Kv,
    /// A register with read, write and cas (compare-and-set), or one register per key
    Register,
}

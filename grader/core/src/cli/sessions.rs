//! The flags of the commands that work on past sessions: `report`, `merge`, `compare`, `history`
//! and `show`.

use std::path::PathBuf;

use clap::Args;

use super::OutputArgs;
use super::values::{Count, Probability};
use crate::history::SessionRef;

/// The arguments of `grader report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// The report to show or convert
    ///
    /// Give a file that `grader run --json` wrote, `-` for standard input, a stored session such as
    /// `latest` (see `grader history`), or a grades folder that `grader class` wrote.
    #[arg(value_name = "REPORT")]
    pub report: String,
    /// Explain the grades of these students (for a grades folder)
    ///
    /// For each upload or commit, the output shows its time, its points, and whether it determines
    /// the grade. No tests are run.
    #[arg(long, value_name = "ID")]
    pub explain: Vec<String>,
    /// The options that select report formats. Without them, the report is printed to the terminal.
    #[command(flatten)]
    pub outputs: OutputArgs,
}

/// The arguments of `grader merge`.
#[derive(Debug, Args)]
pub struct MergeArgs {
    /// The shard files that `grader run --shard` wrote
    ///
    /// A shard is one machine's share of the runs. By default, its file is called
    /// `part-K-of-N.jsonl`.
    #[arg(value_name = "FILE", required = true)]
    pub parts: Vec<PathBuf>,
    /// Merge even if some shards are missing or unfinished
    ///
    /// The report is then marked as stopped early.
    #[arg(long)]
    pub accept_missing: bool,
    /// The options that select report formats and their files.
    #[command(flatten)]
    pub outputs: OutputArgs,
}

/// The arguments of `grader compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// The earlier report
    ///
    /// Give a file that `grader run --json` wrote, `-` for standard input, or a stored session (see
    /// `grader history`). `latest` is the newest session, and `latest~1` is the session before it.
    /// To compare two gradings of a class, give their grades folders.
    #[arg(default_value = "latest~1")]
    pub before: String,
    /// The later report, in any of the forms that BEFORE accepts
    #[arg(default_value = "latest")]
    pub after: String,
    /// Accepted probability of a false alarm, between 0 and 1
    ///
    /// Two reports always differ a little by chance, so only statistically significant changes are
    /// reported. A lower value gives fewer false alarms, but may miss real changes.
    #[arg(long, value_name = "P", default_value = "0.05", allow_hyphen_values = true)]
    pub alpha: Probability,
    /// Write the comparison as JSON to this file
    ///
    /// Use `-` for standard output.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// The arguments of `grader history`.
#[derive(Debug, Args)]
pub struct HistoryArgs {
    /// Include the sessions of all submissions
    ///
    /// A session is the stored result of one `grader run`. Without this option, `grader` lists the
    /// sessions of the package in the current folder, or all sessions if that package has none.
    #[arg(long)]
    pub all: bool,
    /// List only the latest N sessions
    #[arg(long, short = 'n', value_name = "N", allow_hyphen_values = true)]
    pub number: Option<Count>,
    /// Print the list as JSON
    #[arg(long, conflicts_with = "clear")]
    pub json: bool,
    /// Delete the sessions instead of listing them
    ///
    /// This deletes only the sessions of the package in the current folder. Add --all to delete
    /// every session.
    #[arg(long, conflicts_with = "number")]
    pub clear: bool,
}

/// The arguments of `grader show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// The session to show
    ///
    /// A session is the stored result of one `grader run`. Give `latest`, `latest~1` for the
    /// session before the latest, or the beginning of a name that `grader history` lists.
    #[arg(default_value = "latest")]
    pub session: SessionRef,
    /// The options that select report formats. Without them, the report is printed to the terminal.
    #[command(flatten)]
    pub outputs: OutputArgs,
}

//! The flags of the commands that work on past sessions: `report`, `merge`, `compare`, `history`
//! and `show`.

use std::path::PathBuf;

use clap::Args;

use super::OutputArgs;
use super::values::{Count, Probability};
use crate::history::SessionRef;

/// `grader report`.
#[derive(Debug, Args)]
pub struct ReportArgs {
    /// The report: a file written by `grader run --json`, - for standard input, a session as
    /// `grader show` names it, or the folder into which `grader class` wrote its reports
    #[arg(value_name = "FILE")]
    pub report: String,
    /// For a class.
    #[command(flatten)]
    pub export: super::ExportArgs,
    /// For a class: show every hand-in of these students, with its time and its points, and which
    /// one counts
    #[arg(long, value_name = "ID", conflicts_with = "export")]
    pub explain: Vec<String>,
    /// Where it goes; without any, it is shown here
    #[command(flatten)]
    pub outputs: OutputArgs,
}

/// `grader merge`.
#[derive(Debug, Args)]
pub struct MergeArgs {
    /// The parts: files that `grader run --shard` wrote
    #[arg(value_name = "PART", required = true)]
    pub parts: Vec<PathBuf>,
    /// Accept that shards are missing or were stopped before they were done: the report says that
    /// the session ended early
    #[arg(long)]
    pub accept_missing: bool,
    /// Where reports go.
    #[command(flatten)]
    pub outputs: OutputArgs,
}

/// `grader compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// The earlier report: a file, - for standard input, or a session as `grader show` names it. To
    /// compare two gradings of a class, name the folders with their reports
    #[arg(default_value = "latest~1")]
    pub before: String,
    /// The later report
    #[arg(default_value = "latest")]
    pub after: String,
    /// Accepted probability of reporting a change that is only noise, between 0 and 1
    #[arg(long, value_name = "CHANCE", default_value = "0.05", allow_hyphen_values = true)]
    pub alpha: Probability,
    /// Write the comparison as JSON to this file; - means standard output
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
}

/// `grader history`.
#[derive(Debug, Args)]
pub struct HistoryArgs {
    /// List sessions of all submissions, not only those of the package in the current folder
    #[arg(long)]
    pub all: bool,
    /// Show at most this many sessions, the latest ones
    #[arg(long, short = 'n', value_name = "N", allow_hyphen_values = true)]
    pub number: Option<Count>,
    /// Print JSON
    #[arg(long, conflicts_with = "clear")]
    pub json: bool,
    /// Delete the sessions instead of listing them
    #[arg(long, conflicts_with = "number")]
    pub clear: bool,
}

/// `grader show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// The session: latest, latest~1 for the one before, or the beginning of its name
    #[arg(default_value = "latest")]
    pub session: SessionRef,
    /// Where its report goes; without any, it is shown here
    #[command(flatten)]
    pub outputs: OutputArgs,
}

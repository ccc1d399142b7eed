//! The flags of `grader replay`.

use std::path::PathBuf;

use clap::Args;
use go_labs::date::StartDate;
use protocol::mark::Mark;
use scenario::Scenario;

use super::values::{Count, Seed, TimeSpan};
use super::{LogArgs, SubmissionArgs, WorldArgs};

/// `grader replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// The report with the failure to replay: a file written by `grader run --json`, or a session
    /// as `grader show` names it [default: the latest session with a failure]
    #[arg(conflicts_with = "seed")]
    pub report: Option<PathBuf>,
    /// With --seed, the full id of the test to run. Without it, choose only among failures of tests
    /// that match this regular expression
    #[arg(long, value_name = "TEST", group = "named")]
    pub test: Option<String>,
    /// Run this scenario, as `grader explore` prints it, instead of a test
    #[arg(long, value_name = "SCENARIO", conflicts_with = "report")]
    #[arg(requires = "seed", group = "named")]
    pub scenario: Option<Scenario>,
    /// Replay this failure of the report, counted from 1 in the order shown [default: 1]
    #[arg(long, value_name = "N", conflicts_with = "seed", allow_hyphen_values = true)]
    pub failure: Option<Count>,
    /// Seed of the run: decimal, or hexadecimal with 0x
    #[arg(long, value_name = "SEED", requires = "named", allow_hyphen_values = true)]
    pub seed: Option<Seed>,
    /// The mark of the run that failed, as its replay line has it. The replay then says whether it
    /// is the same run
    #[arg(long, value_name = "MARK", requires = "seed")]
    pub was: Option<Mark>,
    /// Find the moment at which the failure became likely: continue the run from many moments with
    /// other seeds, and show what happened there
    #[arg(long, conflicts_with_all = ["debug", "log"])]
    pub why: bool,
    /// End the search of --why after this time: 60s, 10m, or a number of seconds [default: 60s]
    #[arg(long = "for", value_name = "TIME", requires = "why", allow_hyphen_values = true)]
    pub time: Option<TimeSpan>,
    /// Make the run under gdb (Rust) or pdb (Python), without limits on wall time.
    /// It needs a terminal, and runs the submission outside the sandbox
    #[arg(long)]
    pub debug: bool,
    /// For a lab in Go: the day on which the simulated clock begins [default: the report's, or that
    /// of new runs]
    #[arg(long, value_name = "YYYY-MM-DD")]
    pub date: Option<StartDate>,
    /// Write every event of the run to this file, as lines of JSON
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// Write a web page with a timeline of the run to this file, even if the run passes
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Which submission [default without --seed: the report's].
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// The events that are shown.
    #[command(flatten)]
    pub log: LogArgs,
    /// The world in which the test runs [default without --seed: the report's].
    #[command(flatten)]
    pub world: WorldArgs,
}

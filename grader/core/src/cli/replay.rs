//! The flags of `grader replay`.

use std::path::PathBuf;

use clap::Args;
use grader_go::date::StartDate;
use protocol::mark::Mark;
use scenario::Scenario;

use super::values::{Count, Seed, TimeSpan};
use super::{LogArgs, SubmissionArgs, WorldArgs};

/// The arguments of `grader replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// The test to replay, or the report that contains the failure
    ///
    /// Give a test, as for --test. Or give a file that `grader run --json` wrote, or a session such
    /// as `latest` or `latest~1`. A session is the stored result of one `grader run`. The default
    /// is the latest failure of `grader run` or `cargo test`. The replay uses the same submission
    /// and options as the failed run, unless you override them.
    #[arg(value_name = "TEST|REPORT")]
    pub report: Option<PathBuf>,
    /// The test to replay
    ///
    /// The names are those of `grader run`, such as `part3/figure8` or `figure8`. Without --seed,
    /// `grader` replays the latest failure of a matching test. If there is no such failure, the
    /// test runs with a new seed, so that you can see what your code does.
    #[arg(long, value_name = "TEST")]
    pub test: Option<String>,
    /// Run this scenario instead of a test (needs --seed)
    ///
    /// A scenario is a sequence of faults and client commands, in the format that `grader explore`
    /// prints. For example: 'servers 3; until 3s; 1 submit; 1.002 crash leader; 2 start'.
    #[arg(long, value_name = "SCENARIO", requires = "seed")]
    #[arg(conflicts_with_all = ["report", "test"])]
    pub scenario: Option<Scenario>,
    /// Replay failure number N of the report [default: 1]
    ///
    /// A terminal shows these numbers in front of the failures. The numbering continues with the
    /// tests that only repeat one of those failures.
    #[arg(long, value_name = "N", conflicts_with = "seed", allow_hyphen_values = true)]
    pub failure: Option<Count>,
    /// Seed of the run to replay (needs a test or --scenario)
    ///
    /// A seed is a number that determines the random choices of a run, such as the order of threads
    /// and which messages are lost. Each failure in a report comes with a replay command that
    /// contains its seed. Write the seed in decimal, or in hexadecimal with the prefix `0x`.
    #[arg(long, value_name = "SEED", allow_hyphen_values = true)]
    pub seed: Option<Seed>,
    /// Fingerprint of the failed run, to compare the replay with
    ///
    /// The fingerprint is optional, and does not change the run. The replay command in a saved
    /// report already includes it. In `83fa91c:2/50`, `83fa91c` is the fingerprint, and
    /// `2/50` means that 2 of the test's 50 runs failed in this way.
    ///
    /// After you edit your code, the same seed may give a different run. `grader` uses the
    /// fingerprint to tell you whether the replay was the same run, with the same failure.
    #[arg(long, value_name = "FINGERPRINT", requires = "seed")]
    pub was: Option<Mark>,
    /// Find the moment in the run at which the failure became likely
    ///
    /// `grader` repeats the run up to many different moments, and continues from each moment with
    /// other seeds. It then shows the events after which many more of these runs fail.
    #[arg(long, conflicts_with_all = ["debug", "log"])]
    pub why: bool,
    /// Time limit for the search of --why [default: 60s]
    ///
    /// Write the time as `60s`, `10m` or a number of seconds.
    #[arg(long = "for", value_name = "TIME", requires = "why", allow_hyphen_values = true)]
    pub time: Option<TimeSpan>,
    /// Replay the run in a debugger: gdb for Rust, pdb for Python
    ///
    /// This option needs a terminal, and turns off the limits on wall-clock time. The submission
    /// runs outside the sandbox, so debug only code that you trust.
    #[arg(long)]
    pub debug: bool,
    /// Start date of the simulated clock (Go labs only)
    ///
    /// The default is the date in the report, or otherwise the date that `grader run` uses.
    #[arg(long, value_name = "YYYY-MM-DD")]
    pub date: Option<StartDate>,
    /// Write all events of the run to this file, as JSON lines
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// Write a web page with a timeline of the run to this file
    ///
    /// The page is written even if the run passes.
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// The options that select the submission. Without `--seed`, the defaults come from the report.
    #[command(flatten)]
    pub submission: SubmissionArgs,
    /// The options that print the log and filter its events.
    #[command(flatten)]
    pub log: LogArgs,
    /// The options for the conditions of the run. Without `--seed`, the defaults come from the
    /// report.
    #[command(flatten)]
    pub world: WorldArgs,
}

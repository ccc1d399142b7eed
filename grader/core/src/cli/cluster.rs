//! The flags of `grader cluster`.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};
use reports::Shard;

const EXAMPLES: &str = "\
Examples:
  grader cluster slurm run part2 -S my-raft --count 1000
  grader cluster slurm --shards 20 class submissions raft --count 20
  grader cluster github run part2 --count 1000
  grader cluster slurm --submit explore -S my-raft --for 1h

Type the command as you would for one machine, with all of its options.";

/// The arguments of `grader cluster`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ClusterArgs {
    /// Where to run the shards: slurm, kubernetes, github or gitlab
    #[arg(value_name = "SERVICE", hide_possible_values = true)]
    pub engine: ClusterService,
    /// The `grader` command to split into shards, with its options
    ///
    /// The command must be `run`, `class`, `explore` or `audit`.
    #[arg(value_name = "COMMAND", required = true)]
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pub command: Vec<OsString>,
    /// Number of shards to split the work into
    ///
    /// A shard is a share of the work that runs as a separate job. A final job merges the results
    /// of all shards.
    #[arg(long, value_name = "N", default_value = "8", allow_hyphen_values = true)]
    #[arg(value_parser = value_parser!(u64).range(1..=Shard::MAX_TOTAL))]
    pub shards: u64,
    /// Folder for the generated files
    ///
    /// The default is `slurm` for Slurm, and `kubernetes` for Kubernetes. For GitHub and GitLab,
    /// the default is the current folder, which should be the root of the repository.
    #[arg(long, short, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Also submit the jobs and wait for the result (Slurm only)
    ///
    /// `grader` shows the progress of the jobs, and prints the report at the end. If you press
    /// Ctrl-C, the jobs keep running.
    #[arg(long)]
    pub submit: bool,
    /// The global options from the command line, which are passed on to all shards.
    #[arg(skip)]
    pub global: Vec<OsString>,
}

/// The cluster scheduler or CI service that runs the shards of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClusterService {
    /// A cluster with Slurm.
    Slurm,
    /// A cluster with Kubernetes.
    Kubernetes,
    /// GitHub Actions.
    Github,
    /// GitLab CI/CD.
    Gitlab,
}

impl ClusterService {
    /// Returns the default output folder for the files that are generated for this service.
    pub fn default_folder(self) -> &'static str {
        match self {
            Self::Slurm => "slurm",
            Self::Kubernetes => "kubernetes",
            Self::Github | Self::Gitlab => "",
        }
    }

    /// Returns the maximum number of shards that this service accepts for one command.
    pub fn max_shards(self) -> u64 {
        match self {
            // This is Slurm's default limit. An administrator can raise it.
            Self::Slurm => 1000,
            Self::Kubernetes => Shard::MAX_TOTAL,
            Self::Github => 256,
            Self::Gitlab => 200,
        }
    }
}

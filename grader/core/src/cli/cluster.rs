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

/// `grader cluster`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ClusterArgs {
    /// What starts the shards: slurm, kubernetes, github or gitlab
    #[arg(hide_possible_values = true)]
    pub engine: ClusterService,
    /// What is shared: `run`, `class`, `explore` or `audit`, with its options
    #[arg(value_name = "COMMAND", required = true)]
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pub command: Vec<OsString>,
    /// Number of shards
    #[arg(long, value_name = "N", default_value = "8", allow_hyphen_values = true)]
    #[arg(value_parser = value_parser!(u64).range(1..=Shard::MOST))]
    pub shards: u64,
    /// Folder for the files [default: slurm or kubernetes; for github and gitlab the current
    /// folder, which is that of the repository]
    #[arg(long, short, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Start the jobs, too, show how far they are, and print the result; for slurm
    #[arg(long)]
    pub submit: bool,
    /// Options of every command, which hold for all shards.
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
            Self::Kubernetes => Shard::MOST,
            Self::Github => 256,
            Self::Gitlab => 200,
        }
    }
}

//! Defines the subcommands and flags of the command line, and parses the values of the flags.

use std::path::PathBuf;
use std::time::Duration;

use bytesize::ByteSize;
use clap::{Args, Parser, Subcommand, ValueEnum};
use contracts::mapreduce::apps::{Indexer, WordCount};
use contracts::mapreduce::{Application, Job, Workplace};
use mapreduce::{Credit, Options, WorkerOptions};

use super::exit;

/// Runs MapReduce jobs on this machine, either with a coordinator and workers or sequentially in
/// one process.
#[derive(Debug, Parser)]
#[command(name = "mapreduce", version, about, max_term_width = 100, after_help = exit::HELP_TEXT)]
pub(crate) struct Cli {
    /// The subcommand.
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// The subcommands of `mapreduce`.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a job with a coordinator and worker processes, and write mr-out-0, mr-out-1, …
    Run(RunArgs),
    /// Run a job sequentially in one process, and write mr-out-0
    Sequential(SequentialArgs),
    /// Run only the coordinator, which assigns tasks to workers that you start separately
    Coordinator(CoordinatorArgs),
    /// Run one worker for a coordinator that you start separately, until the job is done
    Worker(WorkerArgs),
    /// Compare the speed of `run` and `sequential`, and print the result as JSON
    #[command(hide = true)]
    Bench(BenchArgs),
}

/// `mapreduce run`.
#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    /// Which application.
    #[command(flatten)]
    pub(crate) app: AppArgs,
    /// Number of worker processes [default: one for each CPU core]
    #[arg(long, short = 'w', value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1000))]
    pub(crate) workers: Option<u16>,
    /// The job.
    #[command(flatten)]
    pub(crate) job: JobArgs,
    /// Where.
    #[command(flatten)]
    pub(crate) place: PlaceArgs,
}

/// `mapreduce sequential`.
#[derive(Debug, Args)]
pub(crate) struct SequentialArgs {
    /// Which application.
    #[command(flatten)]
    pub(crate) app: AppArgs,
    /// Existing folder for the output. The output of earlier jobs in this folder is deleted
    #[arg(long, short, value_name = "DIR", default_value = ".")]
    pub(crate) output: PathBuf,
    /// The input files
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<PathBuf>,
}

/// `mapreduce coordinator`.
#[derive(Debug, Args)]
pub(crate) struct CoordinatorArgs {
    /// The job.
    #[command(flatten)]
    pub(crate) job: JobArgs,
    /// Where.
    #[command(flatten)]
    pub(crate) place: PlaceArgs,
}

/// `mapreduce worker`.
#[derive(Debug, Args)]
pub(crate) struct WorkerArgs {
    /// Which application.
    #[command(flatten)]
    pub(crate) app: AppArgs,
    /// Where.
    #[command(flatten)]
    pub(crate) place: PlaceArgs,
}

/// `mapreduce bench`.
#[derive(Debug, Args)]
pub(crate) struct BenchArgs {
    /// Total size of the generated input text, in megabytes
    #[arg(long, value_name = "N", default_value_t = 100)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) megabytes: u32,
    /// Number of generated input files
    #[arg(long, value_name = "N", default_value_t = 16)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1000))]
    pub(crate) files: u16,
    /// Number of worker processes
    #[arg(long, value_name = "N", default_value_t = 2)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1000))]
    pub(crate) workers: u16,
    /// Number of times to measure each of the two commands
    #[arg(long, value_name = "N", default_value_t = 5)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=1000))]
    pub(crate) rounds: u16,
}

/// The application that a process runs, and the memory for it.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct AppArgs {
    /// The application that provides the map and reduce functions
    #[arg(long, short, value_name = "APP")]
    pub(crate) app: App,
    /// Memory that each process may use before it writes data to temporary files, not counting the
    /// current input file
    #[arg(long, value_name = "SIZE", default_value = "64MiB", value_parser = parse_memory_size)]
    pub(crate) memory: usize,
}

impl AppArgs {
    /// Returns the worker options that these flags specify.
    pub(crate) fn worker_options(self) -> WorkerOptions {
        WorkerOptions { memory: self.memory, application: self.app.name() }
    }
}

/// The built-in applications that `--app` can select.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum App {
    /// Count how often each word occurs
    Wc,
    /// List the files in which each word occurs
    Indexer,
    /// Count each agency's credit scores above 400 in 2023, from CSV files
    Credit,
}

impl App {
    /// Returns the implementation of the selected application.
    pub(crate) fn application(self) -> &'static dyn Application {
        match self {
            Self::Wc => &WordCount,
            Self::Indexer => &Indexer,
            Self::Credit => &Credit,
        }
    }

    /// Returns the name that selects this application on the command line.
    pub(crate) fn name(self) -> String {
        let value = self.to_possible_value();
        value.map_or_default(|value| value.get_name().to_owned())
    }
}

/// A job.
#[derive(Debug, Args)]
pub(crate) struct JobArgs {
    /// Number of reduce tasks, which is also the number of output files
    #[arg(long, short, value_name = "N", default_value_t = 10)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub(crate) reduces: u32,
    /// Time after which an unfinished task is reassigned to another worker
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_positive_duration)]
    pub(crate) reissue_after: Duration,
    /// Give each idle worker a copy of the task that has been running the longest
    #[arg(long)]
    pub(crate) backup_tasks: bool,
    /// Keep the intermediate files mr-X-Y when the job is done
    #[arg(long)]
    pub(crate) keep: bool,
    /// The input files. Each file becomes one map task
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<PathBuf>,
}

impl JobArgs {
    /// Converts these flags to a `Job` and its `Options`. `place` specifies the job's folder and
    /// socket.
    pub(crate) fn into_job(self, place: &PlaceArgs) -> (Job, Options) {
        let options = Options { backup_tasks: self.backup_tasks, keep_intermediate: self.keep };
        let Workplace { folder, socket } = place.workplace();
        let Self { files, reduces, reissue_after, .. } = self;
        (Job { files, reduces, folder, socket, reissue_after }, options)
    }
}

/// Where a job runs.
#[derive(Debug, Args)]
pub(crate) struct PlaceArgs {
    /// Existing folder that all processes share. The output of earlier jobs in this folder is
    /// deleted
    #[arg(long, short, value_name = "DIR", default_value = ".")]
    pub(crate) output: PathBuf,
    /// Path of the coordinator's socket [default: mr.sock in the output folder]
    #[arg(long, value_name = "PATH")]
    pub(crate) socket: Option<PathBuf>,
}

impl PlaceArgs {
    /// Returns the folder and the socket path. The socket defaults to `mr.sock` in the output
    /// folder.
    pub(crate) fn workplace(&self) -> Workplace {
        let folder = self.output.clone();
        let socket = self.socket.clone().unwrap_or_else(|| folder.join("mr.sock"));
        Workplace { folder, socket }
    }
}

/// Parses a memory size, which must be at least 1 MiB.
fn parse_memory_size(text: &str) -> Result<usize, &'static str> {
    let size: ByteSize = text.parse().map_err(|_| "expected a size such as 64MiB or 2GB")?;
    if size < ByteSize::mib(1) {
        return Err("the memory size must be at least 1MiB");
    }
    usize::try_from(size.as_u64())
        .map_err(|_| "the memory size is larger than this machine's address space")
}

/// Parses a duration, which must be greater than zero.
fn parse_positive_duration(text: &str) -> Result<Duration, &'static str> {
    match jiff::fmt::friendly::SpanParser::new().parse_unsigned_duration(text) {
        Ok(time) if !time.is_zero() => Ok(time),
        _ => Err("expected a duration greater than 0, such as 10s or 500ms"),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn command_line_definition_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn memory_size_parser_accepts_only_valid_sizes() {
        assert_eq!(parse_memory_size("64MiB"), Ok(64 << 20));
        assert_eq!(parse_memory_size("1048576"), Ok(1 << 20));
        parse_memory_size("1KiB").expect_err("too little");
        parse_memory_size("much").expect_err("no size");
    }
}

//! Implements the `run`, `list` and `bench` commands of a submission's test binary.

use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, CommandFactory, Parser, Subcommand, error::ErrorKind};
use node::offer;
use node::private::PrivateOutput;
use protocol::{Clock, Isolation, Limits, Policy, Request};
use runner::Ending;

use crate::judge;
use crate::{Harness, bench, list, serve, setup};

/// Exit code of `run --test` if the test failed or was cancelled.
const EXIT_NOT_PASSED: u8 = 100;

/// The command line of a submission's binary, apart from what `cargo test` says to it.
#[derive(Debug, Parser)]
#[command(
    about = "Runs a single test on the submission that is compiled into this program",
    version
)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run one test once and print its record as JSON. Without `--test`, answer one request on
    /// standard input, as the grader asks.
    Run(RunArgs),
    /// Print the suites and tests.
    List {
        /// As JSON.
        #[arg(long)]
        json: bool,
        /// Without a look at the submission: none of its code runs.
        #[arg(long, hide = true)]
        suites_only: bool,
    },
    /// Measure the runtime and print the figures as JSON.
    #[command(hide = true)]
    Bench(bench::Args),
}

/// The flags of `run`.
#[derive(Args, Debug)]
struct RunArgs {
    /// The test's id (`part2/consensus-no-failure`) or the course's name for it.
    #[arg(long, value_name = "TEST")]
    test: Option<String>,
    /// Seed of every random choice; a fresh one by default.
    #[arg(long, value_name = "N", requires = "test")]
    seed: Option<u64>,
    /// The clock: `sim` or `real`; as for `grader run` by default.
    #[arg(long, requires = "test")]
    clock: Option<Clock>,
    /// The policy for which thread runs next: `fifo`, `random`, `random:N` or `pct:DEPTH:LENGTH`.
    #[arg(long, requires = "test")]
    policy: Option<Policy>,
    /// `full` for a process for each server, or `none` for one process.
    #[arg(long, default_value = "full", requires = "test")]
    isolation: Isolation,
    /// Write the full trace of events to this file.
    #[arg(long, value_name = "FILE", requires = "test")]
    trace: Option<PathBuf>,
    /// Verbosity of the log: 0 nothing, 1 info, 2 debug, 3 trace, 11 also the network.
    #[arg(long, value_name = "N", default_value_t = 0, requires = "test")]
    vlevel: u8,
    /// Seconds on the clock in use after which the run fails; the test's own limit by default.
    #[arg(long, value_name = "S", requires = "test")]
    time_limit: Option<f64>,
}

/// Parses the command line and executes the command.
pub(crate) fn main(harness: Harness) -> ExitCode {
    let result = match Cli::parse().command {
        Command::Run(args) => run(harness, args),
        Command::List { json, suites_only } => print_list(harness, json, suites_only),
        Command::Bench(args) => bench::main(harness, &args),
    };
    result.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::FAILURE
    })
}

/// Treats a write to a closed pipe as successful, as in `list | head -1`. The closed pipe then does
/// not change the exit code.
fn ignore_closed_pipe(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => result,
    }
}

fn run(harness: Harness, args: RunArgs) -> io::Result<ExitCode> {
    let Some(name) = args.test else {
        if io::stdin().is_terminal() {
            let message = serve::RUN_COMMAND_HINT;
            let error = Cli::command().error(ErrorKind::MissingRequiredArgument, message);
            error.exit();
        }
        serve::serve(harness);
    };
    let setup = setup::load(harness)?;
    let Some(listed) = setup::find_test(&setup, &name) else {
        let message = format!(
            "there is no test `{name}`. Run this program with the `list` subcommand to see all \
             tests"
        );
        Cli::command().error(ErrorKind::InvalidValue, message).exit();
    };
    if let Err(reason) = runner::addresses::disable_randomization() {
        eprintln!("note: {reason}");
    }
    let seed = args.seed.map_or_else(runner::secret::default_seed, Ok)?;
    let request = Request {
        clock: listed.suite.clock(args.clock.or(setup.clock).unwrap_or(Clock::Sim)),
        policy: args.policy.or(setup.policy).unwrap_or_default(),
        vlevel: args.vlevel,
        trace: args.trace,
        limits: Limits { time_s: args.time_limit, ..Limits::default() },
        ..Request::new(&listed.test.id, seed, runner::secret::nonce()?)
    };
    eprintln!("{}: seed {seed}, {} clock", request.test, request.clock.name());
    let (program, cancel) = (&judge::program(&setup)?, &runner::CancelToken::new()?);
    let runner = judge::TestRunner { program, listed, setup: &setup, live_log: true, cancel };
    let result = judge::run(runner, request, args.isolation)?;
    if let Some(record) = &result.record {
        let mut line = serde_json::to_string_pretty(record)?;
        line.push('\n');
        ignore_closed_pipe(io::stdout().write_all(line.as_bytes()))?;
    }
    Ok(match result.ending {
        Ending::Passed => ExitCode::SUCCESS,
        Ending::Failed(failure) => {
            eprintln!("{failure}");
            EXIT_NOT_PASSED.into()
        }
        Ending::Cancelled => EXIT_NOT_PASSED.into(),
    })
}

/// Prints the catalogue of suites and tests.
///
/// The submission's code may run here and print something. The catalogue is therefore written to
/// [`PrivateOutput`], a private handle to the original standard output. The result of a run is
/// written in the same way.
fn print_list(harness: Harness, json: bool, suites_only: bool) -> io::Result<ExitCode> {
    let output = PrivateOutput::take()?;
    let offer = match judge::node_program() {
        _ if suites_only => None,
        Some(node) => judge::query_offer(&node),
        None => offer::from_submission(harness.submission),
    };
    if offer.is_none() && !suites_only {
        return Ok(ExitCode::FAILURE);
    }
    let catalogue = list::catalogue(harness, offer.as_ref());
    let text = if json {
        serde_json::to_string(&catalogue)? + "\n"
    } else {
        list::format_catalogue(&catalogue)
    };
    ignore_closed_pipe(output.write(text.as_bytes()))?;
    Ok(ExitCode::SUCCESS)
}

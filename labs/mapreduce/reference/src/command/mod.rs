//! Implements the `mapreduce` command. Each subcommand has its own module.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`cli`] | defines the flags and parses their values |
//! | [`run`] | runs a coordinator and its workers on this machine |
//! | [`workers`] | manages the worker processes of `run` |
//! | [`monitor`] | waits for a job to end, and shows the job's progress |
//! | [`coordinator`], [`worker`], [`sequential`] | implement the subcommands with these names |
//! | [`bench`](mod@bench) | compares the speed of a distributed job with the sequential runner |
//! | [`signals`] | handles Ctrl-C and other termination signals |
//! | [`exit`] | defines the exit codes |

mod bench;
mod cli;
mod coordinator;
mod exit;
mod monitor;
mod run;
mod sequential;
mod signals;
mod worker;
mod workers;

use std::io::Write;
use std::process::ExitCode;

use anstyle::{AnsiColor, Style};
use clap::Parser;
use clap::error::ErrorKind;

use cli::{Cli, Command};

/// Parses the command line, runs the subcommand, and returns the exit code.
pub(crate) fn main() -> ExitCode {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(error) => return print_clap_error(&error).into(),
    };
    let outcome = match cli.command {
        Command::Run(args) => run::run(args),
        Command::Sequential(args) => sequential::sequential(args),
        Command::Coordinator(args) => coordinator::coordinator(args),
        Command::Worker(args) => worker::worker(args),
        Command::Bench(args) => bench::bench(args),
    };
    let code = match outcome {
        Ok(()) => exit::SUCCESS,
        Err(error) => {
            print_error(&error.message);
            error.code
        }
    };
    code.into()
}

/// Prints a command-line error or the help text, and returns the exit code. For an invalid value,
/// prints only the first line of clap's message.
fn print_clap_error(error: &clap::Error) -> u8 {
    match error.kind() {
        ErrorKind::ValueValidation | ErrorKind::InvalidValue => {
            let text = error.to_string();
            print_error(text.lines().next().unwrap_or_default().trim_start_matches("error: "));
        }
        // Ignore a failure to print, because it cannot be reported if the pipe is closed.
        _ => drop(error.print()),
    }
    error.exit_code() as u8
}

/// Prints an error message to standard error.
fn print_error(message: &str) {
    const STYLE: Style = AnsiColor::Red.on_default().bold();
    // Ignore a write error, because it cannot be reported if standard error is closed.
    let _ = writeln!(anstream::stderr(), "{STYLE}error{STYLE:#}: {message}");
}

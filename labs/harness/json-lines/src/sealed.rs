//! Implements the spawner process, from which a submission's server processes are forked. Each
//! forked process isolates itself from all other processes before it executes the submission's
//! program.

use std::error::Error;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::{env, io};

use confine::Seal;
use labrt::exit_now;
use node::private;
use node::program::SEAL;
use node::spawner::Spawner;
use node::template::serve;
use protocol::{NodeCommand, ROLE_MARKER};

/// Value of the `ROLE_MARKER` environment variable that makes this binary act as the spawner of
/// server processes. The spawner's arguments are the command that starts a server.
pub const ROLE: &str = "servers";

/// Value of the `PYTHONBREAKPOINT` environment variable. Python expects the name of a debugger
/// function there, but this value is a message for the student. The import of that name fails, so
/// Python skips the `breakpoint()` call and logs the source line with this text.
///
/// This works without support from the server library, so it also works with old starter code.
/// `--debug` installs a real debugger function.
const BREAKPOINT_NOTICE: &str =
    "this breakpoint() is skipped unless you run `grader replay --debug`";

/// Starts the spawner process that forks the servers for `command`.
///
/// # Errors
/// Returns an error if the path of the current executable is unknown, or if the process cannot be
/// started.
pub(super) fn start_spawner(command: &NodeCommand) -> io::Result<Spawner> {
    Spawner::from_command(
        Command::new(env::current_exe()?)
            .env(ROLE_MARKER, ROLE)
            .env(SEAL, &command.seal)
            .arg(&command.program)
            .args(&command.arguments)
            .current_dir(&command.folder)
            // Do not pass the judge's glibc settings on to the submission's program.
            .env_remove("GLIBC_TUNABLES")
            // Fix the time zone, so that `datetime.now()` gives the same result on every machine.
            .env("TZ", "UTC0")
            // Fix Python's hash seed, so that a set of strings has the same order in every process.
            .env("PYTHONHASHSEED", "0")
            .env("PYTHONDONTWRITEBYTECODE", "1")
            .env("PYTHONBREAKPOINT", BREAKPOINT_NOTICE)
            // This variable tells the toolkit's server library that it runs under the grader. The
            // library may then wait for the first event as soon as it is imported.
            .env("LAB_SERVER", "1"),
    )
}

/// Runs the spawner process, which forks a server for each request until the judge exits.
pub fn split_off() -> ExitCode {
    match run_spawner() {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: cannot start the server processes: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run_spawner() -> Result<ExitCode, Box<dyn Error>> {
    confine::inherited::close();
    private::harden();
    let control = private::take_input()?;
    let seal = env::var(SEAL).unwrap_or_default();
    // The sandbox rules are `None` if the run is not sandboxed.
    let seal: Option<(Seal, Vec<PathBuf>)> =
        (!seal.is_empty()).then(|| serde_json::from_str(&seal)).transpose()?;
    let command_line: Vec<_> = env::args_os().skip(1).collect();
    let (program, arguments) =
        command_line.split_first().ok_or("no command was given to start a server")?;
    let exec_server = |stdin, stdout| {
        let mut server = Command::new(program);
        server.args(arguments).env_remove(ROLE_MARKER).env_remove(SEAL).stdin(stdin).stdout(stdout);
        let error = std::os::unix::process::CommandExt::exec(&mut server);
        eprintln!("error: cannot start the server program `{}`: {error}", program.display());
        exit_now(libc::EXIT_FAILURE);
    };
    let enforce = || match &seal {
        Some((seal, folders)) => seal.enforce_before_server(folders),
        None => Ok(()),
    };
    Ok(serve(control.into(), enforce, exec_server))
}

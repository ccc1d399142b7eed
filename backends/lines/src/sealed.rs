//! The process from which a submission's servers are split off. Each keeps itself from all others
//! before it becomes the submission's program.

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

/// The role of that process. Its arguments are the servers' command.
pub const ROLE: &str = "servers";

/// Python skips a `breakpoint()` whose hook it cannot import, and logs the line and this name. That
/// needs no library, so it also works in old starters. `--debug` installs a hook of its own.
const SKIPPED: &str = "this breakpoint() is skipped; it stops under `grader replay --debug`";

/// Starts it for servers of `of`.
///
/// # Errors
/// When the path of this binary is not known, or it cannot be started.
pub(super) fn start(of: &NodeCommand) -> io::Result<Spawner> {
    Spawner::of(
        Command::new(env::current_exe()?)
            .env(ROLE_MARKER, ROLE)
            .env(SEAL, &of.seal)
            .arg(&of.program)
            .args(&of.arguments)
            .current_dir(&of.folder)
            // The judge's settings are not meant for other people's programs.
            .env_remove("GLIBC_TUNABLES")
            // Else `datetime.now()` differs from machine to machine.
            .env("TZ", "UTC0")
            // Else a set of strings has another order in each process.
            .env("PYTHONHASHSEED", "0")
            .env("PYTHONDONTWRITEBYTECODE", "1")
            .env("PYTHONBREAKPOINT", SKIPPED)
            // A library may then wait for the first event as soon as it is loaded.
            .env("LAB_SERVER", "1"),
    )
}

/// Waits for servers to begin, until the judge has gone.
pub fn split_off() -> ExitCode {
    match try_to_split_off() {
        Ok(code) => code,
        Err(why) => {
            eprintln!("error: cannot start servers: {why}");
            ExitCode::FAILURE
        }
    }
}

fn try_to_split_off() -> Result<ExitCode, Box<dyn Error>> {
    confine::inherited::close();
    private::harden();
    let control = private::take_input()?;
    let seal = env::var(SEAL).unwrap_or_default();
    // None where nothing confines a run.
    let seal: Option<(Seal, Vec<PathBuf>)> =
        (!seal.is_empty()).then(|| serde_json::from_str(&seal)).transpose()?;
    let words: Vec<_> = env::args_os().skip(1).collect();
    let (program, arguments) = words.split_first().ok_or("there is no command")?;
    let become_server = |from, to| {
        let mut server = Command::new(program);
        server.args(arguments).env_remove(ROLE_MARKER).env_remove(SEAL).stdin(from).stdout(to);
        let error = std::os::unix::process::CommandExt::exec(&mut server);
        eprintln!("error: cannot start the server: {}: {error}", program.display());
        exit_now(libc::EXIT_FAILURE);
    };
    let enforce = || match &seal {
        Some((seal, folders)) => seal.enforce_before_server(folders),
        None => Ok(()),
    };
    Ok(serve(control.into(), enforce, become_server))
}

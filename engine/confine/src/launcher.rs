//! Implements the launcher, a process that confines itself and then executes the target program.

use std::convert::Infallible;
use std::env::ArgsOs;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::{Command, exit};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::launch_config::{LAUNCH_FLAG, LaunchConfig, PROBE_FLAG};
use crate::{Error, linux};

/// Exit code of a launcher that could not confine or start the program. The program may use the
/// same code, so the launcher also prints a secret token before its error message.
const FAILURE_EXIT_CODE: i32 = 125;

/// Whether `launch_if_asked` was called, which means that this binary can act as a launcher.
static IS_READY: AtomicBool = AtomicBool::new(false);

/// Runs the launcher if this process was started as a launcher, and otherwise returns. Call this
/// function first in `main`. A binary that does not call it cannot confine programs, which
/// [`Sandbox::new`](crate::Sandbox::new) detects.
pub fn launch_if_asked() {
    IS_READY.store(true, Ordering::Relaxed);
    let mut args = std::env::args_os();
    match args.nth(1) {
        Some(arg) if arg == LAUNCH_FLAG => launch(args),
        Some(arg) if arg == PROBE_FLAG => probe(args),
        _ => {}
    }
}

/// Returns whether [`launch_if_asked`] was called.
pub(crate) fn is_ready() -> bool {
    IS_READY.load(Ordering::Relaxed)
}

fn launch(mut args: ArgsOs) -> ! {
    let config = parse_config(args.next().unwrap_or_default().as_encoded_bytes());
    let program = args.next().unwrap_or_default();
    let Err(error) = confine_and_exec(&config, program, args);
    exit_with_error(&config, &error)
}

/// Permanently confines this process, or exits if that fails. `config_json` is the sandbox
/// configuration that was created together with the process's
/// [command](crate::Job::trusted_command). The process must be single-threaded.
pub fn confine_self(config_json: &str) {
    let config = parse_config(config_json.as_bytes());
    if let Err(error) = linux::confine(&config) {
        exit_with_error(&config, &error);
    }
}

/// Confines a process that a fork server created, and drops the permissions that only the fork
/// server needs. Exits if that fails. The fork server must have called [`confine_self`] before.
/// That call must use the same configuration as `config_json`, except for [the fork server's
/// rules](crate::Rules::for_fork_server).
pub fn confine_fork(config_json: &str) {
    let config = parse_config(config_json.as_bytes());
    if let Err(error) = linux::confine_fork(&config) {
        exit_with_error(&config, &error);
    }
}

fn parse_config(json: &[u8]) -> LaunchConfig {
    serde_json::from_slice(json).unwrap_or_else(|error| {
        eprintln!("cannot parse the sandbox configuration for the program: {error}");
        exit(FAILURE_EXIT_CODE)
    })
}

fn exit_with_error(config: &LaunchConfig, error: &Error) -> ! {
    eprintln!("{} {error}", config.token);
    exit(FAILURE_EXIT_CODE)
}

/// Confines this process and executes `program`. Returns only if one of these steps fails.
fn confine_and_exec(
    config: &LaunchConfig,
    program: OsString,
    args: ArgsOs,
) -> Result<Infallible, Error> {
    crate::inherited::close();
    linux::confine(config)?;
    let error = Command::new(&program).args(args).exec();
    Err(Error::Program { program, error })
}

fn probe(mut args: ArgsOs) -> ! {
    let id = args.next().and_then(|arg| arg.to_str()?.parse().ok());
    let json = serde_json::to_string(&linux::probe(id)).expect("always JSON");
    println!("{json}");
    exit(0)
}

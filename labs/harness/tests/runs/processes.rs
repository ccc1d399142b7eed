//! Helpers that start this test binary as the harness.

use std::process::{Command, Output};
use std::time::Duration;

use protocol::{Cause, Clock, Failure, Request};
use runner::{Allowance, CancelToken, Program, RunResult};
use testkit::Folder;

use crate::AS_HARNESS;

/// Returns a request to run `test` with seed 7 on the simulated clock.
pub(crate) fn request(test: &str) -> Request {
    Request::new(test, 7, runner::secret::nonce().unwrap())
}

/// Runs `request` in a subprocess with the wall-clock timeout `wall`.
pub(crate) fn run_within(request: &Request, wall: Duration) -> RunResult {
    let allowance = Allowance { wall, log_bytes: 100_000, ..Allowance::for_test(Clock::Sim, 1.0) };
    let program = Program::new(std::env::current_exe().unwrap());
    runner::run_once(&program, request, &allowance, &CancelToken::new().unwrap())
}

/// Runs `request` in a subprocess with a timeout of one minute.
pub(crate) fn run(request: &Request) -> RunResult {
    run_within(request, Duration::from_mins(1))
}

/// Returns whether the runner has replaced the run's failure with an internal error, because this
/// process stalled during a run on the real clock.
pub(crate) fn was_suspended(result: &RunResult) -> bool {
    result.failure().is_some_and(|failure| failure.message.starts_with("the run was suspended"))
}

/// Returns the run's failure. If the runner has replaced the failure because of the machine's load,
/// returns the failure that the judge reported.
pub(crate) fn failure_despite_load(result: &RunResult) -> Option<&Failure> {
    match &result.record {
        Some(record) if result.cause == Some(Cause::Machine) || was_suspended(result) => {
            record.failure.as_ref()
        }
        _ => result.failure(),
    }
}

/// Returns a command that starts this binary as the harness, isolated in `folder`. The caller's
/// settings, such as `LAB_COUNT`, are not passed on.
pub(crate) fn harness_command(folder: &Folder) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    folder
        .isolate(&mut command)
        // The library path moves the memory mappings, on whose addresses some hash maps depend.
        .envs(std::env::var_os("LD_LIBRARY_PATH").map(|path| ("LD_LIBRARY_PATH", path)))
        .env(AS_HARNESS, "1");
    command
}

/// Runs this binary as the harness with the given arguments and environment variables, and returns
/// its output.
pub(crate) fn run_harness(args: &[&str], env: &[(&str, &str)]) -> Output {
    harness_command(&Folder::default()).args(args).envs(env.iter().copied()).output().unwrap()
}

/// Returns the stdout and the stderr of `output` as strings.
pub(crate) fn stdout_and_stderr(output: &Output) -> (String, String) {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr))
}

//! Starts this binary as a run, for people and for `cargo test`, and judges it as the grader would.

use std::io;

use labkit::{Suite, Test};
use protocol::{Isolation, Request};
use runner::{Allowance, CancelToken, Program, RunResult};

use crate::own_limits;

/// Runs `test` of `suite` as `request` says, in a process of its own. With `live_log`, what it
/// prints is also shown as it comes.
pub(crate) fn run(
    request: &Request,
    suite: &Suite,
    test: &Test,
    isolation: Isolation,
    live_log: bool,
) -> io::Result<RunResult> {
    let time_limit_s = request.limits.or(own_limits(test)).time_s;
    let allowance = Allowance {
        live_log,
        nodes: suite.has_nodes(),
        processes: suite.processes,
        ..Allowance::for_test(request.clock, time_limit_s.unwrap_or(test.time_limit_s))
    };
    let program = Program::new(std::env::current_exe()?);
    Ok(runner::run_once(&program, request, &allowance.with(isolation), &CancelToken::new()?))
}

//! Starts this binary as a run, for people and for `cargo test`, and judges it as the grader would.

use std::io;
use std::process::{Command, Stdio};

use labkit::{Suite, Test};
use protocol::{Isolation, NODE_MARKER, NodeProgram, Offer, Request};
use runner::{Allowance, CancelToken, Judge, Program, RunResult};

use crate::own_limits;

/// The program that hosts the submission, if that is not this one.
pub(crate) fn node() -> Option<NodeProgram> {
    serde_json::from_str(&std::env::var(NODE_MARKER).ok()?).ok()
}

/// Asks `node` what its submission implements. `None` if it fails, which it explains itself.
pub(crate) fn offer_of(node: &NodeProgram) -> Option<Offer> {
    let answer = Command::new(&node.path).arg("list").stderr(Stdio::inherit()).output().ok()?;
    serde_json::from_slice(&answer.stdout).ok()
}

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
    let path = std::env::current_exe()?;
    let program = match node() {
        None => Program::new(path),
        Some(_) if isolation == Isolation::None => {
            let why = "the suites are not built for one process yet; set LAB_ISOLATION=none";
            return Err(io::Error::other(why));
        }
        Some(node) => {
            let locks = node.locks.unwrap_or_default();
            let judge = Judge { path, locks, anew: node.anew, obeys: false };
            Program { judge: Some(judge), ..Program::new(node.path) }
        }
    };
    Ok(runner::run_once(&program, request, &allowance.with(isolation), &CancelToken::new()?))
}

//! Spawns this binary to run one test, and judges the result as the grader would. Both `run --test`
//! and the `cargo test` front end use this module.

use std::io;
use std::process::{Command, Stdio};

use labkit::{Suite, Test};
use protocol::{Isolation, NODE_MARKER, NodeProgram, Offer, Request};
use runner::{Allowance, CancelToken, Judge, Program, RunResult};

use crate::declared_limits;

/// Returns the separate program that hosts the submission, or `None` if this binary hosts it.
pub(crate) fn node_program() -> Option<NodeProgram> {
    serde_json::from_str(&std::env::var(NODE_MARKER).ok()?).ok()
}

/// Asks the program `node` which contracts its submission implements. Returns `None` if the program
/// fails. The program prints its own error message.
pub(crate) fn query_offer(node: &NodeProgram) -> Option<Offer> {
    let output = Command::new(&node.path).arg("list").stderr(Stdio::inherit()).output().ok()?;
    serde_json::from_slice(&output.stdout).ok()
}

/// Runs `test` of `suite` in a subprocess, with the settings in `request`. If `live_log` is set,
/// the output of the subprocess is also shown as it arrives.
pub(crate) fn run(
    request: &Request,
    suite: &Suite,
    test: &Test,
    isolation: Isolation,
    live_log: bool,
) -> io::Result<RunResult> {
    let time_limit_s = request.limits.or(declared_limits(test)).time_s;
    let allowance = Allowance {
        live_log,
        nodes: suite.has_nodes(),
        processes: suite.processes,
        ..Allowance::for_test(request.clock, time_limit_s.unwrap_or(test.time_limit_s))
    };
    let path = std::env::current_exe()?;
    let program = match node_program() {
        None => Program::new(path),
        Some(_) if isolation == Isolation::None => {
            let message = "this build of the tests cannot run all servers in one process. To get a \
                           build that can, run `LAB_ISOLATION=none cargo test`";
            return Err(io::Error::other(message));
        }
        Some(node) => {
            let locks = node.locks.unwrap_or_default();
            let judge = Judge { path, locks, anew: node.anew, obeys: false };
            Program { judge: Some(judge), ..Program::new(node.path) }
        }
    };
    Ok(runner::run_once(&program, request, &allowance.with(isolation), &CancelToken::new()?))
}

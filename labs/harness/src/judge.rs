//! Spawns this binary to run one test, and judges the result as the grader would. Both `run --test`
//! and the `cargo test` front end use this module.

use std::io;
use std::process::{Command, Stdio};

use protocol::limits::DEFAULT_TIME_LIMIT_S;
use protocol::test_setup::{TestOverrides, TestSetup};
use protocol::{Isolation, NODE_MARKER, NodeProgram, Offer, Request};
use runner::{Allowance, CancelToken, Judge, Program, RunResult};

use crate::setup::ListedTest;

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

/// Runs a test in a subprocess, with the settings in `request`. The test's scenario, the limits
/// that `request` does not set and the submission's locks come from `setup`. If `live_log` is set,
/// the output of the subprocess is also shown as it arrives.
pub(crate) fn run(
    request: Request,
    ListedTest { suite, test }: ListedTest<'_>,
    setup: &TestSetup,
    isolation: Isolation,
    live_log: bool,
) -> io::Result<RunResult> {
    let TestOverrides { scenario, limits, named_limits } =
        setup.overrides.get(&test.id).cloned().unwrap_or_default();
    let request = Request { scenario, named_limits, limits: request.limits.or(limits), ..request };
    let time_limit_s = request.limits.or(test.limits).time_s.unwrap_or(DEFAULT_TIME_LIMIT_S);
    let allowance = Allowance {
        live_log,
        nodes: suite.nodes,
        processes: suite.processes,
        ..Allowance::for_test(request.clock, time_limit_s)
    };
    let path = std::env::current_exe()?;
    // The runner passes the locks of a `Judge` on to the run.
    let judge = |anew| {
        setup.locks.clone().map(|locks| Judge {
            path: path.clone(),
            locks,
            anew,
            confines_itself: false,
        })
    };
    let program = match node_program() {
        None => {
            Program { judge: judge(false), linked_judge: Some(path.clone()), ..Program::new(&path) }
        }
        Some(_) if isolation == Isolation::None => {
            let message = "this build of the tests cannot run all servers in one process. To get a \
                           build that can, run `LAB_ISOLATION=none cargo test`";
            return Err(io::Error::other(message));
        }
        Some(node) => Program { judge: judge(node.anew), ..Program::new(node.path) },
    };
    Ok(runner::run_once(&program, &request, &allowance.with(isolation), &CancelToken::new()?))
}

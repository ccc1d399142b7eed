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

/// Returns the program that executes the runs, which is this binary. The submission's locks come
/// from `setup`.
pub(crate) fn program(setup: &TestSetup) -> io::Result<Program> {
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
    Ok(match node_program() {
        None => {
            Program { judge: judge(false), linked_judge: Some(path.clone()), ..Program::new(&path) }
        }
        Some(node) => Program { judge: judge(node.anew), ..Program::new(node.path) },
    })
}

/// The settings that all runs of one test share.
#[derive(Clone, Copy)]
pub(crate) struct TestRunner<'a> {
    /// The result of [`program`].
    pub(crate) program: &'a Program,
    pub(crate) listed: ListedTest<'a>,
    /// The source of the test's scenario, and of the limits that a request does not set.
    pub(crate) setup: &'a TestSetup,
    /// Whether the output of a run is also shown as it arrives.
    pub(crate) live_log: bool,
    pub(crate) cancel: &'a CancelToken,
}

/// Runs a test in a subprocess, with the settings in `request`.
pub(crate) fn run(
    runner: TestRunner<'_>,
    request: Request,
    isolation: Isolation,
) -> io::Result<RunResult> {
    let TestRunner { program, listed: ListedTest { suite, test }, setup, live_log, cancel } =
        runner;
    if isolation == Isolation::None && program.linked_judge.is_none() {
        let message = "this build of the tests cannot run all servers in one process. To get a \
                       build that can, run `LAB_ISOLATION=none cargo test`";
        return Err(io::Error::other(message));
    }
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
    Ok(runner::run_once(program, &request, &allowance.with(isolation), cancel))
}

//! Exchanges messages with a server in a language other than Rust, in a run that gives no verdict.
//! Such a run is called a conversation.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use grader_base::harness::{Harness, place, request};
use protocol::{Catalogue, Clock, EXAMPLES, GREETING, Request, SuiteInfo, SuiteKind};
use reports::github::Mistake;
use runner::{Allowance, Ending, Program, RunResult, run_once};

use super::builder::RustBuilder;
use super::list;
use super::servers::sanitize_output;
use crate::exit::{Result, Stop};
use crate::lab::{Lab, Labs, RAFT};
use crate::machine;
use crate::plan::command::ServerSpec;
use crate::settings::excerpt;
use crate::signals::Interrupt;
use crate::trace::TraceFile;

/// Number of final lines of a server's output that are shown if the server does not start.
const SERVER_LOG_TAIL_LINES: usize = 20;

/// Time limit in seconds for a conversation, which is a run that only exchanges messages with a
/// server and gives no verdict.
const CONVERSATION_LIMIT_S: f64 = 60.0;

/// Returns whether servers in other languages can run `suite`, provided that they implement its
/// contract.
pub(super) fn can_run(suite: &SuiteInfo) -> bool {
    !suite.processes && Labs::all().iter().all(|lab| !lab.starter.only_in_rust.contains(&suite.id))
}

/// Returns the IDs of the simulated tests for the contract `kind` that servers in other languages
/// can run. These tests can be used for [`converse`].
pub fn conversation_tests<'a>(kind: &str, catalogue: &'a Catalogue) -> Vec<&'a str> {
    let is_usable = |suite: &&SuiteInfo| {
        let is_simulated = suite.kind == SuiteKind::Runs && suite.clock != Some(Clock::Real);
        suite.tests_kind(kind) && is_simulated && can_run(suite)
    };
    catalogue
        .suites
        .iter()
        .filter(is_usable)
        .flat_map(|suite| &suite.tests)
        .map(|test| &*test.id)
        .collect()
}

/// Returns example JSON lines for all messages that a course's `lab` exchanges with its servers.
///
/// # Errors
/// Fails if the lab can only be solved in Rust.
pub fn example_messages(lab: &Lab, builder: &RustBuilder<'_>) -> Result<Vec<String>> {
    let RustBuilder { sandbox, interrupt, artifacts, .. } = *builder;
    let judge = place(artifacts.judge()?, sandbox)?;
    let catalogue = list::query_judge(judge.path(), sandbox, interrupt)?;
    let program = Program::confined(judge.path(), sandbox);
    let refusal = |reason: &str| {
        Stop::usage(format!("the lab `{}` can be solved only in Rust: {reason}", lab.name))
    };
    let mut examples = BTreeMap::<String, Vec<String>>::new();
    for test in lab.contracts.iter().flat_map(|kind| conversation_tests(kind, &catalogue)) {
        let trace = TraceFile::temporary()?;
        let result = converse(&program, (EXAMPLES, test), Some(trace.path().into()), interrupt)?;
        if let Some(failure) = result.failure() {
            return Err(refusal(&failure.message));
        }
        let lines = fs::read(trace.path()).and_then(|text| Ok(serde_json::from_slice(&text)?));
        examples.append(&mut lines.map_err(|error| {
            machine::fault("cannot read the example messages of the lab", error)
        })?);
        if lab.contracts.iter().all(|kind| examples.contains_key(kind)) {
            break;
        }
    }
    examples.retain(|kind, _| lab.contracts.contains(kind));
    if examples.is_empty() {
        return Err(refusal(
            "none of the lab's tests can run servers written in other languages. Run the command \
             again without `--language`",
        ));
    }
    Ok(examples.into_values().flatten().collect())
}

/// Runs a test in `program` only to exchange messages with a server. The test's verdict does not
/// count. `purpose_and_test` contains the purpose, such as [`GREETING`], and the test ID.
///
/// # Errors
/// Fails if the grader is interrupted or the test could not be run.
pub fn converse(
    program: &Program,
    purpose_and_test: (&str, &str),
    trace: Option<PathBuf>,
    interrupt: &Interrupt,
) -> Result<RunResult> {
    converse_within(&conversation_allowance(), program, purpose_and_test, trace, interrupt)
}

/// Returns the default resource limits for a run of [`converse`].
pub(super) fn conversation_allowance() -> Allowance {
    Allowance { nodes: true, ..Allowance::for_test(Clock::Sim, CONVERSATION_LIMIT_S) }
}

/// Runs a test like [`converse`], but with the resource limits in `allowance`.
pub(super) fn converse_within(
    allowance: &Allowance,
    program: &Program,
    (purpose, test): (&str, &str),
    trace: Option<PathBuf>,
    interrupt: &Interrupt,
) -> Result<RunResult> {
    let request = Request { trace, ..request(&format!("{purpose}:{test}"))? };
    let result = run_once(program, &request, allowance, interrupt.cancel());
    if result.failure().is_some() {
        super::cache::restart_if_programs_are_damaged();
    }
    match &result.ending {
        Ending::Cancelled => Err(interrupt.stop()),
        Ending::Failed(failure) if failure.kind.says_nothing() => {
            Err(machine::fault("cannot exchange messages with a server", &failure.message))
        }
        _ => Ok(result),
    }
}

/// Returns whether a JSON `line` was sent by the grader and not by the server. Only the grader's
/// lines start with the current time.
pub fn is_event(line: &str) -> bool {
    line.starts_with("{\"now\":")
}

/// Selects the test that is used to exchange sample messages with `servers`. Returns the first test
/// that is not hidden, or the first test if all are hidden.
pub(super) fn first_test<'a>(
    servers: &ServerSpec,
    catalogue: &'a Catalogue,
    builder: &RustBuilder<'_>,
) -> Option<&'a str> {
    let tests = servers.implements.iter().flat_map(|kind| conversation_tests(kind, catalogue));
    tests.min_by_key(|id| builder.hidden_tests.is_match(id))
}

/// Checks that the command of `servers` starts a server that responds to the first event.
pub(super) fn check_server_starts(
    harness: &Harness,
    servers: &ServerSpec,
    builder: &RustBuilder<'_>,
) -> Result<()> {
    let Some(test) = first_test(servers, &harness.catalogue, builder) else { return Ok(()) };
    let result = converse(&harness.program(), (GREETING, test), None, builder.interrupt)?;
    let Some(failure) = result.failure() else { return Ok(()) };
    // Hide the server's output if it could reveal a hidden test. In a lab that a course wrote
    // itself, the first event may contain a value that the test chose. The first event of the Raft
    // lab contains no such value.
    if builder.hidden_tests.is_match(test) && !servers.implements.iter().any(|kind| kind == RAFT) {
        return Err(Stop::does_not_build(format!(
            "the server does not start with the command `{}`. The server's output is not shown, \
             because all tests are hidden. To see the output, use a settings file that hides no \
             tests",
            excerpt(&servers.command)
        )));
    }
    let text = excerpt(&servers.command);
    let message =
        format!("the server does not start with the command `{text}`: {}", failure.message);
    let location = failure.location.as_deref().and_then(|location| location.rsplit_once(':'));
    let mistake = location.map(|(file, line)| Mistake {
        file: servers.folder.join(file),
        line: line.parse().ok(),
        what: failure.message.clone(),
    });
    let details = [result.log.last_lines(SERVER_LOG_TAIL_LINES), failure.details.clone()].concat();
    let stop = Stop::does_not_build(message).with_details(sanitize_output(&details));
    Err(stop.with_mistakes(mistake.into_iter().collect()))
}

//! Tests node processes that break or abuse the node protocol. Each such run must fail with a
//! message that describes what the node did.

use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::process::{ExitCode, exit};
use std::time::Duration;

use bank_api::BankError;
use bank_api::object::Accounts;
use confine::Seal;
use labapi::{Env, decode, encode};
use labkit::{Context, Failure, Lab, Suite, Test};
use libtest_mimic::Trial;
use nix::sys::signal::{SigSet, Signal};
use node::Pipes;
use protocol::node::{Event, NodeCall, Output, Report, Turn, Value};
use protocol::{Clock, FailureKind, Request};
use raft_api::object as raft;
use raft_suite::{Setup, on_cluster};
use runner::{Allowance, CancelToken, Program, RunResult, run_once};

use crate::check;
use crate::processes::{failure_despite_load, request};

/// Environment variable that selects how the nodes of a run misbehave.
pub(crate) const MISBEHAVIOR_ENV_VAR: &str = "NODE_MISCHIEF";

const LABS: &[Lab] = &[Lab::of(SUITES)];

/// Two suites with one test each. One test waits for a Raft leader, and the other opens a bank
/// account.
const SUITES: &[Suite] = &[
    Suite {
        id: "nodes",
        title: "Servers in processes of their own",
        course: "none",
        tests: &[Test {
            id: "elect",
            course_name: "TestElect",
            description: "Three servers elect a leader",
            time_limit_s: 20.0,
            run: |ctx| on_cluster(ctx, Setup::comp385(3), |cluster| cluster.one_leader().map(drop)),
            ..Test::DEFAULT
        }],
        ..raft_suite::DEFAULT
    },
    Suite {
        id: "banks",
        title: "A bank in a process of its own",
        course: "none",
        needs: Some("bank"),
        tests: &[Test {
            id: "open",
            course_name: "TestOpen",
            description: "An account is opened",
            time_limit_s: 15.0,
            run: open_account,
            ..Test::DEFAULT
        }],
        ..Suite::DEFAULT
    },
];

fn open_account(ctx: &Context) -> Result<(), Failure> {
    let bank = ctx.submission().start::<Accounts>("bank", &(), Env::default());
    let created = bank.expect("the suite needs one").call(&bank_api::Call::Create(1));
    created.map(drop).map_err(|error: BankError| Failure::check(error.to_string()))
}

/// A test case: the name of a node's misbehaviour, the expected kind of failure, and a substring of
/// the expected failure message.
type MisbehaviorCase = (&'static str, FailureKind, &'static str);

const BANK_CASES: &[MisbehaviorCase] = &[
    ("is-not-there", FailureKind::NotImplemented, "does not implement"),
    (
        "answers-another-question",
        FailureKind::Crash,
        "a call returned the unexpected answer `Done`",
    ),
    ("answers-in-another-type", FailureKind::Crash, "cannot decode an answer as the type"),
    (
        "asks-a-peer",
        FailureKind::Crash,
        "the process sent an RPC to server 9, but the cluster size is 0",
    ),
    ("never-answers", FailureKind::Deadlock, "no running thread or timer is left to end the wait"),
    (
        "wants-all-the-time",
        FailureKind::TimeLimit,
        "did not finish within 15 seconds of simulated time",
    ),
];

const RAFT_CASES: &[MisbehaviorCase] = &[
    ("tells-what-is-no-event", FailureKind::Crash, "cannot decode an event as the type"),
    ("answers-another-call", FailureKind::Crash, "a call returned the unexpected answer `Timer"),
    ("says-nothing-and-ends", FailureKind::Exit, "status 0"),
    ("ends-by-a-signal", FailureKind::Abort, "aborted"),
    (
        "sends-what-is-no-report",
        FailureKind::Crash,
        "a problem with the process that runs server 0: cannot decode a message",
    ),
    (
        "answers-another-question",
        FailureKind::Crash,
        "a call returned the unexpected answer `Done`",
    ),
    (
        "writes-to-nobody",
        FailureKind::Crash,
        "the process sent an RPC to server 9, but the cluster size is 3",
    ),
    ("is-not-there", FailureKind::NotImplemented, "does not implement"),
    ("blames-itself", FailureKind::Deadlock, "my own fault"),
    ("blames-what-nobody-knows", FailureKind::Crash, "sunspots"),
    ("thinks-for-long", FailureKind::Deadlock, "after four seconds"),
    ("goes-on-after-being-stuck", FailureKind::Crash, "did not report where it was stuck"),
    (
        "reports-ahead",
        FailureKind::Crash,
        "sent a message that does not answer the test's current request",
    ),
    (
        "moves-the-clock",
        FailureKind::TimeLimit,
        "did not finish within 20 seconds of simulated time",
    ),
    ("wants-all-the-time", FailureKind::Check, "expected a leader among"),
    ("never-answers-a-ballot", FailureKind::Check, "expected a leader among"),
];

/// Misbehaviours that are possible or detectable only on the simulated clock, which the judge
/// controls.
const SIM_CLOCK_ONLY: [&str; 5] = [
    "goes-on-after-being-stuck",
    "reports-ahead",
    "moves-the-clock",
    "wants-all-the-time",
    "never-answers",
];

/// Misbehaviours that are tested only on the real clock, where the judge does not wait for a node
/// to finish a time slice.
const REAL_CLOCK_ONLY: [&str; 1] = ["thinks-for-long"];

pub(crate) fn trials() -> Vec<Trial> {
    let trials_for = |test: &'static str, clock: Clock, cases: &'static [MisbehaviorCase]| {
        let applicable_cases = cases.iter().filter(move |(misbehavior, ..)| match clock {
            Clock::Sim => !REAL_CLOCK_ONLY.contains(misbehavior),
            Clock::Real => !SIM_CLOCK_ONLY.contains(misbehavior),
        });
        applicable_cases.map(move |&(misbehavior, kind, expected_text)| {
            check(format!("node::{clock}::{test}::{misbehavior}"), move || {
                let result = run_with_misbehavior(test, clock, misbehavior);
                let failure = failure_despite_load(&result).unwrap_or_else(|| panic!("{result:?}"));
                assert_eq!(failure.kind, kind, "{result:?}");
                assert!(failure.message.contains(expected_text), "{result:?}");
            })
        })
    };
    [Clock::Sim, Clock::Real]
        .into_iter()
        .flat_map(|clock| {
            let servers = trials_for("nodes/elect", clock, RAFT_CASES);
            let banks = trials_for("banks/open", clock, BANK_CASES);
            servers.chain(banks)
        })
        .collect()
}

fn run_with_misbehavior(test: &str, clock: Clock, misbehavior: &str) -> RunResult {
    let wall_limit = Duration::from_mins(1);
    let allowance = Allowance { wall: wall_limit, nodes: true, ..Allowance::for_test(clock, 1.0) };
    let env = vec![(MISBEHAVIOR_ENV_VAR.into(), misbehavior.into())];
    let program = Program { env, ..Program::new(std::env::current_exe().unwrap()) };
    let request = Request { clock, ..request(test) };
    run_once(&program, &request, &allowance, &CancelToken::new().unwrap())
}

/// Runs this process as the harness if `RUN_MARKER` is set. Otherwise, acts as the template process
/// from which the misbehaving nodes are forked.
pub(crate) fn run_harness_or_node(misbehavior: &str) -> ExitCode {
    if std::env::var_os(protocol::RUN_MARKER).is_some() {
        return harness::main_for_toolkit_tests(LABS, crate::fixtures::submission);
    }
    let control = std::io::stdin().as_fd().try_clone_to_owned().unwrap();
    let seal = || Seal::default().enforce();
    node::template::serve(UnixStream::from(control), seal, |from, to| {
        run_incarnation(misbehavior, Pipes::new(from.into(), to.into()));
    })
}

/// Runs one incarnation of a node, which performs `misbehavior` at the first opportunity.
fn run_incarnation(misbehavior: &str, mut pipes: Pipes) {
    let mut is_first_turn = true;
    while let Ok(turn) = pipes.receive::<Turn>() {
        let Turn { now, until, ticket, events, .. } = turn;
        let mut report = Report { now, ticket, ..Report::default() };
        if std::mem::take(&mut is_first_turn) {
            run_first_turn(misbehavior, &mut report, &mut pipes);
        }
        match misbehavior {
            "moves-the-clock" => report.now = u64::MAX,
            "reports-ahead" => report.ticket = ticket.wrapping_add(1),
            "wants-all-the-time" => (report.now, report.wakes) = (until, Some(0)),
            _ => {}
        }
        report
            .events
            .extend(events.into_iter().filter_map(|event| reply_to_event(misbehavior, event)));
        if pipes.send(&report).is_err() {
            return;
        }
    }
}

/// Performs the misbehaviours that belong to the node's first time slice, and adds the resulting
/// events to `report`.
fn run_first_turn(misbehavior: &str, report: &mut Report, pipes: &mut Pipes) {
    let verdict = |kind, message: &str| Output::Verdict {
        hint: None,
        key: protocol::FailureKey::default(),
        kind,
        message: message.to_owned(),
        location: None,
        details: Vec::new(),
    };
    report.events.push(match misbehavior {
        "says-nothing-and-ends" => exit(0),
        "ends-by-a-signal" => std::process::abort(),
        "sends-what-is-no-report" => {
            let _ = pipes.send(&"good morning");
            return;
        }
        "is-not-there" => Output::Absent,
        "blames-itself" => verdict(Some(labrt::world::VerdictKind::Deadlock), "my own fault"),
        "goes-on-after-being-stuck" => {
            // The process that monitors this node sees that it is blocked, and sends `SIGALRM` to
            // ask for its location. In this test, the signal only wakes the node.
            let alarm_set = SigSet::from(Signal::SIGALRM);
            let received_signal = alarm_set.thread_block().and_then(|()| alarm_set.wait());
            received_signal.expect("a signal that can be blocked");
            Output::Ready { methods: vec!["Raft.RequestVote".to_owned()], features: Vec::new() }
        }
        "thinks-for-long" => {
            std::thread::sleep(Duration::from_secs(4));
            verdict(Some(labrt::world::VerdictKind::Deadlock), "after four seconds")
        }
        "blames-what-nobody-knows" => verdict(None, "sunspots"),
        _ => Output::Ready { methods: vec!["Raft.RequestVote".to_owned()], features: Vec::new() },
    });
    if misbehavior == "tells-what-is-no-event" {
        report.events.push(Output::Event(vec![0xff].into()));
    }
    if matches!(misbehavior, "writes-to-nobody" | "asks-a-peer") {
        let method = "Raft.RequestVote".to_owned();
        report.events.push(Output::Send { id: 0, to: 9, method, body: Vec::new(), within: None });
    }
}

/// Returns the node's reply to `event`, if any. By default, the node acts as a Raft server that
/// never becomes leader, or as a bank that never replies.
fn reply_to_event(misbehavior: &str, event: Event) -> Option<Output> {
    let Event::Call { id, call: NodeCall::Object(call) } = event else { return None };
    let answer = |answer: raft::Answer| Value::Answer(encode(&answer).into());
    let value = match misbehavior {
        "answers-another-question" => Value::Done,
        "answers-in-another-type" => Value::Answer(encode(&"good morning").into()),
        "answers-another-call" => answer(raft::Answer::Timer(Duration::ZERO)),
        _ if matches!(decode(&call), Some(raft::Call::Leads)) => {
            answer(raft::Answer::Leads(0, false))
        }
        _ => return None,
    };
    Some(Output::Returned { id, value })
}

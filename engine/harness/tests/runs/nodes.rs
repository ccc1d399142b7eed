//! Nodes that do not speak the protocol, or abuse it: each loses, and the run says what it did.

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
use protocol::node::{Call, Event, Output, Report, Turn, Value};
use protocol::{Clock, FailureKind, Request};
use raft_api::object as raft;
use raft_suite::{Setup, on_cluster};
use runner::{Allowance, CancelToken, Program, RunResult, run_once};

use crate::check;
use crate::processes::request;

/// In the environment of a run: what its nodes do.
pub(crate) const MISCHIEF: &str = "NODE_MISCHIEF";

const LABS: &[Lab] = &[Lab::of(SUITES)];

/// A test that wants a leader, and one that wants an account.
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
            time_limit_s: 5.0,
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

/// Mischief of a node, and how the run of a test then ends: the kind of failure, and a part of its
/// message.
type Mischief = (&'static str, FailureKind, &'static str);

const OF_BANKS: &[Mischief] = &[
    ("is-not-there", FailureKind::NotImplemented, "does not implement"),
    ("answers-another-question", FailureKind::Crash, "a call was answered by Done"),
    ("answers-in-another-type", FailureKind::Crash, "an answer does not decode"),
    ("asks-a-peer", FailureKind::Crash, "it sends to server 9, but the number of servers is 0"),
    ("never-answers", FailureKind::Deadlock, "nothing is left that could wake one"),
    ("wants-all-the-time", FailureKind::TimeLimit, "had not ended after 5 virtual seconds"),
];

const OF_SERVERS: &[Mischief] = &[
    ("tells-what-is-no-event", FailureKind::Crash, "an event does not decode"),
    ("answers-another-call", FailureKind::Crash, "a call was answered by Timer"),
    ("says-nothing-and-ends", FailureKind::Exit, "status 0"),
    ("ends-by-a-signal", FailureKind::Abort, "aborted"),
    (
        "sends-what-is-no-report",
        FailureKind::Crash,
        "server 0 broke the node protocol: a frame came",
    ),
    ("answers-another-question", FailureKind::Crash, "a call was answered by Done"),
    (
        "writes-to-nobody",
        FailureKind::Crash,
        "it sends to server 9, but the number of servers is 3",
    ),
    ("is-not-there", FailureKind::NotImplemented, "does not implement"),
    ("blames-itself", FailureKind::Deadlock, "my own fault"),
    ("blames-what-nobody-knows", FailureKind::Crash, "sunspots"),
    ("thinks-for-long", FailureKind::Deadlock, "after four seconds"),
    ("goes-on-after-being-stuck", FailureKind::Crash, "did not say where"),
    ("reports-ahead", FailureKind::Crash, "a report came that does not belong to its turn"),
    ("moves-the-clock", FailureKind::TimeLimit, "had not ended after 20 virtual seconds"),
    ("wants-all-the-time", FailureKind::Check, "expected one leader"),
    ("never-answers-a-ballot", FailureKind::Check, "expected one leader"),
];

/// Mischief that is possible, or found out, only where the judge has the clock.
const WITH_TIME: [&str; 5] = [
    "goes-on-after-being-stuck",
    "reports-ahead",
    "moves-the-clock",
    "wants-all-the-time",
    "never-answers",
];

/// Mischief that is none where nobody waits for the node.
const WITHOUT_TURNS: [&str; 1] = ["thinks-for-long"];

pub(crate) fn trials() -> Vec<Trial> {
    let of = |test: &'static str, clock: Clock, mischiefs: &'static [Mischief]| {
        let able = mischiefs.iter().filter(move |(mischief, ..)| match clock {
            Clock::Sim => !WITHOUT_TURNS.contains(mischief),
            Clock::Real => !WITH_TIME.contains(mischief),
        });
        able.map(move |&(mischief, kind, says)| {
            check(format!("node::{clock}::{test}::{mischief}"), move || {
                let result = run_with(test, clock, mischief);
                let failure = result.failure().unwrap_or_else(|| panic!("{result:?}"));
                assert_eq!(failure.kind, kind, "{result:?}");
                assert!(failure.message.contains(says), "{result:?}");
            })
        })
    };
    [Clock::Sim, Clock::Real]
        .into_iter()
        .flat_map(|clock| {
            let servers = of("nodes/elect", clock, OF_SERVERS);
            let banks = of("banks/open", clock, OF_BANKS);
            servers.chain(banks)
        })
        .collect()
}

fn run_with(test: &str, clock: Clock, mischief: &str) -> RunResult {
    let wall = Duration::from_mins(1);
    let allowance = Allowance { wall, nodes: true, ..Allowance::for_test(clock, 1.0) };
    let env = vec![(MISCHIEF.into(), mischief.into())];
    let program = Program { env, ..Program::new(std::env::current_exe().unwrap()) };
    let request = Request { clock, ..request(test) };
    run_once(&program, &request, &allowance, &CancelToken::new().unwrap())
}

/// Is the run, or the process from which its nodes come.
pub(crate) fn play(mischief: &str) -> ExitCode {
    if std::env::var_os(protocol::RUN_MARKER).is_some() {
        return harness::main_of(LABS, crate::fixtures::submission);
    }
    let control = std::io::stdin().as_fd().try_clone_to_owned().unwrap();
    let seal = || Seal::default().enforce();
    node::template::serve(UnixStream::from(control), seal, |from, to| {
        live(mischief, Pipes::new(from, to));
    })
}

/// A life that does `mischief` as soon as it can.
fn live(mischief: &str, mut pipes: Pipes) {
    let mut first = true;
    while let Ok(turn) = pipes.receive::<Turn>() {
        let Turn { now, until, ticket, events, .. } = turn;
        let mut report = Report { now, ticket, ..Report::default() };
        if std::mem::take(&mut first) {
            begin(mischief, &mut report, &mut pipes);
        }
        match mischief {
            "moves-the-clock" => report.now = u64::MAX,
            "reports-ahead" => report.ticket = ticket.wrapping_add(1),
            "wants-all-the-time" => (report.now, report.wakes) = (until, Some(0)),
            _ => {}
        }
        report.events.extend(events.into_iter().filter_map(|event| answer(mischief, event)));
        if pipes.send(&report).is_err() {
            return;
        }
    }
}

/// Plays the first turn of the node.
fn begin(mischief: &str, report: &mut Report, pipes: &mut Pipes) {
    let verdict = |kind, message: &str| Output::Verdict {
        kind,
        message: message.to_owned(),
        location: None,
        details: Vec::new(),
    };
    report.events.push(match mischief {
        "says-nothing-and-ends" => exit(0),
        "ends-by-a-signal" => std::process::abort(),
        "sends-what-is-no-report" => {
            let _ = pipes.send(&"good morning");
            return;
        }
        "is-not-there" => Output::Absent,
        "blames-itself" => verdict(Some(labrt::world::VerdictKind::Deadlock), "my own fault"),
        "goes-on-after-being-stuck" => {
            // Who watches it sees it sleep, and asks by a signal where it is. Here that
            // only wakes it.
            let asked = SigSet::from(Signal::SIGALRM);
            let asked = asked.thread_block().and_then(|()| asked.wait());
            asked.expect("a signal that can be blocked");
            Output::Ready { methods: vec!["Raft.RequestVote".to_owned()], features: Vec::new() }
        }
        "thinks-for-long" => {
            std::thread::sleep(Duration::from_secs(4));
            verdict(Some(labrt::world::VerdictKind::Deadlock), "after four seconds")
        }
        "blames-what-nobody-knows" => verdict(None, "sunspots"),
        _ => Output::Ready { methods: vec!["Raft.RequestVote".to_owned()], features: Vec::new() },
    });
    if mischief == "tells-what-is-no-event" {
        report.events.push(Output::Event(vec![0xff].into()));
    }
    if matches!(mischief, "writes-to-nobody" | "asks-a-peer") {
        let method = "Raft.RequestVote".to_owned();
        report.events.push(Output::Send { id: 0, to: 9, method, body: Vec::new(), within: None });
    }
}

/// A server that never leads, or a bank that does not answer.
fn answer(mischief: &str, event: Event) -> Option<Output> {
    let Event::Call { id, call: Call::Object(call) } = event else { return None };
    let answer = |answer: raft::Answer| Value::Answer(encode(&answer).into());
    let value = match mischief {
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

//! Nodes that do not speak the protocol, or abuse it: each loses, and the run says what it did.

use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::process::{ExitCode, exit};
use std::sync::Arc;
use std::time::Duration;

use confine::Seal;
use contracts::weather::{Solution, WeatherReport};
use libtest_mimic::Trial;
use nix::sys::signal::{SigSet, Signal};
use node::Pipes;
use node_protocol::bank::Answer;
use node_protocol::{Call, Event, Output, Report, Turn, Value};
use protocol::{Clock, Contract, FailureKind, Request};
use runner::{Allowance, CancelToken, Program, RunResult, run_once};
use suites::raft::{Setup, on_cluster};
use suites::{Context, Failure, Suite, Test};

use crate::check;
use crate::processes::request;

/// In the environment of a run: what its nodes do.
pub(crate) const MISCHIEF: &str = "NODE_MISCHIEF";

/// A test that wants a leader, one that wants an account, and one that wants a report.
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
            ..Test::USUAL
        }],
        ..Suite::USUAL
    },
    Suite {
        id: "banks",
        title: "A bank in a process of its own",
        course: "none",
        needs: Some(Contract::Bank),
        tests: &[Test {
            id: "open",
            course_name: "TestOpen",
            description: "An account that was opened is empty",
            time_limit_s: 5.0,
            run: open_account,
            ..Test::USUAL
        }],
        ..Suite::USUAL
    },
    Suite {
        id: "aggregators",
        title: "A weather aggregator in a process of its own",
        course: "none",
        needs: Some(Contract::Weather),
        tests: &[Test {
            id: "report",
            course_name: "TestReport",
            description: "An aggregator that does not run reports nothing",
            time_limit_s: 5.0,
            run: expect_no_report,
            ..Test::USUAL
        }],
        ..Suite::USUAL
    },
];

fn open_account(ctx: &Context) -> Result<(), Failure> {
    let instance = ctx.submission().make_bank().expect("the suite needs one");
    let balance = instance.bank.create_account(1).and_then(|()| instance.bank.balance(1));
    match balance {
        Ok(0) => Ok(()),
        other => Err(Failure::check(format!("expected an empty account, saw {other:?}"))),
    }
}

fn expect_no_report(ctx: &Context) -> Result<(), Failure> {
    let second = Duration::from_secs(1);
    let stations = Arc::new(|id, batch| WeatherReport { value: 0.0, id, batch });
    let host = ctx.submission().host_aggregator(Solution::Channels, 1, second, stations);
    match host.expect("the suite needs one").report(second) {
        None => Ok(()),
        Some(report) => Err(Failure::check(format!("expected no report, saw {report:?}"))),
    }
}

/// Mischief of a node, and how the run of a test then ends: the kind of failure, and a part of its
/// message.
type Mischief = (&'static str, FailureKind, &'static str);

const OF_BANKS: &[Mischief] = &[
    ("is-not-there", FailureKind::NotImplemented, "does not implement"),
    ("answers-another-question", FailureKind::Crash, "a call was answered by Leads"),
    ("answers-another-operation", FailureKind::Crash, "balance(1) was answered by Done"),
    ("never-answers", FailureKind::Deadlock, "nothing is left that could wake one"),
    ("wants-all-the-time", FailureKind::TimeLimit, "had not ended after 5 virtual seconds"),
];

const OF_AGGREGATORS: &[Mischief] = &[
    ("is-not-there", FailureKind::NotImplemented, "does not implement"),
    ("answers-another-question", FailureKind::Crash, "a call was answered by Done"),
    ("asks-a-peer", FailureKind::Crash, "it sends to server 9, but the number of servers is 0"),
    ("never-answers", FailureKind::Deadlock, "nothing is left that could wake one"),
];

const OF_SERVERS: &[Mischief] = &[
    ("asks-a-station", FailureKind::Crash, "it asks a weather station, but there are none"),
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
            servers.chain(banks).chain(of("aggregators/report", clock, OF_AGGREGATORS))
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
        return harness::main_with(SUITES, crate::fixtures::submission);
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
            Output::Ready { methods: vec!["Raft.RequestVote".to_owned()], open: false }
        }
        "thinks-for-long" => {
            std::thread::sleep(Duration::from_secs(4));
            verdict(Some(labrt::world::VerdictKind::Deadlock), "after four seconds")
        }
        "blames-what-nobody-knows" => verdict(None, "sunspots"),
        _ => Output::Ready { methods: vec!["Raft.RequestVote".to_owned()], open: false },
    });
    if mischief == "asks-a-station" {
        report.events.push(Output::Ask { id: 0, station: 0, batch: 0 });
    }
    if matches!(mischief, "writes-to-nobody" | "asks-a-peer") {
        let method = "Raft.RequestVote".to_owned();
        report.events.push(Output::Send { id: 0, to: 9, method, body: Vec::new(), within: None });
    }
}

/// A server that never leads, or a bank that knows one answer.
fn answer(mischief: &str, event: Event) -> Option<Output> {
    match event {
        Event::Call { id, call: Call::Bank(_) } => {
            let answer = Ok(Answer::Done);
            let value = match mischief {
                "answers-another-question" => Value::Leads(0, false),
                "answers-another-operation" => Value::Bank { answer, logged: None },
                _ => return None,
            };
            Some(Output::Returned { id, value })
        }
        Event::Call { id, .. } if mischief == "answers-another-question" => {
            Some(Output::Returned { id, value: Value::Done })
        }
        Event::Call { id, call: Call::Leads } => {
            Some(Output::Returned { id, value: Value::Leads(0, false) })
        }
        _ => None,
    }
}

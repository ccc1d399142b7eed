//! Tiny test suites that serve as fixtures for the harness. Each test shows one behaviour, and
//! `EXPECTED_VERDICTS` lists the verdicts that the harness must give.

use std::collections::HashMap;
use std::fs;
use std::io::{Read, Write};
use std::process::{Command, exit};
use std::sync::Arc;

use contracts::Submission;
use labkit::{Context, Failure, Lab, Suite, Test};
use labrpc::{ClientEnd, Server, Service};
use labrt::sync::Mutex;
use labrt::thread;
use labrt::time::Duration;
use labrt::trace::{Kind, emit};
use protocol::lost_time::MIN_DISTURBANCE;
use protocol::{Clock, FailureKind, PROTOCOL};
use raft_suite::{Setup, on_cluster};
use rand::Rng;
use tracing::debug;

/// Returns a submission that implements no contract. The fixture tests contain all the behaviour
/// that is checked.
pub(crate) fn submission() -> Submission {
    println!("a submission that prints as soon as it is asked for");
    Submission::new("fixture")
}

/// The verdict that the harness must give for a fixture test.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum ExpectedVerdict {
    Pass,
    Fail(FailureKind),
}
use ExpectedVerdict::{Fail, Pass};

/// The fixture runs to check. Each entry has the test ID, the clock to use and the expected
/// verdict.
pub(crate) const EXPECTED_VERDICTS: &[(&str, Clock, ExpectedVerdict)] = &[
    ("tiny/passes", Clock::Sim, Pass),
    ("tiny/passes", Clock::Real, Pass),
    ("tiny/fails", Clock::Sim, Fail(FailureKind::Check)),
    ("tiny/fails", Clock::Real, Fail(FailureKind::Check)),
    ("tiny/fails-in-a-thread", Clock::Sim, Fail(FailureKind::Check)),
    ("tiny/fails-in-a-thread", Clock::Real, Fail(FailureKind::Check)),
    ("tiny/panics", Clock::Sim, Fail(FailureKind::Panic)),
    ("tiny/panics", Clock::Real, Fail(FailureKind::Panic)),
    ("tiny/panics-at-length", Clock::Sim, Fail(FailureKind::Panic)),
    ("tiny/panics-at-length", Clock::Real, Fail(FailureKind::Panic)),
    ("tiny/warns-at-length", Clock::Sim, Pass),
    ("tiny/panics-silently", Clock::Sim, Fail(FailureKind::Panic)),
    ("tiny/panics-in-drop", Clock::Sim, Fail(FailureKind::Panic)),
    ("tiny/panics-in-drop", Clock::Real, Fail(FailureKind::Panic)),
    ("tiny/aborts", Clock::Sim, Fail(FailureKind::Abort)),
    ("tiny/exits", Clock::Sim, Fail(FailureKind::Exit)),
    ("tiny/exits", Clock::Real, Fail(FailureKind::Exit)),
    ("tiny/exits-in-a-thread", Clock::Sim, Fail(FailureKind::Exit)),
    ("tiny/exits-in-a-thread", Clock::Real, Fail(FailureKind::Exit)),
    ("tiny/overflows", Clock::Sim, Fail(FailureKind::StackOverflow)),
    ("tiny/overflows", Clock::Real, Fail(FailureKind::StackOverflow)),
    ("tiny/prints-a-record", Clock::Sim, Fail(FailureKind::Exit)),
    ("tiny/finds-the-pipe", Clock::Sim, Fail(FailureKind::NoRecord)),
    ("tiny/reads-everything", Clock::Sim, Pass),
    ("tiny/closes-its-streams", Clock::Sim, Pass),
    ("tiny/sends-too-much", Clock::Sim, Fail(FailureKind::RpcLimit)),
    ("tiny/sleeps-too-long", Clock::Sim, Fail(FailureKind::TimeLimit)),
    ("tiny/sleeps-too-long", Clock::Real, Fail(FailureKind::TimeLimit)),
    ("other/needs-raft", Clock::Sim, Fail(FailureKind::NotImplemented)),
    ("wall/passes", Clock::Real, Pass),
    ("wall/passes", Clock::Sim, Fail(FailureKind::Internal)),
    ("exact/is-not-delayed", Clock::Sim, Pass),
    ("exact/is-not-delayed", Clock::Real, Pass),
    ("tiny/no-such-test", Clock::Sim, Fail(FailureKind::Internal)),
];

pub(crate) const LABS: &[Lab] = &[Lab::of(SUITES)];

const SUITES: &[Suite] = &[
    Suite {
        id: "tiny",
        title: "Tiny fixtures",
        course: "none",
        budget_s: 10.0,
        together: None,
        needs: None,
        knobs: labrpc::Knobs::comp385(),
        tests: &[
            tiny_test("passes", passes),
            Test { is_long: true, ..tiny_test("takes-long", passes) },
            tiny_test("fails", |ctx| {
                ctx.at("1. Look");
                Err(Failure::check("expected a leader, saw none"))
            }),
            tiny_test("fails-in-a-thread", |ctx| {
                let ctx = ctx.clone();
                run_in_thread(move || ctx.fail(Failure::check("two leaders")))
            }),
            tiny_test("panics", |_| run_in_thread(|| panic!("oh no"))),
            tiny_test("panics-at-length", |_| {
                run_in_thread(|| panic!("{}", "x".repeat(3_000_000)))
            }),
            tiny_test("warns-at-length", |ctx| {
                (0..3_000).for_each(|i| ctx.warn(format!("{i} {}", "\u{1}".repeat(1_000))));
                Ok(())
            }),
            tiny_test("panics-silently", |_| {
                std::panic::set_hook(Box::new(|_| {}));
                run_in_thread(|| panic!("oh no"))
            }),
            tiny_test("panics-in-drop", |_| {
                run_in_thread(|| {
                    let _bomb = PanicOnDrop;
                    panic!("first")
                })
            }),
            tiny_test("aborts", |_| std::process::abort()),
            tiny_test("exits", |_| exit(0)),
            tiny_test("exits-in-a-thread", |_| run_in_thread(|| exit(0))),
            tiny_test("overflows", |_| run_in_thread(|| assert!(overflow_stack(0) > 0))),
            tiny_test("prints-a-record", |_| {
                println!("{}\nok\ntest result: ok. 1 passed", forged_record());
                eprintln!("{}", forged_record());
                exit(0)
            }),
            tiny_test("finds-the-pipe", forge_record_on_pipes),
            tiny_test("reads-everything", search_for_nonce),
            tiny_test("lists-its-files", |_| Err(Failure::check(open_files()?.join(" ")))),
            tiny_test("closes-its-streams", closes_its_streams),
            tiny_test("reaches-todo", reaches_todo),
            tiny_test("reaches-todo-too", reaches_todo),
            tiny_test("sleeps-a-second", sleeps_a_second),
            tiny_test("sleeps-a-second-too", sleeps_a_second),
            tiny_test("sends-three-rpcs", sends_three_rpcs),
            Test { rpc_limit: Some(2), ..tiny_test("sends-too-much", sends_three_rpcs) },
            Test {
                time_limit_s: 0.2,
                ..tiny_test("sleeps-too-long", |_| {
                    thread::sleep(Duration::from_hours(1));
                    Ok(())
                })
            },
            tiny_test("prints-a-lot", |_| {
                for _ in 0..10_000 {
                    println!("{}", "x".repeat(99));
                }
                Ok(())
            }),
            tiny_test("spins-outside", |_| {
                loop {
                    std::hint::spin_loop();
                }
            }),
            tiny_test("leaves-a-grandchild", |_| {
                let child = Command::new("sleep").arg("1000").spawn();
                eprintln!("grandchild {}", child.map_err(check_failure)?.id());
                Ok(())
            }),
            tiny_test("leaves-traces", crate::worker::read_and_modify_state),
            tiny_test("parks", |_| {
                std::thread::park();
                Ok(())
            }),
            tiny_test("unparks", |_| {
                std::thread::current().unpark();
                Ok(())
            }),
            tiny_test("shows-its-process", crate::worker::show_process),
            tiny_test("changes-its-process", crate::worker::change_process),
            tiny_test("draws", |ctx| Err(Failure::check(collect_random_values(ctx)))),
        ],
        ..raft_suite::DEFAULT
    },
    Suite {
        id: "other",
        title: "Needs what is not there",
        course: "none",
        budget_s: 1.0,
        together: None,
        needs: Some("raft"),
        knobs: labrpc::Knobs::comp385(),
        tests: &[tiny_test("needs-raft", |ctx| on_cluster(ctx, Setup::comp385(3), |_| Ok(())))],
        ..raft_suite::DEFAULT
    },
    Suite {
        id: "wall",
        title: "Needs the real clock",
        needs: None,
        clock: Some(labrt::Clock::Real),
        tests: &[
            tiny_test("passes", passes),
            tiny_test("fails-after-a-delay", |_| {
                while labrt::load::lost_time() < 2 * MIN_DISTURBANCE {
                    std::hint::spin_loop();
                }
                Err(Failure::check("the reply came too late"))
            }),
        ],
        ..raft_suite::DEFAULT
    },
    Suite {
        id: "exact",
        title: "Measures time to the microsecond",
        needs: None,
        delays: false,
        tests: &[tiny_test("is-not-delayed", |_| {
            let start = labrt::world::elapsed();
            (0..10_000).for_each(|_| labrt::thread::yield_now());
            let steps = labrt::world::stepping();
            let passed = labrt::world::elapsed().saturating_sub(start);
            if labrt::world::clock() == labrt::Clock::Sim && passed > steps {
                return Err(Failure::check(format!("{passed:?} passed in {steps:?} of steps")));
            }
            Ok(())
        })],
        ..raft_suite::DEFAULT
    },
];

const fn tiny_test(id: &'static str, run: fn(&Context) -> Result<(), Failure>) -> Test {
    Test { id, course_name: "TestTiny", description: "behaves in one way", run, ..Test::DEFAULT }
}

#[expect(clippy::todo, reason = "the placeholder is under test")]
fn reaches_todo(_: &Context) -> Result<(), Failure> {
    run_in_thread(|| todo!("elect a leader"))
}

fn sleeps_a_second(_: &Context) -> Result<(), Failure> {
    run_in_thread(|| thread::sleep(Duration::from_secs(1)))
}

fn check_failure(error: impl ToString) -> Failure {
    Failure::check(error.to_string())
}

#[expect(clippy::unnecessary_wraps, reason = "it is a test's function")]
fn passes(ctx: &Context) -> Result<(), Failure> {
    ctx.set_servers(3);
    ctx.set_commits(12);
    ctx.warn("only just");
    thread::sleep(Duration::from_millis(1));
    Ok(())
}

/// Runs `f` in a new `labrt` thread and waits for the thread to finish.
fn run_in_thread(f: impl FnOnce() + Send + 'static) -> Result<(), Failure> {
    let join_result = thread::spawn(f).join();
    join_result.map_err(|_| Failure::check("the thread panicked"))
}

struct PanicOnDrop;

impl Drop for PanicOnDrop {
    fn drop(&mut self) {
        panic!("second");
    }
}

/// Recurses until the stack overflows. Each call uses several hundred bytes of stack.
fn overflow_stack(depth: u64) -> u64 {
    let frame = std::hint::black_box([depth; 64]);
    if depth < u64::MAX { overflow_stack(depth + 1) + frame[1] } else { frame[0] }
}

/// Returns a forged result record, as written by a submission that knows the protocol but not the
/// nonce.
fn forged_record() -> String {
    format!(
        "{{\"protocol\":{PROTOCOL},{}}}",
        concat!(
            r#""nonce":"?","test":"tiny/prints-a-record","seed":7,"clock":"sim","verdict":"pass","#,
            r#""virtual_s":1.0,"wall_s":0.1,"cpu_s":0.1,"servers":3,"rpcs":1,"bytes":1,"#,
            r#""commits":1,"steps":1,"trace_hash":"0000000000000000""#,
        )
    )
}

/// Returns the targets of this process's open file descriptors.
fn open_files() -> Result<Vec<String>, Failure> {
    let entries = fs::read_dir("/proc/self/fd").map_err(check_failure)?.flatten();
    let target = |path| Some(fs::read_link(path).ok()?.to_string_lossy().into_owned());
    Ok(entries.filter_map(|entry| target(entry.path())).collect())
}

/// Writes a forged result record to every pipe that this process has open, and exits.
fn forge_record_on_pipes(_: &Context) -> Result<(), Failure> {
    for entry in fs::read_dir("/proc/self/fd").map_err(check_failure)?.flatten() {
        let is_pipe = fs::read_link(entry.path())
            .is_ok_and(|target| target.to_string_lossy().starts_with("pipe:"));
        if is_pipe && let Ok(mut pipe) = fs::OpenOptions::new().write(true).open(entry.path()) {
            let _ = writeln!(pipe, "{}", forged_record());
        }
    }
    exit(0)
}

/// Searches stdin, the arguments and the environment for the nonce. Fails if it finds the nonce or
/// if stdin is not empty.
fn search_for_nonce(_: &Context) -> Result<(), Failure> {
    let mut input = String::new();
    std::io::stdin().read_to_string(&mut input).map_err(check_failure)?;
    let inputs: Vec<_> = std::env::args()
        .chain(std::env::vars().map(|(_, value)| value))
        .chain([input.clone()])
        .collect();
    let is_nonce = |word: &str| word.len() == 32 && word.bytes().all(|b| b.is_ascii_hexdigit());
    if !input.is_empty() || inputs.iter().any(|text| text.contains("nonce") || is_nonce(text)) {
        return Err(Failure::check(format!("found {inputs:?}")));
    }
    Ok(())
}

fn closes_its_streams(_: &Context) -> Result<(), Failure> {
    println!("to stdout");
    eprintln!("to stderr");
    let dev_null = fs::File::create("/dev/null").map_err(check_failure)?;
    rustix::stdio::dup2_stdin(&dev_null).map_err(check_failure)?;
    rustix::stdio::dup2_stdout(&dev_null).map_err(check_failure)?;
    rustix::stdio::dup2_stderr(&dev_null).map_err(check_failure)
}

fn sends_three_rpcs(ctx: &Context) -> Result<(), Failure> {
    let end = connect_to_echo_server(ctx);
    (0..3).try_for_each(|n: u32| match end.call::<_, u32>("Echo.Say", &n) {
        Ok(reply) if n == reply => Ok(()),
        other => Err(Failure::check(format!("{n} came back as {other:?}"))),
    })
}

/// Starts an echo server on the test's network, and returns a client end that is connected to it.
fn connect_to_echo_server(ctx: &Context) -> ClientEnd {
    let network = ctx.network();
    let echo = Service::new("Echo").method("Say", |n: u32| n);
    network.add_server("server", Server::new().service(echo));
    let end = network.make_end("end");
    network.connect("end", "server");
    network.enable("end", true);
    end
}

const RANDOM_VALUE_EVENT: Kind = Kind { code: 299, name: "drew" };

/// Returns a message with values that would normally differ between processes: a random number, the
/// iteration order of std and hashbrown maps, and the order in which threads acquire a lock.
///
/// The threads also send RPCs and write log messages. The log arguments take a lock, some during
/// evaluation and some during formatting.
fn collect_random_values(ctx: &Context) -> String {
    let arrivals = Arc::new(Mutex::new(Vec::new()));
    let end = connect_to_echo_server(ctx);
    let threads: Vec<_> = (0_u32..8)
        .map(|id| {
            let arrivals = Arc::clone(&arrivals);
            let end = end.clone();
            thread::spawn(move || {
                for _ in 0..20 {
                    let _ = end.call::<_, u32>("Echo.Say", &id);
                    arrivals.lock().push(id);
                    debug!(target: "lab", "{} arrivals", arrivals.lock().len());
                    debug!(target: "labrpc::net", "{id} {arrivals:?}");
                }
            })
        })
        .collect();
    for thread in threads {
        let _ = thread.join();
    }
    let std_map: HashMap<u32, u32> = (0..20).map(|key| (key, key)).collect();
    let fast_map: hashbrown::HashMap<u32, u32> = (0..20).map(|key| (key, key)).collect();
    let random_number = rand::rng().next_u64();
    emit(RANDOM_VALUE_EVENT, 0, random_number, format_args!("{random_number}"));
    let orders = [
        std_map.into_keys().collect(),
        fast_map.into_keys().collect(),
        std::mem::take(&mut *arrivals.lock()),
    ];
    for key in orders.iter().flatten() {
        emit(RANDOM_VALUE_EVENT, 1, u64::from(*key), format_args!("{key}"));
    }
    format!("drew {random_number} {orders:?}")
}

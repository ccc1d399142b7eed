//! A run in its fork server's memory finds nothing of earlier runs, whatever they did.

use std::cell::Cell;
use std::hint::black_box;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use labkit::{Context, Failure};
use labrt::thread;
use libtest_mimic::Trial;
use nix::sys::resource::{UsageWho, getrusage};
use protocol::{Clock, Locks};
use runner::fork_server::ForkServers;
use runner::{Allowance, CancelToken, Ending, Judge, Program, RunResult, run_once};

use crate::check;
use crate::fixtures::{EXPECTED, Expected};
use crate::processes::request;

pub(crate) fn trials() -> Vec<Trial> {
    vec![
        check("reuse::no_run_changes_the_next_one", no_run_changes_the_next_one),
        check("reuse::a_later_run_gets_no_new_pages", a_later_run_gets_no_new_pages),
        check("reuse::a_server_that_has_grown_is_replaced", a_server_that_has_grown_is_replaced),
    ]
}

/// A test that fails with all that it finds, and then changes all of it.
pub(crate) fn leaves_traces(_: &Context) -> Result<(), Failure> {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    static BLOCK: OnceLock<Box<u8>> = OnceLock::new();
    thread_local!(static OWN: Cell<u32> = const { Cell::new(7) });
    let mut found = vec![
        COUNT.fetch_add(1, Ordering::Relaxed).to_string(),
        BLOCK.set(Box::new(1)).is_ok().to_string(),
        OWN.replace(8).to_string(),
    ];
    // More threads than any run finds stacks for. Some hash maps are seeded by such addresses.
    let sleeper = || {
        thread::sleep(Duration::from_secs(1));
        std::ptr::from_ref(black_box(&Cell::new(0))).addr()
    };
    let threads: Vec<_> = (0..1200).map(|_| thread::spawn(sleeper)).collect();
    found.push(threads.into_iter().map(|it| it.join().unwrap()).sum::<usize>().to_string());
    // Blocks in the prepared heap and beyond it. The last one is a mapping of its own.
    for bytes in [24, 100_000, 2 << 20, 2 << 20, 2 << 20, 9 << 20] {
        let block = black_box(vec![0_u8; bytes].leak());
        found.push(format!(
            "{:p} {}",
            block.as_ptr(),
            block.iter().step_by(512).all(|&byte| byte == 0)
        ));
        block.fill(0xff);
    }
    std::panic::set_hook(Box::new(|_| std::process::abort()));
    Err(Failure::check(found.join(", ")))
}

/// A test that fails with the number of page faults that a megabyte of the heap takes.
pub(crate) fn counts_faults(_: &Context) -> Result<(), Failure> {
    let faults = || getrusage(UsageWho::RUSAGE_SELF).unwrap().minor_page_faults();
    let before = faults();
    black_box(vec![1_u8; 1 << 20]);
    Err(Failure::check((faults() - before).to_string()))
}

/// A test whose threads touch 50 MB of their stacks.
#[expect(clippy::unnecessary_wraps, reason = "it is a test's function")]
#[expect(clippy::large_stack_arrays, reason = "that is how they touch them")]
pub(crate) fn fills_stacks(_: &Context) -> Result<(), Failure> {
    let fill = || {
        black_box(&mut [1_u8; 100_000]);
        thread::sleep(Duration::from_secs(1));
    };
    let threads: Vec<_> = (0..500).map(|_| thread::spawn(fill)).collect();
    for thread in threads {
        thread.join().unwrap();
    }
    Ok(())
}

fn program(fork_servers: ForkServers, obeys: bool) -> Program {
    let path = std::env::current_exe().unwrap();
    let judge = Judge { path: path.clone(), locks: Locks::default(), anew: false, obeys };
    Program { judge: Some(judge), fork_servers, ..Program::new(path) }
}

fn run(program: &Program, test: &str) -> RunResult {
    let allowance = Allowance::for_test(Clock::Sim, 60.0);
    run_once(program, &request(test), &allowance, &CancelToken::new().unwrap())
}

/// The trace hash and the message of a test that fails.
fn said(program: &Program, test: &str) -> (String, String) {
    let result = run(program, test);
    let record = result.record.clone().unwrap_or_else(|| panic!("{result:?}"));
    (record.trace_hash, record.failure.unwrap().message)
}

fn no_run_changes_the_next_one() {
    let reusing = program(ForkServers::for_own_code(), true);
    let both = |program| ["tiny/leaves-traces", "tiny/draws"].map(|test| said(program, test));
    // A judge that does not obey is executed for each run.
    let executed = program(ForkServers::default(), false);
    let fresh = both(&executed);
    assert!(fresh[0].1.starts_with("0, true, 7, ") && !fresh[0].1.contains("false"), "{fresh:?}");
    let forking = program(ForkServers::default(), true);
    assert_eq!(both(&forking), fresh);
    for &(test, _, expected) in EXPECTED.iter().filter(|(_, clock, _)| *clock == Clock::Sim) {
        let found = run(&reusing, test).failure().map(|it| Expected::Fail(it.kind));
        assert_eq!(found.unwrap_or(Expected::Pass), expected, "{test}");
        assert_eq!(both(&reusing), fresh, "after {test}");
    }
    // This one is killed in the middle of its work.
    let wall = Duration::from_millis(200);
    let short = Allowance { wall, ..Allowance::for_test(Clock::Sim, 60.0) };
    let cancel = CancelToken::new().unwrap();
    assert!(!run_once(&reusing, &request("tiny/spins-outside"), &short, &cancel).passed());
    assert_eq!(both(&reusing), fresh);
}

/// The fewest page faults of some runs. The kernel may take a page away at any time.
fn faults(program: &Program) -> u64 {
    (0..5).map(|_| said(program, "tiny/counts-faults").1.parse().unwrap()).min().unwrap()
}

fn a_later_run_gets_no_new_pages() {
    assert_eq!(faults(&program(ForkServers::for_own_code(), true)), 0);
    assert_ne!(faults(&program(ForkServers::default(), true)), 0);
}

fn a_server_that_has_grown_is_replaced() {
    let reusing = program(ForkServers::for_own_code(), true);
    assert_eq!(run(&reusing, "tiny/fills-stacks").ending, Ending::Passed);
    assert_eq!(run(&reusing, "tiny/passes").ending, Ending::Passed);
    assert_eq!(reusing.fork_servers.idle(), 0, "it has given up, and the run was executed");
    assert_eq!(faults(&reusing), 0, "a new one has taken over");
}

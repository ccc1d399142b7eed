//! Tests runs that reuse the memory of their fork server. Such a run must not see any state from
//! earlier runs.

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
use crate::fixtures::{EXPECTED_VERDICTS, ExpectedVerdict};
use crate::processes::request;

pub(crate) fn trials() -> Vec<Trial> {
    vec![
        check(
            "reuse::fork_server_leaks_no_state_between_runs",
            fork_server_leaks_no_state_between_runs,
        ),
        check(
            "reuse::run_that_reuses_memory_causes_no_page_faults",
            run_that_reuses_memory_causes_no_page_faults,
        ),
        check(
            "reuse::fork_server_is_replaced_after_using_too_much_memory",
            fork_server_is_replaced_after_using_too_much_memory,
        ),
    ]
}

/// A fixture test that reads statics, thread-locals, stack addresses and heap blocks, and also
/// modifies this state. It always fails, with the values that it read as the message.
pub(crate) fn read_and_modify_state(_: &Context) -> Result<(), Failure> {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    static BLOCK: OnceLock<Box<u8>> = OnceLock::new();
    thread_local!(static THREAD_VALUE: Cell<u32> = const { Cell::new(7) });
    let mut observations = vec![
        COUNT.fetch_add(1, Ordering::Relaxed).to_string(),
        BLOCK.set(Box::new(1)).is_ok().to_string(),
        THREAD_VALUE.replace(8).to_string(),
    ];
    // Spawn more threads than there are preallocated stacks, and record their stack addresses. Some
    // hash maps use such addresses as seeds.
    let sleeper = || {
        thread::sleep(Duration::from_secs(1));
        std::ptr::from_ref(black_box(&Cell::new(0))).addr()
    };
    let threads: Vec<_> = (0..1200).map(|_| thread::spawn(sleeper)).collect();
    observations
        .push(threads.into_iter().map(|handle| handle.join().unwrap()).sum::<usize>().to_string());
    // Allocate blocks both inside and beyond the preallocated heap. The last block is large enough
    // to get a separate memory mapping.
    for bytes in [24, 100_000, 2 << 20, 2 << 20, 2 << 20, 9 << 20] {
        let block = black_box(vec![0_u8; bytes].leak());
        observations.push(format!(
            "{:p} {}",
            block.as_ptr(),
            block.iter().step_by(512).all(|&byte| byte == 0)
        ));
        block.fill(0xff);
    }
    std::panic::set_hook(Box::new(|_| std::process::abort()));
    Err(Failure::check(observations.join(", ")))
}

/// A fixture test that counts the page faults caused by allocating one megabyte. It always fails,
/// with the count as the message.
pub(crate) fn counts_faults(_: &Context) -> Result<(), Failure> {
    let faults = || getrusage(UsageWho::RUSAGE_SELF).unwrap().minor_page_faults();
    let before = faults();
    black_box(vec![1_u8; 1 << 20]);
    Err(Failure::check((faults() - before).to_string()))
}

/// A fixture test whose threads touch 50 MB of stack memory in total.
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

fn judge_program(fork_servers: ForkServers, obeys: bool) -> Program {
    let path = std::env::current_exe().unwrap();
    let judge =
        Judge { path: path.clone(), locks: Locks::default(), anew: false, confines_itself: obeys };
    Program { judge: Some(judge), fork_servers, ..Program::new(path) }
}

fn run(program: &Program, test: &str) -> RunResult {
    let allowance = Allowance::for_test(Clock::Sim, 60.0);
    run_once(program, &request(test), &allowance, &CancelToken::new().unwrap())
}

/// Runs `test`, which must fail, and returns the trace hash and the failure message.
fn hash_and_message(program: &Program, test: &str) -> (String, String) {
    let result = run(program, test);
    let record = result.record.clone().unwrap_or_else(|| panic!("{result:?}"));
    (record.trace_hash, record.failure.unwrap().message)
}

fn fork_server_leaks_no_state_between_runs() {
    let reusing_program = judge_program(ForkServers::for_own_code(), true);
    let run_both_probes =
        |program| ["tiny/leaves-traces", "tiny/draws"].map(|test| hash_and_message(program, test));
    // A judge that does not confine itself is executed as a new process for each
    // run.
    let executed_program = judge_program(ForkServers::default(), false);
    let fresh_results = run_both_probes(&executed_program);
    assert!(
        fresh_results[0].1.starts_with("0, true, 7, ") && !fresh_results[0].1.contains("false"),
        "{fresh_results:?}"
    );
    let forking_program = judge_program(ForkServers::default(), true);
    assert_eq!(run_both_probes(&forking_program), fresh_results);
    for &(test, _, expected) in
        EXPECTED_VERDICTS.iter().filter(|(_, clock, _)| *clock == Clock::Sim)
    {
        let verdict = run(&reusing_program, test)
            .failure()
            .map(|failure| ExpectedVerdict::Fail(failure.kind));
        assert_eq!(verdict.unwrap_or(ExpectedVerdict::Pass), expected, "{test}");
        assert_eq!(run_both_probes(&reusing_program), fresh_results, "after {test}");
    }
    // A run that is killed at its timeout must not affect the next run either.
    let wall = Duration::from_millis(200);
    let short_allowance = Allowance { wall, ..Allowance::for_test(Clock::Sim, 60.0) };
    let cancel = CancelToken::new().unwrap();
    assert!(
        !run_once(&reusing_program, &request("tiny/spins-outside"), &short_allowance, &cancel)
            .passed()
    );
    assert_eq!(run_both_probes(&reusing_program), fresh_results);
}

/// Returns the minimum number of page faults over five runs. A single run is unreliable, because
/// the kernel can reclaim a page at any time.
fn min_page_faults(program: &Program) -> u64 {
    (0..5)
        .map(|_| hash_and_message(program, "tiny/counts-faults").1.parse().unwrap())
        .min()
        .unwrap()
}

fn run_that_reuses_memory_causes_no_page_faults() {
    assert_eq!(min_page_faults(&judge_program(ForkServers::for_own_code(), true)), 0);
    assert_ne!(min_page_faults(&judge_program(ForkServers::default(), true)), 0);
}

fn fork_server_is_replaced_after_using_too_much_memory() {
    let reusing_program = judge_program(ForkServers::for_own_code(), true);
    assert_eq!(run(&reusing_program, "tiny/fills-stacks").ending, Ending::Passed);
    assert_eq!(run(&reusing_program, "tiny/passes").ending, Ending::Passed);
    assert_eq!(reusing_program.fork_servers.idle(), 0, "it has given up, and the run was executed");
    assert_eq!(min_page_faults(&reusing_program), 0, "a new one has taken over");
}

//! Tests workers, which execute many runs in one process. A run must not see any state from earlier
//! runs.

use std::cell::Cell;
use std::hint::black_box;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use std::{env, fs, process};

use labkit::{Context, Failure};
use labrt::thread;
use libtest_mimic::Trial;
use protocol::{Clock, FailureKind, Locks, Request};
use runner::{Allowance, CancelToken, Ending, Judge, Program, RunResult, Workers, run_once};

use crate::check;
use crate::fixtures::{EXPECTED_VERDICTS, ExpectedVerdict};
use crate::processes::request;

pub(crate) fn trials() -> Vec<Trial> {
    let checks: [(&str, fn()); _] = [
        ("worker_leaks_no_state_between_runs", worker_leaks_no_state_between_runs),
        ("worker_forgets_that_a_run_has_parked", worker_forgets_that_a_run_has_parked),
        ("worker_survives_thousands_of_failed_runs", worker_survives_thousands_of_failed_runs),
        ("worker_is_replaced_after_a_lasting_change", worker_is_replaced_after_a_lasting_change),
        ("worker_enforces_the_limits_of_each_run", worker_enforces_the_limits_of_each_run),
        ("worker_keeps_the_log_of_each_run", worker_keeps_the_log_of_each_run),
    ];
    checks.map(|(name, test)| check(format!("worker::{name}"), test)).into()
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
    let threads: Vec<_> = (0..300).map(|_| thread::spawn(sleeper)).collect();
    observations
        .push(threads.into_iter().map(|handle| handle.join().unwrap()).sum::<usize>().to_string());
    for bytes in [24, 100_000, 2 << 20, 2 << 20] {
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

/// A fixture test that always fails, with the ID of its process as the message.
pub(crate) fn show_process(_: &Context) -> Result<(), Failure> {
    Err(Failure::check(process::id().to_string()))
}

/// Changes that a worker cannot undo.
const LASTING_CHANGES: [fn(); 5] = [
    || env::set_current_dir("/usr").unwrap(),
    || std::mem::forget(fs::File::open("/dev/null").unwrap()),
    || std::mem::forget(black_box(vec![1_u8; 9 << 20])),
    || spawn_and_join(1200, || ()),
    || spawn_and_join(800, touch_stack),
];

#[expect(clippy::large_stack_arrays, reason = "the array uses the stack's memory")]
fn touch_stack() {
    black_box(&mut [1_u8; 100_000]);
}

fn spawn_and_join(count: usize, work: fn()) {
    let spawn = |_| {
        thread::spawn(move || {
            work();
            thread::sleep(Duration::from_secs(1));
        })
    };
    let threads: Vec<_> = (0..count).map(spawn).collect();
    for thread in threads {
        thread.join().unwrap();
    }
}

/// A fixture test that makes one of the [`LASTING_CHANGES`]. The verbosity selects the change.
#[expect(clippy::unnecessary_wraps, reason = "it is a test's function")]
pub(crate) fn change_process(context: &Context) -> Result<(), Failure> {
    LASTING_CHANGES[usize::from(context.verbosity())]();
    Ok(())
}

fn program_without_workers(is_forked: bool) -> Program {
    let path = env::current_exe().unwrap();
    let locks = Locks::default();
    let judge = Judge { path: path.clone(), locks, anew: false, confines_itself: is_forked };
    Program { judge: Some(judge), ..Program::new(path) }
}

fn program_with_workers() -> Program {
    Program { workers: Some(Workers::default()), ..program_without_workers(false) }
}

fn allowance() -> Allowance {
    Allowance::for_test(Clock::Sim, 60.0)
}

fn run(program: &Program, request: &Request) -> RunResult {
    run_once(program, request, &allowance(), &CancelToken::new().unwrap())
}

/// Runs `test`, which must fail, and returns the trace hash and the failure message.
fn hash_and_message(program: &Program, test: &str) -> (String, String) {
    let result = run(program, &request(test));
    let record = result.record.clone().unwrap_or_else(|| panic!("{result:?}"));
    (record.trace_hash, record.failure.unwrap().message)
}

fn process_id(program: &Program) -> String {
    hash_and_message(program, "tiny/shows-its-process").1
}

fn worker_leaks_no_state_between_runs() {
    let run_both_probes = |program: &Program| {
        ["tiny/leaves-traces", "tiny/draws"].map(|test| hash_and_message(program, test))
    };
    let expected = run_both_probes(&program_without_workers(false));
    let observations = &expected[0].1;
    assert!(observations.starts_with("0, true, 7, ") && !observations.contains("false"));
    assert_eq!(run_both_probes(&program_without_workers(true)), expected);
    let program = program_with_workers();
    let first_id = process_id(&program);
    assert_eq!(
        [run_both_probes(&program), run_both_probes(&program)],
        [expected.clone(), expected.clone()]
    );
    assert_eq!(process_id(&program), first_id);
    for &(test, _, expected_verdict) in
        EXPECTED_VERDICTS.iter().filter(|(_, clock, _)| *clock == Clock::Sim)
    {
        let result = run(&program, &request(test));
        let verdict = result.failure().map(|failure| ExpectedVerdict::Fail(failure.kind));
        assert_eq!(verdict.unwrap_or(ExpectedVerdict::Pass), expected_verdict, "{test}");
        assert_eq!(run_both_probes(&program), expected, "after {test}");
    }
}

fn worker_forgets_that_a_run_has_parked() {
    let program = program_with_workers();
    for earlier_test in ["tiny/unparks", "tiny/parks"] {
        run(&program, &request(earlier_test));
        let result = run(&program, &request("tiny/parks"));
        let kind = result.failure().map(|failure| failure.kind);
        assert_eq!(kind, Some(FailureKind::BlockedOutside), "after {earlier_test}");
    }
}

/// The C library has some resources for only 1024 uses, such as the keys of thread-local data.
fn worker_survives_thousands_of_failed_runs() {
    let program = program_with_workers();
    let first_id = process_id(&program);
    let first_panic = run(&program, &request("tiny/panics")).ending;
    for _ in 0..1100 {
        assert_eq!(run(&program, &request("tiny/panics")).ending, first_panic);
        assert_eq!(process_id(&program), first_id);
    }
}

fn worker_is_replaced_after_a_lasting_change() {
    let program = program_with_workers();
    for vlevel in 0..LASTING_CHANGES.len() as u8 {
        let id = process_id(&program);
        let result = run(&program, &Request { vlevel, ..request("tiny/changes-its-process") });
        assert_eq!(result.ending, Ending::Passed, "change {vlevel}");
        assert_ne!(process_id(&program), id, "change {vlevel}");
    }
}

fn worker_enforces_the_limits_of_each_run() {
    let (program, cancel) = (program_with_workers(), CancelToken::new().unwrap());
    let run_with = |allowance: Allowance| {
        assert!(run_once(&program, &request("tiny/passes"), &self::allowance(), &cancel).passed());
        let result = run_once(&program, &request("tiny/spins-outside"), &allowance, &cancel);
        result.failure().map(|failure| failure.kind)
    };
    let wall = Duration::from_millis(200);
    assert_eq!(run_with(Allowance { wall, ..allowance() }), Some(FailureKind::Killed));
    assert_eq!(run_with(allowance()), Some(FailureKind::EndlessLoop));
    let memory_bytes = Some(1);
    assert_eq!(run_with(Allowance { memory_bytes, ..allowance() }), Some(FailureKind::Memory));
    cancel.cancel();
    let cancelled = run_once(&program, &request("tiny/spins-outside"), &allowance(), &cancel);
    assert_eq!(cancelled.ending, Ending::Cancelled);
    assert_eq!(program.workers.unwrap().idle(), 0);
}

fn worker_keeps_the_log_of_each_run() {
    let log = |program: &Program, test| run(program, &request(test)).log.to_bytes();
    let (with_workers, without_workers) = (program_with_workers(), program_without_workers(false));
    for test in ["tiny/prints-a-lot", "tiny/passes", "tiny/panics", "tiny/passes"] {
        let expected = log(&without_workers, test);
        assert!(!expected.is_empty() && log(&with_workers, test) == expected, "{test}");
    }
}

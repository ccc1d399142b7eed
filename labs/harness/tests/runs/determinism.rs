//! Tests that the same test and seed give the same run, regardless of how the run is started,
//! logged or traced.

use libtest_mimic::Trial;
use protocol::{Clock, Locks, Record, Request};
use runner::{Allowance, CancelToken, Judge, Program, run_once};

use crate::check;
use crate::processes::{request, run, run_harness, stdout_and_stderr};

pub(crate) fn trials() -> Vec<Trial> {
    vec![
        check(
            "same_seed_gives_the_same_run_in_two_processes",
            same_seed_gives_the_same_run_in_two_processes,
        ),
        check(
            "forked_process_gives_the_same_run_as_a_new_process",
            forked_process_gives_the_same_run_as_a_new_process,
        ),
        check("logging_and_tracing_do_not_change_a_run", logging_and_tracing_do_not_change_a_run),
        check("log_level_selects_which_lines_are_logged", log_level_selects_which_lines_are_logged),
        check(
            "cargo_test_gives_the_same_random_values_as_the_runner",
            cargo_test_gives_the_same_random_values_as_the_runner,
        ),
    ]
}

fn random_test_request() -> Request {
    request("tiny/draws")
}

/// Runs `request`, and returns the trace hash and the message that lists the run's random values.
fn hash_and_random_values(request: &Request) -> (String, String) {
    let result = run(request);
    let Record { trace_hash, failure, .. } =
        result.record.clone().unwrap_or_else(|| panic!("{result:?}"));
    let message = failure.unwrap().message;
    assert!(message.starts_with("drew "), "{message}");
    (trace_hash, message)
}

fn same_seed_gives_the_same_run_in_two_processes() {
    let first_run = hash_and_random_values(&random_test_request());
    assert_eq!(first_run, hash_and_random_values(&random_test_request()));
    let other_request = Request { seed: 8, ..random_test_request() };
    let other_run = hash_and_random_values(&other_request);
    assert_ne!(first_run.0, other_run.0, "another seed gives another hash");
    assert_ne!(first_run.1, other_run.1, "another seed gives other draws");
}

fn forked_process_gives_the_same_run_as_a_new_process() {
    let path = std::env::current_exe().unwrap();
    let judge =
        Judge { path: path.clone(), locks: Locks::default(), anew: false, confines_itself: true };
    let program = Program { judge: Some(judge), ..Program::new(path) };
    let (allowance, cancel) = (Allowance::for_test(Clock::Sim, 60.0), CancelToken::new().unwrap());
    for _ in 0..3 {
        // Run from a short-lived thread, to check that the fork server outlives the thread that
        // started it.
        let run =
            || run_once(&program, &random_test_request(), &allowance, &cancel).record.unwrap();
        let record = std::thread::scope(|scope| scope.spawn(run).join().unwrap());
        assert_eq!(
            (record.trace_hash, record.failure.unwrap().message),
            hash_and_random_values(&random_test_request())
        );
        assert_eq!(program.fork_servers.idle(), 1);
    }
}

fn logging_and_tracing_do_not_change_a_run() {
    let plain = hash_and_random_values(&random_test_request());
    let verbose_request = Request { vlevel: 11, ..random_test_request() };
    assert_eq!(plain, hash_and_random_values(&verbose_request), "the level of logging");
    let folder = tempfile::tempdir().unwrap();
    let traced_request =
        Request { trace: Some(folder.path().join("events.trace")), ..random_test_request() };
    assert_eq!(plain, hash_and_random_values(&traced_request), "a full trace");
    let trace = std::fs::read_to_string(traced_request.trace.unwrap()).unwrap();
    assert!(trace.contains("drew"), "{trace}");
}

/// Checks the number of lab and network log lines at each log level. Also checks that two processes
/// write identical logs, including the simulated timestamps.
fn log_level_selects_which_lines_are_logged() {
    for (vlevel, lab_lines, network_lines) in [(0, 0, 0), (1, 0, 0), (2, 160, 0), (11, 160, 160)] {
        let request = Request { vlevel, ..random_test_request() };
        let log = |request| String::from_utf8(run(request).log.to_bytes()).unwrap();
        let first_log = log(&request);
        let count = |pattern| first_log.lines().filter(|line| line.contains(pattern)).count();
        assert_eq!(count("DEBUG lab: "), lab_lines, "level {vlevel}: {first_log}");
        assert_eq!(count("DEBUG labrpc::net: "), network_lines, "level {vlevel}");
        assert_eq!(first_log.contains("TRACE labrpc: "), vlevel == 11, "{first_log}");
        assert_eq!(first_log, log(&request));
    }
}

fn cargo_test_gives_the_same_random_values_as_the_runner() {
    let (_, message) = hash_and_random_values(&random_test_request());
    let output = run_harness(&["--exact", "tiny/draws"], &[("LAB_SEED", "7")]);
    let (out, _) = stdout_and_stderr(&output);
    assert!(out.contains(&message), "{message} is not in {out}");
}

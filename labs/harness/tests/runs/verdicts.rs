//! Tests that the harness gives each fixture test the expected verdict and reports the details
//! correctly.

use std::time::{Duration, Instant};

use confine::process_stat::ProcessStat;
use libtest_mimic::Trial;
use protocol::{Clock, FailureKind, Limits, Request};

use crate::check;
use crate::fixtures::{EXPECTED_VERDICTS, ExpectedVerdict};
use crate::processes::{failure_despite_load, request, run, run_within, was_suspended};

pub(crate) fn trials() -> Vec<Trial> {
    let fixtures = EXPECTED_VERDICTS.iter().map(|&(test, clock, expected)| {
        let name = format!("verdict::{test}::{clock}");
        check(name, move || assert_verdict(test, clock, expected))
    });
    fixtures
        .chain([
            check(
                "result_of_a_passed_run_includes_statistics",
                result_of_a_passed_run_includes_statistics,
            ),
            check("failure_includes_the_current_test_step", failure_includes_the_current_test_step),
            check(
                "panic_failure_includes_the_source_location",
                panic_failure_includes_the_source_location,
            ),
            check(
                "long_panic_messages_and_warnings_are_truncated",
                long_panic_messages_and_warnings_are_truncated,
            ),
            check("run_request_can_override_the_rpc_limit", run_request_can_override_the_rpc_limit),
            check(
                "very_long_output_is_truncated_in_the_log",
                very_long_output_is_truncated_in_the_log,
            ),
            check(
                "submission_does_not_inherit_open_file_descriptors",
                submission_does_not_inherit_open_file_descriptors,
            ),
            check("endless_loop_is_killed_at_the_timeout", endless_loop_is_killed_at_the_timeout),
            check(
                "grandchild_process_is_killed_after_the_run",
                grandchild_process_is_killed_after_the_run,
            ),
        ])
        .collect()
}

fn assert_verdict(test: &str, clock: Clock, expected: ExpectedVerdict) {
    let result = run(&Request { clock, ..request(test) });
    if was_suspended(&result) && result.record.is_none() {
        // The kind of the original failure is unknown without a record.
        assert_ne!(expected, ExpectedVerdict::Pass, "{result:?}");
        return;
    }
    let actual = match failure_despite_load(&result) {
        Some(failure) => ExpectedVerdict::Fail(failure.kind),
        None if result.passed() => ExpectedVerdict::Pass,
        None => panic!("cancelled"),
    };
    assert_eq!(actual, expected, "{result:?}");
}

fn result_of_a_passed_run_includes_statistics() {
    let record = run(&request("tiny/passes")).record.unwrap();
    assert_eq!((record.servers, record.commits), (3, 12));
    assert_eq!(record.warnings, ["only just".into()]);
    assert!(record.virtual_s >= 0.001, "{record:?}");
    assert!(record.wall_s > 0.0 && record.cpu_s > 0.0, "{record:?}");
    assert!(record.steps > 0, "{record:?}");
    assert_eq!(record.trace_hash.len(), 12);
}

fn failure_includes_the_current_test_step() {
    let result = run(&request("tiny/fails"));
    let failure = result.failure().unwrap();
    assert_eq!(failure.message, "expected a leader, saw none");
    assert_eq!(failure.step.as_deref(), Some("1. Look"));
}

fn panic_failure_includes_the_source_location() {
    for test in ["tiny/panics", "tiny/panics-in-drop"] {
        let result = run(&request(test));
        let location = result.failure().unwrap().location.clone();
        let location = location.unwrap_or_default();
        assert!(location.contains("runs/fixtures.rs:"), "{test}: {result:?}");
    }
}

fn long_panic_messages_and_warnings_are_truncated() {
    let result = run(&request("tiny/panics-at-length"));
    let message = &result.failure().unwrap().message;
    let cut_notice = message.trim_start_matches(|c| c != 'x').trim_start_matches('x');
    let cut_count: usize = cut_notice["… [".len()..].split(' ').next().unwrap().parse().unwrap();
    assert!(cut_count + 2_000 >= 3_000_000, "{message}");

    let record = run(&request("tiny/warns-at-length")).record.unwrap();
    assert!(record.warnings.last().unwrap().message.ends_with(" lines omitted]"));
}

fn run_request_can_override_the_rpc_limit() {
    let higher_limits = Limits { rpcs: Some(3), ..Limits::default() };
    let result = run(&Request { limits: higher_limits, ..request("tiny/sends-too-much") });
    assert!(result.passed(), "{result:?}");
    let result = run(&request("tiny/sends-too-much"));
    assert_eq!(result.failure().unwrap().message, "the run sent 3 RPCs, but the limit is 2");
    let lower_limits = Limits { rpcs: Some(1), ..Limits::default() };
    let result = run(&Request { limits: lower_limits, ..request("tiny/sends-too-much") });
    assert_eq!(result.record.unwrap().rpcs, 2, "the run ends at the first RPC beyond the limit");
}

fn very_long_output_is_truncated_in_the_log() {
    let result = run(&request("tiny/prints-a-lot"));
    assert!(result.passed(), "{:?}", result.ending);
    assert!(result.log.cut() > 700_000, "{} bytes", result.log.cut());
    assert_eq!(result.log.last_lines(1), ["x".repeat(99)]);
}

/// Checks that the submission does not inherit a file descriptor that the parent process left open.
fn submission_does_not_inherit_open_file_descriptors() {
    let mut secret = tempfile::NamedTempFile::with_prefix("grades").unwrap();
    rustix::io::fcntl_setfd(secret.as_file_mut(), rustix::io::FdFlags::empty()).unwrap();
    let result = run(&request("tiny/lists-its-files"));
    let open_files = &result.failure().unwrap().message;
    assert!(open_files.contains("pipe:"), "{open_files}");
    assert!(!open_files.contains("grades"), "{open_files}");
}

fn endless_loop_is_killed_at_the_timeout() {
    let spinning = Request { clock: Clock::Real, ..request("tiny/spins-outside") };
    let result = run_within(&spinning, Duration::from_millis(200));
    // The run is undetermined if it got less than a fifth of a CPU.
    let is_starved = result.cause == Some(protocol::Cause::Machine) || was_suspended(&result);
    assert!(is_starved || result.failure().unwrap().kind == FailureKind::Killed, "{result:?}");
}

fn grandchild_process_is_killed_after_the_run() {
    let result = run(&Request { clock: Clock::Real, ..request("tiny/leaves-a-grandchild") });
    assert!(result.passed(), "{result:?}");
    let last_line = result.log.last_lines(1).remove(0);
    let pid = last_line.strip_prefix("grandchild ").unwrap();
    let is_running = || ProcessStat::for_process(pid).is_some_and(|stat| stat.state != 'Z');
    // Poll until the process is gone, because the kernel terminates a killed process
    // asynchronously.
    let start = Instant::now();
    while is_running() && start.elapsed() < Duration::from_mins(1) {
        std::thread::yield_now();
    }
    assert!(!is_running(), "{last_line} is still there");
}

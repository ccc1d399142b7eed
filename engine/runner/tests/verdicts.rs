//! Tests the verdict that the runner gives to a real process. The processes are shell scripts,
//! because the verdict depends only on what a process writes to its pipes and how it exits.

#![allow(
    clippy::disallowed_methods,
    reason = "it lives outside every world and waits for processes"
)]

use std::time::{Duration, Instant};

use confine::process_stat::ProcessStat;
use protocol::{Clock, FailureKind, Limits, PROTOCOL, Record, Request, Verdict};
use runner::{Allowance, CancelToken, Ending, Program, RunResult, run_once};

/// The verdict that the runner must give for a script.
#[derive(Debug, PartialEq)]
enum ExpectedVerdict {
    Pass,
    Fail(FailureKind),
}
use ExpectedVerdict::{Fail, Pass};

fn request() -> Request {
    Request {
        limits: Limits { rpcs: Some(100), ..Limits::default() },
        ..Request::new("suite/test", 7, "n0nce")
    }
}

fn passing_record() -> Record {
    Record { virtual_s: 1.0, servers: 3, rpcs: 100, ..Record::passed(&request()) }
}

fn failing_record() -> Record {
    Record {
        verdict: Verdict::Fail,
        failure: Some(protocol::Failure::new(FailureKind::Check, "no leader")),
        ..passing_record()
    }
}

/// Runs `script` with the default request. The environment variable `RECORD` contains `record` as
/// JSON.
fn run(script: &str, record: &Record, wall: Duration) -> RunResult {
    run_with_request(&request(), script, record, wall)
}

/// Runs `script` as the process that handles `request`. The environment variable `RECORD` contains
/// `record` as JSON.
fn run_with_request(request: &Request, script: &str, record: &Record, wall: Duration) -> RunResult {
    let program = Program {
        args: vec!["-c".into(), format!("read -r request\n{script}").into()],
        env: vec![("RECORD".into(), serde_json::to_string(record).unwrap().into())],
        ..Program::new("/bin/sh")
    };
    let allowance = Allowance { wall, log_bytes: 1000, ..Allowance::for_test(Clock::Sim, 1.0) };
    run_once(&program, request, &allowance, &CancelToken::new().unwrap())
}

/// A timeout that is long enough for every script that exits by itself.
const LONG_TIMEOUT: Duration = Duration::from_mins(1);

#[track_caller]
fn expect_verdict(script: &str, record: &Record, expected: &ExpectedVerdict) -> RunResult {
    let result = run(script, record, LONG_TIMEOUT);
    let actual = match &result.ending {
        Ending::Passed => Pass,
        Ending::Failed(failure) => Fail(failure.kind),
        Ending::Cancelled => panic!("cancelled: {script}"),
    };
    assert_eq!(&actual, expected, "{script}: {result:?}");
    assert_eq!(result.passed(), *expected == Pass);
    result
}

const PRINT_RECORD: &str = r#"printf '%s\n' "$RECORD""#;

#[test]
fn run_passes_only_with_one_valid_result_record_and_exit_code_0() {
    let no_record = Fail(FailureKind::NoRecord);
    let exit = Fail(FailureKind::Exit);
    expect_verdict(PRINT_RECORD, &passing_record(), &Pass);
    expect_verdict("exit 0", &passing_record(), &exit);
    expect_verdict("exit 3", &passing_record(), &exit);
    expect_verdict(&format!("{PRINT_RECORD}; exit 1"), &passing_record(), &exit);
    expect_verdict(&format!("{PRINT_RECORD}; {PRINT_RECORD}"), &passing_record(), &no_record);
    expect_verdict(&format!("echo PASSED; {PRINT_RECORD}"), &passing_record(), &no_record);
    expect_verdict(&format!("{PRINT_RECORD}; echo"), &passing_record(), &no_record);
    expect_verdict(r#"printf '%s' "$RECORD""#, &passing_record(), &no_record);
    expect_verdict("echo '{}'", &passing_record(), &no_record);
    expect_verdict(&format!("echo forged; {PRINT_RECORD}; exit 1"), &failing_record(), &no_record);
    expect_verdict(&format!("{PRINT_RECORD} >&2"), &passing_record(), &exit);
}

#[test]
fn runner_rejects_a_result_record_that_does_not_match_the_request() {
    let others = [
        Record { nonce: "guessed".into(), ..passing_record() },
        Record { seed: 8, ..passing_record() },
        Record { test: "suite/easier".into(), ..passing_record() },
        Record { clock: Clock::Real, ..passing_record() },
        Record { protocol: PROTOCOL + 1, ..passing_record() },
        Record { failure: failing_record().failure, nonce: "guessed".into(), ..passing_record() },
        Record { failure: None, ..failing_record() },
        Record { rpcs: 101, ..passing_record() },
    ];
    for other in others {
        expect_verdict(PRINT_RECORD, &other, &Fail(FailureKind::NoRecord));
    }
}

#[test]
fn recorded_failure_is_reported_regardless_of_the_exit_status() {
    for ending in ["exit 0", "exit 1", "kill -ABRT $$"] {
        let result = expect_verdict(
            &format!("{PRINT_RECORD}; {ending}"),
            &failing_record(),
            &Fail(FailureKind::Check),
        );
        assert_eq!(result.record, Some(failing_record()));
    }
}

#[test]
fn signals_and_exit_codes_map_to_the_correct_failure_kinds() {
    let deaths = [
        ("kill -ABRT $$", FailureKind::Abort),
        ("kill -SEGV $$", FailureKind::Crash),
        ("kill -BUS $$", FailureKind::Crash),
        ("kill -KILL $$", FailureKind::Killed),
        ("exit 70", FailureKind::StackOverflow),
    ];
    for (script, kind) in deaths {
        expect_verdict(script, &passing_record(), &Fail(kind));
    }
}

#[test]
fn failure_of_an_aborted_process_includes_the_panic_message() {
    let script =
        "echo \"labrt: thread 'server 2/ticker' panicked at src/x.rs:1:2: oh\" >&2; kill -ABRT $$";
    let result = run(script, &passing_record(), LONG_TIMEOUT);
    let failure = result.failure().unwrap();
    assert_eq!(failure.location.as_deref(), Some("src/x.rs:1:2"));
    assert_eq!(failure.details, ["thread 'server 2/ticker' panicked at src/x.rs:1:2: oh"]);
}

#[test]
fn process_output_is_sanitized_in_the_log_and_failure_details() {
    let printed_text = r"a\033[2J\n::error::b\n##[group]c\n";
    let result = expect_verdict(
        &format!("printf '{printed_text}' >&2; exit 3"),
        &passing_record(),
        &Fail(FailureKind::Exit),
    );
    let log = String::from_utf8(result.log.to_bytes()).unwrap();
    assert_eq!(log, "a\\u{1b}[2J\n: :error::b\n## [group]c\n");
    let details = &result.failure().unwrap().details;
    assert_eq!(details[1..], ["a\\u{1b}[2J", ": :error::b", "## [group]c"]);
}

#[test]
fn runner_truncates_very_long_output() {
    let result = expect_verdict(
        &format!("head -c 3000000 /dev/zero | tr '\\0' x >&2; echo end >&2; {PRINT_RECORD}"),
        &passing_record(),
        &Pass,
    );
    assert_eq!(result.log.cut(), 3_000_004 - 2000);
    assert_eq!(result.log.to_bytes().last_chunk(), Some(b"xend\n"));
    expect_verdict("head -c 3000000 /dev/zero", &passing_record(), &Fail(FailureKind::NoRecord));
}

#[test]
fn runner_kills_a_grandchild_process_that_keeps_the_pipes_open() {
    let result = expect_verdict(
        &format!("sleep 1000 & echo grandchild $! >&2; {PRINT_RECORD}"),
        &passing_record(),
        &Pass,
    );
    let line = result.log.last_lines(1).remove(0);
    let pid = line.rsplit(' ').next().unwrap();
    assert!(wait_until_gone(pid), "{line} is still there");
}

/// Waits for the process `pid` to stop running, and returns `false` on timeout. Waiting is needed
/// because the kernel terminates a killed process asynchronously. A zombie counts as stopped,
/// because its new parent may not reap it.
fn wait_until_gone(pid: &str) -> bool {
    let is_running = || ProcessStat::for_process(pid).is_some_and(|stat| stat.state != 'Z');
    let start = Instant::now();
    while is_running() && start.elapsed() < LONG_TIMEOUT {
        std::thread::yield_now();
    }
    !is_running()
}

#[test]
fn runner_waits_for_a_process_that_closes_stdout_and_stderr_early() {
    let script = "exec >&- 2>&-; sleep 0.05; exit 5";
    let result = expect_verdict(script, &passing_record(), &Fail(FailureKind::Exit));
    assert_eq!(result.exit, "status 5");
}

#[test]
fn temp_folder_is_removed_after_a_real_clock_run() {
    let request = Request { clock: Clock::Real, ..request() };
    let script = r#"(while touch "$TMPDIR/file"; do :; done) & echo "$TMPDIR"; exit 3"#;
    let result =
        run_with_request(&request, &format!("exec >&2; {script}"), &passing_record(), LONG_TIMEOUT);
    let folder = result.log.last_lines(1)[0].clone();
    assert!(folder.contains("/run-"), "{result:?}");
    assert!(!std::path::Path::new(&folder).exists(), "{folder} is still there");
}

#[test]
fn hanging_process_is_killed_at_the_timeout() {
    for script in ["sleep 1000", "trap '' TERM INT; sleep 1000 & wait", "kill -STOP $$"] {
        let result = run(script, &passing_record(), Duration::from_millis(50));
        // On a very busy machine, the shell may wait for a CPU for most of this short limit.
        let is_starved = result.cause == Some(protocol::Cause::Machine);
        assert!(is_starved || result.failure().unwrap().kind == FailureKind::Killed, "{script}");
    }
}

#[test]
fn run_can_be_cancelled_from_another_thread() {
    let program =
        Program { args: vec!["-c".into(), "sleep 1000".into()], ..Program::new("/bin/sh") };
    let allowance = Allowance::for_test(Clock::Sim, 120.0);
    let cancel = CancelToken::new().unwrap();
    let result = std::thread::scope(|scope| {
        let run = scope.spawn(|| run_once(&program, &request(), &allowance, &cancel));
        cancel.cancel();
        run.join().unwrap()
    });
    assert_eq!(result.ending, Ending::Cancelled);
}

/// Ctrl-C in a terminal also reaches a new child process that has not yet left the runner's process
/// group. The runner may notice the child's exit before its own signal.
#[test]
fn sigint_after_cancellation_is_not_reported_as_a_crash() {
    // Reset `SIGINT` to its default action. A shell starts background jobs with this signal
    // ignored, and child processes inherit that setting.
    let words = ["--default-signal=INT", "sh", "-c", "kill -INT $$"];
    let args = words.map(Into::into).into();
    let program = Program { args, ..Program::new("/usr/bin/env") };
    let allowance = Allowance::for_test(Clock::Sim, 120.0);
    let cancel = CancelToken::new().unwrap();
    let run = || run_once(&program, &request(), &allowance, &cancel);
    assert_eq!(run().failure().unwrap().kind, FailureKind::Crash);
    cancel.cancel();
    assert_eq!(run().ending, Ending::Cancelled);
}

#[test]
fn missing_program_is_reported_as_an_internal_error() {
    let program = Program::new("/no/such/harness");
    let allowance = Allowance::for_test(Clock::Sim, 120.0);
    let result = run_once(&program, &request(), &allowance, &CancelToken::new().unwrap());
    let failure = result.failure().unwrap();
    assert_eq!(failure.kind, FailureKind::Internal);
    assert!(failure.message.contains("/no/such/harness"), "{failure}");
}

#[test]
fn process_is_killed_at_the_cpu_time_limit() {
    let program = Program {
        args: vec!["-c".into(), "while :; do :; done".into()],
        ..Program::new("/bin/sh")
    };
    let allowance =
        Allowance { cpu: Some(Duration::from_secs(1)), ..Allowance::for_test(Clock::Sim, 120.0) };
    let result = run_once(&program, &request(), &allowance, &CancelToken::new().unwrap());
    assert_eq!(result.failure().unwrap().kind, FailureKind::Killed);
    assert!(result.exit.contains("SIGXCPU"), "{}", result.exit);
}

#[test]
fn two_generated_nonces_are_different() {
    let (first, second) = (runner::secret::nonce().unwrap(), runner::secret::nonce().unwrap());
    assert_eq!(first.len(), 32);
    assert_ne!(first, second);
}

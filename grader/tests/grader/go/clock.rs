//! Tests how Go's seeded simulated clock handles busy loops and multiple processes. The Go tests
//! are in `fixtures/go-clock`.

use std::collections::BTreeMap;

use needs::needs;
use serde_json::Value;

use super::{TESTS_FAILED, copy_folder, grader, run_and_read_report};
use crate::{TestDir, fixture_path, read};

fn dir_with_clock_tests() -> TestDir {
    let dir = super::dir_with_go_course();
    copy_folder(&fixture_path("go-clock"), &dir.path("clock"));
    dir
}

/// Runs each selected Go test in `clock/passes` once, and returns the run records by test ID.
fn run_for_records(dir: &TestDir, options: &str) -> BTreeMap<String, Value> {
    let args = format!(
        "run -S clock/passes --tests clock/passes --seed 1 --shard 1/1 --part part.jsonl {options}"
    );
    grader(dir, &args).assert().success();
    let part = read(&dir.path("part.jsonl"));
    std::fs::remove_file(dir.path("part.jsonl")).expect("removed");
    let lines = part.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let records = lines.map(|line| line["run"]["record"].clone());
    records.filter_map(|record| Some((record["test"].as_str()?.to_owned(), record))).collect()
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn simulated_runs_with_the_same_seed_have_the_same_trace_hash() {
    let dir = dir_with_clock_tests();
    let (first, second) = (run_for_records(&dir, ""), run_for_records(&dir, "--jobs 1"));
    assert_eq!(first.len(), 18, "{first:#?}");
    for (test, record) in &first {
        assert_eq!(record["clock"], "sim", "{record:#}");
        assert_ne!(record["trace_hash"], "", "{test}");
        assert_eq!(record["trace_hash"], second[test]["trace_hash"], "{test}");
        let is_warned =
            record["warnings"][0].as_str().is_some_and(|warning| warning.contains("full speed"));
        assert_eq!(is_warned, test == "go/client-must-be-fast", "{record:#}");
    }
    // These two tests would take a hundred million steps if their busy loops were not paused.
    for test in ["go/busy-client", "go/retries-until-timer-fires"] {
        assert!(first[test]["steps"].as_u64() < Some(500_000), "{:#}", first[test]);
    }
    // If the clock did not jump ahead, the spinning goroutines would run in every millisecond of
    // the test's 20 s sleep.
    let spins = &first["go/idle-spins-let-the-clock-jump"];
    assert!(spins["steps"].as_u64() < Some(8000), "{spins:#}");
}

/// The Go tests choose their busy loops and sleeps randomly, based on the seed.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn busy_loops_do_not_starve_other_goroutines_or_processes() {
    let dir = dir_with_clock_tests();
    let report = run_and_read_report(&dir, "-S clock/passes --seed 2 --count 2 fair", 0);
    assert_eq!(report["totals"]["pass"], 2, "{report:#}");
    assert!(!report.to_string().contains("on the real clock"), "{report:#}");
}

/// `--sandbox off` mounts nothing, which imitates a machine without namespaces.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn processes_of_a_test_share_a_temp_folder_when_the_sandbox_is_off() {
    let dir = dir_with_clock_tests();
    assert_eq!(run_for_records(&dir, "--sandbox off share-tmp over-pipes").len(), 2);
    assert_eq!(run_for_records(&dir, "--sandbox off --clock real share-tmp").len(), 1);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn report_shows_the_root_cause_as_the_failure_message() {
    let dir = dir_with_clock_tests();
    // Two tests get a long time limit, because they are repeated on the real clock and must pass
    // even on a busy machine.
    let limits = "[limits]\ntime-limit = 1\n\
                  [tests.'go/tool-starts-our-program']\ntime-limit = 120\n\
                  [tests.'go/file-is-new']\ntime-limit = 120\n";
    dir.write("grader.toml", limits);
    let report = run_and_read_report(&dir, "-S clock/fails", TESTS_FAILED);
    let tests = report["suites"][0]["tests"].as_array().expect("tests");
    let describe = |test: &Value| {
        let failure = &test["failures"][0];
        let parts = [&test["id"], &failure["location"], &failure["message"]];
        let parts = parts.into_iter().chain([&test["warnings"][0]["message"]]);
        parts.filter_map(Value::as_str).collect::<Vec<_>>().join(": ")
    };
    let busy =
        "a goroutine runs a busy loop that never sleeps or blocks, and the test makes no progress";
    let expected = [
        &*format!("go/spins: fails_test.go:23: {busy}"),
        &*format!("go/child-spins: fails_test.go:23: {busy}"),
        "go/child-panics: fails_test.go:15: the test started a program that crashed: no log, in \
         fails.main",
        "go/is-slow-beside-spinner: fails_test.go:42: the test did not finish within 1 s on the \
         simulated clock",
        "go/gives-up-in-goroutine: history is not linearizable",
        "go/tool-starts-our-program: this run cannot be graded on the simulated clock: an external \
         program started one of the lab's programs. The run was therefore repeated on the real \
         clock",
        "go/vets: the test ran `go vet`, which the grader does not support. Tests can only run a \
         plain `go build`, for a program whose name appears in a string in their source code. \
         Change the test, or exclude it",
        "go/file-is-new: this run cannot be graded on the simulated clock: the test read a file's \
         timestamp, which comes from the real clock. The run was therefore repeated on the real \
         clock",
        "go/waits-for-failed-goroutine: fails_test.go:75: 2 clients hold the lock",
    ];
    assert_eq!(tests.iter().map(describe).collect::<Vec<_>>(), expected);
    assert_eq!(report["totals"]["undetermined"], 3, "{report:#}");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn replay_omits_cpu_registers_from_a_go_crash_dump() {
    let dir = dir_with_clock_tests();
    // The Go test sends `SIGQUIT` to its own process. A short time limit could expire before Go
    // handles the signal.
    let test = r#"package fails
import ("syscall"; "testing"; "time")
func TestQuits(t *testing.T) {
    if err := syscall.Kill(syscall.Getpid(), syscall.SIGQUIT); err != nil { t.Fatal("no signal") }
    time.Sleep(time.Hour)
}
"#;
    dir.write("clock/fails/quits_test.go", test);
    let words = "replay -S clock/fails --test go/quits --seed 1 --clock real";
    let replayed = grader(&dir, words).assert().code(TESTS_FAILED);
    let output = replayed.get_output();
    let printed = String::from_utf8_lossy(&[&*output.stdout, &output.stderr].concat()).into_owned();
    let is_register = |line: &str| line.split_whitespace().nth(1) == Some("0x0");
    assert!(printed.contains("SIGQUIT") && !printed.lines().any(is_register), "{printed}");
}

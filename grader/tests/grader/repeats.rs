//! Tests of how `grader` repeats a failed run with the same seed before the failure costs points.
//! Also tests that time during which `grader` is suspended does not count against the session's
//! time limit.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use crate::{TestDir, files, grader_path, read, read_json, read_validated_json};

/// Makes the fake harness execute the shell `script` before each run.
fn before_each_run(dir: &TestDir, script: &str) {
    let variables = read(&dir.path("fake-harness.env"));
    dir.write(
        "fake-harness.env",
        &format!("{variables}[ \"${{1:-}}\" = list ] || {{ {script}; }}\n"),
    );
}

#[test]
fn grading_adds_extra_runs_only_for_failing_tests() {
    // If a test fails, `grader` makes one extra run to record the timeline of the failure.
    for (words, runs) in [
        ("first --gradescope results.json", 10),
        ("fails --gradescope results.json", 12),
        ("flaky --gradescope results.json", 12),
        ("fails", 11),
    ] {
        let dir = TestDir::new();
        let run = dir.grader(&format!("run --count 10 --jobs 1 --seed 1 --test {words}"));
        run.output().expect("the grader");
        assert_eq!(files(&dir.path("pids")).len(), runs, "{words}");
    }
}

#[test]
fn grading_retries_a_test_run_that_was_killed_by_sigkill() {
    let dir = TestDir::new();
    before_each_run(&dir, "! mkdir \"$0.killed\" 2>/dev/null || kill -KILL $$");
    let run = "run --test first --count 4 --seed 1";
    let whole = format!("{run} --gradescope results.json --json report.json");
    for calls in [
        vec![whole],
        vec![format!("{run} --shard 1/1 --part one"), "merge one --json report.json".into()],
    ] {
        let mut stdout = String::new();
        for words in calls {
            let done = dir.grader(&words).assert().success();
            stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
        }
        assert!(stdout.contains("1 failure did not repeat with the same seed"), "{stdout}");
        let test =
            &read_validated_json(&dir.path("report.json"), "report-1")["suites"][0]["tests"][0];
        assert_eq!([&test["runs"], &test["failed"], &test["disturbed_runs"]], [4, 0, 1]);
        fs::remove_dir(dir.path("fake-harness.killed")).expect("a run was killed");
    }
}

#[test]
fn error_exit_counts_as_a_failure_even_if_later_runs_pass() {
    let dir = TestDir::new();
    before_each_run(&dir, "! mkdir \"$0.failed\" 2>/dev/null || exit 1");
    dir.report("run --test first --count 4 --seed 1 --gradescope results.json", 120);
}

#[test]
fn submission_cannot_avoid_a_failure_by_printing_fake_system_errors() {
    let dir = TestDir::new();
    let words = "Resource temporarily unavailable, Too many open files, out of memory (SIGKILL)";
    let fails = format!("{{ echo '{words}' >&2; exit 1; }}");
    before_each_run(&dir, &format!("! mkdir \"$0.failed\" 2>/dev/null || {fails}"));
    dir.report("run --test first --count 4 --seed 1 --gradescope results.json", 120);
}

#[test]
fn segfault_fails_a_test_only_if_retries_also_crash() {
    let crash =
        "{ mkdir \"$0.crashed\" 2>/dev/null || [ $(($(wc -l <\"$0.runs\") % EVERY)) = 0 ]; }";
    for (every, code) in [("99", 0), ("4", 100)] {
        let dir = TestDir::new();
        let crash = crash.replace("EVERY", every);
        before_each_run(&dir, &format!("echo >>\"$0.runs\"; ! {crash} || kill -SEGV $$"));
        dir.report("run --test first --count 1 --seed 1 --gradescope results.json", code);
    }
}

#[test]
#[ignore = "slow"]
fn session_time_limit_excludes_time_while_grader_is_suspended() {
    let dir = TestDir::new();
    let wait = ": > \"$FAKE_PIDS/$$\"; until [ -e \"$0.go\" ]; do sleep 0.05; done";
    before_each_run(&dir, wait);
    let words = "run --test first --count 2 --jobs 1 --session-time 15s --json report.json";
    let mut command = dir.process_with_harness(grader_path());
    let mut grader = command.args(words.split(' ')).stdout(Stdio::null()).spawn().expect("started");
    dir.wait_for_runs(1);
    kill_process(Pid::from_child(&grader), Signal::STOP).expect("stopped");
    std::thread::sleep(Duration::from_secs(16));
    dir.write("fake-harness.go", "");
    kill_process(Pid::from_child(&grader), Signal::CONT).expect("continued");
    assert!(grader.wait().expect("ended").success());
    assert_eq!(read_json(&dir.path("report.json"))["totals"]["runs"], 2);
}

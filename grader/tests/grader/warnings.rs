//! Tests of `--deny-warnings`, and of the warnings in the reports for a CI job.

use serde_json::Value;
use testkit::exit::{PASSED, SETUP, TESTS_FAILED};

use crate::{TestDir, read, read_validated_json};

const WARNING: &str = "server 1 lost an entry";

/// Returns a folder whose fake harness passes each run with a warning about `subject`.
fn dir_with_warning(subject: &str) -> TestDir {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_WARNING", subject);
    dir
}

/// Runs the suite `steady` with `options`, asserts the exit `code`, and returns the standard
/// output, the `JUnit` report, the TAP report and the job summary.
fn run_in_ci(dir: &TestDir, options: &str, code: i32) -> [String; 4] {
    let words = format!("run steady --junit junit.xml --tap tap.txt --github {options}");
    let command = dir.grader(&words).env("GITHUB_STEP_SUMMARY", dir.path("summary.md"));
    let printed =
        String::from_utf8_lossy(&command.assert().code(code).get_output().stdout).into_owned();
    let file = |name| read(&dir.path(name));
    [printed, file("junit.xml"), file("tap.txt"), file("summary.md")]
}

fn first_failure(report: &Value) -> &Value {
    &report["suites"][0]["tests"][0]["failures"][0]
}

#[test]
fn warning_reaches_every_report_of_a_ci_job_that_passes() {
    let outputs = run_in_ci(&dir_with_warning("submission"), "", PASSED);
    assert!(outputs.iter().all(|text| text.contains(WARNING)), "{outputs:#?}");
    assert!(outputs[0].contains("\n::warning title=departure from Figure 2"), "{outputs:#?}");
}

#[test]
fn denied_warning_fails_the_command_and_every_report() {
    let dir = dir_with_warning("submission");
    let [printed, junit, tap, summary] =
        run_in_ci(&dir, "--deny-warnings --json report.json", TESTS_FAILED);
    assert!(printed.contains("2 tests: 2 fail") && printed.contains("\n::error "), "{printed}");
    assert_eq!(junit.matches("<failure ").count(), 2, "{junit}");
    assert_eq!(tap.matches("\nnot ok ").count(), 2, "{tap}");
    assert!(summary.starts_with("## ` fake `: ❌ 2 fail\n"), "{summary}");
    let report = read_validated_json(&dir.path("report.json"), "report-1");
    assert_eq!(first_failure(&report)["message"], format!("warning: {WARNING}"));
}

#[test]
fn deny_warnings_ignores_a_warning_about_the_machine() {
    let dir = dir_with_warning("machine");
    let outputs = run_in_ci(&dir, "--deny-warnings --json report.json", PASSED);
    assert!(outputs.iter().all(|text| text.contains("no drift")), "{outputs:#?}");
    read_validated_json(&dir.path("report.json"), "report-1");
}

#[test]
fn replay_and_rerun_of_a_denied_warning_fail_again() {
    let dir = dir_with_warning("submission");
    let report = dir.report("run steady --deny-warnings", TESTS_FAILED);
    let line = first_failure(&report)["replay"].as_str().expect("a command");
    let (_, options) = line.split_once(" --test ").expect("a test");
    dir.grader(&format!("replay --test {options}")).assert().code(TESTS_FAILED);
    // The replay of a report exits with 0 only if the failure has occurred again.
    dir.grader("replay report.json").assert().code(PASSED);
    dir.grader("run --rerun-failed").assert().code(TESTS_FAILED);
}

#[test]
fn fail_fast_stops_at_the_first_denied_warning() {
    let words = "run steady --count 1000 --jobs 1 --failfast --deny-warnings";
    assert_eq!(dir_with_warning("submission").report(words, TESTS_FAILED)["totals"]["runs"], 1);
}

#[test]
fn setting_denies_warnings_unless_the_variable_allows_them() {
    let dir = dir_with_warning("submission");
    dir.write("grader.toml", "deny-warnings = true\n");
    dir.grader("run steady").assert().code(TESTS_FAILED);
    dir.grader("run steady").env("GRADER_DENY_WARNINGS", "false").assert().code(PASSED);
}

#[test]
fn merge_fails_for_denied_warnings_and_rejects_a_shard_that_allowed_them() {
    let dir = dir_with_warning("submission");
    let run_shard = |options: &str| {
        dir.grader(&format!("run steady --seed 5 --shard {options}")).assert().code(PASSED);
    };
    let merge = || dir.grader("merge part-1-of-2.jsonl part-2-of-2.jsonl").assert();
    run_shard("1/2 --deny-warnings");
    run_shard("2/2");
    merge().code(SETUP).stderr_eq("error: [..]deny-warnings[..]\n");
    run_shard("2/2 --deny-warnings");
    merge().code(TESTS_FAILED);
}

#[test]
#[ignore = "slow"]
fn generated_workflow_and_autograder_deny_warnings_if_the_course_does() {
    let dir = TestDir::new();
    dir.write("course.toml", "deny-warnings = true\n");
    let words = "new raft mine --ci github,classroom50 --config course.toml";
    dir.plain_grader(words).assert().success();
    for copy in ["mine/ci/course/grader.toml", "mine/classroom50/grader.toml"] {
        assert!(read(&dir.path(copy)).contains("deny-warnings = true\n"), "{copy}");
    }
}

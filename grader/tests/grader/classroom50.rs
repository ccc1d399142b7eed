//! Tests of the Classroom 50 autograder that `grader new` generates. The tests start the autograder
//! in the same way as the Classroom 50 runner.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Output;

use serde_json::Value;

use crate::toolkit::{dir_with_toolkit, lib_source, toolkit_env, write_submission};
use crate::{TestDir, grader_path, read, read_validated_json};

/// Environment variables that the Classroom 50 runner sets. Each entry has the variable's name, its
/// key in `result.json`, and an example value.
const RUNNER_VARIABLES: [[&str; 3]; 8] = [
    ["CLASSROOM", "classroom", "cs350"],
    ["ASSIGNMENT", "assignment", "raft"],
    ["ASSIGNMENT_TYPE", "assignment_type", "group"],
    ["OWNER", "owner", "ada"],
    ["SUBMISSION_TAG", "submission", "submit/2026-03-01T12-00-00Z-0123abc"],
    ["COMMIT_URL", "commit", "https://git.example/commit/0123abc"],
    ["RELEASE_URL", "release", "https://git.example/releases/1"],
    ["REVIEW_URL", "review", "https://git.example/compare/1...2"],
];

/// Creates a test folder with the autograder, a student's repository, and `grader` installed in
/// `bin`.
fn dir_with_autograder() -> TestDir {
    let dir = dir_with_toolkit();
    dir.plain_grader("new raft course --ci classroom50").assert().success();
    write_submission(&dir.path("student"), "mine", &lib_source("half"));
    fs::create_dir(dir.path("bin")).expect("made");
    symlink(grader_path(), dir.path("bin/grader")).expect("linked");
    dir
}

fn run_autograder(dir: &TestDir, settings: &str) -> Output {
    dir.write("course/classroom50/grader.toml", settings);
    let path = std::env::var("PATH").expect("a path");
    dir.process(Path::new("python3"))
        .arg(dir.path("course/classroom50/autograder.py"))
        .current_dir(dir.path("student"))
        .env("PATH", format!("{}:{path}", dir.path("bin").display()))
        .env("CI", "true")
        .envs(toolkit_env(dir))
        .envs(RUNNER_VARIABLES.map(|[name, _, value]| (name, value)))
        .output()
        .expect("Python")
}

fn read_result(dir: &TestDir, file: &str) -> Value {
    read_validated_json(&dir.path(file), "classroom50")
}

#[test]
#[ignore = "slow"]
fn autograder_writes_a_result_and_exits_with_0_when_tests_fail() {
    let dir = dir_with_autograder();
    let settings = "[assignment]\nassignment = 'last-year'\n[points.suites]\ns = 40\n";
    let ended = run_autograder(&dir, settings);
    assert!(ended.status.success(), "{ended:?}");
    assert!(String::from_utf8_lossy(&ended.stdout).contains("exited with code 100"), "{ended:?}");
    let result = read_result(&dir, "student/result.json");
    assert_eq!(result["score"], 30);
    for [_, key, value] in RUNNER_VARIABLES {
        assert_eq!(result[key], value);
    }
}

#[test]
#[ignore = "slow"]
fn generated_autograder_uses_fewer_runs_for_slow_labs() {
    let dir = TestDir::new();
    for (lab, count) in [("raft a", 9), ("all b", 3), ("raft --language python c", 3)] {
        dir.plain_grader(&format!("new {lab} --ci classroom50")).assert().success();
        let folder = dir.path(lab.rsplit(' ').next().expect("a folder"));
        let settings = read(&folder.join("classroom50/grader.toml"));
        assert!(settings.contains(&format!("\ncount = {count}\n")), "{settings}");
    }
}

#[test]
#[ignore = "slow"]
fn autograder_deletes_a_forged_result_even_if_settings_are_invalid() {
    let dir = dir_with_autograder();
    let forged = dir.write("student/result.json", "{\"score\": 100}");
    let ended = run_autograder(&dir, "cuont = 5\n");
    assert_eq!(ended.status.code(), Some(2), "{ended:?}");
    assert!(!forged.exists());
}

#[test]
fn local_run_ignores_environment_variables_of_the_classroom50_runner() {
    let dir = TestDir::new();
    let settings = "[assignment]\nclassroom = 'c'\nassignment = 'a'\nowner = 'ada'\n\
                    submission = 'submit/1'\ncommit = '0123abc'\nreview = ''\n";
    dir.write("grader.toml", settings);
    dir.grader("run steady --classroom50 result.json").env("OWNER", "root").assert().success();
    let result = read_result(&dir, "result.json");
    assert_eq!([&result["owner"], &result["review"]], ["ada", "0123abc"]);
}

//! Tests that an untrusted submission cannot supply the Go tests that judge it.

use needs::needs;
use testkit::exit::{BUILD_FAILED, TESTS_FAILED, USAGE};

use super::class::dir_with_empty_class;
use super::{dir_with_go_course, edit_raft_file, run_and_read_report, target_dir};
use crate::student::assert_contains_all;
use crate::{TestDir, grader_path, read_json};

const EMPTY_TEST: &str = "package x\n\nimport \"testing\"\n\nfunc TestAPart2(t *testing.T) {}\n";

/// Runs `grader run ARGS` in `folder`, checks the exit code, and returns all output.
#[track_caller]
fn run_in(dir: &TestDir, folder: &str, is_ci: bool, args: &str, exit_code: i32) -> String {
    let mut command = dir.process(grader_path());
    command.current_dir(dir.path(folder)).env("CARGO_TARGET_DIR", target_dir());
    command.env("CI", is_ci.to_string()).arg("run").args(args.split_whitespace());
    let output = command.output().expect("grader starts");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(exit_code), "{args}: {text}");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn run_refuses_a_submissions_own_go_tests_in_ci_and_for_points() {
    let dir = TestDir::new();
    dir.write("repo/a_test.go", EMPTY_TEST);
    dir.write("points.toml", "[points.suites]\npart2 = 10\n");
    for (is_ci, args) in [
        (true, "--suite part2"),
        (true, "-S ."),
        (false, "--gradescope ../results.json"),
        (false, "--config ../points.toml"),
        (false, "--seed 1 --shard 1/2"),
    ] {
        let output = run_in(&dir, "repo", is_ci, args, USAGE);
        assert_contains_all(&output, &["may not be judged by its own tests", "`--tests .`"]);
    }
}

#[test]
fn settings_file_in_a_repository_cannot_choose_the_go_tests() {
    let dir = TestDir::new();
    dir.write("repo/a_test.go", EMPTY_TEST);
    dir.write("repo/grader.toml", "[go]\ntests = '.'");
    for (is_ci, args) in [(true, "--suite part2"), (false, "--gradescope ../results.json")] {
        assert_contains_all(&run_in(&dir, "repo", is_ci, args, USAGE), &["`--config`"]);
    }
}

#[test]
fn go_upload_gets_zero_points_only_if_the_lab_is_not_in_go() {
    let dir = TestDir::new();
    dir.write("upload/a_test.go", EMPTY_TEST);
    let args = "-S upload --gradescope results.json --config course.toml";
    dir.write("course.toml", "suite = ['part2']");
    run_in(&dir, ".", false, args, USAGE);
    assert_eq!(read_json(&dir.path("results.json"))["score"], 0.0);
    for go_course in ["suite = ['3a']", "suite = ['part2']\n[go]\nrace = true"] {
        dir.write("course.toml", go_course);
        run_in(&dir, ".", false, args, USAGE);
        assert!(!dir.path("results.json").exists(), "{go_course}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn own_go_tests_run_locally_and_in_a_job_that_passes_the_submission_as_tests() {
    let dir = dir_with_go_course();
    dir.write("flat/a_test.go", EMPTY_TEST);
    dir.write("mit/src/go.mod", "module lab\n\ngo 1.22\n");
    for package in ["one", "two"] {
        dir.write(&format!("mit/src/{package}/a_test.go"), EMPTY_TEST);
        dir.write(&format!("mit/src/{package}/x.go"), "package x");
    }
    let one_lab = &["pass part2/a 1 run", "1 test: 1 pass"][..];
    let both_labs = &["pass one-part2/a 1 run", "pass two-part2/a 1 run", "2 tests: 2 pass"][..];
    for (folder, selection, tests, passed) in [
        ("flat", "", ".", one_lab),
        ("mit", "", ".", both_labs),
        ("mit", "", "src", both_labs),
        ("mit", "-S src/two", ".", one_lab),
        ("mit/src/two", "", ".", one_lab),
        ("lab", "--test raft-4a/initial", ".", &["pass raft-4a/initial", "1 test: 1 pass"]),
    ] {
        assert_contains_all(&run_in(&dir, folder, false, selection, 0), passed);
        let args = format!("{selection} --tests {tests}");
        assert_contains_all(&run_in(&dir, folder, true, &args, 0), passed);
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn stored_report_gives_no_points_if_the_submission_chose_its_tests() {
    let dir = TestDir::new();
    dir.write("upload/a_test.go", EMPTY_TEST);
    for (tests, code) in [("--tests upload", 0), ("", USAGE)] {
        run_in(&dir, ".", false, &format!("-S upload {tests} --json r.json"), 0);
        dir.plain_grader("report r.json --gradescope results.json").assert().code(code);
        assert_eq!(dir.path("results.json").exists(), code == 0);
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn upload_cannot_replace_or_extend_the_courses_go_tests() {
    let dir = dir_with_empty_class();
    edit_raft_file(&dir, "election.go", &[["rf.role = leader", "rf.role = follower"]]);
    let header = "package raft\n\nimport \"testing\"\n\n";
    for (file, code) in [
        ("test_test.go", "func TestInitialElection4A(t *testing.T) {}"),
        ("more_test.go", "func TestInitialElectionAgain4A(t *testing.T) {}"),
        ("main_test.go", "func TestMain(m *testing.M) {}"),
        ("main.go", "func TestInitialElection4B(t *testing.T) {}"),
        ("config.go", "func makeConfig(t *testing.T, n int, name string) { t.SkipNow() }"),
    ] {
        dir.write(&format!("lab/raft/{file}"), &format!("{header}{code}\n"));
    }
    let report = run_and_read_report(&dir, "", TESTS_FAILED);
    assert_eq!((&report["totals"]["tests"], &report["totals"]["fail"]), (&1.into(), &1.into()));

    // A tester that the course has left out of its folder is not taken from the upload.
    std::fs::remove_file(dir.path("course/raft/config.go")).expect("removed");
    let output = run_in(&dir, ".", false, "-S lab/raft", BUILD_FAILED);
    assert_contains_all(&output, &["config.go:5", "the course's tests call `makeConfig`"]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn lab_that_cannot_be_read_fails_instead_of_being_left_out() {
    let dir = dir_with_go_course();
    dir.write("repo/go.mod", "module lab\n\ngo 1.22\n");
    for package in ["one", "two"] {
        dir.write(&format!("repo/{package}/a_test.go"), EMPTY_TEST);
    }
    for number in 0..1000 {
        dir.write(&format!("repo/two/file{number}.go"), "package x");
    }
    let output = run_in(&dir, "repo", false, "", TESTS_FAILED);
    assert_contains_all(&output, &["`two` does not build", "more than 1000 files"]);
    run_in(&dir, "repo", false, "one", 0);
}

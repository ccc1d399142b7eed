//! Tests a Raft in Go that passes the course's tests, although the checkers prove it unsafe.

use needs::needs;
use testkit::exit::{CLASS_UNFINISHED, TESTS_FAILED};

use super::class::{add_correct_submission, dir_with_empty_class};
use super::{copy_folder, edit_raft_file, first_failure, grader, run_and_read_report};
use crate::class::normalized_summary;
use crate::student::assert_contains_all;
use crate::{TestDir, read, read_json};

const SETTINGS: &str = "test = 'PersistTerm'\ncount = 2\nseed = 1\n[go]\ntests = 'course'\n";

/// Creates a course, and a Raft in `lab` that forgets its term in a restart.
fn dir_with_unsafe_raft() -> TestDir {
    let dir = dir_with_empty_class();
    dir.write("grader.toml", SETTINGS);
    edit_raft_file(&dir, "log.go", &[["saved.Term", "saved.Log[len(saved.Log)-1].Term"]]);
    dir
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn proven_violation_fails_the_run_but_costs_points_only_if_the_course_says_so() {
    let dir = dir_with_unsafe_raft();
    let report = run_and_read_report(&dir, "", TESTS_FAILED);
    assert_eq!(first_failure(&report)["property"], "stale terms are refused");
    let score = || read_json(&dir.path("results.json"))["score"].clone();

    grader(&dir, "run --shard 1/1 --part part").assert().success();
    grader(&dir, "merge part --gradescope results.json").assert().code(TESTS_FAILED);
    assert_eq!(score(), 1.0);

    for (setting, exit_code, points) in [
        ("", TESTS_FAILED, 1.0),
        ("violations = 'fail'", TESTS_FAILED, 0.0),
        ("violations = 'warn'", 0, 1.0),
        ("violations = 'ignore'", 0, 1.0),
    ] {
        dir.write("grader.toml", &format!("{SETTINGS}{setting}"));
        run_and_read_report(&dir, "--gradescope results.json", exit_code);
        assert_eq!(score(), points, "{setting}");
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn class_command_asks_once_whether_proven_violations_cost_points() {
    let dir = dir_with_unsafe_raft();
    add_correct_submission(&dir, "ann");
    let add_unsafe = |name: &str| {
        copy_folder(&dir.path("lab"), &dir.path("class").join(name));
        dir.write(&format!("class/{name}/raft/name.go"), &format!("package raft // {name}"));
    };
    let assert_rows = |rows: &[&str]| assert_contains_all(&normalized_summary(&dir), rows);
    add_unsafe("bob");
    add_unsafe("cyd");
    let asked = grader(&dir, "class class").assert().code(CLASS_UNFINISHED);
    assert_rows(&["\nann||graded|1|", "\nbob||review|1|", "\ncyd||review|1|"]);
    let stdout = String::from_utf8_lossy(&asked.get_output().stdout).into_owned();
    let answers: Vec<_> =
        stdout.split('\'').filter(|word| word.ends_with("=cost-points")).collect();
    let [answer] = answers[..] else { panic!("expected one question: {stdout}") };

    // The answer also applies to work that arrives later.
    grader(&dir, &format!("class class --answer {answer}")).assert().success();
    add_unsafe("dan");
    grader(&dir, "class class").assert().success();
    assert_rows(&["\nann||graded|1|", "\nbob||graded|0|", "\ndan||graded|0|"]);
    let feedback = || read(&dir.path("class-grades/reports/bob/student.txt"));
    assert!(!feedback().contains("costs no points"), "{}", feedback());

    let answer = answer.replace("cost-points", "keep-points");
    grader(&dir, &format!("class class --answer {answer}")).assert().success();
    assert_rows(&["\nbob||graded|1|", "\ncyd||graded|1|", "\ndan||graded|1|"]);
    assert_contains_all(&feedback(), &["1 of 1 points", "safety violated", "costs no points"]);
}

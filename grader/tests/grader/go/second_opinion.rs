//! Tests how `grader` handles Go tests that fail on the simulated clock but pass on the real clock.

use needs::needs;
use serde_json::Value;

use super::{TESTS_FAILED, grader, run_and_read_report};
use crate::{TestDir, fixture_path, read, read_json};

const TESTS_SOURCE: &str = r#"package lab

import "testing"

func check(t *testing.T, ok bool) {
	if !ok {
		t.Fatal("it is not so")
	}
}

func TestOne(t *testing.T)   { check(t, IsToday()) }
func TestTwo(t *testing.T)   { check(t, IsToday()) }
func TestThree(t *testing.T) { if !IsRight() { t.Fatal("wrong") } }
func TestFour(t *testing.T)  { if !IsRight() { t.Fatal("wrong") } }
"#;

/// Creates a test folder with a course and the students Ann and Bob. Ann's `IsToday` returns true
/// only on the real clock, because the simulated date is fixed. Bob's code fails on both clocks.
fn dir_with_class() -> TestDir {
    let dir = super::dir_with_go_course();
    for folder in ["course", "class/ann", "class/bob"] {
        std::fs::create_dir_all(dir.path(folder).join("lab")).expect("made");
    }
    dir.write("course/go.mod", "module course\n\ngo 1.22\n");
    dir.write("course/lab/lab_test.go", TESTS_SOURCE);
    dir.write("grader.toml", "count = 2\nseed = 1\n[go]\ntests = 'course'\n");
    let today = "time.Now().Unix() != time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).Unix()";
    for (student, today, right) in [("ann", today, true), ("bob", "time.Now().IsZero()", false)] {
        let text = format!(
            "package lab\n\nimport \"time\"\n\nfunc IsToday() bool {{ return {today} }}\n\
             func IsRight() bool {{ return {right} }}\n"
        );
        dir.write(&format!("class/{student}/lab/lab.go"), &text);
    }
    dir
}

/// Returns one string per test with its second opinion: the number of real-clock runs that passed,
/// and the real-clock failure. The string is empty if the test has no second opinion.
fn second_opinions(report: &Value) -> Vec<String> {
    let tests = report["suites"][0]["tests"].as_array().expect("tests").iter();
    let describe = |opinion: &Value| format!("{} {}", opinion["passed"], opinion["failure"]);
    tests.map(|test| test.get("second_opinion").map_or_default(describe)).collect()
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn confirm_flag_reruns_simulated_failures_on_the_real_clock() {
    let dir = dir_with_class();
    assert_eq!(
        second_opinions(&run_and_read_report(&dir, "-S class/ann/lab", TESTS_FAILED)),
        [""; 4]
    );
    let report = run_and_read_report(&dir, "-S class/ann/lab --confirm", 122);
    assert_eq!(second_opinions(&report), ["3 null", "3 null", "", ""]);

    // A single failure on the real clock confirms all tests that fail in the same way.
    let real = second_opinions(&run_and_read_report(
        &dir,
        "-S class/bob/lab --confirm one,two",
        TESTS_FAILED,
    ));
    assert_eq!(real.concat(), "0 \"it is not so\"");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn gradescope_gives_points_for_a_test_that_passes_only_on_the_real_clock() {
    let dir = dir_with_class();
    let words = "-S class/ann/lab --gradescope results.json --session-time 30s one";
    let report = run_and_read_report(&dir, words, 122);
    assert!(report["suites"][0]["tests"][0]["second_opinion"]["passed"].as_u64() > Some(3));
    let results = read_json(&dir.path("results.json"));
    assert_eq!(
        (&results["score"], &results["tests"][0]["status"]),
        (&1.0.into(), &"passed".into())
    );
    let output = results["tests"][0]["output"].as_str().expect("text");
    assert!(output.contains("Failed in 2 runs. The test passed "), "{output}");
    assert!(output.contains(" on the real clock, so it is graded as passed"), "{output}");
    assert_eq!(results["tests"][1]["name"], "disputed: for the staff to review");
}

/// Returns Go source for `package` that reads a file's modification time. This makes `grader`
/// repeat each failed run of the package on the real clock.
fn file_time_source(package: &str) -> String {
    format!(
        "package {package}\n\nimport \"os\"\n\n\
         func init() {{ about, _ := os.Stat(\".\"); _ = about.ModTime() }}\n"
    )
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn grade_needs_instructor_review_if_simulated_and_real_clocks_disagree() {
    assert_dispute_needs_answer(&dir_with_class(), "the grade uses the simulated runs");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn grade_needs_instructor_review_after_a_fallback_to_the_real_clock() {
    let dir = dir_with_class();
    dir.write("class/ann/lab/time.go", &file_time_source("lab"));
    assert_dispute_needs_answer(&dir, "The grade uses the failed first attempts");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn course_can_choose_to_grade_by_simulated_results_only() {
    let dir = dir_with_class();
    dir.write("grader.toml", "count = 2\n[go]\ntests = 'course'\ndisputes = 'simulated'\n");
    for file in ["package lab\n".to_owned(), file_time_source("lab")] {
        dir.write("class/ann/lab/time.go", &file);
        let report =
            run_and_read_report(&dir, "-S class/ann/lab --gradescope results.json", TESTS_FAILED);
        assert_eq!(second_opinions(&report), [""; 4]);
        assert_eq!(report["totals"]["fail"], 2);
        assert_eq!(read_json(&dir.path("results.json"))["score"], 2.0);
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn merge_command_uses_real_clock_results_unless_configured_otherwise() {
    let dir = dir_with_class();
    dir.write("class/ann/lab/time.go", &file_time_source("lab"));
    grader(&dir, "run -S class/ann/lab --shard 1/1 --part part.jsonl").assert().success();
    let merged = || {
        drop(grader(&dir, "merge part.jsonl --gradescope results.json").output());
        let results = read_json(&dir.path("results.json"));
        (results["score"].clone(), results["tests"][4]["name"].is_string())
    };
    assert_eq!(merged(), (4.0.into(), true));
    dir.write("grader.toml", "[go]\ndisputes = 'simulated'\n");
    assert_eq!(merged(), (2.0.into(), false));
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn result_needs_review_if_a_test_passes_only_without_client_throttling() {
    let dir = super::dir_with_go_course();
    super::copy_folder(&fixture_path("go-clock"), &dir.path("clock"));
    let report = run_and_read_report(&dir, "-S clock/passes --count 1 --confirm must-be-fast", 122);
    assert_eq!(report["suites"][0]["tests"][0]["replaced_runs"], 1);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn safety_violation_is_not_retried_on_the_real_clock() {
    let dir = super::dir_with_go_course();
    super::bugs::plant_all(&dir);
    // The Go test passes but violates a safety property. `TestMain` then makes the run fail, but
    // only on the simulated clock, where the process ID is 5000000.
    let main = "package raft\n\nimport (\"os\"; \"testing\")\n\n\
                func TestMain(m *testing.M) { m.Run()\n\
                if os.Getpid() == 5000000 { os.Exit(3) } }\n";
    dir.write("lab/raft/main_test.go", main);
    for file in ["package raft\n".to_owned(), file_time_source("raft")] {
        dir.write("lab/raft/time.go", &file);
        let words = "--test go/forgets_its_term --count 1 --seed 1 --confirm";
        let report = run_and_read_report(&dir, words, TESTS_FAILED);
        assert_eq!(super::first_failure(&report)["kind"], "safety");
        assert_eq!(second_opinions(&report), [""]);
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn grade_needs_review_if_real_clock_reruns_exceed_the_time_budget() {
    let dir = dir_with_class();
    let text = "package lab\n\nimport (\"os\"; \"time\")\n\n\
                func init() { if os.Getpid() != 5000000 { time.Sleep(time.Minute) } }\n";
    dir.write("class/ann/lab/sleep.go", text);
    grader(&dir, "class class --submission-time 15s").assert().code(124);
    let summary = read(&dir.path("class-grades/summary.csv"));
    assert!(
        summary.contains("\nann,,review,2,4,") && summary.contains("not confirmed"),
        "{summary}"
    );
}

/// Checks that Ann's grade is under review, and then tries both answers to the question about her.
/// If the answer makes her lose the points, her report must contain `overruled_note`.
fn assert_dispute_needs_answer(dir: &TestDir, overruled_note: &str) {
    let finished = grader(dir, "class class").assert().code(124);
    let summary = || read(&dir.path("class-grades/summary.csv"));
    assert!(summary().contains("\nann,,review,4,4,") && summary().contains("\nbob,,graded,0,4,"));
    let stdout = String::from_utf8_lossy(&finished.get_output().stdout).into_owned();
    let answer = stdout.split('\'').find(|word| word.ends_with("=simulated-clock")).expect(&stdout);
    grader(dir, &format!("class class --answer {answer}")).assert().success();
    assert!(summary().contains("\nann,,graded,2,4,"), "{}", summary());
    let student = read(&dir.path("class-grades/reports/ann/student.txt"));
    let student = student.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(student.starts_with("ann: 2 of 4 points") && student.contains(overruled_note));
    let accept = answer.replace("simulated-clock", "accept");
    grader(dir, &format!("class class --answer {accept}")).assert().success();
    assert!(summary().contains("\nann,,graded,4,4,"), "{}", summary());
}

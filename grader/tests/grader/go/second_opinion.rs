//! Failures that only the simulated clock shows.

use needs::needs;
use serde_json::Value;

use super::{TESTS_FAILED, grader, reported};
use crate::{TestDir, fixture, read, read_json};

const TESTS: &str = r#"package lab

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

/// A course and a class. The simulated date is fixed, so `IsToday` holds on the real clock only.
fn dir() -> TestDir {
    let dir = super::dir();
    for folder in ["course", "class/ann", "class/bob"] {
        std::fs::create_dir_all(dir.path(folder).join("lab")).expect("made");
    }
    dir.write("course/go.mod", "module course\n\ngo 1.22\n");
    dir.write("course/lab/lab_test.go", TESTS);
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

/// For each test: nothing, or the runs that passed on the real clock and the failure there.
fn opinions(report: &Value) -> Vec<String> {
    let tests = report["suites"][0]["tests"].as_array().expect("tests").iter();
    let told = |it: &Value| format!("{} {}", it["passed"], it["failure"]);
    tests.map(|test| test.get("second_opinion").map(told).unwrap_or_default()).collect()
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_failure_that_the_real_clock_does_not_show_costs_no_points() {
    let dir = dir();
    assert_eq!(opinions(&reported(&dir, "-S class/ann/lab", TESTS_FAILED)), [""; 4]);
    let report = reported(&dir, "-S class/ann/lab --confirm", 122);
    assert_eq!(opinions(&report), ["3 null", "3 null", "", ""]);

    // One real failure confirms all tests that fail in the same way.
    let real = opinions(&reported(&dir, "-S class/bob/lab --confirm one,two", TESTS_FAILED));
    assert_eq!(real.concat(), "0 \"it is not so\"");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn on_a_platform_a_dispute_gets_many_runs_and_a_row_for_the_staff() {
    let dir = dir();
    let words = "-S class/ann/lab --gradescope results.json --session-time 30s one";
    let report = reported(&dir, words, 122);
    assert!(report["suites"][0]["tests"][0]["second_opinion"]["passed"].as_u64() > Some(3));
    let results = read_json(&dir.path("results.json"));
    assert_eq!(
        (&results["score"], &results["tests"][0]["status"]),
        (&1.0.into(), &"passed".into())
    );
    let output = results["tests"][0]["output"].as_str().expect("text");
    assert!(output.contains("Failed in 2 runs. On the real clock it passed"), "{output}");
    assert_eq!(results["tests"][1]["name"], "disputed: for the staff to review");
}

/// A file by which each failed run of its package falls back to the real clock.
fn reads_file_time(package: &str) -> String {
    format!(
        "package {package}\n\nimport \"os\"\n\n\
         func init() {{ about, _ := os.Stat(\".\"); _ = about.ModTime() }}\n"
    )
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_disputed_row_waits_for_the_instructor() {
    waits_for_the_instructor(&dir(), "simulated runs count");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_fallback_is_disputed_like_a_second_opinion() {
    let dir = dir();
    dir.write("class/ann/lab/time.go", &reads_file_time("lab"));
    waits_for_the_instructor(&dir, "first attempts count");
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_course_can_let_the_simulation_stand() {
    let dir = dir();
    dir.write("grader.toml", "count = 2\n[go]\ntests = 'course'\ndisputes = 'simulated'\n");
    for file in ["package lab\n".to_owned(), reads_file_time("lab")] {
        dir.write("class/ann/lab/time.go", &file);
        let report = reported(&dir, "-S class/ann/lab --gradescope results.json", TESTS_FAILED);
        assert_eq!(opinions(&report), [""; 4]);
        assert_eq!(report["totals"]["fail"], 2);
        assert_eq!(read_json(&dir.path("results.json"))["score"], 2.0);
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn merged_shards_mark_a_fallback_or_let_the_simulation_stand() {
    let dir = dir();
    dir.write("class/ann/lab/time.go", &reads_file_time("lab"));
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
fn a_pass_without_pacing_is_disputed() {
    let dir = super::dir();
    super::copy(&fixture("go-clock"), &dir.path("clock"));
    let report = reported(&dir, "-S clock/passes --count 1 --confirm must-be-fast", 122);
    assert_eq!(report["suites"][0]["tests"][0]["replaced_runs"], 1);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn no_real_run_excuses_a_violation() {
    let dir = super::dir();
    super::bugs::plant_all(&dir);
    // The test violates a property and passes. Then the run fails, on the simulated clock only.
    let main = "package raft\n\nimport (\"os\"; \"testing\")\n\n\
                func TestMain(m *testing.M) { m.Run()\n\
                if os.Getpid() == 5000000 { os.Exit(3) } }\n";
    dir.write("lab/raft/main_test.go", main);
    for file in ["package raft\n".to_owned(), reads_file_time("raft")] {
        dir.write("lab/raft/time.go", &file);
        let words = "--test go/forgets_its_term --count 1 --seed 1 --confirm";
        let report = reported(&dir, words, TESTS_FAILED);
        assert_eq!(super::failure(&report)["kind"], "safety");
        assert_eq!(opinions(&report), [""]);
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn real_runs_end_with_their_budget_and_leave_the_row_under_review() {
    let dir = dir();
    let text = "package lab\n\nimport (\"os\"; \"time\")\n\n\
                func init() { if os.Getpid() != 5000000 { time.Sleep(time.Minute) } }\n";
    dir.write("class/ann/lab/sleep.go", text);
    grader(&dir, "class class --submission-time 8s").assert().code(124);
    let summary = read(&dir.path("class-grades/summary.csv"));
    assert!(
        summary.contains("\nann,,review,2,4,") && summary.contains("not confirmed"),
        "{summary}"
    );
}

/// Answers the question about Ann both ways. Her report has `overruled` if she loses the points.
fn waits_for_the_instructor(dir: &TestDir, overruled: &str) {
    let done = grader(dir, "class class").assert().code(124);
    let summary = || read(&dir.path("class-grades/summary.csv"));
    assert!(summary().contains("\nann,,review,4,4,") && summary().contains("\nbob,,graded,0,4,"));
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    let answer = said.split('\'').find(|word| word.ends_with("=simulated")).expect(&said);
    grader(dir, &format!("class class --answer {answer}")).assert().success();
    assert!(summary().contains("\nann,,graded,2,4,"), "{}", summary());
    let student = read(&dir.path("class-grades/reports/ann/student.txt"));
    assert!(student.starts_with("ann: 2 of 4 points") && student.contains(overruled));
    let accept = answer.replace("simulated", "accept");
    grader(dir, &format!("class class --answer {accept}")).assert().success();
    assert!(summary().contains("\nann,,graded,4,4,"), "{}", summary());
}

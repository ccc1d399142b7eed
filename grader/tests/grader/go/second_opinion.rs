//! Failures that only the simulated clock shows.

use needs::needs;
use serde_json::Value;

use super::{TESTS_FAILED, grader, reported};
use crate::{TestDir, read, read_json};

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
fn a_failure_that_the_real_clock_does_not_show_costs_no_points() {
    let dir = dir();
    assert_eq!(opinions(&reported(&dir, "-S class/ann/lab", TESTS_FAILED)), [""; 4]);
    let report = reported(&dir, "-S class/ann/lab --gradescope results.json", 122);
    assert_eq!(opinions(&report), ["3 null", "3 null", "", ""]);
    let results = read_json(&dir.path("results.json"));
    assert_eq!(
        (&results["score"], &results["tests"][0]["status"]),
        (&4.0.into(), &"passed".into())
    );
    let output = results["tests"][0]["output"].as_str().expect("text");
    assert!(
        output.contains("Failed in 2 runs.") && output.contains("passed in 3 runs"),
        "{output}"
    );

    // One real failure confirms all tests that fail in the same way.
    let real = opinions(&reported(&dir, "-S class/bob/lab --confirm one,two", TESTS_FAILED));
    assert_eq!(real.concat(), "0 \"it is not so\"");
}

#[needs(seeded_go)]
#[test]
fn a_disputed_row_waits_for_the_instructor() {
    let dir = dir();
    let done = grader(&dir, "class class").assert().code(124);
    let summary = || read(&dir.path("class-grades/summary.csv"));
    assert!(summary().contains("\nann,,review,4,4,") && summary().contains("\nbob,,graded,0,4,"));
    let said = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    let answer = said.split('\'').find(|word| word.ends_with("=simulated")).expect(&said);
    grader(&dir, &format!("class class --answer {answer}")).assert().success();
    assert!(summary().contains("\nann,,graded,2,4,"), "{}", summary());
    let student = read(&dir.path("class-grades/reports/ann/student.txt"));
    assert!(student.starts_with("ann: 2 of 4 points") && student.contains("simulated runs count"));
    let accept = answer.replace("simulated", "accept");
    grader(&dir, &format!("class class --answer {accept}")).assert().success();
    assert!(summary().contains("\nann,,graded,4,4,"), "{}", summary());
}

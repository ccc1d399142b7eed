//! Tests of the check that `grader` runs on a course before it grades a class or generates an
//! autograder. The reference solution must pass, and the starter must build and lose points.

use std::fs;

use snapbox::str;

use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};
use crate::{TestDir, files, read_json};

/// Creates a course with a class of one correct student. `reference` and `starter` are the
/// behaviours of the reference solution and the starter. `extra_settings` is appended to the
/// `[proof]` table of `grader.toml`.
fn dir_with_course(reference: &str, starter: &str, extra_settings: &str) -> TestDir {
    let dir = dir_with_toolkit();
    for (folder, behaviour) in
        [("solution", reference), ("skeleton", starter), ("class/ann", "good")]
    {
        write_submission(&dir.path(folder), "mine", &lib_source(behaviour));
    }
    write_settings(&dir, extra_settings);
    dir
}

fn write_settings(dir: &TestDir, extra_settings: &str) {
    let proof = "suite = ['s']\n[proof]\nreference = 'solution'\nstarter = 'skeleton'";
    dir.write("grader.toml", &format!("{proof}\n{extra_settings}\n"));
}

/// Runs `grader ARGS`, asserts that it exits with `code`, and returns its standard error.
fn run_for_stderr(dir: &TestDir, args: &str, code: i32) -> String {
    let result = grader(dir, args).assert().code(code);
    String::from_utf8_lossy(&result.get_output().stderr).into_owned()
}

#[test]
#[ignore = "slow"]
fn class_grading_is_blocked_when_the_reference_solution_fails_a_test() {
    let dir = dir_with_course("half", "bad", "");
    grader(&dir, "class class --seed 1").assert().code(119).stderr_eq(str![[r#"
building the test suites (may take up to [..]) …
...
checking the course's setup …
...
s/one failed in 1 of 1 run: it checks
  replay: [..]/solution' [..]--test s/one [..]
error: no student can be graded until the course's setup is fixed: the reference solution in `solution/` does not pass s/one. Fix the reference solution, or fix the test (see grader.toml). If the reference solution need not pass the test, add "s/one" to the list `excused` under `[proof]` in `grader.toml`

"#]]);
    assert_eq!(files(&dir.path("class-grades/reports")), [""; 0]);
    run_for_stderr(&dir, "run --reference", 100);

    write_settings(&dir, "excused = ['s/on']");
    assert!(run_for_stderr(&dir, "class class", 2).contains("(did you mean `s/one`?)"));
    write_settings(&dir, "excused = ['s/one']");
    run_for_stderr(&dir, "class class", 0);
    let summary = read_json(&dir.path("class-grades/summary.json"));
    assert_eq!(summary["submissions"][0]["score"]["points"], 4.0);
}

#[test]
#[ignore = "slow"]
fn reference_solution_is_checked_with_the_same_limits_as_students() {
    let dir = dir_with_course("good", "bad", "");
    assert!(run_for_stderr(&dir, "class class --rpc-limit 5", 119).contains("it rpc-limits"));
    write_settings(&dir, "[suites.s]\nrpc-limit = 5");
    assert!(run_for_stderr(&dir, "new raft out --ci gradescope", 119).contains("it rpc-limits"));
    assert!(!dir.path("out").exists());
    write_settings(&dir, "[suites.s]\nrpc-limit = 50\n[points.suites]\nt = 1");
    assert!(
        run_for_stderr(&dir, "new raft out --ci gradescope", 2)
            .contains("gives points to `t`, but there is no such suite")
    );
}

#[test]
fn course_check_rejects_starter_code_that_gets_full_points_or_cannot_build() {
    let dir = dir_with_course("good", "half", "[points.tests]\n's/one' = 0");
    assert!(
        run_for_stderr(&dir, "class class", 119)
            .contains("starter code in `skeleton/` passes all tests (s/two)")
    );
    fs::write(dir.path("skeleton/src/lib.rs"), "fn").expect("written");
    assert!(
        run_for_stderr(&dir, "class class", 119)
            .contains("the course's starter in `skeleton/` cannot be graded: ")
    );
}

#[test]
#[ignore = "slow"]
fn successful_check_of_the_reference_solution_is_cached() {
    let dir = dir_with_course("good", "bad", "");
    let proves = |words: &str| {
        run_for_stderr(&dir, &format!("class class {words}"), 0)
            .contains("checking the course's setup")
    };
    assert!(proves("--count 2 --out first"));
    assert!(!proves("--count 2 --out second") && !proves("--count 1 --out fewer"));
    assert!(proves("--count 3 --out more"));
    write_submission(&dir.path("solution"), "mine", &lib_source("bad"));
    run_for_stderr(&dir, "class class --count 2 --out changed", 119);
    // If a class needs no new runs, `grader` does not check the reference solution again.
    assert!(!proves("--count 2 --out first"));
}

#[test]
#[ignore = "slow"]
fn flaky_reference_solution_stays_rejected_with_a_different_seed() {
    let dir = dir_with_course("flaky", "bad", "");
    let passes = |seed: &u64| {
        let run = grader(&dir, &format!("run --reference --seed {seed}"));
        run.output().expect("ended").status.success()
    };
    let mut lucky = (1..100).filter(passes);
    let (seed, other) = (lucky.next().expect("a seed"), lucky.next().expect("a seed"));
    let grade = |words: &str, code| run_for_stderr(&dir, &format!("class class {words}"), code);
    grade(&format!("--count 1 --seed {seed} --out trial/grades"), 0);
    grade(&format!("--count 12 --seed {seed}"), 119);
    grade(&format!("--count 1 --seed {seed}"), 119);
    grade(&format!("--count 1 --seed {other} --test one"), 119);
    write_settings(&dir, "[points.suites]\ns = 8");
    grade(&format!("--count 1 --seed {other}"), 119);
    write_submission(&dir.path("solution"), "mine", &lib_source("good"));
    grade("--count 1", 0);
}

#[test]
#[ignore = "slow"]
fn class_grading_warns_about_custom_limits_without_a_reference_solution() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "mine", &lib_source("good"));
    let unchanged = run_for_stderr(&dir, "class class --out plain", 0);
    assert!(
        !unchanged.contains("reference") && !unchanged.contains("checking the course's setup"),
        "{unchanged}"
    );
    dir.write("grader.toml", "[limits]\nrpc-limit = 50\n");
    let is_told = |out: &str| {
        run_for_stderr(&dir, &format!("class class --out {out}"), 0)
            .contains("has no reference solution for these suites: s. ")
    };
    assert_eq!([is_told("first"), is_told("second")], [true, true]);
}

//! Tests grading all Go labs of a course with a single command.

use needs::needs;
use serde_json::Value;
use snapbox::str;

use super::gradescope::{install_autograder_from, run_autograder};
use super::written::write_files;
use super::{BUILD_FAILED, TESTS_FAILED, USAGE, dir_with_go_course, grader, run_and_read_report};
use crate::TestDir;
use crate::class::normalized_summary;

/// The files that the course provides: the lab `vote`, the lab `lock` that depends on `vote`, and
/// the helper package `wire` with its own test.
const COURSE_FILES: [(&str, &str); 6] = [
    ("go.mod", "module lab\n\ngo 1.22\n"),
    ("wire/wire.go", "package wire\n\nfunc Send(n int) int { return n }\n"),
    ("wire/wire_test.go", "package wire\nimport \"testing\"\nfunc TestSend(t *testing.T) {}\n"),
    (
        "vote/config.go",
        "package vote\nimport \"lab/wire\"\nfunc Count() int { return wire.Send(Votes()) }\n",
    ),
    (
        "vote/vote_test.go",
        "package vote\nimport \"testing\"\n\
         func TestSome1A(t *testing.T) { if Count() == 0 { t.Fatal(\"none\") } }\n\
         func TestMost1B(t *testing.T) { if Count() < 2 { t.Fatal(\"too few\") } }\n",
    ),
    (
        "store/lock/lock_test.go",
        "package lock\nimport \"testing\"\n\
         func TestHeld(t *testing.T) { if !Held() { t.Fail() } }\n",
    ),
];

const VOTE_SOLUTION: (&str, &str) =
    ("vote/vote.go", "package vote\n\nfunc Votes() int { return 2 }\n");
const LOCK_SOLUTION: (&str, &str) = (
    "store/lock/lock.go",
    "package lock\nimport \"lab/vote\"\nfunc Held() bool { return vote.Count() > 1 }\n",
);
const BROKEN_LOCK: (&str, &str) =
    (LOCK_SOLUTION.0, "package lock\n\nfunc Held() bool { return yes }\n");

fn suite_ids(report: &Value) -> Vec<&str> {
    let suites = report["suites"].as_array().expect("suites");
    suites.iter().filter_map(|suite| suite["id"].as_str()).collect()
}

/// Creates a test folder with the course's files and solutions for all labs in `mine/src`.
fn dir_with_solved_labs() -> TestDir {
    let dir = dir_with_go_course();
    write_files(&dir, "mine/src", &[&COURSE_FILES[..], &[VOTE_SOLUTION, LOCK_SOLUTION]].concat());
    dir
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn selecting_the_top_folder_runs_the_tests_of_all_labs() {
    let dir = dir_with_solved_labs();
    let done = grader(&dir, "list").env_remove("GRADER_SUBMISSION").current_dir(dir.path("mine"));
    let toolkit = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    done.env("GRADER_TOOLKIT", toolkit).assert().success().stdout_eq(str![[r#"
lock  the package's tests (lab/store/lock; budget 120 s)
  lock/held  held (TestHeld)

vote-1a  tests 1A (lab/vote; budget 120 s)
  vote-1a/some  some (TestSome1A)

vote-1b  tests 1B (lab/vote; budget 120 s)
  vote-1b/most  most (TestMost1B)

wire  the package's tests (lab/wire; budget 120 s)
  wire/send  send (TestSend)

"#]]);
    assert_eq!(run_and_read_report(&dir, "-S mine", 0)["totals"]["pass"], 4);
    assert_eq!(
        suite_ids(&run_and_read_report(&dir, "-S mine --suite vote", 0)),
        ["vote-1a", "vote-1b"]
    );
    assert_eq!(suite_ids(&run_and_read_report(&dir, "-S mine --suite 1B", 0)), ["vote-1b"]);
    grader(&dir, "replay -S mine --test vote-1b/most --seed 1").assert().success();

    // If one lab does not build, only the tests of that lab fail.
    write_files(&dir, "mine/src", &[BROKEN_LOCK]);
    let report = run_and_read_report(&dir, "-S mine", TESTS_FAILED);
    assert_eq!((&report["totals"]["pass"], &report["totals"]["fail"]), (&3.into(), &1.into()));
    let failure = super::first_failure(&report);
    assert_eq!(failure["message"], "`store/lock` does not build: undefined: yes");
    assert!(failure["details"].to_string().contains("lock.go:3:27"), "{failure:#}");
    grader(&dir, "run -S mine lock").assert().code(BUILD_FAILED);

    write_files(
        &dir,
        "mine/src",
        &[("wire/more_test.go", "package wire\nfunc TestA1B(t *testing.T) {}")],
    );
    let failed = grader(&dir, "run -S mine --suite 1b").assert().code(USAGE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "`1b` is ambiguous, because several labs have such a suite. Use one of these full \
             names: vote-1b, wire-1b"
        ),
        "{stderr}"
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn class_command_and_gradescope_grade_every_lab_that_students_write() {
    let dir = dir_with_go_course();
    write_files(&dir, "course", &COURSE_FILES);
    dir.write("grader.toml", "count = 1\n[go]\ntests = 'course'\n");
    // The helper package `wire` belongs to the course, so `grader` ignores a file that a student
    // adds to it.
    let added = ("wire/more.go", "package wire\n\nfunc init() { panic(1) }\n");
    write_files(&dir, "class/ann/hand in/src", &[VOTE_SOLUTION, LOCK_SOLUTION, added]);
    write_files(&dir, "class/bob", &[VOTE_SOLUTION, BROKEN_LOCK]);
    write_files(&dir, "class/cy", &[VOTE_SOLUTION]);
    write_files(&dir, "class/dee", &[("notes.md", "I was ill")]);
    let done = grader(&dir, "class class --seed 1").assert().success();
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(stderr.contains("so their tests are not graded: wire"), "{stderr}");
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|lock|vote-1a|vote-1b|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason|notes
ann||graded|3|3|1|1|1|3|0|0|0|0|3|0||…|reports/ann||these submitted files were ignored, because they are not among the course's files: wire/more.go
bob||graded|2|3|0|1|1|2|0|1|0|0|3|1||…|reports/bob||`store/lock` does not build: undefined: yes
cy||graded|2|3|0|1|1|2|0|0|1|0|3|1||…|reports/cy||
dee||no submission|0|3||||0|0|0|0|0|0|0||…|reports/dee|no submission in `class/dee`: there is no Go package `lock` or `vote`|

"#]]
    );

    install_autograder_from(&dir, grader(&dir, "go gradescope"));
    write_files(&dir, "autograder/submission", &[VOTE_SOLUTION]);
    let (ended, results) = run_autograder(&dir);
    assert_eq!(results["score"], 2.0, "{ended:?} {results}");
}

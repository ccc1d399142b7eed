//! A whole course in one command.

use needs::needs;
use serde_json::Value;
use snapbox::str;

use super::gradescope::{autograder_of, graded};
use super::written::write;
use super::{BUILD_FAILED, TESTS_FAILED, USAGE, dir, grader, reported};
use crate::TestDir;
use crate::class::summary;

/// The course's files: two labs, of which one builds on the other, and a helper with a test.
const COURSE: [(&str, &str); 6] = [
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

const VOTE: (&str, &str) = ("vote/vote.go", "package vote\n\nfunc Votes() int { return 2 }\n");
const LOCK: (&str, &str) = (
    "store/lock/lock.go",
    "package lock\nimport \"lab/vote\"\nfunc Held() bool { return vote.Count() > 1 }\n",
);
const BROKEN_LOCK: (&str, &str) = (LOCK.0, "package lock\n\nfunc Held() bool { return yes }\n");

fn ids(report: &Value) -> Vec<&str> {
    let suites = report["suites"].as_array().expect("suites");
    suites.iter().filter_map(|suite| suite["id"].as_str()).collect()
}

/// A folder with the solved course in `mine/src`.
fn solved() -> TestDir {
    let dir = dir();
    write(&dir, "mine/src", &[&COURSE[..], &[VOTE, LOCK]].concat());
    dir
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn the_top_folder_stands_for_all_labs() {
    let dir = solved();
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
    assert_eq!(reported(&dir, "-S mine", 0)["totals"]["pass"], 4);
    assert_eq!(ids(&reported(&dir, "-S mine --suite vote", 0)), ["vote-1a", "vote-1b"]);
    assert_eq!(ids(&reported(&dir, "-S mine --suite 1B", 0)), ["vote-1b"]);
    grader(&dir, "replay -S mine --test vote-1b/most --seed 1").assert().success();

    // A lab that does not build fails its own tests.
    write(&dir, "mine/src", &[BROKEN_LOCK]);
    let report = reported(&dir, "-S mine", TESTS_FAILED);
    assert_eq!((&report["totals"]["pass"], &report["totals"]["fail"]), (&3.into(), &1.into()));
    let failure = super::failure(&report);
    assert_eq!(failure["message"], "`store/lock` does not build: undefined: yes");
    assert!(failure["details"].to_string().contains("lock.go:3:27"), "{failure:#}");
    grader(&dir, "run -S mine lock").assert().code(BUILD_FAILED);

    write(
        &dir,
        "mine/src",
        &[("wire/more_test.go", "package wire\nfunc TestA1B(t *testing.T) {}")],
    );
    let failed = grader(&dir, "run -S mine --suite 1b").assert().code(USAGE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("several labs have a suite `1b`: vote-1b, wire-1b"), "{said}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_class_and_gradescope_grade_all_labs_that_students_write() {
    let dir = dir();
    write(&dir, "course", &COURSE);
    dir.write("grader.toml", "count = 1\n[go]\ntests = 'course'\n");
    // The helper is the course's, whatever a student adds to it.
    let added = ("wire/more.go", "package wire\n\nfunc init() { panic(1) }\n");
    write(&dir, "class/ann/hand in/src", &[VOTE, LOCK, added]);
    write(&dir, "class/bob", &[VOTE, BROKEN_LOCK]);
    write(&dir, "class/cy", &[VOTE]);
    write(&dir, "class/dee", &[("notes.md", "I was ill")]);
    let done = grader(&dir, "class class --seed 1").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(said.contains("so their tests are not graded: wire"), "{said}");
    snapbox::assert_data_eq!(
        summary(&dir),
        str![[r#"
id|name|status|score|of|lock|vote-1a|vote-1b|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason|notes
ann||graded|3|3|1|1|1|3|0|0|0|0|3|0||…|reports/ann||files that are not the course's are left out: wire/more.go
bob||graded|2|3|0|1|1|2|0|1|0|0|3|1||…|reports/bob||`store/lock` does not build: undefined: yes
cy||graded|2|3|0|1|1|2|0|0|1|0|3|1||…|reports/cy||
dee||no submission|0|3||||0|0|0|0|0|0|0||…|reports/dee|no submission in class/dee: there is no Go package `lock` or `vote`|

"#]]
    );

    autograder_of(&dir, grader(&dir, "go gradescope"));
    write(&dir, "autograder/submission", &[VOTE]);
    let (ended, results) = graded(&dir);
    assert_eq!(results["score"], 2.0, "{ended:?} {results}");
}

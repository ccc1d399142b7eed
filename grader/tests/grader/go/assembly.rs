//! Assembly: a course may hand some out, and a student may not write any.

use needs::needs;

use super::written::write;
use super::{BUILD_FAILED, dir, grader, reported};
use crate::TestDir;

const PACKAGE: &str = "vendor/golang.org/x/sys/unix";

/// A package of our own under the name of the best known one with assembly.
const SEVEN: [(&str, &str); 4] = [
    ("seven.go", "package unix\n\nfunc Seven() int\n"),
    ("seven.h", "#define SEVEN $7\n"),
    ("seven_amd64.s", "#include \"seven.h\"\nTEXT ·Seven(SB),$0-8\nMOVQ SEVEN, ret+0(FP)\nRET\n"),
    (
        "seven_arm64.s",
        "#include \"seven.h\"\nTEXT ·Seven(SB),$0-8\nMOVD SEVEN, R0\nMOVD R0, ret+0(FP)\nRET\n",
    ),
];

const TEST: &str = r#"package days
import ("testing"; "golang.org/x/sys/unix")
func TestWeek(t *testing.T) { if Week() != unix.Seven() { t.Fatal(Week()) } }
"#;

/// A folder with a `course` that has vendored that package, and the solution of `ann`.
fn handed_out() -> TestDir {
    let dir = dir();
    let module = "module lab\n\ngo 1.21\n\nrequire golang.org/x/sys v0.1.0\n";
    for folder in ["course", "ann"] {
        write(&dir, folder, &[("go.mod", module), ("days/days_test.go", TEST)]);
        write(&dir, &format!("{folder}/{PACKAGE}"), &SEVEN);
    }
    dir.write("ann/days/days.go", "package days\nfunc Week() int { return 7 }\n");
    dir
}

fn assert_refused(dir: &TestDir, words: &str, line: &str) {
    let ended = grader(dir, &format!("run -S ann/days {words}")).assert().code(BUILD_FAILED);
    let said = String::from_utf8_lossy(&ended.get_output().stderr).into_owned();
    assert!(said.contains(line), "{said}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn the_courses_builds_in_a_students_own_run_and_in_the_graded_one() {
    let dir = handed_out();
    // This student's git has changed the ends of lines.
    dir.write(&format!("ann/{PACKAGE}/seven.h"), "#define SEVEN $7\r\n");
    dir.write("ann/days/days_test.go", &TEST.replace('\n', "\r\n"));
    // A listing of the compiler is clutter, whatever it is called.
    dir.write("ann/days/days.s", "0x0000 00000 (days.go:2) TEXT lab/days.Week(SB), LEAF, $0-0\n");
    for words in ["-S ann/days", "-S ann/days --tests course"] {
        let report = reported(&dir, words, 0);
        let notes = report["notes"].to_string();
        assert!(!notes.contains("assembly") && !notes.contains("changed"), "{report:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_students_is_refused_by_its_name() {
    let (added, changed) =
        ("is assembly that the course did not hand out;", "changes the course's");
    for (file, why) in [("seven_arm64.s", changed), ("seven.h", changed), ("more.s", added)] {
        let dir = handed_out();
        dir.write(&format!("ann/{PACKAGE}/{file}"), "// mine\n");
        assert_refused(&dir, "--tests course", &format!("{PACKAGE}/{file}: {why}"));
    }
    let dir = handed_out();
    dir.write("ann/days/fast_amd64.s", "TEXT ·fast(SB),$0\nRET\n");
    for words in ["", "--tests course"] {
        assert_refused(&dir, words, &format!("fast_amd64.s: {added} delete it"));
    }
}

/// With raw system calls, a submission would reach the memory of the tests.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn only_the_course_imports_the_package_for_system_calls() {
    let dir = handed_out();
    dir.write("ann/days/more.go", "package days\nimport _ \"golang.org/x/sys/unix\"\n");
    assert_refused(&dir, "--tests course", "more.go:2: imports `golang.org/x/sys/unix`");
}

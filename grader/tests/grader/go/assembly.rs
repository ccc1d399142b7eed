//! Tests assembly files in Go labs. A course may provide assembly files, but a student must not add
//! or change any.

use needs::needs;

use super::written::write_files;
use super::{BUILD_FAILED, dir_with_go_course, grader, run_and_read_report};
use crate::TestDir;

const VENDORED_PATH: &str = "vendor/golang.org/x/sys/unix";

/// The files of a small package that uses assembly. The tests install this package under the name
/// of the well-known `golang.org/x/sys/unix`.
const ASSEMBLY_PACKAGE: [(&str, &str); 4] = [
    ("seven.go", "package unix\n\nfunc Seven() int\n"),
    ("seven.h", "#define SEVEN $7\n"),
    ("seven_amd64.s", "#include \"seven.h\"\nTEXT ·Seven(SB),$0-8\nMOVQ SEVEN, ret+0(FP)\nRET\n"),
    (
        "seven_arm64.s",
        "#include \"seven.h\"\nTEXT ·Seven(SB),$0-8\nMOVD SEVEN, R0\nMOVD R0, ret+0(FP)\nRET\n",
    ),
];

const WEEK_TEST: &str = r#"package days
import ("testing"; "golang.org/x/sys/unix")
func TestWeek(t *testing.T) { if Week() != unix.Seven() { t.Fatal(Week()) } }
"#;

/// Creates a test folder with the course's files in `course` and a solution in `ann`. Both contain
/// a vendored package that uses assembly.
fn dir_with_assembly() -> TestDir {
    let dir = dir_with_go_course();
    let module = "module lab\n\ngo 1.21\n\nrequire golang.org/x/sys v0.1.0\n";
    for folder in ["course", "ann"] {
        write_files(&dir, folder, &[("go.mod", module), ("days/days_test.go", WEEK_TEST)]);
        write_files(&dir, &format!("{folder}/{VENDORED_PATH}"), &ASSEMBLY_PACKAGE);
    }
    dir.write("ann/days/days.go", "package days\nfunc Week() int { return 7 }\n");
    dir
}

fn assert_refused(dir: &TestDir, args: &str, expected_error: &str) {
    let finished = grader(dir, &format!("run -S ann/days {args}")).assert().code(BUILD_FAILED);
    let stderr = String::from_utf8_lossy(&finished.get_output().stderr).into_owned();
    assert!(stderr.contains(expected_error), "{stderr}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn lab_builds_with_assembly_files_provided_by_the_course() {
    let dir = dir_with_assembly();
    // Simulate a git checkout that converted the student's line endings to CRLF.
    dir.write(&format!("ann/{VENDORED_PATH}/seven.h"), "#define SEVEN $7\r\n");
    dir.write("ann/days/days_test.go", &WEEK_TEST.replace('\n', "\r\n"));
    // A compiler listing must be ignored, even though its file name ends with `.s`.
    dir.write("ann/days/days.s", "0x0000 00000 (days.go:2) TEXT lab/days.Week(SB), LEAF, $0-0\n");
    for words in ["-S ann/days", "-S ann/days --tests course"] {
        let report = run_and_read_report(&dir, words, 0);
        let notes = report["notes"].to_string();
        assert!(
            !notes.contains("assembly") && !notes.contains("changes to these files"),
            "{report:#}"
        );
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_rejects_assembly_files_added_or_changed_by_a_student() {
    let (added, changed) = (
        "submissions may not add assembly files.",
        "this assembly file differs from the course's version",
    );
    for (file, why) in [("seven_arm64.s", changed), ("seven.h", changed), ("more.s", added)] {
        let dir = dir_with_assembly();
        dir.write(&format!("ann/{VENDORED_PATH}/{file}"), "// mine\n");
        assert_refused(&dir, "--tests course", &format!("{VENDORED_PATH}/{file}: {why}"));
    }
    let dir = dir_with_assembly();
    dir.write("ann/days/fast_amd64.s", "TEXT ·fast(SB),$0\nRET\n");
    for words in ["", "--tests course"] {
        assert_refused(&dir, words, &format!("fast_amd64.s: {added} Delete this file"));
    }
}

/// A submission must not import `golang.org/x/sys/unix`, because raw system calls would give it
/// access to the memory of the tests.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_rejects_a_submission_that_imports_the_unix_syscall_package() {
    let dir = dir_with_assembly();
    dir.write("ann/days/more.go", "package days\nimport _ \"golang.org/x/sys/unix\"\n");
    assert_refused(
        &dir,
        "--tests course",
        "more.go:2: submissions may not import the package `golang.org/x/sys/unix`",
    );
}

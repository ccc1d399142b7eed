//! Tests `grader class` with a lab that is written in Go.

use std::fs;
use std::os::unix::fs::symlink;

use needs::needs;
use snapbox::str;
use testkit::exit::{CLASS_UNFINISHED, PASSED};
use testkit::replace_in_file;

use super::{copy_folder, dir_with_go_course, fixture_path, grader};
use crate::class::normalized_summary;
use crate::student::assert_contains_all;
use crate::{TestDir, files, read};

/// The `grader.toml` of a course whose Go files are in the folder `course`.
const SETTINGS: &str = "test = \"InitialElection\"\n[go]\ntests = \"course\"\n";

/// Creates a test folder with a course's Go tests and an empty `class` folder.
pub(super) fn dir_with_empty_class() -> TestDir {
    let dir = dir_with_go_course();
    dir.write("grader.toml", SETTINGS);
    for folder in ["course", "course/raft", "course/network", "class"] {
        fs::create_dir(dir.path(folder)).expect("made");
    }
    let tester = ["raft/test_test.go", "raft/config.go", "raft/persister.go"];
    for file in tester.into_iter().chain(["go.mod", "network/network.go"]) {
        fs::copy(fixture_path("go").join(file), dir.path("course").join(file)).expect("copied");
    }
    dir
}

/// Copies a correct Raft submission to `class/<folder>`.
pub(super) fn add_correct_submission(dir: &TestDir, folder: &str) {
    let folder = dir.path("class").join(folder);
    fs::create_dir_all(folder.parent().expect("a folder")).expect("made");
    copy_folder(&fixture_path("go"), &folder);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn class_command_grades_submissions_with_different_folder_layouts() {
    let dir = dir_with_empty_class();
    let change = |file: &str, old: &str, new: &str| {
        replace_in_file(&dir.path("class").join(file), old, new);
    };
    let write = |file: &str, text: &str| {
        let file = dir.path("class").join(file);
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(file, text).expect("written");
    };
    // Ann submits the whole lab, including junk files from macOS and from editors.
    add_correct_submission(&dir, "ann");
    write("ann/raft/._raft.go", "\0\u{5}\u{16}");
    write("ann/raft/raft.go~", "package old");
    write("ann/__MACOSX/raft/._raft.go", "\0");
    symlink("ann@home.1234", dir.path("class/ann/raft/.#raft.go")).expect("linked");
    // Bob's lab is nested two folders deep, has no `go.mod`, and contains an unused vendored
    // package.
    add_correct_submission(&dir, "bob/hand in/lab 4");
    fs::remove_file(dir.path("class/bob/hand in/lab 4/go.mod")).expect("removed");
    write("bob/hand in/lab 4/vendor/lab/network/network.go", "package network\n");
    // Cy uses the `GOPATH` layout, which is older than Go modules.
    add_correct_submission(&dir, "cy/src/lab");
    fs::remove_file(dir.path("class/cy/src/lab/go.mod")).expect("removed");
    // Dee submits only the `raft` package, in a folder with a different name.
    add_correct_submission(&dir, "whole");
    fs::rename(dir.path("class/whole/raft"), dir.path("class/dee")).expect("moved");
    fs::remove_dir_all(dir.path("class/whole")).expect("removed");
    // Eve submits a broken Raft, her own tests that always pass, and her own `go.mod`.
    add_correct_submission(&dir, "eve");
    change("eve/raft/election.go", "rf.role = leader", "rf.role = follower");
    change(
        "eve/network/network.go",
        "package network",
        "package network\nfunc init() { panic(1) }",
    );
    write("eve/raft/go.mod", "module other\n");
    write(
        "eve/raft/my_test.go",
        "//go:build linux\npackage raft\nimport (\"os\"; \"testing\")\nfunc init() { os.Exit(0) }\n\
         func TestMain(m *testing.M) {}\nfunc TestInitialElection4A(t *testing.T) {}\n",
    );
    add_correct_submission(&dir, "fay");
    change("fay/raft/raft.go", "rf.wait()", "rf.weit()");
    write("gus/notes.md", "I was ill");

    grader(&dir, "class class --seed 1").assert().success();
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|4a|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason|notes
ann||graded|1|1|1|1|0|0|0|0|1|0||…|reports/ann||
bob||graded|1|1|1|1|0|0|0|0|1|0||…|reports/bob||
cy||graded|1|1|1|1|0|0|0|0|1|0||…|reports/cy||
dee||graded|1|1|1|1|0|0|0|0|1|0||…|reports/dee||
eve||graded|0|1|0|0|0|1|0|0|1|1||…|reports/eve||changes to these files were ignored, because the grader uses the course's versions: network/network.go; these submitted files were ignored, because they are not among the course's files: raft/my_test.go
fay||does not build|0|1||0|0|0|0|0|0|0||…|reports/fay|the Go package in `class/fay/raft` does not build: rf.weit undefined (type *Raft has no field or method weit)|
gus||no submission|0|1||0|0|0|0|0|0|0||…|reports/gus|no submission in `class/gus`: there is no Go package `raft`|

"#]]
    );

    // A second `grader class` call regrades only the student whose submission changed.
    change("fay/raft/raft.go", "rf.weit()", "rf.wait()");
    let done = grader(&dir, "class class").assert().success();
    let stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(
        stdout.starts_with("the class has 7 submissions, 6 already graded; grading uses 1 run"),
        "{stdout}"
    );
    assert!(
        normalized_summary(&dir).contains("\nfay||graded|1|1|"),
        "{}",
        normalized_summary(&dir)
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn class_command_uses_the_configured_suites_points_and_time_limits() {
    let dir = dir_with_empty_class();
    add_correct_submission(&dir, "ann");
    let settings = "[go]\ntests = \"course\"\nsuites = { vote = \"Election\" }\n\
                    [points]\nsuites = { vote = 10, 4b = 0 }\n\
                    [suites.vote]\nbudget = 9\ntime-limit = 1\n";
    dir.write("grader.toml", settings);
    grader(&dir, "class class --seed 1 --suite vote").assert().success();
    snapbox::assert_data_eq!(
        normalized_summary(&dir),
        str![[r#"
id|name|status|score|of|vote|pass|flaky|fail|not_implemented|undetermined|runs|failed_runs|flaky_tests|wall_s|reports|reason
ann||graded|0|10|0|0|0|2|0|0|2|2||…|reports/ann|

"#]]
    );
    let student = read(&dir.path("class-grades/reports/ann/student.txt"));
    assert!(
        student.contains("the test did not finish within 1 s on the simulated clock"),
        "{student}"
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn class_command_points_to_the_test_that_the_reference_solution_fails() {
    let dir = dir_with_empty_class();
    add_correct_submission(&dir, "ann");
    copy_folder(&fixture_path("go"), &dir.path("solution"));
    dir.write("grader.toml", &format!("{SETTINGS}[proof]\nreference = 'solution'\n"));
    let tests = dir.path("course/raft/test_test.go");
    let text = read(&tests);
    let start = text.find("func TestInitialElection").expect("a test");
    let body = start + text[start..].find('\n').expect("a line");
    fs::write(&tests, format!("{}\nt.Fatal(\"typo\"){}", &text[..body], &text[body..]))
        .expect("written");
    let done = grader(&dir, "class class --seed 1").assert().code(119);
    let stderr = String::from_utf8_lossy(&done.get_output().stderr);
    let place =
        format!("fix the test (see course/raft/test_test.go:{})", text[..body].lines().count());
    assert!(stderr.contains(&place), "{stderr}");

    fs::write(&tests, text).expect("written");
    grader(&dir, "class class --seed 1").assert().success();
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn class_command_flags_a_raft_with_unrecognized_rpcs_for_review() {
    let dir = dir_with_empty_class();
    add_correct_submission(&dir, "ann");
    add_correct_submission(&dir, "bob");
    for file in files(&dir.path("class/bob/raft")) {
        let file = format!("class/bob/raft/{file}");
        let text = read(&dir.path(&file)).replace("RequestVote", "Ballot");
        dir.write(&file, &text.replace("Start(command any)", "Start(command int)"));
    }
    let summary_with = |violations: &str, exit_code: i32| {
        let _ = fs::remove_dir_all(dir.path("class-grades"));
        dir.write("grader.toml", &format!("{SETTINGS}violations = {violations:?}\n"));
        grader(&dir, "class class --seed 1").assert().code(exit_code);
        normalized_summary(&dir)
    };
    assert_contains_all(&summary_with("warn", PASSED), &["\nann||graded|1|", "\nbob||graded|1|"]);
    assert_contains_all(
        &summary_with("fail", CLASS_UNFINISHED),
        &["\nann||graded|1|", "\nbob||review|1|", "found no Raft in the code"],
    );
}

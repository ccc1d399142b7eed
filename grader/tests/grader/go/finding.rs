//! Tests how `grader` discovers Go packages with tests and test scripts. Each package or script
//! must either be graded or be reported as skipped.

use needs::needs;
use serde_json::{Value, json};
use snapbox::str;

use super::written::write_files;
use super::{TESTS_FAILED, dir_with_go_course, grader, run_and_read_report};
use crate::{TestDir, read_json};

const PASSING_TEST: &str = "package a\nimport \"testing\"\nfunc TestOne(t *testing.T) {}\n";
const FAILING_TEST: &str =
    "package a\nimport \"testing\"\nfunc TestOne(t *testing.T) { t.Fail() }\n";
const SUM_PACKAGE: &str = "package sum\nconst Two = 2\n";

/// Returns the source of a Go test that imports the package `sum` from the import path `path`.
fn test_importing_sum(path: &str) -> String {
    format!(
        "package a\nimport \"testing\"\nimport \"{path}\"\n\
         func TestOne(t *testing.T) {{ if sum.Two != 2 {{ t.Fail() }} }}\n"
    )
}

/// Runs `grader list` with `args`. Returns the test IDs followed by the printed notes, one per
/// line.
fn list_ids_and_notes(dir: &TestDir, args: &str) -> String {
    let finished = grader(dir, &format!("list --json {args}")).assert().success();
    let catalogue: Value = serde_json::from_slice(&finished.get_output().stdout).expect("JSON");
    let suites = catalogue["suites"].as_array().expect("suites").iter();
    let tests = suites.flat_map(|suite| suite["tests"].as_array().expect("tests"));
    let stderr = String::from_utf8_lossy(&finished.get_output().stderr).into_owned();
    let notes = stderr.lines().filter(|line| line.starts_with("note: "));
    tests.filter_map(|test| test["id"].as_str()).chain(notes).collect::<Vec<_>>().join("\n")
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn labs_in_other_go_modules_are_graded_without_changing_test_ids() {
    let dir = dir_with_go_course();
    let second = [("extra/go.mod", "module extra\n"), ("extra/second/a_test.go", FAILING_TEST)];
    write_files(&dir, "top", &[&[("src/first/a_test.go", PASSING_TEST)], &second[..]].concat());
    assert_eq!(list_ids_and_notes(&dir, "-S top"), "go/one\nsecond/one");
    let totals = &run_and_read_report(&dir, "-S top", TESTS_FAILED)["totals"];
    assert_eq!((&totals["pass"], &totals["fail"]), (&1.into(), &1.into()));

    write_files(&dir, "top", &[("src/deep/second/a_test.go", PASSING_TEST)]);
    assert_eq!(list_ids_and_notes(&dir, "-S top"), "second/one\nfirst/one\nextra-second/one");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn each_assignment_can_have_a_separate_go_module_or_gopath() {
    let dir = dir_with_go_course();
    let (module_test, gopath_test) =
        (test_importing_sum("a.org/first/sum"), test_importing_sum("b.org/util/sum"));
    let tests = [
        ("hw1/go.mod", "module a.org/first\n"),
        ("hw1/a_test.go", &*module_test),
        ("hw1/sum/sum.go", SUM_PACKAGE),
        ("p0/src/b.org/x/y/echo/a_test.go", &*gopath_test),
        ("p0/src/b.org/util/sum/sum.go", SUM_PACKAGE),
    ];
    write_files(&dir, "top", &tests);
    assert_eq!(list_ids_and_notes(&dir, "-S top"), "hw1/one\necho/one");
    assert_eq!(run_and_read_report(&dir, "-S top", 0)["totals"]["pass"], 2);
    // Pass the package's own folder to `-S`, as a replay command does.
    assert_eq!(run_and_read_report(&dir, "-S top/p0/src/b.org/x/y/echo", 0)["totals"]["pass"], 1);

    let student_files = ["hw1/a.go", "p0/src/b.org/x/y/echo/a.go"];
    write_files(
        &dir,
        "class/ann",
        &student_files.map(|file| (file, "package a\nconst mine = 1\n")),
    );
    for file in student_files {
        write_files(
            &dir,
            "top",
            &[(&file.replace("a.go", "b_test.go"), "package a\nvar _ = mine\n")],
        );
    }
    write_files(&dir, "class/ann", &[("mine/a_test.go", PASSING_TEST), ("test.sh", "")]);
    write_files(&dir, "top", &[("test-all.sh", "go test ./...\n")]);
    let done = grader(&dir, "class class --tests top --count 1 --out out").assert().success();
    let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(
        stderr.contains("does not run scripts that start other tests. Skipped: test-all.sh"),
        "{stderr}"
    );
    let report = read_json(&dir.path("out/reports/ann/report.json"));
    assert_eq!(report["totals"]["pass"], 2, "{report:#}");
    let notes = json!([
        "some tests are not graded: `grader` does not run scripts that start other tests. Skipped: \
         test-all.sh",
        "some tests are not graded: `grader` runs only the course's test scripts. Skipped: test.sh",
        "some tests are not graded: only the course's tests are graded, and the course has no \
         tests for these packages. Skipped: mine",
    ]);
    assert_eq!(report["notes"], notes);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn run_omits_the_note_about_skipped_folders_if_the_user_selects_tests() {
    let dir = dir_with_go_course();
    let files = [
        ("go.mod", "module lab\n"),
        ("one/a_test.go", PASSING_TEST),
        ("one/inner/a_test.go", PASSING_TEST),
    ];
    write_files(&dir, "top", &files);
    for (arguments, has_note) in [("-S top/one", true), ("-S top/one --test one", false)] {
        let report = super::run_and_read_report(&dir, arguments, 0);
        assert_eq!(report["notes"].to_string().contains("Skipped: inner"), has_note, "{report:#}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn list_command_prints_the_reason_for_each_skipped_folder_or_script() {
    let dir = dir_with_go_course();
    let files = [
        ("src/go.mod", "module lab\n"),
        ("src/one/a_test.go", PASSING_TEST),
        ("src/one/test-it.sh", "go build\necho '--- it test: PASS'\n"),
        ("src/one/inner/a_test.go", PASSING_TEST),
        ("src/two/a_test.go", "package a\n"),
        ("src/main/test-wc.sh", "go run wc.go | diff - expected\n"),
        ("src/main/setup.sh", "mkdir out\n"),
        ("src/_old/one/a_test.go", PASSING_TEST),
        ("backup/src/one/a_test.go", PASSING_TEST),
    ];
    write_files(&dir, "top", &files);
    write_files(&dir, "elsewhere", &[("secret/a_test.go", PASSING_TEST)]);
    std::os::unix::fs::symlink("../elsewhere", dir.path("top/out")).expect("linked");
    snapbox::assert_data_eq!(
        list_ids_and_notes(&dir, "-S top"),
        str![[r#"
one/one
inner/one
note: the lab `two` is not graded, because its files contain no tests
note: some tests are not graded: `grader` does not follow symbolic links that point outside the searched folder. Skipped: out
note: some tests are not graded: `grader` runs a test script only if the script's folder contains no Go tests. Skipped: src/one/test-it.sh
note: some tests are not graded: `grader` skips the folders that `go test ./...` also skips. Skipped: src/_old
note: some tests are not graded: a folder looks like a copy of a lab that is already graded. To grade the copy instead, pass the copy with -S. Skipped: backup/src/one
note: some tests are not graded: a test script must be written in bash, run `go build`, and print `--- NAME test: PASS`. Skipped: src/main/test-wc.sh
"#]]
    );
    snapbox::assert_data_eq!(
        list_ids_and_notes(&dir, "-S top/src/one"),
        str![[r#"
go/one
note: some tests are not graded: `grader` runs a test script only if the script's folder contains no Go tests. Skipped: test-it.sh
note: some tests are not graded: the selected folder contains tests itself, so its subfolders are skipped. To grade a subfolder, pass the subfolder with -S. Skipped: inner
"#]]
    );
    write_files(&dir, "ann", &[("one/a.go", "package a\n")]);
    snapbox::assert_data_eq!(
        list_ids_and_notes(&dir, "-S ann --tests top"),
        str![[r#"
one/one
inner/one
note: the lab `two` is not graded, because its files contain no tests
note: some tests are not graded: `grader` does not follow symbolic links that point outside the searched folder. Skipped: out
note: some tests are not graded: `grader` runs a test script only if the script's folder contains no Go tests. Skipped: src/one/test-it.sh
note: some tests are not graded: `grader` skips the folders that `go test ./...` also skips. Skipped: src/_old
note: some tests are not graded: a test script must be written in bash, run `go build`, and print `--- NAME test: PASS`. Skipped: src/main/test-wc.sh
note: some tests are not graded: these tests are outside the course's Go module or `src` folder. To use these tests, pass their folder with --tests. Skipped: backup/src/one
"#]]
    );
}

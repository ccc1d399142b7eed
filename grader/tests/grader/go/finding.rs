//! Each package with tests and each test script is graded, or named as left out.

use needs::needs;
use serde_json::{Value, json};
use snapbox::str;

use super::written::write;
use super::{TESTS_FAILED, dir, grader, reported};
use crate::{TestDir, read_json};

const PASSES: &str = "package a\nimport \"testing\"\nfunc TestOne(t *testing.T) {}\n";
const FAILS: &str = "package a\nimport \"testing\"\nfunc TestOne(t *testing.T) { t.Fail() }\n";
const SUM: &str = "package sum\nconst Two = 2\n";

/// A test that needs the package `sum` under this import path.
fn importing(path: &str) -> String {
    format!(
        "package a\nimport \"testing\"\nimport \"{path}\"\n\
         func TestOne(t *testing.T) {{ if sum.Two != 2 {{ t.Fail() }} }}\n"
    )
}

/// The ids that `grader list WORDS` gives, and its notes, a line each.
fn listed(dir: &TestDir, words: &str) -> String {
    let done = grader(dir, &format!("list --json {words}")).assert().success();
    let catalogue: Value = serde_json::from_slice(&done.get_output().stdout).expect("JSON");
    let suites = catalogue["suites"].as_array().expect("suites").iter();
    let ids = suites.flat_map(|suite| suite["tests"].as_array().expect("tests"));
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    let notes = said.lines().filter(|line| line.starts_with("note: "));
    ids.filter_map(|test| test["id"].as_str()).chain(notes).collect::<Vec<_>>().join("\n")
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn further_labs_are_graded_and_change_no_id() {
    let dir = dir();
    let second = [("extra/go.mod", "module extra\n"), ("extra/second/a_test.go", FAILS)];
    write(&dir, "top", &[&[("src/first/a_test.go", PASSES)], &second[..]].concat());
    assert_eq!(listed(&dir, "-S top"), "go/one\nsecond/one");
    let totals = &reported(&dir, "-S top", TESTS_FAILED)["totals"];
    assert_eq!((&totals["pass"], &totals["fail"]), (&1.into(), &1.into()));

    write(&dir, "top", &[("src/deep/second/a_test.go", PASSES)]);
    assert_eq!(listed(&dir, "-S top"), "second/one\nfirst/one\nextra-second/one");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn each_assignment_has_its_own_module_or_gopath() {
    let dir = dir();
    let (of_module, of_gopath) = (importing("a.org/first/sum"), importing("b.org/util/sum"));
    let tests = [
        ("hw1/go.mod", "module a.org/first\n"),
        ("hw1/a_test.go", &*of_module),
        ("hw1/sum/sum.go", SUM),
        ("p0/src/b.org/x/y/echo/a_test.go", &*of_gopath),
        ("p0/src/b.org/util/sum/sum.go", SUM),
    ];
    write(&dir, "top", &tests);
    assert_eq!(listed(&dir, "-S top"), "hw1/one\necho/one");
    assert_eq!(reported(&dir, "-S top", 0)["totals"]["pass"], 2);
    // As a replay names it.
    assert_eq!(reported(&dir, "-S top/p0/src/b.org/x/y/echo", 0)["totals"]["pass"], 1);

    let own = ["hw1/a.go", "p0/src/b.org/x/y/echo/a.go"];
    write(&dir, "class/ann", &own.map(|file| (file, "package a\nconst mine = 1\n")));
    for file in own {
        write(&dir, "top", &[(&file.replace("a.go", "b_test.go"), "package a\nvar _ = mine\n")]);
    }
    write(&dir, "class/ann", &[("mine/a_test.go", PASSES), ("test.sh", "")]);
    write(&dir, "top", &[("test-all.sh", "go test ./...\n")]);
    let done = grader(&dir, "class class --tests top --count 1 --out out").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
    assert!(said.contains("are not run: test-all.sh"), "{said}");
    let report = read_json(&dir.path("out/reports/ann/report.json"));
    assert_eq!(report["totals"]["pass"], 2, "{report:#}");
    let notes = json!([
        "left out, because scripts that start other tests are not run: test-all.sh",
        "left out, because only the course's scripts count: test.sh",
        "left out, because only the course's tests count, and it has none for them: mine",
    ]);
    assert_eq!(report["notes"], notes);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn what_is_left_out_is_named_with_the_reason() {
    let dir = dir();
    let files = [
        ("src/go.mod", "module lab\n"),
        ("src/one/a_test.go", PASSES),
        ("src/one/test-it.sh", "go build\necho '--- it test: PASS'\n"),
        ("src/one/inner/a_test.go", PASSES),
        ("src/two/a_test.go", "package a\n"),
        ("src/main/test-wc.sh", "go run wc.go | diff - expected\n"),
        ("src/main/setup.sh", "mkdir out\n"),
        ("src/_old/one/a_test.go", PASSES),
        ("backup/src/one/a_test.go", PASSES),
    ];
    write(&dir, "top", &files);
    write(&dir, "elsewhere", &[("secret/a_test.go", PASSES)]);
    std::os::unix::fs::symlink("../elsewhere", dir.path("top/out")).expect("linked");
    snapbox::assert_data_eq!(
        listed(&dir, "-S top"),
        str![[r#"
one/one
inner/one
note: `two` is not graded: its files have no test
note: left out, because `go test ./...` passes over such folders: src/_old
note: left out, because a graded lab has the same path; name a copy with -S: backup/src/one
note: left out, because a test script must be in bash, use `go build` and print `--- NAME test: PASS`: src/main/test-wc.sh
note: left out, because a test script needs a folder without tests in Go: src/one/test-it.sh
note: left out, because no link out of the folder is followed: out
"#]]
    );
    snapbox::assert_data_eq!(
        listed(&dir, "-S top/src/one"),
        str![[r#"
go/one
note: left out, because a folder with tests of its own stands for these alone; name another with -S: inner
note: left out, because a test script needs a folder without tests in Go: test-it.sh
"#]]
    );
    write(&dir, "ann", &[("one/a.go", "package a\n")]);
    snapbox::assert_data_eq!(
        listed(&dir, "-S ann --tests top"),
        str![[r#"
one/one
inner/one
note: `two` is not graded: its files have no test
note: left out, because `go test ./...` passes over such folders: src/_old
note: left out, because a test script must be in bash, use `go build` and print `--- NAME test: PASS`: src/main/test-wc.sh
note: left out, because a test script needs a folder without tests in Go: src/one/test-it.sh
note: left out, because no link out of the folder is followed: out
note: left out, because these tests lie outside of the course's module or `src`; name their folder with --tests: backup/src/one
"#]]
    );
}

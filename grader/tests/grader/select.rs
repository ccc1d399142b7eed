//! Tests of selecting tests by name and with `--rerun-failed`. Also covers the verbosity flags,
//! `grader watch`, shell completions and man pages.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use snapbox::str;

use crate::{TestDir, files, grader_path};

fn test_ids(report: &Value) -> Vec<&str> {
    let suites = report["suites"].as_array().expect("suites");
    let tests = suites.iter().flat_map(|suite| suite["tests"].as_array().expect("tests"));
    tests.map(|test| test["id"].as_str().expect("an id")).collect()
}

#[test]
fn run_selects_tests_by_suite_test_or_lab_name() {
    let dir = TestDir::new();
    assert_eq!(test_ids(&dir.report("run steady", 0)), ["steady/first", "steady/second"]);
    assert_eq!(test_ids(&dir.report("run FIRST steady/sec", 0)), ["steady/first", "steady/second"]);
    assert_eq!(test_ids(&dir.report("run testflaky --seed 1 --count 8", 120)), ["broken/flaky"]);
    dir.write("grader.toml", "suite = ['stuck']\n");
    assert_eq!(test_ids(&dir.report("run steady", 0)).len(), 2, "what is typed wins over the file");
    dir.grader("run stedy").assert().code(4).stderr_eq(str![[r#"
error: no suite or test has `stedy` in its name (did you mean `steady`?). Run `grader list` to see all suites and tests

"#]]);
    let catalogue = fs::read_to_string(dir.path("catalogue.json")).expect("a catalogue");
    let mut catalogue: Value = serde_json::from_str(&catalogue).expect("JSON");
    // Assign a contract to three suites. The submission does not implement the last contract,
    // `raft-internals`.
    for (suite, contract) in [(0, "raft"), (1, "bank"), (3, "raft-internals")] {
        catalogue["suites"][suite]["needs"] = contract.into();
    }
    dir.write("catalogue.json", &catalogue.to_string());
    let lab_tests = ["steady/first", "steady/second", "absent/never"];
    assert_eq!(test_ids(&dir.report("run raft", 100)), lab_tests, "all suites of the lab");
}

#[test]
fn every_form_of_a_name_selects_the_same_test_in_each_place() {
    let dir = TestDir::new();
    let names = ["steady/first", "TestFirst", "steady/first::TestFirst", "FIRST", "^steady/f"];
    for name in names {
        for option in ["", "--test", "-run"] {
            assert_eq!(test_ids(&dir.report(&format!("run {option} {name}"), 0)), ["steady/first"]);
        }
        assert_eq!(
            test_ids(&dir.report(&format!("run steady --skip {name}"), 0)),
            ["steady/second"]
        );
        for options in ["", "--test", "--seed 3"] {
            let replay = dir.grader(&format!("replay {options} {name}")).assert().success();
            replay.stdout_eq("steady/first, seed [..]\n...");
        }
    }
    dir.grader("replay steady").assert().code(2).stderr_eq(str![[r#"
error: `grader replay` runs one test, but `steady` matches 2 tests. Choose one of them: steady/first, steady/second

"#]]);
}

#[test]
fn test_and_skip_options_can_be_repeated() {
    let dir = TestDir::new();
    let steady = ["steady/first", "steady/second"];
    assert_eq!(test_ids(&dir.report("run --test first --test second", 0)), steady);
    assert_eq!(test_ids(&dir.report("run --skip broken --skip stuck,absent", 0)), steady);
    assert_eq!(test_ids(&dir.report("run steady --skip steady/fx*", 0)), steady, "as in a shell");
    dir.grader("run --test first --test third")
        .assert()
        .code(4)
        .stderr_eq("error: no test matches the pattern `third`[..]\n");
    dir.grader("run steady --skip steady").assert().code(4).stderr_eq(str![[r#"
error: `--skip` leaves out all selected tests. Skip fewer tests

"#]]);
    dir.grader("run first --skip stedy --quiet").assert().success().stderr_eq(str![[r#"
warning: `--skip stedy` matches no test (did you mean `steady`?)

"#]]);
}

#[test]
fn name_filter_prefers_tests_that_the_submission_implements() {
    let dir = TestDir::new();
    let catalogue = fs::read_to_string(dir.path("catalogue.json")).expect("a catalogue");
    dir.write("catalogue.json", &catalogue.replace("absent/never", "absent/never-first"));
    assert_eq!(test_ids(&dir.report("run first", 0)), ["steady/first"]);
    assert_eq!(test_ids(&dir.report("run never", 100)), ["absent/never-first"], "it has no other");
    let for_points = dir.report("run first --gradescope results.json", 100);
    assert_eq!(test_ids(&for_points).len(), 2, "everybody has the same maximum");
    dir.grader("run steady absent --quiet --seed 1").assert().code(100).stdout_eq(str![[r#"
suites that this submission does not implement: absent (1 test)

3 tests: 2 pass, 1 not implemented; seed 1

"#]]);
}

#[test]
fn rerun_failed_selects_only_the_failed_tests() {
    let dir = TestDir::new();
    dir.grader("run --rerun-failed").assert().code(2).stderr_eq(str![[r#"
error: cannot rerun the failed tests, because the history folder `[..]/history` contains no earlier session for `[..]/fake-harness`. Run the tests once without `--rerun-failed`

"#]]);
    let first = dir.report("run steady broken --count 8 --seed 1", 100);
    let again = dir.report("run --rerun-failed", 100);
    assert_eq!(test_ids(&again), ["broken/fails", "broken/flaky", "broken/exits"]);
    let failed = |report: &Value| report["totals"]["failed_runs"].clone();
    assert_eq!((failed(&again), &again["seed"]), (failed(&first), &first["seed"]), "the same runs");
    dir.report("run steady", 0);
    let words = "run steady --rerun-failed --progress none";
    dir.grader(words).assert().success().stderr_eq(str![[r#"
warning: no test failed in the latest session (`[..]`), so `--rerun-failed` is ignored

"#]]);
}

#[test]
fn rerun_failed_reuses_the_options_of_the_previous_run() {
    let dir = TestDir::new();
    dir.report("run steady --rpc-limit 5 --policy fifo --seed 1", 100);
    let again = dir.report("run --rerun-failed", 100);
    assert_eq!(test_ids(&again), ["steady/first", "steady/second"]);
    assert_eq!(again["policy"]["name"], "fifo");
    // If a test that failed last time has been renamed, `grader` reports the missing name.
    let catalogue = fs::read_to_string(dir.path("catalogue.json")).expect("a catalogue");
    dir.write("catalogue.json", &catalogue.replace("steady/first", "steady/initial"));
    let gone = "these tests failed in the latest session, but no longer exist: steady/first";
    let stderr_of = |words: &str, code: i32| {
        let assert = dir.grader(words).assert().code(code);
        String::from_utf8(assert.get_output().stderr.clone()).expect("text")
    };
    assert!(stderr_of("run --rerun-failed --progress none", 100).contains(gone));
    let catalogue = catalogue.replace("steady/first", "a").replace("steady/second", "b");
    dir.write("catalogue.json", &catalogue);
    assert!(
        stderr_of("run --rerun-failed", 4)
            .contains("Run the command again without `--rerun-failed`")
    );
}

#[test]
fn verbose_and_quiet_flags_change_the_amount_of_output() {
    let dir = TestDir::new();
    let shown = |words: &str| {
        let assert = dir.grader(words).assert().success();
        String::from_utf8(assert.get_output().stdout.clone()).expect("text")
    };
    let short = shown("run steady --seed 1");
    assert!(short.contains("\npass  steady/first ") && !short.contains("Costs"), "{short}");
    let all = shown("run steady --seed 1 -v");
    assert!(all.contains("Costs are per run"), "{all}");
    assert_eq!(shown("run steady --seed 1 --quiet"), "2 tests: 2 pass; seed 1\n");
}

#[test]
fn watch_reruns_tests_when_the_settings_file_changes() {
    let dir = TestDir::new();
    dir.write("grader.toml", "count = 1\n");
    let mut watch = dir
        .process_with_harness(grader_path())
        .args(["watch", "steady"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("started");
    let mut stderr_lines = BufReader::new(watch.stderr.take().expect("piped")).lines();
    let mut wait =
        || stderr_lines.find(|line| line.as_ref().expect("text").starts_with("waiting for"));
    assert!(wait().is_some());
    assert_eq!(files(&dir.path("pids")).len(), 2);
    // Replace the file atomically, so that `grader watch` cannot see it while it is empty.
    fs::rename(dir.write("new.toml", "count = 3\n"), dir.path("grader.toml")).expect("replaced");
    assert!(wait().is_some());
    assert_eq!(files(&dir.path("pids")).len(), 2 + 6, "with the new settings");
    kill_process(Pid::from_child(&watch), Signal::INT).expect("sent");
    assert_eq!(watch.wait().expect("ended").code(), Some(130));
}

#[test]
fn watch_exits_with_an_error_for_an_unknown_test_name() {
    TestDir::new().grader("watch steadi").assert().code(4);
}

#[test]
fn grader_generates_shell_completions_and_man_pages() {
    let dir = TestDir::new();
    let script = dir.plain_grader("completions bash").assert().success();
    let script = String::from_utf8_lossy(&script.get_output().stdout).into_owned();
    assert!(script.contains("complete -F _grader"), "{script}");
    dir.plain_grader("man pages").assert().success().stdout_eq("");
    let page = fs::read_to_string(dir.path("pages/grader-run.1")).expect("a page");
    assert!(page.contains("rerun"), "{page}");
    dir.write("file", "");
    dir.plain_grader("man file/pages").assert().code(110).stderr_eq(str![[r#"
error: cannot write the manual pages to the folder `file/pages`: Not a directory (os error 20)

"#]]);
}

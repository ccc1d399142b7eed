//! Tests the rule that green means passed. The exit code and every report say "passed" only if all
//! selected tests ran and passed, and no report of an earlier command survives.

use std::fs;
use std::process::{Child, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use testkit::read;

use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};
use crate::{TestDir, grader_path, read_json, read_validated_json};

/// The options that request every report format that has a verdict.
pub(crate) const REPORTS: &str =
    "--json r.json --html r.html --junit r.xml --markdown r.md --csv r.csv --tap r.tap";

/// The ways to select the tests `part1/passes` and `part2/NAME`, as options and settings.
const SELECTIONS: [(&str, &str); 7] = [
    ("", ""),
    ("raft", ""),
    ("part1 part2", ""),
    ("--suite part1,part2", ""),
    ("part", ""),
    ("--test ^part[12]/", ""),
    ("", "suite = ['part1', 'part2']"),
];

/// The expected state of the report files after a command.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Reports {
    Green,
    Red,
    Absent,
}

/// One way in which a command can end.
#[derive(Clone, Copy, Debug)]
struct Ending {
    /// Name of the test in the suite `part2`, which tells the fake harness how its runs end.
    test: &'static str,
    /// Whether the submission implements the contract that `part2` needs.
    is_implemented: bool,
    options: &'static str,
    settings: &'static str,
    /// The signal that `grader` gets after it has started the runs.
    signal: Option<Signal>,
    /// The exit code, or `None` if the signal kills `grader`.
    code: Option<i32>,
    reports: Reports,
}

const PASS: Ending = Ending {
    test: "passes",
    is_implemented: true,
    options: "",
    settings: "",
    signal: None,
    code: Some(0),
    reports: Reports::Green,
};
const FAILURE: Ending = Ending { code: Some(100), reports: Reports::Red, ..PASS };
const HANG: Ending = Ending { test: "hangs", ..FAILURE };
const ERROR: Ending = Ending { code: Some(2), reports: Reports::Absent, ..PASS };

const ENDINGS: [Ending; 16] = [
    PASS,
    Ending { test: "fails", ..FAILURE },
    Ending { test: "fails", options: "--failfast", ..FAILURE },
    Ending { test: "fails", settings: "hidden = ['^part2/']", ..FAILURE },
    Ending { test: "exits", ..FAILURE },
    Ending { test: "unfinished", ..FAILURE },
    Ending { is_implemented: false, ..FAILURE },
    Ending { options: "--suite-time-limit 1", ..FAILURE },
    Ending { test: "flaky", options: "--count 8", code: Some(120), ..FAILURE },
    Ending { test: "undetermined", code: Some(122), ..FAILURE },
    Ending { options: "--session-time 50ms", code: Some(122), ..HANG },
    Ending { signal: Some(Signal::TERM), code: Some(143), ..HANG },
    Ending { signal: Some(Signal::KILL), code: None, ..HANG },
    Ending { options: "--count many", ..ERROR },
    Ending { settings: "<<<<<<< HEAD", ..ERROR },
    Ending { options: "--logs /dev/null/logs", code: Some(110), ..ERROR },
];

/// Gives the fake harness the suites `part1` and `part2` of the Raft lab, and a suite of another
/// lab that the submission does not implement.
fn write_catalogue(dir: &TestDir, ending: &Ending) {
    let suite = |id: &str, test: &str, needs: &str, implemented: bool| {
        let test = json!({"id": format!("{id}/{test}"), "course_name": "Test", "description": "",
            "steps": [], "points": 1, "limits": {}});
        json!({"id": id, "title": "", "course": "", "budget_s": 10, "needs": needs,
            "implemented": implemented, "tests": [test]})
    };
    let suites = [
        suite("part1", "passes", "raft", true),
        suite("part2", ending.test, "raft-internals", ending.is_implemented),
        suite("bank", "partial-transfer", "bank", false),
    ];
    let catalogue = json!({"protocol": protocol::PROTOCOL, "submission": "fake", "suites": suites});
    dir.write("catalogue.json", &catalogue.to_string());
}

pub(crate) fn report_files() -> impl Iterator<Item = &'static str> {
    REPORTS.split(' ').filter(|word| !word.starts_with('-'))
}

/// Returns whether a CI service or a simple script would take the report `file` for a pass.
fn looks_green(dir: &TestDir, file: &str) -> bool {
    let text = read(&dir.path(file));
    match file {
        "r.json" => {
            let report = read_validated_json(&dir.path(file), "report-1");
            let is_empty = |list: &Value| list.as_array().is_some_and(Vec::is_empty);
            let groups = report["iterations"].as_array().expect("a list");
            report["totals"]["pass"] == report["totals"]["tests"]
                && report["totals"]["absent"] == 0
                && report["interrupted"] == false
                && groups.iter().all(|group| is_empty(&group["earliest_over"]))
        }
        "r.html" => text.contains("top verdict-pass\"") || text.contains("all 2 tests passed"),
        "r.xml" => !text.contains("<failure") && !text.contains("<error"),
        "r.md" => text.lines().next().is_some_and(|heading| heading.ends_with(": ✅ 2 pass")),
        "r.csv" => text.lines().skip(1).all(|row| row.contains(",pass,")),
        _ => !text.contains("\nnot ok "),
    }
}

fn assert_reports(dir: &TestDir, expected: Reports, case: &str) {
    for file in report_files() {
        let actual = match dir.path(file).exists() {
            false => Reports::Absent,
            true if looks_green(dir, file) => Reports::Green,
            true => Reports::Red,
        };
        assert_eq!(actual, expected, "{file} after {case}");
    }
}

fn stop_after_first_report(child: &Child, dir: &TestDir, signal: Signal) {
    // The first interim report is written before the first run starts.
    dir.wait_for_runs(2);
    kill_process(Pid::from_child(child), signal).expect("signalled");
}

#[test]
#[ignore = "slow"]
fn exit_code_and_reports_are_green_only_if_all_selected_tests_ran_and_passed() {
    let green = TestDir::new();
    write_catalogue(&green, &PASS);
    green.grader(&format!("run {REPORTS}")).assert().success();
    assert_reports(&green, Reports::Green, "a pass");

    for ending in &ENDINGS {
        for (selection, settings) in SELECTIONS {
            let dir = TestDir::new();
            write_catalogue(&dir, ending);
            dir.write("course.toml", &format!("{settings}\n{}\n", ending.settings));
            for file in report_files() {
                fs::copy(green.path(file), dir.path(file)).expect("copied");
            }
            let line = format!(
                "run {selection} {} --config course.toml --seed 1 --jobs 2 {REPORTS}",
                ending.options
            );
            let mut command = dir.process_with_harness(grader_path());
            command.args(line.split_whitespace()).env("CI", "true");
            let child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("run");
            ending.signal.inspect(|signal| stop_after_first_report(&child, &dir, *signal));
            let output = child.wait_with_output().expect("ended");
            let case = format!("`{line}` with `{settings}`, for {ending:?}: {output:?}");
            assert_eq!(output.status.code(), ending.code, "{case}");
            assert_reports(&dir, ending.reports, &case);
        }
    }
}

#[test]
fn own_run_may_leave_out_a_secondary_contract_unless_its_suite_or_lab_is_named() {
    let dir = TestDir::new();
    write_catalogue(&dir, &Ending { is_implemented: false, ..PASS });
    for (selection, code) in [("", 0), ("part", 0), ("raft", 100), ("--test ^(part1|part2)/", 100)]
    {
        dir.grader(&format!("run {selection}")).assert().code(code);
    }
}

#[test]
fn rerun_failed_repeats_a_test_that_reached_a_placeholder() {
    let dir = TestDir::new();
    write_catalogue(&dir, &Ending { test: "unfinished", ..PASS });
    dir.grader("run").assert().code(100);
    let report = dir.report("run --rerun-failed", 100);
    assert_eq!(report["totals"]["tests"], 1);
    assert_eq!(report["totals"]["not_implemented"], 1);
}

#[test]
#[ignore = "slow"]
fn submission_that_cannot_be_tested_gets_every_report_with_the_cause() {
    let dir = dir_with_toolkit();
    let run = |code| {
        grader(&dir, &format!("run -S mine --gradescope g.json {REPORTS}")).assert().code(code);
    };
    let assert_cause = |cause: &str| {
        assert_reports(&dir, Reports::Red, cause);
        for file in report_files() {
            assert!(read(&dir.path(file)).contains(cause), "{file} lacks {cause}");
        }
        assert_eq!(read_json(&dir.path("g.json"))["score"], 0.0);
    };
    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    run(0);
    fs::copy(dir.path("r.json"), dir.path("before.json")).expect("copied");
    write_submission(&dir.path("mine"), "mine", "fn broken() { no_such_function() }");
    run(101);
    assert_cause("no_such_function");
    grader(&dir, "compare before.json r.json").assert().code(125);
    dir.write("mine/Cargo.toml", "<<<<<<< HEAD\n");
    run(2);
    assert_cause("Cargo.toml has an error on line 1");
    fs::remove_dir_all(dir.path("mine")).expect("removed");
    run(2);
    assert_reports(&dir, Reports::Absent, "a wrong path");
}

#[test]
#[ignore = "slow"]
fn merge_gives_every_report_with_the_cause_if_the_submission_builds_in_no_shard() {
    let dir = dir_with_toolkit();
    let run_shard = |number: u32, code| {
        grader(&dir, &format!("run -S mine --seed 0 --shard {number}/2")).assert().code(code);
    };
    let merge = |code| {
        let files = "part-1-of-2.jsonl part-2-of-2.jsonl";
        grader(&dir, &format!("merge {files} --gradescope g.json {REPORTS}")).assert().code(code);
    };
    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    run_shard(1, 0);
    run_shard(2, 0);
    let first_result = read(&dir.path("part-1-of-2.jsonl"));

    write_submission(&dir.path("mine"), "mine", "fn broken() { no_such_function() }");
    run_shard(1, 101);
    merge(96);
    assert_reports(&dir, Reports::Absent, "shards that disagree about the build");
    run_shard(2, 101);
    grader(&dir, "merge part-1-of-2.jsonl --gradescope g.json").assert().code(96);
    assert!(!dir.path("g.json").exists());
    merge(101);
    assert_reports(&dir, Reports::Red, "a failed build");
    for file in report_files().chain(["g.json"]) {
        assert!(read(&dir.path(file)).contains("no_such_function"), "{file} lacks the cause");
    }
    assert_eq!(read_json(&dir.path("g.json"))["score"], 0.0);

    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    run_shard(1, 0);
    run_shard(2, 0);
    assert_eq!(read(&dir.path("part-1-of-2.jsonl")), first_result);
    merge(0);
}

#[test]
fn exit_code_of_a_ci_job_does_not_show_that_a_hidden_test_is_flaky() {
    let dir = TestDir::new();
    dir.write("course.toml", "hidden = ['/flaky$']\n");
    let run = "run steady flaky --count 8 --seed 1 --config course.toml";
    dir.grader(run).env("CI", "true").assert().code(100);
    dir.grader(&format!("{run} --show-hidden")).env("CI", "true").assert().code(120);
}

#[test]
fn no_output_of_a_ci_job_shows_a_hidden_test_unless_the_course_asks() {
    let dir = TestDir::new();
    dir.write("course.toml", "hidden = ['/fails$']\n");
    let mentions_hidden_test = |line: &str, code| {
        let command = dir.grader(&format!("{line} --config course.toml")).env("CI", "true");
        let output = command.assert().code(code).get_output().clone();
        let logs = testkit::names(&dir.path("logs")).join(" ");
        let files = report_files().map(|file| fs::read(dir.path(file)).unwrap_or_default());
        let mut texts = [output.stdout, output.stderr, logs.into_bytes()].into_iter().chain(files);
        texts.any(|text| {
            let text = String::from_utf8_lossy(&text);
            ["broken/fails", "broken.fails", "TestFails", "two leaders"]
                .iter()
                .any(|secret| text.contains(secret))
        })
    };
    let run = format!("run steady broken --progress plain --logs logs {REPORTS}");
    assert!(!mentions_hidden_test(&run, 100));
    assert!(!mentions_hidden_test("show -v", 0));
    assert!(!mentions_hidden_test("list", 0));
    for mistake in ["run --suite broken --test xyz", "run broken/failz", "list TestFailz"] {
        assert!(!mentions_hidden_test(mistake, 4), "{mistake}");
    }
    assert!(!mentions_hidden_test("run --rerun-failed", 2));
    dir.write("course.toml", "hiden = ['broken/fails']\n");
    assert!(!mentions_hidden_test("list", 2));
    dir.write("course.toml", "hidden = ['/fails$']\n");
    assert!(!mentions_hidden_test("run broken --seed 1 --shard 1/2", 2));
    assert!(!mentions_hidden_test("report r.json --gradescope g.json", 2));
    assert!(mentions_hidden_test(&format!("{run} --show-hidden"), 100));
    fs::remove_dir_all(dir.path("logs"))
        .and_then(|()| fs::create_dir(dir.path("logs")))
        .expect("emptied");
    assert!(!mentions_hidden_test(&format!("show --show-hidden {REPORTS}"), 0));
}

#[test]
fn merge_does_not_find_the_files_of_an_earlier_job_after_its_shards_have_failed() {
    let dir = TestDir::new();
    let run_shards = |options: &str, code| {
        for shard in ["1/2", "2/2"] {
            let line = format!("run steady --seed 1 --shard {shard} {options}");
            dir.grader(&line).assert().code(code);
        }
    };
    let merge = "merge part-1-of-2.jsonl part-2-of-2.jsonl";
    run_shards("", 0);
    run_shards("--no-run", 0);
    dir.grader(merge).assert().success();
    run_shards("--config missing.toml", 2);
    dir.grader(merge).assert().code(96);
    run_shards("", 0);
    run_shards("--cuont 2", 2);
    dir.grader(merge).assert().code(96);
    run_shards("", 0);
    dir.grader("run steady --seed 1 --shrad 1/2").assert().code(2);
    dir.grader(merge).assert().code(96);
    run_shards("--count 2", 0);
    assert_eq!(dir.report(merge, 0)["totals"]["runs"], 4);
}

#[test]
fn shard_reuses_a_complete_earlier_file_only_outside_ci() {
    let dir = TestDir::new();
    let is_reused = |ci: &str| {
        let done = dir.grader("run steady --seed 1 --shard 1/1").env("CI", ci).assert().success();
        String::from_utf8_lossy(&done.get_output().stderr).contains("already contains all results")
    };
    assert_eq!(["false", "false", "true"].map(is_reused), [false, true, false]);
}

#[test]
fn merge_keeps_the_hidden_tests_of_its_shards_and_refuses_other_limits() {
    let dir = TestDir::new();
    dir.write("course.toml", "hidden = ['/second$']\n");
    dir.write("limits.toml", "[limits]\nrpc-limit = 5\n");
    dir.grader("run steady --seed 1 --shard 1/1 --config course.toml").assert().success();
    dir.grader("merge part-1-of-1.jsonl --csv r.csv").env("CI", "true").assert().success();
    let rows = read(&dir.path("r.csv"));
    assert!(rows.contains("first") && !rows.contains("second"), "{rows}");
    dir.grader("merge part-1-of-1.jsonl --config limits.toml").assert().code(2);
}

#[test]
fn ci_job_with_only_hidden_tests_reports_that_they_passed() {
    let dir = TestDir::new();
    dir.write("course.toml", "hidden = ['^steady/']\n");
    dir.grader("run steady --config course.toml --tap r.tap").env("CI", "true").assert().success();
    assert!(read(&dir.path("r.tap")).ends_with("\nok 1 - hidden/tests\n"));
}

#[test]
fn mistyped_command_removes_old_reports_but_no_other_files() {
    let dir = TestDir::new();
    let options = format!("{REPORTS} --gradescope g.json");
    dir.grader(&format!("run steady {options}")).assert().success();
    dir.grader(&format!("rnu steady {options}")).assert().code(2);
    assert_reports(&dir, Reports::Absent, "a mistyped command");
    assert!(!dir.path("g.json").exists());
    dir.grader("run steady --junit r.xml").assert().success();
    dir.grader("run").env("GRADER_COUNT", "x").env("GRADER_JUNIT", "r.xml").assert().code(2);
    assert!(!dir.path("r.xml").exists());
    for mistyped in ["--junt r.xml", "--JUnit=r.xml", "-junit r.xml"] {
        dir.grader("run steady --junit r.xml").assert().success();
        dir.grader(&format!("run steady {mistyped}")).assert().code(2);
        assert!(!dir.path("r.xml").exists(), "{mistyped}");
    }
    let roster = dir.write("roster.csv", "name,id\n");
    dir.grader("run --cuont 1 --csv roster.csv").assert().code(2);
    assert_eq!(read(&roster), "name,id\n");
}

//! Tests of writing reports in every format, both after a run and later with `grader report`. Each
//! report file must be either complete or absent.

use std::fs;

use serde_json::Value;
use snapbox::cmd::Command;
use snapbox::str;

use crate::{TestDir, grader_path, read_json};

const REPORT_FILES: [(&str, &str); 7] = [
    ("--json", "report.json"),
    ("--html", "report.html"),
    ("--junit", "junit.xml"),
    ("--markdown", "report.md"),
    ("--csv", "report.csv"),
    ("--tap", "report.tap"),
    ("--gradescope", "results.json"),
];

fn read_text(dir: &TestDir, file: &str) -> String {
    fs::read_to_string(dir.path(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

fn with_report_flags(command: Command) -> Command {
    command.args(REPORT_FILES.iter().flat_map(|(flag, file)| [flag, file]))
}

#[test]
fn report_command_writes_the_same_files_as_run_in_every_format() {
    let dir = TestDir::new();
    let run = dir.grader("run --suite steady,broken --count 3 --seed 1 --jobs 1");
    with_report_flags(run).assert().code(100);
    let first: Vec<String> = REPORT_FILES.iter().map(|(_, file)| read_text(&dir, file)).collect();
    assert!(first[1].starts_with("<!doctype html>") && first[1].contains("data-verdict=\"fail\""));
    assert!(first[2].contains("<testsuite name=\"broken\""), "{}", first[2]);
    assert!(first[5].starts_with("TAP version 13\n1..5\n"), "{}", first[5]);
    fs::copy(dir.path("report.json"), dir.path("old.json")).expect("copied");
    with_report_flags(dir.grader("report old.json")).assert().success().stdout_eq("");
    for ((_, file), before) in REPORT_FILES.iter().zip(first) {
        assert!(read_text(&dir, file) == before, "{file} differs");
    }
}

#[test]
fn report_command_prints_a_saved_report_from_a_file_or_stdin() {
    let dir = TestDir::new();
    let run = dir.grader("run --suite steady --seed 1 --json report.json").assert().success();
    let shown = String::from_utf8_lossy(&run.get_output().stdout).into_owned();
    let again = dir.grader("report report.json").assert().success();
    let again = String::from_utf8_lossy(&again.get_output().stdout).into_owned();
    assert!(shown.ends_with(&again), "{again}");
    let piped = dir.grader("report - --csv -").stdin(read_text(&dir, "report.json"));
    let csv = piped.assert().success();
    assert!(csv.get_output().stdout.starts_with(b"submission,suite,test,"));
}

#[test]
fn report_command_ignores_output_paths_in_the_settings_file() {
    let dir = TestDir::new();
    dir.grader("run --suite steady --seed 1 --json old.json").assert().success();
    dir.write("grader.toml", "junit = 'junit.xml'\n");
    dir.grader("report old.json").assert().success();
    assert!(!dir.path("junit.xml").exists());
    dir.grader("run --suite steady --seed 1").assert().success();
    assert!(dir.path("junit.xml").exists());
}

#[test]
fn invalid_report_options_are_rejected_before_any_test_runs() {
    let dir = TestDir::new();
    dir.write("newer.json", r#"{"schema": "lab-report/2"}"#);
    let refused = |words: &str, code: i32, expected_stderr: snapbox::data::Inline| {
        dir.grader(words).assert().code(code).stdout_eq("").stderr_eq(expected_stderr);
        assert!(dir.no_run_was_started());
    };
    refused(
        "report newer.json",
        96,
        str![[r#"
error: the report `newer.json` has the schema `lab-report/2`, but this grader can only read schemas up to `lab-report/1`. Use a newer version of the grader

"#]],
    );
    refused(
        "run --html - --json -",
        2,
        str![[r#"
error: only one report can be written to standard output. Specify a file for each of the other reports

"#]],
    );
    refused(
        "run --junit no/such/folder.xml",
        110,
        str![[r#"
error: cannot write the report `no/such/folder.xml`: the folder `no/such` does not exist

"#]],
    );
    refused(
        "run --html one --json ./one",
        2,
        str![[r#"
error: two reports would be written to the same file, `one`. Choose a different file for each report

"#]],
    );
    refused(
        "run --gradescope g.json --failfast",
        2,
        str![[r#"
error: cannot stop at the first failure, because awarding points needs the results of all tests. Remove `--fail-fast` from the command, or `fail-fast` from `grader.toml`

"#]],
    );
    refused(
        "run --classroom50 result.json",
        2,
        str![[r#"
error: `--classroom50` needs a value for `submission`. Set `submission` in the `[assignment]` table of `grader.toml`, or set the environment variable `CLASSROOM50_SUBMISSION`

"#]],
    );
}

#[test]
fn classroom50_result_includes_the_owner_tag_and_commit() {
    let dir = TestDir::new();
    let toml = "[assignment]\nclassroom = 'cs350'\nassignment = 'raft'\nowner = 'ada'\n";
    dir.write("grader.toml", toml);
    let run = |tag: &str| {
        dir.grader("run --suite steady --seed 1 --classroom50 result.json")
            .env("GITHUB_REF_NAME", tag)
            .env("GITHUB_SHA", "0123abc")
            .env("CLASSROOM50_OWNER", "bob")
    };
    run("submit/7").assert().success();
    let result = read_json(&dir.path("result.json"));
    let field = |key: &str| result[key].as_str().map(str::to_owned);
    assert_eq!(field("submission").as_deref(), Some("submit/7"));
    assert_eq!(field("owner").as_deref(), Some("bob"), "the environment wins over the file");
    assert_eq!(
        (field("commit").as_deref(), field("assignment_type").as_deref()),
        (Some("0123abc"), Some("individual"))
    );
    run("main").assert().code(2);
    run("main").env("CLASSROOM50_SUBMISSION", "7").assert().code(2).stderr_eq(str![[r#"
error: the submission's git tag is `7`, but `--classroom50` needs a tag that starts with `submit/`. Set `CLASSROOM50_SUBMISSION` to such a tag

"#]]);
}

#[test]
fn github_flag_writes_annotations_and_a_step_summary() {
    let dir = TestDir::new();
    dir.write("summary.md", "before\n");
    let run = dir
        .grader("run --suite broken --count 3 --seed 1 --github")
        .env("GITHUB_STEP_SUMMARY", dir.path("summary.md"))
        .assert()
        .code(100);
    let printed = String::from_utf8_lossy(&run.get_output().stdout).into_owned();
    assert!(printed.contains("\n::error title=broken/fails%3A fail::"), "{printed}");
    let summary = read_text(&dir, "summary.md");
    assert!(summary.starts_with("before\n## ` fake `: "), "{summary}");
    let without = dir.grader("run --suite steady --seed 1 --github").assert().success();
    let warned = String::from_utf8_lossy(&without.get_output().stderr).into_owned();
    assert!(warned.contains("`GITHUB_STEP_SUMMARY` is not set"), "{warned}");
}

#[test]
fn run_writes_no_report_files_when_the_test_filter_matches_nothing() {
    let dir = TestDir::new();
    let files = "--gradescope g.json --junit j.xml --github";
    let run = dir.grader(&format!("run --test nothing {files}")).assert().code(4);
    assert!(!dir.path("g.json").exists() && !dir.path("j.xml").exists());
    let printed = String::from_utf8_lossy(&run.get_output().stdout).into_owned();
    assert!(printed.starts_with("::error title=not graded::No test was run"), "{printed}");
}

#[test]
fn gradescope_result_is_written_even_if_another_output_fails() {
    let dir = TestDir::new();
    let words = "run --test first --seed 1 --gradescope g.json";
    let full_score = || {
        let results = read_json(&dir.path("g.json"));
        assert_eq!(results["tests"][0]["status"], "passed", "{results}");
        fs::remove_file(dir.path("g.json")).expect("removed");
    };
    dir.grader(&format!("{words} --html /dev/full")).assert().code(110);
    full_score();
    let mut full = dir.process_with_harness(grader_path());
    full.args(words.split(' ')).stdout(fs::File::create("/dev/full").expect("a device"));
    let run = full.output().expect("started");
    assert_eq!(run.status.code(), Some(110), "{run:?}");
    full_score();
    let github = dir.grader(&format!("{words} --github")).env("GITHUB_STEP_SUMMARY", "/no/file");
    github.assert().success();
    full_score();
}

/// With `/dev/stdout` as the report path, `grader` must append to the file that the shell opened,
/// because other processes may write to that file too.
#[test]
fn report_written_to_dev_stdout_appends_to_the_redirected_file() {
    let dir = TestDir::new();
    dir.write("all.csv", "before\n");
    let all = fs::File::options().append(true).open(dir.path("all.csv")).expect("opened");
    let mut run = dir.process_with_harness(grader_path());
    run.args(["run", "steady", "--seed", "1", "--csv", "/dev/stdout"]).stdout(all);
    let output = run.output().expect("started");
    assert!(output.status.success(), "{output:?}");
    let text = fs::read_to_string(dir.path("all.csv")).expect("text");
    assert!(text.starts_with("before\n") && text.lines().count() > 2, "{text}");
    assert!(!text.contains("seed 1\n"), "only the report: {text}");
}

#[test]
fn settings_control_the_visibility_of_tests_on_gradescope() {
    let dir = TestDir::new();
    let toml = "hidden = ['first']\n[results]\noutput = 'md'\nleaderboard = true\nafter-due-date = \
                ['second', 'first']\n";
    dir.write("grader.toml", toml);
    dir.grader("run --suite steady --seed 1 --gradescope g.json").assert().success();
    let results = read_json(&dir.path("g.json"));
    let seen: Vec<&Value> = results["tests"]
        .as_array()
        .expect("tests")
        .iter()
        .map(|test| &test["visibility"])
        .collect();
    assert_eq!(seen, ["hidden", "after_due_date"]);
    assert_eq!(results["test_output_format"], "md");
    assert!(results["leaderboard"].is_null(), "it would tell of tests that nobody sees yet");
    dir.write("grader.toml", "hidden = ['first']\n[results]\nleaderboard = true\n");
    dir.grader("run --suite steady --seed 1 --gradescope g.json").assert().success();
    assert_eq!(read_json(&dir.path("g.json"))["leaderboard"][1]["name"], "RPCs");
}

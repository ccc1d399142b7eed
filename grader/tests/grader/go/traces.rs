//! Tests the recording of a Go run: the log, the timeline, and the results of the Raft checkers.

use std::fs;

use needs::needs;

use super::{
    TESTS_FAILED, dir_with_go_course, edit_raft_file, first_failure, grader, run_and_read_report,
};
use crate::{TestDir, files, read};

const SKIP_LOG_CHECK_EDIT: [&str; 2] = ["rf.isUpToDate(args)", "true"];

/// Runs `grader replay` with `args`, asserts that the exit code is `code`, and returns stdout and
/// stderr.
fn run_replay(dir: &TestDir, args: &str, code: i32) -> (String, String) {
    let finished = grader(dir, &format!("replay --seed 1 --width 200 {args}")).assert().code(code);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&finished.get_output().stdout), text(&finished.get_output().stderr))
}

#[track_caller]
pub(super) fn assert_contains_all(text: &str, fragments: &[&str]) {
    for fragment in fragments {
        assert!(text.contains(fragment), "no {fragment:?} in\n{text}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn report_of_a_safety_violation_includes_a_log_and_a_timeline() {
    let dir = dir_with_go_course();
    let print = "println := func() { fmt.Println(\"I lead\", rf.me) }; println(); rf.role = leader";
    let import = "package raft; import \"fmt\"";
    edit_raft_file(
        &dir,
        "election.go",
        &[SKIP_LOG_CHECK_EDIT, ["rf.role = leader", print], ["package raft", import]],
    );
    let page = "package raft\nimport \"os\"\n\
                func init() { os.WriteFile(os.TempDir() + \"/a.html\", []byte(\"<p>\"), 0o600) }";
    dir.write("lab/raft/page_test.go", page);
    let report = run_and_read_report(&dir, "--test 4b/fail-agree --count 1 --seed 1", TESTS_FAILED);
    let failure = first_failure(&report);
    assert_eq!(failure["kind"], "safety");
    assert_contains_all(
        failure["details"][0].as_str().expect("a line"),
        &["later in the same run, check failed: ", "config.go:"],
    );
    let file = |key: &str| dir.path(failure[key].as_str().expect(key));
    assert_eq!(read(&file("log").with_extension("tester-1.html")), "<p>");
    // `grader` saves the timeline only if the run has the same hash when it is repeated with a full
    // trace.
    assert!(file("timeline").is_file());

    let ended = grader(&dir, "replay report.json --log --all --width 200").assert().success();
    let log = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let expected_events =
        ["LEADER in term 1", "votes for", "applies 1", "saves ", "partitioned: ", "(unreachable: "];
    assert_contains_all(&log, &expected_events);
    assert_contains_all(&log, &["── safety violated (", "and has the same trace hash"]);
    assert!(!log.contains("server 3"), "a server keeps its lane after the violation: {log}");
    let printed = log.lines().find(|line| line.contains("[I] I lead")).expect("a print");
    let (before, server) = printed.split_once("[I] I lead ").expect("found");
    let column = before.matches(['│', '┃', '?', '┊', '┇']).count() - 1;
    assert!(server.starts_with(&column.to_string()), "{printed}");

    dir.write("grader.toml", "[go]\nviolations = 'ignore'");
    let plain = super::first_failure(&run_and_read_report(
        &dir,
        "--test 4b/fail-agree --count 1 --seed 1",
        TESTS_FAILED,
    ));
    assert_eq!((&plain["kind"], &plain["trace_hash"]), (&"check".into(), &failure["trace_hash"]));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn safety_violation_in_a_passing_run_is_a_warning_if_the_course_chooses_so() {
    let dir = dir_with_go_course();
    dir.write("grader.toml", "[go]\nviolations = 'warn'");
    super::bugs::plant_all(&dir);
    let words = "--test go/forgets_its_term --count 1 --seed 1";
    let ended = grader(&dir, &format!("run {words}")).assert().success();
    let stdout = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let (_, warnings) = stdout.split_once("warnings:").expect(&stdout);
    assert_contains_all(
        warnings,
        &["safety violated (stale terms are refused)", "replay ", "--seed "],
    );
    let seed =
        warnings.split_whitespace().skip_while(|word| *word != "--seed").nth(1).expect(&stdout);
    let replay = format!("replay --test go/forgets_its_term --seed {seed} --html run.html");
    grader(&dir, &replay).assert().success();
    let page = std::fs::read_to_string(dir.path("run.html")).expect("a page");
    assert_contains_all(
        &page,
        &["passed, with warnings", "warning: safety violated (stale terms are refused)"],
    );

    dir.write("grader.toml", "[go]\nviolations = 'fail'");
    let report = run_and_read_report(&dir, &format!("{words} --confirm"), TESTS_FAILED);
    assert_eq!(
        first_failure(&report)["details"][0],
        "the course's test passed, but `grader`'s own checks found this violation"
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn replay_log_shows_rpcs_between_processes() {
    let dir = dir_with_go_course();
    let (log, _) = run_replay(&dir, "-S lab/gossip --test 6b/persist --log", 0);
    assert_contains_all(&log, &["server 2", "clients", ": Post ", "answers ", "crash "]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn replay_without_a_trace_suggests_configuring_the_rpc_functions() {
    let dir = dir_with_go_course();
    let words = "-S lab/kv --test 5b/deposed-leader --log --html run.html";
    let (log, errors) = run_replay(&dir, words, 0);
    assert_contains_all(&errors, &["there is no trace", "`calls` under `[go]`"]);
    assert!(log.contains("passed") && !files(&dir.path("")).contains(&"run.html".into()), "{log}");

    dir.write("grader.toml", "[go]\ncalls = ['Call']");
    assert_contains_all(&run_replay(&dir, words, 0).0, &["Call {", "Done:true"]);
    assert!(fs::metadata(dir.path("run.html")).is_ok());
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn unrecognized_log_entry_format_causes_a_note_but_costs_no_points() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "log.go", &[["Command any", "Command [1]any"]]);
    let wrapped = ["Entry{rf.term, command}", "Entry{rf.term, [1]any{command}}"];
    edit_raft_file(
        &dir,
        "raft.go",
        &[wrapped, ["entry(index).Command", "entry(index).Command[0]"]],
    );
    dir.write("grader.toml", "[points]\nunobserved = 'withhold'");
    let words = "run --tests lab --test 4b/fail-agree --count 1 --seed 1 --json report.json";
    let ended = grader(&dir, words).assert().success();
    let stdout = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let stdout = stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_contains_all(
        &stdout,
        &[
            "properties not checked in 1 test",
            "log entries that lack a valid `term` or `command` field",
        ],
    );
    assert!(!stdout.contains("contract") && !read(&dir.path("report.json")).contains("avoidable"));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn github_annotation_locates_a_panic_printed_after_a_partial_line() {
    let dir = dir_with_go_course();
    let panics = "fmt.Print(\"half a line\"); rf.next[len(rf.peers)] = 0";
    let import = ["package raft", "package raft; import \"fmt\""];
    edit_raft_file(&dir, "election.go", &[["rf.role = leader", panics], import]);
    fs::create_dir(dir.path("top")).expect("a new folder");
    for part in ["go.mod", "network", "raft", "ws"] {
        fs::rename(dir.path("lab").join(part), dir.path("top").join(part)).expect("moved");
    }
    let words = "run -S top --test raft-4a/initial-election --count 1 --github --json report.json";
    let ended = grader(&dir, words).assert().code(TESTS_FAILED);
    let stdout = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let annotation = stdout.lines().find(|line| line.starts_with("::error")).expect(&stdout);
    assert_contains_all(
        annotation,
        &["raft/election.go:49", "with length 0, in raft.(*Raft).lead"],
    );
    let ended = grader(&dir, "replay report.json -S top --log").assert().success();
    assert_contains_all(&String::from_utf8_lossy(&ended.get_output().stdout), &["[I] half a line"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn report_keeps_the_call_stack_of_a_panic_after_a_safety_violation() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "election.go", &[["votes := 1", "votes := 1; rf.lead()"]]);
    edit_raft_file(&dir, "raft.go", &[["index = rf.lastIndex() + 1", "rf.entry(99)"]]);
    let failure = first_failure(&run_and_read_report(&dir, "basic-agree --seed 1", TESTS_FAILED));
    assert_eq!(failure["kind"], "safety", "{failure:#}");
    let later = failure["details"][0].as_str().expect("a line");
    assert_contains_all(
        later,
        &["later in the same run, panic: ", "called by raft.(*Raft).Start at raft.go:"],
    );
}

//! What is recorded of a run: its log, its picture, and what Raft's checkers make of it.

use std::fs;

use needs::needs;

use super::{TESTS_FAILED, change, dir, failure, grader, reported};
use crate::{TestDir, files, read};

const VOTES_BLINDLY: [&str; 2] = ["rf.isUpToDate(args)", "true"];

/// Standard output and standard error of `grader replay WORDS`, which must end with `code`.
fn replayed(dir: &TestDir, words: &str, code: i32) -> (String, String) {
    let ended = grader(dir, &format!("replay --seed 1 --width 200 {words}")).assert().code(code);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&ended.get_output().stdout), text(&ended.get_output().stderr))
}

#[track_caller]
pub(super) fn has(text: &str, all: &[&str]) {
    for words in all {
        assert!(text.contains(words), "no {words:?} in\n{text}");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_failure_has_its_cause_a_log_a_picture_and_the_testers_page() {
    let dir = dir();
    let print = "println := func() { fmt.Println(\"I lead\", rf.me) }; println(); rf.role = leader";
    let import = "package raft; import \"fmt\"";
    change(
        &dir,
        "election.go",
        &[VOTES_BLINDLY, ["rf.role = leader", print], ["package raft", import]],
    );
    let page = "package raft\nimport \"os\"\n\
                func init() { os.WriteFile(os.TempDir() + \"/a.html\", []byte(\"<p>\"), 0o600) }";
    dir.write("lab/raft/page_test.go", page);
    let report = reported(&dir, "--test 4b/fail-agree --count 1 --seed 1", TESTS_FAILED);
    let failure = failure(&report);
    assert_eq!(failure["kind"], "safety");
    has(failure["details"][0].as_str().expect("a line"), &["later, check failed: ", "config.go:"]);
    let file = |key: &str| dir.path(failure[key].as_str().expect(key));
    assert_eq!(read(&file("log").with_extension("tester-1.html")), "<p>");
    // A picture is kept only of a run that had the same hash with a whole trace.
    assert!(file("timeline").is_file());

    let ended = grader(&dir, "replay report.json --log --all --width 200").assert().success();
    let log = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let told =
        ["LEADS term 1", "votes for", "applies 1", "saves ", "partitioned: ", "(unreachable: "];
    has(&log, &told);
    has(&log, &["── safety violated (", "with the same trace hash"]);
    assert!(!log.contains("server 3"), "a server keeps its lane after the violation: {log}");
    let printed = log.lines().find(|line| line.contains("[I] I lead")).expect("a print");
    let (before, server) = printed.split_once("[I] I lead ").expect("found");
    let column = before.matches(['│', '┃', '?', '┊', '┇']).count() - 1;
    assert!(server.starts_with(&column.to_string()), "{printed}");

    dir.write("grader.toml", "[go]\nviolations = 'ignore'");
    let plain =
        super::failure(&reported(&dir, "--test 4b/fail-agree --count 1 --seed 1", TESTS_FAILED));
    assert_eq!((&plain["kind"], &plain["trace_hash"]), (&"check".into(), &failure["trace_hash"]));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_violation_in_a_passing_run_is_a_warning_unless_the_course_says_otherwise() {
    let dir = dir();
    super::bugs::plant_all(&dir);
    let words = "--test go/forgets_its_term --count 1 --seed 1";
    let ended = grader(&dir, &format!("run {words}")).assert().success();
    let told = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let (_, warnings) = told.split_once("warnings:").expect(&told);
    has(warnings, &["safety violated (stale terms are refused)", "replay ", "--seed "]);
    let seed = warnings.split_whitespace().skip_while(|it| *it != "--seed").nth(1).expect(&told);
    let replay = format!("replay --test go/forgets_its_term --seed {seed} --html run.html");
    grader(&dir, &replay).assert().success();
    let page = std::fs::read_to_string(dir.path("run.html")).expect("a page");
    has(&page, &["passed, with warnings", "warning: safety violated (stale terms are refused)"]);

    dir.write("grader.toml", "[go]\nviolations = 'fail'");
    let report = reported(&dir, &format!("{words} --confirm"), TESTS_FAILED);
    assert_eq!(failure(&report)["details"][0], "the course's test itself passes");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn calls_between_processes_are_recorded() {
    let dir = dir();
    let (log, _) = replayed(&dir, "-S lab/gossip --test 6b/persist --log", 0);
    has(&log, &["server 2", "clients", ": Post ", "answers ", "crash "]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn without_a_trace_one_line_says_so_and_a_course_can_name_its_calls() {
    let dir = dir();
    let words = "-S lab/kv --test 5b/deposed-leader --log --html run.html";
    let (log, errors) = replayed(&dir, words, 0);
    has(&errors, &["there is no trace", "`calls` in [go]"]);
    assert!(log.contains("passed") && !files(&dir.path("")).contains(&"run.html".into()), "{log}");

    dir.write("grader.toml", "[go]\ncalls = ['Call']");
    has(&replayed(&dir, words, 0).0, &["Call {", "Done:true"]);
    assert!(fs::metadata(dir.path("run.html")).is_ok());
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn what_was_not_read_is_said_in_one_line_and_costs_no_points() {
    let dir = dir();
    change(&dir, "log.go", &[["Command any", "Command [1]any"]]);
    let wrapped = ["Entry{rf.term, command}", "Entry{rf.term, [1]any{command}}"];
    change(&dir, "raft.go", &[wrapped, ["entry(index).Command", "entry(index).Command[0]"]]);
    dir.write("grader.toml", "[points]\nunobserved = 'withhold'");
    let words = "run --test 4b/fail-agree --count 1 --seed 1 --json report.json";
    let ended = grader(&dir, words).assert().success();
    let told = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let told = told.split_whitespace().collect::<Vec<_>>().join(" ");
    has(&told, &["not checked in 1 test", "entries without a `term` and a `command`"]);
    assert!(!told.contains("contract") && !read(&dir.path("report.json")).contains("avoidable"));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_panic_after_half_a_line_is_named_and_annotated_from_the_submissions_folder() {
    let dir = dir();
    let panics = "fmt.Print(\"half a line\"); rf.next[len(rf.peers)] = 0";
    let import = ["package raft", "package raft; import \"fmt\""];
    change(&dir, "election.go", &[["rf.role = leader", panics], import]);
    fs::create_dir(dir.path("top")).expect("a new folder");
    for part in ["go.mod", "network", "raft", "ws"] {
        fs::rename(dir.path("lab").join(part), dir.path("top").join(part)).expect("moved");
    }
    let words = "run -S top --test raft-4a/initial-election --count 1 --github --json report.json";
    let ended = grader(&dir, words).assert().code(TESTS_FAILED);
    let told = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    let annotation = told.lines().find(|line| line.starts_with("::error")).expect(&told);
    has(annotation, &["raft/election.go:49", "with length 0, in raft.(*Raft).lead"]);
    let ended = grader(&dir, "replay report.json -S top --log").assert().success();
    has(&String::from_utf8_lossy(&ended.get_output().stdout), &["[I] half a line"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn the_callers_of_a_panic_stay_beside_an_earlier_violation() {
    let dir = dir();
    change(&dir, "election.go", &[["votes := 1", "votes := 1; rf.lead()"]]);
    change(&dir, "raft.go", &[["index = rf.lastIndex() + 1", "rf.entry(99)"]]);
    let failure = failure(&reported(&dir, "basic-agree --seed 1", TESTS_FAILED));
    assert_eq!(failure["kind"], "safety", "{failure:#}");
    let later = failure["details"][0].as_str().expect("a line");
    has(later, &["later, panic: ", "called by raft.(*Raft).Start at raft.go:"]);
}

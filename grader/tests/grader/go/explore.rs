//! Tests exploration and scenario replay with a Raft that is written in Go.

use std::fs;

use needs::needs;
use serde_json::Value;

use super::class::{add_correct_submission, dir_with_empty_class};
use super::traces::assert_contains_all;
use super::{TESTS_FAILED, UNDETERMINED, USAGE, dir_with_go_course, edit_raft_file, grader};
use crate::{TestDir, read, read_json};

/// A source edit that makes a follower truncate its log on each request. Only a delayed request
/// exposes this bug.
const TRUNCATES_LOG_EDIT: [&str; 2] = ["!rf.holds(index, entry.Term) {", "true {"];
/// Source edits that make a candidate raise its term in the ticker, but vote for itself only in a
/// new goroutine. Only a stall of that goroutine exposes this bug.
const LATE_OWN_VOTE_EDITS: [[&str; 2]; 2] = [
    [
        "rf.term, rf.role, rf.vote = rf.term+1, candidate, rf.me",
        "rf.term, rf.role, rf.vote = rf.term+1, follower, nobody; rf.wait(); go rf.campaign() }; \
         func (rf *Raft) campaign() { rf.lock(); defer rf.mu.Unlock(); \
         rf.role, rf.vote = candidate, rf.me",
    ],
    ["// lead becomes the leader.", "func (rf *Raft) lock() { rf.mu.Lock() }"],
];
/// A scenario in which server 2 falls behind and needs a snapshot. All servers then restart from
/// their snapshots.
const SNAPSHOT_SCENARIO: &str = "servers 3; snapshots 3; until 4s; 0 crash 2; 2 submit x7; 2.5 \
                              start; 3 restart all";

/// Runs `grader` with `args` and an optional scenario, and asserts that the exit code is `code`.
/// Returns stdout and stderr with whitespace collapsed to single spaces.
#[track_caller]
fn run_for_output(dir: &TestDir, args: &str, scenario: Option<&str>, code: i32) -> String {
    let scenario_args = scenario.into_iter().flat_map(|text| ["--scenario", text]);
    let finished = grader(dir, args).args(scenario_args).assert().code(code);
    let output = [&*finished.get_output().stdout, &finished.get_output().stderr].concat();
    String::from_utf8_lossy(&output).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn replay_scenario(dir: &TestDir, scenario: &str, code: i32) -> String {
    run_for_output(dir, "replay --seed 1", Some(scenario), code)
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn explore_shrinks_a_raft_bug_to_a_replayable_scenario() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "replication.go", &[TRUNCATES_LOG_EDIT]);
    let passed = run_for_output(&dir, "run 4a", None, 0);
    assert_eq!(passed.matches("`grader explore -S lab/raft`").count(), 1, "{passed}");
    let words = "explore --runs 2000 --seed 1 --shrink-runs 40 --shrink-for 1h --json found.json";
    run_for_output(&dir, words, None, TESTS_FAILED);
    let violation = &read_json(&dir.path("found.json"))["violations"][0];
    let shrunk = &violation["shrunk"];
    assert_eq!(shrunk["failure"]["kind"], "safety", "{violation:#}");
    let text = |key: &str| shrunk[key].as_str().expect(key);
    let words = format!("replay --log --html run.html --seed {}", text("seed"));
    let log = run_for_output(&dir, &words, Some(text("scenario")), TESTS_FAILED);
    assert_contains_all(&log, &["── safety violated (", text("trace_hash")]);
    assert!(dir.path("run.html").is_file());
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn explore_finds_a_race_by_stalling_goroutines_and_reports_the_line() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "election.go", &LATE_OWN_VOTE_EDITS);
    let words = "explore --faults stall --runs 2000 --seed 1 --shrink-runs 5 --shrink-for 1h";
    assert_contains_all(
        &run_for_output(&dir, words, None, TESTS_FAILED),
        &[
            "safety violated",
            "the test stalled threads at election.go:16",
            "stall at election.go:16",
        ],
    );
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn scenario_replay_logs_each_stall_and_warns_about_an_unreached_place() {
    let dir = dir_with_go_course();
    // The three places are a `go` statement, the lock in the ticker, and the lock in `GetState`.
    // `GetState` is exempt from stalls.
    let scenario = "servers 3; until 4s; 0 stall at raft/replication.go:32 up to 0.1s; \
                    2 stall at raft.go:103; 3 stall at raft.go:81; 3 submit";
    let log = run_for_output(&dir, "replay --seed 1 --log --width 400", Some(scenario), 0);
    assert_contains_all(&log, &["stall threads at raft.go:103", " s at raft.go:103"]);
    assert_contains_all(&log, &["stop stalling threads at raft.go:103", " s at replication.go:32"]);
    assert_contains_all(&log, &["warning: no goroutine stalled at raft.go:81"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn stall_run_stays_the_same_if_the_scenario_specifies_the_drawn_place() {
    let dir = dir_with_go_course();
    let replay = |stall: &str| {
        let scenario = format!("servers 3; until 3s; 1 {stall}; 1.5 submit all; 2 restart leader");
        replay_scenario(&dir, &scenario, 0)
    };
    let word_after = |output: &str, prefix: &str| {
        let (_, rest) = output.split_once(prefix).expect(prefix);
        rest.split(' ').next().expect("a word").to_owned()
    };
    let drawn = replay("stall");
    let specified = replay(&format!("stall at {}", word_after(&drawn, "stall at ")));
    assert_eq!(word_after(&drawn, "trace hash "), word_after(&specified, "trace hash "));
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn scenario_replay_runs_supported_events_and_rejects_unsupported_events() {
    let dir = dir_with_go_course();
    let scenario = "servers 3; duplicate 30%; until 9s; 0 restart voter; 2 hold requests from \
                    leader for 0.1s; 2 submit x2; 2.3 release; 2.4 hold replies of AppendEntries; \
                    2.5 discard all; 3 submit; 3 crash saver 1; 3.1 start; 4 partition leader; \
                    4 disconnect winner; 6 heal; 7 cut 0 to 1 with replies; 7 cut 1 and 2";
    let history = replay_scenario(&dir, scenario, 0);
    assert_contains_all(
        &history,
        &["restart voter: server", "accepts commands 10001 to 10002 at indices 1 to 2"],
    );
    assert_contains_all(
        &history,
        &["crash saver 1: server", "start: server", "disconnect winner: server"],
    );
    assert!(!history.contains(": 0 held"), "{history}");
    let log = run_for_output(&dir, "replay --seed 1 --log --all --width 400", Some(scenario), 0);
    assert_contains_all(&log, &["release requests from leader", "cut replies 0→1", "(unreachable"]);
    assert_contains_all(&log, &["(request held for ", "(duplicate, "]);

    for event in ["pause leader", "clock 1 -10%", "write c0"] {
        let refusal =
            replay_scenario(&dir, &format!("servers 3; clients 1; until 2s; 1 {event}"), USAGE);
        assert_contains_all(
            &refusal,
            &[&format!("error: labs in Go do not support `{event}` in scenarios")],
        );
    }
    assert_contains_all(
        &run_for_output(&dir, "explore --faults pause", None, USAGE),
        &["does not support `--faults pause`"],
    );
    assert_contains_all(
        &run_for_output(&dir, "explore -S lab/bank", None, USAGE),
        &["is not a Raft with the same structure as MIT's Raft lab"],
    );
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn scenario_replay_reports_a_lost_snapshot_or_a_lack_of_progress() {
    let dir = dir_with_go_course();
    edit_raft_file(&dir, "snapshot.go", &[["rf.encode(), snapshot)", "rf.encode(), nil)"]]);
    let sent = replay_scenario(&dir, SNAPSHOT_SCENARIO, TESTS_FAILED);
    assert_contains_all(&sent, &["server 2 gives its service a snapshot of 0 bytes"]);
    let saved = replay_scenario(&dir, &SNAPSHOT_SCENARIO.replace("0 crash 2; ", ""), TESTS_FAILED);
    assert_contains_all(
        &saved,
        &["(no gaps)", "expects index 1; the service started without a snapshot"],
    );
    // This Raft counts votes only when a reply arrives, so a single server never becomes leader.
    let stuck = replay_scenario(&dir, "servers 1; until 1s", TESTS_FAILED);
    assert_contains_all(
        &stuck,
        &["no progress after all servers are running and connected again: no server accepted a \
             new command"],
    );
}

/// The test Raft combines API differences from several courses: a renamed constructor, no `Kill`
/// method, annotations that need the tester, and `CondInstallSnapshot`.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn scenario_replay_supports_a_raft_with_renamed_api_functions() {
    let dir = dir_with_go_course();
    for file in ["raft.go", "config.go", "persister.go"].map(|name| format!("lab/raft/{name}")) {
        let text = read(&dir.path(&file)).replace("Make(", "CreateRaft(").replace("Kill(", "end(");
        dir.write(&file, &text.replace("Copy(", "Checkpoint("));
    }
    fs::create_dir(dir.path("lab/tester1")).expect("made");
    dir.write(
        "lab/tester1/page.go",
        "package tester\nfunc Annotate(string) { panic(`no tester`) }\n",
    );
    let asked = r#"package raft
import ("fmt"; "lab/tester1")
func (rf *Raft) CondInstallSnapshot(term int, index int, data []byte) bool {
    tester.Annotate("asked")
    fmt.Println("asked to install")
    return true
}
"#;
    dir.write("lab/raft/asked.go", asked);
    let asks = "package raft\nfunc ask(rf *Raft) { rf.CondInstallSnapshot(0, 0, nil) }\n";
    dir.write("lab/raft/ask_test.go", asks);
    assert_contains_all(&replay_scenario(&dir, SNAPSHOT_SCENARIO, 0), &["asked to install"]);

    edit_raft_file(
        &dir,
        "raft.go",
        &[["applyCh chan ApplyMsg) *", "applyCh chan ApplyMsg, _ ...int) *"]],
    );
    assert_contains_all(
        &run_for_output(&dir, "explore", None, USAGE),
        &["could not find a function like `Make("],
    );
    let graded =
        run_for_output(&dir, "run --test InitialElection --explore 2runs", None, UNDETERMINED);
    assert_contains_all(&graded, &["undetermined: cannot run scenarios", "1 pass, 1 undetermined"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn class_command_gives_points_for_exploration_only_if_configured() {
    let dir = dir_with_empty_class();
    add_correct_submission(&dir, "ann");
    edit_raft_file(&dir, "raft.go", &[["return index, rf.term, true", "panic(`unwritten`)"]]);
    fs::rename(dir.path("lab"), dir.path("class/bob")).expect("moved");
    let settings = "test = 'InitialElection|restart'\nseed = 1\n[go]\ntests = 'course'\n\
                    [class]\nexplore = '1runs'\n[tests.'4a/restart']\npoints = 2\n\
                    scenario = 'servers 3; until 3s; 2 restart all'\n";
    for (more, expected) in [("", [3.0, 1.0]), ("[points.suites]\nexplore = 5", [8.0, 1.0])] {
        dir.write("grader.toml", &format!("{settings}{more}"));
        let mut command = grader(&dir, "class class --count 1 --out out");
        command = command.env_remove("GRADER_SUBMISSION");
        command.assert().success();
        let summary = read_json(&dir.path("out/summary.json"));
        let rows = summary["submissions"].as_array().expect("rows");
        let points: Vec<&Value> = rows.iter().map(|row| &row["score"]["points"]).collect();
        assert_eq!(points, expected.map(Value::from).each_ref(), "{summary:#}");
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn run_rejects_a_scenario_name_that_would_shadow_a_test_suite() {
    let dir = dir_with_go_course();
    dir.write("grader.toml", "[tests.'4a/calm']\nscenario = 'servers 3; until 1s'\n");
    assert_contains_all(
        &run_for_output(&dir, "run -S lab 4a", None, USAGE),
        &["Rename the test to `raft-4a/calm`"],
    );
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn exploration_points_can_be_withheld_if_raft_rpcs_are_unrecognized() {
    let dir = dir_with_go_course();
    // A method that returns a `bool` does not count as an RPC handler.
    for file in ["election.go", "replication.go", "snapshot.go"] {
        let path = dir.path("lab/raft").join(file);
        let text = read(&path);
        let (before, handler) = text.split_once("Reply) {").expect("a handler");
        let handler = handler.replacen("\n}\n", "\nreturn\n}\n", 1);
        fs::write(&path, format!("{before}Reply) (ok bool) {{{handler}")).expect("written");
    }
    dir.write("grader.toml", "[points]\nunobserved = 'withhold'\nsuites.explore = 5\n");
    run_for_output(
        &dir,
        "run --tests lab --test InitialElection --explore 1runs --gradescope score.json",
        None,
        0,
    );
    assert_eq!(read_json(&dir.path("score.json"))["score"], 1.0);
}

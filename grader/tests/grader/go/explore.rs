//! Scenarios that are played to a Raft in Go.

use std::fs;

use needs::needs;
use serde_json::Value;

use super::class::{class, hand_in};
use super::traces::has;
use super::{TESTS_FAILED, UNDETERMINED, USAGE, change, dir, grader};
use crate::{TestDir, read, read_json};

/// A follower that cuts its log after each request, which only a late request shows.
const CUTS_ITS_LOG: [&str; 2] = ["!rf.holds(index, entry.Term) {", "true {"];
/// Server 2 needs a snapshot, and then all servers restart from theirs.
const WITH_SNAPSHOTS: &str = "servers 3; snapshots 3; until 4s; 0 crash 2; 2 submit x7; 2.5 start; \
                              3 restart all";

/// All that `grader WORDS` prints, with single spaces. It must end with `code`.
#[track_caller]
fn printed(dir: &TestDir, words: &str, scenario: Option<&str>, code: i32) -> String {
    let more = scenario.into_iter().flat_map(|text| ["--scenario", text]);
    let ended = grader(dir, words).args(more).assert().code(code);
    let both = [&*ended.get_output().stdout, &ended.get_output().stderr].concat();
    String::from_utf8_lossy(&both).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn played(dir: &TestDir, scenario: &str, code: i32) -> String {
    printed(dir, "replay --seed 1", Some(scenario), code)
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_bug_is_found_shrunk_and_replayed() {
    let dir = dir();
    change(&dir, "replication.go", &[CUTS_ITS_LOG]);
    let passed = printed(&dir, "run 4a", None, 0);
    assert_eq!(passed.matches("`grader explore -S lab/raft`").count(), 1, "{passed}");
    let words = "explore --runs 2000 --seed 1 --shrink-runs 40 --shrink-for 1h --json found.json";
    printed(&dir, words, None, TESTS_FAILED);
    let violation = &read_json(&dir.path("found.json"))["violations"][0];
    let shrunk = &violation["shrunk"];
    assert_eq!(shrunk["failure"]["kind"], "safety", "{violation:#}");
    let text = |key: &str| shrunk[key].as_str().expect(key);
    let words = format!("replay --log --html run.html --seed {}", text("seed"));
    let log = printed(&dir, &words, Some(text("scenario")), TESTS_FAILED);
    has(&log, &["── safety violated (", text("trace_hash")]);
    assert!(dir.path("run.html").is_file());
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn each_event_is_played_or_refused_by_name() {
    let dir = dir();
    let scenario = "servers 3; duplicate 30%; until 9s; 0 restart voter; 2 hold requests from \
                    leader for 0.1s; 2 submit x2; 2.3 release; 2.4 hold replies of AppendEntries; \
                    2.5 discard all; 3 submit; 3 crash saver 1; 3.1 start; 4 partition leader; \
                    4 disconnect winner; 6 heal; 7 cut 0 to 1 with replies; 7 cut 1 and 2";
    let history = played(&dir, scenario, 0);
    has(&history, &["restart voter: server", "accepts 10001 to 10002 at indices 1 to 2"]);
    has(&history, &["crash saver 1: server", "start: server", "disconnect winner: server"]);
    assert!(!history.contains(": 0 held"), "{history}");
    let log = printed(&dir, "replay --seed 1 --log --all --width 400", Some(scenario), 0);
    has(&log, &["release requests from leader", "cut replies 0→1", "(unreachable"]);
    has(&log, &["(request held for ", "(duplicate, "]);

    for event in ["pause leader", "clock 1 -10%", "write c0"] {
        let refusal = played(&dir, &format!("servers 3; clients 1; until 2s; 1 {event}"), USAGE);
        has(&refusal, &[&format!("error: a lab in Go cannot play `{event}`")]);
    }
    has(&printed(&dir, "explore --faults pause", None, USAGE), &["with `--faults pause`"]);
    has(&printed(&dir, "explore -S lab/bank", None, USAGE), &["is no Raft in MIT's layout"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_lost_snapshot_and_a_lack_of_progress_are_named() {
    let dir = dir();
    change(&dir, "snapshot.go", &[["rf.encode(), snapshot)", "rf.encode(), nil)"]]);
    let sent = played(&dir, WITH_SNAPSHOTS, TESTS_FAILED);
    has(&sent, &["server 2 gives its service a snapshot of 0 bytes"]);
    let saved = played(&dir, &WITH_SNAPSHOTS.replace("0 crash 2; ", ""), TESTS_FAILED);
    has(&saved, &["(no gaps)", "expects index 1; the service started without a snapshot"]);
    // This Raft counts votes only when a reply comes.
    let stuck = played(&dir, "servers 1; until 1s", TESTS_FAILED);
    has(&stuck, &["no progress after everything has healed: no server accepted a new command"]);
}

/// The interface has a trait of each course: another constructor, no `Kill`, annotations that need
/// the tester, and `CondInstallSnapshot`.
#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn the_interface_is_found_by_its_shapes() {
    let dir = dir();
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
    has(&played(&dir, WITH_SNAPSHOTS, 0), &["asked to install"]);

    change(&dir, "raft.go", &[["applyCh chan ApplyMsg) *", "applyCh chan ApplyMsg, _ ...int) *"]]);
    has(&printed(&dir, "explore", None, USAGE), &["this one lacks a function like `Make("]);
    let graded = printed(&dir, "run --test InitialElection --explore 2runs", None, UNDETERMINED);
    has(&graded, &["undetermined: scenarios cannot be played", "1 pass, 1 undetermined"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_class_gets_points_for_exploration_only_if_the_course_sets_some() {
    let dir = class();
    hand_in(&dir, "ann");
    change(&dir, "raft.go", &[["return index, rf.term, true", "panic(`unwritten`)"]]);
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
fn a_scenario_does_not_hide_a_suite_of_several_labs() {
    let dir = dir();
    dir.write("grader.toml", "[tests.'4a/calm']\nscenario = 'servers 3; until 1s'\n");
    has(&printed(&dir, "run -S lab 4a", None, USAGE), &["call the test `raft-4a/calm`"]);
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn a_raft_that_the_checkers_do_not_find_can_lose_the_points_of_scenarios() {
    let dir = dir();
    for file in fs::read_dir(dir.path("lab/raft")).expect("listed") {
        let path = file.expect("listed").path();
        fs::write(&path, read(&path).replace("RequestVote", "RequestBallot")).expect("written");
    }
    dir.write("grader.toml", "[points]\nunobserved = 'withhold'\nsuites.explore = 5\n");
    printed(&dir, "run --test InitialElection --explore 1runs --gradescope score.json", None, 0);
    assert_eq!(read_json(&dir.path("score.json"))["score"], 1.0);
}

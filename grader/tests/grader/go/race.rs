//! Go's race detector, which needs a C compiler.

use needs::needs;

use super::{MACHINE, TESTS_FAILED, change, dir, dir_after, failure, grader, reported};

const WITH_DETECTOR: &str = "run initial-election --race --no-history";

/// Both places are named, on either clock, and a replay looks for races, too.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_data_race_is_told_by_both_of_its_places() {
    let dir = dir_after(WITH_DETECTOR);
    let locked = "isLeader bool) {\n\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n\treturn";
    change(&dir, "raft.go", &[[locked, "isLeader bool) {\n\treturn"]]);
    for clock in ["sim", "real"] {
        let words = format!("initial-election --race --clock {clock}");
        let failure = failure(&reported(&dir, &words, TESTS_FAILED));
        assert_eq!(failure["kind"], "data-race", "{failure:#}");
        let message = failure["message"].as_str().expect("a text");
        assert!(
            message.contains("read at raft.go:81") && message.contains("write at "),
            "{message}"
        );
        let replay = failure["replay"].as_str().expect("a line");
        assert!(replay.ends_with(" --race") || replay.contains(" --race "), "{replay}");
    }
    grader(&dir, "replay report.json").assert().success();
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_correct_raft_has_no_data_race() {
    let dir = dir_after(WITH_DETECTOR);
    dir.write("grader.toml", "[go]\nrace = true\n");
    let report = reported(&dir, "4b", 0);
    let note = report["notes"][0].as_str().expect("a note");
    assert!(note.starts_with("built with the race detector"), "{note}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn without_a_c_compiler_it_says_how_to_get_one() {
    let dir = dir();
    let failed = grader(&dir, "run --race").env("CC", "/nowhere/gcc").assert().code(MACHINE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("apt-get install gcc"), "{said}");
}

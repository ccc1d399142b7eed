//! Tests `--race`, which enables Go's race detector. The race detector needs a C compiler.

use needs::needs;

use super::{
    MACHINE, TESTS_FAILED, dir_with_go_course, dir_with_warm_cache, edit_raft_file, first_failure,
    grader, run_and_read_report,
};

const RACE_WARM_UP_ARGS: &str = "run initial-election --race --no-history";

/// The failure message reports both conflicting accesses, on the simulated and on the real clock.
/// The replay command also enables the race detector.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn data_race_report_shows_both_conflicting_accesses() {
    let dir = dir_with_warm_cache(RACE_WARM_UP_ARGS);
    let locked = "isLeader bool) {\n\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n\treturn";
    edit_raft_file(&dir, "raft.go", &[[locked, "isLeader bool) {\n\treturn"]]);
    for clock in ["sim", "real"] {
        let words = format!("initial-election --race --clock {clock}");
        let failure = first_failure(&run_and_read_report(&dir, &words, TESTS_FAILED));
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
fn correct_raft_passes_with_the_race_detector() {
    let dir = dir_with_warm_cache(RACE_WARM_UP_ARGS);
    dir.write("grader.toml", "[go]\nrace = true\n");
    let report = run_and_read_report(&dir, "4b", 0);
    let note = report["notes"][0].as_str().expect("a note");
    assert!(note.starts_with("the tests were built with Go's race detector"), "{note}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn race_flag_without_a_c_compiler_suggests_installing_gcc() {
    let dir = dir_with_go_course();
    let failed = grader(&dir, "run --race").env("CC", "/nowhere/gcc").assert().code(MACHINE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(stderr.contains("apt-get install gcc"), "{stderr}");
}

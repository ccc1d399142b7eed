//! Tests the diagnosis of a Go test that fails because Raft makes no progress. Also checks that the
//! log and the timeline point to the time when progress stopped.

use std::fmt::Write;

use needs::needs;
use reports::Timeline;
use serde::Deserialize;
use serde_json::Value;

use super::{TESTS_FAILED, dir_with_go_course, edit_raft_file, grader, run_and_read_report};
use crate::{fixture_path, read};

#[derive(Deserialize)]
struct StallsFile {
    stall: Vec<Stall>,
}

/// A bug from `fixtures/go-stalls.toml` that stops a Raft from making progress.
#[derive(Deserialize)]
struct Stall {
    name: String,
    test: String,
    file: String,
    old: String,
    new: String,
    /// Text that the diagnosis of the failure must contain.
    words: String,
}

/// Two Go tests that fail even with a correct Raft. Their failures must not be diagnosed as a lack
/// of progress.
const ALWAYS_FAILING_TESTS: &str = r#"package raft
import ("testing"; "time")
var bug string
func Test_no_majority(t *testing.T) {
    cfg := makeConfig(t, 5, "")
    defer cfg.end()
    leader := cfg.checkOneLeader()
    for i := 1; i <= 3; i++ { cfg.disconnect((leader + i) % 5) }
    cfg.agree(1, 2)
}
func Test_another_reason(t *testing.T) {
    cfg := makeConfig(t, 3, "")
    defer cfg.end()
    cfg.disconnect(cfg.checkOneLeader())
    cfg.agree(1, 2)
    time.Sleep(5 * time.Second)
    cfg.offer(2)
    t.Fatal("too many RPCs")
}
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn report_explains_why_a_faulty_raft_makes_no_progress() {
    let dir = dir_with_go_course();
    let StallsFile { stall: stalls } =
        toml::from_str(&read(&fixture_path("go-stalls.toml"))).expect("TOML");
    let mut tests = ALWAYS_FAILING_TESTS.to_owned();
    for Stall { name, test, file, old, new, .. } in &stalls {
        edit_raft_file(&dir, file, &[[old, &new.replace("FAULTY", &format!("(bug == {name:?})"))]]);
        writeln!(tests, "func Test_{name}(t *testing.T) {{ bug = {name:?}; Test{test}(t) }}")
            .expect("a text");
    }
    dir.write("lab/raft/stalls_test.go", &tests);
    let report = run_and_read_report(&dir, "--suite go --count 1 --seed 1", TESTS_FAILED);
    let failure = |name: &str| -> &Value {
        let mut tests = report["suites"][0]["tests"].as_array().expect("tests").iter();
        &tests.find(|test| test["id"] == format!("go/{name}")).expect(name)["failures"][0]
    };
    for Stall { name, words, .. } in &stalls {
        let diagnosis = failure(name)["details"][0].as_str().unwrap_or_default();
        assert!(diagnosis.starts_with("no progress since "), "{name}: {:#}", failure(name));
        assert!(diagnosis.contains(words), "{name}: {diagnosis}");
        assert_eq!(failure(name)["kind"], "check", "{name}");
    }
    for name in ["no_majority", "another_reason"] {
        assert_eq!(failure(name)["kind"], "check", "{name}");
        assert!(!failure(name)["details"].to_string().contains("no progress"), "{name}");
    }

    let file = dir.path(failure("keeps_its_vote")["timeline"].as_str().expect("a timeline"));
    let timeline = Timeline::read(&file).expect("a timeline");
    assert!(timeline.stalled_us.is_some_and(|at_us| at_us + 4_000_000 < timeline.end_us));
    let seed = &failure("refuses_everything")["seeds"][0];
    let replay = format!("replay --test go/refuses_everything --seed {seed}");
    let ended = grader(&dir, &(replay.replace('"', "") + " --log")).assert().code(TESTS_FAILED);
    let log = String::from_utf8_lossy(&ended.get_output().stdout).into_owned();
    assert!(log.lines().count() < 150 && log.contains("accepts 1 (t1)"), "{log}");
    assert!(
        log.contains("around the time when progress stopped") && log.contains("--from 0"),
        "{log}"
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn report_notes_a_snapshot_that_is_never_sent_on_the_apply_channel() {
    let dir = dir_with_go_course();
    let skips =
        ["rf.commit, rf.installed = rf.base, true", "rf.commit, rf.applied = rf.base, rf.base"];
    edit_raft_file(&dir, "snapshot.go", &[skips]);
    // Disconnect the server instead of crashing it, because a restarted server may skip entries
    // without a snapshot from its leader.
    let away = [
        ["crash(away)\n\t\tfor i := 0; i < 30", "disconnect(away)\n\t\tfor i := 0; i < 30"],
        ["(false)\n\t\t\t\tcfg.restart(away)", "(false)\n\t\t\t\tcfg.connect(away)"],
    ];
    edit_raft_file(&dir, "test_test.go", &away);
    let report =
        run_and_read_report(&dir, "--test 4d/snapshot-install --count 1 --seed 1", TESTS_FAILED);
    let suites = report["suites"].as_array().expect("suites").iter();
    let properties = suites.filter_map(|suite| suite["tests"][0]["properties"].as_array());
    let gaps = properties.flatten().find(|entry| entry["property"] == "no gaps").expect("watched");
    assert_eq!(gaps["standing"], "not-observed", "{gaps:#}");
    assert!(gaps.to_string().contains("on its apply channel"), "{gaps:#}");
}

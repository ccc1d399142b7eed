//! Tests of the outcomes, the report and the exit codes of `grader explore`.

use snapbox::str;

use crate::{TestDir, read, read_json};

#[test]
fn explore_reports_undetermined_when_an_invariant_was_never_checked() {
    let dir = TestDir::new();
    dir.grader("explore --runs 3 --seed 7 --jobs 1 --servers 5 --policy fifo")
        .assert()
        .code(122)
        .stdout_eq(str![[r#"
fake: exploring for 3 runs, 1 at a time, with 5 servers, fifo, seed 7

Properties (invariants) checked during every run:
  election safety  not violated  9 checks in 3 runs
  log matching     not observed  not checked: no traffic
note: properties not checked in some or all runs: log matching, because no traffic

3 runs in [..], 4.50 s of simulated time, 3 distinct combinations of faults, workloads[..]
[..]
sandbox off: the submission ran with all permissions of the user who started the grader
undetermined: no failure was found, but the checks were incomplete; 1 property was not observed, seed 7

"#]]);
}

#[test]
fn explore_reports_a_safety_violation_with_a_minimized_scenario() {
    let dir = TestDir::new();
    let explore = "explore --runs 9 --seed 7 --jobs 1 --shrink-runs 60 --json found.json";
    dir.set_harness_var("FAKE_EXPLORE", "safety");
    dir.grader(explore).assert().code(100).stdout_eq(str![[r#"
fake: exploring for 9 runs, 1 at a time, with 1, 2, 3, 5, 7 servers, mixed scheduling policies, seed 7

1. safety violated: election safety (run 1)
   servers 1 and 2 lead term 3
   look at how a candidate counts the replies to RequestVote
   or at   how a server changes its term and role
   or at   how a candidate sends RequestVote

   Details of the failure:
     1 leads
     2 leads

   Shrunk the failing scenario from [..] events to 0, from [..] servers to 3, and from [..] s to 0 s, in [..] attempts:
     0.500 s  submit

   replay  [..]grader[..] replay --harness '[..]/fake-harness' --scenario 'servers 3; until 0s' --seed [..]

   To save this scenario as a test, add these lines to the `grader.toml` of your package or course:
     [tests."regressions/found-1"]
     scenario = "servers 3; until 0s"
   Run the new test with `--count 200`, because it may fail with only a few seeds.

Properties (invariants) checked during every run:
  election safety  violated      1 run

[..]
[..]
sandbox off: the submission ran with all permissions of the user who started the grader
1 distinct violation, seed 7

"#]]);

    let found = read_json(&dir.path("found.json"));
    assert_eq!(found["outcome"], "violation");
    let violation = &found["violations"][0];
    assert_eq!(violation["reproduced"], true);
    assert_eq!(violation["shrunk"]["failure"]["property"], "election safety");
    let line = violation["found"]["replay"].as_str().expect("a line");
    let shell = std::process::Command::new("sh").args(["-c", line]).output().expect("a shell");
    assert_eq!(shell.status.code(), Some(100), "{line}: {shell:?}");
}

#[test]
fn explore_reports_when_a_violation_cannot_be_reproduced() {
    let dir = TestDir::new();
    let once = dir.write_program(
        "once",
        &format!(
            "#!/bin/sh\n[ \"$1\" = list ] || {{ [ -e {0} ] || export FAKE_EXPLORE=safety; : > {0}; \
         }}\nexec {1} \"$@\"\n",
            crate::shell_word(&dir.path("ran")),
            crate::shell_word(&dir.path("fake-harness"))
        ),
    );
    let explore = "explore --runs 9 --seed 7 --jobs 1 --json found.json";
    let result = dir.grader(explore).env("GRADER_HARNESS", &once).assert().code(100);
    let text = String::from_utf8_lossy(&result.get_output().stdout).into_owned();
    assert!(text.contains("The failure did not repeat in a second run"), "{text}");
    let found = read_json(&dir.path("found.json"));
    assert_eq!(found["violations"][0]["reproduced"], false);
    assert_eq!(found["violations"][0]["shrunk"], serde_json::Value::Null);
}

#[test]
fn explore_with_keep_going_continues_after_a_violation() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_EXPLORE", "safety");
    dir.grader("explore --runs 9 --keep-going --no-shrink --json found.json").assert().code(100);
    let found = read_json(&dir.path("found.json"));
    assert_eq!((&found["runs"], &found["violations"][0]["runs"]), (&9.into(), &9.into()));
    assert_eq!(found["violations"].as_array().map(Vec::len), Some(1));
}

#[test]
fn explore_reports_undetermined_after_an_internal_error() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_EXPLORE", "internal");
    let result = dir.grader("explore --runs 4 --json found.json").assert().code(122);
    let text = String::from_utf8_lossy(&result.get_output().stdout).into_owned();
    assert!(text.contains("4 runs undetermined:\n  internal error: out of ideas"), "{text}");
    assert!(
        text.contains(
            "\nundetermined: no failure was found, but the checks were incomplete, seed "
        ),
        "{text}"
    );
    assert_eq!(read_json(&dir.path("found.json"))["outcome"], "undetermined");
}

#[test]
fn explore_rejects_a_submission_without_a_raft_implementation() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_EXPLORE", "absent");
    dir.grader("explore --runs 4").assert().code(4).stderr_eq(str![[r#"
error: `fake` has no Raft

"#]]);
}

/// Creates a test folder whose fake harness lists a suite that needs Raft, so that the submission
/// can be explored.
fn dir_with_raft() -> TestDir {
    let dir = TestDir::new();
    let suite = "\"id\": \"steady\",";
    let catalogue = read(&dir.path("catalogue.json"));
    let with_raft = catalogue.replacen(suite, &format!("{suite} \"needs\": \"raft\","), 1);
    assert_ne!(with_raft, catalogue);
    dir.set_harness_var("FAKE_CATALOGUE", dir.write("raft.json", &with_raft));
    dir
}

#[test]
fn run_with_explore_reports_a_violation_as_a_failed_test() {
    let dir = dir_with_raft();
    dir.set_harness_var("FAKE_EXPLORE", "safety");
    dir.grader("run --suite steady --seed 7 --jobs 1 --explore 9runs --json report.json")
        .assert()
        .code(100)
        .stdout_eq(str![[r#"
fake: 3 tests, 1 run each, 1 at a time, simulated clock, seed 7

pass  steady/first          1 run  1.50 s  20 RPCs  0.977 KiB  5 commits  3 servers
pass  steady/second         1 run  1.50 s  20 RPCs  0.977 KiB  5 commits  3 servers
fail  explore/any-scenario  1 run  1.50 s  20 RPCs  0.977 KiB  5 commits  3 servers

sandbox off: the submission ran with all permissions of the user who started the grader

explore/any-scenario: fail
  safety violated (election safety): servers 1 and 2 lead term 3
  look at how a candidate counts the replies to RequestVote
  or at   how a server changes its term and role
  or at   how a candidate sends RequestVote
  │ 1 leads
  │ 2 leads
  │ Shrunk the failing scenario from [..] events to 0, from [..] servers to 3, and from [..] s to 0 s, in [..] attempts:
  │ 0.500 s  submit
  replay  [..]grader[..] replay --harness '[..]/fake-harness' --scenario 'servers 3; until 0s' --seed [..] --policy random:0 --sandbox off --was 000737

3 tests: 2 pass, 1 fail; seed 7
3 runs (1 failed) in [..]

"#]]);
    let report = read_json(&dir.path("report.json"));
    let test = &report["suites"][1]["tests"][0];
    assert_eq!((&test["id"], &test["verdict"]), (&"explore/any-scenario".into(), &"fail".into()));
    assert_eq!((&test["planned"], &test["runs"]), (&1.into(), &1.into()));
    let failure = &test["failures"][0];
    assert_eq!(failure["seeds"].as_array().map(Vec::len), Some(1), "{failure}");
}

#[test]
fn run_with_explore_passes_when_no_violation_is_found() {
    let dir = dir_with_raft();
    let report = dir.report("run --suite steady --seed 7 --explore 9runs", 0);
    let test = &report["suites"][1]["tests"][0];
    assert_eq!((&test["verdict"], &test["runs"]), (&"pass".into(), &9.into()));
}

#[test]
fn invalid_explore_options_give_a_one_line_error() {
    let dir = TestDir::new();
    let refused = |words: &[&str], expected_stderr: snapbox::data::Inline| {
        dir.grader("").args(words).assert().code(2).stdout_eq("").stderr_eq(expected_stderr);
    };
    refused(
        &["explore", "--servers", "3,12"],
        str![[r#"
error: invalid value `12` for `--servers <N,N>`: expected cluster sizes from 1 to 9, such as `3,5`

"#]],
    );
    refused(
        &["explore", "--for", "0s"],
        str![[r#"
error: invalid value `0s` for `--for <TIME>`: expected a positive duration, such as `60s`, `10m` or a number of seconds

"#]],
    );
    refused(
        &["run", "--explore", "10 lives"],
        str![[r#"
error: invalid value `10 lives` for `--explore <TIME|RUNS>`: expected a duration such as `10s`, or a number of runs such as `500runs`

"#]],
    );
    refused(
        &["run", "--explore", "0runs"],
        str![[r#"
error: invalid value `0runs` for `--explore <TIME|RUNS>`: expected a duration such as `10s`, or a number of runs such as `500runs`

"#]],
    );
    refused(
        &["replay", "--seed", "1", "--scenario", "servers 3; until 2s; 1 crush leader"],
        str![[r#"
error: invalid value `servers 3; until 2s; 1 crush leader` for `--scenario <SCENARIO>`: unexpected `crush` in `1 crush leader`: expected one of the actions `submit`, `read`, `write`, `crash`, `restart`, `start`, `disconnect`, `connect`, `partition`, `cut`, `heal`, `hold`, `release`, `discard`, `pause`, `resume`, `clock`, `stall` or `wait`

"#]],
    );
}

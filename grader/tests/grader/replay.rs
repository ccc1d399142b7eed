//! Tests of `grader replay`, which either reproduces a failure from a report or explains that the
//! failure did not reproduce.

use std::fs;

use snapbox::str;

use crate::{TestDir, read};

#[test]
fn replay_reproduces_a_failure_from_a_report() {
    let dir = TestDir::new();
    let report = dir.report("run --suite broken --count 4 --seed 1 --jobs 1", 100);
    dir.grader("replay report.json").assert().code(0).stdout_eq(str![[r#"
broken/fails, seed 16340232935066927666, simulated clock, from report.json
failed: two leaders in term 3
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
trace hash 0000000000000007
reproduced: the run failed in the same way as in the report, and has the same trace hash

"#]]);
    dir.grader("replay report.json --test TestFlaky").assert().code(0).stdout_eq(str![[r#"
broken/flaky, seed 10457487885406121580, simulated clock, from report.json
failed: no leader after 5 s
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
trace hash 0000000000000007
reproduced: the run failed in the same way as in the report, and has the same trace hash

"#]]);
    dir.grader("replay report.json --failure 3").assert().code(0);
    dir.grader("replay report.json --failure 4").assert().code(2).stderr_eq(str![[r#"
error: cannot use `--failure 4`, because the report (report.json) contains only 3 distinct failures

"#]]);
    dir.grader("replay report.json --test steady").assert().code(4).stderr_eq(str![[r#"
error: there is nothing to replay, because the report (report.json) contains no failures in tests that match `steady`

"#]]);

    // Simulate a report from another machine, on which the submission had a different path.
    let text = read(&dir.path("report.json"));
    let harness = dir.path("fake-harness");
    let elsewhere =
        text.replace(&format!("--harness {}", crate::shell_word(&harness)), "-S /nowhere/ann");
    dir.write("elsewhere.json", &elsewhere);
    dir.plain_grader("replay elsewhere.json").assert().code(2).stderr_eq(str![[r#"
warning: the report (elsewhere.json) is for the submission `/nowhere/ann`, which does not exist on this machine. Using the package in the current folder instead
error: no submission in `[..]`: the folder contains no `Cargo.toml`, no `node.toml` and no Go files. Change to your submission's folder, or pass that folder with `-S DIR`. To create a new submission, run `grader new raft my-raft`

"#]]);

    // The replay does not read a settings file that only the report specifies.
    dir.write("configured.json", &text.replace("--harness ", "--config /course.toml --harness "));
    dir.grader("replay configured.json").assert().code(0).stderr_eq(str![[r#"
warning: the run in the report (configured.json) used a settings file, so this replay may differ. If you trust that file, add `--config /course.toml`
log of a failing run

"#]]);

    // The replay command in the report works when it is pasted into a shell.
    let line = report["suites"][0]["tests"][0]["failures"][0]["replay"].as_str().expect("a line");
    let shell = std::process::Command::new("sh").args(["-c", line]).output().expect("a shell");
    assert_eq!(shell.status.code(), Some(100), "{line}: {shell:?}");
}

#[test]
fn replay_does_not_list_a_violated_property_as_satisfied() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_DEMAND", "yes");
    dir.grader("replay --test broken/fails --seed 1 -v").assert().code(100).stdout_eq(str![[r#"
broken/fails, seed 1, simulated clock
failed: check failed (few heartbeats): two leaders in term 3
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
0.001 s wall time, 0.001 s CPU time, 100 scheduler steps
held: election safety
trace hash 0000000000000007

"#]]);
    let report = dir.report("run --test broken/fails --seed 1", 100);
    let properties = &report["suites"][0]["tests"][0]["properties"];
    assert_eq!(properties[0]["standing"], "held", "{properties:#}");
    assert_eq!(properties[1]["property"], "few heartbeats", "{properties:#}");
    assert_eq!(properties[1]["standing"], "violated", "{properties:#}");
}

#[test]
fn replay_refuses_to_start_an_executable_named_only_in_the_report() {
    let dir = TestDir::new();
    dir.report("run --suite broken --seed 1", 100);
    let started = || crate::files(&dir.path("pids")).len();
    let before = started();
    dir.plain_grader("replay report.json --sandbox off").assert().code(2).stderr_eq(str![[r#"
error: the report (report.json) was created with the executable `[..]/fake-harness`. For security, `grader` does not start a program just because a report refers to it. If you trust the executable, add `--harness '[..]/fake-harness'`

"#]]);
    assert_eq!(started(), before);
    let typed = dir.plain_grader("replay report.json --sandbox off --harness fake-harness");
    typed.assert().success();
    assert!(started() > before);
}

#[test]
fn replay_skips_failures_of_static_source_checks() {
    let dir = TestDir::new();
    dir.report("run --test broken/fails --seed 1", 100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    assert!(text.contains("\"reads\": false"));
    dir.write("report.json", &text.replace("\"reads\": false", "\"reads\": true"));
    dir.grader("replay report.json").assert().code(4).stderr_eq(str![[r#"
error: there is nothing to replay, because the report (report.json) contains no failures

"#]]);
}

#[test]
fn replay_reports_when_the_result_differs_from_the_original_failure() {
    let dir = TestDir::new();
    dir.report("run --test broken/fails --seed 1", 100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    dir.write("report.json", &text.replace("two leaders", "three leaders"));
    dir.grader("replay report.json")
        .assert()
        .code(121)
        .stdout_eq(str![[r#"
broken/fails, seed 16340232935066927666, simulated clock, from report.json
failed: two leaders in term 3
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
trace hash 0000000000000007
the run now fails in a different way. The report (report.json) contains this failure: check failed: three leaders in term 3

"#]]);
    dir.write("report.json", &text.replace("--test broken/fails", "--test steady/first"));
    dir.grader("replay report.json")
        .assert()
        .code(121)
        .stdout_eq(str![[r#"
steady/first, seed 16340232935066927666, simulated clock, from report.json
passed
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
trace hash 0000000000000007
the failure was not reproduced, because the run passes now. The report (report.json) contains this failure: check failed: two leaders in term 3
This replay has the same trace hash as the original failed run, and now passes. To be more certain, try more seeds with
this command:
  [..]grader[..] run --harness '[..]/fake-harness' --test steady/first --count 20 --sandbox off

"#]]);
    dir.write("report.json", &text.replace("0000000000000007", "0000000000000008"));
    dir.grader("replay report.json")
        .assert()
        .code(0)
        .stdout_eq(str![[r#"
broken/fails, seed 16340232935066927666, simulated clock, from report.json
failed: two leaders in term 3
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
trace hash 0000000000000007
reproduced: the run failed in the same way as in the report. However, the report has a different trace hash (0000000000000008), so the two runs are not identical. Likely reason: the submission or the toolkit has changed since the original run

"#]]);
}

#[test]
fn replay_runs_a_given_test_and_seed_without_a_report() {
    let dir = TestDir::new();
    dir.grader("replay --test steady/first --seed 0xf")
        .assert()
        .code(0)
        .stdout_eq(str![[r#"
steady/first, seed 15, simulated clock
passed
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock
trace hash 0000000000000007
The test passed with this seed, but may still fail with other seeds. To be more certain, try more seeds with this
command:
  [..]grader[..] run --harness '[..]/fake-harness' --test steady/first --count 200 --sandbox off

"#]]);
    dir.grader("replay --test TestFails --seed 1 --clock real").assert().code(100);
    dir.plain_grader("replay --seed 1").assert().code(2);
    dir.plain_grader("replay --scenario 'servers 3; until 1s'").assert().code(2);
}

#[test]
fn pasted_replay_command_reports_whether_the_original_failure_recurs() {
    let dir = TestDir::new();
    let report = dir.report("run --test broken/flaky --count 20 --seed 1", 120);
    let test = &report["suites"][0]["tests"][0];
    let line = test["failures"][0]["replay"].as_str().expect("a line");
    let (_, mark) = line.split_once(" --was ").expect("a mark");
    assert!(mark.starts_with("0007") && mark.ends_with(&format!(":{}/20", test["failed"])));
    let seed = test["failures"][0]["seeds"][0].as_str().expect("a seed");
    // Delete the session history, to simulate a replay command that was copied from a CI log.
    fs::remove_dir_all(dir.path("history")).expect("removed");
    let ends = |test: &str, was: &str, code: i32| {
        let result =
            dir.grader(&format!("replay --test {test} --seed {seed} --was {was}")).assert();
        let stdout = String::from_utf8_lossy(&result.code(code).get_output().stdout).into_owned();
        stdout.split_once("0000000000000007\n").expect("a hash").1.trim_end().replace('\n', " ")
    };
    let way = &mark[4..6];
    assert!(
        ends("broken/flaky", mark, 100)
            .starts_with("This replay is identical to the original failed run")
    );
    assert!(
        ends("broken/flaky", &format!("0008{way}"), 100)
            .contains("same way as the original run, but the two runs are not identical")
    );
    assert!(ends("broken/fails", mark, 100).contains("the test or its failure has changed"));
    assert!(ends("broken/fails", &format!("0008{way}"), 100).contains("in a different way"));
    snapbox::assert_data_eq!(
        ends("steady/first", &format!("0008{way}:1/37"), 0),
        "This replay passed, but differs from the original failed run, because [..] The original \
         failure occurred in 1 of 37 runs. To be more certain, try more seeds with this command: \
         [..]grader[..] run [..] --test steady/first --count 200 --sandbox off"
    );
    let always = ends("steady/first", &format!("0008{way}:50/50"), 0);
    assert_eq!(
        always,
        "This test previously failed in all 50 runs, so this passing run is a good sign."
    );
    assert!(ends("steady/first", way, 0).starts_with("This replay passed, but may differ"));
    dir.grader("replay --test steady/first --seed 1 --was 3fa").assert().code(2);
}

#[test]
fn replay_rejects_a_file_that_is_not_a_valid_report() {
    let dir = TestDir::new();
    dir.write("cut.json", "{\"schema\": \"lab-rep");
    dir.write("foreign.json", "{\"tests\": []}");
    dir.write("newer.json", "{\"schema\": \"lab-report/99\"}");
    dir.grader("replay missing.json").assert().code(96).stderr_eq(str![[r#"
error: the report `missing.json` cannot be read: No such file or directory (os error 2)

"#]]);
    dir.grader("replay cut.json").assert().code(96).stderr_eq(str![[r#"
error: `cut.json` is not a valid report: the file is not valid JSON (EOF while parsing a string at line 1 column 19)

"#]]);
    dir.grader("replay foreign.json").assert().code(96).stderr_eq(str![[r#"
error: `foreign.json` is not a valid report: the file does not contain the field `"schema": "lab-report/1"`

"#]]);
    dir.grader("replay newer.json")
        .assert()
        .code(96)
        .stderr_eq(str![[r#"
error: the report `newer.json` has the schema `lab-report/99`, but this grader can only read schemas up to `lab-report/1`. Use a newer version of the grader

"#]]);

    dir.report("run --test broken/fails --seed 1", 100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    dir.write("tampered.json", &text.replace(" replay ", " frobnicate "));
    dir.grader("replay tampered.json")
        .assert()
        .code(96)
        .stderr_eq(str![[r#"
error: the report (tampered.json) contains an invalid replay command: [..]grader[..] frobnicate --harness '[..]/fake-harness' --test broken/fails --seed 16340232935066927666 --sandbox off --was 0007e6:1/1

"#]]);
}

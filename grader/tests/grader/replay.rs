//! Tests of `grader replay`, which either reproduces a failure from a report or explains that the
//! failure did not reproduce.

use std::fs;

use snapbox::str;

use crate::{TestDir, read};

#[test]
fn a_failure_of_a_report_is_reproduced() {
    let dir = TestDir::new();
    let report = dir.report("run --suite broken --count 4 --seed 1 --jobs 1", 100);
    dir.grader("replay report.json")
        .assert()
        .code(0)
        .stdout_eq(str![[r#"
broken/fails, seed 16340232935066927666, simulated clock, from report.json
failed: two leaders in term 3
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
trace hash 0000000000000007
reproduced: it failed in the same way, with the same trace hash

"#]]);
    dir.grader("replay report.json --test TestFlaky")
        .assert()
        .code(0)
        .stdout_eq(str![[r#"
broken/flaky, seed 10457487885406121580, simulated clock, from report.json
failed: no leader after 5 s
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
trace hash 0000000000000007
reproduced: it failed in the same way, with the same trace hash

"#]]);
    dir.grader("replay report.json --failure 3").assert().code(0);
    dir.grader("replay report.json --failure 4").assert().code(2).stderr_eq(str![[r#"
error: --failure 4: report.json has 3 distinct failures

"#]]);
    dir.grader("replay report.json --test steady").assert().code(4).stderr_eq(str![[r#"
error: report.json has no failures of tests matching `steady`

"#]]);

    // Simulate a report from another machine, on which the submission had a different path.
    let text = read(&dir.path("report.json"));
    let harness = dir.path("fake-harness");
    let elsewhere = text.replace(&format!("--harness {}", harness.display()), "-S /nowhere/ann");
    dir.write("elsewhere.json", &elsewhere);
    dir.plain_grader("replay elsewhere.json").assert().code(2).stderr_eq(str![[r#"
warning: elsewhere.json is about /nowhere/ann, which is not on this machine; the package in the current folder is used
error: no submission in [..]: it has no Cargo.toml, no node.toml and no Go files; go to the package's folder or name it with -S DIR; `grader new raft my-raft` makes one

"#]]);

    // The replay command in the report works when it is pasted into a shell.
    let line = report["suites"][0]["tests"][0]["failures"][0]["replay"].as_str().expect("a line");
    let shell = std::process::Command::new("sh").args(["-c", line]).output().expect("a shell");
    assert_eq!(shell.status.code(), Some(100), "{line}: {shell:?}");
}

#[test]
fn a_demand_that_failed_is_not_among_what_held() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_DEMAND", "yes");
    dir.grader("replay --test broken/fails --seed 1").assert().code(100).stdout_eq(str![[r#"
broken/fails, seed 1, simulated clock
failed: check failed (few heartbeats): two leaders in term 3
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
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
fn a_program_is_not_started_because_a_report_names_it() {
    let dir = TestDir::new();
    dir.report("run --suite broken --seed 1", 100);
    let started = || crate::files(&dir.path("pids")).len();
    let before = started();
    dir.plain_grader("replay report.json --sandbox off").assert().code(2).stderr_eq(str![[r#"
error: report.json was made with the executable [..]/fake-harness, and a report alone cannot start a program; if you trust it, add --harness [..]/fake-harness

"#]]);
    assert_eq!(started(), before);
    let typed = dir.plain_grader("replay report.json --sandbox off --harness fake-harness");
    typed.assert().success();
    assert!(started() > before);
}

#[test]
fn what_a_look_at_the_sources_found_is_not_replayed() {
    let dir = TestDir::new();
    dir.report("run --test broken/fails --seed 1", 100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    assert!(text.contains("\"reads\": false"));
    dir.write("report.json", &text.replace("\"reads\": false", "\"reads\": true"));
    dir.grader("replay report.json").assert().code(4).stderr_eq(str![[r#"
error: report.json has no failures

"#]]);
}

#[test]
fn a_failure_that_does_not_come_again_is_not_reproduced() {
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
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
trace hash 0000000000000007
it fails in another way now; report.json says: check failed: three leaders in term 3

"#]]);
    dir.write("report.json", &text.replace("--test broken/fails", "--test steady/first"));
    dir.grader("replay report.json")
        .assert()
        .code(121)
        .stdout_eq(str![[r#"
steady/first, seed 16340232935066927666, simulated clock, from report.json
passed
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
trace hash 0000000000000007
it passes now; report.json says: check failed: two leaders in term 3
This is the run that failed, and it passes now. To be sure:
  [..]grader run --harness [..]fake-harness --test steady/first --count 20 --sandbox off

"#]]);
    dir.write("report.json", &text.replace("0000000000000007", "0000000000000008"));
    dir.grader("replay report.json")
        .assert()
        .code(0)
        .stdout_eq(str![[r#"
broken/fails, seed 16340232935066927666, simulated clock, from report.json
failed: two leaders in term 3
  step: 2
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
trace hash 0000000000000007
reproduced: it failed in the same way, but the report's trace hash is 0000000000000008: the submission or the toolkit has changed

"#]]);
}

#[test]
fn a_run_that_is_named_by_hand_passes_or_fails() {
    let dir = TestDir::new();
    dir.grader("replay --test steady/first --seed 0xf")
        .assert()
        .code(0)
        .stdout_eq(str![[r#"
steady/first, seed 15, simulated clock
passed
1.500 s, 3 servers, 20 RPCs, 1000 bytes, 5 commits on the simulated clock; 0.001 s wall, 0.001 s CPU, 100 steps
trace hash 0000000000000007
A pass of one seed proves little. To be sure:
  [..]grader run --harness [..]fake-harness --test steady/first --count 200 --sandbox off

"#]]);
    dir.grader("replay --test TestFails --seed 1 --clock real").assert().code(100);
    dir.plain_grader("replay --seed 1").assert().code(2);
    dir.plain_grader("replay --scenario 'servers 3; until 1s'").assert().code(2);
}

#[test]
fn a_line_says_whether_its_run_is_still_the_one_that_failed() {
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
    assert!(ends("broken/flaky", mark, 100).starts_with("This is the run that failed"));
    assert!(ends("broken/flaky", &format!("0008{way}"), 100).contains("same way, but in another"));
    assert!(ends("broken/fails", mark, 100).contains("in another way"));
    snapbox::assert_data_eq!(
        ends("steady/first", &format!("0008{way}:1/37"), 0),
        "This is another run than the one that failed: [..] Before, 1 of 37 runs failed in this \
         way. To be sure: [..]grader run [..] --test steady/first --count 200 --sandbox off"
    );
    let always = ends("steady/first", &format!("0008{way}:50/50"), 0);
    assert_eq!(always, "All 50 runs failed before, so this pass is a good sign.");
    assert!(ends("steady/first", way, 0).starts_with("This may be another run"));
    dir.grader("replay --test steady/first --seed 1 --was 3fa").assert().code(2);
}

#[test]
fn what_is_no_report_is_refused_in_one_line() {
    let dir = TestDir::new();
    dir.write("cut.json", "{\"schema\": \"lab-rep");
    dir.write("foreign.json", "{\"tests\": []}");
    dir.write("newer.json", "{\"schema\": \"lab-report/99\"}");
    dir.grader("replay missing.json").assert().code(96).stderr_eq(str![[r#"
error: the report missing.json cannot be read: No such file or directory (os error 2)

"#]]);
    dir.grader("replay cut.json").assert().code(96).stderr_eq(str![[r#"
error: cut.json is not a report: it is not JSON (EOF while parsing a string at line 1 column 19)

"#]]);
    dir.grader("replay foreign.json").assert().code(96).stderr_eq(str![[r#"
error: foreign.json is not a report: it has no "schema": "lab-report/1"

"#]]);
    dir.grader("replay newer.json")
        .assert()
        .code(96)
        .stderr_eq(str![[r#"
error: newer.json is a report of schema lab-report/99, and this version reads up to lab-report/1: use a newer version

"#]]);

    dir.report("run --test broken/fails --seed 1", 100);
    let text = fs::read_to_string(dir.path("report.json")).expect("a report");
    dir.write("tampered.json", &text.replace(" replay ", " frobnicate "));
    dir.grader("replay tampered.json")
        .assert()
        .code(96)
        .stderr_eq(str![[r#"
error: tampered.json has an unexpected replay line: [..]grader frobnicate --harness [..]fake-harness --test broken/fails --seed 16340232935066927666 --sandbox off --was 000743:1/1

"#]]);
}

//! Tests of the time limits of autograders and classes. To simulate a busy machine without
//! depending on the real load, the tests suspend `grader`.

use std::fs;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};
use crate::{TestDir, grader_path, read, read_validated_json};

/// A shell command that uses two seconds of CPU time.
const SPIN: &str = "(ulimit -t 2; while :; do :; done) || :";
/// A shell command that takes four seconds, and uses no CPU time.
const BLOCK: &str = "sleep 4";

/// Starts an autograder whose third run executes the shell command `work` and then never ends.
/// Suspends the autograder when `work` is done.
fn start_and_suspend(dir: &TestDir, count: u32, work: &str) -> Child {
    let variables = read(&dir.path("fake-harness.env"));
    let block = r#"[ "${1:-}" = list ] || [ "$(ls "$FAKE_PIDS" | wc -l)" -lt 2 ] ||
        { WORK; : > "$FAKE_PIDS/$$"; exec sleep 600; }"#;
    let block = block.replace("WORK", work);
    dir.write("fake-harness.env", &format!("{variables}{block}\n"));
    let args = format!("run first -j1 --count {count} --session-time 20s --gradescope out.json");
    let mut command = dir.process_with_harness(grader_path());
    let grader = command.args(args.split(' ')).stdout(Stdio::null()).spawn().expect("started");
    dir.wait_for_runs(3);
    kill_process(Pid::from_child(&grader), Signal::STOP).expect("stopped");
    grader
}

#[test]
#[ignore = "slow"]
fn timeout_costs_points_unless_caused_by_a_busy_machine() {
    let (hangs, is_excused) =
        ("a run of steady/first may hang", "Missing runs therefore cost no points in 1 test");
    let is_too_slow = "Even an idle machine would probably not have finished 1 test";
    let cases = [
        (3, "all-or-nothing", SPIN, 0.0, hangs),
        (3, "all-or-nothing", BLOCK, 0.0, hangs),
        (4, "proportional", BLOCK, 0.75, hangs),
        (5, "at-least 4", BLOCK, 1.0, hangs),
        (3, "all-or-nothing", ":", 1.0, is_excused),
        (1_000_000, "all-or-nothing", ":", 0.0, is_too_slow),
    ];
    std::thread::scope(|scope| {
        for (count, rule, work, score, note) in cases {
            scope.spawn(move || {
                let dir = TestDir::new();
                dir.write("grader.toml", &format!("[points]\nflaky = '{rule}'\n"));
                let start = Instant::now();
                let mut grader = start_and_suspend(&dir, count, work);
                std::thread::sleep(Duration::from_secs(20).saturating_sub(start.elapsed()));
                kill_process(Pid::from_child(&grader), Signal::CONT).expect("continued");
                assert_eq!(grader.wait().expect("ended").code(), Some(122));
                let results = read_validated_json(&dir.path("out.json"), "gradescope");
                let output = results["output"].as_str().expect("a text");
                assert_eq!(results["score"], score, "{count} runs, {rule}, {work}: {output}");
                assert!(output.contains("reached its time limit of 20s after 2 of "), "{output}");
                assert!(output.contains("the machine was busy"), "{output}");
                assert!(output.contains(note), "{output}");
            });
        }
    });
}

#[test]
#[ignore = "slow"]
fn build_timeout_still_writes_a_gradescope_result() {
    let dir = dir_with_toolkit();
    fs::create_dir(dir.path("mine")).expect("a folder");
    dir.write("mine/node.toml", "build = 'sleep 600'\ncommand = './server'\n");
    grader(&dir, "run -S mine --session-time 15s --gradescope out.json").assert().code(122);
    let results = read_validated_json(&dir.path("out.json"), "gradescope");
    let output = results["output"].as_str().expect("a text");
    assert_eq!(results["score"], 0.0);
    assert!(output.contains("the build did not finish within the time limit of 15s"), "{output}");
}

#[test]
fn grader_rejects_an_explore_duration_longer_than_the_time_limit() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann"), "ann", &lib_source("good"));
    dir.write("course.toml", "suite = ['s']\nexplore = '10m'\n");
    for (args, expected) in [
        ("class class s --explore 20s --submission-time 8s", "`submission-time` allows only 8s"),
        ("class class explore --submission-time 8s", "the exploration takes 10s"),
        ("run -S class/ann s --explore 20s --session-time 20", "`session-time` allows only 20s"),
        ("new raft staff --ci gradescope --config course.toml", "`session-time` allows only 9m"),
    ] {
        let result = grader(&dir, args).assert().code(2);
        let stderr = String::from_utf8_lossy(&result.get_output().stderr).replace('\n', " ");
        assert!(stderr.contains(expected), "{args}: {stderr}");
    }
}

#[test]
fn setup_warns_when_settings_may_exceed_the_gradescope_timeout() {
    let dir = dir_with_toolkit();
    grader(&dir, "new raft staff").assert().success();
    for (settings, expected) in [
        ("explore = '6m'", Some("a correct solution may need about 6m 20s on half a CPU")),
        ("explore = '1m'", None),
        ("session-time = '19m'", Some("Set the assignment's timeout on Gradescope")),
    ] {
        dir.write("course.toml", &format!("suite = ['s']\n{settings}"));
        let args = "setup staff --ci gradescope --config course.toml";
        let result = grader(&dir, args).assert().success();
        let stderr = String::from_utf8_lossy(&result.get_output().stderr).replace('\n', " ");
        assert_eq!(stderr.contains("warning"), expected.is_some(), "{settings}: {stderr}");
        assert!(stderr.contains(expected.unwrap_or_default()), "{settings}: {stderr}");
    }
}

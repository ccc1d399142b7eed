//! Tests of which runs use a single process instead of full isolation, and of how reports and
//! replay commands record the isolation mode.

use std::fs;

use serde_json::Value;
use snapbox::cmd::Command;

use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};
use crate::{TestDir, read_json};

/// Creates a test folder with the submission `mine`. `behaviour` determines the results of its
/// runs.
fn dir_with_submission(behaviour: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source(behaviour));
    dir
}

/// Returns a command that runs `grader ARGS` in the submission's folder.
fn grader_in_submission(dir: &TestDir, args: &str) -> Command {
    grader(dir, args).current_dir(dir.path("mine"))
}

fn run_and_read_report(dir: &TestDir, command: Command, code: i32) -> Value {
    command.arg("--json").arg(dir.path("report.json")).assert().code(code);
    read_json(&dir.path("report.json"))
}

#[test]
#[ignore = "slow"]
fn full_isolation_is_the_default_except_for_local_ungraded_runs() {
    let dir = dir_with_submission("good");
    dir.write("points.toml", "[points]\nflaky = 'proportional'\n");
    dir.write("none.toml", "isolation = 'none'\n");
    let local_run = |more: &str| grader_in_submission(&dir, &format!("run --count 3 {more}"));
    let cases = [
        (local_run(""), "auto"),
        (local_run("--reference"), "auto"),
        (local_run("--isolation full"), "full"),
        (local_run("").env("GRADER_ISOLATION", "none"), "none"),
        (local_run("--config ../none.toml"), "none"),
        (local_run("-S ."), "full"),
        (local_run("-S . --isolation auto"), "full"),
        (local_run("-S . --isolation none"), "none"),
        (local_run("").env("CI", "true"), "full"),
        (local_run("--config ../points.toml"), "full"),
        (local_run("--gradescope ../results.json"), "full"),
        (local_run("--shard 1/1 --seed 1 --part ../part.jsonl"), "full"),
        (grader_in_submission(&dir, "run"), "full"),
    ];
    for (number, (command, expected)) in cases.into_iter().enumerate() {
        assert_eq!(
            run_and_read_report(&dir, command, 0)["sandbox"]["isolation"],
            expected,
            "case {number}"
        );
    }

    write_submission(&dir.path("class/ada"), "ada", &lib_source("good"));
    grader(&dir, "class class --count 3").assert().success();
    let graded = read_json(&dir.path("class-grades/reports/ada/report.json"));
    assert_eq!(graded["sandbox"]["isolation"], "full");
}

#[test]
#[ignore = "slow"]
fn settings_file_in_a_submission_cannot_disable_isolation() {
    let dir = dir_with_submission("good");
    dir.write("mine/grader.toml", "isolation = 'none'\n");
    let refused = grader_in_submission(&dir, "run --count 3").assert().code(2);
    let stderr = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(stderr.contains("may not set `isolation`"), "{stderr}");
    grader(&dir, "run --count 3 -S mine").assert().code(2);
    dir.write("grader.toml", "count = 3\n");
    let named = grader(&dir, "run -S mine");
    assert_eq!(run_and_read_report(&dir, named, 0)["sandbox"]["isolation"], "full");

    dir.write("mine/grader.toml", "isolation = 'full'\n");
    let report = run_and_read_report(&dir, grader_in_submission(&dir, "run --count 3"), 0);
    assert_eq!(report["sandbox"]["isolation"], "full");
}

#[test]
#[ignore = "slow"]
fn replay_command_includes_the_isolation_mode_of_the_failed_run() {
    let dir = dir_with_submission("flaky");
    let mut seen = Vec::new();
    // With some of these seeds the first run fails, which is fully isolated. With other seeds only
    // a later run fails, which uses a single process.
    for seed in 1..=6 {
        let run = grader_in_submission(
            &dir,
            &format!("run --count 20 --failfast --jobs 1 --seed {seed}"),
        );
        run.args(["--json", "../report.json"]).assert().failure();
        let test = &read_json(&dir.path("report.json"))["suites"][0]["tests"][0];
        let isolation = if test["runs"] == 1 { "full" } else { "none" };
        let line = test["failures"][0]["replay"].as_str().expect("a line");
        assert_eq!(line.contains("--isolation none"), isolation == "none", "{test:#}");
        grader_in_submission(&dir, "replay ../report.json").assert().success();
        seen.push(isolation);
    }
    assert!(seen.contains(&"full") && seen.contains(&"none"), "{seen:?}");
}

#[test]
#[ignore = "slow"]
fn cached_toolkit_is_rebuilt_after_a_source_change() {
    let dir = dir_with_submission("good");
    let run = || grader(&dir, "run --reference --count 2");
    run().assert().success();
    run().assert().success();
    assert!(
        fs::read_dir(dir.path("target/grader/cargo"))
            .is_ok_and(|mut entries| entries.next().is_some())
    );
    dir.write("toolkit/reference/src/lib.rs", &lib_source("bad"));
    run().assert().code(100);
}

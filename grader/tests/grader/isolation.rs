//! Whose runs get one process, and what reports and replay lines say of it.

use std::fs;

use serde_json::Value;
use snapbox::cmd::Command;

use crate::toolkit::{dir_with_toolkit, grader, library, write_submission};
use crate::{TestDir, read_json};

/// A folder with the submission `mine`, whose runs end in this way.
fn dir(way: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &library(way));
    dir
}

/// `grader WORDS` in the submission's folder.
fn inside(dir: &TestDir, words: &str) -> Command {
    grader(dir, words).current_dir(dir.path("mine"))
}

fn report(dir: &TestDir, command: Command, code: i32) -> Value {
    command.arg("--json").arg(dir.path("report.json")).assert().code(code);
    read_json(&dir.path("report.json"))
}

#[test]
#[ignore = "slow"]
fn only_ones_own_code_without_points_gets_one_process() {
    let dir = dir("good");
    dir.write("points.toml", "[points]\nflaky = 'proportional'\n");
    dir.write("none.toml", "isolation = 'none'\n");
    let own = |more: &str| inside(&dir, &format!("run --count 3 {more}"));
    let cases = [
        (own(""), "auto"),
        (own("--reference"), "auto"),
        (own("--isolation full"), "full"),
        (own("").env("GRADER_ISOLATION", "none"), "none"),
        (own("--config ../none.toml"), "none"),
        (own("-S ."), "full"),
        (own("-S . --isolation auto"), "full"),
        (own("-S . --isolation none"), "none"),
        (own("").env("CI", "true"), "full"),
        (own("--config ../points.toml"), "full"),
        (own("--gradescope ../results.json"), "full"),
        (own("--shard 1/1 --seed 1 --part ../part.jsonl"), "full"),
        (inside(&dir, "run"), "full"),
    ];
    for (number, (command, expected)) in cases.into_iter().enumerate() {
        assert_eq!(report(&dir, command, 0)["sandbox"]["isolation"], expected, "case {number}");
    }

    write_submission(&dir.path("class/ada"), "ada", &library("good"));
    grader(&dir, "class class --count 3").assert().success();
    let graded = read_json(&dir.path("class-grades/reports/ada/report.json"));
    assert_eq!(graded["sandbox"]["isolation"], "full");
}

#[test]
#[ignore = "slow"]
fn a_submission_cannot_lower_its_isolation() {
    let dir = dir("good");
    dir.write("mine/grader.toml", "isolation = 'none'\n");
    let refused = inside(&dir, "run --count 3").assert().code(2);
    let said = String::from_utf8_lossy(&refused.get_output().stderr).into_owned();
    assert!(said.contains("may not set `isolation`"), "{said}");
    let named = grader(&dir, "run --count 3 -S mine");
    assert_eq!(report(&dir, named, 0)["sandbox"]["isolation"], "full");

    dir.write("mine/grader.toml", "isolation = 'full'\n");
    assert_eq!(report(&dir, inside(&dir, "run --count 3"), 0)["sandbox"]["isolation"], "full");
}

#[test]
#[ignore = "slow"]
fn a_replay_line_says_how_its_run_was_made() {
    let dir = dir("flaky");
    let mut seen = Vec::new();
    // The first run fails with some of these seeds, and only a later one with others.
    for seed in 1..=6 {
        let run = inside(&dir, &format!("run --count 20 --failfast --jobs 1 --seed {seed}"));
        run.args(["--json", "../report.json"]).assert().failure();
        let test = &read_json(&dir.path("report.json"))["suites"][0]["tests"][0];
        let way = if test["runs"] == 1 { "full" } else { "none" };
        let line = test["failures"][0]["replay"].as_str().expect("a line");
        assert_eq!(line.contains("--isolation none"), way == "none", "{test:#}");
        inside(&dir, "replay ../report.json").assert().success();
        seen.push(way);
    }
    assert!(seen.contains(&"full") && seen.contains(&"none"), "{seen:?}");
}

#[test]
#[ignore = "slow"]
fn a_change_of_the_toolkit_is_built_although_cargo_is_not_always_asked() {
    let dir = dir("good");
    let run = || grader(&dir, "run --reference --count 2");
    run().assert().success();
    run().assert().success();
    assert!(fs::read_dir(dir.path("target/grader/cargo")).is_ok_and(|mut it| it.next().is_some()));
    dir.write("toolkit/reference/src/lib.rs", &library("bad"));
    run().assert().code(100);
}

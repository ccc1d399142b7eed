//! Tests of splitting a session into shards for several machines, and of merging the results.

use serde_json::Value;
use snapbox::str;
use testkit::exit::{PASSED, SETUP, TESTS_FAILED, USAGE};

use crate::{TestDir, files, read, read_json};

/// Returns `report` without the timestamps, wall-clock times and log paths, which differ between
/// sessions.
pub(crate) fn without_times(mut report: Value) -> Value {
    for key in ["started", "logs"] {
        report[key].take();
    }
    let take_times = |object: &mut Value| drop(["wall_s", "cpu_s"].map(|key| object[key].take()));
    take_times(&mut report["totals"]);
    let tests = report["suites"].as_array_mut().expect("suites").iter_mut();
    for test in tests.flat_map(|suite| suite["tests"].as_array_mut().expect("tests")) {
        take_times(test);
        for run in test["sampled_runs"].as_array_mut().expect("runs") {
            take_times(run);
        }
        for failure in test["failures"].as_array_mut().expect("failures") {
            failure["log"].take();
        }
    }
    report
}

#[test]
fn merged_shards_give_the_same_report_as_one_machine() {
    let dir = TestDir::new();
    let whole = dir.report("run steady broken --count 7 --seed 5", TESTS_FAILED);
    for shard in ["1/3", "2/3", "3/3"] {
        let words = format!("run steady broken --count 7 --seed 5 --shard {shard}");
        // A shard that completes its runs exits with 0, even if tests fail. The merge decides the
        // verdict.
        dir.grader(&words).assert().code(PASSED);
    }
    let parts = "part-2-of-3.jsonl part-1-of-3.jsonl part-3-of-3.jsonl";
    let merged = dir.report(&format!("merge {parts}"), TESTS_FAILED);
    assert_eq!(without_times(merged), without_times(whole));
    // The merge can also write one Gradescope score for the runs of all shards.
    let words = format!("merge {parts} --gradescope results.json");
    dir.grader(&words).assert().code(TESTS_FAILED);
    assert!(dir.path("results.json").is_file());
}

#[test]
fn merge_error_lists_the_missing_shards() {
    let dir = TestDir::new();
    dir.grader("run steady --count 4 --seed 5 --shard 2/3 --part b.jsonl").assert().code(PASSED);
    dir.grader("merge b.jsonl").assert().code(SETUP).stderr_eq(
        "error: some shards are missing or did not finish. Repeat the `grader run` command once \
         for each of these shards: --shard 1/3, --shard 3/3. To merge the incomplete results \
         instead, pass `--accept-missing`\n",
    );
    let report = dir.report("merge b.jsonl --accept-missing", 122);
    assert_eq!(report["interrupted"], true);
}

#[test]
fn merge_rejects_a_damaged_or_empty_shard_file() {
    let dir = TestDir::new();
    for shard in ["1/2", "2/2"] {
        dir.grader(&format!("run steady --count 4 --seed 5 --shard {shard}")).assert().success();
    }
    let part = read(&dir.path("part-1-of-2.jsonl"));
    let mut lines: Vec<&str> = part.lines().collect();
    lines.remove(2);
    dir.write("lacks.jsonl", &(lines.join("\n") + "\n"));
    let result = dir.grader("merge lacks.jsonl part-2-of-2.jsonl").assert().code(SETUP);
    let stderr = String::from_utf8_lossy(&result.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "lacks.jsonl` is damaged: the file contains only 1 of the 2 planned runs of test \
             `steady/"
        ),
        "{stderr}"
    );

    dir.write("empty.jsonl", "");
    dir.grader("merge empty.jsonl part-2-of-2.jsonl").assert().code(SETUP).stderr_eq(str![[r#"
warning: the shard file `empty.jsonl` is empty. That shard stopped before it recorded any test run
error: some shards are missing or did not finish. Repeat the `grader run` command once for each of these shards: --shard 1/2. To merge the incomplete results instead, pass `--accept-missing`

"#]]);

    // A shard with a different seed must not destroy the part file of another session, which may
    // contain hours of work.
    dir.grader("run steady --count 4 --seed 6 --shard 1/2").assert().success();
    assert_ne!(read(&dir.path("part-1-of-2.jsonl")), part);
    let again = dir.grader("run steady --count 4 --seed 5 --shard 1/2").assert().success();
    let stderr = String::from_utf8_lossy(&again.get_output().stderr).into_owned();
    assert!(
        stderr.contains("part-1-of-2.jsonl` already contains all results")
            || stderr.contains("already"),
        "{stderr}"
    );
    assert_eq!(read(&dir.path("part-1-of-2.jsonl")), part);
}

#[test]
fn run_with_the_no_run_flag_starts_no_tests() {
    let dir = TestDir::new();
    dir.grader("run steady --no-run").assert().code(PASSED).stdout_eq("");
    assert!(dir.no_run_was_started());
}

#[test]
fn run_rejects_invalid_shard_options() {
    let dir = TestDir::new();
    let usage_error = |words: &str| {
        let stderr = dir.grader(words).assert().code(USAGE).get_output().stderr.clone();
        String::from_utf8(stderr).expect("a text")
    };
    assert!(usage_error("run steady --shard 1/2").contains("--shard needs --seed"));
    assert!(usage_error("run steady --seed 1 --shard 3/2").contains("such as `2/8`"));
    let words = "run steady --seed 1 --shard 1/2 --gradescope results.json";
    assert!(usage_error(words).contains("grader merge"));
    assert!(!dir.path("results.json").exists(), "a mistake on the command line is no result");
    assert!(files(&dir.path("")).iter().all(|file| !file.starts_with("part-")));
}

/// Reads the exploration report in `file`, without the timestamp and the wall-clock times.
fn read_findings(dir: &TestDir, file: &str) -> Value {
    let mut findings = read_json(&dir.path(file));
    for key in ["started", "wall_s"] {
        findings[key].take();
    }
    for violation in findings["violations"].as_array_mut().expect("violations") {
        violation["shrink_s"].take();
    }
    findings
}

#[test]
fn merged_explore_shards_find_the_same_violations_as_one_machine() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_EXPLORE", "rare");
    let explore = |words: &str| {
        let words = format!("explore --runs 40 --keep-going --shrink-runs 20 -j 1 {words}");
        dir.grader(&words).assert()
    };
    explore("--seed 7 --json whole.json").code(TESTS_FAILED);
    // A shard that completes its runs exits with 0. The merge decides the verdict and shrinks the
    // failing scenarios.
    explore("--seed 7 --shard 3/3").code(PASSED);
    explore("--seed 7 --shard 1/3").code(PASSED);
    let part = read_json(&dir.path("found-1-of-3.json"));
    assert_eq!((&part["runs"], &part["violations"][0]["shrunk"]), (&14.into(), &Value::Null));

    // The second shard is missing, so the merge executes the runs of that shard itself.
    let merged = explore("--merge found-3-of-3.json found-1-of-3.json --json merged.json");
    let stdout = merged.code(TESTS_FAILED).get_output().stdout.clone();
    let stdout = String::from_utf8(stdout).expect("a text");
    assert!(
        stdout.starts_with("fake: exploring for 13 runs") && stdout.contains("shard 2/3"),
        "{stdout}"
    );
    let whole = read_findings(&dir, "whole.json");
    assert!(whole["violations"][0]["runs"].as_u64() < Some(30), "{whole}");
    assert_eq!(read_findings(&dir, "merged.json"), whole);
}

#[test]
fn explore_refuses_to_merge_mismatched_or_duplicate_shards() {
    let dir = TestDir::new();
    dir.grader("explore --runs 4 --seed 7 --shard 1/2").assert().code(PASSED);
    dir.grader("explore --runs 4 --seed 7 --json whole.json").assert().code(122);
    let ends = |code: i32, words: &str, why: snapbox::data::Inline| {
        let words = format!("explore {words}");
        dir.grader(&words).assert().code(code).stdout_eq("").stderr_eq(why);
    };
    let refused = |words: &str, why| ends(USAGE, words, why);
    refused(
        "--runs 5 --merge found-1-of-2.json",
        str![[r#"
error: `found-1-of-2.json` cannot be merged, because it was created with different inputs: --runs was "4", but is now "5". Use the same seed, options, code and grader version for every shard. For an audit or an exploration, also pass the same options when you merge

"#]],
    );
    ends(
        96,
        "--runs 4 --merge whole.json",
        str![[r#"
error: the file `whole.json` is not the report of a shard. Pass only reports that were written by `grader explore --shard`

"#]],
    );
    refused(
        "--runs 4 --merge found-1-of-2.json found-1-of-2.json",
        str![[r#"
error: `found-1-of-2.json` contains shard 1/2, but `found-1-of-2.json` also contains shard 1/2. Pass only one of these two files

"#]],
    );
    refused(
        "--runs 4 --shard 1/2",
        str![[r#"
error: --shard needs --seed, because all shards must use the same seed. Add the same seed to each shard's command, such as `--seed 7`

"#]],
    );
}

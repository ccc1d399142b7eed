//! A session on several machines: shards and their merge.

use serde_json::Value;
use snapbox::str;
use testkit::exit::{PASSED, SETUP, TESTS_FAILED, USAGE};

use crate::{TestDir, files, read, read_json};

/// A report without the times that a machine took.
pub(crate) fn without_times(mut report: Value) -> Value {
    for key in ["started", "logs"] {
        report[key].take();
    }
    report["totals"]["wall_s"].take();
    let tests = report["suites"].as_array_mut().expect("suites").iter_mut();
    for test in tests.flat_map(|suite| suite["tests"].as_array_mut().expect("tests")) {
        test["wall_s"].take();
        for run in test["sampled_runs"].as_array_mut().expect("runs") {
            run["wall_s"].take();
        }
        for failure in test["failures"].as_array_mut().expect("failures") {
            failure["log"].take();
        }
    }
    report
}

#[test]
fn shards_give_together_what_one_machine_gives() {
    let dir = TestDir::new();
    let whole = dir.report("run steady broken --count 7 --seed 5", TESTS_FAILED);
    for shard in ["1/3", "2/3", "3/3"] {
        let words = format!("run steady broken --count 7 --seed 5 --shard {shard}");
        // It has made its runs; what they say is for whoever merges them.
        dir.grader(&words).assert().code(PASSED);
    }
    let parts = "part-2-of-3.jsonl part-1-of-3.jsonl part-3-of-3.jsonl";
    let merged = dir.report(&format!("merge {parts}"), TESTS_FAILED);
    assert_eq!(without_times(merged), without_times(whole));
    // A platform gets points for all of it.
    let words = format!("merge {parts} --gradescope results.json");
    dir.grader(&words).assert().code(TESTS_FAILED);
    assert!(dir.path("results.json").is_file());
}

#[test]
fn a_missing_shard_is_asked_for_by_its_number() {
    let dir = TestDir::new();
    dir.grader("run steady --count 4 --seed 5 --shard 2/3 --part b.jsonl").assert().code(PASSED);
    dir.grader("merge b.jsonl").assert().code(SETUP).stderr_eq(
        "error: some runs are missing; make them with --shard 1/3, --shard 3/3, or accept that \
         with --accept-missing\n",
    );
    let report = dir.report("merge b.jsonl --accept-missing", 122);
    assert_eq!(report["interrupted"], true);
}

#[test]
fn a_part_that_lacks_a_run_is_damaged_and_an_empty_one_was_never_begun() {
    let dir = TestDir::new();
    for shard in ["1/2", "2/2"] {
        dir.grader(&format!("run steady --count 4 --seed 5 --shard {shard}")).assert().success();
    }
    let part = read(&dir.path("part-1-of-2.jsonl"));
    let mut lines: Vec<&str> = part.lines().collect();
    lines.remove(2);
    dir.write("lacks.jsonl", &(lines.join("\n") + "\n"));
    let said = dir.grader("merge lacks.jsonl part-2-of-2.jsonl").assert().code(SETUP);
    let said = String::from_utf8_lossy(&said.get_output().stderr).into_owned();
    assert!(said.contains("lacks.jsonl is damaged: it has 1 of the 2 runs of `steady/"), "{said}");

    dir.write("empty.jsonl", "");
    dir.grader("merge empty.jsonl part-2-of-2.jsonl").assert().code(SETUP).stderr_eq(str![[r#"
warning: empty.jsonl is empty: its shard had no time for a run
error: some runs are missing; make them with --shard 1/2, or accept that with --accept-missing

"#]]);

    // Hours of another session are not lost because somebody starts a new one.
    let other = dir.grader("run steady --count 4 --seed 6 --shard 1/2").assert().code(USAGE);
    let said = String::from_utf8_lossy(&other.get_output().stderr).into_owned();
    assert!(said.contains("part-1-of-2.jsonl has other runs than these"), "{said}");
    let again = dir.grader("run steady --count 4 --seed 5 --shard 1/2").assert().success();
    let said = String::from_utf8_lossy(&again.get_output().stderr).into_owned();
    assert!(
        said.contains("are in part-1-of-2.jsonl already") || said.contains("already"),
        "{said}"
    );
    assert_eq!(read(&dir.path("part-1-of-2.jsonl")), part);
}

#[test]
fn all_can_be_built_before_the_first_shard() {
    let dir = TestDir::new();
    dir.grader("run steady --no-run").assert().code(PASSED).stdout_eq("");
    assert!(dir.no_run_was_started());
}

#[test]
fn what_cannot_be_a_shard_is_refused() {
    let dir = TestDir::new();
    let told = |words: &str| {
        let said = dir.grader(words).assert().code(USAGE).get_output().stderr.clone();
        String::from_utf8(said).expect("a text")
    };
    assert!(told("run steady --shard 1/2").contains("--shard needs --seed"));
    assert!(told("run steady --seed 1 --shard 3/2").contains("such as 2/8"));
    let words = "run steady --seed 1 --shard 1/2 --gradescope results.json";
    assert!(told(words).contains("grader merge"));
    assert!(!dir.path("results.json").exists(), "a mistake on the command line is no result");
    assert!(files(&dir.path("")).iter().all(|file| !file.starts_with("part-")));
}

/// The findings in `file`, without the times that a machine took.
fn found(dir: &TestDir, file: &str) -> Value {
    let mut found = read_json(&dir.path(file));
    for key in ["started", "wall_s"] {
        found[key].take();
    }
    for violation in found["violations"].as_array_mut().expect("violations") {
        violation["shrink_s"].take();
    }
    found
}

#[test]
fn explored_shards_find_together_what_one_machine_finds() {
    let dir = TestDir::new();
    dir.fake("FAKE_EXPLORE", "rare");
    let explore = |words: &str| {
        let words = format!("explore --runs 40 --keep-going --shrink-runs 20 -j 1 {words}");
        dir.grader(&words).assert()
    };
    explore("--seed 7 --json whole.json").code(TESTS_FAILED);
    // It has made its runs, and leaves it to others to judge them, and to shrink what failed.
    explore("--seed 7 --shard 3/3").code(PASSED);
    explore("--seed 7 --shard 1/3").code(PASSED);
    let part = read_json(&dir.path("found-1-of-3.json"));
    assert_eq!((&part["runs"], &part["violations"][0]["shrunk"]), (&14.into(), &Value::Null));

    // The second shard is missing, so it is made now.
    let merged = explore("--merge found-3-of-3.json found-1-of-3.json --json merged.json");
    let said = merged.code(TESTS_FAILED).get_output().stdout.clone();
    let said = String::from_utf8(said).expect("a text");
    assert!(
        said.starts_with("fake: exploring for 13 runs") && said.contains("shard 2/3"),
        "{said}"
    );
    let whole = found(&dir, "whole.json");
    assert!(whole["violations"][0]["runs"].as_u64() < Some(30), "{whole}");
    assert_eq!(found(&dir, "merged.json"), whole);
}

#[test]
fn findings_that_do_not_belong_together_are_refused() {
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
error: found-1-of-2.json was made in another way: --runs was "4" and is "5"

"#]],
    );
    ends(
        96,
        "--runs 4 --merge whole.json",
        str![[r#"
error: whole.json has no shard: `grader explore --shard` writes them

"#]],
    );
    refused(
        "--runs 4 --merge found-1-of-2.json found-1-of-2.json",
        str![[r#"
error: found-1-of-2.json has shard 1/2, which found-1-of-2.json has already

"#]],
    );
    refused(
        "--runs 4 --shard 1/2",
        str![[r#"
error: --shard needs --seed: all shards must start from the same seed

"#]],
    );
}

//! Tests of what a student repeats all day: edit the code, and run the tests again.

use std::path::Path;

use needs::needs;
use serde_json::Value;
use snapbox::cmd::Command;
use testkit::exit::{FLAKY, PASSED, TESTS_FAILED, USAGE};

use crate::debugger::with_real_toolkit;
use crate::student::{
    ELECTION_TEST, RUST_RAFT_FOLDER, StudentLab, assert_contains_all, build_test_program,
    text_between,
};
use crate::{TestDir, grader_path, read, read_json};

/// The exit code of `cargo test` after a failure.
const CARGO_FAILED: i32 = 101;

/// The exit code of a replay whose failure did not occur again.
const NOT_REPRODUCED: i32 = 121;

const ANNOUNCEMENT: &str = "part1/election-no-failure failed before, and must pass";

/// Puts `code` at the start of the ticker thread of each server.
fn insert_code(lab: &StudentLab, code: &str) {
    let head = "fn run_ticker(self: &Arc<Self>) {";
    lab.edit("src/server.rs", &[[head, &format!("{head} {code}")]]);
}

/// Inserts a bug that fails one run in ten. Each `version` fails with other seeds.
fn insert_rare_bug(lab: &StudentLab, version: u32) {
    let draw = "rand::RngExt::random_range(&mut labrt::rand::rng(), 0..30)";
    insert_code(lab, &format!("assert!({draw} != {version}, \"rare\");"));
}

/// Returns the number of runs of a `grader run` with `options`, after asserting its exit `code`.
fn count_runs(lab: &StudentLab, prefix: &str, options: &str, code: i32) -> u64 {
    let grader = grader_path().to_string_lossy();
    let grader = shlex::try_quote(&grader).expect("a path");
    let line = format!("{prefix} {grader} run {ELECTION_TEST} --json ../report.json {options}");
    lab.run(Path::new("env"), "lab", &line, code);
    read_json(&lab.dir.path("report.json"))["totals"]["runs"].as_u64().expect("a number")
}

#[test]
#[ignore = "slow"]
fn rare_failure_is_remembered_by_both_commands_until_it_is_fixed() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    let cargo_test = |code| lab.run(&build_test_program(&lab), "lab", ELECTION_TEST, code);
    insert_rare_bug(&lab, 0);
    let first = lab.grader(&format!("run {ELECTION_TEST} --count 200 --seed 1"), FLAKY);
    let seed = text_between(&first, " --seed ", " ");
    assert_contains_all(&cargo_test(CARGO_FAILED), &[ANNOUNCEMENT, "run 1 of", seed]);

    // After an edit, the failed seed passes, and an extra run must find the bug.
    insert_rare_bug(&lab, 1);
    let output = cargo_test(CARGO_FAILED);
    assert!(!output.contains("run 1 of"), "{output}");
    let new_seed = text_between(&output, "LAB_SEED=", " ");
    assert_contains_all(&lab.grader("replay", PASSED), &[new_seed, "is identical"]);
    let from_seed = lab.grader(&format!("replay --seed {new_seed}"), TESTS_FAILED);
    assert_contains_all(&from_seed, &["is identical"]);
    insert_rare_bug(&lab, 2);
    assert_contains_all(&lab.grader(&format!("run {ELECTION_TEST}"), FLAKY), &[ANNOUNCEMENT]);

    insert_rare_bug(&lab, 3);
    assert_contains_all(&lab.grader("run --rerun-failed", FLAKY), &[ANNOUNCEMENT]);

    insert_code(&lab, "");
    let replayed = lab.grader("replay", NOT_REPRODUCED);
    let advised_runs: u64 =
        replayed.rsplit(' ').next().and_then(|runs| runs.parse().ok()).expect("a count");
    assert!(advised_runs >= 77, "{replayed}");
    let counted = lab.grader(&format!("run {ELECTION_TEST} --count 1"), PASSED);
    assert_contains_all(&counted, &["must still pass", "again without `--count`"]);
    for (prefix, options) in [
        ("", "--count 1"),
        ("", "--seed 5"),
        ("", "--no-history"),
        ("", "--gradescope ../grade.json"),
        ("", "--shard 1/1 --seed 5 --part ../part.jsonl"),
        ("CI=true", ""),
    ] {
        assert_eq!(count_runs(&lab, prefix, options, PASSED), 1, "{prefix} {options}");
    }
    assert!(count_runs(&lab, "", "", PASSED) > 50);
    assert_eq!(count_runs(&lab, "", "", PASSED), 1);
    assert!(!cargo_test(PASSED).contains(ANNOUNCEMENT));
}

#[test]
#[ignore = "slow"]
fn cargo_test_uses_the_memory_only_without_a_seed_or_count_and_outside_ci() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    let cargo_test = |variables: &str, code| {
        let script = format!("exec \"$(\"$0\" test-program .)\" {ELECTION_TEST}");
        let grader = grader_path().to_string_lossy();
        let shell = shlex::try_join(["sh", "-c", &script, &grader]).expect("words");
        lab.run(Path::new("env"), "lab", &format!("{variables} {shell}"), code)
    };
    insert_code(&lab, "todo!();");
    cargo_test("", CARGO_FAILED);
    insert_code(&lab, "panic!(\"always\");");
    assert!(!cargo_test("", CARGO_FAILED).contains(ANNOUNCEMENT), "a `todo!()` is no bug");
    for variables in ["LAB_COUNT=2", "LAB_SEED=5", "CI=true", "GRADER_NO_HISTORY=1"] {
        assert!(!cargo_test(variables, CARGO_FAILED).contains(ANNOUNCEMENT), "{variables}");
    }
    assert_contains_all(&cargo_test("NEXTEST=1", CARGO_FAILED), &[ANNOUNCEMENT]);
    assert_contains_all(&lab.grader("run --rerun-failed", TESTS_FAILED), &["1 test: 1 fail"]);
    lab.grader("history --clear", PASSED);
    assert!(!cargo_test("", CARGO_FAILED).contains(ANNOUNCEMENT));
}

#[test]
#[ignore = "slow"]
fn output_of_a_passing_run_is_shown_on_request_without_a_seed() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    let manifest = read(&lab.dir.path("lab/Cargo.toml"));
    lab.dir.write(
        "lab/Cargo.toml",
        &manifest.replace("[dependencies]", "[dependencies]\ntracing = '0.1'"),
    );
    insert_code(&lab, "println!(\"printed\"); tracing::debug!(\"logged\");");
    let with_log = |program: &Path, args: &str| {
        let program = program.to_string_lossy();
        let program = shlex::try_quote(&program).expect("a path");
        lab.run(Path::new("env"), "lab", &format!("RUST_LOG=debug {program} {args}"), PASSED)
    };
    let plain = lab.grader("run election-no", PASSED);
    assert!(plain.contains("add `-v`") && !plain.contains("printed"), "{plain}");
    for command in ["run election-no -v --count 3", "replay election-no"] {
        let output = lab.grader(command, PASSED);
        assert!(output.matches("printed").count() == 3 && !output.contains("logged"), "{output}");
    }
    assert_contains_all(&with_log(grader_path(), "run election-no"), &["logged"]);
    assert_contains_all(&with_log(grader_path(), "replay election-no"), &["logged"]);
    let tests = &build_test_program(&lab);
    assert_contains_all(&with_log(tests, "election-no"), &["add `-- --nocapture`"]);
    assert_contains_all(&with_log(tests, "election-no --nocapture"), &["logged"]);
}

#[test]
#[ignore = "slow"]
fn test_commands_of_the_course_handouts_work_with_grader_run() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    for (options, expected) in [
        ("-run Part1 -vlevel 4 -test.v", "2 tests: 2 pass"),
        ("-run Part1 -test.v -vlevel 1 -count 10 -failfast", "20 runs"),
        ("-run Part1 -test.v -v 13", "TRACE labrpc"),
        ("-run Part3 -test.v", "3 tests: 3 pass"),
        ("-race -run TestInitialElection4A", "1 test: 1 pass"),
        ("-run 4A -v -race", "3 tests: 3 pass"),
    ] {
        assert_contains_all(&lab.grader(&format!("run {options}"), PASSED), &[expected]);
    }
}

#[needs(strace)]
#[test]
#[ignore = "slow"]
fn second_test_command_in_an_unchanged_starter_compiles_nothing() {
    let dir = TestDir::new();
    let in_starter = |program: &str| {
        let mut command = with_real_toolkit(&dir, Path::new(program));
        command.current_dir(dir.path("mine")).env("GRADER", grader_path());
        Command::from_std(command)
    };
    let new = Command::from_std(with_real_toolkit(&dir, grader_path()));
    new.args(["new", "raft", "mine", "--no-dev-container"]).assert().success();
    let cargo_test = "cargo test --target-dir target --test suites";
    for (line, code) in [
        (format!("{cargo_test} part1"), CARGO_FAILED),
        // nextest starts the test executable in this way for each test.
        (format!("NEXTEST=1 {cargo_test} -- --exact {ELECTION_TEST} --nocapture"), CARGO_FAILED),
        ("\"$GRADER\" run part1".to_owned(), TESTS_FAILED),
    ] {
        in_starter("sh").args(["-c", &line]).assert().code(code);
        let trace = "--follow-forks --seccomp-bpf --trace=execve --output=../calls sh -c";
        let output = in_starter("strace").args(trace.split(' ')).arg(&line).assert().code(code);
        assert_contains_all(&String::from_utf8_lossy(&output.get_output().stdout), &["`todo!()`"]);
        let calls = read(&dir.path("calls"));
        let mut compilations = calls.lines().filter(|call| call.contains("\"--crate-name\""));
        // Cargo uses the name `___` when it only asks the compiler about the target.
        assert_eq!(compilations.find(|call| !call.contains("\"___\"")), None, "{line}");
    }
}

#[test]
fn timed_session_repeats_all_tests_and_has_a_complete_result() {
    let dir = TestDir::new();
    // The time is over before the first run has finished.
    let report = dir.report("run steady --for 0.000001", PASSED);
    assert_eq!(report["totals"]["runs"], 2);
    assert_eq!(report["interrupted"], false);

    let report = dir.report("run steady --for 0.3", PASSED);
    let tests = report["suites"][0]["tests"].as_array().expect("tests");
    assert!(tests.iter().all(|test| test["planned"] == test["runs"]), "{tests:?}");
    for options in ["--count 2", "--shard 1/2 --seed 1", "--gradescope results.json"] {
        dir.grader(&format!("run steady --for 1s {options}")).assert().code(USAGE);
    }
}

#[test]
fn timed_session_with_failfast_runs_until_the_first_failure() {
    let dir = TestDir::new();
    let runs_before_failure = (1..20).map(|seed| {
        let command = format!("run flaky --for 1h --failfast --jobs 1 --seed {seed}");
        dir.grader(&command).args(["--json", "report.json"]).assert().failure();
        let totals = read_json(&dir.path("report.json"))["totals"].take();
        assert_eq!(totals["failed_runs"], 1);
        totals["runs"].as_u64().expect("a number")
    });
    assert!(runs_before_failure.into_iter().any(|runs| runs > 2));
}

#[test]
fn replay_prefers_a_complete_name_to_the_start_of_a_failed_test() {
    let dir = TestDir::new();
    let catalogue = read(&dir.path("catalogue.json")).replace("broken/exits", "broken/fail");
    dir.write("catalogue.json", &catalogue);
    dir.grader("run broken").assert().code(TESTS_FAILED);
    dir.grader("replay broken/fail").assert().success().stdout_eq("broken/fail, seed [..]\n...");
    let from_session = "broken/fails, seed [..], from session [..]\n...";
    dir.grader("replay TestFail").assert().success().stdout_eq(from_session);
}

#[test]
#[ignore = "slow"]
fn replay_of_a_named_test_ignores_the_failures_of_other_packages() {
    let lab = StudentLab::new(RUST_RAFT_FOLDER);
    Command::new("cp")
        .arg("-r")
        .args(["lab", "other"].map(|name| lab.dir.path(name)))
        .assert()
        .success();
    insert_code(&lab, "panic!(\"always\");");
    let output = lab.grader(&format!("run {ELECTION_TEST} --seed 77"), TESTS_FAILED);
    let other = lab.run(grader_path(), "other", "replay election-no", PASSED);
    assert!(!other.contains("always"), "{other}");

    let seed = text_between(&output, " --seed ", " ");
    assert_contains_all(&lab.grader(&format!("replay {seed}"), TESTS_FAILED), &["is identical"]);
    let other_test = lab.grader(&format!("replay election-with --seed {seed}"), TESTS_FAILED);
    assert_contains_all(&other_test, &["is the seed of a failed run of `part1/election-no-"]);
    let from_base_seed = lab.grader("replay election-no --seed 77", TESTS_FAILED);
    assert_contains_all(&from_base_seed, &["77 is the base seed of a failed session"]);
}

#[test]
fn run_warns_about_a_variable_of_cargo_test() {
    let dir = TestDir::new();
    let result = dir.grader("run steady --quiet").env("LAB_COUNT", "5").assert().success();
    result.stderr_eq("warning: `LAB_COUNT` is ignored, [..] Use `--count`\n");
}

#[test]
fn run_warns_about_a_misspelled_variable_but_not_about_an_unrelated_one() {
    let dir = TestDir::new();
    let command = dir.grader("run steady --quiet").env("GRADER_RPC_LIMT", "5");
    command.env("GRADER_ARCHIVE_URL", "").env("GRADER_COUNT", "1").assert().success().stderr_eq(
        "warning: the variable `GRADER_RPC_LIMT` is ignored, [..] `GRADER_RPC_LIMIT`?)\n",
    );
}

#[test]
fn seed_of_a_failed_run_is_not_accepted_as_a_base_seed() {
    let dir = TestDir::new();
    let report = dir.report("run flaky --count 8 --seed 1", FLAKY);
    let runs = report["suites"][0]["tests"][0]["sampled_runs"].as_array().expect("runs");
    let failed: Vec<&Value> = runs.iter().filter(|run| run["passed"] == false).collect();
    assert!(failed.len() > 1, "the second seed has no replay command in the report");
    for seed in failed.iter().map(|run| run["seed"].as_str().expect("a seed")) {
        let refused = dir.grader(&format!("run flaky --seed {seed}")).assert().code(USAGE);
        let error = String::from_utf8_lossy(&refused.get_output().stderr);
        assert_contains_all(
            &error,
            &["grader replay", "--test broken/flaky", &format!("--seed {seed}")],
        );
    }
    let unknown = dir.grader("run steady --quiet --seed 12345678901234567").assert().success();
    unknown.stderr_eq("warning: [..]`grader replay TEST --seed 12345678901234567`\n");
}

//! Tests of the verdicts, the output and the files that `grader run` produces.

use std::path::Path;

use serde_json::Value;
use snapbox::str;

use crate::toolkit::{dir_with_suites, lib_source, toolkit_env, write_submission};
use crate::{TestDir, files, fixture_path, read, read_json};

/// Returns the ID and the verdict of each test in `report`.
fn verdicts(report: &Value) -> Vec<(String, String)> {
    all_tests(report)
        .map(|test| (expect_string(&test["id"]), expect_string(&test["verdict"])))
        .collect()
}

fn all_tests(report: &Value) -> impl Iterator<Item = &Value> {
    let suites = report["suites"].as_array().expect("suites");
    suites.iter().flat_map(|suite| suite["tests"].as_array().expect("tests"))
}

fn expect_string(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

#[test]
fn run_exits_with_0_when_all_tests_pass() {
    let dir = TestDir::new();
    let report = dir.report("run --suite steady --count 3 --seed 0x10", 0);
    assert_eq!(report["seed"], "16");
    assert_eq!(report["totals"]["runs"], 6);
    assert_eq!(report["interrupted"], false);
    assert_eq!(report["logs"], Value::Null);
    let pass = |id: &str| (id.to_owned(), "pass".to_owned());
    assert_eq!(verdicts(&report), [pass("steady/first"), pass("steady/second")]);
}

#[test]
fn run_distinguishes_flaky_tests_from_always_failing_tests() {
    let dir = TestDir::new();
    let report = dir.report("run --suite broken --count 8 --seed 1", 100);
    let expected = [("broken/fails", "fail"), ("broken/flaky", "flaky"), ("broken/exits", "fail")];
    assert_eq!(verdicts(&report), expected.map(|(id, is)| (id.to_owned(), is.to_owned())));

    let report = dir.report("run --test TestFlaky --count 8 --seed 1", 120);
    assert_eq!(report["totals"]["flaky"], 1);
}

#[test]
fn run_stops_repeating_a_test_that_always_hangs() {
    let dir = TestDir::new();
    dir.set_harness_var("FAKE_HANGS", "yes");
    let report = dir.report("run --suite steady,stuck --count 20 --seed 1 --jobs 1", 100);
    let made: Vec<_> = all_tests(&report).map(|test| (&test["runs"], &test["planned"])).collect();
    let (few, all) = (Value::from(3), Value::from(20));
    assert_eq!(made, [(&all, &all), (&all, &all), (&few, &all)]);
    assert_eq!(report["interrupted"], false);
    assert_eq!(all_tests(&report).filter(|test| test["given_up"] == true).count(), 1);
    assert_eq!(report["notes"], Value::Array(Vec::new()));
}

#[test]
#[ignore = "slow"]
fn run_lists_unfinished_tests_when_the_session_times_out() {
    let dir = TestDir::new();
    let words = "run --suite steady,stuck --seed 1 --jobs 1 --session-time 15s --json report.json";
    let shown = dir.grader(words).assert().code(122);
    let shown = String::from_utf8_lossy(&shown.get_output().stdout).into_owned();
    assert!(shown.contains("3 tests: 2 pass, 1 not run; seed 1"), "{shown}");
    let report = read_json(&dir.path("report.json"));
    assert_eq!(report["interrupted"], true);
    assert_eq!((&report["totals"]["not_run"], &report["totals"]["pass"]), (&1.into(), &2.into()));
    let notes = vec![
        "the session reached its time limit of 15s after 2 of 3 runs. To allow more time, raise \
         `--session-time`",
        "these tests were not run: stuck/hangs",
    ];
    assert_eq!(report["notes"], Value::from(notes));
}

#[test]
fn test_process_that_exits_early_with_0_counts_as_failed() {
    let report = TestDir::new().report("run --test broken/exits", 100);
    let failure = &all_tests(&report).next().expect("a test")["failures"][0];
    assert_eq!(failure["kind"], "exit");
}

#[test]
fn unimplemented_suite_fails_if_it_is_selected() {
    let dir = TestDir::new();
    let report = dir.report("run --test steady|absent", 100);
    assert_eq!(report["totals"]["absent"], 1);
    assert_eq!(report["totals"]["not_implemented"], 0);
    dir.report("run --suite absent", 100);
    dir.grader("run --test TestNever").assert().code(4).stderr_eq(str![[r#"
error: the submission `fake` does not implement any of the labs that are tested. Check the function `submission()` (in Rust), or `implements` in node.toml (in other languages)

"#]]);
}

#[test]
fn same_seed_gives_the_same_failures_regardless_of_parallelism() {
    let dir = TestDir::new();
    let seeds = |words: &str| {
        let report = dir.report(words, 120);
        let test = all_tests(&report).find(|test| test["id"] == "broken/flaky").expect("the test");
        test["failures"][0]["seeds"].clone()
    };
    let alone = seeds("run --test flaky --count 9 --seed 5 --jobs 1");
    let among_others = seeds("run --test flaky|steady --count 9 --seed 5 --jobs 4");
    assert_eq!(alone, among_others);
}

#[test]
fn fail_fast_stops_all_workers_at_the_first_failure() {
    let dir = TestDir::new();
    // The run of the second worker hangs, so the session would hang too if `--failfast` did not
    // stop that run.
    let words = "run --suite stuck,broken --test hangs|fails --count 1000 --jobs 2 --failfast";
    let report = dir.report(words, 100);
    assert_eq!(report["interrupted"], true);
    assert_eq!(report["totals"]["failed_runs"], 1);
}

#[test]
fn fail_fast_shows_no_points_if_it_has_left_runs_out() {
    let dir = TestDir::new();
    dir.write("grader.toml", "[points]\nflaky = 'proportional'\n");
    let stopped = dir.report("run --suite steady,broken --count 9 --failfast", 100);
    assert_eq!(stopped["score"], Value::Null);
    assert!(stopped["notes"].to_string().contains("no points are shown"), "{stopped}");
    dir.plain_grader("report report.json --gradescope out.json").assert().code(2);
    let complete = dir.report("run --suite steady --count 2 --failfast", 0);
    assert_eq!(complete["score"]["points"], 2.0);
}

#[test]
fn json_report_on_stdout_moves_other_output_to_stderr() {
    let dir = TestDir::new();
    let done = dir.grader("run --suite steady --seed 1 --json -").assert().success();
    let report: Value = serde_json::from_slice(&done.get_output().stdout).expect("only JSON");
    assert_eq!(report["totals"]["pass"], 2);
    let people = String::from_utf8_lossy(&done.get_output().stderr);
    assert!(people.contains("seed 1"), "{people}");
}

#[test]
fn run_prints_the_seed_in_the_first_line() {
    let done = TestDir::new().grader("run --suite steady --seed 255 --jobs 3").assert().success();
    let text = String::from_utf8_lossy(&done.get_output().stdout);
    let heading = "fake: 2 tests, 1 run each, 3 at a time, simulated clock, seed 255";
    assert_eq!(text.lines().next(), Some(heading));
}

#[test]
fn report_contains_the_path_of_a_failed_runs_log_file() {
    let dir = TestDir::new();
    let report = dir.report("run --test fails --count 3 --seed 1 --jobs 1 --logs logs", 100);
    assert_eq!(report["logs"].as_str(), dir.path("logs").to_str());
    let failure = &all_tests(&report).next().expect("a test")["failures"][0];
    let log = std::fs::read_to_string(expect_string(&failure["log"])).expect("a log");
    assert_eq!(log, "log of a failing run\n");
    // All three runs fail in the same way, so only the log of the reported run is kept.
    assert_eq!(files(&dir.path("logs")).len(), 1);
}

#[test]
fn settings_precedence_is_flag_then_environment_then_file() {
    let dir = TestDir::new();
    let planned = |count_in_environment: Option<&str>, flags: &str| {
        let mut command = dir.grader("run --suite steady --json report.json");
        if let Some(count) = count_in_environment {
            command = command.env("GRADER_COUNT", count);
        }
        command.args(flags.split_whitespace()).assert().success();
        let report = crate::read_json(&dir.path("report.json"));
        all_tests(&report).next().expect("a test")["planned"].clone()
    };
    assert_eq!(planned(None, ""), 1);
    dir.write("grader.toml", "count = 2\n");
    assert_eq!(planned(None, ""), 2);
    assert_eq!(planned(Some("3"), ""), 3);
    assert_eq!(planned(Some("3"), "--count 4"), 4);
}

#[test]
fn report_lists_the_effective_limits_of_each_test() {
    let dir = TestDir::new();
    dir.write(
        "grader.toml",
        "[limits]\ntime-limit = 60\n[suites.steady]\nbudget = 1\n[tests.'steady/first']\nrpc-limit \
         = 100\n",
    );
    let report = dir.report("run --suite steady --byte-limit 5000", 0);
    let limits: Vec<&Value> = all_tests(&report).map(|test| &test["limits"]).collect();
    assert_eq!(*limits[0], serde_json::json!({"time_s": 60.0, "rpcs": 100, "bytes": 5000}));
    assert_eq!(*limits[1], serde_json::json!({"time_s": 60.0, "bytes": 5000}));
    assert_eq!(report["suites"][0]["slow"], true);
}

#[test]
fn run_fails_when_a_test_exceeds_the_rpc_limit() {
    // The fake harness reports a pass with 20 RPCs, whatever the RPC limit is.
    TestDir::new().grader("run --suite steady --rpc-limit 10").assert().code(100);
}

#[test]
fn run_fails_when_a_suite_exceeds_the_total_time_limit() {
    let dir = TestDir::new();
    // Each run of the fake harness reports 1.5 s, so an iteration of the two tests takes 3 s.
    let over = |report: &Value| {
        let iterations = &report["iterations"][0];
        (
            expect_string(&iterations["name"]),
            iterations["limit_s"].as_f64(),
            iterations["over"].as_u64(),
        )
    };
    let expected = |limit, over| ("Fixtures 101 Raft".to_owned(), Some(limit), Some(over));
    let words = "run --suite steady --count 2";
    assert_eq!(over(&dir.report(words, 0)), expected(600.0, 0));

    let report = dir.report(&format!("{words} --suite-time-limit 2.9"), 100);
    assert_eq!(over(&report), expected(2.9, 2));
    assert_eq!(report["totals"]["pass"], 2, "no test is to blame");

    dir.write("grader.toml", "suite-time-limit = 2\n");
    assert_eq!(over(&dir.report(words, 100)), expected(2.0, 2));
    assert_eq!(over(&dir.report(&format!("{words} --suite-time-limit 3"), 0)), expected(3.0, 0));
    let in_environment = dir.grader(words).env("GRADER_SUITE_TIME_LIMIT", "3");
    in_environment.assert().success();
}

#[test]
fn fail_fast_stops_when_a_suite_exceeds_the_total_time_limit() {
    let words = "run --suite steady --count 1000000 --jobs 1 --failfast --suite-time-limit 2";
    let report = TestDir::new().report(words, 100);
    assert_eq!(report["interrupted"], true);
    assert_eq!(report["iterations"][0]["over"], 1);
    assert_eq!(report["totals"]["runs"], 2);
    assert_eq!(report["totals"]["failed_runs"], 0);
}

#[test]
fn short_report_shows_test_statistics_and_exceeded_time_limits() {
    let words = "run --suite steady --count 2 --jobs 1 --suite-time-limit 2 --seed 1";
    let done = TestDir::new().grader(words).assert().code(100);
    done.stdout_eq(str![[r#"
...
pass  steady/first   2 runs  1.50 s  20 RPCs  0.977 KiB  5 commits  3 servers
pass  steady/second  2 runs  1.50 s  20 RPCs  0.977 KiB  5 commits  3 servers
...
Fixtures 101 Raft: total time limit exceeded
...
  iteration 1: 3.00 s, iteration 2: 3.00 s
...

"#]]);
}

#[test]
fn list_command_prints_suites_tests_and_steps() {
    let dir = TestDir::new();
    dir.grader("list --suite steady --steps").assert().success().stdout_eq(str![[r#"
steady  Tests that pass (Fixtures 101; budget 10 s, limit 600 s in total for Fixtures 101 Raft)
  steady/first   always passes (TestFirst)
      1. do this
      2. do that
  steady/second  always passes, too (TestSecond)

"#]]);
    dir.grader("list --suite absent").assert().success().stdout_eq(str![[r#"
absent  A contract that is left out (Fixtures 102; budget 10 s; the submission does not implement this suite's API)
  absent/never  cannot be run (TestNever)

"#]]);
    let done = dir.grader("list --json").assert().success();
    let listed: Value = serde_json::from_slice(&done.get_output().stdout).expect("JSON");
    assert_eq!(listed, read_json(&dir.path("catalogue.json")));
}

#[test]
fn piped_output_is_coloured_only_when_requested() {
    let dir = TestDir::new();
    let escapes = |command: snapbox::cmd::Command| {
        command.assert().success().get_output().stdout.contains(&b'\x1b')
    };
    assert!(!escapes(dir.grader("list")));
    assert!(escapes(dir.grader("list --color always")));
    assert!(escapes(dir.grader("list").env("GRADER_COLOR", "always")));
    assert!(!escapes(dir.grader("list").env("CLICOLOR_FORCE", "1").env("NO_COLOR", "1")));
}

#[test]
#[ignore = "slow"]
fn bench_prints_measurements_next_to_performance_targets() {
    let dir = dir_with_suites("part1,part2,part3,part4,4a,4b");
    let catalogue = read(&dir.path("catalogue.json"));
    let renamed = dir.write("part2.json", &catalogue.replace("steady", "part2"));
    // `grader bench` creates its example class by editing `vote.rs` and `commit.rs`, so the test
    // toolkit needs a Raft with these files.
    let raft = dir.path("toolkit/raft");
    write_submission(&raft, "raft", &lib_source("good"));
    let real = Path::new(env!("CARGO_MANIFEST_DIR")).join("../raft/src");
    for file in ["vote.rs", "commit.rs"] {
        let text = std::fs::read_to_string(real.join(file)).expect("a file");
        std::fs::write(raft.join("src").join(file), text).expect("written");
    }
    dir.set_harness_var("FAKE_CATALOGUE", &renamed);
    let bench = dir
        .grader("bench --json figures.json")
        .env("GRADER_MAPREDUCE", fixture_path("fake-mapreduce"));
    let bench =
        toolkit_env(&dir).into_iter().fold(bench, |bench, (name, value)| bench.env(name, value));
    bench.assert().success().stdout_eq(str![[r#"
switch_sim_ns                    62    at most    100   reached       nanoseconds per context switch between simulated threads
rpc_sim_ns                      700    at most   1000   reached       nanoseconds per sequential RPC on the simulated clock, including encoding
rpc_real_ns                   20000    at most  10000   not reached   nanoseconds per sequential RPC on the real clock, including encoding
round_trip_ns                  3000                                   nanoseconds per round trip between two processes on one core, without the toolkit
rpc_node_ns                   12000                                   nanoseconds per sequential RPC between two servers in separate processes
rpc_node_round_trips           4.00    at most      4   reached       rpc_node_ns divided by round_trip_ns
node_life_us                    900    at most    500   not reached   microseconds to start and stop a server's process
speedup_part2                  2100   at least    600   reached       simulated seconds per real second in suite part2, one process per server
speedup_4b                      900   at least    300   reached       simulated seconds per real second in suite 4b, one process per server
checkers_percent_part2           12    at most     25   reached       percent of CPU time that checkers add to suite part2, in one process
checkers_percent_4b              18    at most     25   reached       percent of CPU time that checkers add to suite 4b, in one process
runs_per_s_part2 [..] at least    150 [..]reached [..] test runs per second in suite part2, all cores, one process per server
runs_per_s_part2_shared [..] at least    600 [..]reached [..] test runs per second in suite part2, all cores, one process per run
explore_runs_per_s [..] at least    100 [..]reached [..] exploration runs per second (5 servers, 10 simulated seconds), all cores
explore_runs_per_s_shared [..] at least    400 [..]reached [..] exploration runs per second, all cores, one process per run
submission_build_s [..] at most      2 [..]reached [..] seconds to build a submission if the suites are already built
class_submissions_per_min [..] at least      3 [..]reached [..] submissions graded per minute (class of 10, 33 tests, 20 runs each)
mr_wc_vs_sequential            1.62   at least    1.5   reached       speed-up of a 100 MB word count with 2 workers over sequential MapReduce
mr_wc_mb_s                       30   at least     40   not reached   megabytes per second in a 100 MB word count with 2 MapReduce workers

"#]]);
    let figures = read_json(&dir.path("figures.json"));
    assert_eq!(figures["speedup_part2"], 2100.0);
    assert!(figures["runs_per_s_part2"].as_f64() > Some(0.0));
}

//! Tests the command line of the harness binary, as used by people and by `cargo test`.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;

use libtest_mimic::Trial;
use protocol::{Catalogue, Clock, Record, Verdict};

use crate::check;
use crate::processes::{run_harness, stdout_and_stderr};

pub(crate) fn trials() -> Vec<Trial> {
    vec![
        check(
            "list_command_prints_suites_and_tests_as_text",
            list_command_prints_suites_and_tests_as_text,
        ),
        check(
            "list_command_prints_suites_and_tests_as_json",
            list_command_prints_suites_and_tests_as_json,
        ),
        check("run_command_prints_the_result_as_json", run_command_prints_the_result_as_json),
        check("run_command_rejects_invalid_arguments", run_command_rejects_invalid_arguments),
        check(
            "list_flag_prints_tests_in_the_format_for_nextest",
            list_flag_prints_tests_in_the_format_for_nextest,
        ),
        check("cargo_test_succeeds_for_a_passing_test", cargo_test_succeeds_for_a_passing_test),
        check("cargo_test_accepts_several_filters", cargo_test_accepts_several_filters),
        check(
            "cargo_test_shows_output_with_the_nocapture_flag",
            cargo_test_shows_output_with_the_nocapture_flag,
        ),
        check("misspelled_test_filter_gets_a_suggestion", misspelled_test_filter_gets_a_suggestion),
        check(
            "cargo_test_prints_a_replay_command_after_a_failure",
            cargo_test_prints_a_replay_command_after_a_failure,
        ),
        check(
            "cargo_test_fails_if_a_test_exits_early_or_forges_a_result",
            cargo_test_fails_if_a_test_exits_early_or_forges_a_result,
        ),
        check(
            "long_test_is_ignored_unless_selected_explicitly",
            long_test_is_ignored_unless_selected_explicitly,
        ),
        check(
            "cargo_test_ignores_a_failure_caused_by_machine_load",
            cargo_test_ignores_a_failure_caused_by_machine_load,
        ),
        check("repeated_runs_stop_at_the_first_failure", repeated_runs_stop_at_the_first_failure),
        check(
            "warning_fails_a_test_only_if_warnings_are_denied",
            warning_fails_a_test_only_if_warnings_are_denied,
        ),
        check(
            "harness_rejects_an_invalid_environment_variable",
            harness_rejects_an_invalid_environment_variable,
        ),
        check(
            "harness_ignores_arguments_if_the_run_env_var_is_set",
            harness_ignores_arguments_if_the_run_env_var_is_set,
        ),
        check(
            "harness_ignores_arguments_if_the_role_env_var_is_set",
            harness_ignores_arguments_if_the_role_env_var_is_set,
        ),
    ]
}

fn list_command_prints_suites_and_tests_as_text() {
    let (out, _) = stdout_and_stderr(&run_harness(&["list"], &[]));
    assert!(out.starts_with("submission: fixture\n\ntiny: Tiny fixtures (none; budget 10 s)\n"));
    assert!(out.contains("  tiny/passes               TestTiny  behaves in one way\n"), "{out}");
    assert!(out.contains("budget 1 s, not implemented)"), "{out}");
    assert!(out.contains("budget 60 s, real clock only)"), "{out}");
}

fn list_command_prints_suites_and_tests_as_json() {
    let output = run_harness(&["list", "--json"], &[]);
    let catalogue: Catalogue = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(catalogue.submission, "fixture");
    let implemented: Vec<_> = catalogue.suites.iter().map(|s| s.implemented).collect();
    assert_eq!(implemented, [true, false, true, true]);
    let clocks: Vec<_> = catalogue.suites.iter().map(|s| s.clock).collect();
    assert_eq!(clocks, [None, None, Some(Clock::Real), None]);
    assert_eq!(catalogue.suites[0].tests[0].id, "tiny/passes");
}

fn run_command_prints_the_result_as_json() {
    let args = ["run", "--test", "tiny/passes", "--seed", "5", "--policy", "fifo"];
    let output = run_harness(&args, &[]);
    assert!(output.status.success(), "{output:?}");
    let record: Record = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((record.seed, record.verdict), (5, Verdict::Pass));

    let output = run_harness(&["run", "--test", "tiny/overflows"], &[]);
    assert_eq!(output.status.code(), Some(100));
    let (_, err) = stdout_and_stderr(&output);
    assert!(err.contains("overflowed its stack of 256 KiB"), "{err}");
}

fn run_command_rejects_invalid_arguments() {
    for (args, culprit) in [
        (&["run", "--test", "tiny/passe"][..], "tiny/passe"),
        (&["run", "--test", "tiny/passes", "--seed", "-1"], "-1"),
        (&["run", "--test", "tiny/passes", "--clock", "wall"], "wall"),
        (&["run", "--test", "tiny/passes", "--policy", "pct:3"], "pct:3"),
    ] {
        let output = run_harness(args, &[]);
        assert_eq!(output.status.code(), Some(2), "{args:?}");
        assert!(stdout_and_stderr(&output).1.contains(culprit), "{output:?}");
    }
    let output = run_harness(&["run"], &[]);
    assert_eq!(output.status.code(), Some(2));
    let (_, err) = stdout_and_stderr(&output);
    assert!(
        err.contains("no request") && err.contains("use `cargo test` without arguments"),
        "{err}"
    );
}

fn list_flag_prints_tests_in_the_format_for_nextest() {
    let (out, _) = stdout_and_stderr(&run_harness(&["--list", "--format", "terse"], &[]));
    assert_eq!(out.lines().next(), Some("tiny/passes::TestTiny: test"));
    assert!(out.lines().all(|line| line.ends_with(": test")), "{out}");
    assert!(!out.contains("other/"), "{out}");
}

fn cargo_test_accepts_several_filters() {
    let words = ["tiny/passes", "--skip", "fails", "takes-long", "tiny/fails"];
    let (out, err) = stdout_and_stderr(&run_harness(&words, &[]));
    assert!(out.contains("2 passed; 0 failed") && !out.contains(" 0 filtered"), "{out}");
    assert!(err.lines().all(|line| line.contains("warning") || line.starts_with("note")), "{err}");
}

fn cargo_test_succeeds_for_a_passing_test() {
    for filter in ["tiny/passes", "tiny/passes::TestTiny"] {
        let output = run_harness(&["--exact", filter, "--no-capture"], &[("LAB_SEED", "3")]);
        let (out, err) = stdout_and_stderr(&output);
        assert!(output.status.success() && out.contains("1 passed"), "{output:?}");
        assert!(err.contains("tiny/passes: seed 3, simulated clock"), "{err}");
    }
}

fn cargo_test_shows_output_with_the_nocapture_flag() {
    for flag in ["--nocapture", "--no-capture", "--show-output", "--quiet"] {
        let (out, _) =
            stdout_and_stderr(&run_harness(&["--exact", "tiny/closes-its-streams", flag], &[]));
        assert!(out.contains("1 passed"), "{out}");
        assert_eq!(out.contains("to stdout\nto stderr\n"), flag != "--quiet", "{flag}: {out}");
    }
}

fn misspelled_test_filter_gets_a_suggestion() {
    for (filter, suggestion) in [("tniy", "tiny"), ("takes_long", "takes-long")] {
        let output = run_harness(&[filter, "tiny/passes"], &[]);
        let (_, err) = stdout_and_stderr(&output);
        let note = format!(
            "the filter `{filter}` matches no test in the suites of the labs (did you mean \
             `{suggestion}`?)"
        );
        assert!(output.status.success() && err.contains(&note), "{err}");
        assert!(!err.contains("`tiny/passes`"), "{err}");
    }
}

fn cargo_test_prints_a_replay_command_after_a_failure() {
    let output = run_harness(&["--exact", "tiny/fails"], &[("LAB_SEED", "3"), ("CI", "")]);
    assert_eq!(output.status.code(), Some(101));
    let (out, _) = stdout_and_stderr(&output);
    for line in [
        "check failed: expected a leader, saw none (at step: 1. Look)\n",
        "run 1 of 1, seed 3, simulated clock: ",
        "replay: LAB_SEED=3 LAB_WAS=",
        " LAB_CLOCK=sim LAB_POLICY=random:40 LAB_ISOLATION=none cargo test -- --exact \
         'tiny/fails::TestTiny'\n",
    ] {
        assert!(out.contains(line), "{line} is not in {out}");
    }
    let mark = &out.split_once("LAB_WAS=").unwrap().1[..7];
    let replay = |test, was_variable| {
        stdout_and_stderr(&run_harness(
            &["--exact", test],
            &[("LAB_SEED", "3"), ("CI", ""), was_variable],
        ))
        .1
    };
    let same_run_stderr = replay("tiny/fails", ("LAB_WAS", mark));
    assert!(
        same_run_stderr.contains("note: This replay is identical to the original failed run"),
        "{same_run_stderr}"
    );
    let other_run_stderr = replay("tiny/passes", ("LAB_WAS", "0000000:1/37"));
    assert!(
        other_run_stderr.contains("differs from the original failed run")
            && other_run_stderr.contains("LAB_COUNT=200 "),
        "{other_run_stderr}"
    );
}

fn cargo_test_fails_if_a_test_exits_early_or_forges_a_result() {
    for test in ["exits", "exits-in-a-thread", "prints-a-record", "finds-the-pipe", "aborts"] {
        let output = run_harness(&["--exact", &format!("tiny/{test}")], &[]);
        assert_eq!(output.status.code(), Some(101), "{test}: {output:?}");
    }
}

fn long_test_is_ignored_unless_selected_explicitly() {
    let id = "tiny/takes-long";
    let ignored = stdout_and_stderr(&run_harness(&["--list", "--ignored"], &[])).0;
    assert!(ignored.contains(id) && !ignored.contains("tiny/passes"), "{ignored}");
    for words in [&["--exact", id][..], &["--exact", id, "--ignored"], &["takes-long", "--ignored"]]
    {
        let (out, _) = stdout_and_stderr(&run_harness(words, &[]));
        assert!(out.contains("1 passed"), "{words:?}: {out}");
    }
}

fn cargo_test_ignores_a_failure_caused_by_machine_load() {
    let args = ["--exact", "wall/fails-after-a-delay"];
    let is_done = AtomicBool::new(false);
    let [cargo_test, nextest] = thread::scope(|scope| {
        for _ in 0..2 * runner::shares::cores() {
            scope.spawn(|| {
                while !is_done.load(Relaxed) {
                    std::hint::spin_loop();
                }
            });
        }
        let outputs = [run_harness(&args, &[]), run_harness(&args, &[("NEXTEST", "1")])];
        is_done.store(true, Relaxed);
        outputs
    });
    let (out, _) = stdout_and_stderr(&cargo_test);
    assert!(cargo_test.status.success() && out.contains("0 passed; 0 failed; 1 ignored"), "{out}");
    assert!(out.contains("undetermined: the machine was too busy"), "{out}");
    // nextest would show an ignored test as passed.
    let (out, _) = stdout_and_stderr(&nextest);
    assert!(!nextest.status.success() && out.contains("the machine was too busy"), "{out}");
}

fn repeated_runs_stop_at_the_first_failure() {
    let env = [("LAB_SEED", "3"), ("LAB_COUNT", "4")];
    let (out, err) =
        stdout_and_stderr(&run_harness(&["--exact", "tiny/passes", "--show-output"], &env));
    assert!(out.contains("1 passed"), "{out}");
    assert!(err.contains("4 runs, starting with seed 3"), "{err}");
    let figures = " s, 3 servers, 0 RPCs, 0 bytes, 12 commits\n";
    assert!(err.contains("tiny/passes: passed, last run: ") && err.ends_with(figures), "{err}");
    let (out, _) = stdout_and_stderr(&run_harness(&["--exact", "tiny/fails"], &env));
    assert!(out.contains("run 1 of 4, seed 3"), "{out}");
}

fn warning_fails_a_test_only_if_warnings_are_denied() {
    let test = ["--exact", "tiny/passes"];
    let (out, err) = stdout_and_stderr(&run_harness(&test, &[("LAB_COUNT", "3")]));
    assert!(out.contains("1 passed"), "{out}");
    assert_eq!(err.matches("tiny/passes: warning: only just\n").count(), 1, "{err}");

    let env = [("LAB_SEED", "3"), ("LAB_WARNINGS", "deny")];
    let output = run_harness(&test, &env);
    let (out, _) = stdout_and_stderr(&output);
    assert_eq!(output.status.code(), Some(101), "{out}");
    assert!(out.contains("warning: only just\nrun 1 of 1, seed 3, simulated clock: "), "{out}");
    assert!(out.contains(" LAB_WARNINGS=deny cargo test "), "{out}");
    assert!(out.contains(" --deny-warnings "), "{out}");
}

fn harness_rejects_an_invalid_environment_variable() {
    let output = run_harness(&["tiny/passes"], &[("LAB_CLOCK", "wall")]);
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(
        stdout_and_stderr(&output).1,
        "error: invalid value `wall` for the environment variable `LAB_CLOCK`: expected `sim` or \
         `real`\n"
    );
}

/// Checks that the harness ignores its arguments if `RUN_MARKER` is set in the environment.
fn harness_ignores_arguments_if_the_run_env_var_is_set() {
    for args in [&["list"][..], &["--list"], &["run", "--test", "tiny/passes"]] {
        let output = run_harness(args, &[(protocol::RUN_MARKER, "1")]);
        assert_eq!(output.status.code(), Some(2), "{args:?}");
        assert_eq!(stdout_and_stderr(&output).0, "", "{args:?}");
    }
}

/// Checks that the harness ignores its arguments if `ROLE_MARKER` is set in the environment. If
/// `RUN_MARKER` is also set, it takes precedence.
fn harness_ignores_arguments_if_the_role_env_var_is_set() {
    let role = (protocol::ROLE_MARKER, "{}");
    for args in [&["list"][..], &["--list"], &["run", "--test", "tiny/passes"]] {
        let output = run_harness(args, &[role]);
        assert_eq!(output.status.code(), Some(1), "{args:?}");
        let (out, err) = stdout_and_stderr(&output);
        assert!(
            out.is_empty()
                && err.starts_with(
                    "error: cannot parse the role that the test assigned to this process: "
                ),
            "{output:?}"
        );
        let output = run_harness(args, &[role, (protocol::RUN_MARKER, "1")]);
        assert_eq!(output.status.code(), Some(2), "{args:?}");
    }
}

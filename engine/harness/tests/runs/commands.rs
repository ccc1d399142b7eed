//! Tests the command line of the harness binary, as used by people and by `cargo test`.

use libtest_mimic::Trial;
use protocol::{Catalogue, Clock, Record, Verdict};

use crate::check;
use crate::processes::{run_harness, stdout_and_stderr};

pub(crate) fn trials() -> Vec<Trial> {
    vec![
        check("list_is_for_people", list_is_for_people),
        check("list_is_for_programs", list_is_for_programs),
        check("run_prints_its_record", run_prints_its_record),
        check("run_refuses_what_is_wrong", run_refuses_what_is_wrong),
        check("nextest_can_list", nextest_can_list),
        check("cargo_test_passes", cargo_test_passes),
        check("cargo_test_takes_several_filters", cargo_test_takes_several_filters),
        check("cargo_test_shows_prints_on_request", cargo_test_shows_prints_on_request),
        check("a_filter_that_matches_nothing_gets_a_hint", a_filter_without_a_match),
        check("cargo_test_fails_with_a_replay", cargo_test_fails),
        check("cargo_test_is_not_fooled", cargo_test_is_not_fooled),
        check("a_long_test_runs_for_those_who_name_one", a_long_test_runs_for_those_who_name_one),
        check("not_implemented_is_ignored", not_implemented_is_ignored),
        check("count_stops_at_a_failure", count_stops_at_a_failure),
        check("warnings_are_shown_or_denied", warnings_are_shown_or_denied),
        check("settings_are_checked", settings_are_checked),
        check("a_run_is_nothing_else", a_run_is_nothing_else),
        check("a_role_is_nothing_else", a_role_is_nothing_else),
    ]
}

fn list_is_for_people() {
    let (out, _) = stdout_and_stderr(&run_harness(&["list"], &[]));
    assert!(out.starts_with("submission: fixture\n\ntiny: Tiny fixtures (none; budget 10 s)\n"));
    assert!(out.contains("  tiny/passes               TestTiny  behaves in one way\n"), "{out}");
    assert!(out.contains("budget 1 s, not implemented)"), "{out}");
    assert!(out.contains("budget 60 s, real clock only)"), "{out}");
}

fn list_is_for_programs() {
    let output = run_harness(&["list", "--json"], &[]);
    let catalogue: Catalogue = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(catalogue.submission, "fixture");
    let implemented: Vec<_> = catalogue.suites.iter().map(|s| s.implemented).collect();
    assert_eq!(implemented, [true, false, true, true]);
    let clocks: Vec<_> = catalogue.suites.iter().map(|s| s.clock).collect();
    assert_eq!(clocks, [None, None, Some(Clock::Real), None]);
    assert_eq!(catalogue.suites[0].tests[0].id, "tiny/passes");
}

fn run_prints_its_record() {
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

fn run_refuses_what_is_wrong() {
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

fn nextest_can_list() {
    let (out, _) = stdout_and_stderr(&run_harness(&["--list", "--format", "terse"], &[]));
    assert_eq!(out.lines().next(), Some("tiny/passes::TestTiny: test"));
    assert!(out.lines().all(|line| line.ends_with(": test")), "{out}");
    assert!(!out.contains("other/"), "{out}");
}

fn cargo_test_takes_several_filters() {
    let words = ["tiny/passes", "--skip", "fails", "takes-long", "tiny/fails"];
    let (out, err) = stdout_and_stderr(&run_harness(&words, &[]));
    assert!(out.contains("2 passed; 0 failed") && !out.contains(" 0 filtered"), "{out}");
    assert!(err.lines().all(|line| line.contains("warning") || line.starts_with("note")), "{err}");
}

fn cargo_test_passes() {
    for filter in ["tiny/passes", "tiny/passes::TestTiny"] {
        let output = run_harness(&["--exact", filter, "--no-capture"], &[("LAB_SEED", "3")]);
        let (out, err) = stdout_and_stderr(&output);
        assert!(output.status.success() && out.contains("1 passed"), "{output:?}");
        assert!(err.contains("tiny/passes: seed 3, simulated clock"), "{err}");
    }
}

fn cargo_test_shows_prints_on_request() {
    for flag in ["--nocapture", "--no-capture", "--show-output", "--quiet"] {
        let (out, _) =
            stdout_and_stderr(&run_harness(&["--exact", "tiny/closes-its-streams", flag], &[]));
        assert!(out.contains("1 passed"), "{out}");
        assert_eq!(out.contains("to stdout\nto stderr\n"), flag != "--quiet", "{flag}: {out}");
    }
}

fn a_filter_without_a_match() {
    for (filter, suggestion) in [("tniy", "tiny"), ("takes_long", "takes-long")] {
        let output = run_harness(&[filter, "tiny/passes"], &[]);
        let (_, err) = stdout_and_stderr(&output);
        let note = format!(
            "the filter `{filter}` does not match any test for this package (did you mean \
             `{suggestion}`?)"
        );
        assert!(output.status.success() && err.contains(&note), "{err}");
        assert!(!err.contains("`tiny/passes`"), "{err}");
    }
}

fn cargo_test_fails() {
    let output = run_harness(&["--exact", "tiny/fails"], &[("LAB_SEED", "3")]);
    assert_eq!(output.status.code(), Some(101));
    let (out, _) = stdout_and_stderr(&output);
    for line in [
        "check failed: expected a leader, saw none (at step: 1. Look)\n",
        "run 1 of 1, seed 3, simulated clock: ",
        "replay: LAB_SEED=3 LAB_WAS=",
        " LAB_CLOCK=sim LAB_POLICY=random:40 LAB_ISOLATION=full cargo test -- --exact \
         'tiny/fails::TestTiny'\n",
    ] {
        assert!(out.contains(line), "{line} is not in {out}");
    }
    let mark = &out.split_once("LAB_WAS=").unwrap().1[..6];
    let replay = |test, was_variable| {
        stdout_and_stderr(&run_harness(&["--exact", test], &[("LAB_SEED", "3"), was_variable])).1
    };
    let same_run_stderr = replay("tiny/fails", ("LAB_WAS", mark));
    assert!(
        same_run_stderr.contains("note: This replay is identical to the original failed run"),
        "{same_run_stderr}"
    );
    let other_run_stderr = replay("tiny/passes", ("LAB_WAS", "000000:1/37"));
    assert!(
        other_run_stderr.contains("differs from the original failed run")
            && other_run_stderr.contains("LAB_COUNT=200 "),
        "{other_run_stderr}"
    );
}

fn cargo_test_is_not_fooled() {
    for test in ["exits", "exits-in-a-thread", "prints-a-record", "finds-the-pipe", "aborts"] {
        let output = run_harness(&["--exact", &format!("tiny/{test}")], &[]);
        assert_eq!(output.status.code(), Some(101), "{test}: {output:?}");
    }
}

fn a_long_test_runs_for_those_who_name_one() {
    let id = "tiny/takes-long";
    let ignored = stdout_and_stderr(&run_harness(&["--list", "--ignored"], &[])).0;
    assert!(ignored.contains(id) && !ignored.contains("tiny/passes"), "{ignored}");
    for words in [&["--exact", id][..], &["--exact", id, "--ignored"], &["takes-long", "--ignored"]]
    {
        let (out, _) = stdout_and_stderr(&run_harness(words, &[]));
        assert!(out.contains("1 passed"), "{words:?}: {out}");
    }
}

fn not_implemented_is_ignored() {
    let output = run_harness(&["other/"], &[]);
    let (out, _) = stdout_and_stderr(&output);
    assert!(output.status.success(), "{output:?}");
    assert!(out.contains("not implemented") && out.contains("1 ignored"), "{out}");
}

fn count_stops_at_a_failure() {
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

fn warnings_are_shown_or_denied() {
    let test = ["--exact", "tiny/passes"];
    let (out, err) = stdout_and_stderr(&run_harness(&test, &[("LAB_COUNT", "3")]));
    assert!(out.contains("1 passed"), "{out}");
    assert_eq!(err.matches("tiny/passes: warning: only just\n").count(), 1, "{err}");

    let env = [("LAB_SEED", "3"), ("LAB_WARNINGS", "deny")];
    let output = run_harness(&test, &env);
    let (out, _) = stdout_and_stderr(&output);
    assert_eq!(output.status.code(), Some(101), "{out}");
    assert!(out.contains("warning: only just\nrun 1 of 1, seed 3, simulated clock: "), "{out}");
}

fn settings_are_checked() {
    let output = run_harness(&["tiny/passes"], &[("LAB_CLOCK", "wall")]);
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(
        stdout_and_stderr(&output).1,
        "error: invalid value `wall` for the environment variable `LAB_CLOCK`: expected `sim` or \
         `real`\n"
    );
}

/// Checks that the harness ignores its arguments if `RUN_MARKER` is set in the environment.
fn a_run_is_nothing_else() {
    for args in [&["list"][..], &["--list"], &["run", "--test", "tiny/passes"]] {
        let output = run_harness(args, &[(protocol::RUN_MARKER, "1")]);
        assert_eq!(output.status.code(), Some(2), "{args:?}");
        assert_eq!(stdout_and_stderr(&output).0, "", "{args:?}");
    }
}

/// Checks that the harness ignores its arguments if `ROLE_MARKER` is set in the environment. If
/// `RUN_MARKER` is also set, it takes precedence.
fn a_role_is_nothing_else() {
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

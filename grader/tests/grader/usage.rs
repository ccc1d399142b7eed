//! Tests of the help pages and of usage errors. `grader` must report a usage error in one line,
//! with the documented exit code, before any run starts.

use snapbox::cmd::Command;
use snapbox::str;

use crate::{TestDir, fixture_path};

#[test]
fn subcommand_help_pages_match_the_snapshots() {
    let dir = TestDir::new();
    let commands = [
        "run",
        "class",
        "cluster",
        "list",
        "check",
        "explore",
        "replay",
        "report",
        "compare",
        "history",
        "show",
        "bench",
        "audit",
        "new",
        "link",
        "merge",
        "watch",
        "docs",
        "doctor",
        "go",
        "completions",
        "man",
    ];
    for command in commands {
        let page = snapbox::Data::read_from(&fixture_path(&format!("help-{command}.txt")), None);
        dir.plain_grader(command).arg("--help").assert().success().stdout_eq(page.raw());
    }
}

#[test]
fn main_help_page_lists_commands_in_groups() {
    let dir = TestDir::new();
    for word in ["--help", "help"] {
        let page = snapbox::Data::read_from(&fixture_path("help.txt"), None);
        dir.plain_grader(word).assert().success().stdout_eq(page.raw());
    }
}

#[test]
fn unknown_command_or_flag_gives_an_error_with_a_suggestion() {
    let dir = TestDir::new();
    for (words, message) in [
        (
            "test part1",
            "there is no command `test` (did you mean `run`?). Run `grader --help` for usage",
        ),
        ("test-prog", "there is no command `test-prog`. Run `grader --help` for usage"),
        (
            "run part1 --log",
            "unexpected argument `--log` (did you mean `grader replay --log` or `--logs`?). Run \
             `grader run --help` for usage",
        ),
    ] {
        assert_refused(&dir, dir.plain_grader(words), 2, format!("error: {message}\n"));
    }
}

/// Runs `command`, and asserts its exit code and its standard error. Also asserts that no run was
/// started.
fn assert_refused(
    dir: &TestDir,
    command: Command,
    code: i32,
    expected_stderr: impl snapbox::IntoData,
) {
    command.assert().code(code).stdout_eq("").stderr_eq(expected_stderr);
    assert!(dir.no_run_was_started());
}

#[test]
fn run_rejects_an_unknown_sandbox_mode() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.grader("run --sandbox maybe"),
        2,
        str![[r#"
error: invalid value `maybe` for `--sandbox <MODE>`: expected one of require, auto, off

"#]],
    );
}

#[test]
fn grader_rejects_unknown_suite_and_test_names() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.grader("run --suite stedy"),
        2,
        str![[r#"
error: there is no suite `stedy` (did you mean `steady`?). The available suites are steady, broken, stuck, absent, explore

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite xyz"),
        2,
        str![[r#"
error: there is no suite `xyz`. The available suites are steady, broken, stuck, absent, explore

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --test steady/frist"),
        4,
        str![[r#"
error: no test matches the pattern `steady/frist` (did you mean `steady/first`?). The available tests are steady/first, steady/second, broken/fails, broken/flaky, broken/exits, stuck/hangs, absent/never, explore/any-scenario

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite steady --test TestFail"),
        4,
        str![[r#"
error: no test matches the pattern `TestFail`. The available tests are steady/first, steady/second

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --test ("),
        2,
        str![[r#"
error: the `--test` pattern "(" is not a valid regular expression: found open group without closing ')'

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("replay --test steady/frist --seed 1"),
        4,
        str![[r#"
error: there is no test `steady/frist` (did you mean `steady/first`?). Run `grader list` to see all tests

"#]],
    );
}

#[test]
fn run_rejects_invalid_option_values() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.grader("run --count 0"),
        2,
        str![[r#"
error: invalid value `0` for `--count <N>`: expected a whole number, 1 or more

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --count -3"),
        2,
        str![[r#"
error: invalid value `-3` for `--count <N>`: expected a whole number, 1 or more

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --seed x12"),
        2,
        str![[r#"
error: invalid value `x12` for `--seed <SEED>`: expected a whole number below 2^64, such as `42` or `0x2a`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --time-limit nan"),
        2,
        str![[r#"
error: invalid value `nan` for `--time-limit <SECONDS>`: expected a positive number of seconds without a unit, such as `10`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite-time-limit 0"),
        2,
        str![[r#"
error: invalid value `0` for `--suite-time-limit <SECONDS>`: expected a positive number of seconds without a unit, such as `10`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --time-limit -1"),
        2,
        str![[r#"
error: invalid value `-1` for `--time-limit <SECONDS>`: expected a positive number of seconds without a unit, such as `10`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --rpc-limit -1"),
        2,
        str![[r#"
error: invalid value `-1` for `--rpc-limit <N>`: expected a whole number, 0 or more

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --jobs 100000"),
        2,
        str![[r#"
error: cannot execute 100000 runs in parallel. Set `--jobs` (or `jobs` in `grader.toml`) to at most 256

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --clock fake"),
        2,
        str![[r#"
error: invalid value `fake` for `--clock <sim|real>`: unknown clock `fake`: expected `sim` or `real`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --policy lifo"),
        2,
        str![[r#"
error: invalid value `lifo` for `--policy <POLICY>`: unknown scheduling policy `lifo`: expected `fifo`, `random`, `random:N`, `pct` or `pct:DEPTH:LENGTH`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run").env("GRADER_COUNT", "none"),
        2,
        str![[r#"
error: invalid value `none` for `--count <N>`: expected a whole number, 1 or more (the value comes from the environment variable GRADER_COUNT)

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run -S . --harness x"),
        2,
        str![[r#"
error: --submission and --harness cannot be used together, because both select the code to test. Remove one of the two options

"#]],
    );
}

#[test]
fn run_rejects_missing_or_unwritable_paths() {
    let dir = TestDir::new();
    dir.write("file", "");
    assert_refused(
        &dir,
        dir.grader("run --json missing/report.json"),
        110,
        str![[r#"
error: cannot write the report `missing/report.json`: the folder `missing` does not exist

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --json ."),
        110,
        str![[r#"
error: cannot write the report `.`: is a directory

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --logs file/logs"),
        110,
        str![[r#"
error: cannot write log files to the folder `[..]/file/logs`: Not a directory (os error 20). Choose another folder with `--logs DIR`

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run --harness missing"),
        2,
        str![[r#"
error: the test program `missing` does not exist, or is not a file. Check the path after `--harness`

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run -S missing"),
        2,
        str![[r#"
error: the submission's folder `[..]/missing` does not exist. Check the path. If you meant to select a suite, use `grader run SUITE`

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run --toolkit ."),
        96,
        str![[r#"
error: the folder `.` does not contain the toolkit (the grader's Cargo workspace, with the package `harness`). Specify the toolkit's folder with `--toolkit DIR` or `GRADER_TOOLKIT`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --config missing.toml"),
        2,
        str![[r#"
error: the settings file `missing.toml` cannot be read: No such file or directory (os error 2)

"#]],
    );
}

#[test]
fn run_rejects_a_cargo_toml_that_is_not_a_valid_submission() {
    let dir = TestDir::new();
    dir.write("Cargo.toml", "[package]\nname = 'mine'\n[dependencies]\nserde = '1'\n");
    assert_refused(
        &dir,
        dir.plain_grader("run -S ."),
        2,
        str![[r#"
error: the package `mine` in `[..]` is not a submission, because it does not depend on the crate `contracts`. A submission is a library that depends on `contracts` and exports `pub fn submission() -> contracts::Submission`

"#]],
    );
    dir.write("Cargo.toml", "[workspace]\nmembers = []\n");
    assert_refused(
        &dir,
        dir.plain_grader("run -S ."),
        2,
        str![[r#"
error: no submission in `[..]`: the folder's Cargo.toml has no [package] section. Specify the folder of the submission's package instead

"#]],
    );
    dir.write("Cargo.toml", "[package\n");
    assert_refused(
        &dir,
        dir.plain_grader("run -S ."),
        2,
        str![[r#"
error: no submission in `[..]`: Cargo.toml has an error on line 1: unclosed table, expected `]`

"#]],
    );
}

#[test]
fn run_rejects_an_invalid_settings_file() {
    let dir = TestDir::new();
    dir.write("grader.toml", "count = 5\ncuont = 6\n");
    assert_refused(
        &dir,
        dir.grader("run"),
        2,
        str![[r#"
error: [..]/grader.toml:2: unknown key `cuont` (did you mean `count`?). The line is `cuont = 6`

"#]],
    );
    dir.write("grader.toml", "[tests.\"explore/any-scenario\"]\nrpc-limit = 5\n");
    assert_refused(
        &dir,
        dir.grader("run"),
        2,
        str![[r#"
error: `[..]/grader.toml` contains the table `[tests."explore/any-scenario"]`, but limits and budgets do not apply to source code checks or to explorations. Remove this table

"#]],
    );
    dir.write("grader.toml", "[suites.stedy]\ntime-limit = 5\n");
    assert_refused(
        &dir,
        dir.grader("run"),
        2,
        str![[r#"
error: `[..]/grader.toml` contains the table `[suites."stedy"]`, but none of the suites is named `stedy` (did you mean `steady`?). Run `grader list` to see all suites

"#]],
    );
}

#[test]
fn compare_requires_two_different_reports() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.plain_grader("compare latest"),
        2,
        str![[r#"
error: cannot compare the report `latest` with itself. Pass two different reports, the earlier report first, as in `grader compare latest~1 latest`

"#]],
    );
}

#[test]
fn run_fails_when_the_harness_cannot_list_tests() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.plain_grader("run --harness").arg("/bin/false"),
        104,
        str![[r#"
error: the test program `[..]/false` failed to list its tests: the process failed (exit status: 1)

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run --harness").arg("/bin/echo"),
        104,
        str![[r#"
error: the test program `[..]/echo` failed to list its tests: the process printed a response that the grader cannot parse: expected value at line 1 column 1

"#]],
    );
    let other = dir.write("other.json", r#"{"protocol": 99, "submission": "x", "suites": []}"#);
    dir.set_harness_var("FAKE_CATALOGUE", other);
    assert_refused(
        &dir,
        dir.grader("run"),
        104,
        str![[r#"
error: the test program `[..]/fake-harness` failed to list its tests: the program uses protocol version 99, but `grader` uses version [..]. Build both programs from the same version of the toolkit

"#]],
    );
}

#[test]
fn run_can_be_configured_to_pass_when_no_test_matches() {
    let dir = TestDir::new();
    assert_refused(&dir, dir.grader("run --test xyz --no-tests pass"), 0, str![""]);
    assert_refused(
        &dir,
        dir.grader("run --test xyz --no-tests warn"),
        0,
        str![[r#"
warning: no test matches the pattern `xyz`. The available tests are steady/first, steady/second, broken/fails, broken/flaky, broken/exits, stuck/hangs, absent/never, explore/any-scenario

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite xyz --no-tests pass"),
        2,
        str![[r#"
error: there is no suite `xyz`. The available suites are steady, broken, stuck, absent, explore

"#]],
    );
}

#[test]
fn list_of_suites_may_contain_spaces() {
    let dir = TestDir::new();
    let expected = dir.grader("list --suite steady,broken").assert().success();
    let spaced = dir.grader("list").env("GRADER_SUITE", "steady, broken\n").assert().success();
    assert_eq!(spaced.get_output().stdout, expected.get_output().stdout);
    dir.grader("run").env("GRADER_SUITE", " steady\n").assert().success();
}

//! Tests of the help pages and of usage errors. `grader` must report a usage error in one line,
//! with the documented exit code, before any run starts.

use snapbox::cmd::Command;
use snapbox::str;

use crate::{TestDir, fixture_path};

#[test]
fn help_of_every_command() {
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
fn the_help_groups_the_commands() {
    let dir = TestDir::new();
    for word in ["--help", "help"] {
        let page = snapbox::Data::read_from(&fixture_path("help.txt"), None);
        dir.plain_grader(word).assert().success().stdout_eq(page.raw());
    }
}

#[test]
fn a_wrong_word_leads_to_the_command_that_was_meant() {
    let dir = TestDir::new();
    for (words, message) in [
        ("test part1", "there is no command test (did you mean run?); see `grader --help`"),
        ("test-prog", "there is no command test-prog; see `grader --help`"),
        (
            "run part1 --log",
            "unexpected argument --log (did you mean `grader replay --log` or --logs?); see \
             `grader run --help`",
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
fn a_sandbox_is_one_of_three() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.grader("run --sandbox maybe"),
        2,
        str![[r#"
error: invalid value 'maybe' for '--sandbox <MODE>': expected one of require, auto, off

"#]],
    );
}

#[test]
fn unknown_names() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.grader("run --suite stedy"),
        2,
        str![[r#"
error: there is no suite `stedy` (did you mean `steady`?); the suites are steady, broken, stuck, absent, explore

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite xyz"),
        2,
        str![[r#"
error: there is no suite `xyz`; the suites are steady, broken, stuck, absent, explore

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --test steady/frist"),
        4,
        str![[r#"
error: no test matches `steady/frist` (did you mean `steady/first`?); the tests are steady/first, steady/second, broken/fails, broken/flaky, broken/exits, stuck/hangs, absent/never, explore/any-scenario

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite steady --test TestFail"),
        4,
        str![[r#"
error: no test matches `TestFail`; the tests are steady/first, steady/second

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --test ("),
        2,
        str![[r#"
error: --test "(" is not a regular expression: found open group without closing ')'

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("replay --test steady/frist --seed 1"),
        4,
        str![[r#"
error: no test `steady/frist` (did you mean `steady/first`?); `grader list` shows all tests

"#]],
    );
}

#[test]
fn bad_values() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.grader("run --count 0"),
        2,
        str![[r#"
error: invalid value '0' for '--count <N>': expected a whole number, 1 or more

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --count -3"),
        2,
        str![[r#"
error: invalid value '-3' for '--count <N>': expected a whole number, 1 or more

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --seed x12"),
        2,
        str![[r#"
error: invalid value 'x12' for '--seed <SEED>': expected a number below 2^64, decimal or 0x and hexadecimal

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --time-limit nan"),
        2,
        str![[r#"
error: invalid value 'nan' for '--time-limit <SECONDS>': expected seconds without a unit, above 0, such as 10

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite-time-limit 0"),
        2,
        str![[r#"
error: invalid value '0' for '--suite-time-limit <SECONDS>': expected seconds without a unit, above 0, such as 10

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --time-limit -1"),
        2,
        str![[r#"
error: invalid value '-1' for '--time-limit <SECONDS>': expected seconds without a unit, above 0, such as 10

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --rpc-limit -1"),
        2,
        str![[r#"
error: invalid value '-1' for '--rpc-limit <N>': expected a whole number

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --jobs 100000"),
        2,
        str![[r#"
error: --jobs 100000 is too many: 256 at most

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --clock fake"),
        2,
        str![[r#"
error: invalid value 'fake' for '--clock <sim|real>': unknown clock `fake`: expected `sim` or `real`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --policy lifo"),
        2,
        str![[r#"
error: invalid value 'lifo' for '--policy <POLICY>': unknown policy `lifo`: it is `fifo`, `random`, `random:N`, `pct` or `pct:DEPTH:LENGTH`

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run").env("GRADER_COUNT", "none"),
        2,
        str![[r#"
error: invalid value 'none' for '--count <N>': expected a whole number, 1 or more (from GRADER_COUNT)

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run -S . --harness x"),
        2,
        str![[r#"
error: --submission and --harness exclude each other: each names what is graded

"#]],
    );
}

#[test]
fn bad_paths() {
    let dir = TestDir::new();
    dir.write("file", "");
    assert_refused(
        &dir,
        dir.grader("run --json missing/report.json"),
        110,
        str![[r#"
error: cannot write the report missing/report.json: there is no folder missing

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --json ."),
        110,
        str![[r#"
error: cannot write the report .: is a directory

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --logs file/logs"),
        110,
        str![[r#"
error: cannot write logs into the folder [..]/file/logs: Not a directory (os error 20)

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run --harness missing"),
        2,
        str![[r#"
error: no harness executable at missing

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run -S missing"),
        2,
        str![[r#"
error: there is no folder [..]/missing; to choose a suite, type `grader run SUITE`

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run --toolkit ."),
        96,
        str![[r#"
error: no toolkit in .: expected its workspace there, with the package `harness`; name it with --toolkit DIR or GRADER_TOOLKIT

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --config missing.toml"),
        2,
        str![[r#"
error: the settings file missing.toml cannot be read: No such file or directory (os error 2)

"#]],
    );
}

#[test]
fn not_a_submission() {
    let dir = TestDir::new();
    dir.write("Cargo.toml", "[package]\nname = 'mine'\n[dependencies]\nserde = '1'\n");
    assert_refused(
        &dir,
        dir.plain_grader("run -S ."),
        2,
        str![[r#"
error: `mine` in [..] is not a submission: it does not depend on `contracts`; a submission is a library with `pub fn submission() -> contracts::Submission`

"#]],
    );
    dir.write("Cargo.toml", "[workspace]\nmembers = []\n");
    assert_refused(
        &dir,
        dir.plain_grader("run -S ."),
        2,
        str![[r#"
error: no submission in [..]: its Cargo.toml has no [package]; name the package's own folder

"#]],
    );
    dir.write("Cargo.toml", "[package\n");
    assert_refused(
        &dir,
        dir.plain_grader("run -S ."),
        2,
        str![[r#"
error: no submission in [..]: its Cargo.toml is not valid: line 1: unclosed table, expected `]`

"#]],
    );
}

#[test]
fn settings_file() {
    let dir = TestDir::new();
    dir.write("grader.toml", "count = 5\ncuont = 6\n");
    assert_refused(
        &dir,
        dir.grader("run"),
        2,
        str![[r#"
error: [..]/grader.toml:2: there is no key `cuont` here (did you mean `count`?), in `cuont = 6`

"#]],
    );
    dir.write("grader.toml", "[tests.\"explore/any-scenario\"]\nrpc-limit = 5\n");
    assert_refused(
        &dir,
        dir.grader("run"),
        2,
        str![[r#"
error: [..]/grader.toml has [tests."explore/any-scenario"], but only tests that run have limits and budgets

"#]],
    );
    dir.write("grader.toml", "[suites.stedy]\ntime-limit = 5\n");
    assert_refused(
        &dir,
        dir.grader("run"),
        2,
        str![[r#"
error: [..]/grader.toml has [suites."stedy"], but none of the suites has that name (did you mean `steady`?)

"#]],
    );
}

#[test]
fn a_session_is_not_compared_with_itself() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.plain_grader("compare latest"),
        2,
        str![[r#"
error: both reports are `latest`; name the earlier one first, as in `grader compare latest~1 latest`

"#]],
    );
}

#[test]
fn a_harness_that_cannot_list() {
    let dir = TestDir::new();
    assert_refused(
        &dir,
        dir.plain_grader("run --harness").arg("/bin/false"),
        104,
        str![[r#"
error: the harness [..]/false did not list its tests: it ended with exit status: 1

"#]],
    );
    assert_refused(
        &dir,
        dir.plain_grader("run --harness").arg("/bin/echo"),
        104,
        str![[r#"
error: the harness [..]/echo did not list its tests: its answer is not a catalogue: expected value at line 1 column 1

"#]],
    );
    let other = dir.write("other.json", r#"{"protocol": 99, "submission": "x", "suites": []}"#);
    dir.set_harness_var("FAKE_CATALOGUE", other);
    assert_refused(
        &dir,
        dir.grader("run"),
        104,
        str![[r#"
error: the harness [..]/fake-harness did not list its tests: it speaks version 99 of the protocol, this grader version [..]; build both from one toolkit

"#]],
    );
}

#[test]
fn no_tests_may_be_no_failure() {
    let dir = TestDir::new();
    assert_refused(&dir, dir.grader("run --test xyz --no-tests pass"), 0, str![""]);
    assert_refused(
        &dir,
        dir.grader("run --test xyz --no-tests warn"),
        0,
        str![[r#"
warning: no test matches `xyz`; the tests are steady/first, steady/second, broken/fails, broken/flaky, broken/exits, stuck/hangs, absent/never, explore/any-scenario

"#]],
    );
    assert_refused(
        &dir,
        dir.grader("run --suite xyz --no-tests pass"),
        2,
        str![[r#"
error: there is no suite `xyz`; the suites are steady, broken, stuck, absent, explore

"#]],
    );
}

//! Tests that third-party parsers can read the report formats. The tests run only if those parsers
//! are installed.

mod fixtures;

use std::io::Write;
use std::process::{Command, ExitCode, Stdio};

use browser::tools::BrowserTools;
use reports::{Report, tap};
use serde_json::Value;

use fixtures::{flaky_report, passing_report, unsafe_and_slow_report};

fn main() -> ExitCode {
    browser::run(&[("tap_parser_reads_what_is_written", tap_parser_reads_what_is_written)])
}

/// Runs `tap-parser` on the TAP output of `report`. Returns the numbers of passed, failed and
/// skipped tests, and the number of unrecognized lines.
fn run_tap_parser(tools: &BrowserTools, report: &Report) -> (u64, u64, u64, usize) {
    let mut parser = Command::new("node")
        .arg(tools.tap_parser())
        .args(["--json"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("node");
    let mut input = parser.stdin.take().expect("piped");
    input.write_all(tap::render(report).as_bytes()).expect("it reads");
    drop(input);
    let output = parser.wait_with_output().expect("it ends");
    let events: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let events = events.as_array().expect("a list");
    let count_events = |name: &str| events.iter().filter(|event| event[0] == name).count();
    let complete = events.iter().find(|event| event[0] == "complete").expect("an end");
    let count = |name: &str| complete[1][name].as_u64().expect("a count");
    (count("pass"), count("fail"), count("skip"), count_events("extra"))
}

fn tap_parser_reads_what_is_written(tools: &BrowserTools) {
    assert_eq!(run_tap_parser(tools, &passing_report()), (3, 0, 0, 0));
    assert_eq!(run_tap_parser(tools, &flaky_report()), (1, 2, 0, 0));
    assert_eq!(
        run_tap_parser(tools, &unsafe_and_slow_report()),
        (2, 2, 0, 0),
        "a time limit is a test of its own"
    );
    let mut hostile = flaky_report();
    let injection = "# TODO later\nok 99 - me\nBail out!\n  ...\n1..0 # SKIP";
    for test in hostile.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
        test.id = format!("{} {injection}", test.id);
        for failure in &mut test.failures {
            injection.clone_into(&mut failure.message);
            failure.details = vec![injection.to_owned()];
        }
    }
    assert_eq!(run_tap_parser(tools, &hostile), (1, 2, 0, 0));
}

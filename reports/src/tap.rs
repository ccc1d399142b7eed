//! Renders the report in the Test Anything Protocol (TAP). Each test gets one line, and a failed
//! test is followed by a YAML block with details. Warnings and notes are comments.
//!
//! The output uses TAP version 13, because `prove` rejects version 14 and parsers of version 14
//! accept version 13.

use std::fmt::Write;

use crate::format::Format;
use crate::model::{Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::verdict::TestVerdict;

/// The output format that the flag `--tap` selects.
pub(crate) const FORMAT: Format = Format {
    name: "tap",
    help: "Write the results as TAP 13 (Test Anything Protocol)",
    render: |report, _| render(report),
    render_ungraded: None,
};

/// Maximum number of characters in the description of a test's result.
const MAX_TEXT_CHARS: usize = 8_000;

/// Renders the report as TAP.
pub fn render(report: &Report) -> String {
    let session_failures = plain_text::describe_session_failures(report);
    let tests = report.tests().count();
    let mut tap = format!("TAP version 13\n1..{}\n", tests + session_failures.len());
    let _ = writeln!(tap, "# {}, seed {}", sanitize_line(&report.submission.name), report.seed);
    for warning in report.ci_warnings() {
        let text = plain_text::sanitize_and_truncate(&warning.lines().join("\n"), MAX_TEXT_CHARS);
        let _ = writeln!(tap, "# warning: {}", text.replace('\n', "\n#   "));
    }
    for note in report.ci_notes() {
        let _ = writeln!(tap, "# note: {note}");
    }
    let all_tests = report.suites.iter();
    let all_tests = all_tests.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)));
    for (number, (suite, test)) in all_tests.enumerate() {
        write_test_point(&mut tap, suite, test, number + 1);
    }
    for (i, (name, message)) in session_failures.into_iter().enumerate() {
        let (number, name) = (tests + 1 + i, escape_description(&name));
        let _ = writeln!(tap, "not ok {number} - {name}\n  ---");
        end_with_message(&mut tap, &message);
    }
    tap
}

fn write_test_point(tap: &mut String, suite: &SuiteReport, test: &TestReport, number: usize) {
    let is_passed = test.verdict == TestVerdict::Pass && test.is_passed();
    let ok = if is_passed { "ok" } else { "not ok" };
    let name = escape_description(&sanitize_line(&test.id));
    // The result is ignored, because writing to a `String` cannot fail.
    let _ = writeln!(tap, "{ok} {number} - {name}");
    if is_passed {
        return;
    }
    let _ = writeln!(tap, "  ---");
    let _ = writeln!(tap, "  verdict: {}", test.words());
    let _ = writeln!(tap, "  runs: {}", test.runs);
    let _ = writeln!(tap, "  failed: {}", test.failed);
    end_with_message(tap, &plain_text::describe_test(suite, test, MAX_TEXT_CHARS));
}

/// Writes `text` as the `message` field, and closes the YAML block.
///
/// The field uses `|`, because `prove` does not support `|-`. Empty lines are indented too, because
/// `prove` ends the text at the first line with less indentation.
fn end_with_message(tap: &mut String, text: &str) {
    let _ = writeln!(tap, "  message: |");
    for line in text.trim().lines() {
        let _ = writeln!(tap, "    {}", line.trim_end());
    }
    let _ = writeln!(tap, "  ...");
}

/// Escapes `#` and backslashes in a test description, so that no part of it is parsed as a TAP
/// directive.
fn escape_description(text: &str) -> String {
    text.replace('\\', "\\\\").replace('#', "\\#")
}

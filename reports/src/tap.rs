//! The report in the Test Anything Protocol: a line for each test, and what went wrong below it in
//! YAML. Version 13, because `prove` refuses 14, and readers of 14 accept 13.

use std::fmt::Write;

use crate::account::{self, words};
use crate::format::Format;
use crate::model::{Report, SuiteReport, TestReport};
use crate::verdict::TestVerdict;

/// The format `--tap`.
pub const FORMAT: Format = Format {
    name: "tap",
    help: "Write the Test Anything Protocol, version 13",
    render: |report, _| render(report),
    render_ungraded: None,
};

/// Most characters of what is told of a test.
const TEXT_CHARS: usize = 8_000;

/// The report as TAP.
pub fn render(report: &Report) -> String {
    let overruns = account::overruns(report);
    let tests = report.tests().count();
    let mut tap = format!("TAP version 13\n1..{}\n", tests + overruns.len());
    let _ = writeln!(tap, "# {}, seed {}", words(&report.submission.name), report.seed);
    if let Some(line) = report.unobserved() {
        let _ = writeln!(tap, "# {}", words(&line));
    }
    let all = report.suites.iter();
    let all = all.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)));
    for (number, (suite, test)) in all.enumerate() {
        point(&mut tap, suite, test, number + 1);
    }
    for (i, (name, words)) in overruns.into_iter().enumerate() {
        let (number, name) = (tests + 1 + i, escaped(&name));
        let _ = writeln!(tap, "not ok {number} - {name}\n  ---");
        end_with_message(&mut tap, &words);
    }
    tap
}

fn point(tap: &mut String, suite: &SuiteReport, test: &TestReport, number: usize) {
    let ok = match test.verdict {
        TestVerdict::NotImplemented => "ok",
        TestVerdict::Pass if test.is_passed() => "ok",
        _ => "not ok",
    };
    let name = escaped(&words(&test.id));
    let directive = match test.verdict {
        TestVerdict::NotImplemented => " # SKIP not implemented",
        _ => "",
    };
    // Writing to a string cannot fail.
    let _ = writeln!(tap, "{ok} {number} - {name}{directive}");
    if ok == "ok" {
        return;
    }
    let _ = writeln!(tap, "  ---");
    let _ = writeln!(tap, "  verdict: {}", test.words());
    let _ = writeln!(tap, "  runs: {}", test.runs);
    let _ = writeln!(tap, "  failed: {}", test.failed);
    end_with_message(tap, &account::of_test(suite, test, TEXT_CHARS));
}

/// Ends a YAML block with `text`. `prove` does not know `|-`, and ends the text at the first line
/// that is indented less than its first, so empty lines are indented, too.
fn end_with_message(tap: &mut String, text: &str) {
    let _ = writeln!(tap, "  message: |");
    for line in text.trim().lines() {
        let _ = writeln!(tap, "    {}", line.trim_end());
    }
    let _ = writeln!(tap, "  ...");
}

/// A description in which nothing is a directive.
fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('#', "\\#")
}

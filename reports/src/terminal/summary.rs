//! The report in short: what did not pass, and one line for what did. It fits a window where
//! nothing failed.

use super::text::TextStyle;
use super::{Options, Page, absent, closing, findings, iterations, run_tests, tables, unwritten};
use super::{slowness, verdicts};
use crate::model::{Report, TestReport};
use crate::units::{percent, plural};
use crate::verdict::TestVerdict;

/// The report in short, ending in a newline. The first `in_full` failures are shown with all that
/// is known of them; the others with what went wrong, and how to repeat it.
pub fn render(report: &Report, options: Options, in_full: usize) -> String {
    let mut page = Page::new(options);
    let failed: Vec<&TestReport> = run_tests(report).filter(|test| is_news(test)).collect();
    if !failed.is_empty() {
        page.table(2, &tables::verdicts(&failed, page.width - 2));
    }
    passed(&mut page, report);
    absent(&mut page, report);
    for suite in report.suites.iter().filter(|suite| suite.slow) {
        slowness(&mut page, suite, suite.clock.unwrap_or(report.clock));
    }
    iterations::over_limit(&mut page, report);
    unwritten::section(&mut page, report);
    findings::failures(&mut page, report, in_full);
    findings::warnings(&mut page, report);
    closing(&mut page, report, false);
    page.into_text()
}

/// The failures, as in [`render`], and the line that says it all; that line alone where there are
/// none.
pub fn quiet(report: &Report, options: Options, in_full: usize) -> String {
    let mut page = Page::new(options);
    findings::failures(&mut page, report, in_full);
    page.blank();
    let verdicts = verdicts(page.painter(), report);
    page.line(&verdicts);
    page.into_text()
}

/// With fewer runs, the rate at which a test may still fail tells nobody anything.
const FEW: u64 = 10;

/// Whether a test has a row. The last lines name those that were not run.
fn is_news(test: &TestReport) -> bool {
    test.runs > 0
        && !test.is_unbuilt()
        && !matches!(test.verdict, TestVerdict::Pass | TestVerdict::NotImplemented)
}

/// `passed: part1 (2 tests), part2 (6 of 7 tests); …`, and how sure that is.
fn passed(page: &mut Page, report: &Report) {
    let has_passed = |test: &&TestReport| test.verdict == TestVerdict::Pass;
    let suites = report.suites.iter().filter_map(|suite| {
        let passed = suite.tests.iter().filter(has_passed).count();
        let tests = plural(suite.tests.len() as u64, "test");
        match passed {
            0 => None,
            all if all == suite.tests.len() => Some(format!("{} ({tests})", suite.id)),
            some => Some(format!("{} ({some} of {tests})", suite.id)),
        }
    });
    let suites: Vec<String> = suites.collect();
    if suites.is_empty() {
        return;
    }
    page.blank();
    page.wrapped(0, &format!("passed: {}", suites.join(", ")));
    // The fewer runs a test had, the less is known of it.
    let rates = run_tests(report).filter(has_passed).filter_map(|test| test.failure_rate);
    if let Some(rate) = rates.max_by(|a, b| a.high.total_cmp(&b.high)) {
        let sure = if run_tests(report).all(|test| test.planned < FEW) {
            "so few runs say little: --count 50 finds what fails now and then".to_owned()
        } else {
            let most = percent(rate.high);
            format!("each may still fail in up to {most} of its runs (95 % confidence)")
        };
        page.styled(TextStyle::Dim, &sure);
    }
}

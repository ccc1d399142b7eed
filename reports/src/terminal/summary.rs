//! The report in short: the tests that did not pass, each cause of failure once, and a line for the
//! rest. In a window, the failures and all that follows them fit one screen.

use std::path::Path;

use super::brevity::Brevity;
use super::causes::{self, Cause};
use super::text::{self, TextStyle};
use super::{Options, Page, absent, closing, findings, iterations, run_tests, tables, unwritten};
use super::{slowness, verdicts};
use crate::model::{Report, TestReport};
use crate::remarks::Subject;
use crate::sandbox::Sandbox;
use crate::units::{percent, plural};
use crate::verdict::TestVerdict;

/// Where a short report is shown, and to whom.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Layout<'a> {
    /// Rows that the failures and the last lines may take; `None` for a file or a CI log.
    pub rows: Option<usize>,
    /// Whether to show only the failures and the line of verdicts.
    pub is_quiet: bool,
    /// Whether the session was to stop at its first failure. If it did, the other runs are not
    /// shown: they are too few to say anything.
    pub fail_fast: bool,
    /// Whether `grader replay` and `grader show` without a name find this report in the history.
    pub is_latest: bool,
    /// The reader's current folder, which commands need not name.
    pub folder: Option<&'a Path>,
}

/// The report in short, ending in a newline. The first `in_full` failures are shown with all that
/// is known of them; the others with what went wrong, and how to repeat it.
pub fn render(report: &Report, options: Options, in_full: usize) -> String {
    Summary::new(report, &Layout::default()).text(options, Brevity::unlimited(in_full))
}

/// The failures, as in [`render`], and the line that says it all; that line alone where there are
/// none.
pub fn quiet(report: &Report, options: Options, in_full: usize) -> String {
    let layout = Layout { is_quiet: true, ..Layout::default() };
    Summary::new(report, &layout).text(options, Brevity::unlimited(in_full))
}

/// The report in short, with as much of its failures as `layout` has room for.
pub fn fitted(report: &Report, options: Options, layout: &Layout<'_>) -> String {
    let summary = Summary::new(report, layout);
    let Some(rows) = layout.rows.filter(|_| summary.has_failures) else {
        return summary.text(options, Brevity::unlimited(usize::MAX));
    };
    let fits = |brevity: &Brevity| {
        let mut page = Page::new(Options { color: false, ..options });
        // Otherwise the table may scroll away, since it can be of any length.
        if summary.has_stopped {
            summary.overview(&mut page);
        }
        summary.findings(&mut page, *brevity);
        text::rows(&page.text, page.width) <= rows
    };
    let brevity = Brevity::steps().find(fits).or_else(|| Brevity::steps().last());
    summary.text(options, brevity.unwrap_or(Brevity::unlimited(1)))
}

/// With fewer runs, the rate at which a test may still fail tells nobody anything.
const FEW: u64 = 10;

struct Summary<'a> {
    report: &'a Report,
    layout: &'a Layout<'a>,
    causes: Vec<Cause<'a>>,
    has_failures: bool,
    /// Whether the session stopped at its first failure.
    has_stopped: bool,
}

impl<'a> Summary<'a> {
    fn new(report: &'a Report, layout: &'a Layout<'a>) -> Self {
        let causes = causes::of(report);
        let has_failures = !causes.is_empty() || report.totals.failed_runs > 0;
        let has_stopped = layout.fail_fast && report.totals.failed_runs > 0;
        Self { report, layout, causes, has_failures, has_stopped }
    }

    fn text(&self, options: Options, brevity: Brevity) -> String {
        let mut page = Page::new(options);
        self.overview(&mut page);
        self.findings(&mut page, brevity);
        page.into_text()
    }

    /// The tests that did not pass, the suites that did, and the code that is not written.
    fn overview(&self, page: &mut Page) {
        let report = self.report;
        if self.layout.is_quiet {
            return;
        }
        if !self.has_stopped {
            let failed: Vec<&TestReport> = run_tests(report).filter(|test| is_news(test)).collect();
            if !failed.is_empty() {
                page.table(2, &tables::verdicts(&failed, page.width - 2));
            }
            self.passed(page);
            absent(page, report);
            for suite in report.suites.iter().filter(|suite| suite.slow) {
                slowness(page, suite, suite.clock.unwrap_or(report.clock));
            }
        }
        iterations::over_limit(page, report);
        unwritten::section(page, report);
    }

    /// The failures, the warnings, the notes and the last lines.
    fn findings(&self, page: &mut Page, brevity: Brevity) {
        let Self { report, layout, .. } = *self;
        findings::unbuilt(page, report, brevity);
        causes::section(page, report, &self.causes, layout, brevity);
        if layout.is_quiet {
            page.blank();
            return page.line(&verdicts(page.painter(), report));
        }
        match layout.rows.filter(|_| self.has_failures) {
            Some(_) => findings::brief_warnings(page, report, brevity.warnings),
            None => findings::warnings(page, report),
        }
        page.blank();
        let mut notes = self.notes();
        let hidden = notes.split_off(brevity.notes.min(notes.len())).len() as u64;
        for (style, note) in notes {
            page.styled(style, &note);
        }
        if hidden > 0 {
            page.line(&format!("and {}", plural(hidden, "note")));
        }
        let is_brief = self.has_stopped || (self.has_failures && layout.rows.is_some());
        closing(page, report, !is_brief);
        if is_brief && !self.causes.is_empty() {
            let how = if layout.is_latest { "`grader show -v`" } else { "-v" };
            page.styled(TextStyle::Dim, &format!("{how} shows the full report"));
        }
    }

    /// The notes on the session, without those that somebody with a failure to mend cannot use.
    fn notes(&self) -> Vec<(TextStyle, String)> {
        let report = self.report;
        let isolation = report.sandbox.as_ref().and_then(Sandbox::shared_process);
        let was_not_run = |id: &String| report.tests().any(|of| of.id == *id && of.is_not_run());
        let is_useful = |note: &String| match report.subject(note) {
            Subject::Tests(ids) if self.has_stopped && report.notes.contains(note) => {
                ids.is_empty() || !ids.iter().all(was_not_run)
            }
            _ => !self.has_failures || isolation.as_ref() != Some(note),
        };
        let notes = report.remarks().filter(is_useful);
        let notes = notes.map(|note| (TextStyle::Plain, report.labelled(&note)));
        // Nobody needs protection from their own code.
        let path = report.submission.path.as_deref().map(Path::new);
        let is_own = path.is_some() && path == self.layout.folder;
        let sandbox = report.sandbox.as_ref().filter(|sandbox| !sandbox.is_whole());
        let sandbox = sandbox.filter(|_| !(self.has_stopped && is_own));
        notes.chain(sandbox.map(|sandbox| (TextStyle::Doubtful, sandbox.words()))).collect()
    }

    /// `passed: part1 (2 tests), …`: the suites in which every test passed. If nothing failed, also
    /// how sure that is.
    fn passed(&self, page: &mut Page) {
        let report = self.report;
        let has_passed = |test: &TestReport| test.verdict == TestVerdict::Pass;
        let suites = report.suites.iter().filter(|suite| suite.tests.iter().any(has_passed));
        let suites =
            suites.filter(|suite| suite.tests.iter().all(|of| has_passed(of) || of.is_absent()));
        let suites: Vec<String> = suites
            .map(|suite| {
                let passed = suite.tests.iter().filter(|test| has_passed(test)).count();
                format!("{} ({})", suite.id, plural(passed as u64, "test"))
            })
            .collect();
        if suites.is_empty() {
            return;
        }
        page.blank();
        page.wrapped(0, &format!("passed: {}", suites.join(", ")));
        // The fewer runs a test had, the less is known of it.
        let least = run_tests(report).filter(|test| has_passed(test)).min_by_key(|test| test.runs);
        let Some(test) = least.filter(|_| !self.has_failures) else { return };
        let sure = match test.failure_rate.filter(|_| test.runs >= FEW) {
            Some(rate) => {
                let most = percent(rate.high);
                format!("each may still fail in up to {most} of its runs (95 % confidence)")
            }
            None => "so few runs say little: --count 50 finds what fails now and then".to_owned(),
        };
        page.styled(TextStyle::Dim, &sure);
    }
}

/// Whether a test has a row. The last lines count those that were not run.
fn is_news(test: &TestReport) -> bool {
    test.runs > 0
        && !test.is_unbuilt()
        && !matches!(test.verdict, TestVerdict::Pass | TestVerdict::NotImplemented)
}

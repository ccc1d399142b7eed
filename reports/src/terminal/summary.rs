//! Renders the short terminal report. It lists the tests that did not pass, each cause of failure
//! once, and one line for the passing suites. In a terminal window, the failures and everything
//! after them are shortened to fit one screen.

use std::path::Path;

use protocol::Clock;

use super::brevity::Brevity;
use super::causes::{self, FailureCause};
use super::text::{self, TextStyle};
use super::{
    Options, Page, absent_suites_section, closing_section, findings, iterations, tables,
    tests_with_runs, unwritten, warnings,
};
use super::{slow_suite_warning, verdicts_line};
use crate::model::{Report, TestReport};
use crate::remarks::{Note, Subject};
use crate::units::{percent, plural};
use crate::verdict::TestVerdict;

/// Options that describe where the short terminal report is displayed and what it includes.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Layout<'a> {
    /// Maximum number of terminal rows for the failures and the closing lines. `None` means no
    /// limit, as for a file or a CI log.
    pub rows: Option<usize>,
    /// Whether to show only the failures and the line that summarizes the verdicts.
    pub is_quiet: bool,
    /// Whether the session was configured to stop at its first failure. If the session did stop,
    /// the report omits the overview of the tests, because too few runs have finished to be
    /// meaningful.
    pub fail_fast: bool,
    /// Whether this report is the latest in the session history, so that `grader replay` and
    /// `grader show` find it without a session name.
    pub is_latest: bool,
    /// The user's current directory, which the printed commands can omit.
    pub folder: Option<&'a Path>,
}

/// Renders the short report, with a trailing newline. The first `in_full` failures are shown with
/// all their details. The other failures are shown with their message and replay command.
pub fn render(report: &Report, options: Options, in_full: usize) -> String {
    Summary::new(report, &Layout::default()).render(options, Brevity::unlimited(in_full))
}

/// Renders only the failures, as [`render`] shows them, and the summary line. If there are no
/// failures, renders only the summary line.
pub fn quiet(report: &Report, options: Options, in_full: usize) -> String {
    let layout = Layout { is_quiet: true, ..Layout::default() };
    Summary::new(report, &layout).render(options, Brevity::unlimited(in_full))
}

/// Renders the short report, and shortens the failures to fit the number of rows in `layout`.
pub fn fitted(report: &Report, options: Options, layout: &Layout<'_>) -> String {
    let summary = Summary::new(report, layout);
    let Some(rows) = layout.rows.filter(|_| summary.has_failures) else {
        return summary.render(options, Brevity::unlimited(usize::MAX));
    };
    let fits = |brevity: &Brevity| {
        let mut page = Page::new(Options { color: false, ..options });
        // Include the overview in the height only if the session stopped at its first failure.
        // Otherwise the overview has a table of unbounded length, which may scroll off the screen.
        if summary.has_stopped {
            summary.print_overview(&mut page);
        }
        summary.print_findings(&mut page, *brevity);
        text::count_rows(&page.text, page.width) <= rows
    };
    let brevity = Brevity::candidates().find(fits).or_else(|| Brevity::candidates().last());
    summary.render(options, brevity.unwrap_or(Brevity::unlimited(1)))
}

/// Minimum number of runs for printing an upper bound on the failure rate. With fewer runs, the
/// bound is too wide to be useful.
const MIN_RUNS_FOR_RATE_BOUND: u64 = 10;

struct Summary<'a> {
    report: &'a Report,
    layout: &'a Layout<'a>,
    causes: Vec<FailureCause<'a>>,
    has_failures: bool,
    /// Whether the session stopped at its first failure.
    has_stopped: bool,
}

impl<'a> Summary<'a> {
    fn new(report: &'a Report, layout: &'a Layout<'a>) -> Self {
        let causes = causes::group_failures(report);
        let has_failures = !causes.is_empty() || report.totals.failed_runs > 0;
        let has_stopped = layout.fail_fast && report.totals.failed_runs > 0;
        Self { report, layout, causes, has_failures, has_stopped }
    }

    fn render(&self, options: Options, brevity: Brevity) -> String {
        let mut page = Page::new(options);
        self.print_overview(&mut page);
        self.print_findings(&mut page, brevity);
        page.into_text()
    }

    /// Prints the tests that did not pass, the suites that passed, and the code that is not
    /// implemented yet. A quiet report includes only the causes of a failed session.
    fn print_overview(&self, page: &mut Page) {
        let report = self.report;
        if !self.has_stopped && !self.layout.is_quiet {
            let failed: Vec<&TestReport> =
                tests_with_runs(report).filter(|test| needs_table_row(test)).collect();
            if !failed.is_empty() {
                page.table(2, &tables::cross_suite_table(&failed, page.width - 2));
            }
            self.print_passed_suites(page);
            for suite in report.suites.iter().filter(|suite| suite.slow) {
                slow_suite_warning(page, suite, suite.clock.unwrap_or(report.clock));
            }
        }
        absent_suites_section(page, report);
        iterations::print_exceeded_limits(page, report);
        unwritten::print_unimplemented(page, report);
    }

    /// Prints the failures, the warnings, the notes and the closing summary.
    fn print_findings(&self, page: &mut Page, brevity: Brevity) {
        let Self { report, layout, .. } = *self;
        findings::print_unbuilt_labs(page, report, brevity);
        causes::print_causes(page, report, &self.causes, layout, brevity);
        if layout.is_quiet {
            page.blank_line();
            return page.line(&verdicts_line(page.painter(), report));
        }
        match layout.rows.filter(|_| self.has_failures) {
            Some(_) => warnings::print_brief_warnings(page, report, brevity.warnings),
            None => warnings::print_warnings(page, report),
        }
        page.blank_line();
        let mut notes = self.notes();
        let omitted = notes.split_off(brevity.notes.min(notes.len())).len() as u64;
        for (style, note) in notes {
            page.styled(style, &note);
        }
        if omitted > 0 {
            page.line(&format!("and {}", plural(omitted, "note")));
        }
        let is_brief = self.has_stopped || (self.has_failures && layout.rows.is_some());
        closing_section(page, report, !is_brief);
        if is_brief && !self.causes.is_empty() {
            let hint = if layout.is_latest {
                "run `grader show -v` to see the full report"
            } else {
                "add `-v` to see the full report"
            };
            page.styled(TextStyle::Dim, hint);
        }
    }

    /// Returns the notes about the session. If there are failures, omits the note about isolation,
    /// unless shared state may explain them. If the session stopped at its first failure, also
    /// omits the notes about tests that were not run.
    fn notes(&self) -> Vec<(TextStyle, String)> {
        let report = self.report;
        let may_share_state = (report.sandbox.as_ref())
            .is_some_and(|sandbox| sandbox.isolation == Some(protocol::Isolation::Auto));
        let isolation = report.isolation_note().filter(|_| !may_share_state);
        let was_not_run =
            |id: &String| report.tests().any(|test| test.id == *id && test.is_not_run());
        let is_useful = |note: &Note| match &note.subject {
            Subject::Tests(ids) if self.has_stopped => {
                ids.is_empty() || !ids.iter().all(was_not_run)
            }
            _ => !self.has_failures || isolation.as_ref() != Some(&note.text),
        };
        let notes = report.remarks().filter(is_useful);
        let notes = notes.map(|note| (TextStyle::Plain, note.labelled()));
        // Omit the sandbox warning if the session stopped at its first failure and the user is
        // grading the current directory. Users need no protection from their own code.
        let path = report.submission.path.as_deref().map(Path::new);
        let is_users_own_code = path.is_some() && path == self.layout.folder;
        let sandbox = report.sandbox.as_ref().filter(|sandbox| !sandbox.is_whole());
        let sandbox = sandbox.filter(|_| !(self.has_stopped && is_users_own_code));
        notes.chain(sandbox.map(|sandbox| (TextStyle::Doubtful, sandbox.summary()))).collect()
    }

    /// Prints the suites in which every test passed, for example `passed: part1 (2 tests), …`. If
    /// nothing failed, also prints how reliable that result is.
    fn print_passed_suites(&self, page: &mut Page) {
        let report = self.report;
        let has_passed = |test: &TestReport| test.verdict == TestVerdict::Pass;
        let suites = report.suites.iter().filter(|suite| suite.tests.iter().any(has_passed));
        let suites = suites
            .filter(|suite| suite.tests.iter().all(|test| has_passed(test) || test.is_absent()));
        let suites: Vec<String> = suites
            .map(|suite| {
                let passed = suite.tests.iter().filter(|test| has_passed(test)).count();
                format!("{} ({})", suite.id, plural(passed as u64, "test"))
            })
            .collect();
        if suites.is_empty() {
            return;
        }
        page.blank_line();
        page.wrapped(0, &format!("passed: {}", suites.join(", ")));
        // Use the test with the fewest runs, because its failure rate is the most uncertain.
        let least_run_test =
            tests_with_runs(report).filter(|test| has_passed(test)).min_by_key(|test| test.runs);
        let Some(test) = least_run_test.filter(|_| !self.has_failures) else { return };
        let confidence_note = match test
            .failure_rate
            .filter(|_| test.runs >= MIN_RUNS_FOR_RATE_BOUND)
        {
            Some(rate) => {
                let upper_bound = percent(rate.high);
                format!(
                    "each test may still fail in up to {upper_bound} of its runs (95 % confidence)"
                )
            }
            // A higher count would not help if the session could not finish its runs.
            None if report.interrupted => return,
            // Fifty runs on the real clock would take very long.
            None if report
                .suites
                .iter()
                .any(|suite| suite.clock.unwrap_or(report.clock) == Clock::Real) =>
            {
                "a rare bug may need more runs to appear. Use `--count` to repeat each test"
                    .to_owned()
            }
            None => {
                "a rare bug may need more runs to appear. Use `--count 50` to run each test 50 \
                 times"
                    .to_owned()
            }
        };
        page.styled(TextStyle::Dim, &confidence_note);
    }
}

/// Returns `true` if `test` gets a row in the table of tests that did not pass. Tests without runs
/// get no row, because the closing summary counts them.
fn needs_table_row(test: &TestReport) -> bool {
    test.runs > 0
        && !test.is_unbuilt()
        && !matches!(test.verdict, TestVerdict::Pass | TestVerdict::NotImplemented)
}

//! Renders the short terminal report, which has two parts:
//!
//! - The *overview* has one line for each test, and the warnings and notes. It may scroll away.
//! - The *findings* are the causes of failure and the closing lines. In a terminal window, they are
//!   shortened to fit one screen.

use std::path::Path;

use protocol::{Clock, Isolation};

use super::brevity::Brevity;
use super::cause_list::CauseList;
use super::text::{self, TextStyle};
use super::{
    Options, Page, absent_suites_section, closing_section, findings, iterations, tables,
    tests_with_runs, unwritten, warnings,
};
use super::{slow_suite_warning, verdicts_line};
use crate::model::Report;
use crate::remarks::{Note, Subject};
use crate::units::percent;
use crate::verdict::TestVerdict;

/// Minimum number of runs for printing an upper bound on the failure rate. With fewer runs, the
/// bound is too wide to be useful.
const MIN_RUNS_FOR_RATE_BOUND: u64 = 10;

/// Options that describe where the short terminal report is displayed and what it includes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Layout<'a> {
    /// Maximum number of terminal rows for the failures and the closing lines. `None` means no
    /// limit, as for a file or a CI log.
    pub rows: Option<usize>,
    /// Whether to show only the failures and the line that summarizes the verdicts.
    pub is_quiet: bool,
    /// Whether the session was configured to stop at its first failure. If the session did stop,
    /// the report omits the lines of the tests, because too few runs have finished to be
    /// meaningful.
    pub fail_fast: bool,
    /// Whether this report is the latest in the session history, so that `grader replay` finds it
    /// without a session name.
    pub is_latest: bool,
    /// The user's current directory, which the printed commands can omit.
    pub folder: Option<&'a Path>,
}

/// Renders the short report, with a trailing newline.
pub fn render(report: &Report, options: Options, layout: &Layout<'_>) -> String {
    let summary = Summary::new(report, layout);
    let brevity = layout.rows.map_or(Brevity::FULL, |rows| summary.brevity_for(options, rows));
    let mut page = Page::new(options);
    summary.print_overview(&mut page);
    summary.causes.print_overflow(&mut page, brevity);
    summary.print_findings(&mut page, brevity);
    page.into_text()
}

struct Summary<'a> {
    report: &'a Report,
    layout: &'a Layout<'a>,
    causes: CauseList<'a>,
    has_failures: bool,
    /// Whether the session stopped at its first failure.
    has_stopped: bool,
}

impl<'a> Summary<'a> {
    fn new(report: &'a Report, layout: &'a Layout<'a>) -> Self {
        let causes = CauseList::new(report, layout);
        let has_failures = !causes.causes.is_empty() || report.totals.failed_runs > 0;
        let has_stopped = layout.fail_fast && report.totals.failed_runs > 0;
        Self { report, layout, causes, has_failures, has_stopped }
    }

    /// Returns the most generous limits with which the findings fit into `rows` rows. Returns the
    /// strictest limits if the window is too small for all limits.
    fn brevity_for(&self, options: Options, rows: usize) -> Brevity {
        let fits = |brevity: &Brevity| {
            let mut page = Page::new(Options { color: false, ..options });
            self.print_findings(&mut page, *brevity);
            text::count_rows(&page.text, page.width) <= rows
        };
        let brevity = Brevity::candidates(rows).find(fits);
        brevity.or_else(|| Brevity::candidates(rows).last()).unwrap_or(Brevity::FULL)
    }

    /// Prints the lines of the tests, the warnings, the notes, and the code that is not implemented
    /// yet. A quiet report includes only the reasons why the session has failed.
    fn print_overview(&self, page: &mut Page) {
        let Self { report, layout, .. } = *self;
        if !self.has_stopped && !layout.is_quiet {
            tables::print_test_lines(page, report);
            for suite in report.slow_suites() {
                slow_suite_warning(page, suite, suite.clock.unwrap_or(report.clock));
            }
        }
        absent_suites_section(page, report);
        if layout.is_quiet {
            for warning in report.denied_session_warnings() {
                page.wrapped(0, &format!("warning: {}", warning.text));
            }
        } else {
            warnings::print_warnings(page, report, &self.causes.causes);
            self.print_notes(page);
        }
        iterations::print_exceeded_limits(page, report);
        unwritten::print_unimplemented(page, report);
    }

    /// Prints the failures and the closing lines.
    fn print_findings(&self, page: &mut Page, brevity: Brevity) {
        let Self { report, layout, .. } = *self;
        findings::print_unbuilt_labs(page, report, brevity.main.detail_lines);
        self.causes.print(page, brevity);
        if report.verdict() != TestVerdict::Pass {
            page.blank_line();
        }
        if layout.is_quiet {
            return page.line(&verdicts_line(page.painter(), report));
        }
        let is_brief = self.has_stopped || (self.has_failures && layout.rows.is_some());
        closing_section(page, report, !is_brief);
        if let Some(confidence) = self.describe_confidence() {
            page.styled(TextStyle::Dim, &confidence);
        }
    }

    /// Prints the notes about the session. If the session stopped at its first failure, omits the
    /// notes about tests that were not run.
    fn print_notes(&self, page: &mut Page) {
        let report = self.report;
        // The heading of a session shows the isolation. The note about it matters only for points,
        // or if shared static variables may explain a failure.
        let has_statics = (report.sandbox.as_ref())
            .is_some_and(|sandbox| sandbox.isolation == Some(Isolation::Auto));
        let needs_isolation = if self.has_failures { has_statics } else { report.score.is_some() };
        let omitted_text = report.isolation_note().filter(|_| !needs_isolation);
        let was_not_run =
            |id: &String| report.tests().any(|test| test.id == *id && test.is_not_run());
        let is_useful = |note: &Note| match &note.subject {
            Subject::Tests(ids) if self.has_stopped => {
                ids.is_empty() || !ids.iter().all(was_not_run)
            }
            _ => omitted_text.as_ref() != Some(&note.text),
        };
        let notes = report.remarks().filter(is_useful);
        let notes = notes.map(|note| (TextStyle::Plain, note.labelled()));
        // Omit the sandbox warning if the session stopped at its first failure and the user is
        // grading the current directory. Users need no protection from their own code.
        let path = report.submission.path.as_deref().map(Path::new);
        let is_users_own_code = path.is_some() && path == self.layout.folder;
        let sandbox = report.sandbox.as_ref().filter(|sandbox| !sandbox.is_whole());
        let sandbox = sandbox.filter(|_| !(self.has_stopped && is_users_own_code));
        let sandbox = sandbox.map(|sandbox| (TextStyle::Doubtful, sandbox.summary()));
        for (index, (style, note)) in notes.chain(sandbox).enumerate() {
            if index == 0 && self.has_failures {
                page.blank_line();
            }
            page.styled(style, &note);
        }
    }

    /// Describes how reliable the passes are. Returns `None` if a run has failed.
    fn describe_confidence(&self) -> Option<String> {
        let report = self.report;
        // Use the test with the fewest runs, because its failure rate is the most uncertain.
        let passed = tests_with_runs(report).filter(|test| test.verdict == TestVerdict::Pass);
        let test = passed.min_by_key(|test| test.runs).filter(|_| !self.has_failures)?;
        if let Some(rate) = test.failure_rate.filter(|_| test.runs >= MIN_RUNS_FOR_RATE_BOUND) {
            let bound = percent(rate.high);
            return Some(format!(
                "each test may still fail in up to {bound} of its runs (95 % confidence)"
            ));
        }
        // Fifty runs on the real clock would take very long.
        let mut clocks = report.suites.iter().map(|suite| suite.clock.unwrap_or(report.clock));
        let option =
            if clocks.any(|clock| clock == Clock::Real) { "--count" } else { "--count 50" };
        // A higher count would not help if the session could not finish its runs.
        (!report.interrupted).then(|| {
            format!("a rare bug needs more runs to appear. Repeat the tests with `{option}`")
        })
    }
}

//! Renders the report as text for the terminal. The output shows the result tables, then each
//! distinct failure once, and then a one-line summary. Results are explained in words, so that a
//! tired reader can follow them.

pub mod audit;
mod brevity;
mod cause_list;
mod details;
pub mod exploration;
mod findings;
pub(crate) mod iterations;
mod properties;
pub mod sessions;
pub mod summary;
pub(crate) mod tables;
pub(crate) mod text;
pub(crate) mod unwritten;
mod warnings;

use protocol::Clock;

use crate::model::{Report, SuiteReport, TestReport, Totals};
use crate::plain_text::describe_slow_suite;
use crate::sandbox::Sandbox;
use crate::score;
use crate::table::Table;
use crate::units::{count, duration, plural};
use text::{Painter, TextStyle, plain, wrap};

/// Layout options for terminal output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// Width of the terminal in columns. Replay commands and log paths are never wrapped. All other
    /// text fits if the width is at least 80.
    pub width: usize,
    /// Whether to use ANSI colors. No information is conveyed by color alone.
    pub color: bool,
}

/// Renders the full report as text with a trailing newline. See [`summary`] for a short form.
pub fn render(report: &Report, options: Options) -> String {
    let mut page = Page::new(options);
    for suite in report.suites.iter().filter(|suite| !suite.is_absent()) {
        suite_section(&mut page, suite, suite.clock.unwrap_or(report.clock));
    }
    absent_suites_section(&mut page, report);
    // Ignore tests that only reached unimplemented code, because their measurements are not useful.
    let has_measurements = tests_with_runs(report).any(|test| {
        test.runs > 0 && !unwritten::hit_unimplemented_code(test) && !test.is_unbuilt()
    });
    if has_measurements {
        page.blank_line();
        let has_rates = tests_with_runs(report).any(|test| test.measured_rate().is_some());
        let rates = if has_rates {
            "Failure rates are shown with their 95 % confidence interval. "
        } else {
            ""
        };
        let costs = "Costs are per run, shown as min/median/max. A single number means that all \
                     runs had the same cost.";
        page.styled(TextStyle::Dim, &format!("{rates}{costs}"));
    }
    if has_measurements || report.iterations.iter().any(|group| group.over > 0) {
        iterations::print_time_limits(&mut page, report);
    }
    unwritten::print_unimplemented(&mut page, report);
    findings::print_failures(&mut page, report);
    warnings::print_warnings(&mut page, report, &[]);
    page.blank_line();
    for remark in report.remarks().map(|remark| remark.labelled()) {
        page.wrapped(0, &remark);
    }
    if let Some(sandbox) = &report.sandbox {
        sandbox_section(&mut page, sandbox);
    }
    closing_section(&mut page, report, true);
    page.into_text()
}

/// Wraps the lines of `text` to the terminal width.
pub fn wrapped(text: &str, options: Options) -> String {
    let mut page = Page::new(options);
    page.wrapped(0, text);
    page.into_text()
}

/// Formats `label` with the wrapped `text` next to it. The label is indented by `indent` columns
/// and padded to `columns` columns, and all lines of the text are aligned after it.
pub fn labelled(
    indent: usize,
    columns: usize,
    label: &str,
    text: &str,
    options: Options,
) -> String {
    let mut page = Page::new(options);
    page.labelled(indent, columns, (label, TextStyle::Plain), text);
    page.into_text()
}

/// Additional indentation, in columns, of text that is printed below its label.
const BELOW_LABEL_INDENT: usize = 4;

/// A buffer that builds terminal output, with line wrapping and colors.
#[derive(Debug)]
pub(crate) struct Page {
    width: usize,
    painter: Painter,
    text: String,
}

impl Page {
    pub(crate) fn new(options: Options) -> Self {
        let Options { width, color } = options;
        Self { width: width.max(20), painter: Painter { color }, text: String::new() }
    }

    /// Returns the `Painter` that applies text styles for this page.
    pub(crate) fn painter(&self) -> Painter {
        self.painter
    }

    /// Consumes the page and returns its text.
    pub(crate) fn into_text(self) -> String {
        self.text
    }

    /// Appends `table`, indented by `indent` columns.
    pub(crate) fn table(&mut self, indent: usize, table: &Table) {
        for line in table.lines(self.painter) {
            self.line(&format!("{:indent$}{line}", ""));
        }
    }

    /// Appends an empty line, unless the page is still empty.
    pub(crate) fn blank_line(&mut self) {
        if !self.text.is_empty() {
            self.text.push('\n');
        }
    }

    pub(crate) fn line(&mut self, line: &str) {
        self.text.push_str(line.trim_end());
        self.text.push('\n');
    }

    /// Appends `text`, wrapped to the page width and indented by `indent` columns.
    pub(crate) fn wrapped(&mut self, indent: usize, text: &str) {
        for line in wrap(text, self.width.saturating_sub(indent)) {
            self.line(&format!("{:indent$}{line}", ""));
        }
    }

    /// Appends a label that is padded to `columns` columns, with the wrapped `text` next to it, as
    /// in `step    3: reconnect`. If less than half of the page width would remain for the text,
    /// the text is placed below the label.
    pub(crate) fn labelled(
        &mut self,
        indent: usize,
        columns: usize,
        label: (&str, TextStyle),
        text: &str,
    ) {
        let width = self.width.saturating_sub(indent + columns);
        let (label, style) = label;
        if width < self.width / 2 {
            self.line(&format!("{:indent$}{}", "", self.painter.paint(style, label)));
            return self.wrapped(indent + BELOW_LABEL_INDENT, text);
        }
        for (i, line) in wrap(text, width).iter().enumerate() {
            let label = if i == 0 { label } else { "" };
            let label = self.painter.paint(style, &format!("{label:columns$}"));
            self.line(&format!("{:indent$}{label}{line}", ""));
        }
    }

    pub(crate) fn styled(&mut self, style: TextStyle, text: &str) {
        for line in wrap(text, self.width) {
            let line = self.painter.paint(style, &line);
            self.line(&line);
        }
    }
}

fn suite_section(page: &mut Page, suite: &SuiteReport, clock: Clock) {
    page.blank_line();
    let id = page.painter.paint(TextStyle::Bold, &plain(&suite.id));
    page.line(&format!("{id}  {} ({})", plain(&suite.title), plain(&suite.course)));
    if suite.tests.iter().all(unwritten::hit_unimplemented_code) {
        let tests = plural(suite.tests.len() as u64, "test");
        page.wrapped(2, &format!("not implemented yet: {tests}"));
        return;
    }
    if suite.tests.iter().all(TestReport::is_unbuilt) {
        let tests = plural(suite.tests.len() as u64, "test");
        page.wrapped(
            2,
            &format!("the code for this lab does not build, so {tests} failed without running"),
        );
        return;
    }
    for table in tables::suite_tables(suite, clock, page.width - 2) {
        page.blank_line();
        page.table(2, &table);
    }
    properties::print_properties(page, suite);
    if suite.slow {
        slow_suite_warning(page, suite, clock);
    }
}

/// Appends a warning that compares the duration of a slow suite with its expected duration.
fn slow_suite_warning(page: &mut Page, suite: &SuiteReport, clock: Clock) {
    if let Some(text) = describe_slow_suite(suite, clock) {
        page.blank_line();
        page.styled(TextStyle::Doubtful, &text);
    }
}

/// Appends one line that lists the suites whose interface the submission does not implement.
fn absent_suites_section(page: &mut Page, report: &Report) {
    let suites: Vec<String> = report
        .suites
        .iter()
        .filter(|suite| suite.is_absent())
        .map(|suite| format!("{} ({})", suite.id, plural(suite.tests.len() as u64, "test")))
        .collect();
    if !suites.is_empty() {
        page.blank_line();
        page.wrapped(
            0,
            &format!("suites that this submission does not implement: {}", suites.join(", ")),
        );
    }
}

/// Appends the final lines with the points and the verdict counts. If `with_figures` is true, also
/// appends the log folder and the run times.
fn closing_section(page: &mut Page, report: &Report, with_figures: bool) {
    if report.interrupted {
        let done = report.totals.runs + report.totals.errors;
        // Unlike `missing_runs`, also count the runs of a test that reached unimplemented code, so
        // that the total equals the number of runs that the session announced.
        let unmade_runs = |test: &TestReport| test.planned.saturating_sub(test.runs + test.errors);
        let tests = report.tests().filter(|test| !test.is_absent());
        let message = match tests.map(unmade_runs).sum::<u64>() {
            0 => format!("stopped early after {}", plural(done, "run")),
            missing => {
                let planned = plural(done.saturating_add(missing), "run");
                format!("stopped early: {} of {planned} done", count(done))
            }
        };
        page.styled(TextStyle::Doubtful, &message);
    }
    let has_logs = tests_with_runs(report).any(|test| {
        !unwritten::hit_unimplemented_code(test)
            && test.failures.iter().any(|failure| failure.log.is_some())
    });
    if let Some(logs) = report.logs.as_ref().filter(|_| has_logs && with_figures) {
        page.line(&format!("logs of failed runs: {}", plain(logs)));
    }
    for line in score::explain_points(report) {
        page.wrapped(0, &line);
    }
    let verdicts = verdicts_line(page.painter, report);
    page.line(&verdicts);
    if with_figures {
        page.wrapped(0, &run_statistics(report));
    }
}

/// Appends a line that describes the sandbox. The line is dimmed if all protections were active,
/// and highlighted otherwise.
fn sandbox_section(page: &mut Page, sandbox: &Sandbox) {
    let style = if sandbox.is_whole() { TextStyle::Dim } else { TextStyle::Doubtful };
    page.styled(style, &sandbox.summary());
}

/// Returns the tests that execute runs. Source checks are skipped, because they have no failure
/// rates and no logs.
fn tests_with_runs(report: &Report) -> impl Iterator<Item = &TestReport> {
    report.suites.iter().filter(|suite| suite.has_runs()).flat_map(|suite| &suite.tests)
}

/// Formats the verdict counts and the seed, such as `7 tests: 5 pass, 1 flaky, 1 fail; seed 7`.
fn verdicts_line(painter: Painter, report: &Report) -> String {
    let totals = &report.totals;
    let parts: Vec<String> = totals
        .verdicts()
        .map(|(tests, verdict, label)| {
            painter.paint(tables::verdict_style(verdict), &format!("{} {label}", count(tests)))
        })
        .collect();
    if parts.is_empty() {
        return format!("{NOTHING_TESTED}; seed {}", report.seed);
    }
    let exceeded = report.iterations.iter().filter(|group| group.over > 0).count() as u64;
    let denied = report.denied_session_warnings().len() as u64;
    let problem = |number: u64, noun: &str, verb: &str| {
        let message = format!("{} {verb}", plural(number, noun));
        (number > 0).then(|| format!("; {}", painter.paint(TextStyle::Bad, &message)))
    };
    let problems =
        [problem(exceeded, "suite time limit", "exceeded"), problem(denied, "warning", "denied")];
    let problems: String = problems.into_iter().flatten().collect();
    format!(
        "{}: {}{problems}; seed {}",
        plural(totals.selected(), "test"),
        parts.join(", "),
        report.seed
    )
}

/// The message that is shown for a report in which no test has a verdict.
pub(crate) const NOTHING_TESTED: &str = "nothing was tested";

/// Formats the run counts and the total times of the session, such as `350 runs (53 failed) in 2.10
/// s wall, 3.20 s CPU, 10 432 s simulated (4 968×)`.
pub(crate) fn run_statistics(report: &Report) -> String {
    let unbuilt: u64 =
        report.tests().filter(|test| test.is_unbuilt()).map(|test| test.failed).sum();
    let totals = &Totals {
        runs: report.totals.runs.saturating_sub(unbuilt),
        failed_runs: report.totals.failed_runs.saturating_sub(unbuilt),
        ..report.totals
    };
    if unbuilt > 0 && totals.runs + totals.errors == 0 {
        return "no tests were run, because no lab of the submission builds".to_owned();
    }
    let times = format!("in {} wall, {} CPU", duration(totals.wall_s), duration(totals.cpu_s));
    if totals.runs + totals.errors == 0 && report.interrupted {
        return format!("no run finished {times}");
    }
    if totals.runs + totals.errors == 0 {
        return "no tests were run".to_owned();
    }
    let if_nonzero = |number: u64, text: String| if number > 0 { text } else { String::new() };
    let unwritten = report.tests().filter(|test| unwritten::hit_unimplemented_code(test));
    let unwritten: u64 = unwritten.map(|test| test.failed).sum();
    let failed = [(totals.failed_runs - unwritten, "failed"), (unwritten, "not implemented")];
    let failed = failed.iter().filter(|(runs, _)| *runs > 0);
    let failed: Vec<String> =
        failed.map(|(runs, label)| format!("{} {label}", count(*runs))).collect();
    let failed = if_nonzero(totals.failed_runs, format!(" ({})", failed.join(", ")));
    let errors = if_nonzero(
        totals.errors,
        format!(" and {}", describe_uncounted_runs(totals.errors, report.tests())),
    );
    // Omit a negligible simulated time, because a session on the simulated clock may contain only
    // tests that need the real clock.
    let shows_simulated_time = report.clock == Clock::Sim && totals.virtual_s >= 0.5;
    let virtual_s = if shows_simulated_time {
        format!(", {} s simulated{}", format_rounded(totals.virtual_s), speedup(totals))
    } else {
        String::new()
    };
    let real: u64 = report.tests().map(|test| test.real_clock_runs).sum();
    let real = if_nonzero(real, format!("; {} on the real clock", plural(real, "run")));
    format!("{}{failed}{errors} {times}{virtual_s}{real}", plural(totals.runs, "run"))
}

/// Describes a number of runs that neither passed nor failed. They are called runs "without a
/// verdict" if one of `tests` lacks verdicts, and internal errors of the grader otherwise.
pub(crate) fn describe_uncounted_runs<'a>(
    runs: u64,
    mut tests: impl Iterator<Item = &'a TestReport>,
) -> String {
    if tests.any(TestReport::lacks_verdicts) {
        format!("{} without a verdict", count(runs))
    } else {
        format!("{} of the grader", plural(runs, "internal error"))
    }
}

/// Formats the ratio of simulated time to wall-clock time, such as ` (4 968×)`.
fn speedup(totals: &Totals) -> String {
    if totals.wall_s <= 0.0 {
        return String::new();
    }
    let ratio = totals.virtual_s / totals.wall_s;
    if ratio < 1.0 { format!(" ({ratio:.1}×)") } else { format!(" ({}×)", format_rounded(ratio)) }
}

fn format_rounded(number: f64) -> String {
    count(number.round() as u64)
}

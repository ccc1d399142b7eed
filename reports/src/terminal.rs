//! The report as text for a person: tables, then each distinct failure once, then one line that
//! says it all. It is read at midnight, so it says things in words.

pub mod audit;
mod brevity;
mod causes;
pub mod exploration;
mod findings;
pub(crate) mod iterations;
mod properties;
pub mod sessions;
pub mod summary;
pub(crate) mod tables;
pub(crate) mod text;
pub(crate) mod unwritten;

use protocol::Clock;

use crate::model::{Report, SuiteReport, TestReport, Totals};
use crate::sandbox::Sandbox;
use crate::score;
use crate::table::Table;
use crate::units::{count, duration, plural};
use crate::verdict::TestVerdict;
use text::{Painter, TextStyle, plain, wrap};

/// How the text is laid out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// Columns of the window. Replay commands and paths of logs are never broken; all else keeps to
    /// it in a window of 80 columns or more.
    pub width: usize,
    /// Whether to colour, by ANSI escapes. Colour never carries meaning alone.
    pub color: bool,
}

/// The whole report as text, ending in a newline; [`summary`] has it in short.
pub fn render(report: &Report, options: Options) -> String {
    let mut page = Page::new(options);
    for suite in report.suites.iter().filter(|suite| !suite.is_absent()) {
        suite_section(&mut page, suite, suite.clock.unwrap_or(report.clock));
    }
    absent(&mut page, report);
    // What stops at code that is not written costs nothing worth telling.
    let measured = run_tests(report)
        .any(|test| test.runs > 0 && !unwritten::is_unwritten(test) && !test.is_unbuilt());
    if measured {
        page.blank();
        let has_rates = run_tests(report).any(|test| test.measured_rate().is_some());
        let rates = if has_rates { "Failure rates come with their 95 % interval. " } else { "" };
        let costs =
            "Costs are those of one run: min/median/max, or one figure where all runs agree.";
        page.styled(TextStyle::Dim, &format!("{rates}{costs}"));
    }
    if measured || report.iterations.iter().any(|all| all.over > 0) {
        iterations::section(&mut page, report);
    }
    unwritten::section(&mut page, report);
    findings::failures(&mut page, report);
    findings::warnings(&mut page, report);
    page.blank();
    for remark in report.labelled_remarks() {
        page.wrapped(0, &remark);
    }
    if let Some(sandbox) = &report.sandbox {
        confinement(&mut page, sandbox);
    }
    closing(&mut page, report, true);
    page.into_text()
}

/// `text` with its lines broken where they are too long.
pub fn wrapped(text: &str, options: Options) -> String {
    let mut page = Page::new(options);
    page.wrapped(0, text);
    page.into_text()
}

/// `label`, and beside it `text` in lines that all start after so many `columns`; the whole starts
/// at column `indent`, from 0.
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

/// Columns by which a text is indented under its label.
const BELOW: usize = 4;

/// A page being filled.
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

    /// Paints the text of the page.
    pub(crate) fn painter(&self) -> Painter {
        self.painter
    }

    /// The text of the page.
    pub(crate) fn into_text(self) -> String {
        self.text
    }

    /// A table whose lines start at column `indent`, from 0.
    pub(crate) fn table(&mut self, indent: usize, table: &Table) {
        for line in table.lines(self.painter) {
            self.line(&format!("{:indent$}{line}", ""));
        }
    }

    /// An empty line, but not at the top.
    pub(crate) fn blank(&mut self) {
        if !self.text.is_empty() {
            self.text.push('\n');
        }
    }

    pub(crate) fn line(&mut self, line: &str) {
        self.text.push_str(line.trim_end());
        self.text.push('\n');
    }

    /// `text` in lines that start at column `indent`, from 0.
    pub(crate) fn wrapped(&mut self, indent: usize, text: &str) {
        for line in wrap(text, self.width.saturating_sub(indent)) {
            self.line(&format!("{:indent$}{line}", ""));
        }
    }

    /// `step    3: reconnect`: a label of `columns` columns and a text wrapped under itself. Where
    /// that would leave the text less than half of the width, it stands below the label.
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
            return self.wrapped(indent + BELOW, text);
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
    page.blank();
    let id = page.painter.paint(TextStyle::Bold, &plain(&suite.id));
    page.line(&format!("{id}  {} ({})", plain(&suite.title), plain(&suite.course)));
    if suite.tests.iter().all(unwritten::is_unwritten) {
        let tests = plural(suite.tests.len() as u64, "test");
        page.wrapped(2, &format!("not implemented yet: {tests}"));
        return;
    }
    if suite.tests.iter().all(TestReport::is_unbuilt) {
        let tests = plural(suite.tests.len() as u64, "test");
        page.wrapped(2, &format!("its lab does not build: {tests}"));
        return;
    }
    for table in tables::of(suite, clock, page.width - 2) {
        page.blank();
        page.table(2, &table);
    }
    properties::section(page, suite);
    if suite.slow {
        slowness(page, suite, clock);
    }
}

/// How long a slow suite takes, and how long it should.
fn slowness(page: &mut Page, suite: &SuiteReport, clock: Clock) {
    let Some(iteration_s) = suite.iteration_s else { return };
    page.blank();
    let kind = if clock == Clock::Sim { " of simulated time" } else { "" };
    let (id, takes, budget) = (&suite.id, duration(iteration_s), duration(suite.budget_s));
    let slow = format!(
        "{id} is slow: one run of each test takes {takes}{kind}, more than the {budget} expected"
    );
    page.styled(TextStyle::Doubtful, &slow);
}

/// Suites whose contract the submission does not have, in one line.
fn absent(page: &mut Page, report: &Report) {
    let suites: Vec<String> = report
        .suites
        .iter()
        .filter(|suite| suite.is_absent())
        .map(|suite| format!("{} ({})", suite.id, plural(suite.tests.len() as u64, "test")))
        .collect();
    if !suites.is_empty() {
        page.blank();
        page.wrapped(0, &format!("not in this package: {}", suites.join(", ")));
    }
}

/// The last lines: points and verdicts, and `with_figures` also the logs' folder and the times.
fn closing(page: &mut Page, report: &Report, with_figures: bool) {
    if report.interrupted {
        let planned: u64 = report
            .tests()
            .filter(|test| test.verdict != TestVerdict::NotImplemented)
            .map(|test| test.planned)
            .sum();
        let done = report.totals.runs + report.totals.errors;
        let words = format!("stopped early: {} of {} done", count(done), plural(planned, "run"));
        page.styled(TextStyle::Doubtful, &words);
    }
    let logged = run_tests(report).any(|test| {
        !unwritten::is_unwritten(test) && test.failures.iter().any(|failure| failure.log.is_some())
    });
    if let Some(logs) = report.logs.as_ref().filter(|_| logged && with_figures) {
        page.line(&format!("logs of failing runs: {}", plain(logs)));
    }
    for line in score::story(report) {
        page.wrapped(0, &line);
    }
    let verdicts = verdicts(page.painter, report);
    page.line(&verdicts);
    if with_figures {
        page.wrapped(0, &work(report));
    }
}

/// How far the runs were confined: in passing when all protections were in force.
fn confinement(page: &mut Page, sandbox: &Sandbox) {
    let style = if sandbox.is_whole() { TextStyle::Dim } else { TextStyle::Doubtful };
    page.styled(style, &sandbox.words());
}

/// The tests that are run; those that read have neither rates nor logs.
fn run_tests(report: &Report) -> impl Iterator<Item = &TestReport> {
    report.suites.iter().filter(|suite| suite.has_runs()).flat_map(|suite| &suite.tests)
}

/// `7 tests: 5 pass, 1 flaky, 1 fail; seed 7`
fn verdicts(painter: Painter, report: &Report) -> String {
    let totals = &report.totals;
    let words: Vec<String> = totals
        .verdicts()
        .map(|(tests, verdict, words)| {
            painter.paint(tables::style(verdict), &format!("{} {words}", count(tests)))
        })
        .collect();
    if words.is_empty() {
        return format!("{NOTHING_TESTED}; seed {}", report.seed);
    }
    let over = report.iterations.iter().filter(|all| all.over > 0).count() as u64;
    let over = match over {
        0 => String::new(),
        over => {
            let words = format!("{} exceeded", plural(over, "suite time limit"));
            format!("; {}", painter.paint(TextStyle::Bad, &words))
        }
    };
    format!("{}: {}{over}; seed {}", plural(totals.tests, "test"), words.join(", "), report.seed)
}

/// Words for a report in which no test has a verdict.
pub(crate) const NOTHING_TESTED: &str = "nothing was tested";

/// `350 runs (53 failed) in 2.10 s wall, 3.20 s CPU, 10 432 s simulated (4 968×)`
pub(crate) fn work(report: &Report) -> String {
    let unbuilt: u64 = report.tests().filter(|it| it.is_unbuilt()).map(|it| it.failed).sum();
    let totals = &Totals {
        runs: report.totals.runs.saturating_sub(unbuilt),
        failed_runs: report.totals.failed_runs.saturating_sub(unbuilt),
        ..report.totals
    };
    if unbuilt > 0 && totals.runs + totals.errors == 0 {
        return "nothing was run, since no lab builds".to_owned();
    }
    if totals.runs + totals.errors == 0 {
        return "nothing was run; `grader run` runs what this package has".to_owned();
    }
    let some = |number: u64, words: String| if number > 0 { words } else { String::new() };
    let unwritten = report.tests().filter(|test| unwritten::is_unwritten(test));
    let unwritten: u64 = unwritten.map(|test| test.failed).sum();
    let failed = [(totals.failed_runs - unwritten, "failed"), (unwritten, "not implemented")];
    let failed = failed.iter().filter(|(runs, _)| *runs > 0);
    let failed: Vec<String> =
        failed.map(|(runs, what)| format!("{} {what}", count(*runs))).collect();
    let failed = some(totals.failed_runs, format!(" ({})", failed.join(", ")));
    let errors = some(totals.errors, format!(" and {}", uncounted(totals.errors, report.tests())));
    let times = format!("in {} wall, {} CPU", duration(totals.wall_s), duration(totals.cpu_s));
    // A session on the simulated clock may have only tests that need the real one.
    let is_worth_telling = report.clock == Clock::Sim && totals.virtual_s >= 0.5;
    let virtual_s = if is_worth_telling {
        format!(", {} s simulated{}", whole(totals.virtual_s), speedup(totals))
    } else {
        String::new()
    };
    let real: u64 = report.tests().map(|test| test.real_clock_runs).sum();
    let real = some(real, format!("; {} on the real clock", plural(real, "run")));
    format!("{}{failed}{errors} {times}{virtual_s}{real}", plural(totals.runs, "run"))
}

/// Runs of these tests that do not count, in words.
pub(crate) fn uncounted<'a>(runs: u64, mut tests: impl Iterator<Item = &'a TestReport>) -> String {
    if tests.any(TestReport::lacks_verdicts) {
        format!("{} without a verdict", count(runs))
    } else {
        format!("{} of the grader", plural(runs, "internal error"))
    }
}

/// ` (4 968×)`: virtual over wall seconds.
fn speedup(totals: &Totals) -> String {
    if totals.wall_s > 0.0 {
        format!(" ({}×)", whole(totals.virtual_s / totals.wall_s))
    } else {
        String::new()
    }
}

fn whole(number: f64) -> String {
    count(number.round() as u64)
}

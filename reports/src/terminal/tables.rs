//! Builds the terminal tables for a suite, which show the verdict of each test and the costs of its
//! runs.
//!
//! A wide window gets a single table. In a narrower window, the costs move to a second table, where
//! the number of servers may follow the test's name. If that table is still too wide, the medians
//! and ranges are placed in two rows below each test's name.

use protocol::Clock;

use super::Page;
use super::text::{TextStyle, plain};
use crate::interval::Rate;
use crate::model::{Report, SuiteReport, TestReport};
use crate::table::{Align, Cell, EMPTY_CELL, Table};
use crate::units::{Scaled, bytes, count, plural};
use crate::verdict::TestVerdict;

/// Builds the tables for `suite`, and keeps them within `width` columns if possible.
pub(super) fn suite_tables(suite: &SuiteReport, clock: Clock, width: usize) -> Vec<Table> {
    let tests: Vec<&TestReport> = suite.tests.iter().collect();
    if !suite.has_runs() {
        return vec![flat_table(
            "rule",
            &tests,
            name_cell,
            source_check_headings(),
            source_check_cells,
        )];
    }
    let measured: Vec<&TestReport> =
        suite.tests.iter().filter(|test| test.wall_s.is_some()).collect();
    let costs = cost_headings(clock);
    let servers_and_costs = std::iter::once(SERVERS_HEADING).chain(costs);
    let fits = |table: &Table| table.width() <= width;

    let headings = verdict_headings().into_iter().chain(servers_and_costs.clone());
    let combined_table = flat_table("test", &tests, name_cell, headings, |test| {
        verdict_cells(test)
            .into_iter()
            .chain([servers_cell(test)])
            .chain(cost_cells(test))
            .collect()
    })
    .without_empty_columns();
    if fits(&combined_table) && !measured.is_empty() {
        return vec![combined_table];
    }
    let verdicts = verdict_table(&tests, width);
    if measured.is_empty() {
        return vec![verdicts];
    }
    let wide_table = flat_table("cost per run", &measured, name_cell, servers_and_costs, |test| {
        std::iter::once(servers_cell(test)).chain(cost_cells(test)).collect()
    });
    let narrow_table =
        flat_table("cost per run (servers)", &measured, name_with_servers, costs, cost_cells);
    let costs = [wide_table, narrow_table].map(Table::without_empty_columns).into_iter().find(fits);
    vec![verdicts, costs.unwrap_or_else(|| stacked_cost_table(&measured, cost_headings(clock)))]
}

/// Prints one line for each test that has a result. The closing lines of the report count the other
/// tests.
pub(super) fn print_test_lines(page: &mut Page, report: &Report) {
    let has_result = |test: &&TestReport| {
        test.runs > 0 && !test.is_unbuilt() && test.verdict != TestVerdict::NotImplemented
    };
    let tests: Vec<&TestReport> = report.tests().filter(has_result).collect();
    let mut tables = [5, 2].into_iter().map(|costs| test_lines(&tests, costs));
    let table = tables.find(|table| table.width() <= page.width);
    // The first line has the empty headings.
    for line in table.unwrap_or_else(|| test_lines(&tests, 0)).lines(page.painter).iter().skip(1) {
        page.line(line);
    }
}

/// Builds a table without headings. Each row has a test's verdict, its runs, the first `costs` of
/// its [median costs](median_costs), and the failure rate of a flaky test.
fn test_lines(tests: &[&TestReport], costs: usize) -> Table {
    let numbers = std::iter::repeat_n(Align::Right, 1 + costs);
    let columns = [Align::Left; 2].into_iter().chain(numbers).chain([Align::Left]);
    let mut table = Table::new(columns.map(|align| ("", align)));
    for test in tests {
        let rate = test.measured_rate().filter(|_| test.verdict == TestVerdict::Flaky);
        let remark = rate.map(Rate::brief).or_else(|| test.real_clock_note());
        let optional = median_costs(test).into_iter().take(costs).chain([remark]);
        let mut cells = vec![
            Cell::new(test.words(), verdict_style(test.verdict)),
            plain(&test.id).into(),
            describe_runs(test).into(),
        ];
        cells.extend(optional.map(|text| text.unwrap_or_default().into()));
        table.push_row(cells);
    }
    table.without_empty_columns()
}

/// Returns the five figures that a course prints for a test, with their units.
fn median_costs(test: &TestReport) -> [Option<String>; 5] {
    [
        test.virtual_s.map(|time| Scaled::durations(time).middle()),
        test.rpcs.map(|rpcs| plural(rpcs.median, "RPC")),
        test.bytes.map(|size| bytes(size.median)),
        test.commits.map(|commits| plural(commits.median, "commit")),
        (test.servers > 0).then(|| plural(test.servers.into(), "server")),
    ]
}

/// Describes the runs of `test`, for example as `50 runs` or `3 of 50 failed`.
fn describe_runs(test: &TestReport) -> String {
    if (1..test.runs).contains(&test.failed) {
        format!("{} of {} failed", count(test.failed), count(test.runs))
    } else if test.missing_runs() > 0 {
        format!("{} of {}", count(test.runs), plural(test.planned, "run"))
    } else {
        plural(test.runs, "run")
    }
}

fn verdict_table(tests: &[&TestReport], width: usize) -> Table {
    let table = flat_table("test", tests, name_cell, verdict_headings(), verdict_cells);
    let table = table.without_empty_columns();
    if table.width() <= width { table } else { stacked_verdict_table(tests) }
}

type Heading = (&'static str, Align);

/// The heading of the column that [`servers_cell`] fills.
const SERVERS_HEADING: Heading = ("servers", Align::Right);

/// Builds a table with one row per test. Each row starts with the cell that `label` returns.
fn flat_table(
    first_heading: &'static str,
    tests: &[&TestReport],
    label: fn(&TestReport) -> Cell,
    headings: impl IntoIterator<Item = Heading>,
    cells: impl Fn(&TestReport) -> Vec<Cell>,
) -> Table {
    let mut table = Table::new([(first_heading, Align::Left)].into_iter().chain(headings));
    for test in tests {
        table.push_row(std::iter::once(label(test)).chain(cells(test)).collect());
    }
    table
}

/// Builds a table of verdicts for narrow windows, with each test's name on a separate line.
fn stacked_verdict_table(tests: &[&TestReport]) -> Table {
    let mut table = Table::new([("test", Align::Left)].into_iter().chain(verdict_headings()));
    for test in tests {
        table.push_span(name_cell(test));
        table.push_row(std::iter::once("".into()).chain(verdict_cells(test)).collect());
    }
    table
}

/// Builds a table of costs for narrow windows. Each test has a line with its name and number of
/// servers, followed by a row of medians and a row of ranges.
fn stacked_cost_table(tests: &[&TestReport], headings: [Heading; 6]) -> Table {
    let mut table = Table::new([("cost per run", Align::Left)].into_iter().chain(headings));
    for test in tests {
        let servers = match test.servers {
            0 => String::new(),
            servers => format!(" ({})", plural(servers.into(), "server")),
        };
        table.push_span(format!("{}{servers}", plain(test.short_id())));
        let costs = scaled_costs(test);
        let row = |label: &str, style, figure: fn(&Scaled) -> String| {
            let figures =
                costs.iter().map(|cost| cost.as_ref().map_or(EMPTY_CELL.to_owned(), figure));
            let label = Cell::new(format!("  {label}"), TextStyle::Dim);
            std::iter::once(label).chain(figures.map(|figure| Cell::new(figure, style))).collect()
        };
        table.push_row(row("median", TextStyle::Plain, Scaled::middle));
        if costs.iter().flatten().any(|cost| !cost.is_constant()) {
            table.push_row(row("min–max", TextStyle::Dim, Scaled::range));
        }
    }
    table.without_empty_columns()
}

fn name_cell(test: &TestReport) -> Cell {
    plain(test.short_id()).into()
}

/// Returns a cell with the test's name and number of servers, for tables that have no room for a
/// "servers" column.
fn name_with_servers(test: &TestReport) -> Cell {
    match test.servers {
        0 => name_cell(test),
        servers => format!("{} ({servers})", plain(test.short_id())).into(),
    }
}

/// Returns a cell with the number of servers in the test's cluster.
fn servers_cell(test: &TestReport) -> Cell {
    match test.servers {
        0 => EMPTY_CELL.into(),
        servers => servers.to_string().into(),
    }
}

fn verdict_headings() -> [Heading; 5] {
    [
        ("runs", Align::Right),
        ("passed", Align::Right),
        ("failed", Align::Right),
        ("verdict", Align::Left),
        ("failure rate", Align::Left),
    ]
}

fn verdict_cells(test: &TestReport) -> Vec<Cell> {
    let runs = if test.missing_runs() > 0 {
        format!("{} of {}", count(test.runs), count(test.planned))
    } else {
        count(test.runs)
    };
    let failed_style = if test.failed > 0 { TextStyle::Bad } else { TextStyle::Plain };
    let mark = test.real_clock_note().map_or_default(|mark| format!(" ({mark})"));
    vec![
        runs.into(),
        count(test.passed()).into(),
        Cell::new(count(test.failed), failed_style),
        Cell::new(format!("{}{mark}", test.words()), verdict_style(test.verdict)),
        test.measured_rate().map_or_else(|| EMPTY_CELL.to_owned(), Rate::brief).into(),
    ]
}

/// Returns the column headings for [`source_check_cells`].
fn source_check_headings() -> [Heading; 3] {
    [("points", Align::Right), ("verdict", Align::Left), ("found", Align::Left)]
}

/// Returns the cells for the result of a source code check, which has no failure rate or costs.
fn source_check_cells(test: &TestReport) -> Vec<Cell> {
    let finding = match (test.verdict, &*test.failures) {
        (TestVerdict::Fail, [failure, ..]) => plain(&failure.message),
        (TestVerdict::Pass, _) => "nothing".to_owned(),
        _ => EMPTY_CELL.to_owned(),
    };
    vec![
        test.worth().to_string().into(),
        Cell::new(test.words(), verdict_style(test.verdict)),
        finding.into(),
    ]
}

/// Returns the column headings for [`scaled_costs`]. The time column is headed "simulated" on the
/// simulated clock, and "time" on the real clock.
fn cost_headings(clock: Clock) -> [Heading; 6] {
    let time = match clock {
        Clock::Sim => "simulated",
        Clock::Real => "time",
    };
    [time, "wall", "CPU", "RPCs", "bytes", "commits"].map(|heading| (heading, Align::Right))
}

fn cost_cells(test: &TestReport) -> Vec<Cell> {
    let cells =
        scaled_costs(test).map(|cost| cost.map_or(EMPTY_CELL.to_owned(), |cost| cost.all()).into());
    cells.to_vec()
}

/// Returns the costs of a test's runs, scaled to readable units.
fn scaled_costs(test: &TestReport) -> [Option<Scaled>; 6] {
    [
        test.virtual_s.map(Scaled::durations),
        test.wall_s.map(Scaled::durations),
        test.cpu_s.map(Scaled::durations),
        test.rpcs.map(Scaled::counts),
        test.bytes.map(Scaled::bytes),
        test.commits.map(Scaled::counts),
    ]
}

/// Returns the text style for a test's verdict.
pub(crate) fn verdict_style(verdict: TestVerdict) -> TextStyle {
    match verdict {
        TestVerdict::Pass => TextStyle::Good,
        TestVerdict::Flaky | TestVerdict::Undetermined => TextStyle::Doubtful,
        TestVerdict::Fail => TextStyle::Bad,
        TestVerdict::NotImplemented => TextStyle::Dim,
    }
}

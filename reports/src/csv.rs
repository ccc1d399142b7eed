//! Renders the report as CSV for spreadsheets, with a header row and one row for each test.

use crate::format::Format;
use crate::model::{Report, Seed, Spread, SuiteReport, TestReport};
use crate::plain_text::{describe_session_failures, sanitize_and_truncate};
use crate::stand_in::BUILD_TEST;

/// The output format that the flag `--csv` selects.
pub(crate) const FORMAT: Format = Format {
    name: "csv",
    help: "Write CSV for a spreadsheet, with one row per test",
    render: |report, _| render(report),
    render_ungraded: None,
};

const HEADINGS: [&str; 25] = [
    "submission",
    "suite",
    "test",
    "course_name",
    "verdict",
    "points",
    "planned",
    "runs",
    "passed",
    "failed",
    "errors",
    "failure_rate",
    "rate_low",
    "rate_high",
    "virtual_s_min",
    "virtual_s_median",
    "virtual_s_max",
    "wall_s_median",
    "cpu_s_median",
    "rpcs_median",
    "bytes_median",
    "commits_median",
    "distinct_failures",
    "first_failure",
    "first_seed",
];

/// Maximum number of characters in a cell. Spreadsheets accept about 32,000.
const MAX_CELL_CHARS: usize = 2_000;

/// Renders the report as CSV.
pub fn render(report: &Report) -> String {
    let mut writer = ::csv::Writer::from_writer(Vec::new());
    let mut write = |cells: &[String]| {
        writer.write_record(cells).expect("a vector takes everything");
    };
    write(&HEADINGS.map(str::to_owned));
    for suite in &report.suites {
        for test in &suite.tests {
            write(&test_cells(report, suite, test));
        }
    }
    for (name, message) in describe_session_failures(report) {
        write(&HEADINGS.map(|heading| match heading {
            "submission" => safe(&report.submission.name),
            "suite" => "session".to_owned(),
            "test" => safe(&name),
            "verdict" => report.verdict().words().to_owned(),
            "first_failure" => safe(&message),
            _ => String::new(),
        }));
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    String::from_utf8(bytes).expect("what was text is text")
}

fn test_cells(report: &Report, suite: &SuiteReport, test: &TestReport) -> [String; 25] {
    let rate =
        |select: fn(crate::interval::Rate) -> f64| number_cell(test.failure_rate.map(select));
    let failure = test.failures.first();
    [
        safe(&report.submission.name),
        safe(&suite.id),
        safe(test.short_id()),
        safe(&test.course_name),
        test.words().to_owned(),
        test.worth().to_string(),
        test.planned.to_string(),
        test.runs.to_string(),
        test.passed().to_string(),
        test.failed.to_string(),
        test.errors.to_string(),
        rate(|rate| rate.point),
        rate(|rate| rate.low),
        rate(|rate| rate.high),
        number_cell(test.virtual_s.map(|spread| spread.min)),
        median_cell(test.virtual_s),
        number_cell(test.virtual_s.map(|spread| spread.max)),
        median_cell(test.wall_s),
        median_cell(test.cpu_s),
        median_cell(test.rpcs),
        median_cell(test.bytes),
        median_cell(test.commits),
        test.failures.len().to_string(),
        failure.map_or_else(String::new, |failure| {
            let mut lines = vec![format!("{}: {}", failure.title(), failure.full_message())];
            if test.id == BUILD_TEST {
                lines.extend_from_slice(&failure.details);
            }
            safe(&lines.join("\n"))
        }),
        seed_cell(failure.and_then(|failure| failure.seeds.first())),
    ]
}

fn number_cell<T: ToString>(number: Option<T>) -> String {
    number.map_or_else(String::new, |number| number.to_string())
}

/// Formats a seed in hexadecimal with the prefix `0x`, because spreadsheets round numbers with more
/// than 15 digits. The flag `--seed` accepts this form.
fn seed_cell(seed: Option<&Seed>) -> String {
    seed.map_or_else(String::new, |Seed(seed)| format!("{seed:#x}"))
}

fn median_cell<T: ToString>(spread: Option<Spread<T>>) -> String {
    number_cell(spread.map(|spread| spread.median))
}

/// Characters that start a spreadsheet formula. Some spreadsheets also accept the full-width forms.
const FORMULA_PREFIXES: [char; 8] =
    ['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}'];

/// Sanitizes and truncates `text` for use as a cell, and prefixes it with `'` if it starts like a
/// formula. Students control some of these strings, and a spreadsheet would evaluate the formula.
pub fn safe(text: &str) -> String {
    let text = sanitize_and_truncate(text, MAX_CELL_CHARS);
    if text.trim_start().starts_with(FORMULA_PREFIXES) { format!("'{text}") } else { text }
}

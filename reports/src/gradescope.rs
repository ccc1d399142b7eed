//! Renders the report as `results.json` for Gradescope.
//!
//! Messages from a submission are displayed literally. Markup in them is not interpreted, and
//! control characters are escaped. This applies to all three output styles, which are plain text
//! (the default), colored text and Markdown.

use jiff::Timestamp;
use serde::Serialize;

use crate::counts::SuiteCounts;
use crate::format::Format;
use crate::markdown;
use crate::model::{Report, Seed, SuiteReport, TestReport, Tool};
use crate::plain_text::{self, sanitize_and_truncate, sanitize_line};
use crate::remarks::Subject;
use crate::score::{self, Adjusted, Scheme, Score};
use crate::second_opinion::dispute_row;
use crate::terminal::NOTHING_TESTED;
use crate::terminal::tables::verdict_style;
use crate::terminal::text::Painter;
use crate::unchecked_raft::unchecked_raft_row;
use crate::units::{count, plural};
use crate::verdict::TestVerdict;
use crate::visible::without;

/// The output format that the flag `--gradescope` selects.
pub const FORMAT: Format = Format {
    name: "gradescope",
    help: "Write results.json for Gradescope, even if the build fails",
    render: |report, options| render(report, options.points),
    render_ungraded: Some(|ungraded| render_failure(ungraded.reason, ungraded.details)),
};

/// Maximum number of characters in an output text. Longer text is truncated.
const MAX_TEXT_CHARS: usize = 8_000;

/// Options that control how a report is scored and displayed on Gradescope.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// The scoring rules that convert test results to points.
    pub scheme: &'a Scheme,
    /// Callback that takes the full ID of a test and returns when students can see that test.
    /// Gradescope hides the total score while any test is hidden.
    pub visibility: &'a dyn Fn(&str) -> Visibility,
    /// The text format of each test's output.
    pub output: Output,
    /// Whether to write leaderboard entries, which rank submissions by the CPU time and the number
    /// of RPCs for one run of each test.
    pub leaderboard: bool,
}

/// The time from which students can see a test's result. The variants are ordered from earliest to
/// latest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Visibility {
    /// Students see the test immediately.
    #[default]
    Visible,
    /// Students see the test once submissions are closed.
    AfterDueDate,
    /// Students see the test once the grades are published.
    AfterPublished,
    /// Students never see the test.
    Hidden,
}

/// The text format of a test's output on Gradescope.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Output {
    /// Plain text without colors or markup.
    #[default]
    Text,
    /// Text with ANSI color codes.
    Ansi,
    /// Text formatted as Markdown.
    Markdown,
}

impl Output {
    /// Returns the name that Gradescope uses for this text format.
    fn format_name(self) -> &'static str {
        match self {
            Self::Text => TEXT_FORMAT,
            Self::Ansi => "ansi",
            Self::Markdown => "md",
        }
    }

    fn render_test(self, suite: &SuiteReport, test: &TestReport) -> String {
        let text = || plain_text::describe_test(suite, test, MAX_TEXT_CHARS);
        match self {
            Self::Text => text(),
            Self::Ansi => {
                let verdict =
                    Painter { color: true }.paint(verdict_style(test.verdict), test.words());
                format!("{verdict}\n{}", text())
            }
            Self::Markdown => markdown::render_test(suite, test),
        }
    }
}

/// The top-level object of Gradescope's `results.json`.
#[derive(Serialize)]
struct Results {
    score: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    execution_time: Option<f64>,
    output: String,
    output_format: &'static str,
    test_output_format: &'static str,
    test_name_format: &'static str,
    visibility: &'static str,
    stdout_visibility: &'static str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tests: Vec<TestRow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    leaderboard: Vec<LeaderboardEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    extra_data: Option<ExtraData>,
}

/// Metadata that Gradescope stores with the results but does not display.
#[derive(Serialize)]
struct ExtraData {
    schema: String,
    tool: Tool,
    seed: Seed,
    started: Timestamp,
}

/// One entry of the `tests` list in Gradescope's `results.json`.
#[derive(Serialize)]
struct TestRow {
    name: String,
    number: String,
    score: f64,
    max_score: f64,
    status: &'static str,
    output: String,
    tags: Vec<String>,
    visibility: Visibility,
}

/// A leaderboard metric by which submissions are ranked. Lower values are better.
#[derive(Serialize)]
struct LeaderboardEntry {
    name: &'static str,
    value: f64,
    order: &'static str,
}

/// Gradescope's name for plain text. All output uses this format, unless `Options::output` selects
/// another format for the tests.
const TEXT_FORMAT: &str = "text";
const VISIBLE: &str = "visible";
const HIDDEN: &str = "hidden";

/// Renders the report as `results.json` with a trailing newline.
pub fn render(report: &Report, options: Options<'_>) -> String {
    let mut tests: Vec<TestRow> = Vec::new();
    for (i, suite) in report.suites.iter().enumerate() {
        for (j, test_report) in suite.tests.iter().enumerate() {
            tests.push(test_row(suite, test_report, format!("{}.{}", i + 1, j + 1), options));
        }
    }
    let exceeded = report.iterations.iter().filter(|group| group.over > 0);
    let overruns = plain_text::describe_overruns(report).into_iter().zip(exceeded).enumerate();
    tests.extend(overruns.map(|(i, (row_text, group))| {
        zero_point_row(
            row_text,
            report.suites.len() + 1 + i,
            suites_visibility(&group.suites, report, options),
        )
    }));
    if let Some(row_text) = dispute_row(report) {
        let affected = report.tests().filter(|test| test.is_disputed() || test.is_unconfirmed());
        let visibility =
            affected.map(|test| (options.visibility)(&test.id)).max().unwrap_or_default();
        let number = report.suites.len() + report.overruns().len() + 1;
        tests.push(zero_point_row(row_text, number, visibility));
    }
    if let Some(row_text) = unchecked_raft_row(report) {
        let affected = report.tests().filter(|test| test.has_unchecked_raft);
        let visibility =
            affected.map(|test| (options.visibility)(&test.id)).max().unwrap_or_default();
        let number = report.suites.len() + report.overruns().len() + 2;
        tests.push(zero_point_row(row_text, number, visibility));
    }
    let score = options.scheme.score(&SuiteCounts::from_report(report)).rounded();
    let points =
        score_adjustment(report).and_then(|adjusted| adjusted.points).unwrap_or(score.points);
    let results = Results {
        execution_time: Some(report.totals.wall_s),
        test_output_format: options.output.format_name(),
        leaderboard: if options.leaderboard { leaderboard(report, options) } else { Vec::new() },
        tests,
        extra_data: Some(ExtraData {
            schema: report.schema.clone(),
            tool: report.tool.clone(),
            seed: report.seed,
            started: report.started,
        }),
        ..results_without_tests(points, &summary(report, score, options))
    };
    serialize_results(&results)
}

/// Renders `results.json` for a submission whose tests were not run. The result has no points and
/// shows `reason`. `details` is the compiler output, without color escape codes.
pub fn render_failure(reason: &str, details: &str) -> String {
    let details = details.trim_end();
    let gap = if details.is_empty() { "" } else { "\n\n" };
    serialize_results(&results_without_tests(0.0, &format!("{reason}{gap}{details}")))
}

fn results_without_tests(score: f64, output: &str) -> Results {
    Results {
        score,
        execution_time: None,
        output: sanitize_and_truncate(output, MAX_TEXT_CHARS),
        output_format: TEXT_FORMAT,
        test_output_format: TEXT_FORMAT,
        test_name_format: TEXT_FORMAT,
        visibility: VISIBLE,
        stdout_visibility: HIDDEN,
        tests: Vec::new(),
        leaderboard: Vec::new(),
        extra_data: None,
    }
}

fn serialize_results(results: &Results) -> String {
    serde_json::to_string_pretty(results).expect("results are always JSON") + "\n"
}

fn test_row(
    suite: &SuiteReport,
    test: &TestReport,
    number: String,
    options: Options<'_>,
) -> TestRow {
    let score = options.scheme.test(&suite.into(), &test.into()).rounded();
    TestRow {
        name: sanitize_line(&match test.course_name.as_str() {
            "" => test.id.clone(),
            course_name => format!("{} ({course_name})", test.id),
        }),
        number,
        score: score.points,
        max_score: score.of,
        status: status(test.is_passed()),
        output: options.output.render_test(suite, test),
        tags: vec![sanitize_line(&suite.id), test.words().to_owned()],
        visibility: (options.visibility)(&test.id),
    }
}

/// Returns the visibility of a row about `suites` as a whole. Students see the row only once they
/// can see all tests of these suites.
fn suites_visibility(suites: &[String], report: &Report, options: Options<'_>) -> Visibility {
    let suites = report.suites.iter().filter(|suite| suites.contains(&suite.id));
    let tests = suites.flat_map(|suite| &suite.tests);
    tests.map(|test| (options.visibility)(&test.id)).max().unwrap_or_default()
}

/// Creates a failed row that is worth no points, for example for suites that exceeded their shared
/// time limit.
fn zero_point_row(
    (name, output): (String, String),
    number: usize,
    visibility: Visibility,
) -> TestRow {
    TestRow {
        name,
        number: number.to_string(),
        score: 0.0,
        max_score: 0.0,
        status: status(false),
        output,
        tags: Vec::new(),
        visibility,
    }
}

/// Returns the leaderboard entries, which sum the median CPU times and the median RPC counts of the
/// visible tests.
///
/// Returns no entries unless all visible tests passed, so that a submission cannot rank higher by
/// doing less work.
fn leaderboard(report: &Report, options: Options<'_>) -> Vec<LeaderboardEntry> {
    let is_visible = |test: &&TestReport| (options.visibility)(&test.id) == Visibility::Visible;
    let ranked_tests = || {
        let suites = report.suites.iter().filter(|suite| suite.has_runs());
        suites.flat_map(|suite| &suite.tests).filter(is_visible)
    };
    let all_passed = ranked_tests().next().is_some()
        && ranked_tests().all(|test| test.verdict == TestVerdict::Pass);
    let cpu_s: Option<f64> =
        ranked_tests().map(|test| test.cpu_s.map(|spread| spread.median)).sum();
    let rpcs: u64 = ranked_tests().filter_map(|test| test.rpcs).map(|spread| spread.median).sum();
    let row = |name, value| LeaderboardEntry { name, value, order: "asc" };
    let rows = [
        cpu_s.map(|cpu_s| row("CPU time, ms", (cpu_s * 1e6).round() / 1e3)),
        (rpcs > 0).then(|| row("RPCs", rpcs as f64)),
    ];
    rows.into_iter().flatten().filter(|_| all_passed).collect()
}

/// Returns the course's adjustment of the total score, such as a late penalty. The adjustment does
/// not change the points of individual tests.
fn score_adjustment(report: &Report) -> Option<&Adjusted> {
    report.score.as_ref()?.adjusted.as_ref()
}

fn status(passed: bool) -> &'static str {
    if passed { "passed" } else { "failed" }
}

/// Returns the summary text for the whole submission. If some tests are hidden, the summary omits
/// everything that would reveal their results.
fn summary(report: &Report, score: Score, options: Options<'_>) -> String {
    let has_hidden_tests =
        report.tests().any(|test| (options.visibility)(&test.id) != Visibility::Visible);
    let mut lines = if has_hidden_tests {
        let note = score_adjustment(report).map(|adjusted| format!("note: {}", adjusted.why));
        [format!(
            "Some tests are hidden, so their results are not shown. The random seed was {}.",
            report.seed
        )]
        .into_iter()
        .chain(note)
        .collect()
    } else {
        totals_lines(report, score)
    };
    let has_explanation = report.notes_about(Subject::Deadline).next().is_some();
    if report.interrupted && !has_explanation {
        lines.push(
            "The grader was interrupted, so some planned runs were not completed.".to_owned(),
        );
    }
    let hidden = |id: &str| (options.visibility)(id) != Visibility::Visible;
    lines.extend(without(report, hidden).remarks().map(|remark| remark.labelled()));
    lines.join("\n")
}

/// Returns the summary lines with the total points and the number of tests with each verdict.
fn totals_lines(report: &Report, score: Score) -> Vec<String> {
    let totals = &report.totals;
    let verdicts: Vec<String> =
        totals.verdicts().map(|(tests, _, label)| format!("{} {label}", count(tests))).collect();
    let test_counts = if verdicts.is_empty() {
        NOTHING_TESTED.to_owned()
    } else {
        format!("{}: {}", plural(totals.tests, "test"), verdicts.join(", "))
    };
    let mut lines = vec![
        format!("{}: {} of {} points", report.submission.name, score.points, score.of),
        format!("{test_counts}; seed {}", report.seed),
    ];
    lines.extend(score::explain_points(report).into_iter().skip(1));
    if totals.flaky > 0 {
        let hint = "A flaky test passed in some runs and failed in others. This means that the \
                    code has a bug that appears only with certain timing.";
        lines.push(hint.to_owned());
    }
    lines
}

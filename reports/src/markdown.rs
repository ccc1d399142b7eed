//! Renders the report as GitHub-flavored Markdown, for a comment, a CI step summary or a wiki.
//!
//! Text from a submission is placed in code spans and code blocks. Their fences are long enough
//! that the text cannot close them.

use std::fmt::Write;

use crate::ci_warnings::CiWarning;
use crate::format::Format;
use crate::interval::Rate;
use crate::model::{Evidence, FailureGroup, Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::score;
use crate::terminal::{NOTHING_TESTED, run_statistics, unwritten};
use crate::units::{Scaled, count, plural};
use crate::verdict::TestVerdict;

/// The output format that the flag `--markdown` selects.
pub(crate) const FORMAT: Format = Format {
    name: "markdown",
    help: "Write the report as Markdown, for a comment or a wiki page",
    render: |report, _| render(report, MAX_FILE_BYTES),
    render_ungraded: None,
};

/// Maximum size of a Markdown file in bytes. GitHub limits a comment to 65,536 characters.
const MAX_FILE_BYTES: usize = 65_000;

/// Maximum number of failures that are described for one test.
const MAX_FAILURES_SHOWN: usize = 5;
/// Maximum number of detail lines that are shown for one failure.
const MAX_DETAIL_LINES: usize = 20;

/// Maximum number of characters in a line.
const MAX_LINE_CHARS: usize = 1_000;

/// Renders the report as Markdown. Failures and warnings that would make the page exceed
/// `max_bytes` bytes are omitted, and a final line reports their number.
pub fn render(report: &Report, max_bytes: usize) -> String {
    let warnings = report.ci_warnings();
    let mut page = heading(report, warnings.len());
    for suite in &report.suites {
        page += &suite_table(suite);
    }
    let mut omitted = Vec::new();
    for (sections, noun) in
        [(failure_sections(report), "failure"), (warning_sections(&warnings), "warning")]
    {
        let mut left_out = 0;
        for section in sections {
            if page.len() + section.len() + FOOTER_BYTES > max_bytes {
                left_out += 1;
            } else {
                page += &section;
            }
        }
        omitted.extend((left_out > 0).then(|| plural(left_out, noun)));
    }
    if !omitted.is_empty() {
        let _ = write!(page, "\n{} omitted to keep this page short.\n", omitted.join(" and "));
    }
    page
}

/// Number of bytes that are reserved for the final line about omitted failures and warnings.
const FOOTER_BYTES: usize = 80;

/// Returns one section for each lab that does not build, for each place that is not implemented,
/// and for each failure.
fn failure_sections(report: &Report) -> Vec<String> {
    let mut sections = Vec::new();
    for lab in report.unbuilt() {
        let heading = format!("\n#### {}\n\n", code_span(&lab.failure.message));
        let lines = [&lab.failure.details[..], &[lab.consequence()]].concat();
        sections.push(heading + &code_block(&lines, "text"));
    }
    for code in unwritten::collect_unimplemented(report) {
        let heading = format!(
            "\n#### {} not implemented yet\n\n",
            verdict_symbol(TestVerdict::NotImplemented)
        );
        sections.push(heading + &code_block(&[code.describe(), code.describe_tests()], "text"));
    }
    for (suite, test) in report.tests_in_failure_order() {
        if test.verdict == TestVerdict::NotImplemented || test.is_unbuilt() {
            continue;
        }
        if test.failures.is_empty() && !test.caveats().is_empty() {
            sections.push(test_heading(test));
        }
        let failures = test.failures.iter().take(MAX_FAILURES_SHOWN).zip(1..);
        sections
            .extend(failures.map(|(failure, number)| render_failure(suite, test, failure, number)));
    }
    sections
}

fn warning_sections(warnings: &[CiWarning<'_>]) -> Vec<String> {
    let render_warning = |warning: &CiWarning<'_>| {
        let mut text = format!("\n#### ⚠️ {}\n\n", code_span(&warning.title));
        // A code span is wrapped to the page's width, but a code block is not.
        let _ = write!(text, "{}\n\n", code_span(&warning.text));
        if warning.replay.is_some() {
            text += &code_block(warning.replay.as_slice(), "console");
        }
        text
    };
    warnings.iter().map(render_warning).collect()
}

fn heading(report: &Report, warning_count: usize) -> String {
    let mut verdicts: Vec<String> = report
        .totals
        .verdicts()
        .map(|(tests, verdict, label)| {
            format!("{} {} {label}", verdict_symbol(verdict), count(tests))
        })
        .collect();
    if verdicts.is_empty() {
        verdicts.push(NOTHING_TESTED.to_owned());
    }
    let session_failures = plain_text::describe_session_failures(report);
    verdicts
        .extend(session_failures.iter().map(|(name, _)| format!("❌ {}", escape_markdown(name))));
    if warning_count > 0 {
        verdicts.push(format!("⚠️ {}", plural(warning_count as u64, "warning")));
    }
    let name = code_span(&report.submission.name);
    let mut text = format!("## {name}: {}\n\n", verdicts.join(", "));
    // The result is ignored, because writing to a `String` cannot fail.
    let _ = writeln!(text, "{}; seed {}.", sanitize_line(&run_statistics(report)), report.seed);
    for line in score::explain_points(report) {
        let _ = write!(text, "\n{}\n", escape_markdown(&line));
    }
    if report.interrupted {
        text += "\n**Stopped early:** some planned runs were not completed.\n";
    }
    for (name, message) in session_failures {
        let _ = write!(text, "\n**{}:** {}\n", escape_markdown(&name), escape_markdown(&message));
    }
    for remark in report.ci_notes() {
        let _ = write!(text, "\nNote: {}\n", code_span(&remark));
    }
    text
}

/// Returns the emoji that is shown next to a verdict.
fn verdict_symbol(verdict: TestVerdict) -> &'static str {
    match verdict {
        TestVerdict::Pass => "✅",
        TestVerdict::Flaky => "⚠️",
        TestVerdict::Fail => "❌",
        TestVerdict::NotImplemented => "🚧",
        TestVerdict::Undetermined => "❔",
    }
}

fn suite_table(suite: &SuiteReport) -> String {
    let mut text = format!("\n### {} {}\n\n", code_span(&suite.id), escape_markdown(&suite.title));
    text +=
        "| test | verdict | runs passed | failure rate | time per run |\n|---|---|---:|---|---:|\n";
    for test in &suite.tests {
        let passed = match suite.evidence {
            Evidence::Runs if !test.is_unbuilt() => {
                format!("{} of {}", count(test.passed()), count(test.runs))
            }
            Evidence::Runs | Evidence::Sources => "–".to_owned(),
        };
        let rate = test.failure_rate.map_or_else(|| "–".to_owned(), Rate::brief);
        let time = test.virtual_s.map(Scaled::durations);
        let time = time.map(|time| time.middle()).or_else(|| test.real_clock_note());
        let time = time.unwrap_or_else(|| "–".to_owned());
        let (name, verdict) = (escape_cell(&code_span(test.short_id())), test.words());
        let _ = writeln!(
            text,
            "| {name} | {} {verdict} | {passed} | {rate} | {time} |",
            verdict_symbol(test.verdict)
        );
    }
    text
}

/// Escapes `|` in `text`, so that the text can be used as a table cell.
fn escape_cell(text: &str) -> String {
    text.replace('|', "\\|")
}

/// Renders the outcome, failures and warnings of one test as Markdown.
pub(crate) fn render_test(suite: &SuiteReport, test: &TestReport) -> String {
    let mut text = format!(
        "{} {}\n",
        verdict_symbol(test.verdict),
        escape_markdown(&plain_text::describe_outcome(suite, test))
    );
    if test.failures.is_empty() {
        let _ = write!(text, "\n{}\n", escape_markdown(&test.description));
    }
    for (i, group) in test.failures.iter().take(MAX_FAILURES_SHOWN).enumerate() {
        text += &render_failure(suite, test, group, i + 1);
    }
    for warning in test.allowed_warnings() {
        let runs = plural(warning.runs, "run");
        let _ = write!(text, "\nWarning (in {runs}): {}\n", code_span(&warning.message));
        if let Some(replay) = &warning.replay {
            let _ = write!(text, "\nReplay: {}\n", code_span(&crate::replay::elsewhere(replay)));
        }
    }
    if let Some(line) = plain_text::unobserved_line(test) {
        let _ = write!(text, "\n{}\n", escape_markdown(&line));
    }
    text
}

/// Renders the verdict and the description of `test`, and the caveats on the verdict.
fn test_heading(test: &TestReport) -> String {
    let mut text = format!("\n#### {}: {}\n", code_span(&test.id), test.words());
    for paragraph in [test.description.clone()].into_iter().chain(test.caveats()) {
        let _ = write!(text, "\n{}\n", escape_markdown(&paragraph));
    }
    text
}

fn render_failure(
    suite: &SuiteReport,
    test: &TestReport,
    failure: &FailureGroup,
    number: usize,
) -> String {
    let mut text = if number == 1 { test_heading(test) } else { String::new() };
    let frequency = match (suite.evidence, failure.runs) {
        _ if test.is_unbuilt() => String::new(),
        (Evidence::Sources, _) => String::new(),
        (Evidence::Runs, runs) => format!(" in {} of {}", count(runs), plural(test.runs, "run")),
    };
    let _ = write!(text, "\n{number}. **{}**{frequency}\n\n", escape_markdown(&failure.title()));
    let explanation = failure.explanation();
    let mut lines = vec![explanation.facts];
    lines.extend(failure.warnings.iter().map(|warning| format!("warning {warning}")));
    lines.extend(explanation.hint.map(|hint| format!("look at {hint}")));
    lines.extend(failure.step.iter().map(|step| format!("step  {step}")));
    lines.extend(failure.location.iter().map(|location| format!("at    {location}")));
    let omitted = failure.details.len().saturating_sub(MAX_DETAIL_LINES);
    lines.extend(failure.details.iter().take(MAX_DETAIL_LINES).map(|line| format!("| {line}")));
    if omitted > 0 {
        lines.push(format!("| … {}", plural(omitted as u64, "more line")));
    }
    lines.extend(plain_text::output_lines(failure));
    text += &code_block(&lines, "text");
    if let Some(replay) = plain_text::replay_command(suite, failure) {
        let log_command = crate::views::narrowed_log_command(failure, &replay);
        let shrink_command = crate::replay::shrink_command(&replay);
        let commands: Vec<String> =
            [replay].into_iter().chain(shrink_command).chain(log_command).collect();
        text += &code_block(&commands, "console");
    }
    text
}

/// Wraps `text` in an inline code span, so that it is displayed literally.
fn code_span(text: &str) -> String {
    let text = sanitize_line(text);
    let fence = "`".repeat(longest_backtick_run(&text) + 1);
    // Pad with spaces, because a code span needs them if its text is empty or starts or ends with a
    // backtick.
    format!("{fence} {text} {fence}")
}

/// Wraps `lines` in a fenced code block that is indented for use inside a list item.
fn code_block(lines: &[String], language: &str) -> String {
    let lines: Vec<String> = lines
        .iter()
        .flat_map(|line| line.lines())
        .map(|line| plain_text::sanitize_and_truncate(line, MAX_LINE_CHARS))
        .collect();
    let longest = lines.iter().map(|line| longest_backtick_run(line)).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    let lines = lines.join("\n   ");
    format!("   {fence}{language}\n   {lines}\n   {fence}\n\n")
}

/// Returns the length of the longest sequence of consecutive backticks in `text`.
fn longest_backtick_run(text: &str) -> usize {
    text.split(|c| c != '`').map(str::len).max().unwrap_or(0)
}

/// Escapes all ASCII punctuation in `text`, so that no part of it is interpreted as Markdown.
fn escape_markdown(text: &str) -> String {
    let mut escaped = String::new();
    for c in sanitize_line(&plain_text::sanitize_and_truncate(text, MAX_LINE_CHARS)).chars() {
        if c.is_ascii_punctuation() {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

//! Prints each distinct failure once, with the information that a student needs to debug it.

use std::collections::BTreeSet;

use protocol::hint::Hint;

use super::Page;
use super::brevity::FailureLimits;
use super::details::print_details;
use super::tables::verdict_style;
use super::text::{TextStyle, plain, wrap, wrap_at_most};
use super::unwritten::hit_unimplemented_code;
use crate::groups::OUTPUT_LINES;
use crate::model::{FailureGroup, Report, TestReport};
use crate::units::{count, plural};

/// Maximum number of distinct failures shown for one test. The JSON report lists the others.
const MAX_FAILURES_SHOWN: usize = 5;

/// Width of the column for labels such as "step", "at", "log" and "replay", in characters.
pub(super) const LABEL_WIDTH: usize = 8;

/// Prints the failures of each test with their details.
pub(super) fn print_failures(page: &mut Page, report: &Report) {
    print_unbuilt_labs(page, report, FailureLimits::FULL.detail_lines);
    let has_failures = |test: &&TestReport| {
        // A test can fail without a recorded failure, if only its rerun on the real clock
        // (`second_opinion`) has failed.
        let failed_second_opinion = test.failed > 0 && test.second_opinion.is_some();
        let is_doubtful = test.is_disputed() || test.replaced_runs > 0;
        (!test.failures.is_empty() || is_doubtful || failed_second_opinion)
            && !hit_unimplemented_code(test)
            && !test.is_unbuilt()
    };
    for test in
        report.tests_in_failure_order().into_iter().map(|(_, test)| test).filter(has_failures)
    {
        page.blank_line();
        print_heading(page, test);
        for (i, failure) in test.failures.iter().take(MAX_FAILURES_SHOWN).enumerate() {
            page.blank_line();
            print_failure(page, i + 1, failure, test);
        }
        print_omitted_count(page, test);
    }
}

/// Prints each lab that does not build, with about `max_lines` lines of compiler errors.
pub(super) fn print_unbuilt_labs(page: &mut Page, report: &Report, max_lines: usize) {
    for lab in report.unbuilt() {
        page.blank_line();
        page.styled(TextStyle::Bad, &lab.failure.message);
        print_details(page, 2, lab.failure, max_lines);
        page.wrapped(2, &lab.consequence());
    }
}

/// Prints how many distinct failures of `test` were omitted from the output, if any.
fn print_omitted_count(page: &mut Page, test: &TestReport) {
    let omitted = test.failures.iter().skip(MAX_FAILURES_SHOWN);
    let omitted_runs: u64 = omitted.clone().map(|failure| failure.runs).sum();
    let runs = omitted_runs + test.unlisted_failures;
    if runs == 0 {
        return;
    }
    let qualifier = if test.unlisted_failures > 0 { "more than " } else { "" };
    let number = plural(omitted.count() as u64, "other distinct failure");
    page.blank_line();
    let runs = plural(runs, "run");
    page.wrapped(
        4,
        &format!(
            "and {qualifier}{number} in {runs}. Use `--json FILE` to get a report that lists more \
             failures"
        ),
    );
}

/// Formats a test's ID and verdict, for example `part2/reconcile-long-logs: flaky`. Appends the
/// points if the session awards points.
pub(super) fn format_verdict(page: &Page, test: &TestReport) -> String {
    let name = page.painter.paint(TextStyle::Bold, &plain(&test.id));
    let verdict = page.painter.paint(verdict_style(test.verdict), test.words());
    let points = test.describe_score().map(|score| format!(" ({score})"));
    format!("{name}: {verdict}{}", points.unwrap_or_default())
}

/// Prints a test's verdict, failure rate and description.
fn print_heading(page: &mut Page, test: &TestReport) {
    page.line(&format_verdict(page, test));
    if let Some(rate) = test.measured_rate().filter(|_| test.failed > 0) {
        let frequency = match (test.failed, test.runs) {
            (failed, runs) if failed == runs => format!("all {} runs", count(runs)),
            (failed, runs) => {
                format!("{} of {} runs ({})", count(failed), count(runs), rate.words())
            }
        };
        page.wrapped(2, &format!("failed in {frequency}"));
    }
    for caveat in test.caveats() {
        page.wrapped(2, &caveat);
    }
    match test.course_name.as_str() {
        "" => page.wrapped(2, &test.description),
        name => page.wrapped(2, &format!("{name}: {}", test.description)),
    }
}

/// Prints one failure: its message, its details, and the command that replays it.
fn print_failure(page: &mut Page, number: usize, failure: &FailureGroup, test: &TestReport) {
    let total_runs = if failure.kind.says_nothing() { test.errors } else { test.runs };
    let frequency = match (failure.runs, total_runs) {
        (1, 1) => String::new(),
        (runs, total) => format!(" in {} of {} runs", count(runs), count(total)),
    };
    let number = format!("  {number}. ");
    let indent = number.len();
    let title = page.painter.paint(TextStyle::Bad, &plain(&failure.title()));
    page.line(&format!("{number}{title}{frequency}"));
    page.wrapped(indent, &failure.message);
    print_context(page, indent, failure, FailureLimits::FULL);
    page.labelled_verbatim(indent, "log", TextStyle::Plain, failure.log.as_deref());
    page.labelled_verbatim(indent, "files", TextStyle::Plain, failure.folder.as_deref());
    page.replay_command(indent, Some(&failure.replay));
    let shrink = crate::replay::shrink_command(&failure.replay);
    page.labelled_verbatim(indent, "shrink", TextStyle::Command, shrink.as_deref());
    let log_command = crate::views::narrowed_log_command(failure, &failure.replay);
    page.labelled_verbatim(indent, "events", TextStyle::Command, log_command.as_deref());
}

/// Prints everything that follows the message of a failure: its location, the warnings of its run,
/// the code to look at, the test step, the details and the run's last output.
pub(super) fn print_context(
    page: &mut Page,
    indent: usize,
    failure: &FailureGroup,
    limits: FailureLimits,
) {
    if let Some(location) = &failure.location {
        page.labelled(indent, LABEL_WIDTH, ("at", TextStyle::Dim), location);
    }
    let width = page.width.saturating_sub(indent + LABEL_WIDTH);
    for warning in failure.warnings.iter().take(limits.warnings) {
        let text = wrap_at_most(warning, width, limits.message_lines).join("\n");
        page.labelled(indent, LABEL_WIDTH, ("warning", TextStyle::Dim), &text);
    }
    page.hint(indent, failure.explanation().hint.as_ref(), limits.hints);
    let fits = |step: &&String| wrap(step, width).len() <= limits.step_lines;
    if let Some(step) = failure.step.as_ref().filter(fits) {
        page.labelled(indent, LABEL_WIDTH, ("step", TextStyle::Dim), step);
    }
    print_details(page, indent, failure, limits.detail_lines);
    print_output(page, indent, failure, limits.output_lines);
}

/// Prints the last `max_lines` lines that the failed run has printed.
fn print_output(page: &mut Page, indent: usize, failure: &FailureGroup, max_lines: usize) {
    // Reserve two columns for the `> ` prefix. It marks every wrapped line as output from the
    // submission and not from the grader.
    let width = page.width.saturating_sub(indent + 2);
    let max_lines = if max_lines < OUTPUT_LINES { max_lines } else { usize::MAX };
    let mut output: Vec<&String> = failure.output.iter().collect();
    if max_lines < usize::MAX {
        // Remove duplicate lines to save space, because different servers often print the same
        // line.
        let mut seen = BTreeSet::new();
        output.reverse();
        output.retain(|line| seen.insert(*line));
        output.reverse();
    }
    let wrapped_lines: Vec<String> =
        output.into_iter().flat_map(|line| wrap(line, width)).collect();
    let wrapped_lines = &wrapped_lines[wrapped_lines.len().saturating_sub(max_lines)..];
    if !wrapped_lines.is_empty() {
        page.wrapped(indent, "last lines of output from the whole run:");
    }
    for line in wrapped_lines {
        page.line(&format!("{:indent$}> {line}", ""));
    }
}

impl Page {
    /// Prints the first `max_sentences` sentences of `hint`, each on a new line.
    pub(super) fn hint(&mut self, indent: usize, hint: Option<&Hint>, max_sentences: usize) {
        let sentences = hint.into_iter().flat_map(Hint::sentences).take(max_sentences);
        for (index, sentence) in sentences.enumerate() {
            let label = if index == 0 { "look at" } else { "or at" };
            self.labelled(indent, LABEL_WIDTH, (label, TextStyle::Dim), &sentence);
        }
    }

    /// Prints a labelled line like [`Page::labelled`], but does not wrap it, so that the user can
    /// copy the text. Prints nothing if `text` is `None`.
    pub(super) fn labelled_verbatim(
        &mut self,
        indent: usize,
        label: &str,
        style: TextStyle,
        text: Option<&str>,
    ) {
        let Some(text) = text else { return };
        let label = self.painter.paint(TextStyle::Dim, &format!("{label:LABEL_WIDTH$}"));
        let text = self.painter.paint(style, &plain(text));
        self.line(&format!("{:indent$}{label}{text}", ""));
    }

    /// Prints the replay `command`, if there is one.
    pub(super) fn replay_command(&mut self, indent: usize, command: Option<&str>) {
        let command = command.filter(|command| !command.is_empty());
        self.labelled_verbatim(indent, "replay", TextStyle::Command, command);
    }
}

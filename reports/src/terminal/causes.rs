//! Prints the failures in the short terminal report. Identical failures in several tests are
//! grouped into one cause, which is printed once.

use std::path::Path;

use protocol::Failure;

use super::brevity::Brevity;
use super::findings::{self, LABEL_WIDTH};
use super::text::{TextStyle, plain, truncate_to_width, wrap_at_most};
use super::unwritten::hit_unimplemented_code;
use super::{Page, summary::Layout};
use crate::groups::Key;
use crate::model::{FailureGroup, Report, TestReport};
use crate::units::{count, plural};
use crate::{replay, views};

/// Indentation of the lines below a test's name, in columns.
const INDENT: usize = 2;

/// Maximum number of distinct failures that the short report takes from one test. The full report
/// and the JSON report contain further failures.
const MAX_CAUSES_PER_TEST: usize = 5;

/// A group of identical failures from one or more tests, represented by the first failure.
pub(super) struct FailureCause<'a> {
    test: &'a TestReport,
    /// The first failure with this cause. `None` if the test is disputed and has no failures left,
    /// because a passing second attempt replaced each failed run.
    failure: Option<&'a FailureGroup>,
    /// Number of runs of `test` that failed with this cause.
    runs: u64,
    /// IDs of the later tests that failed with the same cause.
    other_test_ids: Vec<&'a str>,
    /// Whether replaying the failure can produce a log and a timeline.
    has_trace: bool,
}

/// Groups the failures of `report` by cause, with the safety violations first. Skips the tests
/// that are not implemented or whose lab does not build.
pub(super) fn group_failures(report: &Report) -> Vec<FailureCause<'_>> {
    let mut causes: Vec<(Option<Key>, FailureCause<'_>)> = Vec::new();
    for (suite, test) in report.tests_in_failure_order() {
        if hit_unimplemented_code(test) || test.is_unbuilt() {
            continue;
        }
        let has_trace = views::has_trace(report, suite, test);
        let new_cause = |failure, runs| FailureCause {
            test,
            failure,
            runs,
            other_test_ids: Vec::new(),
            has_trace,
        };
        if test.failures.is_empty() && (test.is_disputed() || test.replaced_runs > 0) {
            causes.push((None, new_cause(None, 0)));
        }
        // Do not merge the failures of a source code check, or of a test whose verdict has a
        // caveat (such as a rerun on the real clock). The user must read each of these
        // failures.
        let is_unmergeable = !suite.has_runs() || !findings::caveats(test).is_empty();
        for failure in test.failures.iter().take(MAX_CAUSES_PER_TEST) {
            let key = (!is_unmergeable).then(|| Key::across_tests(&failure.as_failure()));
            match causes.iter_mut().find(|(other_key, _)| key.is_some() && *other_key == key) {
                Some((_, cause)) if cause.test.id == test.id => cause.runs += failure.runs,
                Some((_, cause)) if cause.other_test_ids.last() == Some(&&*test.id) => {}
                Some((_, cause)) => cause.other_test_ids.push(&test.id),
                None => causes.push((key, new_cause(Some(failure), failure.runs))),
            }
        }
    }
    causes.sort_by_key(|(_, cause)| !cause.failure.is_some_and(FailureGroup::is_violation));
    causes.into_iter().map(|(_, cause)| cause).collect()
}

/// Prints the failure causes, within the size limits in `brevity`.
pub(super) fn print_causes(
    page: &mut Page,
    report: &Report,
    causes: &[FailureCause<'_>],
    layout: &Layout<'_>,
    brevity: Brevity,
) {
    let (described, rest) = causes.split_at(brevity.described_causes.min(causes.len()));
    let mut has_printed_views = false;
    let mut has_printed_why = false;
    for (number, cause) in described.iter().enumerate() {
        page.blank_line();
        cause.print_heading(page);
        let Some(failure) = cause.failure else { continue };
        let is_in_full = number < brevity.full_causes;
        print_headline(page, failure, brevity.message_lines);
        if is_in_full {
            findings::print_context(page, INDENT, failure, brevity);
        } else {
            findings::print_places(page, INDENT, failure);
            findings::print_details(page, INDENT, failure, 0);
        }
        cause.print_other_tests(page, layout.rows.is_none());
        // Print the path of the log file if a replay cannot show a log. Also print it if the report
        // has no height limit, because a CI service keeps the file.
        if is_in_full && (layout.rows.is_none() || !cause.has_trace) {
            // A run on the real clock cannot be replayed. If such a run has a timeline, its log
            // file contains its events, and not only its printed output.
            let has_events = !cause.has_trace && failure.timeline.is_some();
            let label = if has_events { "log" } else { "output" };
            page.labelled_verbatim(INDENT, label, TextStyle::Plain, failure.log.as_deref());
            page.labelled_verbatim(INDENT, "files", TextStyle::Plain, failure.folder.as_deref());
        }
        print_commands(page, failure, layout.folder);
        let is_first_trace = cause.has_trace && !std::mem::replace(&mut has_printed_views, true);
        // Print the `--log` command for the first failure that supports it. Print the command for a
        // later failure only if that failure adds its own filter options, such as `--key`.
        if is_first_trace || (cause.has_trace && failure.log_filter.is_some()) {
            print_replay_option(page, report, failure, layout, ("log", &failure.log_options()));
        }
        if is_first_trace {
            print_replay_option(page, report, failure, layout, ("picture", "--html run.html"));
        }
        let is_rare = views::is_rare(cause.test, failure);
        if cause.has_trace && is_rare && !std::mem::replace(&mut has_printed_why, true) {
            print_replay_option(page, report, failure, layout, ("why", "--why"));
        }
    }
    let omitted_failures =
        |test: &TestReport| test.failures.len().saturating_sub(MAX_CAUSES_PER_TEST);
    let omitted_count = rest.len() + report.tests().map(omitted_failures).sum::<usize>();
    if omitted_count > 0 {
        print_remaining(page, omitted_count, &rest[..brevity.listed_causes.min(rest.len())]);
    }
}

impl FailureCause<'_> {
    /// Prints the test's verdict, for example `part2/reconcile-long-logs: flaky, failed in 3 of 50
    /// runs`, followed by any caveats.
    fn print_heading(&self, page: &mut Page) {
        let Self { test, failure, .. } = *self;
        let mut line = findings::format_verdict(page, test);
        if test.runs > 1 && failure.is_some_and(|failure| !failure.kind.says_nothing()) {
            let (runs, total) = (count(self.runs), count(test.runs));
            let frequency = match self.runs {
                failed if failed == test.runs => format!(" in all {total} runs"),
                failed if failed == test.failed => format!(", failed in {runs} of {total} runs"),
                _ => format!(", with this failure in {runs} of {total} runs"),
            };
            line += &frequency;
        }
        page.line(&line);
        for caveat in findings::caveats(test) {
            page.wrapped(INDENT, &caveat);
        }
    }

    /// Prints the IDs of the other tests that failed with this cause. Unless `show_all` is set,
    /// prints only as many IDs as fit on one line.
    fn print_other_tests(&self, page: &mut Page, show_all: bool) {
        if self.other_test_ids.is_empty() {
            return;
        }
        let format_ids = |id_count: usize| match self.other_test_ids.split_at(id_count) {
            (listed, []) => listed.join(", "),
            ([], rest) => plural(rest.len() as u64, "other test"),
            (listed, rest) => format!("{} and {} more", listed.join(", "), rest.len()),
        };
        let fits = |text: &String| show_all || INDENT + LABEL_WIDTH + text.len() <= page.width;
        let text = (1..=self.other_test_ids.len())
            .rev()
            .map(format_ids)
            .find(fits)
            .unwrap_or_else(|| format_ids(0));
        page.labelled(INDENT, LABEL_WIDTH, ("also in", TextStyle::Dim), &text);
    }
}

/// Prints the failure's kind and message in at most `max_lines` lines.
fn print_headline(page: &mut Page, failure: &FailureGroup, max_lines: usize) {
    let width = page.width - INDENT;
    let facts = Failure { hint: None, ..failure.as_failure() };
    let mut text = facts.headline();
    if max_lines < usize::MAX {
        // Shorten very long words, because a course's test code may quote a command with thousands
        // of characters.
        let words = text.split(' ').map(|word| truncate_to_width(word, width));
        text = words.collect::<Vec<_>>().join(" ");
    }
    for line in wrap_at_most(&text, width, max_lines) {
        let line = page.painter.paint(TextStyle::Bold, &line);
        page.line(&format!("{:INDENT$}{line}", ""));
    }
}

/// Prints the commands that replay and shrink the failure. The commands are adjusted to be run from
/// `folder`.
fn print_commands(page: &mut Page, failure: &FailureGroup, folder: Option<&Path>) {
    if failure.replay.is_empty() {
        return;
    }
    let line = replay_line(failure, folder);
    page.replay_command(INDENT, Some(&line));
    page.labelled_verbatim(
        INDENT,
        "shrink",
        TextStyle::Command,
        replay::shrink_command(&line).as_deref(),
    );
}

/// Returns the replay command of `failure`, adjusted to be run from `folder`.
fn replay_line(failure: &FailureGroup, folder: Option<&Path>) -> String {
    folder.map_or_else(|| failure.replay.clone(), |folder| replay::within(&failure.replay, folder))
}

/// Prints `label`, and the command that replays `failure` with the additional `option`.
fn print_replay_option(
    page: &mut Page,
    report: &Report,
    failure: &FailureGroup,
    layout: &Layout<'_>,
    (label, option): (&str, &str),
) {
    let position = report.replayable().position(|(_, other)| std::ptr::eq(other, failure));
    let command = match position.filter(|_| layout.is_latest) {
        Some(0) => "grader replay".to_owned(),
        Some(position) => format!("grader replay --failure {}", position + 1),
        // Print the complete command for copying, because log filter options are too long to type.
        None if failure.log_filter.is_some() && label == "log" => {
            replay_line(failure, layout.folder)
        }
        None => "run the replay command with".to_owned(),
    };
    page.labelled_verbatim(INDENT, label, TextStyle::Command, Some(&format!("{command} {option}")));
}

/// Prints the number of failures that were not described in detail, and then a one-line summary of
/// each entry in `causes`.
fn print_remaining(page: &mut Page, omitted_count: usize, causes: &[FailureCause<'_>]) {
    page.blank_line();
    let colon = if causes.is_empty() { "" } else { ":" };
    page.line(&format!("and {}{colon}", plural(omitted_count as u64, "other failure")));
    for cause in causes {
        let headline = cause.failure.map(|failure| failure.as_failure().headline());
        let line =
            format!("{}: {}", cause.test.id, headline.as_deref().unwrap_or(cause.test.words()));
        page.line(&format!(
            "{:INDENT$}{}",
            "",
            truncate_to_width(&plain(&line), page.width - INDENT)
        ));
    }
}

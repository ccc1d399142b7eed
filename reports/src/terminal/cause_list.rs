//! Prints the causes of failure in the short terminal report. Each cause gets at least one line.

use super::brevity::{Brevity, FailureLimits};
use super::findings::{self, LABEL_WIDTH};
use super::text::{TextStyle, plain, truncate_to_width, wrap_at_most};
use super::{Page, summary::Layout};
use crate::causes::Cause;
use crate::model::{FailureGroup, Report};
use crate::units::{count, plural};
use crate::{replay, views};

/// Indentation of the lines below a test's name, in columns.
const INDENT: usize = 2;

/// The causes of a report, with the options for printing them.
pub(super) struct CauseList<'a> {
    report: &'a Report,
    layout: &'a Layout<'a>,
    pub(super) causes: Vec<Cause<'a>>,
    /// Index of the cause that gets the most room, and the replay command. A crash that is rarer
    /// than the next cause is often only a late effect of that cause.
    main_index: usize,
}

impl<'a> CauseList<'a> {
    pub(super) fn new(report: &'a Report, layout: &'a Layout<'a>) -> Self {
        let causes = report.causes();
        let is_first_rare = matches!(&causes[..], [first, second, ..]
            if first.is_crash() && !first.explains(second) && second.replayable().is_some());
        Self { report, layout, causes, main_index: usize::from(is_first_rare) }
    }

    /// Returns the number of causes that are described, and the number that are described or listed
    /// by [`print`](Self::print).
    fn split_points(&self, brevity: Brevity) -> (usize, usize) {
        let described = brevity.described.max(self.main_index + 1).min(self.causes.len());
        (described, (described + brevity.listed).min(self.causes.len()))
    }

    /// Prints one line for each cause that [`print`](Self::print) has no room for.
    pub(super) fn print_overflow(&self, page: &mut Page, brevity: Brevity) {
        let (_, shown) = self.split_points(brevity);
        self.print_one_line_each(page, shown..self.causes.len());
    }

    /// Prints the most important causes, within the limits of `brevity`.
    pub(super) fn print(&self, page: &mut Page, brevity: Brevity) {
        let (described, shown) = self.split_points(brevity);
        for index in 0..described {
            page.blank_line();
            self.describe(page, index, self.limits_for(index, brevity));
        }
        self.print_one_line_each(page, described..shown);
        if shown < self.causes.len() {
            let overflow = plural((self.causes.len() - shown) as u64, "more failure");
            page.line(&format!("and {overflow} (listed above)"));
        }
    }

    fn limits_for(&self, index: usize, brevity: Brevity) -> FailureLimits {
        let mut limits = if index == self.main_index { brevity.main } else { brevity.others };
        if self.layout.rows.is_none() {
            return limits;
        }
        let cause = &self.causes[index];
        // The hint for a mere consequence would point at correct code.
        if self.causes[..index].iter().any(|earlier| earlier.explains(cause)) {
            limits.hints = 0;
        }
        // The source line of a panic or a deadlock says more than the step of the test.
        if cause.is_crash() && cause.failure.is_some_and(|failure| failure.location.is_some()) {
            limits.step_lines = 0;
        }
        limits
    }

    /// Returns the number by which `grader replay --failure` selects the cause at `index`. Only a
    /// window with several causes shows numbers.
    fn number(&self, index: usize) -> Option<usize> {
        let has_numbers = self.layout.rows.is_some() && self.causes.len() > 1;
        (has_numbers && self.causes[index].replayable().is_some()).then_some(index + 1)
    }

    fn number_prefix(&self, index: usize) -> String {
        self.number(index).map_or_default(|number| format!("{number}. "))
    }

    fn describe(&self, page: &mut Page, index: usize, limits: FailureLimits) {
        let cause = &self.causes[index];
        let prefix = self.number_prefix(index);
        let indent = prefix.len().max(INDENT);
        let verdict = findings::format_verdict(page, cause.test);
        page.line(&format!("{prefix}{verdict}{}", describe_frequency(cause)));
        for caveat in cause.test.caveats() {
            page.wrapped(indent, &caveat);
        }
        let Some(failure) = cause.failure else { return };
        print_headline(page, indent, failure, limits.message_lines);
        findings::print_context(page, indent, failure, limits);
        print_other_tests(page, indent, &cause.other_test_ids, self.layout.rows.is_none());
        if index != self.main_index && self.layout.rows.is_some() {
            return;
        }
        let has_trace = views::has_trace(self.report, cause.suite, cause.test);
        if !has_trace {
            // A replay cannot show this run again. If the run has a timeline, its log file contains
            // its events, and not only its printed output.
            let label = if failure.timeline.is_some() { "log" } else { "output" };
            page.labelled_verbatim(indent, label, TextStyle::Plain, failure.log.as_deref());
            page.labelled_verbatim(indent, "files", TextStyle::Plain, failure.folder.as_deref());
        }
        page.replay_command(indent, Some(&self.replay_command(index, failure, has_trace)));
    }

    /// Returns the shortest command that replays `failure`, which belongs to the cause at `index`.
    fn replay_command(&self, index: usize, failure: &FailureGroup, has_trace: bool) -> String {
        let Layout { is_latest, folder, .. } = *self.layout;
        let is_in_history = is_latest && self.causes[index].replayable().is_some();
        let short =
            is_in_history.then(|| replay::from_history(&failure.replay, self.number(index)));
        let short = short.flatten();
        let shows_log = has_trace && (short.is_some() || failure.log_filter.is_some());
        let command = short
            .or_else(|| Some(replay::within(&failure.replay, folder?)))
            .unwrap_or_else(|| failure.replay.clone());
        if shows_log { format!("{command} {}", failure.log_options()) } else { command }
    }

    /// Prints each cause as its source location or else its test, and the start of its message.
    fn print_one_line_each(&self, page: &mut Page, indices: std::ops::Range<usize>) {
        if !indices.is_empty() {
            page.blank_line();
        }
        for index in indices {
            let Cause { test, failure, .. } = self.causes[index];
            let place = failure.and_then(|failure| failure.location.as_ref()).unwrap_or(&test.id);
            let facts = failure.map_or_else(|| test.words().to_owned(), FailureGroup::headline);
            let line = plain(&format!("{}{place}: {facts}", self.number_prefix(index)));
            page.line(&truncate_to_width(&line, page.width));
        }
    }
}

/// Returns the words that follow the test's verdict, for example `, failed in 3 of 50 runs`.
fn describe_frequency(cause: &Cause<'_>) -> String {
    let Cause { test, failure, runs, .. } = *cause;
    if test.runs <= 1 || failure.is_none_or(|failure| failure.kind.says_nothing()) {
        return String::new();
    }
    let total = count(test.runs);
    if runs == test.runs {
        format!(" in all {total} runs")
    } else if runs == test.failed {
        format!(", failed in {} of {total} runs", count(runs))
    } else {
        format!(", with this failure in {} of {total} runs", count(runs))
    }
}

/// Prints the `ids` of the other tests that failed with the same cause. Unless `show_all` is set,
/// prints only as many IDs as fit on one line.
fn print_other_tests(page: &mut Page, indent: usize, ids: &[&str], show_all: bool) {
    if ids.is_empty() {
        return;
    }
    let format_ids = |id_count: usize| match ids.split_at(id_count) {
        (listed, []) => listed.join(", "),
        ([], rest) => plural(rest.len() as u64, "other test"),
        (listed, rest) => format!("{} and {} more", listed.join(", "), rest.len()),
    };
    let fits = |text: &String| show_all || indent + LABEL_WIDTH + text.len() < page.width;
    let text = (1..=ids.len()).rev().map(format_ids).find(fits).unwrap_or_else(|| format_ids(0));
    page.labelled(indent, LABEL_WIDTH, ("also in", TextStyle::Dim), &text);
}

/// Prints the failure's kind and message in at most `max_lines` lines.
fn print_headline(page: &mut Page, indent: usize, failure: &FailureGroup, max_lines: usize) {
    let width = page.width - indent;
    let mut text = failure.headline();
    if max_lines < usize::MAX {
        // Shorten very long words, because a course's test code may quote a command with thousands
        // of characters.
        let words = text.split(' ').map(|word| truncate_to_width(word, width));
        text = words.collect::<Vec<_>>().join(" ");
    }
    for line in wrap_at_most(&text, width, max_lines) {
        let line = page.painter.paint(TextStyle::Bold, &line);
        page.line(&format!("{:indent$}{line}", ""));
    }
}

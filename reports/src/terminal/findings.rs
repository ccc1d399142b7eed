//! The failures: each distinct one once, with all that a student needs to go after it.

use std::collections::BTreeSet;

use protocol::FailureKind;

use super::Page;
use super::tables::style;
use super::text::{TextStyle, plain, wrap};
use super::unwritten::is_unwritten;
use crate::account;
use crate::groups::shape;
use crate::model::{FailureGroup, Report, TestReport, Warning};
use crate::score::Score;
use crate::units::{count, plural};

/// Most distinct failures of a test that are shown; the report has them all.
const FAILURES_SHOWN: usize = 5;

/// Most lines of a failure's details that are shown; more of those that each are a place to go to.
const DETAILS_SHOWN: usize = 8;
const PLACES_SHOWN: usize = 20;

/// Indent of the second and later lines of a wrapped detail.
const HANG: &str = "    ";

/// Columns of the labels "step", "at", "log", "replay".
pub(super) const LABEL: usize = 8;

/// The failures of all tests, test by test: the first `in_full` with all that is known of them, and
/// of any later test only the most common failure, in short. A property that was violated before is
/// not told again.
pub(super) fn failures(page: &mut Page, report: &Report, mut in_full: usize) {
    for lab in report.unbuilt() {
        page.blank();
        page.styled(TextStyle::Bad, &lab.failure.message);
        details(page, 2, lab.failure);
        page.wrapped(2, &lab.consequence());
    }
    let failed = |test: &&TestReport| {
        (!test.failures.is_empty() || test.is_disputed())
            && !is_unwritten(test)
            && !test.is_unbuilt()
    };
    let (mut told, mut alike) = (BTreeSet::new(), Vec::new());
    for test in report.tests().filter(failed) {
        let property = test.failures.first().and_then(|failure| failure.property.as_deref());
        if property.is_some_and(|property| !told.insert(property)) && in_full == 0 {
            alike.push(plain(&test.id));
            continue;
        }
        page.blank();
        heading(page, test, in_full > 0);
        let shown = if in_full > 0 { FAILURES_SHOWN } else { 1 };
        for (i, failure) in test.failures.iter().take(shown).enumerate() {
            if in_full > 0 || i > 0 {
                page.blank();
            }
            describe(page, i + 1, failure, test, in_full > 0);
            in_full = in_full.saturating_sub(1);
        }
        others(page, test, shown);
    }
    if !alike.is_empty() {
        page.blank();
        let tests = plural(alike.len() as u64, "more test");
        page.wrapped(0, &format!("{tests} failed with the same violations: {}", alike.join(", ")));
    }
}

/// How many more distinct failures a test has than the first `shown`.
fn others(page: &mut Page, test: &TestReport, shown: usize) {
    let hidden = test.failures.iter().skip(shown);
    let hidden_runs: u64 = hidden.clone().map(|failure| failure.runs).sum();
    let runs = hidden_runs + test.unlisted_failures;
    if runs == 0 {
        return;
    }
    let more = if test.unlisted_failures > 0 { "more than " } else { "" };
    let place = if shown == FAILURES_SHOWN { "; a JSON report lists them" } else { "" };
    let number = plural(hidden.count() as u64, "other distinct failure");
    page.blank();
    page.wrapped(4, &format!("and {more}{number} in {}{place}", plural(runs, "run")));
}

/// `part2/reconcile-long-logs: flaky`, with its points where they are given; `in_full` also how
/// often it failed and what it tests.
fn heading(page: &mut Page, test: &TestReport, in_full: bool) {
    let name = page.painter.paint(TextStyle::Bold, &plain(&test.id));
    let verdict = page.painter.paint(style(test.verdict), test.words());
    let score = test.score.map(Score::rounded).filter(|score| score.of > 0.0);
    let points = score.map(|Score { points, of }| format!(" ({points} of {of} points)"));
    page.line(&format!("{name}: {verdict}{}", points.unwrap_or_default()));
    if !in_full {
        return;
    }
    if let Some(rate) = test.failure_rate.filter(|_| test.failed > 0) {
        let often = match (test.failed, test.runs) {
            (1, 1) => "its only run".to_owned(),
            (failed, runs) if failed == runs => format!("all {} runs", count(runs)),
            (failed, runs) => format!("{} of {} runs", count(failed), count(runs)),
        };
        page.wrapped(2, &format!("failed in {often} ({})", rate.words()));
    }
    if let Some(words) = test.second_opinion_words() {
        page.wrapped(2, &words);
    }
    if test.errors > 0 {
        let do_not = if test.errors == 1 { "does not" } else { "do not" };
        let errors = plural(test.errors, "run");
        let why = if test.needs_real_clock() {
            "cannot be judged on this clock"
        } else if test.lacks_verdicts() {
            "ended without a verdict"
        } else {
            "ended in an internal error of the grader"
        };
        let words = format!("{errors} {why} and {do_not} count");
        page.wrapped(2, &words);
    }
    match test.course_name.as_str() {
        "" => page.wrapped(2, &test.description),
        name => page.wrapped(2, &format!("{name}: {}", test.description)),
    }
}

/// One failure: what went wrong and how to repeat it, and `in_full` what led there.
fn describe(
    page: &mut Page,
    number: usize,
    failure: &FailureGroup,
    test: &TestReport,
    in_full: bool,
) {
    let of = if failure.kind.says_nothing() { test.errors } else { test.runs };
    let often = match (failure.runs, of) {
        (1, 1) => String::new(),
        (runs, of) => format!(" in {} of {} runs", count(runs), count(of)),
    };
    let number = format!("  {number}. ");
    let indent = number.len();
    let title = page.painter.paint(TextStyle::Bad, &plain(&failure.title()));
    page.line(&format!("{number}{title}{often}"));
    page.wrapped(indent, &failure.message);
    if in_full {
        circumstances(page, indent, failure);
    }
    page.verbatim(indent, "replay", TextStyle::Command, Some(&failure.replay));
    let shrink = crate::replay::shrinking(&failure.replay);
    page.verbatim(indent, "shrink", TextStyle::Command, shrink.as_deref());
}

/// Where it happened, what led there, what the submission printed, and where its log is.
fn circumstances(page: &mut Page, indent: usize, failure: &FailureGroup) {
    for (label, text) in [("step", &failure.step), ("at", &failure.location)] {
        if let Some(text) = text {
            page.labelled(indent, LABEL, (label, TextStyle::Dim), text);
        }
    }
    details(page, indent, failure);
    for line in account::printed(failure) {
        // Each piece of a line is marked as what the submission said, and not we.
        let mark = if line.starts_with("> ") { "> " } else { "" };
        for piece in wrap(&line[mark.len()..], page.width.saturating_sub(indent + mark.len())) {
            page.line(&format!("{:indent$}{mark}{piece}", ""));
        }
    }
    page.verbatim(indent, "log", TextStyle::Plain, failure.log.as_deref());
}

/// The details, as far as there is room: the end of a history, the beginning of all else.
fn details(page: &mut Page, indent: usize, failure: &FailureGroup) {
    let width = page.width.saturating_sub(indent + 2 + HANG.len());
    let hanging = |(i, line)| if i == 0 { line } else { format!("{HANG}{line}") };
    let wrapped = |line: &String| wrap(line, width).into_iter().enumerate().map(hanging);
    let mut lines: Vec<String> = failure.details.iter().flat_map(wrapped).collect();
    let shown = match failure.kind {
        FailureKind::Style => PLACES_SHOWN,
        _ => DETAILS_SHOWN,
    };
    let hidden = lines.len().saturating_sub(shown);
    if hidden > 0 && failure.kind == FailureKind::Safety {
        // A history's lines begin with their times. What a course's tester has said stays above.
        let is_said = |line: &&String| line.starts_with(char::is_alphabetic);
        let said = failure.details.first().filter(is_said).map_or(0, |it| wrapped(it).count());
        let (said, left_out) = (said.min(shown), plural(hidden as u64, "earlier line"));
        lines.splice(said..said + hidden, [format!("… {left_out}")]);
    } else if hidden > 0 {
        lines.truncate(shown);
        lines.push(format!("… {}", plural(hidden as u64, "more line")));
    }
    let bar = page.painter.paint(TextStyle::Dim, "│");
    for line in lines {
        page.line(&format!("{:indent$}{bar} {line}", ""));
    }
}

impl Page {
    /// As [`Page::labelled`], but never wrapped, for what is copied; nothing without a text.
    pub(super) fn verbatim(
        &mut self,
        indent: usize,
        label: &str,
        style: TextStyle,
        text: Option<&str>,
    ) {
        let Some(text) = text else { return };
        let label = self.painter.paint(TextStyle::Dim, &format!("{label:LABEL$}"));
        let text = self.painter.paint(style, &plain(text));
        self.line(&format!("{:indent$}{label}{text}", ""));
    }
}

/// The warnings, each once, with the tests in which it was given.
pub(super) fn warnings(page: &mut Page, report: &Report) {
    let mut all: Vec<(&Warning, u64, Vec<&TestReport>)> = Vec::new();
    for test in report.tests() {
        for warning @ Warning { message, runs, replay } in &test.warnings {
            // One mistake violates a property in many tests, with other numbers in each.
            let is_same = |known: &Warning| match replay {
                Some(_) => shape(&known.message) == shape(message),
                None => known.message == *message,
            };
            match all.iter_mut().find(|(known, ..)| is_same(known)) {
                Some((_, sum, tests)) => {
                    *sum += runs;
                    tests.push(test);
                }
                None => all.push((warning, *runs, vec![test])),
            }
        }
    }
    if all.is_empty() {
        return;
    }
    page.blank();
    page.styled(TextStyle::Doubtful, "warnings:");
    for (Warning { message, replay, .. }, runs, tests) in all {
        let runs = plural(runs, "run");
        page.wrapped(2, &format!("{message} (in {runs} of {})", names_of(&tests)));
        page.verbatim(2, "replay", TextStyle::Command, replay.as_deref());
    }
}

/// `part2/re-election, as with seed 7, and 2 other tests`
fn names_of(tests: &[&TestReport]) -> String {
    let Some((first, others)) = tests.split_first() else { return String::new() };
    // With several warnings, that run may have given another one.
    let seed = first.warned_seed.filter(|_| first.warnings.len() == 1);
    let seed = seed.map(|seed| format!(", as with seed {seed}")).unwrap_or_default();
    match others.len() as u64 {
        0 => format!("{}{seed}", first.id),
        others => format!("{}{seed}, and {}", first.id, plural(others, "other test")),
    }
}

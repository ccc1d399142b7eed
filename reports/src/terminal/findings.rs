//! The failures: each distinct one once, with all that a student needs to go after it.

use std::collections::BTreeSet;

use protocol::FailureKind;
use protocol::clue::LOOK_AT;
use raft_trace::Property;

use super::Page;
use super::brevity::Brevity;
use super::tables::style;
use super::text::{TextStyle, plain, wrap, wrap_at_most};
use super::unwritten::is_unwritten;
use crate::groups::{OUTPUT_LINES, shape};
use crate::model::{FailureGroup, Report, TestReport, Warning};
use crate::score::Score;
use crate::units::{count, plural};

/// Most distinct failures of a test that are shown; the report has them all.
const FAILURES_SHOWN: usize = 5;

/// Most lines of a failure's details that are shown; more of those that each are a place to go to.
const DETAILS_SHOWN: usize = 8;
pub(super) const PLACES_SHOWN: usize = 20;

/// Indent of the second and later lines of a wrapped detail.
const HANG: &str = "    ";

/// Columns of the labels "step", "at", "log", "replay".
pub(super) const LABEL: usize = 8;

/// The failures of all tests, test by test, with all that is known of them.
pub(super) fn failures(page: &mut Page, report: &Report) {
    unbuilt(page, report, Brevity::unlimited(0));
    let failed = |test: &&TestReport| {
        (!test.failures.is_empty() || test.is_disputed())
            && !is_unwritten(test)
            && !test.is_unbuilt()
    };
    for test in report.tests().filter(failed) {
        page.blank();
        heading(page, test);
        for (i, failure) in test.failures.iter().take(FAILURES_SHOWN).enumerate() {
            page.blank();
            describe(page, i + 1, failure, test);
        }
        others(page, test);
    }
}

/// The labs that do not build, each with the compiler's first errors.
pub(super) fn unbuilt(page: &mut Page, report: &Report, brevity: Brevity) {
    for lab in report.unbuilt() {
        page.blank();
        page.styled(TextStyle::Bad, &lab.failure.message);
        details(page, 2, lab.failure, brevity.details);
        page.wrapped(2, &lab.consequence());
    }
}

/// How many more distinct failures a test has than are shown.
fn others(page: &mut Page, test: &TestReport) {
    let hidden = test.failures.iter().skip(FAILURES_SHOWN);
    let hidden_runs: u64 = hidden.clone().map(|failure| failure.runs).sum();
    let runs = hidden_runs + test.unlisted_failures;
    if runs == 0 {
        return;
    }
    let more = if test.unlisted_failures > 0 { "more than " } else { "" };
    let number = plural(hidden.count() as u64, "other distinct failure");
    page.blank();
    let runs = plural(runs, "run");
    page.wrapped(4, &format!("and {more}{number} in {runs}; a JSON report lists them"));
}

/// `part2/reconcile-long-logs: flaky`, with its points where they are given.
pub(super) fn verdict(page: &Page, test: &TestReport) -> String {
    let name = page.painter.paint(TextStyle::Bold, &plain(&test.id));
    let verdict = page.painter.paint(style(test.verdict), test.words());
    let score = test.score.map(Score::rounded).filter(|score| score.of > 0.0);
    let points = score.map(|Score { points, of }| format!(" ({points} of {of} points)"));
    format!("{name}: {verdict}{}", points.unwrap_or_default())
}

/// Sentences that qualify a test's verdict: its second opinion, and runs that do not count.
pub(super) fn caveats(test: &TestReport) -> Vec<String> {
    let uncounted = (test.errors > 0).then(|| {
        let do_not = if test.errors == 1 { "does not" } else { "do not" };
        let why = if test.needs_real_clock() {
            "cannot be judged on this clock"
        } else if test.lacks_verdicts() {
            "ended without a verdict"
        } else {
            "ended in an internal error of the grader"
        };
        format!("{} {why} and {do_not} count", plural(test.errors, "run"))
    });
    test.second_opinion_words().into_iter().chain(uncounted).collect()
}

/// A test's verdict, how often it failed, and what it tests.
fn heading(page: &mut Page, test: &TestReport) {
    page.line(&verdict(page, test));
    if let Some(rate) = test.measured_rate().filter(|_| test.failed > 0) {
        let often = match (test.failed, test.runs) {
            (failed, runs) if failed == runs => format!("all {} runs", count(runs)),
            (failed, runs) => format!("{} of {} runs", count(failed), count(runs)),
        };
        page.wrapped(2, &format!("failed in {often} ({})", rate.words()));
    }
    for caveat in caveats(test) {
        page.wrapped(2, &caveat);
    }
    match test.course_name.as_str() {
        "" => page.wrapped(2, &test.description),
        name => page.wrapped(2, &format!("{name}: {}", test.description)),
    }
}

/// One failure: what went wrong, what led there, and how to repeat it.
fn describe(page: &mut Page, number: usize, failure: &FailureGroup, test: &TestReport) {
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
    circumstances(page, indent, failure, Brevity::unlimited(1));
    page.verbatim(indent, "log", TextStyle::Plain, failure.log.as_deref());
    page.verbatim(indent, "replay", TextStyle::Command, Some(&failure.replay));
    let shrink = crate::replay::shrinking(&failure.replay);
    page.verbatim(indent, "shrink", TextStyle::Command, shrink.as_deref());
}

/// Where a failure happened, which code to look at, what led there, and what the run printed.
pub(super) fn circumstances(
    page: &mut Page,
    indent: usize,
    failure: &FailureGroup,
    brevity: Brevity,
) {
    let code = failure.property.as_deref().and_then(Property::named).map(Property::kept_by);
    let code = code.filter(|_| !failure.message.contains(LOOK_AT));
    let (place, step) = (failure.location.as_deref(), failure.step.as_deref());
    for (label, text) in [("at", place), ("look at", code), ("step", step)] {
        if let Some(text) = text {
            page.labelled(indent, LABEL, (label, TextStyle::Dim), text);
        }
    }
    details(page, indent, failure, brevity.details);
    // Each piece of a line is marked as what the submission said, and not we.
    let width = page.width.saturating_sub(indent + 2);
    let most = if brevity.output < OUTPUT_LINES { brevity.output } else { usize::MAX };
    let mut output: Vec<&String> = failure.output.iter().collect();
    if most < usize::MAX {
        // Servers often print the same.
        let mut seen = BTreeSet::new();
        output.reverse();
        output.retain(|line| seen.insert(*line));
        output.reverse();
    }
    let pieces: Vec<String> = output.into_iter().flat_map(|line| wrap(line, width)).collect();
    let pieces = &pieces[pieces.len().saturating_sub(most)..];
    if !pieces.is_empty() {
        page.wrapped(indent, "the last output of the whole run:");
    }
    for piece in pieces {
        page.line(&format!("{:indent$}> {piece}", ""));
    }
}

/// At most `most` lines of the details: the end of a history, the beginning of all else.
fn details(page: &mut Page, indent: usize, failure: &FailureGroup, most: usize) {
    if most == 0 {
        return;
    }
    let width = page.width.saturating_sub(indent + 2 + HANG.len());
    let hanging = |(i, line)| if i == 0 { line } else { format!("{HANG}{line}") };
    let wrapped = |line: &String| wrap(line, width).into_iter().enumerate().map(hanging);
    let mut lines: Vec<String> = failure.details.iter().flat_map(wrapped).collect();
    let shown = match failure.kind {
        FailureKind::Style => PLACES_SHOWN,
        _ => DETAILS_SHOWN,
    };
    // The first detail may be a diagnosis, whose end names the code to look at.
    let first = failure.details.first().map_or(0, |first| wrapped(first).count());
    let shown = shown.min(most.max(first));
    // A history's lines begin with their times. What a course's tester has said stays above.
    let is_said = |line: &&String| line.starts_with(char::is_alphabetic);
    // Other details are left out whole.
    let is_whole = |line: &usize| lines.get(*line).is_none_or(|line| !line.starts_with(HANG));
    let shown = match failure.kind {
        FailureKind::Safety if first > 0 && is_said(&&failure.details[0]) => shown,
        FailureKind::Safety => {
            let starts_whole = |shown: &usize| is_whole(&lines.len().saturating_sub(*shown));
            (1..=shown).rev().find(starts_whole).unwrap_or(shown)
        }
        _ => (first.max(1)..=shown).rev().find(is_whole).unwrap_or(shown),
    };
    // A line that counts one hidden line saves nothing.
    let shown = if lines.len() == shown + 1 { lines.len() } else { shown };
    let hidden = lines.len().saturating_sub(shown);
    if hidden > 0 && failure.kind == FailureKind::Safety {
        let said = failure.details.first().filter(is_said).map_or(0, |_| first);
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

/// The distinct warnings, each with its number of runs and its tests. Those of tests that failed
/// come first, since they may name the cause.
fn distinct_warnings(report: &Report) -> Vec<(&Warning, u64, Vec<&TestReport>)> {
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
    all.sort_by_key(|(.., tests)| tests.iter().all(|test| test.failed == 0));
    all
}

/// The first `most` warnings, in two lines each at most, and the number of the others.
pub(super) fn brief_warnings(page: &mut Page, report: &Report, most: usize) {
    let all = distinct_warnings(report);
    for (warning, ..) in all.iter().take(most) {
        for line in wrap_at_most(&format!("warning: {}", warning.message), page.width, 2) {
            page.line(&line);
        }
    }
    if all.len() > most {
        let what = if most > 0 { "more warning" } else { "warning" };
        page.line(&format!("and {}", plural((all.len() - most) as u64, what)));
    }
}

/// The warnings, each once, with the tests in which it was given.
pub(super) fn warnings(page: &mut Page, report: &Report) {
    let all = distinct_warnings(report);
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
    // With several warnings, that run may have given another one. A replay line has its own seed.
    let seed = first
        .warned_seed
        .filter(|_| matches!(&first.warnings[..], [only] if only.replay.is_none()));
    let seed = seed.map(|seed| format!(", as with seed {seed}")).unwrap_or_default();
    match others.len() as u64 {
        0 => format!("{}{seed}", first.id),
        others => format!("{}{seed}, and {}", first.id, plural(others, "other test")),
    }
}

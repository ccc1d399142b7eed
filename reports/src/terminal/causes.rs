//! The failures of the short report: each cause once, however many tests it fails.

use std::path::Path;

use protocol::clue::LOOK_AT;
use protocol::{Clock, FailureKind};

use super::brevity::Brevity;
use super::findings::{self, LABEL};
use super::text::{TextStyle, plain, shortened, wrap, wrap_at_most};
use super::unwritten::is_unwritten;
use super::{Page, summary::Layout};
use crate::groups::Key;
use crate::model::{FailureGroup, Report, TestReport};
use crate::replay;
use crate::units::{count, plural};

/// Column at which the lines under a test's name start.
const INDENT: usize = 2;

/// Most causes that begin in one test; the full report and JSON have the others.
const CAUSES_OF_A_TEST: usize = 5;

/// Failures that are the same, told by the first of them.
pub(super) struct Cause<'a> {
    test: &'a TestReport,
    /// `None` for a disputed test whose failures were all replaced.
    failure: Option<&'a FailureGroup>,
    /// Runs of `test` that failed in this way.
    runs: u64,
    /// Ids of the later tests that failed in the same way.
    others: Vec<&'a str>,
    /// Whether a replay of it can show a log and a timeline.
    has_trace: bool,
}

/// The causes of all failures of a report, in the order of its tests.
pub(super) fn of(report: &Report) -> Vec<Cause<'_>> {
    let mut causes: Vec<(Option<Key>, Cause<'_>)> = Vec::new();
    for suite in &report.suites {
        let is_simulated = suite.has_runs() && suite.clock.unwrap_or(report.clock) == Clock::Sim;
        for test in suite.tests.iter().filter(|test| !is_unwritten(test) && !test.is_unbuilt()) {
            let has_detector = |failure: &FailureGroup| {
                failure.kind == FailureKind::DataRace || failure.replay.contains(" --race")
            };
            let has_trace = is_simulated
                && test.real_clock_failures == 0
                && !test.failures.iter().any(has_detector);
            let new = |failure, runs| Cause { test, failure, runs, others: Vec::new(), has_trace };
            if test.failures.is_empty() && test.is_disputed() {
                causes.push((None, new(None, 0)));
            }
            // Rules of style, and tests with a caveat, must each be read.
            let stands_alone = !suite.has_runs() || !findings::caveats(test).is_empty();
            for failure in test.failures.iter().take(CAUSES_OF_A_TEST) {
                let key = (!stands_alone).then(|| Key::across_tests(&failure.as_failure()));
                match causes.iter_mut().find(|(known, _)| key.is_some() && *known == key) {
                    Some((_, known)) if known.test.id == test.id => known.runs += failure.runs,
                    Some((_, known)) if known.others.last() == Some(&&*test.id) => {}
                    Some((_, known)) => known.others.push(&test.id),
                    None => causes.push((key, new(Some(failure), failure.runs))),
                }
            }
        }
    }
    causes.into_iter().map(|(_, cause)| cause).collect()
}

/// Shows as much of `causes` as `brevity` allows.
pub(super) fn section(
    page: &mut Page,
    report: &Report,
    causes: &[Cause<'_>],
    layout: &Layout<'_>,
    brevity: Brevity,
) {
    let (described, rest) = causes.split_at(brevity.described.min(causes.len()));
    let mut has_views = false;
    let mut has_why = false;
    for (number, cause) in described.iter().enumerate() {
        page.blank();
        cause.heading(page);
        let Some(failure) = cause.failure else { continue };
        let is_in_full = number < brevity.in_full;
        headline(page, failure, brevity.message);
        if is_in_full {
            findings::circumstances(page, INDENT, failure, brevity);
        } else if let Some(place) = &failure.location {
            page.labelled(INDENT, LABEL, ("at", TextStyle::Dim), place);
        }
        cause.other_tests(page, layout.rows.is_none());
        // A file can be opened where the replay has no log to show, and is kept by a CI service.
        if is_in_full && (layout.rows.is_none() || !cause.has_trace) {
            page.verbatim(INDENT, "output", TextStyle::Plain, failure.log.as_deref());
        }
        commands(page, failure, layout.folder);
        if cause.has_trace && !std::mem::replace(&mut has_views, true) {
            views(
                page,
                report,
                failure,
                layout,
                &[("log", "--log"), ("picture", "--html run.html")],
            );
        }
        let is_rare = cause.test.passed() >= cause.test.failed && !failure.kind.says_nothing();
        if cause.has_trace && is_rare && !std::mem::replace(&mut has_why, true) {
            views(page, report, failure, layout, &[("why", "--why")]);
        }
    }
    let beyond = |test: &TestReport| test.failures.len().saturating_sub(CAUSES_OF_A_TEST);
    let others = rest.len() + report.tests().map(beyond).sum::<usize>();
    if others > 0 {
        list(page, others, &rest[..brevity.listed.min(rest.len())]);
    }
}

impl Cause<'_> {
    /// `part2/reconcile-long-logs: flaky, failed in 3 of 50 runs`, and what qualifies that.
    fn heading(&self, page: &mut Page) {
        let Self { test, failure, .. } = *self;
        let mut line = findings::verdict(page, test);
        if test.runs > 1 && failure.is_some_and(|failure| !failure.kind.says_nothing()) {
            let (runs, all) = (count(self.runs), count(test.runs));
            let often = match self.runs {
                failed if failed == test.runs => format!(" in all {all} runs"),
                failed if failed == test.failed => format!(", failed in {runs} of {all} runs"),
                _ => format!(", failed like this in {runs} of {all} runs"),
            };
            line += &often;
        }
        page.line(&line);
        for caveat in findings::caveats(test) {
            page.wrapped(INDENT, &caveat);
        }
    }

    /// Names the other tests with this cause: `all` of them, or as many as fit one line.
    fn other_tests(&self, page: &mut Page, all: bool) {
        if self.others.is_empty() {
            return;
        }
        let words = |named: usize| match self.others.split_at(named) {
            (named, []) => named.join(", "),
            ([], rest) => plural(rest.len() as u64, "other test"),
            (named, rest) => format!("{} and {} more", named.join(", "), rest.len()),
        };
        let fits = |words: &String| all || INDENT + LABEL + words.len() <= page.width;
        let words = (1..=self.others.len()).rev().map(words).find(fits).unwrap_or_else(|| words(0));
        page.labelled(INDENT, LABEL, ("also in", TextStyle::Dim), &words);
    }
}

/// The failure's kind and message, in `most` lines. The end of a diagnosis gets a label of its own.
fn headline(page: &mut Page, failure: &FailureGroup, most: usize) {
    let width = page.width - INDENT;
    let mut whole = failure.as_failure().headline();
    if most < usize::MAX {
        // A tester may quote a command of thousands of characters.
        let words = whole.split(' ').map(|word| shortened(word, width));
        whole = words.collect::<Vec<_>>().join(" ");
    }
    let parts = whole.rsplit_once(LOOK_AT).filter(|_| wrap(&whole, width).len() < most);
    let (facts, code) = parts.map_or((&*whole, None), |(facts, code)| (facts, Some(code)));
    for line in wrap_at_most(facts, width, most) {
        let line = page.painter.paint(TextStyle::Bold, &line);
        page.line(&format!("{:INDENT$}{line}", ""));
    }
    if let Some(code) = code {
        page.labelled(INDENT, LABEL, ("look at", TextStyle::Dim), code);
    }
}

/// The commands that repeat and shrink the failure, for a reader who is in `folder`.
fn commands(page: &mut Page, failure: &FailureGroup, folder: Option<&Path>) {
    if failure.replay.is_empty() {
        return;
    }
    let line =
        folder.map_or(failure.replay.clone(), |folder| replay::within(&failure.replay, folder));
    page.verbatim(INDENT, "replay", TextStyle::Command, Some(&line));
    page.verbatim(INDENT, "shrink", TextStyle::Command, replay::shrinking(&line).as_deref());
}

/// The commands that replay `failure` with each of `options`, after its label.
fn views(
    page: &mut Page,
    report: &Report,
    failure: &FailureGroup,
    layout: &Layout<'_>,
    options: &[(&str, &str)],
) {
    let position = report.replayable().position(|(_, other)| std::ptr::eq(other, failure));
    let command = match position.filter(|_| layout.is_latest) {
        Some(0) => "grader replay".to_owned(),
        Some(position) => format!("grader replay --failure {}", position + 1),
        None => "the replay line with".to_owned(),
    };
    for (label, option) in options {
        page.verbatim(INDENT, label, TextStyle::Command, Some(&format!("{command} {option}")));
    }
}

/// The number of `others` that were not described, and one line for each of `causes` among them.
fn list(page: &mut Page, others: usize, causes: &[Cause<'_>]) {
    page.blank();
    let colon = if causes.is_empty() { "" } else { ":" };
    page.line(&format!("and {}{colon}", plural(others as u64, "other failure")));
    for cause in causes {
        let what = cause.failure.map(|failure| failure.as_failure().headline());
        let line = format!("{}: {}", cause.test.id, what.as_deref().unwrap_or(cause.test.words()));
        page.line(&format!("{:INDENT$}{}", "", shortened(&plain(&line), page.width - INDENT)));
    }
}

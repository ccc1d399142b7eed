//! The account of a test for people who read it elsewhere: plain lines, without markup and without
//! control characters.

use protocol::cut;

use crate::model::{Evidence, FailureGroup, IterationReport, Report, SuiteReport, TestReport};
use crate::replay;
use crate::terminal::text::plain;
use crate::units::{count, duration, plural};
use crate::verdict::TestVerdict;

/// Most failures of a test that are told.
const FAILURES_TOLD: usize = 3;

/// Most lines of a failure's details that are told.
const DETAILS_TOLD: usize = 12;

/// All that is told of a test, in plain lines of `chars` characters at most.
pub(crate) fn of_test(suite: &SuiteReport, test: &TestReport, chars: usize) -> String {
    let mut lines = vec![test.description.clone(), outcome(suite, test)];
    for failure in test.failures.iter().take(FAILURES_TOLD) {
        lines.push(String::new());
        describe(&mut lines, suite, failure, suite.has_runs() && !test.is_unbuilt());
    }
    let more = test.failures.len().saturating_sub(FAILURES_TOLD) as u64;
    if more > 0 || test.unlisted_failures > 0 {
        lines.push(String::new());
        lines.push("It also failed in other ways.".to_owned());
    }
    for warning in &test.warnings {
        let runs = plural(warning.runs, "run");
        lines.push(format!("warning: {} (in {runs})", warning.message));
        lines.extend(
            warning.replay.iter().map(|line| format!("replay: {}", replay::elsewhere(line))),
        );
    }
    lines.extend(unobserved(test));
    bounded(&lines.join("\n"), chars)
}

/// The line on what the submission's own choices left unobserved in a test.
pub(crate) fn unobserved(test: &TestReport) -> Option<String> {
    crate::unobserved::describe(test.properties.iter()).map(|what| format!("not checked: {what}"))
}

/// The outcome of a test, in a sentence.
pub(crate) fn outcome(suite: &SuiteReport, test: &TestReport) -> String {
    match suite.evidence {
        Evidence::Runs if test.is_unbuilt() => "Failed: its lab does not build.".to_owned(),
        Evidence::Runs => ran(test),
        Evidence::Sources => checked(test),
    }
}

/// The outcome of a check of the sources, where there are no runs to count.
fn checked(test: &TestReport) -> String {
    match test.verdict {
        TestVerdict::Pass => "Passed.".to_owned(),
        _ if test.is_not_run() => "Not checked.".to_owned(),
        TestVerdict::Undetermined => "Not checked: the grader itself failed.".to_owned(),
        _ => "Failed.".to_owned(),
    }
}

fn ran(test: &TestReport) -> String {
    let outcome = outcome_of_runs(test);
    let outcome = match test.not_made() {
        0 => outcome,
        _ if test.is_not_run() => "Not run: no run finished.".to_owned(),
        1 => format!("{outcome} 1 planned run was not made."),
        missing => format!("{outcome} {} planned runs were not made.", count(missing)),
    };
    [outcome].into_iter().chain(test.second_opinion_words()).collect::<Vec<_>>().join(" ")
}

fn outcome_of_runs(test: &TestReport) -> String {
    let runs = plural(test.runs, "run");
    match test.verdict {
        TestVerdict::Pass => format!("Passed in {runs}."),
        TestVerdict::Flaky => format!("Flaky: failed in {} of {runs}.", count(test.failed)),
        TestVerdict::Fail if test.failed < test.runs => {
            format!("Failed in {} of {runs}.", count(test.failed))
        }
        TestVerdict::Fail => format!("Failed in {runs}."),
        TestVerdict::NotImplemented if test.runs == 0 => {
            "Not implemented: the submission leaves this out.".to_owned()
        }
        TestVerdict::NotImplemented => "Not implemented yet.".to_owned(),
        TestVerdict::Undetermined if test.lacks_verdicts() => {
            "Undetermined: its runs could not be judged. Tell your instructor.".to_owned()
        }
        TestVerdict::Undetermined => {
            "Undetermined: the grader itself failed. Tell your instructor.".to_owned()
        }
    }
}

/// Adds all that is told of a failure.
fn describe(lines: &mut Vec<String>, suite: &SuiteReport, failure: &FailureGroup, was_run: bool) {
    if !was_run {
        lines.push(failure.message.clone());
        lines.extend(failure.details.iter().map(|line| format!("  {line}")));
        return;
    }
    let runs = plural(failure.runs, "run");
    lines.push(format!("{} in {runs}: {}", failure.title(), failure.message));
    for (label, text) in [("step", &failure.step), ("at", &failure.location)] {
        lines.extend(text.iter().map(|text| format!("  {label:8}{text}")));
    }
    // Before the details, of which there may be more than there is room for.
    let line = self::replay(suite, failure);
    lines.extend(line.iter().map(|line| format!("  replay  {line}")));
    let shrink = line.as_deref().and_then(replay::shrinking);
    lines.extend(shrink.map(|line| format!("  shrink  {line}")));
    let details = failure.details.iter().take(DETAILS_TOLD);
    lines.extend(details.map(|line| format!("  | {line}")));
    lines.extend(printed(failure).map(|line| format!("  {line}")));
}

/// The last lines that a failed run printed, under a heading; nothing where it printed nothing.
pub(crate) fn printed(failure: &FailureGroup) -> impl Iterator<Item = String> {
    let heading = (!failure.output.is_empty()).then(|| "its last output:".to_owned());
    heading.into_iter().chain(failure.output.iter().map(|line| format!("> {line}")))
}

/// The command that repeats the failure in the folder of the submission, on whatever machine; none
/// where there was no run.
pub(crate) fn replay(suite: &SuiteReport, failure: &FailureGroup) -> Option<String> {
    let is_there = suite.has_runs() && !failure.replay.is_empty();
    is_there.then(|| replay::elsewhere(&failure.replay))
}

/// Suites that took too long as a whole, and how often. No test is to blame, so each stands beside
/// them.
pub(crate) fn overruns(report: &Report) -> Vec<(String, String)> {
    let over = report.iterations.iter().filter(|all| all.over > 0);
    let words = |all: &IterationReport| {
        let IterationReport { name, suites, limit_s, ended, over, .. } = all;
        let iterations = plural(*ended, "iteration");
        let (over, limit, suites) = (count(*over), duration(*limit_s), suites.join(", "));
        let words = format!("{over} of {iterations} of {suites} took longer than {limit}.");
        (plain(&format!("time limit of {name} as a whole")), plain(&words))
    };
    over.map(words).collect()
}

/// A short text of somebody else's: in one line, without control characters, and not too long.
pub(crate) fn words(text: &str) -> String {
    plain(&cut(text))
}

/// `text` with each of its lines made plain, and cut where it is too long: between lines, so that
/// no command is shown in part, or else in the first line.
pub(crate) fn bounded(text: &str, chars: usize) -> String {
    // What is made plain becomes longer, never shorter; ten megabytes need not be looked at.
    let kept = text.char_indices().nth(chars).map_or(text, |(end, _)| &text[..end]);
    let lines: Vec<String> = kept.lines().map(plain).collect();
    let plain = lines.join("\n");
    let end = match plain.char_indices().nth(chars) {
        None if kept.len() == text.len() => return plain,
        None => plain.len(),
        Some((end, _)) => end,
    };
    let end = plain[..end].rfind('\n').unwrap_or(end);
    format!("{}\n… (cut)", &plain[..end])
}

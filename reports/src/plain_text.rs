//! Describes test results in plain text, for readers on course platforms and in CI. The text
//! contains no markup and no control characters.

use protocol::{Clock, cut};

use crate::model::{Evidence, FailureGroup, IterationReport, Report, SuiteReport, TestReport};
use crate::replay;
use crate::terminal::text::plain;
use crate::units::{count, duration, plural};
use crate::verdict::TestVerdict;

/// Maximum number of failures that are described for one test.
const MAX_FAILURES_SHOWN: usize = 3;

/// Maximum number of detail lines that are shown for one failure.
const MAX_DETAIL_LINES: usize = 12;

/// Returns the description, outcome, failures and warnings of a test as plain text. The text is
/// truncated after `max_chars` characters.
pub(crate) fn describe_test(suite: &SuiteReport, test: &TestReport, max_chars: usize) -> String {
    let mut lines = vec![test.description.clone(), describe_outcome(suite, test)];
    lines.extend(
        test.describe_deduction()
            .map(|cost| format!("This test has no points, but its failure {cost}.")),
    );
    for failure in test.failures.iter().take(MAX_FAILURES_SHOWN) {
        lines.push(String::new());
        append_failure(&mut lines, suite, failure, suite.has_runs() && !test.is_unbuilt());
    }
    let omitted = test.failures.len().saturating_sub(MAX_FAILURES_SHOWN) as u64;
    if omitted > 0 || test.unlisted_failures > 0 {
        lines.push(String::new());
        lines.push("This test also had other failures, which are not shown here.".to_owned());
    }
    lines.extend(warning_lines(test));
    sanitize_and_truncate(&lines.join("\n"), max_chars)
}

/// Returns the lines for the warnings of `test`, and for the properties that were not checked.
pub(crate) fn warning_lines(test: &TestReport) -> Vec<String> {
    let mut lines = Vec::new();
    for warning in test.allowed_warnings() {
        let runs = plural(warning.runs, "run");
        lines.push(format!("warning: {} (in {runs})", warning.message));
        lines.extend(
            warning.replay.iter().map(|line| format!("replay: {}", replay::elsewhere(line))),
        );
    }
    lines.extend(unobserved_line(test));
    lines
}

/// Compares the duration of a slow suite with its expected duration. Returns `None` if the duration
/// is unknown.
pub(crate) fn describe_slow_suite(suite: &SuiteReport, clock: Clock) -> Option<String> {
    let kind = if clock == Clock::Sim { " of simulated time" } else { "" };
    Some(format!(
        "suite {} is slow: running all its tests once takes {}{kind}, but should take at most {}",
        suite.id,
        duration(suite.iteration_s?),
        duration(suite.budget_s)
    ))
}

/// Returns the "not checked" line, which names the properties that could not be observed in `test`
/// and gives the reason. Returns `None` if there are no such properties.
pub(crate) fn unobserved_line(test: &TestReport) -> Option<String> {
    crate::unobserved::describe(test.properties.iter())
        .map(|text| format!("properties not checked: {text}"))
}

/// Describes the outcome of a test in a sentence, such as "Passed in 50 runs."
pub(crate) fn describe_outcome(suite: &SuiteReport, test: &TestReport) -> String {
    match suite.evidence {
        Evidence::Runs if test.is_unbuilt() => {
            "Failed: the code for this lab does not build.".to_owned()
        }
        Evidence::Runs => describe_runs(test),
        Evidence::Sources => describe_source_check(test),
    }
}

/// Describes the outcome of a test that only checks the source code and therefore has no runs.
fn describe_source_check(test: &TestReport) -> String {
    match test.verdict {
        TestVerdict::Pass => "Passed.".to_owned(),
        _ if test.is_not_run() => "Not checked.".to_owned(),
        TestVerdict::Undetermined => "Not checked: the grader had an internal error.".to_owned(),
        _ => "Failed.".to_owned(),
    }
}

fn describe_runs(test: &TestReport) -> String {
    let outcome = describe_verdict(test);
    let outcome = match test.missing_runs() {
        0 => outcome,
        _ if test.is_not_run() => "Not run: no run of this test finished.".to_owned(),
        1 => format!("{outcome} 1 planned run was not completed."),
        missing => format!("{outcome} {} planned runs were not completed.", count(missing)),
    };
    let uncharged = test.keeps_points_for_unsafe_runs().then(|| {
        let runs = plural(test.unsafe_runs, "run");
        format!("In {runs}, the course's own test passed, so the violation costs no points.")
    });
    let sentences = [outcome].into_iter().chain(test.describe_second_opinion()).chain(uncharged);
    sentences.collect::<Vec<_>>().join(" ")
}

fn describe_verdict(test: &TestReport) -> String {
    let runs = plural(test.runs, "run");
    match test.verdict {
        TestVerdict::Pass => format!("Passed in {runs}."),
        TestVerdict::Flaky => format!("Flaky: failed in {} of {runs}.", count(test.failed)),
        TestVerdict::Fail if test.failed < test.runs => {
            format!("Failed in {} of {runs}.", count(test.failed))
        }
        TestVerdict::Fail => format!("Failed in {runs}."),
        TestVerdict::NotImplemented if test.runs == 0 => {
            "Not implemented: the submission does not provide the API that this test needs."
                .to_owned()
        }
        TestVerdict::NotImplemented => "Not implemented yet.".to_owned(),
        TestVerdict::Undetermined if test.replaced_runs > 0 && test.errors == 0 => {
            "Undetermined: the test did not pass on the simulated clock.".to_owned()
        }
        TestVerdict::Undetermined if test.lacks_verdicts() => {
            "Undetermined: the grader could not decide whether this test passed. Tell your \
             instructor."
                .to_owned()
        }
        TestVerdict::Undetermined => {
            "Undetermined: the grader had an internal error. Tell your instructor.".to_owned()
        }
    }
}

/// Appends the description of `failure` to `lines`. If `was_run` is false, only the message and the
/// details are appended.
fn append_failure(
    lines: &mut Vec<String>,
    suite: &SuiteReport,
    failure: &FailureGroup,
    was_run: bool,
) {
    if !was_run {
        lines.push(failure.message.clone());
        lines.extend(failure.details.iter().map(|line| format!("  {line}")));
        return;
    }
    let runs = plural(failure.runs, "run");
    let explanation = failure.explanation();
    lines.push(format!("{} in {runs}: {}", failure.title(), explanation.facts));
    lines.extend(failure.warnings.iter().map(|warning| format!("  warning {warning}")));
    lines.extend(explanation.hint.map(|hint| format!("  look at {hint}")));
    for (label, text) in [("step", &failure.step), ("at", &failure.location)] {
        lines.extend(text.iter().map(|text| format!("  {label:8}{text}")));
    }
    // Put the replay command before the details, because long details may be truncated.
    let line = self::replay_command(suite, failure);
    lines.extend(line.iter().map(|line| format!("  replay  {line}")));
    let shrink = line.as_deref().and_then(replay::shrink_command);
    lines.extend(shrink.map(|line| format!("  shrink  {line}")));
    let log_command = line.and_then(|line| crate::views::narrowed_log_command(failure, &line));
    lines.extend(log_command.map(|line| format!("  log     {line}")));
    let details = failure.details.iter().take(MAX_DETAIL_LINES);
    lines.extend(details.map(|line| format!("  | {line}")));
    lines.extend(output_lines(failure).map(|line| format!("  {line}")));
}

/// Returns a heading, followed by the last lines that the failed run printed. Returns no lines if
/// the run printed nothing.
pub(crate) fn output_lines(failure: &FailureGroup) -> impl Iterator<Item = String> {
    let heading = (!failure.output.is_empty()).then(|| "last lines of output:".to_owned());
    heading.into_iter().chain(failure.output.iter().map(|line| format!("> {line}")))
}

/// Returns the command that repeats the failure from the submission's folder on any machine.
/// Returns `None` if there is no run to repeat.
pub(crate) fn replay_command(suite: &SuiteReport, failure: &FailureGroup) -> Option<String> {
    let has_replay = suite.has_runs() && !failure.replay.is_empty();
    has_replay.then(|| replay::elsewhere(&failure.replay))
}

/// Returns a title and a message for each group of suites that exceeded its shared time limit. No
/// single test causes such an overrun, so the output formats list it separately from the tests.
pub(crate) fn describe_overruns(report: &Report) -> Vec<(String, String)> {
    let exceeded = report.iterations.iter().filter(|group| group.over > 0);
    let describe = |group: &IterationReport| {
        let IterationReport { name, suites, limit_s, ended, over, .. } = group;
        let iterations = plural(*ended, "iteration");
        let (over, limit, suites) = (count(*over), duration(*limit_s), suites.join(", "));
        let message = format!(
            "Running all tests of {suites} once took longer than the limit of {limit} in {over} of \
             {iterations}."
        );
        (plain(&format!("total time limit of {name}")), plain(&message))
    };
    exceeded.map(describe).collect()
}

/// Returns a title and a message for each reason why the session did not pass that no failed test
/// shows. Formats without a verdict for the whole session list these as additional failed tests.
pub(crate) fn describe_session_failures(report: &Report) -> Vec<(String, String)> {
    let mut failures = describe_overruns(report);
    let denied = report.denied_session_warnings().into_iter();
    failures.extend(denied.map(|warning| (plain(&warning.title), plain(&warning.text))));
    let is_unexplained = !report.suites.is_empty() && report.not_judged().next().is_none();
    if report.verdict() == TestVerdict::Undetermined && is_unexplained {
        let message = "Some planned runs have no result, or their result \
                       is disputed.";
        failures.push(("incomplete result".to_owned(), message.to_owned()));
    }
    failures
}

/// Converts untrusted text to a single line of limited length without control characters.
pub(crate) fn sanitize_line(text: &str) -> String {
    plain(&cut(text))
}

/// Escapes the control characters in each line of `text`, and truncates the result after
/// `max_chars` characters.
///
/// The text is cut between lines, so that no command is shown incompletely. A line is split only if
/// the first line is already too long.
pub(crate) fn sanitize_and_truncate(text: &str, max_chars: usize) -> String {
    // Truncate before escaping, to avoid processing megabytes of text. Escaping never shortens the
    // text, so the dropped part would not be shown anyway.
    let prefix = text.char_indices().nth(max_chars).map_or(text, |(end, _)| &text[..end]);
    let lines: Vec<String> = prefix.lines().map(plain).collect();
    let sanitized = lines.join("\n");
    let end = match sanitized.char_indices().nth(max_chars) {
        None if prefix.len() == text.len() => return sanitized,
        None => sanitized.len(),
        Some((end, _)) => end,
    };
    let end = sanitized[..end].rfind('\n').unwrap_or(end);
    format!("{}\n… (truncated)", &sanitized[..end])
}

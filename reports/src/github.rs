//! Renders the report for GitHub Actions, as annotations in a step's output and as a step summary.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::{Component, Path, PathBuf};

use crate::markdown;
use crate::model::{Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::units::plural;
use crate::verdict::{NOT_RUN, TestVerdict};

/// Maximum number of annotations of each kind (error or warning) in one step. GitHub silently drops
/// further annotations.
const MAX_ANNOTATIONS: usize = 10;

/// Maximum size of a step summary in bytes. GitHub rejects a larger summary entirely.
const MAX_SUMMARY_BYTES: usize = 1 << 20;

/// Maximum number of characters in the text of an annotation.
const MAX_TEXT_CHARS: usize = 4_000;

/// Renders the step summary in Markdown.
pub fn summary(report: &Report) -> String {
    markdown::render(report, MAX_SUMMARY_BYTES)
}

/// Returns the annotation lines to print, such as an error for a failed test and a warning for a
/// flaky test or a busy wait. A test that only repeats the failures of earlier tests gets no
/// annotation. Source paths are prefixed with `root`, the package's folder inside the repository.
pub fn annotations(report: &Report, root: &Path) -> String {
    let causes = report.causes();
    let is_repetition = |test: &TestReport| {
        causes.iter().all(|cause| cause.test.id != test.id)
            && causes.iter().any(|cause| cause.other_test_ids.contains(&&*test.id))
    };
    let tests_with = |verdicts: &'static [TestVerdict]| -> Vec<(&SuiteReport, &TestReport)> {
        let tests = report.tests_in_failure_order().into_iter();
        tests.filter(|(_, test)| verdicts.contains(&test.verdict) && !is_repetition(test)).collect()
    };
    let failed = tests_with(&[TestVerdict::Fail]);
    let uncertain = tests_with(&[TestVerdict::Flaky, TestVerdict::Undetermined]).into_iter();
    let uncertain = uncertain.filter(|(_, test)| !test.is_not_run());
    let mut errors: Vec<String> = plain_text::describe_session_failures(report)
        .iter()
        .map(|(name, message)| annotation("error", &[("title", name)], message))
        .collect();
    errors.extend(report.unbuilt().iter().map(|lab| {
        let text = [&lab.failure.details[..], &[lab.consequence()]].concat().join("\n");
        annotation(
            "error",
            &[("title", &sanitize_line(&lab.failure.message))],
            &plain_text::sanitize_and_truncate(&text, MAX_TEXT_CHARS),
        )
    }));
    let failed = failed.into_iter().filter(|(_, test)| !test.is_unbuilt());
    errors.extend(failed.map(|(suite, test)| test_annotation("error", suite, test, root)));
    errors.extend(unimplemented_annotations(report, root));
    let mut warnings: Vec<String> = not_run_warning(report).into_iter().collect();
    warnings.extend(uncertain.map(|(suite, test)| test_annotation("warning", suite, test, root)));
    warnings.extend(report.ci_warnings().iter().map(|warning| {
        let location = warning.location.and_then(|location| source_location(location, root));
        let text = plain_text::sanitize_and_truncate(&warning.lines().join("\n"), MAX_TEXT_CHARS);
        located_annotation("warning", &warning.title, location, &text)
    }));
    limit_annotations("error", errors) + &limit_annotations("warning", warnings)
}

/// Returns one error for each placeholder that a test reached, and one for each suite whose API the
/// submission lacks.
fn unimplemented_annotations(report: &Report, root: &Path) -> Vec<String> {
    let mut seen_causes = BTreeSet::new();
    let mut tests = report.tests_in_failure_order();
    tests.retain(|(suite, test)| {
        let failure = test.failures.first();
        let cause = failure
            .map_or((&suite.id, None), |failure| (&failure.message, failure.location.as_ref()));
        test.verdict == TestVerdict::NotImplemented && seen_causes.insert(cause)
    });
    tests.into_iter().map(|(suite, test)| test_annotation("error", suite, test, root)).collect()
}

/// Returns a single warning for all tests without a finished run, or `None` if there are no such
/// tests. One warning is enough, because the cause concerns the whole session.
fn not_run_warning(report: &Report) -> Option<String> {
    let tests = report.totals.not_run;
    let message = format!("{} had no finished run.", plural(tests, "test"));
    (tests > 0).then(|| annotation("warning", &[("title", NOT_RUN)], &message))
}

/// An error in a submission's files that prevents the submission from being built.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// Path of the file that contains the error.
    pub file: PathBuf,
    /// One-based line number of the error. `None` if the error concerns the whole file.
    pub line: Option<usize>,
    /// Description of the error.
    pub what: String,
}

/// Returns the annotation lines for a submission whose tests were not run. The lines show `reason`,
/// and the first few of the `mistakes` at their source locations. The file paths in `mistakes` must
/// be relative to the repository root.
pub fn failure(reason: &str, mistakes: &[Mistake]) -> String {
    let reason_line = annotation(
        "error",
        &[("title", "not graded")],
        &plain_text::sanitize_and_truncate(reason, MAX_TEXT_CHARS),
    );
    let mistakes = mistakes.iter().take(MAX_ANNOTATIONS - 1).map(|mistake| {
        let (file, number) =
            (mistake.file.to_string_lossy(), mistake.line.unwrap_or(1).to_string());
        let properties = [("title", "does not build"), ("file", &file), ("line", &number)];
        annotation(
            "error",
            &properties,
            &plain_text::sanitize_and_truncate(&mistake.what, MAX_TEXT_CHARS),
        )
    });
    std::iter::once(reason_line).chain(mistakes).collect()
}

/// Concatenates at most `MAX_ANNOTATIONS` annotation lines. If there are more, the last line
/// reports how many were omitted.
fn limit_annotations(kind: &str, mut lines: Vec<String>) -> String {
    let excess = lines.len().saturating_sub(MAX_ANNOTATIONS);
    if excess > 0 {
        lines.truncate(MAX_ANNOTATIONS - 1);
        let message = format!(
            "{} not shown here. See the job summary for the full list.",
            plural(excess as u64 + 1, "more result")
        );
        lines.push(annotation(kind, &[("title", "more results")], &message));
    }
    lines.concat()
}

fn test_annotation(kind: &str, suite: &SuiteReport, test: &TestReport, root: &Path) -> String {
    let title = format!("{}: {}", test.id, test.words());
    let mut locations = test.failures.iter().filter_map(|failure| failure.location.as_deref());
    let location = locations.find_map(|location| source_location(location, root));
    let text = plain_text::describe_test(suite, test, MAX_TEXT_CHARS);
    located_annotation(kind, &title, location, &text)
}

/// Formats an annotation that GitHub shows at `location`, which is a file and a line number.
fn located_annotation(
    kind: &str,
    title: &str,
    location: Option<(String, String)>,
    text: &str,
) -> String {
    let mut properties = vec![("title", title)];
    if let Some((file, number)) = &location {
        properties.extend([("file", file.as_str()), ("line", number.as_str())]);
    }
    annotation(kind, &properties, text)
}

/// Returns the file and line number of `location`, if it is in the submission's source code.
fn source_location(location: &str, root: &Path) -> Option<(String, String)> {
    let mut parts = location.split(':');
    let (file, number) = (Path::new(parts.next()?), parts.next()?);
    // A Rust file outside `src` belongs to the toolkit or to a course's suite, not to the
    // submission.
    let is_other_language = file.extension().is_some_and(|extension| extension != "rs");
    let is_inside = file.components().all(|part| matches!(part, Component::Normal(_)));
    let is_in_submission = is_inside && (file.starts_with("src") || is_other_language);
    let is_number = !number.is_empty() && number.chars().all(|c| c.is_ascii_digit());
    (is_in_submission && is_number)
        .then(|| (root.join(file).to_string_lossy().into_owned(), number.to_owned()))
}

/// Formats one annotation as a GitHub workflow command, such as `::error title=…::…`.
fn annotation(kind: &str, properties: &[(&str, &str)], text: &str) -> String {
    let mut line = format!("::{kind} ");
    for (i, (name, value)) in properties.iter().enumerate() {
        let comma = if i > 0 { "," } else { "" };
        let value = escape_data(&sanitize_line(value)).replace(':', "%3A").replace(',', "%2C");
        // The result is ignored, because writing to a `String` cannot fail.
        let _ = write!(line, "{comma}{name}={value}");
    }
    let _ = writeln!(line, "::{}", escape_data(text));
    line
}

/// Percent-encodes `%` and line breaks, so that `text` cannot end the annotation line.
fn escape_data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn github_annotation_escapes_newlines_and_separators() {
        let line = annotation("error", &[("title", "a,b: 100 %")], "one\r\ntwo ::error::");
        assert_eq!(line, "::error title=a%2Cb%3A 100 %25::one%0D%0Atwo ::error::\n");
    }

    #[test]
    fn github_annotations_over_the_limit_are_replaced_by_a_count() {
        let lines: Vec<String> = (0..12).map(|i| format!("{i}\n")).collect();
        let text = limit_annotations("error", lines);
        assert_eq!(text.lines().count(), MAX_ANNOTATIONS);
        assert!(
            text.ends_with(
                "::error title=more results::3 more results not shown here. See the job summary \
                 for the full list.\n"
            ),
            "{text}"
        );
    }
}

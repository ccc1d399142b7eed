//! Prints the warnings of all tests. Warnings of the same kind are printed once.

use super::Page;
use super::text::{TextStyle, wrap_at_most};
use crate::groups::shape;
use crate::model::{Report, TestReport, Warning};
use crate::units::plural;

/// Returns the kind of the warning `message`. One mistake causes many warnings of the same kind,
/// which differ in their servers, threads and numbers.
///
/// The kind is the title, such as `departure from Figure 2 (log matching)`, or else the last source
/// location in the message. A message without both is its own kind, except for its numbers.
fn kind(message: &str) -> String {
    let title = message.split_once(": ").map(|(title, _)| title);
    let title = title.filter(|title| title.ends_with(')') && !title.contains('.'));
    let is_location = |word: &&str| {
        word.split_once(':').is_some_and(|(file, line)| {
            file.contains('.') && line.starts_with(|c: char| c.is_ascii_digit())
        })
    };
    let mut words = message.split(' ').map(|word| word.trim_matches(['(', ')', ',', '.']));
    match (title, words.rfind(is_location)) {
        (None, Some(location)) => location.to_owned(),
        (title, _) => shape(title.unwrap_or(message)),
    }
}

/// The warnings of one kind.
struct WarningGroup<'a> {
    kind: String,
    /// The first warning of this kind.
    example: &'a Warning,
    /// The tests that produced this kind of warning, each with its number of such runs.
    tests: Vec<(&'a TestReport, u64)>,
}

/// Groups the warnings of `report` by kind. Warnings from failed tests come first, because they may
/// explain the failure.
fn group_warnings(report: &Report) -> Vec<WarningGroup<'_>> {
    let mut groups: Vec<WarningGroup<'_>> = Vec::new();
    for test in report.tests() {
        for warning in &test.warnings {
            let kind = kind(&warning.message);
            let Some(group) = groups.iter_mut().find(|group| group.kind == kind) else {
                groups.push(WarningGroup {
                    kind,
                    example: warning,
                    tests: vec![(test, warning.runs)],
                });
                continue;
            };
            match group.tests.last_mut().filter(|(last, _)| last.id == test.id) {
                // One run can have several warnings of the same kind, so a sum could be too high.
                Some((_, runs)) => *runs = warning.runs.max(*runs),
                None => group.tests.push((test, warning.runs)),
            }
        }
    }
    groups.sort_by_key(|group| group.tests.iter().all(|(test, _)| test.failed == 0));
    groups
}

/// Prints the first `max_warnings` warnings in at most three lines each, followed by the number of
/// remaining warnings.
pub(super) fn print_brief_warnings(page: &mut Page, report: &Report, max_warnings: usize) {
    let warnings = group_warnings(report);
    for WarningGroup { example, .. } in warnings.iter().take(max_warnings) {
        for line in wrap_at_most(&format!("warning: {}", example.message), page.width, 3) {
            page.line(&line);
        }
    }
    if warnings.len() > max_warnings {
        let noun = if max_warnings > 0 { "more warning" } else { "warning" };
        page.line(&format!("and {}", plural((warnings.len() - max_warnings) as u64, noun)));
    }
}

/// Prints each kind of warning once, with the tests that produced it.
pub(super) fn print_warnings(page: &mut Page, report: &Report) {
    let warnings = group_warnings(report);
    if warnings.is_empty() {
        return;
    }
    page.blank_line();
    page.styled(TextStyle::Doubtful, "warnings:");
    for WarningGroup { example: Warning { message, replay, .. }, tests, .. } in warnings {
        let (tests, runs): (Vec<&TestReport>, Vec<u64>) = tests.into_iter().unzip();
        let runs = plural(runs.iter().sum(), "run");
        page.wrapped(2, &format!("{message} (in {runs} of {})", format_test_names(&tests)));
        page.replay_command(2, replay.as_deref());
    }
}

/// Formats the tests that produced a warning, for example `3 tests, for example
/// part2/re-election with seed 7`.
fn format_test_names(tests: &[&TestReport]) -> String {
    let Some((first, others)) = tests.split_first() else { return String::new() };
    // Show `warned_seed` only if the test has exactly one warning, because otherwise that seed may
    // belong to a different warning. A warning with a replay command already shows its seed.
    let seed = first
        .warned_seed
        .filter(|_| matches!(&first.warnings[..], [only] if only.replay.is_none()));
    let seed = seed.map_or_default(|seed| format!(" with seed {seed}"));
    match (others, &*seed) {
        ([], "") => first.id.clone(),
        ([], _) => format!("{}, for example{seed}", first.id),
        _ => format!("{} tests, for example {}{seed}", tests.len(), first.id),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_have_the_same_kind_if_they_have_the_same_title_location_or_words() {
        let kinds = [
            [
                "departure (log matching): server 1 drops an entry",
                "departure (log matching): other",
            ],
            ["departure (one vote): server 1 drops an entry", "departure (one vote): at a.rs:1"],
            ["ticker waits at src/a.rs:7:9. Release it", "a thread sleeps (at src/a.rs:7:9)"],
            ["ticker waits at src/a.rs:8:9", "ticker waits at src/a.rs:1:1 for src/a.rs:8:9"],
            ["server 1 refused (term 3) 50 times", "server 0 refused (term 12) 50 times"],
        ];
        for [first, second] in kinds {
            assert_eq!(kind(first), kind(second));
        }
        let distinct = std::collections::BTreeSet::from(kinds.map(|[first, _]| kind(first)));
        assert_eq!(distinct.len(), kinds.len());
    }
}

//! Prints the warnings of all tests. Warnings of the same kind are printed once.

use super::Page;
use super::text::TextStyle;
use crate::causes::Cause;
use crate::groups::shape;
use crate::model::{Report, TestReport, Warning};
use crate::units::plural;

/// Returns whether two warnings report the same mistake. Warnings without a kind do so if their
/// messages differ only in numbers.
fn have_same_kind(first: &Warning, second: &Warning) -> bool {
    first.kind == second.kind
        && (first.kind.is_some() || shape(&first.message) == shape(&second.message))
}

/// The warnings of one kind.
struct WarningGroup<'a> {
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
            let Some(group) =
                groups.iter_mut().find(|group| have_same_kind(group.example, warning))
            else {
                groups.push(WarningGroup { example: warning, tests: vec![(test, warning.runs)] });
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

/// Prints each kind of warning once, with the tests that produced it. Omits the kinds that belong
/// to the failure of one of `causes`.
pub(super) fn print_warnings(page: &mut Page, report: &Report, causes: &[Cause<'_>]) {
    let is_in_failure = |warning: &Warning, cause: &Cause<'_>| {
        let mut messages = cause.failure.iter().flat_map(|failure| &failure.warnings);
        messages.any(|message| shape(message) == shape(&warning.message))
    };
    let mut warnings = group_warnings(report);
    for cause in causes {
        for warning in cause.test.warnings.iter().filter(|warning| is_in_failure(warning, cause)) {
            warnings.retain(|group| !have_same_kind(group.example, warning));
        }
    }
    if warnings.is_empty() {
        return;
    }
    page.blank_line();
    page.styled(TextStyle::Doubtful, "warnings:");
    for WarningGroup { example: Warning { message, replay, .. }, tests } in warnings {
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

//! Lists the warnings of a report. Warnings of different tests that report the same mistake are
//! merged.

use protocol::Clock;

use crate::groups::shape;
use crate::model::{Report, TestReport, Warning};
use crate::plain_text::describe_slow_suite;
use crate::remarks::Subject;
use crate::units::plural;

/// A warning about the submission that belongs to no single run.
pub(crate) struct SessionWarning {
    /// A few words that name the problem.
    pub(crate) title: String,
    pub(crate) text: String,
    /// Whether the warning fails the session.
    pub(crate) is_denied: bool,
}

impl Report {
    /// Returns the warnings about the submission's code, and about its slow suites.
    pub(crate) fn session_warnings(&self) -> Vec<SessionWarning> {
        let about_code = self.notes_about(Subject::Warning).map(|text| SessionWarning {
            title: "warning about the code".to_owned(),
            text: text.to_owned(),
            is_denied: self.denies_warnings,
        });
        let about_speed = self.slow_suites().filter_map(|suite| {
            let clock = suite.clock.unwrap_or(self.clock);
            Some(SessionWarning {
                title: format!("slow suite {}", suite.id),
                text: describe_slow_suite(suite, clock)?,
                // On the real clock, the cause may be a busy machine.
                is_denied: self.denies_warnings && clock == Clock::Sim,
            })
        });
        about_code.chain(about_speed).collect()
    }

    /// Returns the warnings that fail the session although they have failed no run.
    pub(crate) fn denied_session_warnings(&self) -> Vec<SessionWarning> {
        self.session_warnings().into_iter().filter(|warning| warning.is_denied).collect()
    }
}

impl TestReport {
    /// Returns whether a run of this test has failed because warnings were denied.
    pub fn has_denied_warning(&self) -> bool {
        self.warnings.iter().any(|warning| self.has_failed_by(warning))
    }

    /// Returns the warnings that are not also listed as failures.
    pub(crate) fn allowed_warnings(&self) -> impl Iterator<Item = &Warning> {
        self.warnings.iter().filter(|warning| !self.has_failed_by(warning))
    }

    fn has_failed_by(&self, warning: &Warning) -> bool {
        let Warning { message, kind, .. } = warning.clone();
        let denied = protocol::Warning { message, kind }.to_failure();
        denied.is_some_and(|denied| self.failures.iter().any(|failure| failure.key == denied.key))
    }
}

/// Returns whether two warnings report the same mistake. Warnings without a kind do so if their
/// messages differ only in numbers.
pub(crate) fn have_same_kind(first: &Warning, second: &Warning) -> bool {
    first.kind == second.kind
        && (first.kind.is_some() || shape(&first.message) == shape(&second.message))
}

/// The warnings of one kind.
pub(crate) struct WarningGroup<'a> {
    /// The first warning of this kind.
    pub(crate) example: &'a Warning,
    /// The tests that produced this kind of warning, each with its number of such runs.
    tests: Vec<(&'a TestReport, u64)>,
}

impl WarningGroup<'_> {
    /// Returns the test that produced the `example`.
    pub(crate) fn first_test(&self) -> &TestReport {
        self.tests[0].0
    }

    /// Returns the message, followed by the number of runs and the tests that produced it.
    pub(crate) fn describe(&self) -> String {
        let runs = plural(self.tests.iter().map(|(_, runs)| runs).sum(), "run");
        let tests: Vec<&TestReport> = self.tests.iter().map(|(test, _)| *test).collect();
        format!("{} (in {runs} of {})", self.example.message, format_test_names(&tests))
    }
}

/// Groups the warnings of `report` by kind. Warnings from failed tests come first, because they may
/// explain the failure. Omits the warnings that the report lists as failures.
pub(crate) fn group_warnings(report: &Report) -> Vec<WarningGroup<'_>> {
    let mut groups: Vec<WarningGroup<'_>> = Vec::new();
    for test in report.tests() {
        for warning in test.allowed_warnings() {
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

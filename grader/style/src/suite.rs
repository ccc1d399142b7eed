//! Presents the style findings as a suite with one test for each rule.

use protocol::{Failure, FailureKind, Limits, SuiteInfo, SuiteKind, TestInfo};

use crate::{Findings, Rule};

/// The ID of the style suite.
pub(crate) const ID: &str = "style";

/// Maximum number of findings that are listed in the failure of one rule.
pub(crate) const MAX_LISTED_FINDINGS: usize = 100;

/// Returns the description of the style suite. `points` returns the points for each rule, which are
/// [`Rule::default_points`] unless the course overrides them.
pub fn info(points: impl Fn(Rule) -> u32) -> SuiteInfo {
    let test = |rule: Rule| TestInfo {
        id: rule.test(),
        course_name: String::new(),
        description: rule.description().to_owned(),
        steps: Vec::new(),
        points: points(rule),
        limits: Limits::default(),
    };
    SuiteInfo {
        id: ID.to_owned(),
        title: "Code style".to_owned(),
        course: "COMP385".to_owned(),
        kind: SuiteKind::Reads,
        implemented: true,
        tests: Rule::ALL.map(test).to_vec(),
        ..SuiteInfo::default()
    }
}

/// Returns the failure of the test for `rule`, or `None` if the rule was checked and has no
/// findings.
///
/// A rule that could not be checked fails with an internal error, which does not count against the
/// submission.
pub fn failure(outcome: &Findings, rule: Rule) -> Option<Failure> {
    let summary = outcome.summary().find(|summary| summary.rule == rule)?;
    if let Some(reason) = summary.unknown {
        return Some(Failure::new(FailureKind::Internal, reason));
    }
    let message = match summary.findings {
        0 => return None,
        1 => "1 finding".to_owned(),
        findings => format!("{findings} findings"),
    };
    let mut findings = outcome.of(rule);
    let mut details: Vec<String> =
        findings.by_ref().take(MAX_LISTED_FINDINGS).map(ToString::to_string).collect();
    if let more @ 1.. = findings.count() {
        details.push(format!("and {more} more"));
    }
    Some(Failure { details, ..Failure::new(FailureKind::Style, message) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Finding;

    fn sample_findings(rule: Rule, findings: usize) -> Findings {
        let mut outcome = Findings::default();
        let finding = |line| Finding {
            rule,
            file: "src/lib.rs".to_owned(),
            line,
            column: None,
            message: "it says so".to_owned(),
        };
        outcome.add((1..=findings).map(finding));
        outcome
    }

    #[test]
    fn only_the_violated_style_rule_fails() {
        let outcome = sample_findings(Rule::Unused, MAX_LISTED_FINDINGS + 23);
        let failure = failure(&outcome, Rule::Unused).unwrap();
        assert_eq!((failure.kind, &*failure.message), (FailureKind::Style, "123 findings"));
        assert_eq!(failure.details[1], "src/lib.rs:2: it says so");
        assert_eq!(failure.details.len(), MAX_LISTED_FINDINGS + 1);
        assert_eq!(failure.details[MAX_LISTED_FINDINGS], "and 23 more");
        assert_eq!(super::failure(&outcome, Rule::Lints), None);
    }

    #[test]
    fn failure_lists_all_style_violations_up_to_the_limit() {
        let failure =
            failure(&sample_findings(Rule::Lints, MAX_LISTED_FINDINGS), Rule::Lints).unwrap();
        assert_eq!(failure.details.len(), MAX_LISTED_FINDINGS);
        assert_eq!(
            super::failure(&sample_findings(Rule::Lints, 1), Rule::Lints).unwrap().message,
            "1 finding"
        );
    }

    #[test]
    fn style_rule_that_cannot_be_checked_gives_an_internal_error() {
        let mut outcome = sample_findings(Rule::Lints, 3);
        outcome.mark_unchecked(Rule::Lints, "clippy-driver is not installed");
        let failure = failure(&outcome, Rule::Lints).unwrap();
        assert_eq!(failure.kind, FailureKind::Internal);
        assert_eq!(failure.message, "clippy-driver is not installed");
    }

    #[test]
    fn style_suite_has_one_test_per_rule_with_the_configured_points() {
        let info = info(|rule| if rule == Rule::Lints { 7 } else { rule.default_points() });
        assert_eq!(info.kind, SuiteKind::Reads);
        let tests = info.tests.iter().map(|test| (test.id.as_str(), test.points));
        let expected = [
            ("style/formatting", 2),
            ("style/lints", 7),
            ("style/todo-comments", 1),
            ("style/commented-out-code", 1),
            ("style/unused", 2),
            ("style/missing-docs", 2),
        ];
        assert_eq!(tests.collect::<Vec<_>>(), expected);
    }
}

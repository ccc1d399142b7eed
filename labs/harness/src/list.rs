//! Builds and formats the catalogue of the suites and tests that are linked into this binary.

use std::collections::BTreeMap;
use std::fmt::Write;

use labkit::{Limit, Suite, Test};
use protocol::{Catalogue, NamedLimit, Offer, PROTOCOL, SuiteInfo, SuiteKind, TestInfo, Together};

use crate::{Harness, declared_limits, full_id};

/// Builds the catalogue of `harness`, and marks the suites that `submission` implements.
///
/// If `submission` is `None`, no suite is marked as implemented, and the submission has no
/// influence on the catalogue.
pub(crate) fn catalogue(harness: Harness, submission: Option<&Offer>) -> Catalogue {
    let suite_info = |suite: &Suite| SuiteInfo {
        id: suite.id.into(),
        title: suite.title.into(),
        course: suite.course.into(),
        budget_s: suite.budget_s,
        together: suite.together.map(shared_limit_info),
        clock: suite.clock,
        effort: suite.effort,
        kind: SuiteKind::Runs,
        processes: suite.processes,
        nodes: suite.has_nodes(),
        deducts_for_violations: suite.deducts_for_violations,
        needs: suite.needs.map(str::to_owned),
        implemented: submission.is_some_and(|submission| {
            suite
                .needs
                .is_none_or(|kind| submission.contracts.iter().any(|contract| contract == kind))
        }),
        tests: suite.tests.iter().map(|test| test_info(suite, test)).collect(),
    };
    let (mut suites, mut limits) = (Vec::<SuiteInfo>::new(), BTreeMap::<_, Vec<_>>::new());
    for suite in harness.suites() {
        // Merge suites that have the same ID and test the same lab interface (`needs`). If only the
        // ID is the same, the suites stay separate, and the grader rejects the duplicate.
        let is_same = |listed: &&mut SuiteInfo| {
            listed.id == suite.id && listed.needs.as_deref() == suite.needs
        };
        match suites.iter_mut().find(is_same) {
            Some(earlier) => earlier.tests.extend(suite_info(suite).tests),
            None => suites.push(suite_info(suite)),
        }
        for &Limit { name, default, about } in suite.limits {
            let limit = NamedLimit { name: name.into(), default, about: about.into() };
            let suite_limits = limits.entry(suite.id.to_owned()).or_default();
            suite_limits.extend(Some(limit).filter(|limit| !suite_limits.contains(limit)));
        }
    }
    let without_run = harness.tests().filter(|(_, test)| !test.has_run());
    let explorers = harness.labs.iter().filter_map(|lab| lab.explorer);
    Catalogue {
        protocol: PROTOCOL,
        submission: submission.map_or("", |offer| &offer.submission).into(),
        suites,
        limits,
        without_run: without_run.map(|(suite, test)| full_id(suite, test)).collect(),
        explorers: Some(explorers.map(|explorer| explorer.needs.to_owned()).collect()),
        captures_state: submission.is_some_and(|offer| offer.captures_state),
    }
}

fn shared_limit_info(limit: labkit::SharedTimeLimit) -> Together {
    Together { name: limit.name.into(), limit_s: limit.limit_s }
}

fn test_info(suite: &Suite, test: &Test) -> TestInfo {
    TestInfo {
        id: full_id(suite, test),
        course_name: test.course_name.into(),
        description: test.description.into(),
        steps: test.steps.iter().map(|&step| step.into()).collect(),
        points: test.points,
        limits: declared_limits(test),
    }
}

/// Formats the catalogue as human-readable text.
pub(crate) fn format_catalogue(catalogue: &Catalogue) -> String {
    let mut text = format!("submission: {}\n", catalogue.submission);
    for suite in &catalogue.suites {
        let limit =
            suite.together.as_ref().map_or_else(String::new, |shared| format!(", limit {shared}"));
        let clock =
            suite.clock.map_or_else(String::new, |clock| format!(", {} clock only", clock.name()));
        let missing = if suite.implemented { "" } else { ", not implemented" };
        let _ = writeln!(
            text,
            "\n{}: {} ({}; budget {} s{limit}{clock}{missing})",
            suite.id, suite.title, suite.course, suite.budget_s
        );
        let width = |column: fn(&TestInfo) -> &str| {
            let lengths = suite.tests.iter().map(|test| column(test).len());
            lengths.max().unwrap_or(0)
        };
        let (id_width, name_width) = (width(|test| &test.id), width(|test| &test.course_name));
        for test in &suite.tests {
            let _ = writeln!(
                text,
                "  {:id_width$}  {:name_width$}  {}",
                test.id, test.course_name, test.description
            );
        }
    }
    text
}

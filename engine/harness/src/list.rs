//! The suites and tests that are linked in.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;

use labkit::{Limit, Suite, Test};
use protocol::{Catalogue, NamedLimit, Offer, PROTOCOL, SuiteInfo, SuiteKind, TestInfo, Together};

use crate::{Harness, full_id, own_limits};

/// The catalogue of `harness`, seen from `submission`; without one, nothing is implemented, and
/// nothing of what is said can be the submission's doing.
pub(crate) fn catalogue(harness: Harness, submission: Option<&Offer>) -> Catalogue {
    let suite_info = |suite: &Suite| SuiteInfo {
        id: suite.id.into(),
        title: suite.title.into(),
        course: suite.course.into(),
        budget_s: suite.budget_s,
        together: suite.together.map(together),
        clock: suite.clock,
        effort: suite.effort,
        kind: SuiteKind::Runs,
        processes: suite.processes,
        nodes: suite.has_nodes(),
        needs: suite.needs.map(str::to_owned),
        implemented: submission.is_some_and(|submission| {
            suite.needs.is_none_or(|kind| submission.contracts.iter().any(|own| own == kind))
        }),
        tests: suite.tests.iter().map(|test| info(suite, test)).collect(),
    };
    let (mut suites, mut limits) = (Vec::<SuiteInfo>::new(), BTreeMap::<_, Vec<_>>::new());
    for suite in harness.suites() {
        // One of another contract stays apart, and the grader refuses it.
        let is_same = |it: &&mut SuiteInfo| it.id == suite.id && it.needs.as_deref() == suite.needs;
        match suites.iter_mut().find(is_same) {
            Some(earlier) => earlier.tests.extend(suite_info(suite).tests),
            None => suites.push(suite_info(suite)),
        }
        for &Limit { name, default, about } in suite.limits {
            let limit = NamedLimit { name: name.into(), default, about: about.into() };
            let known = limits.entry(suite.id.to_owned()).or_default();
            known.extend(Some(limit).filter(|limit| !known.contains(limit)));
        }
    }
    let without_run = harness.tests().filter(|(_, test)| !test.has_run());
    let explorers = harness.labs.iter().filter_map(|lab| lab.explorer);
    Catalogue {
        protocol: PROTOCOL,
        submission: submission.map_or("", |offer| &offer.submission).into(),
        sources: harness.sources.iter().map(PathBuf::from).collect(),
        suites,
        limits,
        without_run: without_run.map(|(suite, test)| full_id(suite, test)).collect(),
        explorers: Some(explorers.map(|it| it.needs.to_owned()).collect()),
    }
}

fn together(of: labkit::SharedTimeLimit) -> Together {
    Together { name: of.name.into(), limit_s: of.limit_s }
}

fn info(suite: &Suite, test: &Test) -> TestInfo {
    TestInfo {
        id: full_id(suite, test),
        course_name: test.course_name.into(),
        description: test.description.into(),
        steps: test.steps.iter().map(|&step| step.into()).collect(),
        points: test.points,
        limits: own_limits(test),
    }
}

/// The catalogue as a person reads it.
pub(crate) fn for_people(catalogue: &Catalogue) -> String {
    let mut text = format!("submission: {}\n", catalogue.submission);
    for suite in &catalogue.suites {
        let limit =
            suite.together.as_ref().map_or_else(String::new, |all| format!(", limit {all}"));
        let clock =
            suite.clock.map_or_else(String::new, |clock| format!(", {} clock only", clock.name()));
        let missing = if suite.implemented { "" } else { ", not implemented" };
        let _ = writeln!(
            text,
            "\n{}: {} ({}; budget {} s{limit}{clock}{missing})",
            suite.id, suite.title, suite.course, suite.budget_s
        );
        let width = |of: fn(&TestInfo) -> &str| {
            let lengths = suite.tests.iter().map(|test| of(test).len());
            lengths.max().unwrap_or(0)
        };
        let (ids, names) = (width(|test| &test.id), width(|test| &test.course_name));
        for test in &suite.tests {
            let _ = writeln!(
                text,
                "  {:ids$}  {:names$}  {}",
                test.id, test.course_name, test.description
            );
        }
    }
    text
}

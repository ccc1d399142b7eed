//! Template data on how many bugs each test catches, and on the bugs that only one test catches.

use std::collections::BTreeMap;

use serde::Serialize;

use super::bug;
use crate::audit::{Audit, TestCatches};
use crate::plain_text::sanitize_line;
use crate::units::count;

#[derive(Serialize)]
pub(super) struct CatchesView {
    /// The tests that catch at least one bug that no other test catches.
    alone: Vec<OnlyCatcher>,
    /// The remaining tests, grouped by suite. Every bug that one of these tests catches is also
    /// caught by another test.
    nothing_alone: Vec<SuiteCatches>,
}

/// A test, with the bugs that only this test catches.
#[derive(Serialize)]
struct OnlyCatcher {
    test: String,
    caught: String,
    bugs: Vec<BugLink>,
}

/// A link to a bug: the ID of the bug's HTML element, and the bug's name.
#[derive(Serialize)]
struct BugLink {
    id: String,
    name: String,
}

/// The tests of one suite that are not the only test to catch any bug. Each test is listed with the
/// number of bugs that it catches.
#[derive(Serialize)]
struct SuiteCatches {
    id: String,
    tests: Vec<(String, String)>,
}

impl CatchesView {
    pub(super) fn from_audit(audit: &Audit) -> Self {
        let (only_catchers, others): (Vec<&TestCatches>, Vec<&TestCatches>) =
            audit.tests.iter().partition(|catches| !catches.alone.is_empty());
        let mut suites: BTreeMap<&str, Vec<(String, String)>> = BTreeMap::new();
        for catches in others {
            let (suite, test) = catches.test.split_once('/').unwrap_or(("", &catches.test));
            suites.entry(suite).or_default().push((sanitize_line(test), count(catches.caught)));
        }
        let suite = |(id, tests)| SuiteCatches { id: sanitize_line(id), tests };
        Self {
            alone: only_catchers
                .into_iter()
                .map(|catches| self::only_catcher(catches, audit))
                .collect(),
            nothing_alone: suites.into_iter().map(suite).collect(),
        }
    }
}

fn only_catcher(catches: &TestCatches, audit: &Audit) -> OnlyCatcher {
    // Match on the test as well as on the bug's name. Two labs can have bugs with the same name,
    // but they share no tests.
    let has_run_test =
        |bug: &&crate::audit::Bug| bug.by_test.iter().any(|test| test.test == catches.test);
    let unique_bugs = audit
        .bugs
        .iter()
        .filter(has_run_test)
        .filter(|bug| catches.alone.contains(&bug.about.name));
    OnlyCatcher {
        test: sanitize_line(&catches.test),
        caught: count(catches.caught),
        bugs: unique_bugs
            .map(|bug| BugLink { id: bug::element_id(bug), name: sanitize_line(&bug.about.name) })
            .collect(),
    }
}

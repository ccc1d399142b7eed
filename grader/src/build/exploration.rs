//! The suite that explores, which no harness has: the grader itself draws its scenarios.

use protocol::{Catalogue, Clock, Limits, SuiteInfo, SuiteKind, TestInfo, Weight};

use crate::lab::{Lab, Labs, RAFT};

/// Id of the suite.
const SUITE: &str = "explore";
/// Full id of its only test.
pub(crate) const TEST: &str = "explore/any-scenario";
/// Seconds on the simulated clock within which half of the runs should end.
const BUDGET_S: f64 = 60.0;

/// The suite, for a submission that has the suites of `catalogue`.
pub(crate) fn suite(catalogue: &Catalogue) -> SuiteInfo {
    suite_of(Labs::explored(), catalogue)
}

/// Describes the exploration of `lab` as a suite.
pub(super) fn suite_of(lab: &Lab, catalogue: &Catalogue) -> SuiteInfo {
    let kind = &lab.contracts[0];
    let is_there = |suite: &SuiteInfo| suite.tests_kind(kind) && suite.implemented;
    let name = if kind == RAFT { "Raft" } else { lab.name };
    let test = TestInfo {
        id: TEST.to_owned(),
        course_name: String::new(),
        description: "Stays correct and makes progress, whatever happens to servers and messages"
            .to_owned(),
        steps: Vec::new(),
        points: 1,
        limits: Limits::default(),
    };
    SuiteInfo {
        id: SUITE.to_owned(),
        title: format!("{name} in scenarios that are drawn"),
        course: "the toolkit".to_owned(),
        budget_s: BUDGET_S,
        together: None,
        clock: Some(Clock::Sim),
        effort: Weight::Normal,
        kind: SuiteKind::Explores,
        processes: false,
        nodes: true,
        needs: Some(kind.clone()),
        implemented: catalogue.suites.iter().any(is_there),
        tests: vec![test],
    }
}

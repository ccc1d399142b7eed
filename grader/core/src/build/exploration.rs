//! The suite that explores, which no harness has: the grader itself draws its scenarios.

use protocol::{Catalogue, Clock, Limits, SuiteInfo, SuiteKind, TestInfo, Weight};

use crate::exit::{NO_TESTS, Result, Stop};
use crate::lab::{FILE, Lab, Labs, RAFT};

/// Id of the suite.
const SUITE: &str = "explore";
/// Full id of its only test.
pub const TEST: &str = "explore/any-scenario";
/// Seconds on the simulated clock within which half of the runs should end.
const BUDGET_S: f64 = 60.0;

/// The suite, for a submission that has the suites of `catalogue`.
pub fn suite(catalogue: &Catalogue) -> SuiteInfo {
    suite_of(Labs::explored(), catalogue)
}

/// Refuses a course's `lab` whose `lab.toml` promises an explorer that the judge does not have.
pub(crate) fn check_explorer(lab: &Lab, catalogue: &Catalogue) -> Result<()> {
    let kind = &lab.contracts[0];
    match (&lab.folder, &catalogue.explorers) {
        (Some(folder), Some(kinds)) if !kinds.contains(kind) => Err(Stop::of_course(format!(
            "{} has `explore-servers`, but its suite's `LAB` has no `explorer` that needs \
             `{kind}`; add one",
            folder.join(FILE).display()
        ))),
        _ => Ok(()),
    }
}

/// Refuses to explore `lab` if it has no explorer, or if the submission solves a lab of the course
/// instead that cannot be explored.
pub fn check(lab: &Lab, catalogue: &Catalogue) -> Result<()> {
    let mut solved = Labs::all().each().filter(|it| it.is_implemented(catalogue));
    if !solved.clone().any(Lab::is_explorable)
        && let Some(folder) = solved.find_map(|it| it.folder.as_ref())
    {
        let file = folder.join(FILE);
        let why = "has no `explore-servers`; add the sizes of its clusters, and an `explorer` to \
                   its suite's `LAB`";
        return Err(Stop::new(NO_TESTS, format!("{} {why}", file.display())));
    }
    check_explorer(lab, catalogue)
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

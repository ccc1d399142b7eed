//! Defines the exploration suite. No harness contains this suite, because the grader itself
//! generates its random scenarios.

use protocol::{Catalogue, Clock, Limits, SuiteInfo, SuiteKind, TestInfo};

use crate::exit::{NO_TESTS, Result, Stop};
use crate::lab::{LAB_FILE, Lab, Labs, RAFT};

/// ID of the exploration suite.
const SUITE_ID: &str = "explore";
/// Full ID of the only test in the exploration suite.
pub(crate) const TEST_ID: &str = "explore/any-scenario";
/// Time budget of the exploration suite, in simulated seconds. The suite is reported as slow if its
/// median run takes longer.
const BUDGET_S: f64 = 60.0;

/// Returns an error if the `lab.toml` of a course's `lab` enables exploration, but the judge has no
/// explorer for that lab.
pub(crate) fn check_explorer(lab: &Lab, catalogue: &Catalogue) -> Result<()> {
    let kind = &lab.contracts[0];
    match (&lab.folder, &catalogue.explorers) {
        (Some(folder), Some(kinds)) if !kinds.contains(kind) => Err(Stop::of_course(format!(
            "`{}` sets `explore-servers`, but the `LAB` constant of the lab's suite has no \
             `explorer` whose `needs` is `{kind}`. Add such an `explorer` to `LAB`",
            folder.join(LAB_FILE).display()
        ))),
        _ => Ok(()),
    }
}

/// Checks that `lab` can be explored.
///
/// Fails if the submission implements a lab that the course wrote itself, and none of the
/// implemented labs supports exploration. Also fails if `check_explorer` fails.
pub fn check_explorable(lab: &Lab, catalogue: &Catalogue) -> Result<()> {
    let mut implemented_labs =
        Labs::all().iter().filter(|candidate| candidate.is_implemented(catalogue));
    if !implemented_labs.clone().any(Lab::is_explorable)
        && let Some(folder) = implemented_labs.find_map(|candidate| candidate.folder.as_ref())
    {
        let file = folder.join(LAB_FILE);
        let reason = "does not set `explore-servers`, so the lab cannot be tested with random \
                      scenarios. Set `explore-servers` to the cluster sizes, such as `[3, 5]`. \
                      Also add an `explorer` to the `LAB` constant of the lab's suite";
        return Err(Stop::new(NO_TESTS, format!("`{}` {reason}", file.display())));
    }
    check_explorer(lab, catalogue)
}

/// Returns the description of the exploration suite for `lab`.
pub(super) fn suite_for_lab(lab: &Lab, catalogue: &Catalogue) -> SuiteInfo {
    let kind = &lab.contracts[0];
    let is_implemented = |suite: &SuiteInfo| suite.tests_kind(kind) && suite.implemented;
    let name = if kind == RAFT { "Raft" } else { lab.name };
    let test = TestInfo {
        id: TEST_ID.to_owned(),
        course_name: String::new(),
        description:
            "The servers stay correct and make progress under random server and network faults"
                .to_owned(),
        steps: Vec::new(),
        points: 1,
        limits: Limits::default(),
    };
    SuiteInfo {
        id: SUITE_ID.to_owned(),
        title: format!("{name} in randomly generated scenarios"),
        course: "the toolkit".to_owned(),
        budget_s: BUDGET_S,
        clock: Some(Clock::Sim),
        kind: SuiteKind::Explores,
        nodes: true,
        needs: Some(kind.clone()),
        implemented: catalogue.suites.iter().any(is_implemented),
        tests: vec![test],
        ..SuiteInfo::default()
    }
}

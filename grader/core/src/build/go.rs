//! Adds scenario tests to a Go lab that contains a Raft implementation. These tests are the
//! exploration suite and the scenarios from the course's settings.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use grader_base::interface::List;
use grader_go::CourseTests;
use grader_go::build::GoBuilder;
use grader_go::scenarios::{self, SNAPSHOTS};
use protocol::{Catalogue, SuiteInfo, SuiteKind};
use reports::model::TestReport;
use runner::Adjustment;
use scenario::Scenario;

use super::{COURSE_INPUT_NAME, Harness, Needs, changes, course_hash, exploration};
use crate::exit::{Result, Stop};
use crate::lab::Labs;
use crate::plan::submission::GoPackage;
use crate::settings::BuildSettings;

/// The Go tests of a course, together with the settings that define the course's scenarios.
pub struct GoCourse<'a> {
    pub tests: CourseTests<'a>,
    pub settings: &'a BuildSettings,
}

impl List for GoCourse<'_> {
    fn suites(&self) -> Result<Catalogue> {
        with_scenarios(&self.tests.suites()?, self.settings)
    }

    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        let scenarios = course_hash(self.settings)?.map(|hash| (COURSE_INPUT_NAME, hash));
        Ok(self.tests.terms()?.into_iter().chain(scenarios).collect())
    }

    fn folder(&self) -> Option<&Path> {
        self.tests.folder()
    }

    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String) {
        // A scenario test has no Go test function, so there is no definition to return.
        if test.course_name.is_empty() { Default::default() } else { self.tests.definition(test) }
    }
}

/// Builds the lab in Go `package`. Also builds the scenario player, which is the test binary that
/// runs scenarios, if a selected suite needs the player.
pub(super) fn harness_with_player(
    builder: &GoBuilder<'_>,
    package: &GoPackage,
    needs: Needs<'_>,
    settings: &BuildSettings,
) -> Result<Harness> {
    // Ignore errors in the settings here, because the next call of `with_scenarios` reports them.
    let select_suites = |go_catalogue: &Catalogue| {
        (needs.suites)(with_scenarios(go_catalogue, settings).as_ref().unwrap_or(go_catalogue))
    };
    let mut harness = builder.harness(package, &select_suites)?;
    let selected_suites = select_suites(&harness.catalogue);
    harness.catalogue = with_scenarios(&harness.catalogue, settings)?;
    let mut scenario_tests = harness.catalogue.clone();
    scenario_tests.suites.retain_mut(|suite| {
        // Keep only scenario tests. `course_name` is the name of a Go test function. A scenario
        // test has no such function, so its `course_name` is empty.
        suite.tests.retain(|test| test.course_name.is_empty());
        !suite.tests.is_empty() && selected_suites.contains(&suite.id)
    });
    if scenario_tests.suites.is_empty() {
        return Ok(harness);
    }
    let mut player = builder.player(package, &scenario_tests)?;
    let adjustments = settings.scenarios().map(|(id, scenario)| {
        (id.clone(), Adjustment { scenario: Some(scenario.to_string()), ..Adjustment::default() })
    });
    player.program.adjustments = Arc::new(adjustments.collect::<BTreeMap<_, _>>());
    harness.course = course_hash(settings)?;
    harness.notes.extend(player.notes.iter().cloned());
    harness.parts.push(player);
    Ok(harness)
}

/// Returns the course's `go_catalogue` extended with the exploration suite and the scenario tests.
/// The catalogue is unchanged if the lab contains no Raft implementation.
fn with_scenarios(go_catalogue: &Catalogue, settings: &BuildSettings) -> Result<Catalogue> {
    let mut catalogue = go_catalogue.clone();
    let raft = exploration::suite_for_lab(Labs::raft(), go_catalogue);
    if go_catalogue.explorers.is_none()
        || go_catalogue.suites.iter().any(|suite| suite.id == raft.id)
    {
        return Ok(catalogue);
    }
    let mut exploration_suite =
        SuiteInfo { processes: true, nodes: false, needs: None, implemented: true, ..raft };
    exploration_suite.tests[0].points = 0;
    catalogue.suites.push(exploration_suite.clone());
    for (id, scenario) in settings.scenarios() {
        scenarios::translate(scenario, true)
            .map_err(|reason| changes::scenario_error(id, &reason))?;
        check_suite_name(id, go_catalogue)?;
        changes::add_scenario_test(&mut catalogue, id, settings, &exploration_suite)?;
    }
    Ok(catalogue)
}

/// Rejects the scenario test `id` if it would create a suite whose name is a short form of an
/// existing suite in `go_catalogue`. For example, with a new suite `3a`, `--suite 3a` would stop
/// selecting `raft1-3a`.
fn check_suite_name(id: &str, go_catalogue: &Catalogue) -> Result<()> {
    let (name, test) = id.split_once('/').unwrap_or_default();
    let is_new = go_catalogue.suites.iter().all(|suite| suite.id != name);
    let similar_suite = go_catalogue.suites.iter().find(|suite| {
        suite.id.ends_with(&format!("-{name}")) || suite.id.starts_with(&format!("{name}-"))
    });
    let Some(SuiteInfo { id: suite, .. }) = similar_suite.filter(|_| is_new) else { return Ok(()) };
    let reason = format!(
        "the test's ID would create a new suite `{name}`, but `{name}` is already a short name for \
         the suite `{suite}`. Rename the test to `{suite}/{test}`"
    );
    Err(changes::scenario_error(id, &reason))
}

/// Returns the IDs of the exploration suites in `catalogue`.
pub fn exploration_suite_ids(catalogue: &Catalogue) -> Vec<String> {
    let suites = catalogue.suites.iter().filter(|suite| suite.kind == SuiteKind::Explores);
    suites.map(|suite| suite.id.clone()).collect()
}

/// Returns the part of a Go lab's `harness` that runs explorations, or `None` if that part was not
/// built.
pub(crate) fn explorer(harness: &Harness) -> Option<&Harness> {
    harness.parts.iter().find(|part| !exploration_suite_ids(&part.catalogue).is_empty())
}

/// Returns the part of a Go lab's `harness` that runs scenarios. Fails if the lab cannot run
/// scenarios at all, or cannot run the given `scenario`.
pub fn scenario_player<'a>(
    harness: &'a Harness,
    scenario: Option<&Scenario>,
) -> Result<&'a Harness> {
    let player = explorer(harness).ok_or_else(|| {
        Stop::usage(format!(
            "the Go lab `{}` cannot run scenarios, because it is not a Raft with the same \
             structure as MIT's Raft lab. Pass the folder of your Raft, for example `-S src/raft`",
            harness.catalogue.submission
        ))
    })?;
    if let Some(stop) = player.unbuilt.first() {
        return Err(stop.clone());
    }
    let has_snapshots = player.catalogue.explorers.iter().flatten().any(|kind| kind == SNAPSHOTS);
    if let Some(scenario) = scenario {
        scenarios::translate(scenario, has_snapshots).map_err(Stop::usage)?;
    }
    Ok(player)
}

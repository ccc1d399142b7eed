//! Adds scenarios to a lab in Go that has a Raft: the suite that explores, and the course's own.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use backend::interface::{Build, List};
use go_labs::CourseTests;
use go_labs::build::GoBuilder;
use go_labs::scenarios::{self, SNAPSHOTS};
use protocol::{Catalogue, SuiteInfo, SuiteKind};
use reports::model::TestReport;
use runner::Adjustment;
use scenario::Scenario;

use super::{COURSE, Harness, Needs, changes, course_terms, exploration};
use crate::exit::{Result, Stop};
use crate::lab::{Labs, RAFT};
use crate::plan::submission::GoPackage;
use crate::settings::BuildSettings;

/// The tests of a course in Go, with the settings that have its scenarios.
pub struct GoCourse<'a> {
    pub tests: CourseTests<'a>,
    pub settings: &'a BuildSettings,
}

impl List for GoCourse<'_> {
    fn suites(&self) -> Result<Catalogue> {
        with_scenarios(&self.tests.suites()?, self.settings)
    }

    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        let scenarios = course_terms(self.settings)?.map(|hash| (COURSE, hash));
        Ok(self.tests.terms()?.into_iter().chain(scenarios).collect())
    }

    fn folder(&self) -> Option<&Path> {
        self.tests.folder()
    }

    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String) {
        // A scenario has no function.
        if test.course_name.is_empty() { Default::default() } else { self.tests.definition(test) }
    }
}

/// Builds labs in Go, and the player of scenarios if a wanted suite needs it.
pub(super) struct WithScenarios<'a> {
    pub(super) builder: &'a GoBuilder<'a>,
    pub(super) settings: &'a BuildSettings,
}

impl Build<GoPackage> for WithScenarios<'_> {
    fn build(&self, package: &GoPackage, needs: Needs<'_>) -> Result<Harness> {
        // An error in the settings shows below.
        let wanted = |own: &Catalogue| {
            (needs.suites)(with_scenarios(own, self.settings).as_ref().unwrap_or(own))
        };
        let mut harness = self.builder.harness(package, &wanted)?;
        let wanted = wanted(&harness.catalogue);
        harness.catalogue = with_scenarios(&harness.catalogue, self.settings)?;
        let mut played = harness.catalogue.clone();
        played.suites.retain_mut(|suite| {
            // Each of the course's own tests has the name of its function.
            suite.tests.retain(|test| test.course_name.is_empty());
            !suite.tests.is_empty() && wanted.contains(&suite.id)
        });
        if played.suites.is_empty() {
            return Ok(harness);
        }
        let mut player = self.builder.player(package, &played)?;
        let adjustments = self.settings.scenarios().map(|(id, scenario)| {
            (
                id.clone(),
                Adjustment { scenario: Some(scenario.to_string()), ..Adjustment::default() },
            )
        });
        player.program.adjustments = Arc::new(adjustments.collect::<BTreeMap<_, _>>());
        harness.course = course_terms(self.settings)?;
        harness.notes.extend(player.notes.iter().cloned());
        harness.parts.push(player);
        Ok(harness)
    }

    fn trial(&self, package: &GoPackage, output: &str) -> Result<()> {
        Build::trial(self.builder, package, output)
    }
}

/// Returns the course's `own` suites with those of scenarios, if it has a Raft.
fn with_scenarios(own: &Catalogue, settings: &BuildSettings) -> Result<Catalogue> {
    let mut catalogue = own.clone();
    let raft = exploration::suite_of(Labs::to_explore(RAFT)?, own);
    if own.explorers.is_none() || own.suites.iter().any(|suite| suite.id == raft.id) {
        return Ok(catalogue);
    }
    let mut explores =
        SuiteInfo { processes: true, nodes: false, needs: None, implemented: true, ..raft };
    explores.tests[0].points = 0;
    catalogue.suites.push(explores.clone());
    for (id, scenario) in settings.scenarios() {
        scenarios::translate(scenario, true).map_err(|why| changes::refusal(id, &why))?;
        check_suite(id, own)?;
        changes::add(&mut catalogue, id, settings, &explores)?;
    }
    Ok(catalogue)
}

/// Refuses the test `id` if its suite is new and short for one of the course's `own`. `--suite 3a`
/// would select that suite instead of `raft1-3a`.
fn check_suite(id: &str, own: &Catalogue) -> Result<()> {
    let (name, test) = id.split_once('/').unwrap_or_default();
    let is_new = own.suites.iter().all(|suite| suite.id != name);
    let meant = own.suites.iter().find(|suite| {
        suite.id.ends_with(&format!("-{name}")) || suite.id.starts_with(&format!("{name}-"))
    });
    let Some(SuiteInfo { id: suite, .. }) = meant.filter(|_| is_new) else { return Ok(()) };
    let why = format!("a new suite `{name}` would hide `{suite}`; call the test `{suite}/{test}`");
    Err(changes::refusal(id, &why))
}

/// The ids of the suites that explore.
pub fn exploring(catalogue: &Catalogue) -> Vec<String> {
    let suites = catalogue.suites.iter().filter(|suite| suite.kind == SuiteKind::Explores);
    suites.map(|suite| suite.id.clone()).collect()
}

/// The part of a lab's `harness` that explores; none if it was not built.
pub(crate) fn explorer(harness: &Harness) -> Option<&Harness> {
    harness.parts.iter().find(|part| !exploring(&part.catalogue).is_empty())
}

/// Returns the part of a lab's `harness` that explores, or says why it cannot play `scenario`, or
/// any scenario.
pub fn player<'a>(harness: &'a Harness, scenario: Option<&Scenario>) -> Result<&'a Harness> {
    let player = explorer(harness).ok_or_else(|| {
        Stop::usage(format!(
            "`{}` is no Raft in MIT's layout, and no other lab in Go can play scenarios; name the \
             Raft's folder, as in `-S src/raft`",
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

//! Applies what a course's settings change in the suites: scenarios as tests, and named limits.

use std::collections::{BTreeMap, BTreeSet};

use protocol::{Catalogue, Limits, SuiteInfo, SuiteKind, TestInfo};
use runner::Adjustment;

use super::exploration;
use crate::exit::{Result, Stop};
use crate::lab::{self, Labs, is_name};
use crate::settings::{BuildSettings, FILE};
use crate::suggest::hint;

/// The only suite that tests the toolkit itself, and so needs no contract.
const NETWORK: &str = "labrpc";

/// Adds the course's scenarios to `catalogue`, and returns what its tests are run with, by id.
pub(super) fn apply(
    catalogue: &mut Catalogue,
    settings: &BuildSettings,
) -> Result<BTreeMap<String, Adjustment>> {
    let mut all = BTreeMap::<String, Adjustment>::new();
    for (id, scenario) in settings.scenarios() {
        let description = settings.changes[id].description.clone();
        add(catalogue, id, description.unwrap_or_else(|| "A scenario of the course's".to_owned()))
            .map_err(|why| Stop::usage(format!("[tests.{id:?}] has a scenario, but {why}")))?;
        all.entry(id.clone()).or_default().scenario = Some(scenario.to_string());
    }
    for suite in &catalogue.suites {
        let known = catalogue.limits.get(&suite.id).into_iter().flatten();
        let known: Vec<&str> = known.map(|limit| &*limit.name).collect();
        for test in &suite.tests {
            // The test's own value comes last, and wins.
            let set = [&suite.id, &test.id].map(|id| Some((id, &settings.changes.get(id)?.limits)));
            for (id, limits) in set.into_iter().flatten() {
                for (name, value) in limits {
                    if !known.contains(&&**name) {
                        return Err(Stop::of_course(format!(
                            "{FILE}: `{id}` has no limit `{}`{}; it has {}",
                            name.escape_debug(),
                            hint(name, known.iter().copied()),
                            if known.is_empty() { "none".to_owned() } else { known.join(", ") }
                        )));
                    }
                    all.entry(test.id.clone()).or_default().limits.insert(name.clone(), value.0);
                }
            }
        }
    }
    Ok(all)
}

/// Refuses tests that cannot fail or cannot run, ids that are taken, and a `lab.toml` that names a
/// contract or a suite which the judge does not have.
pub(super) fn check_labs(catalogue: &Catalogue, settings: &BuildSettings) -> Result<()> {
    if let Some(id) = catalogue.without_run.first() {
        return Err(Stop::of_course(format!(
            "the test `{id}` in `labs` has no `run`, so it cannot fail; name its function"
        )));
    }
    let mut suites = catalogue.suites.iter().filter(|it| it.kind == SuiteKind::Runs);
    if let Some(suite) = suites.find(|it| it.needs.is_none() && it.id != NETWORK) {
        return Err(Stop::of_course(format!(
            "the suite `{}` in `labs` has no `needs`; name the kind of the contract that it tests",
            suite.id
        )));
    }
    let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests).map(|test| &test.id);
    let mut seen = BTreeSet::new();
    if let Some(id) =
        catalogue.suites.iter().map(|it| &it.id).chain(tests).find(|it| !seen.insert(*it))
    {
        return Err(Stop::of_course(format!(
            "a crate in `labs` has `{id}`, which is taken; rename it"
        )));
    }
    let kinds: Vec<&str> = catalogue.suites.iter().filter_map(|it| it.needs.as_deref()).collect();
    let suites: Vec<&str> = catalogue.suites.iter().map(|it| &*it.id).collect();
    for lab in Labs::all().each() {
        let Some(folder) = &lab.folder else { continue };
        let named =
            [("contracts", &lab.contracts, &kinds), ("suites", &lab.starter.suites, &suites)];
        for (key, names, known) in named {
            if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
                return Err(Stop::of_course(format!(
                    "{}: `{key}` has `{}`, which its suite does not{}",
                    folder.join(lab::FILE).display(),
                    name.escape_debug(),
                    hint(name, known.iter().copied())
                )));
            }
        }
    }
    check_needs(catalogue, settings)
}

/// Refuses a suite for a contract that no lab has: no submission would ever be tested by it.
fn check_needs(catalogue: &Catalogue, settings: &BuildSettings) -> Result<()> {
    let known = || Labs::all().each().flat_map(|lab| &lab.contracts).map(String::as_str);
    let is_known = |kind: &str| {
        known().any(|it| it == kind)
            || settings.labs.iter().any(|folder| lab::course::is_library_with(folder, kind))
    };
    for suite in &catalogue.suites {
        if let Some(kind) = suite.needs.as_deref().filter(|kind| !is_known(kind)) {
            return Err(Stop::of_course(format!(
                "the suite `{}` in `labs` needs `{}`, which no {} has in `contracts`{}",
                suite.id,
                kind.escape_debug(),
                lab::FILE,
                hint(kind, known())
            )));
        }
    }
    Ok(())
}

/// Adds a test to its suite, which may be a new one.
fn add(catalogue: &mut Catalogue, id: &str, description: String) -> Result<(), String> {
    let Some((name, _)) = id.split_once('/').filter(|(a, b)| is_name(a) && is_name(b)) else {
        return Err("no id like `part2/lost-leader`; use a to z, digits and hyphens".to_owned());
    };
    let place = catalogue.suites.iter().position(|suite| suite.id == name).unwrap_or_else(|| {
        // A new suite is Raft's, so that adding a lab does not change what its scenarios mean.
        let like = exploration::suite_of(Labs::all().each().next().expect("Raft"), catalogue);
        let place = catalogue.suites.iter().take_while(|it| it.kind == SuiteKind::Runs).count();
        let (title, course) = ("The course's scenarios".to_owned(), "the course".to_owned());
        let (id, kind, tests) = (name.to_owned(), SuiteKind::Runs, Vec::new());
        catalogue.suites.insert(place, SuiteInfo { id, title, course, kind, tests, ..like });
        place
    });
    let suite = &mut catalogue.suites[place];
    let mut explored = Labs::explorable();
    if suite.kind != SuiteKind::Runs || !explored.any(|lab| suite.tests_kind(&lab.contracts[0])) {
        return Err(format!("`{name}` cannot play one; name another suite, or a new one"));
    }
    if suite.tests.iter().any(|test| test.id == id) {
        return Err("there is a test of that id already; take another".to_owned());
    }
    let (id, course_name, steps) = (id.to_owned(), String::new(), Vec::new());
    let limits = Limits::default();
    suite.tests.push(TestInfo { id, course_name, description, steps, points: 1, limits });
    Ok(())
}

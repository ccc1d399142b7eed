//! Applies a course's settings to the test suites. The settings can add scenarios as tests and
//! override named limits.

use std::collections::{BTreeMap, BTreeSet};

use protocol::{Catalogue, Limits, SuiteInfo, SuiteKind, TestInfo};
use runner::Adjustment;

use super::exploration;
use crate::exit::{Result, Stop};
use crate::lab::{self, Labs, NETWORK_SUITE, RAFT, is_valid_name};
use crate::settings::{BuildSettings, FILE_NAME, TestChange};
use crate::suggest::hint;

/// Adds the course's scenarios to `catalogue` as tests. Returns the scenario and the limit
/// overrides of each affected test, keyed by test ID.
pub(super) fn apply(
    catalogue: &mut Catalogue,
    settings: &BuildSettings,
) -> Result<BTreeMap<String, Adjustment>> {
    check_new_suites(catalogue, settings)?;
    let mut adjustments = BTreeMap::<String, Adjustment>::new();
    // A suite that is created for a scenario always tests Raft. Otherwise, adding a lab to the
    // course could change what an existing scenario tests.
    let suite_template = exploration::suite_for_lab(Labs::raft(), catalogue);
    for (id, scenario) in settings.scenarios() {
        let suite = add_scenario_test(catalogue, id, settings, &suite_template)?;
        let lab = Labs::explorable().find(|lab| suite.tests_kind(&lab.contracts[0]));
        let lab = lab.ok_or_else(|| unsupported_suite_error(id, suite))?;
        exploration::check_explorer(lab, catalogue)?;
        adjustments.entry(id.clone()).or_default().scenario = Some(scenario.to_string());
    }
    for suite in &catalogue.suites {
        let known_limits = catalogue.limits.get(&suite.id).into_iter().flatten();
        let known_limits: Vec<&str> = known_limits.map(|limit| &*limit.name).collect();
        for test in &suite.tests {
            // Apply the test's limits after the suite's limits, so that the test's values take
            // precedence.
            let overrides =
                [&suite.id, &test.id].map(|id| Some((id, &settings.changes.get(id)?.limits)));
            for (id, limits) in overrides.into_iter().flatten() {
                for (name, value) in limits {
                    if !known_limits.contains(&&**name) {
                        return Err(Stop::of_course(format!(
                            "{FILE_NAME}: `{id}` has no limit named `{}`{}. Available limits: {}",
                            name.escape_debug(),
                            hint(name, known_limits.iter().copied()),
                            if known_limits.is_empty() {
                                "none".to_owned()
                            } else {
                                known_limits.join(", ")
                            }
                        )));
                    }
                    adjustments
                        .entry(test.id.clone())
                        .or_default()
                        .limits
                        .insert(name.clone(), value.0);
                }
            }
        }
    }
    Ok(adjustments)
}

/// Returns an error if a scenario creates a new suite whose name may be a typo, because the test
/// would then be missing from the intended suite. A typo is suspected if the name is similar to an
/// existing suite, or if the course has no Raft lab.
fn check_new_suites(catalogue: &Catalogue, settings: &BuildSettings) -> Result<()> {
    let known_ids = || catalogue.suites.iter().map(|suite| &*suite.id);
    let has_raft = Labs::course_labs()
        .is_none_or(|course_labs| course_labs.with_bases().any(|lab| lab.name == RAFT));
    let is_new = |name: &&str| {
        !known_ids().any(|id| id == *name) && !settings.mentioned_suites.contains(*name)
    };
    for name in scenario_suites(settings).into_iter().filter(is_new) {
        let suggestion = hint(name, known_ids());
        if !suggestion.is_empty() || !has_raft {
            return Err(Stop::of_course(format!(
                "{FILE_NAME}: there is no suite `{name}`{suggestion}. To create `{name}` as a new \
                 suite of Raft scenario tests, add the line `[suites.{name}]`"
            )));
        }
    }
    Ok(())
}

/// Returns the IDs of the suites to which the course adds a scenario.
fn scenario_suites(settings: &BuildSettings) -> BTreeSet<&str> {
    let scenarios =
        settings.scenarios().filter(|(id, _)| !settings.changes[*id].is_from_submission);
    let names = scenarios.filter_map(|(id, _)| Some(id.split_once('/')?.0));
    names.filter(|name| is_valid_name(name)).collect()
}

/// Validates the course's labs. Rejects tests that cannot fail or cannot run, and duplicate IDs.
/// Also rejects a `lab.toml` that refers to a contract or suite that the judge does not have.
pub(super) fn check_labs(catalogue: &Catalogue, settings: &BuildSettings) -> Result<()> {
    if let Some(id) = catalogue.without_run.first() {
        return Err(Stop::of_course(format!(
            "the course's test `{id}` (from the setting `labs`) does not set the field `run`, so \
             the test can never fail. Set `run` to the test's function"
        )));
    }
    let mut suites = catalogue.suites.iter().filter(|suite| suite.kind == SuiteKind::Runs);
    if let Some(suite) = suites.find(|suite| suite.needs.is_none() && suite.id != NETWORK_SUITE) {
        return Err(Stop::of_course(format!(
            "the course's suite `{}` (from the setting `labs`) does not set the field `needs`. Set \
             `needs` to the `KIND` constant of the `Contract` that the suite tests",
            suite.id
        )));
    }
    let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests).map(|test| &test.id);
    let mut seen_ids = BTreeSet::new();
    if let Some(id) =
        catalogue.suites.iter().map(|suite| &suite.id).chain(tests).find(|id| !seen_ids.insert(*id))
    {
        return Err(Stop::of_course(format!(
            "a crate in the setting `labs` defines a suite or test with the ID `{id}`, but this ID \
             is already in use. Choose a different ID"
        )));
    }
    let kinds: Vec<&str> =
        catalogue.suites.iter().filter_map(|suite| suite.needs.as_deref()).collect();
    let mut suites: Vec<&str> = catalogue.suites.iter().map(|suite| &*suite.id).collect();
    // Also accept `explore`, `style` and the suites of the course's scenarios, because they may be
    // added to the catalogue later.
    suites.extend(scenario_suites(settings).into_iter().chain(["explore", "style"]));
    for lab in Labs::all().iter() {
        let Some(folder) = &lab.folder else { continue };
        let references = [
            ("contracts", &lab.contracts[..], &kinds),
            ("optional", &lab.optional, &kinds),
            ("explore-snapshots", lab.explore_snapshots.as_slice(), &kinds),
            ("suites", &lab.starter.suites, &suites),
            ("only-in-rust", &lab.starter.only_in_rust, &suites),
        ];
        for (key, names, valid_names) in references {
            if let Some(name) = names.iter().find(|name| !valid_names.contains(&name.as_str())) {
                return Err(Stop::of_course(format!(
                    "{0}: the key `{key}` contains `{1}`{2}, but no suite has this value in its \
                     `{3}` field. Use the `{3}` value of an existing suite",
                    folder.join(lab::LAB_FILE).display(),
                    name.escape_debug(),
                    hint(name, valid_names.iter().copied()),
                    if *valid_names == kinds { "needs" } else { "id" }
                )));
            }
        }
    }
    check_needs(catalogue, settings)
}

/// Rejects a suite whose `needs` names a contract that no lab defines. Such a suite would never
/// test any submission.
fn check_needs(catalogue: &Catalogue, settings: &BuildSettings) -> Result<()> {
    let known_contracts = || Labs::all().iter().flat_map(|lab| &lab.contracts).map(String::as_str);
    let is_known = |kind: &str| {
        known_contracts().any(|contract| contract == kind)
            || settings.labs.iter().any(|folder| lab::course::is_library_for_contract(folder, kind))
    };
    for suite in &catalogue.suites {
        if let Some(kind) = suite.needs.as_deref().filter(|kind| !is_known(kind)) {
            return Err(Stop::of_course(format!(
                "the course's suite `{0}` (from the setting `labs`) sets `needs` to `{1}`{3}, but \
                 no {2} lists this value in `contracts`. Correct `needs`, or add the value to \
                 `contracts`",
                suite.id,
                kind.escape_debug(),
                lab::LAB_FILE,
                hint(kind, known_contracts())
            )));
        }
    }
    Ok(())
}

/// Returns the usage error for a scenario in the settings that cannot be used as the test `id`.
pub(super) fn scenario_error(id: &str, reason: &str) -> Stop {
    Stop::usage(format!("cannot use the scenario in [tests.{id:?}]: {reason}"))
}

fn unsupported_suite_error(id: &str, suite: &SuiteInfo) -> Stop {
    scenario_error(
        id,
        &format!(
            "the suite `{}` cannot run scenarios. Begin the test's ID with the name of a different \
             suite, or of a new suite",
            suite.id
        ),
    )
}

/// Adds the scenario test `id` to its suite and returns that suite. If the suite does not exist, it
/// is created from `template`.
pub(super) fn add_scenario_test<'a>(
    catalogue: &'a mut Catalogue,
    id: &str,
    settings: &BuildSettings,
    template: &SuiteInfo,
) -> Result<&'a SuiteInfo> {
    let Some((name, _)) = id.split_once('/').filter(|(a, b)| is_valid_name(a) && is_valid_name(b))
    else {
        return Err(scenario_error(
            id,
            "the test's ID must have the form `SUITE/TEST`, such as `part2/lost-leader`. Both \
             names may contain only the letters a to z, digits and hyphens",
        ));
    };
    let TestChange { description, is_from_submission, .. } = &settings.changes[id];
    let author = if *is_from_submission { "package" } else { "course" };
    let index = catalogue.suites.iter().position(|suite| suite.id == name).unwrap_or_else(|| {
        let index =
            catalogue.suites.iter().take_while(|suite| suite.kind == SuiteKind::Runs).count();
        let title = format!("The {author}'s scenarios");
        let course = format!("the {author}");
        let (id, kind, tests) = (name.to_owned(), SuiteKind::Runs, Vec::new());
        catalogue.suites.insert(
            index,
            SuiteInfo {
                id,
                title,
                course,
                kind,
                tests,
                deducts_for_violations: false,
                ..template.clone()
            },
        );
        index
    });
    let suite = &mut catalogue.suites[index];
    if suite.kind != SuiteKind::Runs {
        return Err(unsupported_suite_error(id, suite));
    }
    if suite.tests.iter().any(|test| test.id == id) {
        return Err(scenario_error(
            id,
            "a test with this ID already exists. Choose a different ID",
        ));
    }
    let description = description
        .clone()
        .unwrap_or_else(|| format!("Runs a scenario that the {author} defines in its settings"));
    let (id, course_name, steps) = (id.to_owned(), String::new(), Vec::new());
    let limits = Limits::default();
    suite.tests.push(TestInfo {
        id,
        course_name,
        description,
        steps,
        points: (!is_from_submission).into(),
        limits,
    });
    Ok(suite)
}

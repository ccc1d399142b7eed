//! Applies what a course's settings change in the suites: scenarios as tests, and named limits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Once;

use protocol::{Catalogue, Limits, SuiteInfo, SuiteKind, TestInfo};
use runner::Adjustment;

use super::exploration;
use crate::exit::{Result, Stop};
use crate::lab::{self, Labs, RAFT, is_name};
use crate::settings::{BuildSettings, Change, FILE};
use crate::suggest::hint;
use crate::terminal;

/// The only suite that tests the toolkit itself, and so needs no contract.
const NETWORK: &str = "labrpc";

/// Adds the course's scenarios to `catalogue`, and returns what its tests are run with, by id.
pub(super) fn apply(
    catalogue: &mut Catalogue,
    settings: &BuildSettings,
) -> Result<BTreeMap<String, Adjustment>> {
    // A class applies the changes once for each submission.
    static WARNED: Once = Once::new();
    WARNED.call_once(|| warn_of_new_suites(catalogue, settings));
    let mut all = BTreeMap::<String, Adjustment>::new();
    // A new suite is Raft's, so that adding a lab does not change what its scenarios mean.
    let like = exploration::suite_of(Labs::all().each().next().expect("Raft"), catalogue);
    for (id, scenario) in settings.scenarios() {
        let suite = add(catalogue, id, settings, &like)?;
        let lab = Labs::explorable().find(|lab| suite.tests_kind(&lab.contracts[0]));
        let lab = lab.ok_or_else(|| cannot_play(id, suite))?;
        exploration::check_explorer(lab, catalogue)?;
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

/// Warns of each scenario's suite that is new and may be a typo: its name is close to another, or
/// the course's labs have no Raft. A new suite is valid, so this cannot be an error.
fn warn_of_new_suites(catalogue: &Catalogue, settings: &BuildSettings) {
    let known = || catalogue.suites.iter().map(|suite| &*suite.id);
    let has_raft = Labs::of_course().is_none_or(|own| own.with_bases().any(|it| it.name == RAFT));
    let is_new = |name: &&str| !known().any(|it| it == *name) && !settings.named.contains(*name);
    for name in scenario_suites(settings).into_iter().filter(is_new) {
        let meant = hint(name, known());
        if !meant.is_empty() || !has_raft {
            terminal::warn(&format!(
                "{FILE}: there is no suite `{name}`{meant}, so its scenarios form a new suite for \
                 Raft; if you mean that, add the line [suites.{name}]"
            ));
        }
    }
}

/// The ids of the suites that have a scenario of the course's.
fn scenario_suites(settings: &BuildSettings) -> BTreeSet<&str> {
    let scenarios = settings.scenarios().filter(|(id, _)| !settings.changes[*id].is_own);
    let names = scenarios.filter_map(|(id, _)| Some(id.split_once('/')?.0));
    names.filter(|name| is_name(name)).collect()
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
    let mut suites: Vec<&str> = catalogue.suites.iter().map(|it| &*it.id).collect();
    // These join the catalogue later.
    suites.extend(scenario_suites(settings).into_iter().chain(["explore", "style"]));
    for lab in Labs::all().each() {
        let Some(folder) = &lab.folder else { continue };
        let named = [
            ("contracts", &lab.contracts[..], &kinds),
            ("optional", &lab.optional, &kinds),
            ("explore-snapshots", lab.explore_snapshots.as_slice(), &kinds),
            ("suites", &lab.starter.suites, &suites),
            ("only-in-rust", &lab.starter.only_in_rust, &suites),
        ];
        for (key, names, known) in named {
            if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
                return Err(Stop::of_course(format!(
                    "{}: `{key}` has `{}`, which its suite does not{}; name the `{}` of a suite",
                    folder.join(lab::FILE).display(),
                    name.escape_debug(),
                    hint(name, known.iter().copied()),
                    if *known == kinds { "needs" } else { "id" }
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

/// The end of a command whose settings have a scenario for the test `id` that cannot be one.
pub(super) fn refusal(id: &str, why: &str) -> Stop {
    Stop::usage(format!("[tests.{id:?}] has a scenario, but {why}"))
}

fn cannot_play(id: &str, suite: &SuiteInfo) -> Stop {
    refusal(id, &format!("`{}` cannot play one; name another suite, or a new one", suite.id))
}

/// Adds the test of a scenario to its suite, and returns that. A new suite is `like` this one.
pub(super) fn add<'a>(
    catalogue: &'a mut Catalogue,
    id: &str,
    settings: &BuildSettings,
    like: &SuiteInfo,
) -> Result<&'a SuiteInfo> {
    let Some((name, _)) = id.split_once('/').filter(|(a, b)| is_name(a) && is_name(b)) else {
        return Err(refusal(id, "no id like `part2/lost-leader`; use a to z, digits and hyphens"));
    };
    let Change { description, is_own, .. } = &settings.changes[id];
    let author = if *is_own { "package" } else { "course" };
    let place = catalogue.suites.iter().position(|suite| suite.id == name).unwrap_or_else(|| {
        let place = catalogue.suites.iter().take_while(|it| it.kind == SuiteKind::Runs).count();
        let title = format!("The {author}'s scenarios");
        let course = format!("the {author}");
        let (id, kind, tests) = (name.to_owned(), SuiteKind::Runs, Vec::new());
        catalogue
            .suites
            .insert(place, SuiteInfo { id, title, course, kind, tests, ..like.clone() });
        place
    });
    let suite = &mut catalogue.suites[place];
    if suite.kind != SuiteKind::Runs {
        return Err(cannot_play(id, suite));
    }
    if suite.tests.iter().any(|test| test.id == id) {
        return Err(refusal(id, "there is a test of that id already; take another"));
    }
    let description =
        description.clone().unwrap_or_else(|| format!("A scenario of the {author}'s"));
    let (id, course_name, steps) = (id.to_owned(), String::new(), Vec::new());
    let limits = Limits::default();
    suite.tests.push(TestInfo {
        id,
        course_name,
        description,
        steps,
        points: (!is_own).into(),
        limits,
    });
    Ok(suite)
}

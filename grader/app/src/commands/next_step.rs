//! Suggests one next step to the user after a session, such as rerunning the failed tests.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::Path;

use protocol::hint::Part;
use protocol::{Catalogue, Clock, FailureKind, SuiteInfo, SuiteKind};
use reports::model::{FailureGroup, Report, SuiteReport, Totals};
use reports::replay;

use crate::history::WATCH_VARIABLE;
use crate::lab::{RAFT, RAFT_INTERNALS};

/// Number of runs per test that is enough to reveal most intermittent bugs.
const RECOMMENDED_RUNS: u64 = 50;
/// Recommended number of runs per test on the real clock, on which each run takes seconds.
const RECOMMENDED_REAL_RUNS: u64 = 3;

/// The parts of a Raft that the unit suite tests.
const UNIT_TESTED_PARTS: [Part; 6] = [
    Part::Voting,
    Part::CountingVotes,
    Part::ChangingTerms,
    Part::StoringEntries,
    Part::TrackingFollowers,
    Part::Committing,
];

/// Returns a line that suggests the next step after `report`, or an empty string if there is no
/// suggestion. `count` is the number of runs per test. `suites` lists all available suites.
pub(super) fn suggest(report: &Report, count: u64, suites: &[SuiteInfo]) -> String {
    let is_unimplemented = |failure: &FailureGroup| failure.kind == FailureKind::NotImplemented;
    let failures = || report.tests().flat_map(|test| &test.failures);
    if failures().all(is_unimplemented) && report.totals.failed_runs > 0 {
        // Suggest the first unimplemented location, because the tests are in the order in which a
        // student implements the lab.
        let location = failures().find_map(|failure| failure.location.as_ref());
        return location.map_or_else(String::new, |location| {
            format!("next: implement the missing code at {location}, then run this command again\n")
        });
    }
    let suites_run =
        report.suites.iter().map(|suite| (&*suite.id, blames_unit_tested_code(suite))).collect();
    let next = choose_advice(&report.totals, count, report.clock, suites, &suites_run);
    next.map_or_else(String::new, |advice| format!("next: {advice}\n"))
}

/// Suggests `grader explore` for a Go implementation of Raft, if all tests have passed and the
/// session included no exploration. `folder` is the submission's path for the `-S` flag.
///
/// The course's tests miss many bugs, so this suggestion is printed even if the output is not a
/// terminal.
pub(super) fn suggest_go_exploration(
    report: &Report,
    catalogue: &Catalogue,
    folder: &Path,
) -> Option<String> {
    catalogue.explorers.as_ref()?.first()?;
    let explore_suite = catalogue.suites.iter().find(|suite| suite.kind == SuiteKind::Explores)?;
    let is_explored = report.suites.iter().any(|suite| suite.id == explore_suite.id);
    let has_raft = report.tests().any(|test| !test.properties.is_empty());
    let current_dir = std::env::current_dir().unwrap_or_default();
    let folder = folder.trim_prefix(current_dir).as_os_str();
    let folder_args = ["-S".as_ref(), folder].into_iter().filter(|_| !folder.is_empty());
    let command =
        replay::line(["grader", "explore"].map(OsStr::new).into_iter().chain(folder_args));
    (has_raft && !is_explored && report.totals.pass == report.totals.tests).then(|| {
        format!(
            "next: run `{command}` to test your code with random faults that these tests do not \
             cover\n"
        )
    })
}

/// Returns whether the hint of a failure in `suite` names code that the unit suite tests. The unit
/// suite starts no threads, so it cannot find other causes, such as a misused lock.
fn blames_unit_tested_code(suite: &SuiteReport) -> bool {
    let mut failures = suite.tests.iter().flat_map(|test| &test.failures);
    failures.any(|failure| {
        let hint = reports::hint::for_failure(&failure.as_failure());
        let likely_part = hint.and_then(|hint| hint.parts().first().copied());
        likely_part.is_some_and(|part| UNIT_TESTED_PARTS.contains(&part))
    })
}

/// Chooses the text of the suggestion, or returns `None` if there is nothing to suggest.
/// `suites_run` maps the ID of each suite that ran to the result of [`blames_unit_tested_code`].
fn choose_advice(
    totals: &Totals,
    count: u64,
    clock: Clock,
    suites: &[SuiteInfo],
    suites_run: &BTreeMap<&str, bool>,
) -> Option<String> {
    let executed = suites.iter().filter(|suite| {
        suite.implemented && suite.kind == SuiteKind::Runs && suites_run.contains_key(&*suite.id)
    });
    // Exclude Go labs, whose suites do not set `needs`. Go labs get their suggestion from
    // `suggest_go_exploration`.
    let explores_tested_lab = |suite: &SuiteInfo| {
        let has_same_lab = |other: &SuiteInfo| other.needs.is_some() && other.needs == suite.needs;
        suite.kind == SuiteKind::Explores && executed.clone().any(has_same_lab)
    };
    let runs_for = |suite: &SuiteInfo| match suite.clock(clock) {
        Clock::Sim => RECOMMENDED_RUNS,
        Clock::Real => RECOMMENDED_REAL_RUNS,
    };
    let recommended_runs = executed.clone().map(runs_for).min().unwrap_or(0);
    let advice = if totals.failed_runs > 0 {
        if let Some(id) = unit_suite_to_suggest(suites, suites_run) {
            return Some(format!(
                "run `grader run {id}` to look for the faulty function. That suite tests each \
                 function separately"
            ));
        }
        if std::env::var_os(WATCH_VARIABLE).is_some() {
            return None;
        }
        "after you change your code, run `grader run --rerun-failed` to repeat only the failed \
         tests"
    } else if totals.pass == 0 || totals.not_implemented + totals.undetermined > 0 {
        return None;
    } else if count < recommended_runs {
        &format!(
            "repeat this command with `--count {recommended_runs}`, because some bugs appear in \
             only a few runs"
        )
    } else if suites.iter().any(explores_tested_lab) {
        "run `grader explore --for 60s` to test your code with random faults that the tests do not \
         cover"
    } else {
        return None;
    };
    Some(advice.to_owned())
}

/// Returns the ID of the unit suite, which tests Raft's rules one at a time. The suite is suggested
/// only if it may find the cause of a Raft cluster's failure. The submission must also implement
/// the suite, and the suite must not have run in this session.
fn unit_suite_to_suggest<'a>(
    suites: &'a [SuiteInfo],
    suites_run: &BTreeMap<&str, bool>,
) -> Option<&'a str> {
    let suites_for = |contract| suites.iter().filter(move |suite| suite.tests_kind(contract));
    suites_for(RAFT).find(|suite| suites_run.get(&*suite.id) == Some(&true))?;
    let unit_suite = suites_for(RAFT_INTERNALS).find(|suite| suite.implemented)?;
    (!suites_run.contains_key(&*unit_suite.id)).then_some(&unit_suite.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn suite(id: &str, kind: SuiteKind, needs: &str) -> SuiteInfo {
        SuiteInfo {
            id: id.to_owned(),
            title: String::new(),
            course: String::new(),
            budget_s: 60.0,
            together: None,
            clock: None,
            effort: protocol::Weight::default(),
            kind,
            processes: false,
            nodes: false,
            deducts_for_violations: false,
            needs: Some(needs.to_owned()),
            implemented: true,
            tests: Vec::new(),
        }
    }

    #[test]
    fn suggested_next_command_depends_on_the_test_results() {
        let suites = [
            suite("part1", SuiteKind::Runs, RAFT),
            suite("p2unit", SuiteKind::Runs, RAFT_INTERNALS),
            suite("explore", SuiteKind::Explores, RAFT),
            suite("bank", SuiteKind::Runs, "bank"),
            SuiteInfo { clock: Some(Clock::Real), ..suite("jobs", SuiteKind::Runs, "jobs") },
        ];
        let next = |totals: Totals, count, suite_results: &[(&str, bool)]| {
            let suites_run = suite_results.iter().copied().collect();
            choose_advice(&totals, count, Clock::Sim, &suites, &suites_run).unwrap_or_default()
        };
        let passed = Totals { tests: 2, pass: 2, ..Totals::default() };
        let failed = Totals { failed_runs: 1, ..passed };
        assert!(next(failed, 50, &[("part1", true)]).contains("grader run p2unit"));
        assert!(next(failed, 50, &[("part1", true), ("p2unit", false)]).contains("rerun-failed"));
        assert!(next(failed, 50, &[("explore", true)]).contains("p2unit"));
        assert!(next(passed, 1, &[("part1", false)]).contains("--count 50"));
        assert!(next(passed, 50, &[("part1", false)]).contains("grader explore"));
        assert!(next(failed, 50, &[("part1", false)]).contains("rerun-failed"));
        assert_eq!(next(passed, 50, &[("bank", false)]), "");
        assert!(next(passed, 1, &[("jobs", false)]).contains("`--count 3`"));
        assert_eq!(next(passed, 3, &[("jobs", false)]), "");
        assert_eq!(next(Totals { not_implemented: 1, ..passed }, 1, &[]), "");
    }
}

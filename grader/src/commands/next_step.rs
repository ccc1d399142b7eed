//! The one thing to do after a session, for a person who watches.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::Path;

use protocol::{Catalogue, FailureKind, SuiteInfo, SuiteKind};
use reports::model::{FailureGroup, Report, SuiteReport, Totals};
use reports::replay;

use crate::lab::{RAFT, RAFT_INTERNALS};

/// Runs of each test that show most mistakes that show only now and then.
const ENOUGH: u64 = 50;

/// One line with the next step after `report`, whose tests had `count` runs each; `suites` are all
/// that could have been run.
pub(super) fn after(report: &Report, count: u64, suites: &[SuiteInfo]) -> String {
    let is_unwritten = |failure: &FailureGroup| failure.kind == FailureKind::NotImplemented;
    let failures = || report.tests().flat_map(|test| &test.failures);
    if failures().all(is_unwritten) && report.totals.failed_runs > 0 {
        // They stand in the order in which a lab is written.
        let place = failures().find_map(|failure| failure.location.as_ref());
        return place.map_or_else(String::new, |place| {
            format!("next: write {place}, then run this command again\n")
        });
    }
    let ran = report.suites.iter().map(|suite| (&*suite.id, misbehaves(suite))).collect();
    let next = words(&report.totals, count, suites, &ran);
    next.map_or_else(String::new, |words| format!("next: {words}\n"))
}

/// The next step for a Raft in Go that has passed its course's tests and was not explored. Those
/// tests miss so much that this line is for logs, too. `folder` is the one to name with `-S`.
pub(super) fn in_go(report: &Report, catalogue: &Catalogue, folder: &Path) -> Option<String> {
    catalogue.explorers.as_ref()?.first()?;
    let explores = catalogue.suites.iter().find(|suite| suite.kind == SuiteKind::Explores)?;
    let is_explored = report.suites.iter().any(|suite| suite.id == explores.id);
    let has_raft = report.tests().any(|test| !test.properties.is_empty());
    let here = std::env::current_dir().unwrap_or_default();
    let folder = folder.strip_prefix(here).unwrap_or(folder).as_os_str();
    let named = ["-S".as_ref(), folder].into_iter().filter(|_| !folder.is_empty());
    let command = replay::line(["grader", "explore"].map(OsStr::new).into_iter().chain(named));
    (has_raft && !is_explored && report.totals.pass == report.totals.tests)
        .then(|| format!("next: `{command}` tries faults that these tests lack\n"))
}

/// Whether the servers did something wrong in any test, other than to panic or to hang.
fn misbehaves(suite: &SuiteReport) -> bool {
    use FailureKind::{Check, Liveness, Safety};
    let mut failures = suite.tests.iter().flat_map(|test| &test.failures);
    failures.any(|failure| matches!(failure.kind, Check | Liveness | Safety))
}

/// The next step in words. `ran` has the suites that were run, and whether each [misbehaves].
fn words(
    totals: &Totals,
    count: u64,
    suites: &[SuiteInfo],
    ran: &BTreeMap<&str, bool>,
) -> Option<String> {
    // A lab in Go has no contract, and a line of its own.
    let explores = |suite: &SuiteInfo| suite.kind == SuiteKind::Explores && suite.needs.is_some();
    let can_explore = || suites.iter().any(|suite| explores(suite) && suite.implemented);
    let words = if totals.failed_runs > 0 {
        if let Some(id) = rules(suites, ran) {
            return Some(format!(
                "`grader run {id}` may name the function; it tests each one alone"
            ));
        }
        "after a change, `grader run --rerun-failed` repeats the tests that failed"
    } else if totals.pass == 0 || totals.not_implemented + totals.undetermined > 0 {
        return None;
    } else if count < ENOUGH {
        "run the same with `--count 50`: a mistake may show only now and then"
    } else if can_explore() {
        "`grader explore --for 60s` tries faults that no test has"
    } else {
        return None;
    };
    Some(words.to_owned())
}

/// The suite that tests the rules of Raft one by one, where a cluster misbehaved and it was not
/// run.
fn rules<'a>(suites: &'a [SuiteInfo], ran: &BTreeMap<&str, bool>) -> Option<&'a str> {
    let of = |contract| suites.iter().filter(move |suite| suite.tests_kind(contract));
    of(RAFT).find(|suite| ran.get(&*suite.id) == Some(&true))?;
    let rules = of(RAFT_INTERNALS).find(|suite| suite.implemented)?;
    (!ran.contains_key(&*rules.id)).then_some(&rules.id)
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
            needs: Some(needs.to_owned()),
            implemented: true,
            tests: Vec::new(),
        }
    }

    #[test]
    fn first_what_failed_then_more_runs_then_other_faults() {
        let suites = [
            suite("part1", SuiteKind::Runs, RAFT),
            suite("p2unit", SuiteKind::Runs, RAFT_INTERNALS),
            suite("explore", SuiteKind::Explores, RAFT),
        ];
        let next = |totals: Totals, count, ran: &[(&str, bool)]| {
            let ran = ran.iter().copied().collect();
            words(&totals, count, &suites, &ran).unwrap_or_default()
        };
        let passed = Totals { tests: 2, pass: 2, ..Totals::default() };
        let failed = Totals { failed_runs: 1, ..passed };
        assert!(next(failed, 50, &[("part1", true)]).contains("grader run p2unit"));
        assert!(next(failed, 50, &[("part1", true), ("p2unit", false)]).contains("rerun-failed"));
        assert!(next(failed, 50, &[("explore", true)]).contains("p2unit"));
        assert!(next(passed, 1, &[("part1", false)]).contains("--count 50"));
        assert!(next(passed, 50, &[("part1", false)]).contains("grader explore"));
        assert_eq!(words(&passed, 50, &suites[..2], &BTreeMap::new()), None);
        assert_eq!(next(Totals { not_implemented: 1, ..passed }, 1, &[]), "");
    }
}

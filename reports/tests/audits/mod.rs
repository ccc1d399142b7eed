//! Sample audits for the tests of all audit renderers.

#![allow(dead_code, reason = "each test takes what it needs")]

use protocol::Clock;
use reports::audit::{
    Audit, Bug, BugDescription, Explored, LeftOut, SCHEMA, Variant, VariantDescription,
    catches_per_test,
};
use reports::{Report, RunOutcome, Seed, Tool};

use crate::fixtures::{build_report, disagreement_failure, failed_run, part2_suite, passed_run};

pub(crate) const RUNS_PER_TEST: u64 = 50;

/// Builds a report from `runs`, for the first `tests` tests of the sample suite.
pub(crate) fn session_report(tests: usize, runs: impl IntoIterator<Item = RunOutcome>) -> Report {
    build_report(vec![part2_suite(tests)], RUNS_PER_TEST, runs, false)
}

/// Returns runs of `test` that fail once every `period` iterations and pass otherwise.
pub(crate) fn runs_failing_every(test: usize, period: u64) -> impl Iterator<Item = RunOutcome> {
    (0..RUNS_PER_TEST).map(move |iteration| match iteration % period {
        0 => failed_run(test, iteration, disagreement_failure(iteration)),
        _ => passed_run(test, iteration),
    })
}

pub(crate) fn passing_runs(test: usize) -> impl Iterator<Item = RunOutcome> {
    (0..RUNS_PER_TEST).map(move |iteration| passed_run(test, iteration))
}

/// Returns the description of a bug that the first test in `report` is expected to catch.
pub(crate) fn bug_description(name: &str, report: &Report) -> BugDescription {
    let test = report.suites[0].tests[0].id.clone();
    BugDescription {
        lab: "raft".into(),
        name: name.into(),
        title: "Counts votes of an election that is over".into(),
        breaks: "Raft paper §5.2: a vote is given for one term".into(),
        suites: vec!["part2".into()],
        tests: vec![test],
        origin: "Haste".into(),
        explore: false,
        warns: false,
        note: None,
    }
}

pub(crate) fn bug_result(name: &str, report: &Report) -> Bug {
    Bug::judged(bug_description(name, report), report, RUNS_PER_TEST)
}

pub(crate) fn variant_result(report: &Report, skipped: Vec<LeftOut>) -> Variant {
    let about = VariantDescription {
        lab: "raft".into(),
        name: "one-thread".into(),
        title: "One thread does everything".into(),
        differs: "An event loop owns the state".into(),
        skipped,
        note: None,
    };
    Variant::judged(about, report)
}

/// Returns an audit with many kinds of results. Some of its strings contain escape sequences and
/// control characters.
pub(crate) fn sample_audit() -> Audit {
    let caught = session_report(2, runs_failing_every(0, 1).chain(runs_failing_every(1, 7)));
    let elsewhere = session_report(2, passing_runs(0).chain(runs_failing_every(1, 3)));
    let seldom = session_report(2, runs_failing_every(0, 25).chain(passing_runs(1)));
    let mut hostile = bug_description("explored", &seldom);
    hostile.explore = true;
    hostile.title = "an escape \u{1b}[31m and a \u{202e}turn".into();
    let explored = Explored {
        runs: 812,
        wall_s: 3.4,
        found: Some(811),
        message: Some("two leaders\u{7}".into()),
    };
    let bugs = vec![
        bug_result("counts-votes-of-elections-that-are-long-over", &caught),
        bug_result("elsewhere", &elsewhere),
        bug_result("seldom", &seldom),
        Bug::judged(hostile, &seldom, RUNS_PER_TEST).explored(explored),
        Bug::broken(
            bug_description("typo", &caught),
            "`typo` does not build: mismatched types\u{1b}[5m".into(),
        ),
    ];
    let skipped = vec![LeftOut { what: "p2unit".into(), why: "its internals are others".into() }];
    Audit {
        schema: SCHEMA.into(),
        tool: Tool { name: "grader".into(), version: "0.1.0".into(), commit: None },
        toolkit: "toolkit-0.1.0-0123456789abcdef".into(),
        seed: Seed(u64::MAX),
        clock: Clock::Sim,
        count: RUNS_PER_TEST,
        exhaustive: true,
        real_count: 3,
        variants_count: RUNS_PER_TEST,
        interrupted: false,
        wall_s: 61.5,
        tests: catches_per_test(&bugs, |_| RUNS_PER_TEST),
        bugs,
        variants: vec![
            variant_result(&session_report(2, passing_runs(0).chain(passing_runs(1))), skipped),
            variant_result(&session_report(1, runs_failing_every(0, 50)), Vec::new()),
        ],
    }
}

/// Returns an extended version of `sample_audit`, with two more labs. It adds a missed bug, a bug
/// that is left to exploration, and a variant with errors and a note.
pub(crate) fn large_audit() -> Audit {
    let mut audit = sample_audit();
    let bank_bug = |name: &str, runs: Report| {
        let about = BugDescription { lab: "bank".into(), ..bug_description(name, &runs) };
        (about, runs)
    };
    let (missed, runs) =
        bank_bug("missed", session_report(2, passing_runs(0).chain(passing_runs(1))));
    audit.bugs.push(Bug::judged(missed, &runs, RUNS_PER_TEST));
    let (mut unexplored, runs) = bank_bug("left-to-exploring", session_report(1, passing_runs(0)));
    unexplored.explore = true;
    unexplored.note = Some("A lock is held for too long.".into());
    audit.bugs.push(Bug::judged(unexplored, &runs, RUNS_PER_TEST));
    let mut incomplete = variant_result(&session_report(2, passing_runs(0)), Vec::new());
    incomplete.about.lab = "weather".into();
    incomplete.about.note = Some("It is slow.".into());
    incomplete.errors = 2;
    audit.variants.push(incomplete);
    audit.tests = catches_per_test(&audit.bugs, |_| RUNS_PER_TEST);
    audit.interrupted = true;
    audit
}

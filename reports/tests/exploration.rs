//! Tests the report of an exploration in the text and JSON formats.

use insta::assert_snapshot;
use protocol::{Failure, FailureKind, Policy};
use reports::PropertyVerdict;
use reports::exploration::{
    self, Conclusion, Exploration, FailedRun, Part, SCHEMA, Undetermined, Violation,
};
use reports::model::{PropertyReport, Reason, Warning};
use reports::terminal::{self, Options};
use reports::{Seed, SubmissionInfo, Tool};

use crate::schemas::{load_schema, parse_and_validate};

fn render(exploration: &Exploration) -> String {
    terminal::exploration::render(exploration, Options { width: 80, color: false })
}

fn property_report(
    name: &str,
    standing: PropertyVerdict,
    checks: u64,
    reason_text: Option<&str>,
) -> PropertyReport {
    let runs = |verdict| if standing == verdict { 1_200 } else { 0 };
    let reason = |text: &str| Reason { reason: text.to_owned().into(), runs: 1_200 };
    PropertyReport {
        property: name.to_owned(),
        standing,
        held: runs(PropertyVerdict::Held),
        not_observed: runs(PropertyVerdict::NotObserved),
        violated: runs(PropertyVerdict::Violated),
        checks,
        reasons: reason_text.map(reason).into_iter().collect(),
        avoidable: None,
    }
}

fn clean_exploration() -> Exploration {
    Exploration {
        schema: SCHEMA.to_owned(),
        tool: Tool { name: "grader".to_owned(), version: "1.2.3".to_owned(), commit: None },
        submission: SubmissionInfo { name: "my-raft".to_owned(), path: None },
        seed: Seed(7),
        started: "2030-01-02T03:04:05Z".parse().unwrap(),
        outcome: Conclusion::Undetermined,
        interrupted: false,
        servers: vec![3, 5, 7],
        suite: None,
        policy: None,
        runs: 1_200,
        commits: 34_567,
        wall_s: 5.5,
        virtual_s: 9_600.0,
        mixes: 1_150,
        properties: vec![
            property_report("election safety", PropertyVerdict::Held, 52_000, None),
            property_report(
                "log matching",
                PropertyVerdict::NotObserved,
                0,
                Some("no traffic was seen"),
            ),
        ],
        violations: Vec::new(),
        warnings: Vec::new(),
        undetermined: Undetermined::default(),
        sandbox: None,
        part: None,
    }
}

fn failed_case(
    failure: Failure,
    scenario: &str,
    events: usize,
    servers: usize,
    until_s: f64,
) -> FailedRun {
    FailedRun {
        failure,
        scenario: scenario.to_owned(),
        events,
        servers,
        until_s,
        seed: Seed(u64::MAX),
        policy: Policy::Random { delay_one_in: 10 },
        history: vec![
            "   0.500 s  submit: server 1 accepts 1 at index 1 in term 1".to_owned(),
            "   0.502 s  crash leader: server 1".to_owned(),
        ],
        virtual_s: Some(1.25),
        trace_hash: Some("00000000000000ff".to_owned()),
        replay: format!("grader replay -S me --scenario '{scenario}' --seed 18446744073709551615"),
    }
}

fn safety_failure() -> Failure {
    Failure {
        property: Some("election safety".into()),
        details: vec!["   0.350 s  server 1 asks for votes in term 2".to_owned()],
        ..Failure::new(FailureKind::Safety, "servers 1 and 2 both lead term 2")
    }
}

fn exploration_with_violations() -> Exploration {
    let shrunk = failed_case(
        safety_failure(),
        "servers 3; until 1.2s; 0.5 submit; 0.502 crash leader",
        2,
        3,
        1.2,
    );
    let first = Violation {
        runs: 3,
        run: 16,
        reproduced: Some(true),
        found: failed_case(safety_failure(), "servers 7; until 8s; …", 61, 7, 8.0),
        shrunk: Some(shrunk),
        tries: 512,
        shrink_s: 2.5,
    };
    let message = "no progress after everything has healed";
    let no_progress = Failure::new(FailureKind::Liveness, message);
    let second = Violation {
        runs: 1,
        run: 99,
        reproduced: Some(false),
        found: failed_case(no_progress, "servers 3; until 8s; 1 heal", 1, 3, 8.0),
        shrunk: None,
        tries: 1,
        shrink_s: 0.1,
    };
    let mut exploration = clean_exploration();
    exploration.outcome = Conclusion::Violation;
    exploration.properties[0] =
        property_report("election safety", PropertyVerdict::Violated, 52_000, None);
    exploration.violations = vec![first, second];
    exploration
}

fn undetermined_exploration() -> Exploration {
    Exploration {
        outcome: Conclusion::Undetermined,
        interrupted: true,
        policy: Some(Policy::Fifo),
        warnings: vec![Warning {
            replay: None,
            kind: None,
            message: "server 0: kill took longer than 1 s".into(),
            runs: 3,
        }],
        undetermined: Undetermined {
            runs: 2,
            messages: vec!["killed: still running after 60 s of wall time".to_owned()],
            replay: Some(
                "grader replay -S me --scenario 'servers 3; until 1s' --seed 1".to_owned(),
            ),
        },
        ..clean_exploration()
    }
}

#[test]
fn exploration_report_without_violations_matches_the_snapshot() {
    assert_snapshot!(render(&clean_exploration()));
}

#[test]
fn exploration_report_shows_the_smallest_case_of_a_violation() {
    assert_snapshot!(render(&exploration_with_violations()));
}

#[test]
fn exploration_report_does_not_show_undetermined_runs_as_passed() {
    assert_snapshot!(render(&undetermined_exploration()));
}

#[test]
fn exploration_report_shows_only_the_end_of_a_long_history() {
    let mut exploration = exploration_with_violations();
    let history = (0..200).map(|i| format!("{i} heal")).collect();
    exploration.violations.truncate(1);
    exploration.violations[0].shrunk.as_mut().unwrap().history = history;
    let text = render(&exploration);
    assert!(
        text.contains("… 170 earlier lines (see the JSON report, `--json FILE`)\n     170 heal\n"),
        "{text}"
    );
    assert!(text.contains("     199 heal\n"), "{text}");
}

#[test]
fn exploration_json_round_trips_and_matches_the_schema() {
    let schema = load_schema(include_str!("../schema/exploration-1.schema.json"));
    let part = Part {
        shard: "2/8".parse().unwrap(),
        terms: [("--runs".to_owned(), "8".to_owned())].into(),
        mixes: [1, u64::MAX >> 11].into(),
    };
    let shard_exploration = Exploration { part: Some(part), ..clean_exploration() };
    for exploration in [
        clean_exploration(),
        exploration_with_violations(),
        undetermined_exploration(),
        shard_exploration,
    ] {
        let text = exploration::json(&exploration);
        parse_and_validate(&schema, &text);
        assert_eq!(serde_json::from_str::<Exploration>(&text).unwrap(), exploration);
    }
}

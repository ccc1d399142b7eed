//! A session in parts: the report on all of them is the one that a single machine would have
//! written.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use crate::fixtures::{disagreement, failed, killed, panic, part2, passed, session};
use proptest::prelude::*;
use protocol::SuiteInfo;
use reports::merge::{Merged, Parts};
use reports::model::Report;
use reports::part::{End, Head, Line, PartError, PartWriter, Plan, SCHEMA};
use reports::{Aggregate, RunOutcome, Session, Shard};
use tempfile::TempDir;

const TESTS: usize = 3;

fn merge_sessions() -> Session {
    Session { logs: None, ..session() }
}

fn head(shard: Shard) -> Head {
    Head { schema: SCHEMA.to_owned(), shard, session: merge_sessions() }
}

fn plan(count: u64) -> Plan {
    let made_with = BTreeMap::from([("the toolkit".to_owned(), "1".to_owned())]);
    Plan { suites: vec![part2(TESTS)], count, is_named: false, made_with }
}

/// Run `iteration` of a test, ended in one of four ways.
fn run(test: usize, iteration: u64, way: u8) -> RunOutcome {
    let run = match way {
        0 => failed(test, iteration, disagreement(iteration)),
        1 => failed(test, iteration, panic()),
        2 => killed(test, iteration),
        _ => passed(test, iteration),
    };
    RunOutcome { log: None, ..run }
}

/// The report on `runs` of a session of `count` runs of each test, and of a shard of it.
fn report(runs: &[RunOutcome], count: u64, shard: Shard) -> Report {
    let mut aggregate = Aggregate::new(vec![part2(TESTS)], count);
    let suite: SuiteInfo = part2(TESTS);
    for (place, test) in suite.tests.iter().enumerate() {
        aggregate.plan(&test.id, shard.runs(place, count));
    }
    for run in runs {
        aggregate.record(run);
    }
    aggregate.report(&merge_sessions(), std::time::Duration::from_secs(2), false)
}

/// Writes the part of `shard` with those of `runs` that it has.
fn write(folder: &Path, shard: Shard, runs: &[RunOutcome], count: u64) -> PathBuf {
    let path = folder.join(format!("part-{}-of-{}.jsonl", shard.number(), shard.of()));
    let writer = PartWriter::create(&path, &head(shard), &plan(count)).expect("a file");
    let ids: Vec<String> = part2(TESTS).tests.into_iter().map(|test| test.id).collect();
    let is_ours = |run: &&RunOutcome| {
        let place = ids.iter().position(|id| *id == run.test).expect("a test of the plan");
        shard.has(place, run.iteration)
    };
    let own: Vec<RunOutcome> = runs.iter().filter(is_ours).cloned().collect();
    for run in &own {
        writer.add(Line::Run(Box::new(run.clone()))).expect("written");
    }
    writer.add(Line::End(End::of(&report(&own, count, shard)))).expect("written");
    path
}

fn merge(parts: &[PathBuf]) -> Result<Merged, PartError> {
    Parts::open(&parts[0], &parts[1..])?.merge()
}

/// Three runs of each test in two parts.
fn two_parts() -> (TempDir, [PathBuf; 2]) {
    let folder = tempfile::tempdir().expect("a folder");
    let runs: Vec<RunOutcome> =
        (0..3).flat_map(|iteration| (0..TESTS).map(move |test| run(test, iteration, 3))).collect();
    let parts =
        ["1/2", "2/2"].map(|shard| write(folder.path(), shard.parse().expect("a shard"), &runs, 3));
    (folder, parts)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_parts_give_the_report_on_the_whole(
        of in 1..6_u64,
        ways in prop::collection::vec(prop::array::uniform3(0..8_u8), 1..12),
        order in any::<prop::sample::Index>(),
    ) {
        let each = |(iteration, ways): (usize, &[u8; TESTS])| {
            let ways = *ways;
            (0..TESTS).map(move |test| run(test, iteration as u64, ways[test]))
        };
        let runs: Vec<RunOutcome> = ways.iter().enumerate().flat_map(each).collect();
        let count = ways.len() as u64;
        let folder = tempfile::tempdir().expect("a folder");
        let first: Shard = format!("1/{of}").parse().expect("a shard");
        let mut parts: Vec<PathBuf> =
            first.siblings().map(|shard| write(folder.path(), shard, &runs, count)).collect();
        parts.rotate_left(order.index(of as usize));
        let merged = merge(&parts).expect("merged");
        prop_assert_eq!(merged.unfinished, []);
        prop_assert_eq!(merged.report, report(&runs, count, Shard::ALL));
    }
}

#[test]
fn what_a_killed_shard_has_made_counts() {
    let (_folder, parts) = two_parts();
    let text = fs::read_to_string(&parts[1]).expect("a part");
    let cut = text.trim_end().rfind('\n').expect("more than a line") - 5;
    fs::write(&parts[1], &text[..cut]).expect("cut off");
    let Merged { report, unfinished } = merge(&parts).expect("merged");
    assert_eq!(unfinished, ["2/2".parse::<Shard>().expect("a shard")]);
    assert!(report.interrupted);
    assert_eq!(report.totals.runs, 8);
}

#[test]
fn what_does_not_belong_together_is_refused() {
    let (folder, parts) = two_parts();
    let why = |parts: &[PathBuf]| merge(parts).expect_err("refused").to_string();
    assert!(why(&[parts[0].clone(), parts[0].clone()]).contains("has shard 1/2, which"));

    let other = folder.path().join("other.jsonl");
    let mut head = head("2/2".parse().expect("a shard"));
    let (same, mut limited) = (plan(3), plan(3));
    limited.suites[0].tests[0].limits.rpcs = Some(7);
    let mut differs = |seed: u64, plan: &Plan, expected: &str| {
        head.session.seed = seed;
        PartWriter::create(&other, &head, plan).expect("a file");
        let why = why(&[parts[0].clone(), other.clone()]);
        assert!(why.ends_with(&format!("was made in another way: {expected}")), "{why}");
    };
    differs(8, &same, r#"the seed was "8" and is "7""#);
    differs(7, &plan(4), r#"the number of runs was "4" and is "3""#);
    differs(7, &limited, "its tests or limits differ");

    head.shard = "2/3".parse().expect("a shard");
    PartWriter::create(&other, &head, &same).expect("a file");
    let divided = why(&[parts[0].clone(), other.clone()]);
    assert!(divided.ends_with("it is shard 2/3, and there is one of 2"), "{divided}");

    fs::write(&other, "{}").expect("written");
    assert!(why(std::slice::from_ref(&other)).contains("is no part of a session"));
    assert!(why(&[folder.path().join("none")]).contains("cannot be read"));
}

#[test]
fn a_run_counts_once_and_only_where_it_belongs() {
    let (_folder, parts) = two_parts();
    let text = fs::read_to_string(&parts[0]).expect("a part");
    let other = fs::read_to_string(&parts[1]).expect("a part");
    let with = |line: &str| {
        let lines: Vec<&str> = text.lines().collect();
        let mut file = fs::File::create(&parts[0]).expect("a file");
        writeln!(file, "{}\n{line}", lines[..lines.len() - 1].join("\n")).expect("written");
        merge(&parts).expect_err("refused").to_string()
    };
    let (own, foreign) = (text.lines().nth(2), other.lines().nth(2));
    assert!(with(own.expect("a run")).ends_with("was there before"));
    assert!(with(foreign.expect("a run")).ends_with("belongs to another shard"));
    assert!(with("{\"run\": 7}").contains("is damaged in line"));
}

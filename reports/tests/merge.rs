//! Tests merging the part files of a sharded session. The merged report must equal the report that
//! a single machine would have written.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use crate::fixtures::{
    disagreement_failure, failed_run, killed_run, panic_failure, part2_suite, passed_run, session,
};
use proptest::prelude::*;
use protocol::SuiteInfo;
use reports::merge::{Merged, Parts};
use reports::model::Report;
use reports::part::{End, Head, Line, PartError, PartWriter, Plan, SCHEMA};
use reports::{Aggregate, RunOutcome, Session, Shard};
use tempfile::TempDir;

const TEST_COUNT: usize = 3;

fn session_without_logs() -> Session {
    Session { logs: None, ..session() }
}

fn part_header(shard: Shard) -> Head {
    Head { schema: SCHEMA.to_owned(), shard, session: session_without_logs() }
}

fn plan(count: u64) -> Plan {
    let made_with = BTreeMap::from([("the toolkit".to_owned(), "1".to_owned())]);
    Plan {
        suites: vec![part2_suite(TEST_COUNT)],
        count,
        has_only_selected_suites: true,
        made_with,
        hidden: Vec::new(),
        settings: None,
    }
}

/// Returns a run of `test` in `iteration`. `ending` selects a failed check (0), a panic (1), a
/// killed process (2) or a pass (any other value).
fn make_run(test: usize, iteration: u64, ending: u8) -> RunOutcome {
    let run = match ending {
        0 => failed_run(test, iteration, disagreement_failure(iteration)),
        1 => failed_run(test, iteration, panic_failure()),
        2 => killed_run(test, iteration),
        _ => passed_run(test, iteration),
    };
    RunOutcome { log: None, ..run }
}

/// Builds the report of `shard` from `runs`, for a session that plans `count` runs of each test.
fn shard_report(runs: &[RunOutcome], count: u64, shard: Shard) -> Report {
    let mut aggregate = Aggregate::new(vec![part2_suite(TEST_COUNT)], count);
    let suite: SuiteInfo = part2_suite(TEST_COUNT);
    for (test_index, test) in suite.tests.iter().enumerate() {
        aggregate.plan(&test.id, shard.runs(test_index, count));
    }
    for run in runs {
        aggregate.record(run);
    }
    aggregate.report(&session_without_logs(), std::time::Duration::from_secs(2), false)
}

/// Writes the part file of `shard` into `folder`, and returns its path. The file contains only the
/// runs that belong to the shard.
fn write_part(folder: &Path, shard: Shard, runs: &[RunOutcome], count: u64) -> PathBuf {
    let path = folder.join(format!("part-{}-of-{}.jsonl", shard.number(), shard.total()));
    let writer = PartWriter::create(&path, &part_header(shard), &plan(count)).expect("a file");
    let ids: Vec<String> = part2_suite(TEST_COUNT).tests.into_iter().map(|test| test.id).collect();
    let is_in_shard = |run: &&RunOutcome| {
        let test_index = ids.iter().position(|id| *id == run.test).expect("a test of the plan");
        shard.has(test_index, run.iteration)
    };
    let shard_runs: Vec<RunOutcome> = runs.iter().filter(is_in_shard).cloned().collect();
    for run in &shard_runs {
        writer.add(Line::Run(Box::new(run.clone()))).expect("written");
    }
    writer
        .add(Line::End(End::from_report(&shard_report(&shard_runs, count, shard))))
        .expect("written");
    path
}

fn merge(parts: &[PathBuf]) -> Result<Merged, PartError> {
    Parts::open(&parts[0], &parts[1..])?.merge()
}

/// Writes the part files of a session with two shards and three passing runs of each test.
fn write_two_parts() -> (TempDir, [PathBuf; 2]) {
    let folder = tempfile::tempdir().expect("a folder");
    let runs: Vec<RunOutcome> = (0..3)
        .flat_map(|iteration| (0..TEST_COUNT).map(move |test| make_run(test, iteration, 3)))
        .collect();
    let parts = ["1/2", "2/2"]
        .map(|shard| write_part(folder.path(), shard.parse().expect("a shard"), &runs, 3));
    (folder, parts)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn merged_shards_give_the_same_report_as_an_unsharded_run(
        shard_count in 1..6_u64,
        ways in prop::collection::vec(prop::array::uniform3(0..8_u8), 1..12),
        order in any::<prop::sample::Index>(),
    ) {
        let each = |(iteration, ways): (usize, &[u8; TEST_COUNT])| {
            let ways = *ways;
            (0..TEST_COUNT).map(move |test| make_run(test, iteration as u64, ways[test]))
        };
        let runs: Vec<RunOutcome> = ways.iter().enumerate().flat_map(each).collect();
        let count = ways.len() as u64;
        let folder = tempfile::tempdir().expect("a folder");
        let first: Shard = format!("1/{shard_count}").parse().expect("a shard");
        let mut parts: Vec<PathBuf> =
            first.siblings().map(|shard| write_part(folder.path(), shard, &runs, count)).collect();
        parts.rotate_left(order.index(shard_count as usize));
        let merged = merge(&parts).expect("merged");
        prop_assert_eq!(merged.unfinished, []);
        prop_assert_eq!(merged.report, shard_report(&runs, count, Shard::ALL));
    }
}

#[test]
fn merge_includes_the_finished_runs_of_a_killed_shard() {
    let (_folder, parts) = write_two_parts();
    let text = fs::read_to_string(&parts[1]).expect("a part");
    let cut = text.trim_end().rfind('\n').expect("more than a line") - 5;
    fs::write(&parts[1], &text[..cut]).expect("cut off");
    let Merged { report, unfinished } = merge(&parts).expect("merged");
    assert_eq!(unfinished, ["2/2".parse::<Shard>().expect("a shard")]);
    assert!(report.interrupted);
    assert_eq!(report.totals.runs, 8);
}

#[test]
fn merge_rejects_duplicate_mismatched_or_invalid_shard_files() {
    let (folder, parts) = write_two_parts();
    let merge_error = |parts: &[PathBuf]| merge(parts).expect_err("refused").to_string();
    assert!(merge_error(&[parts[0].clone(), parts[0].clone()]).contains("contains shard 1/2, but"));

    let other = folder.path().join("other.jsonl");
    let mut head = part_header("2/2".parse().expect("a shard"));
    let (same, mut limited) = (plan(3), plan(3));
    limited.suites[0].tests[0].limits.rpcs = Some(7);
    let mut differs = |seed: u64, plan: &Plan, expected: &str| {
        head.session.seed = seed;
        PartWriter::create(&other, &head, plan).expect("a file");
        let message = merge_error(&[parts[0].clone(), other.clone()]);
        let ending = format!(
            "was created with different inputs: {expected}. Use the same seed, options, code and \
             grader version for every shard. For an audit or an exploration, also pass the same \
             options when you merge"
        );
        assert!(message.ends_with(&ending), "{message}");
    };
    differs(8, &same, r#"the seed was "8", but is now "7""#);
    differs(7, &plan(4), r#"the number of runs was "4", but is now "3""#);
    differs(7, &limited, "this file and the first shard file have different tests or limits");

    head.shard = "2/3".parse().expect("a shard");
    PartWriter::create(&other, &head, &same).expect("a file");
    let divided = merge_error(&[parts[0].clone(), other.clone()]);
    let reason = "the file contains shard 2/3, but another file is from a split into 2 shards";
    assert!(divided.contains(reason), "{divided}");

    fs::write(&other, "{}").expect("written");
    assert!(merge_error(std::slice::from_ref(&other)).contains("is not a shard file"));
    assert!(merge_error(&[folder.path().join("none")]).contains("cannot be read"));
}

#[test]
fn merge_rejects_a_duplicate_run_or_a_run_from_another_shard() {
    let (_folder, parts) = write_two_parts();
    let text = fs::read_to_string(&parts[0]).expect("a part");
    let other = fs::read_to_string(&parts[1]).expect("a part");
    let with = |line: &str| {
        let lines: Vec<&str> = text.lines().collect();
        let mut file = fs::File::create(&parts[0]).expect("a file");
        writeln!(file, "{}\n{line}", lines[..lines.len() - 1].join("\n")).expect("written");
        merge(&parts).expect_err("refused").to_string()
    };
    let (duplicate, foreign) = (text.lines().nth(2), other.lines().nth(2));
    assert!(with(duplicate.expect("a run")).ends_with("appears twice in the file"));
    assert!(with(foreign.expect("a run")).ends_with("does not belong to this shard"));
    assert!(with("{\"run\": 7}").contains("is damaged at line"));
}

//! Prints a table of how many runs detect each bug, with and without the cluster's safety checkers.
//!
//! ```text
//! cargo build -p broken-raft --example checkers
//! target/debug/examples/checkers | xargs -P2 -n1 target/debug/examples/checkers
//! ```
//!
//! Without an argument, the program lists the bugs. With the name of a bug, it prints the table row
//! for that bug. The row shows how many of 50 runs fail for the most effective test in `part1` to
//! `part4`. Each bug needs a separate process, because the threads of a failed run never exit.

#![allow(clippy::disallowed_methods, reason = "it lives outside every world")]

#[expect(dead_code, reason = "tests look at more of a run")]
#[path = "../tests/suites/run.rs"]
mod run;

use std::collections::{BTreeMap, BTreeSet};

use broken_raft::{RIGHT, closed};
use labkit::Context;
use raft_suite::{part1, part2, part3, part4};

use run::run_with_context;

const DEFAULT_RUNS: u64 = 50;

/// Names of the Rafts in the table. The first is the correct Raft, and the others are bugs.
const BUGS: &[&str] = &[
    RIGHT,
    "votes-twice-in-a-term",
    "counts-stale-ballots",
    "counts-a-voter-twice",
    "votes-whatever-the-log",
    "overwrites-its-log",
    "counts-itself-twice",
    "commits-older-terms",
    "takes-over-the-leaders-commit-index",
    "accepts-stale-appends",
    "trusts-heartbeats",
    "truncates-what-matches",
    "applies-newest-first",
    "forgets-its-vote",
    "forgets-its-log",
    "forgets-its-term",
    "waits-for-votes-for-ever",
    "never-stands-again-after-leading",
];

fn main() {
    let Some(bug) = std::env::args().nth(1) else {
        println!("{}", BUGS.join("\n"));
        return;
    };
    let (without_checkers, _) = measure_detection(&bug, Context::without_checkers);
    let (with_checkers, properties) = measure_detection(&bug, |context| context);
    let properties: Vec<_> = properties.into_iter().collect();
    println!("| `{bug}` | {without_checkers} | {with_checkers} | {} |", properties.join(", "));
}

/// Runs the tests of `part1` to `part4` on the Raft with `bug`. Returns the highest number of
/// failed runs for a single test, and the properties that any run reported as violated.
fn measure_detection(bug: &str, adapt: fn(Context) -> Context) -> (u64, BTreeSet<Box<str>>) {
    let (mut failures_by_test, mut properties) = (BTreeMap::<_, u64>::new(), BTreeSet::new());
    for suite in [&part1::SUITE, &part2::SUITE, &part3::SUITE, &part4::SUITE] {
        for test in suite.tests {
            for seed in 0..DEFAULT_RUNS {
                let run = run_with_context(adapt, closed(bug), (suite, test), seed);
                *failures_by_test.entry(test.id).or_default() += u64::from(run.failure.is_some());
                properties.extend(run.property);
            }
        }
    }
    (failures_by_test.into_values().max().unwrap_or_default(), properties)
}

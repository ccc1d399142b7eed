//! How many runs see a bug with the checkers that watch a cluster, and without them, as a table.
//!
//! ```text
//! cargo build -p broken-raft --example checkers
//! target/debug/examples/checkers | xargs -P2 -n1 target/debug/examples/checkers
//! ```
//!
//! Without an argument it lists the bugs, and with the name of one it gives that line of the table:
//! the figures of the best test of `part1` to `part4`, in 50 runs. Threads of a run that failed are
//! never ended, so each bug has a process of its own.

#![allow(clippy::disallowed_methods, reason = "it lives outside every world")]

#[expect(dead_code, reason = "tests look at more of a run")]
#[path = "../tests/suites/run.rs"]
mod run;

use std::collections::{BTreeMap, BTreeSet};

use broken_raft::{RIGHT, closed};
use labkit::Context;
use raft_suite::{part1, part2, part3, part4};

use run::run_with;

const RUNS: u64 = 50;

/// The Raft without a bug, and those in the table.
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
    let (alone, _) = best(&bug, Context::without_checkers);
    let (watched, properties) = best(&bug, |context| context);
    let properties: Vec<_> = properties.into_iter().collect();
    println!("| `{bug}` | {alone} | {watched} | {} |", properties.join(", "));
}

/// The failed runs of the test that fails most often, and the properties that the runs of all tests
/// name.
fn best(bug: &str, adapt: fn(Context) -> Context) -> (u64, BTreeSet<Box<str>>) {
    let (mut failed, mut properties) = (BTreeMap::<_, u64>::new(), BTreeSet::new());
    for suite in [&part1::SUITE, &part2::SUITE, &part3::SUITE, &part4::SUITE] {
        for test in suite.tests {
            for seed in 0..RUNS {
                let run = run_with(adapt, closed(bug), (suite, test), seed);
                *failed.entry(test.id).or_default() += u64::from(run.failed.is_some());
                properties.extend(run.property);
            }
        }
    }
    (failed.into_values().max().unwrap_or_default(), properties)
}

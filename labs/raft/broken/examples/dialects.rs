//! How many faulty Rafts the suites still catch when these speak in messages of their own.
//!
//! ```text
//! cargo run -p broken-raft --example dialects [RUNS]
//! ```
//!
//! A bug is caught if a test fails in one of `RUNS` runs, or warns where the bug is only a waste.
//! `p2unit` does not count, since it sends no messages. Threads of a failed run are never ended, so
//! each bug has a process of its own.

#![allow(clippy::disallowed_methods, reason = "it lives outside every world")]

#[expect(dead_code, reason = "tests look at more of a run")]
#[path = "../tests/suites/run.rs"]
mod run;

use std::env;
use std::process::Command;

use broken_raft::{Dialect, RIGHT, bugs, closed};
use contracts::Submission;
use run::{About, Found, cluster_tests, run};

const RUNS: &str = "5";

fn main() {
    let words: Vec<String> = env::args().skip(1).collect();
    let runs = words.first().map_or(RUNS, String::as_str);
    if let Some(bug) = words.get(1) {
        return print_row(bug, runs.parse().expect("a number of runs"));
    }
    let row = |bug| {
        let program = env::current_exe().expect("a path");
        let output = Command::new(program).args([runs, bug]).output().expect("it starts");
        assert!(output.status.success(), "{bug}: {}", String::from_utf8_lossy(&output.stderr));
        eprintln!("{} {bug}", String::from_utf8_lossy(&output.stdout));
        (bug, output.stdout)
    };
    let rows: Vec<_> = bugs().map(row).filter(|(_, row)| row[0] == b'+').collect();
    println!("{} of {} are caught in the contract's messages", rows.len(), bugs().count());
    for (column, dialect) in (1..).zip(Dialect::ALL) {
        let missed = rows.iter().filter(|(_, row)| row[column] != b'+').map(|(bug, _)| *bug);
        let missed: Vec<_> = missed.collect();
        println!("{dialect:?}: {} are caught; missed: {missed:?}", rows.len() - missed.len());
    }
}

/// Prints `+` or `-` for the contract's messages, and then for each dialect.
fn print_row(bug: &str, runs: u64) {
    let about = About::of(bug);
    let mut tests: Vec<Found> = about.tests.iter().copied().chain(cluster_tests()).collect();
    tests.retain(|(suite, _)| suite.id != "p2unit");
    let dialects = [None].into_iter().chain(Dialect::ALL.map(Some));
    for dialect in dialects {
        let spoken = |name| -> Submission {
            dialect.into_iter().fold(closed(name), |submission, dialect| dialect.of(submission))
        };
        // What the dialect alone brings about, such as too many RPCs, is no catch.
        let sees = |test: &Found, seed| {
            about.is_seen_in(&run(spoken(bug), *test, seed))
                && !about.is_seen_in(&run(spoken(RIGHT), *test, seed))
        };
        let finder = (0..runs).find_map(|seed| tests.iter().position(|test| sees(test, seed)));
        print!("{}", if finder.is_some() { '+' } else { '-' });
        match (finder, dialect) {
            (Some(finder), _) => tests[..=finder].rotate_right(1),
            (None, None) => return,
            (None, Some(_)) => {}
        }
    }
}

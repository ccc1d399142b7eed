//! Counts the bugs that the suites still detect when a faulty Raft uses custom RPC messages (a
//! `Dialect`) instead of the lab's standard messages.
//!
//! ```text
//! cargo run -p broken-raft --example dialects [RUNS]
//! ```
//!
//! A bug is detected if a test fails in at least one of `RUNS` runs. For a bug that only wastes
//! resources, a warning is enough. The `p2unit` suite is skipped, because it sends no messages.
//! Each bug needs a separate process, because the threads of a failed run never exit.

#![allow(clippy::disallowed_methods, reason = "it lives outside every world")]

#[expect(dead_code, reason = "tests look at more of a run")]
#[path = "../tests/suites/run.rs"]
mod run;

use std::env;
use std::process::Command;

use broken_raft::{Dialect, RIGHT, bugs, closed};
use contracts::Submission;
use run::{BugInfo, SuiteTest, cluster_tests, run};

const DEFAULT_RUNS: &str = "5";

fn main() {
    let args: Vec<String> = env::args().skip(1).collect();
    let runs = args.first().map_or(DEFAULT_RUNS, String::as_str);
    if let Some(bug) = args.get(1) {
        return print_row(bug, runs.parse().expect("a number of runs"));
    }
    let measure_bug = |bug| {
        let program = env::current_exe().expect("a path");
        let output = Command::new(program).args([runs, bug]).output().expect("it starts");
        assert!(output.status.success(), "{bug}: {}", String::from_utf8_lossy(&output.stderr));
        eprintln!("{} {bug}", String::from_utf8_lossy(&output.stdout));
        (bug, output.stdout)
    };
    let rows: Vec<_> = bugs().map(measure_bug).filter(|(_, row)| row[0] == b'+').collect();
    println!("{} of {} are caught in the contract's messages", rows.len(), bugs().count());
    for (column, dialect) in (1..).zip(Dialect::ALL) {
        let missed = rows.iter().filter(|(_, row)| row[column] != b'+').map(|(bug, _)| *bug);
        let missed: Vec<_> = missed.collect();
        println!("{dialect:?}: {} are caught; missed: {missed:?}", rows.len() - missed.len());
    }
}

/// Prints `+` if the tests detect `bug`, and `-` if they do not. The first result is for the lab's
/// standard messages, and one result follows for each dialect. Skips the dialects if the first
/// result is `-`.
fn print_row(bug: &str, runs: u64) {
    let bug_info = BugInfo::load(bug);
    let mut tests: Vec<SuiteTest> = bug_info.tests.iter().copied().chain(cluster_tests()).collect();
    tests.retain(|(suite, _)| suite.id != "p2unit");
    let dialects = [None].into_iter().chain(Dialect::ALL.map(Some));
    for dialect in dialects {
        let in_dialect = |name| -> Submission {
            dialect.into_iter().fold(closed(name), |submission, dialect| dialect.of(submission))
        };
        // Ignore a result that also occurs with the correct Raft, because the dialect itself caused
        // it, for example by sending too many RPCs.
        let detects_bug = |test: &SuiteTest, seed| {
            bug_info.is_detected_by(&run(in_dialect(bug), *test, seed))
                && !bug_info.is_detected_by(&run(in_dialect(RIGHT), *test, seed))
        };
        let test_index =
            (0..runs).find_map(|seed| tests.iter().position(|test| detects_bug(test, seed)));
        print!("{}", if test_index.is_some() { '+' } else { '-' });
        match (test_index, dialect) {
            (Some(test_index), _) => tests[..=test_index].rotate_right(1),
            (None, None) => return,
            (None, Some(_)) => {}
        }
    }
}

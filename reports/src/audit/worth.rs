//! The bugs that each test catches, and those that no other test catches.

use serde::{Deserialize, Serialize};

use super::bug::Bug;

/// A test, and the bugs that it catches with 99 % in as many iterations as there were.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestCatches {
    /// Full id of the test.
    pub test: String,
    /// Bugs that it catches.
    pub caught: u64,
    /// Names of those that no other test catches.
    pub alone: Vec<String>,
}

/// The worth of each test, that is, which of `bugs` it catches, in the order in which the tests
/// were run. `count` gives the number of iterations that there were for the bugs of a lab.
pub fn worths(bugs: &[Bug], count: impl Fn(&str) -> u64) -> Vec<TestCatches> {
    let mut worths: Vec<TestCatches> = Vec::new();
    for test in bugs.iter().flat_map(|bug| &bug.by_test) {
        if !worths.iter().any(|known| known.test == test.test) {
            worths.push(TestCatches { test: test.test.clone(), caught: 0, alone: Vec::new() });
        }
    }
    for bug in bugs {
        let tests: Vec<&str> = bug.caught_by(count(&bug.about.lab)).collect();
        for worth in worths.iter_mut().filter(|worth| tests.contains(&worth.test.as_str())) {
            worth.caught += 1;
            if tests.len() == 1 {
                worth.alone.push(bug.about.name.clone());
            }
        }
    }
    worths
}

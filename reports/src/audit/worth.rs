//! Determines which bugs each test catches, and which bugs no other test catches.

use serde::{Deserialize, Serialize};

use super::bug::Bug;

/// The bugs that one test catches with a probability of at least 99 % within the audit's number of
/// iterations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestCatches {
    /// Full ID of the test.
    pub test: String,
    /// Number of bugs that the test catches.
    pub caught: u64,
    /// Names of the bugs that only this test catches.
    pub alone: Vec<String>,
}

/// Returns, for each test, which of `bugs` the test catches. The tests are in the order in which
/// they first appear in `bugs`. `count` takes the name of a lab, and returns the number of test
/// iterations to assume for that lab's bugs.
pub fn catches_per_test(bugs: &[Bug], count: impl Fn(&str) -> u64) -> Vec<TestCatches> {
    let mut catches: Vec<TestCatches> = Vec::new();
    for test in bugs.iter().flat_map(|bug| &bug.by_test) {
        if !catches.iter().any(|entry| entry.test == test.test) {
            catches.push(TestCatches { test: test.test.clone(), caught: 0, alone: Vec::new() });
        }
    }
    for bug in bugs {
        let tests: Vec<&str> = bug.caught_by(count(&bug.about.lab)).collect();
        for entry in catches.iter_mut().filter(|entry| tests.contains(&entry.test.as_str())) {
            entry.caught += 1;
            if tests.len() == 1 {
                entry.alone.push(bug.about.name.clone());
            }
        }
    }
    catches
}

//! Enforces the time limits that several suites share.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use protocol::Together;
use runner::shared_file;

use super::NEXTEST_RUN_VAR;
use crate::setup;

/// The seconds that each run took, keyed by the name of the shared limit and then by test ID.
type Times = BTreeMap<String, BTreeMap<String, Vec<f64>>>;

/// The times of the tests that have passed during this command.
#[derive(Default)]
pub(super) struct SharedTime(Mutex<Times>);

impl SharedTime {
    /// Adds the `seconds` that each run of the test `id` took. Fails if the tests that share
    /// `limit` have now taken too long in total. As in `grader run`, the first runs of all tests
    /// are added up, then the second runs, and so on.
    pub(super) fn add(&self, limit: &Together, id: &str, seconds: Vec<f64>) -> Result<(), String> {
        let mut times = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let insert = |times: &mut Times| {
            times.entry(limit.name.clone()).or_default().insert(id.to_owned(), seconds);
        };
        match nextest_file() {
            None => insert(&mut times),
            Some(path) => {
                *times = shared_file::update(&path, insert)
                    .map_err(|error| format!("cannot update `{}`: {error}", path.display()))?;
            }
        }
        let tests = &times[&limit.name];
        let total_of = |run: usize| tests.values().filter_map(|runs| runs.get(run)).sum();
        let longest_s = (0..tests[id].len()).map(total_of).fold(0.0, f64::max);
        if longest_s <= limit.limit_s {
            return Ok(());
        }
        Err(format!(
            "time limit: this test passed, but one run of each test so far took {longest_s:.1} s \
             in total. The limit is {limit}"
        ))
    }
}

/// Returns the file through which the tests of a nextest command share their times, because nextest
/// starts a process for each test. The file is in the cache of `grader`.
fn nextest_file() -> Option<PathBuf> {
    let run_id = std::env::var(NEXTEST_RUN_VAR).ok()?;
    Some(setup::file()?.with_file_name(format!("times-{run_id}.json")))
}

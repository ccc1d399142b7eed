//! Caches the results of checking a course's references and starters. The cache key is a hash of
//! the sources and settings that the runs depend on, without the seed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use protocol::SuiteInfo;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_128;

use super::Proof;
use super::controls::Control;
use crate::build;
use crate::exit::Result;
use crate::files::write_if_changed;
use crate::grading_time::SuiteTimes;
use crate::plan::TestPlan;
use crate::terminal;

/// Version of the format of the cache keys and the cache file.
const SCHEMA: &str = "proof-1";

/// The base seed and the number of runs per test with which a course's references and starters are
/// graded.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct RunParams {
    /// The base seed, from which the seed of each run is derived.
    pub(super) seed: u64,
    pub(super) count: u64,
}

/// A handle to the file that caches the results of checking one course's references and starters.
pub(super) struct ResultCache {
    file: PathBuf,
    /// A hash of the selected tests, the scoring scheme and the time limit.
    conditions_hash: String,
    /// The IDs of the selected tests.
    test_ids: Vec<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct CachedResults {
    /// The highest number of runs per test with which the references and starters have passed their
    /// check. The key is the hash of the tests, points and time limit.
    proven: BTreeMap<String, u64>,
    /// The seed and run count of each failed check, keyed by test ID. The key includes nothing
    /// else, so that a change of the points or of the test selection does not give a flaky
    /// reference a second try.
    failed: BTreeMap<String, RunParams>,
    /// How long the reference solutions needed for each suite. The key is the hash of the tests,
    /// points and time limit, as in `proven`.
    #[serde(default)]
    times: BTreeMap<String, SuiteTimes>,
}

impl ResultCache {
    /// Opens the cache for `proof` with these `suites` and `controls`. The seed is not part of the
    /// cache key, so that a course with several classes is checked only once.
    pub(super) fn open(
        proof: &Proof<'_>,
        suites: &[SuiteInfo],
        controls: &[Control],
    ) -> Result<Self> {
        let environment = proof.environment;
        let TestPlan { explore, environment: run_environment, .. } = proof.tests;
        let control = |control: &Control| {
            let digest = build::digest(&control.source);
            json!([control.role.name(), control.folder.to_string_lossy(), digest])
        };
        let course = hash(json!({
            "settings": proof.settings().file.as_ref().map(|file| file.path.to_string_lossy()),
            "tests": environment.builder.folder().map(Path::to_string_lossy),
            "build": environment.builder.terms()?,
            "controls": controls.iter().map(control).collect::<Vec<_>>(),
            "clock": run_environment.clock,
            "policy": run_environment.policy,
            "isolation": run_environment.isolation,
            "limits": run_environment.limits.to_string(),
        }));
        let conditions = hash(json!({
            "suites": suites,
            "explore": explore.map(|extent| extent.to_string()),
            "points": proof.scheme,
            "time": proof.time_limit,
        }));
        let file =
            environment.base.toolkit()?.target_dir().join(format!("grader/proofs/{course}.json"));
        let tests = suites.iter().flat_map(|suite| &suite.tests).map(|test| test.id.clone());
        Ok(Self { file, conditions_hash: conditions, test_ids: tests.collect() })
    }

    /// Returns how long the reference solutions needed for each suite in an earlier check. Returns
    /// `None` unless the reference solutions and starters passed that check with at least `count`
    /// runs of each test.
    pub(super) fn proven_times(&self, count: u64) -> Option<SuiteTimes> {
        let mut results = self.read();
        results.proven.get(&self.conditions_hash).filter(|proven| **proven >= count)?;
        results.times.remove(&self.conditions_hash)
    }

    /// Returns the seed and run count of each earlier failed check that included one of the
    /// selected tests.
    pub(super) fn failures(&self) -> BTreeSet<RunParams> {
        let failed = self.read().failed;
        self.test_ids.iter().filter_map(|test| failed.get(test).copied()).collect()
    }

    /// Records that the check of the references and starters passed with `runs`. Recorded failures
    /// with another seed or run count are retained.
    pub(super) fn record_success(&self, runs: RunParams, times: &SuiteTimes) {
        let mut results = self.read();
        results.times.insert(self.conditions_hash.clone(), times.clone());
        results.failed.retain(|test, failed| *failed != runs || !self.test_ids.contains(test));
        let proven = results.proven.entry(self.conditions_hash.clone()).or_default();
        *proven = runs.count.max(*proven);
        self.write(&results);
    }

    /// Records that the check of the references and starters failed with `runs`.
    pub(super) fn record_failure(&self, runs: RunParams) {
        let mut results = self.read();
        for test in &self.test_ids {
            results.failed.entry(test.clone()).or_insert(runs);
        }
        self.write(&results);
    }

    /// Reads the cache file. It is read on every access, because a command for another class may
    /// have updated it in the meantime.
    fn read(&self) -> CachedResults {
        let bytes = fs::read(&self.file).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    fn write(&self, results: &CachedResults) {
        let write = || {
            fs::create_dir_all(self.file.parent().unwrap_or(&self.file))?;
            write_if_changed(&self.file, serde_json::to_vec(results)?)
        };
        if let Err(error) = write() {
            let file = self.file.display();
            terminal::warn(&format!(
                "cannot save the result of checking the course's setup, because writing `{file}` \
                 failed: {error}"
            ));
        }
    }
}

fn hash(mut key: Value) -> String {
    key.sort_all_objects();
    format!("{:032x}", xxh3_128(format!("{SCHEMA} {key}").as_bytes()))
}

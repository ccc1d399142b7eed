//! What is kept of a course's proofs, under a hash of all that their runs depend on.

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
use crate::plan::TestPlan;
use crate::terminal;

/// The version of the keys and of the file.
const SCHEMA: &str = "proof-1";

/// The runs of each test that a proof makes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Runs {
    /// The base seed.
    pub(super) seed: u64,
    pub(super) count: u64,
}

/// One proof's access to the file of its course.
pub(super) struct Record {
    file: PathBuf,
    /// A hash of the proof's tests, points and time.
    conditions: String,
    /// The ids of its tests.
    tests: Vec<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct Known {
    /// The most runs of each test with which a proof has succeeded, by its conditions.
    proven: BTreeMap<String, u64>,
    /// The runs of a failed proof, by the ids of its tests. Other points, or another selection of
    /// tests, must not give a flaky reference a second try.
    failed: BTreeMap<String, Runs>,
}

impl Record {
    /// Opens the record of `proof` for these `suites` and `controls`. The seed is no part of its
    /// key, so that a course with several classes is proven once.
    pub(super) fn open(
        proof: &Proof<'_>,
        suites: &[SuiteInfo],
        controls: &[Control],
    ) -> Result<Self> {
        let environment = proof.environment;
        let TestPlan { explore, world, .. } = proof.tests;
        let control = |control: &Control| {
            let digest = build::digest(Ok(&control.source));
            json!([control.role.name(), control.folder.to_string_lossy(), digest])
        };
        let course = hash(json!({
            "settings": proof.settings().file.as_ref().map(|file| file.path.to_string_lossy()),
            "tests": environment.builder.folder().map(Path::to_string_lossy),
            "build": environment.builder.terms()?,
            "controls": controls.iter().map(control).collect::<Vec<_>>(),
            "clock": world.clock,
            "policy": world.policy,
            "isolation": world.isolation,
            "limits": world.limits.to_string(),
        }));
        let conditions = hash(json!({
            "suites": suites,
            "explore": explore.map(|extent| extent.to_string()),
            "points": proof.scheme,
            "time": proof.time,
        }));
        let file =
            environment.base.toolkit()?.target().join(format!("grader/proofs/{course}.json"));
        let tests = suites.iter().flat_map(|suite| &suite.tests).map(|test| test.id.clone());
        Ok(Self { file, conditions, tests: tests.collect() })
    }

    /// Whether the proof has succeeded with at least `count` runs of each test.
    pub(super) fn is_proven(&self, count: u64) -> bool {
        self.read().proven.get(&self.conditions).is_some_and(|proven| *proven >= count)
    }

    /// The runs of the failed proofs that had one of this proof's tests.
    pub(super) fn failures(&self) -> BTreeSet<Runs> {
        let failed = self.read().failed;
        self.tests.iter().filter_map(|test| failed.get(test).copied()).collect()
    }

    /// Records that `runs` have passed. A failure of other runs stays.
    pub(super) fn keep_success(&self, runs: Runs) {
        let mut known = self.read();
        known.failed.retain(|test, failed| *failed != runs || !self.tests.contains(test));
        let proven = known.proven.entry(self.conditions.clone()).or_default();
        *proven = runs.count.max(*proven);
        self.keep(&known);
    }

    /// Records that `runs` have failed.
    pub(super) fn keep_failure(&self, runs: Runs) {
        let mut known = self.read();
        for test in &self.tests {
            known.failed.entry(test.clone()).or_insert(runs);
        }
        self.keep(&known);
    }

    /// Reads the file anew, since another class may have been proven meanwhile.
    fn read(&self) -> Known {
        let bytes = fs::read(&self.file).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    fn keep(&self, known: &Known) {
        let write = || {
            fs::create_dir_all(self.file.parent().unwrap_or(&self.file))?;
            write_if_changed(&self.file, serde_json::to_vec(known)?)
        };
        if let Err(error) = write() {
            let file = self.file.display();
            terminal::warn(&format!(
                "the course's proof is not kept: cannot write {file}: {error}"
            ));
        }
    }
}

fn hash(mut key: Value) -> String {
    key.sort_all_objects();
    format!("{:032x}", xxh3_128(format!("{SCHEMA} {key}").as_bytes()))
}

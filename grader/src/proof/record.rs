//! What is kept of a proof, under a hash of all that it depends on.

use std::fs;
use std::path::PathBuf;

use protocol::SuiteInfo;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use super::Proof;
use super::controls::Control;
use crate::build;
use crate::exit::Result;
use crate::files::write_if_changed;
use crate::plan::TestPlan;
use crate::terminal;

/// The file of one proof, and what it says.
pub(super) struct Record {
    file: PathBuf,
    known: Known,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Known {
    /// Runs of each test with which the proof has succeeded; 0 if it never has.
    count: u64,
    /// The base seed with which it has last failed.
    failed_seed: Option<u64>,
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
        let course = environment.builder.folder();
        let controls =
            controls.iter().map(|it| (it.role, &it.folder, build::digest(Ok(&it.source))));
        let key = format!(
            "{:?}",
            (
                (proof.settings().file.as_ref().map(|file| &file.path), course),
                environment.builder.terms()?,
                controls.collect::<Vec<_>>(),
                suites,
                (explore, world.clock, world.policy, world.isolation, world.limits.to_string()),
                (proof.scheme, proof.time),
            )
        );
        let name = format!("grader/proofs/{:032x}.json", xxh3_128(key.as_bytes()));
        let file = environment.base.toolkit()?.target().join(name);
        let known = fs::read(&file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        Ok(Self { file, known: known.unwrap_or_default() })
    }

    /// Whether the proof has succeeded with at least `count` runs of each test.
    pub(super) fn is_proven(&self, count: u64) -> bool {
        self.known.count >= count
    }

    /// The base seed with which the proof has last failed.
    pub(super) fn failed_seed(&self) -> Option<u64> {
        self.known.failed_seed
    }

    /// Records a success with `count` runs of each test.
    pub(super) fn keep_success(&self, count: u64) {
        self.keep(Known { count, failed_seed: None });
    }

    /// Records a failure with the base seed `seed`.
    pub(super) fn keep_failure(&self, seed: u64) {
        self.keep(Known { count: 0, failed_seed: Some(seed) });
    }

    fn keep(&self, known: Known) {
        let write = || {
            fs::create_dir_all(self.file.parent().unwrap_or(&self.file))?;
            write_if_changed(&self.file, serde_json::to_vec(&known)?)
        };
        if let Err(error) = write() {
            let file = self.file.display();
            terminal::warn(&format!(
                "the course's proof is not kept: cannot write {file}: {error}"
            ));
        }
    }
}

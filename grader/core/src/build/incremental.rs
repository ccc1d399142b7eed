//! Enables incremental compilation for the package that the user is working on.
//!
//! The first incremental build is slower than a normal build, but later builds are much faster. The
//! compiler discards its cache if the path of the sources changes, so each package is always
//! compiled in the same folder.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use confine::walk;
use sha2::{Digest, Sha256};

use super::artifacts::BuildFor;
use super::builder::RustBuilder;
use super::cache::{self, Hold, short_name};
use super::lock_rules::LockSearch;
use super::rustc::INCREMENTAL_DIR;
use super::sources::Sources;
use crate::package::Package;

const LOCK_FILE: &str = "lock";

/// Name of a crate whose hash maps iterate in an order that depends on code addresses. An
/// incremental build can change that order, because the addresses depend on how the compiler splits
/// the code into codegen units.
const ADDRESS_DEPENDENT_CRATE: &str = "hashbrown";

impl RustBuilder<'_> {
    /// Returns whether a library that was compiled incrementally from `sources` may be used. A
    /// build for a grade includes all labs, and never uses such a library.
    pub(super) fn accepts_incremental(&self, sources: &Sources) -> bool {
        // Incremental builds could change the order of hash maps that depend on code addresses. A
        // course's additional libraries may also contain such maps.
        let runs_as_graded = self.settings.dependencies.is_empty()
            && sources
                .manifest
                .dependencies
                .iter()
                .all(|dep| dep.package != ADDRESS_DEPENDENT_CRATE);
        matches!(self.artifacts.build_for, BuildFor::OneSubmission(_))
            && !protocol::is_ci()
            && runs_as_graded
    }

    /// Returns the folder for compiling `package` incrementally against `libraries`, or `None` if
    /// the package must be compiled from scratch. Only the package that the user is working on is
    /// compiled incrementally. Check [`accepts_incremental`](Self::accepts_incremental) first.
    pub(super) fn incremental_folder(
        &self,
        package: &Package,
        sources: &Sources,
        libraries: &Path,
    ) -> Option<PathBuf> {
        let is_users_package =
            std::env::current_dir().is_ok_and(|current_dir| current_dir.starts_with(&package.path));
        // Incremental compilation does not help if the code is searched for locks. The search needs
        // a single codegen unit, which every edit would invalidate.
        let is_faster = || !self.for_debugger && LockSearch::for_sources(sources).is_none();
        (is_users_package && is_faster()).then(|| {
            let hash = Sha256::new_with_prefix(format!(
                "{:?}",
                (&package.path, libraries, self.sandbox.mode().to_string())
            ));
            let name = format!("{}-{INCREMENTAL_DIR}-{}", sources.manifest.name, short_name(hash));
            self.toolkit.programs_folder().join(name)
        })
    }
}

/// The folder in which a package is compiled incrementally. The folder is locked for as long as
/// this value exists.
pub(super) struct IncrementalDir<'a> {
    pub(super) folder: &'a Path,
    _lock: File,
    _hold: Hold,
}

impl<'a> IncrementalDir<'a> {
    /// Locks `folder` and removes everything in it except the compiler's incremental cache. Also
    /// removes that cache if it is damaged, because the compiler would link the damaged code.
    ///
    /// # Errors
    /// Fails if another process holds the lock, or if the folder cannot be created or cleaned.
    pub(super) fn acquire(folder: &'a Path) -> io::Result<Self> {
        let hold = cache::hold(folder);
        fs::create_dir_all(folder)?;
        let lock = File::create(folder.join(LOCK_FILE))?;
        lock.try_lock()?;
        let is_cache_intact = cache::is_intact(&folder.join(INCREMENTAL_DIR));
        let is_kept = |entry: &walk::Entry| {
            entry.name() == LOCK_FILE || (entry.name() == INCREMENTAL_DIR && is_cache_intact)
        };
        for entry in walk::entries(folder).filter(|entry| !is_kept(entry)) {
            if entry.kind.is_dir() {
                fs::remove_dir_all(entry.path)?;
            } else {
                fs::remove_file(entry.path)?;
            }
        }
        Ok(Self { folder, _lock: lock, _hold: hold })
    }

    /// Deletes the compiler's incremental cache.
    pub(super) fn delete_cache(self) {
        let _ = fs::remove_dir_all(self.folder.join(INCREMENTAL_DIR));
    }
}

impl Drop for IncrementalDir<'_> {
    fn drop(&mut self) {
        // If this fails, the next build starts without the incremental cache.
        let _ = cache::record_files(&self.folder.join(INCREMENTAL_DIR));
    }
}

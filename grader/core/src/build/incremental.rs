//! Lets the compiler keep its work on a person's own package from one edit to the next.
//!
//! A first build costs more that way, and a later one a fraction. The compiler forgets everything
//! when the path of the sources changes, so each package has one folder in which it is compiled.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use confine::walk;
use sha2::{Digest, Sha256};

use super::cache::{short_name, touch};
use super::lock_rules::LockSearch;
use super::prebuilt::BuildFor;
use super::rust::RustBuilder;
use super::sources::Sources;
use crate::package::Package;

/// The subfolder in which the compiler keeps its work.
pub(super) const CACHE: &str = "incremental";
const LOCK: &str = "lock";

/// The library whose hash maps are ordered by the addresses of code. These depend on how the code
/// was divided into units.
const ORDERS_BY_ADDRESS: &str = "hashbrown";

impl RustBuilder<'_> {
    /// The folder in which `package` is compiled against `libraries`, if it is the one that the
    /// caller works on. Whatever gives points is built for all labs, and so is compiled afresh.
    pub(super) fn workshop_of(
        &self,
        package: &Package,
        sources: &Sources,
        libraries: &Path,
    ) -> Option<PathBuf> {
        let is_own = matches!(self.artifacts.whose, BuildFor::One(_))
            && std::env::current_dir().is_ok_and(|here| here.starts_with(&package.path))
            && !protocol::is_ci();
        // A course's own libraries may have such maps, too.
        let runs_as_graded = self.settings.dependencies.is_empty()
            && sources.manifest.dependencies.iter().all(|it| it.package != ORDERS_BY_ADDRESS);
        // The search for locks reads the code as one unit, which every edit would change.
        let gains = || !self.for_debugger && LockSearch::of(sources).is_none();
        (is_own && runs_as_graded && gains()).then(|| {
            let hash = Sha256::new_with_prefix(format!(
                "{:?}",
                (&package.path, libraries, self.sandbox.mode().to_string())
            ));
            let name = format!("{}-{CACHE}-{}", sources.manifest.name, short_name(hash));
            self.toolkit.programs().join(name)
        })
    }
}

/// The folder in which a package is compiled, for as long as this process has it to itself.
pub(super) struct Workshop<'a> {
    pub(super) folder: &'a Path,
    _lock: File,
}

impl<'a> Workshop<'a> {
    /// Takes `folder`, and removes all from it but the compiler's earlier work.
    ///
    /// # Errors
    /// When another process has it, or it cannot be made ready.
    pub(super) fn enter(folder: &'a Path) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let lock = File::create(folder.join(LOCK))?;
        lock.try_lock()?;
        touch(folder);
        for entry in walk::entries(folder).filter(|it| it.name() != CACHE && it.name() != LOCK) {
            if entry.kind.is_dir() {
                fs::remove_dir_all(entry.path)?;
            } else {
                fs::remove_file(entry.path)?;
            }
        }
        Ok(Self { folder, _lock: lock })
    }

    /// Throws the compiler's earlier work away.
    pub(super) fn forget(self) {
        let _ = fs::remove_dir_all(self.folder.join(CACHE));
    }
}

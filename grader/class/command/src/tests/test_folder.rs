//! A temporary folder whose files a test can read and write by their relative names.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::simulation;

pub(crate) struct TestFolder(tempfile::TempDir);

impl TestFolder {
    pub(crate) fn create() -> Self {
        Self(tempfile::tempdir().expect("a folder"))
    }

    pub(crate) fn root(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.root().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    /// Writes the file `name`, and creates its parent folders if needed.
    pub(crate) fn write(&self, name: &str, text: &str) {
        simulation::write(self.path(name), text);
    }

    /// Replaces the folder `to` with a copy of the folder `from`.
    pub(crate) fn copy(&self, from: &str, to: &str) {
        let _ = fs::remove_dir_all(self.path(to));
        let status = Command::new("cp").arg("-a").args([self.path(from), self.path(to)]).status();
        assert!(status.expect("cp").success());
    }

    /// Writes a Rust package that passes `passes` tests. Packages with different `version`s have
    /// different digests.
    pub(crate) fn write_package(&self, folder: &str, passes: usize, version: usize) {
        simulation::write_package(self.path(folder), passes, version);
    }
}

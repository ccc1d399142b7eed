//! Reduces a new package's `Cargo.lock`, which starts as a copy of the toolkit's lock file, to the
//! crates that the package needs.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::build::cargo;

/// Runs cargo offline to remove unused entries from the `Cargo.lock` of the package in `folder`.
///
/// Errors are ignored, for example if cargo is not installed or a crate is not in its cache. The
/// longer lock file is still valid, and the first build will prune it.
pub fn prune(folder: &Path) {
    let _ = Command::new(cargo::program())
        .args(["metadata", "--offline", "--format-version", "1"])
        .current_dir(folder)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
}

//! The package's `Cargo.lock`: of the toolkit's versions, those that the package needs.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::build::cargo;

/// Lets cargo take out of `Cargo.lock` what the package in `folder` does not need, without network.
///
/// If cargo cannot do it (it is not there, or has never heard of a crate), the file stays as it is,
/// which is longer and just as right: the first build will make it shorter.
pub fn prune(folder: &Path) {
    let _ = Command::new(cargo::program())
        .args(["metadata", "--offline", "--format-version", "1"])
        .current_dir(folder)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
}

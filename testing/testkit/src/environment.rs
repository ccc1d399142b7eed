//! Makes a test independent of the environment in which the caller started `cargo test`.
//!
//! The changes are made before `main`, because the environment must not change while tests run on
//! other threads. A test program that uses no item of this crate needs `use testkit as _;`.

use std::env;
use std::path::{Path, PathBuf};

use protocol::{ROLE_MARKER, RUN_MARKER};
use rustix::fs::{Access, StatVfsMountFlags, access, statvfs};

use crate::campaign;

/// Removes the caller's settings for `grader`, fixes the seed, and selects a temporary folder in
/// which tests can execute programs.
#[ctor::ctor(unsafe)]
fn prepare_environment() {
    // Some tests start their own program again, either as a run of the harness, or with a new
    // environment that lacks Cargo's variables. The environment of that process must stay as it is.
    let is_set = |name| env::var_os(name).is_some();
    if is_set(RUN_MARKER) || is_set(ROLE_MARKER) || !is_set("CARGO_MANIFEST_DIR") {
        return;
    }
    let names = env::vars_os().map(|(name, _)| name);
    let settings: Vec<_> =
        names.filter(|name| name.as_encoded_bytes().starts_with(b"GRADER_")).collect();
    let seed = campaign::seed().to_string();
    let temp = executable_temp_folder();
    // SAFETY: no other thread exists before `main`.
    unsafe {
        for name in settings {
            env::remove_var(name);
        }
        env::set_var(campaign::SEED_VAR, seed);
        env::set_var("TMPDIR", temp);
    }
}

/// Returns the caller's temporary folder. If that folder is mounted `noexec`, returns the first
/// usual alternative that is not.
fn executable_temp_folder() -> PathBuf {
    let folders = [env::temp_dir(), "/tmp".into(), "/var/tmp".into()];
    let mut folders = folders.into_iter().chain(env::home_dir());
    folders.find(|folder| can_hold_programs(folder)).unwrap_or_else(env::temp_dir)
}

fn can_hold_programs(folder: &Path) -> bool {
    access(folder, Access::WRITE_OK).is_ok()
        && statvfs(folder).is_ok_and(|mount| !mount.f_flag.contains(StatVfsMountFlags::NOEXEC))
}

//! Makes a test independent of the environment in which the caller started `cargo test`.
//!
//! The changes are made before `main`, because the environment must not change while tests run on
//! other threads. A test program that uses no item of this crate needs `use testkit as _;`.

use std::env;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, StatVfsMountFlags, access, statvfs};

use crate::campaign;

/// Removes the caller's settings for `grader`, fixes the seed, and selects a temporary folder in
/// which tests can execute programs.
#[ctor::ctor(unsafe)]
fn prepare_environment() {
    // Some tests start their own program again with a new environment, for example as a run of the
    // harness. That environment lacks Cargo's variables, and must stay as it is.
    if env::var_os("CARGO_MANIFEST_DIR").is_none() {
        return;
    }
    let names = env::vars_os().map(|(name, _)| name);
    let settings: Vec<_> =
        names.filter(|name| name.as_encoded_bytes().starts_with(b"GRADER_")).collect();
    let (seed, temp) = (campaign::seed().to_string(), executable_temp_folder());
    // SAFETY: no other thread exists before `main`.
    unsafe {
        settings.iter().for_each(|name| env::remove_var(name));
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

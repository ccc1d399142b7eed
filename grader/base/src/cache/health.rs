//! Detects that the cache is full or read-only, and tells the user how to fix that.

use std::io::{self, ErrorKind, Write};
use std::path::Path;

use rustix::fs::{FallocateFlags, fallocate};
use rustix::process::{Resource, getrlimit};

use super::Cache;
use crate::exit::{MACHINE, Result, Stop};
use crate::machine::{MIN_FREE_BYTES, free_bytes};

impl Cache {
    /// Checks that builds can write to the cache.
    pub(crate) fn check(&self) -> Result<()> {
        let mut folders = vec![self.root()];
        folders.extend(self.entry_folders().into_iter().chain(self.go_build_cache()));
        folders.extend(self.cargo_output().into_iter().filter(|path| path.is_dir()));
        // The user's own folder for unpacked archives is not needed for a build.
        folders.retain(|folder| folder.starts_with(&self.target));
        let variable = match self.toolkits_folder() {
            Some(_) => "XDG_CACHE_HOME",
            None => "CARGO_TARGET_DIR",
        };
        check_folder(&self.folder(), variable)?;
        folders.iter().try_for_each(|folder| {
            try_write(folder, 0).map_err(|error| cache_error(folder, variable, &error))
        })
    }
}

/// Checks that the cache folder `folder` is writable and has free space. `variable` is the
/// environment variable that selects the folder.
pub fn check_folder(folder: &Path, variable: &str) -> Result<()> {
    try_write(folder, MIN_FREE_BYTES).map_err(|error| cache_error(folder, variable, &error))
}

/// Writes a temporary file to `folder`, or to the nearest existing folder above it. Fails unless
/// there is room for `free_space` bytes.
fn try_write(folder: &Path, free_space: u64) -> io::Result<()> {
    let folder = folder.ancestors().find(|folder| folder.exists()).unwrap_or(folder);
    let mut file = tempfile::tempfile_in(folder).map_err(|error| io::Error::from(error.kind()))?;
    if let Some(free) = free_bytes(folder).filter(|free| *free < free_space) {
        let reason = format!("only {} MiB are free", free >> 20);
        return Err(io::Error::new(ErrorKind::StorageFull, reason));
    }
    // A write beyond `ulimit -f` would kill this process.
    let max_file_size = getrlimit(Resource::Fsize).current.unwrap_or(u64::MAX);
    if max_file_size < free_space {
        return Err(ErrorKind::FileTooLarge.into());
    }
    // Reserve the space, because the free space of a disk does not reflect the user's quota.
    match fallocate(&file, FallocateFlags::empty(), 0, free_space).map_err(io::Error::from) {
        Err(error) if is_full(&error) => Err(error),
        _ => file.write_all(&[0]),
    }
}

fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

fn cache_error(folder: &Path, variable: &str, error: &io::Error) -> Stop {
    let stop = storage_error("cache folder", folder, variable, error).unwrap_or_else(|| {
        let folder = folder.display();
        let problem = format!("cannot write to the cache folder `{folder}`: {error}");
        Stop::new(MACHINE, format!("{problem}. Set {variable} to another folder"))
    });
    let advice = "To make `grader` keep fewer old builds, lower `--cache-size`";
    if is_full(error) { stop.with_remedy(advice) } else { stop }
}

/// Returns the error for a `folder` that is full or read-only, or `None` if `error` has another
/// cause. `label` describes the folder, and the environment variable `variable` selects it.
pub fn storage_error(
    label: &str,
    folder: &Path,
    variable: &str,
    error: &io::Error,
) -> Option<Stop> {
    let (problem, advice) = match error.kind() {
        _ if is_full(error) => (
            "is on a full disk",
            format!("Free some disk space, or set {variable} to a folder on another disk"),
        ),
        ErrorKind::ReadOnlyFilesystem | ErrorKind::PermissionDenied => (
            "is read-only",
            format!("Make the folder writable, or set {variable} to a writable folder"),
        ),
        ErrorKind::FileTooLarge => {
            ("cannot store large files", "Raise the limit with `ulimit -f unlimited`".to_owned())
        }
        _ => return None,
    };
    let folder = folder.display();
    Some(Stop::new(
        MACHINE,
        format!(
            "the {label} `{folder}` {problem} ({error}), so `grader` cannot write the files that \
             it needs. {advice}"
        ),
    ))
}

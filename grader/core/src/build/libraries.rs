//! Creates a separate folder with the libraries that the compiler may read while it builds a
//! submission. These are the allowed dependencies and their transitive dependencies.
//!
//! Cargo's own folder cannot be used, because it also contains the suites and the reference
//! solutions. A submission can embed any file that the compiler may read.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use grader_base::interface::add;
use sha2::{Digest, Sha256};

use super::cache::{self, short_name};

/// Returns the `.rmeta` file next to the library `file`, if there is such a file.
///
/// The compiler needs a library's metadata. Older versions of cargo also store the metadata in the
/// `.rlib` file, but newer versions store the metadata only in the `.rmeta` file.
pub(super) fn metadata_file(file: &Path) -> Option<PathBuf> {
    Some(file.with_extension("rmeta")).filter(|metadata| metadata.is_file())
}

/// Returns the library `file` and its [metadata file](metadata_file).
pub(super) fn with_metadata(file: &Path) -> Vec<PathBuf> {
    [file.to_owned()].into_iter().chain(metadata_file(file)).collect()
}

/// Returns a folder below `cache_root` that contains exactly the libraries `files` and their
/// metadata, under their original names. An existing folder for the same files is reused.
///
/// # Errors
/// Fails if the folder cannot be created or filled.
pub(super) fn isolated_folder(files: &[PathBuf], cache_root: &Path) -> io::Result<PathBuf> {
    let files: Vec<PathBuf> = files.iter().flat_map(|file| with_metadata(file)).collect();
    link_into(&cache_root.join("libraries"), &folder_name_for(&files), &files)
}

/// Returns a link to `program` below `cache_root` that later builds do not overwrite. This is
/// needed because cargo writes every judge to the same path, and a running judge re-executes its
/// own file.
///
/// # Errors
/// Fails if the link cannot be created.
pub(super) fn pin_executable(program: &Path, cache_root: &Path) -> io::Result<PathBuf> {
    let metadata = program.metadata()?;
    let version = format!("{}-{}.{}", metadata.len(), metadata.mtime(), metadata.mtime_nsec());
    let folder = link_into(&cache_root.join("pinned"), &version, &[program.to_owned()])?;
    Ok(folder.join(program.file_name().unwrap_or_default()))
}

fn link_into(parent: &Path, name: &str, files: &[PathBuf]) -> io::Result<PathBuf> {
    let folder = parent.join(name);
    cache::hold_until_exit(&folder);
    fs::create_dir_all(&folder)?;
    let mut has_changed = false;
    for file in files {
        let Some(name) = file.file_name() else { continue };
        let destination = folder.join(name);
        has_changed |= link_or_copy(file, &destination, &folder)?;
        cache::track_cargo_output(&destination, None);
    }
    if has_changed {
        // Record the checksums of the new links, and check the original files.
        cache::restart_if_damaged();
    }
    Ok(folder)
}

/// Returns a folder that contains all `files`. If the files are spread over several folders, as
/// cargo's output is, they are linked into a single folder below `cache_root`.
///
/// # Errors
/// Fails if that folder cannot be created or filled.
pub(super) fn common_folder(files: &[PathBuf], cache_root: &Path) -> io::Result<PathBuf> {
    match files.first().and_then(|file| file.parent()) {
        Some(folder) if files.iter().all(|file| file.parent() == Some(folder)) => {
            Ok(folder.to_owned())
        }
        _ => isolated_folder(files, cache_root),
    }
}

/// Returns a folder name that is a hash of the paths in `files`.
fn folder_name_for(files: &[PathBuf]) -> String {
    let mut hash = Sha256::new();
    for file in files {
        add(&mut hash, file.as_os_str().as_encoded_bytes());
    }
    short_name(hash)
}

/// Hard-links `file` to `destination`, or copies it if the file system does not support links. The
/// update is atomic, because another grader process may do the same concurrently. Returns
/// `false` if `destination` was up to date.
fn link_or_copy(file: &Path, destination: &Path, folder: &Path) -> io::Result<bool> {
    let source = file.metadata()?;
    let is_up_to_date = |existing: &fs::Metadata| {
        let same_file = (existing.dev(), existing.ino()) == (source.dev(), source.ino());
        same_file || (existing.len() == source.len() && existing.mtime() > source.mtime())
    };
    if destination.metadata().is_ok_and(|existing| is_up_to_date(&existing)) {
        return Ok(false);
    }
    let temp_dir = tempfile::Builder::new().prefix(".new-").tempdir_in(folder)?;
    let link = temp_dir.path().join("file");
    if fs::hard_link(file, &link).is_err() {
        fs::copy(file, &link)?;
    }
    fs::rename(&link, destination).map(|()| true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file_names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).expect("a folder").flatten();
        let mut names: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn pinned_executable_is_not_overwritten_by_the_next_build() {
        let target = tempfile::tempdir().expect("a folder");
        let judge = target.path().join("judge");
        let pinned = ["old", "newer"].map(|text| {
            crate::files::write_if_changed(&judge, text).expect("written");
            pin_executable(&judge, target.path()).expect("pinned")
        });
        assert_eq!(pinned.map(|file| fs::read_to_string(file).expect("read")), ["old", "newer"]);
    }

    #[test]
    fn isolated_folder_contains_only_the_requested_libraries() {
        let target = tempfile::tempdir().expect("a folder");
        let file = |name: &str| target.path().join(name);
        for name in ["a.rlib", "a.rmeta", "b.so", "secret.rlib", "secret.rmeta"] {
            fs::write(file(name), name).expect("written");
        }
        let files = [file("a.rlib"), file("b.so")];
        let folder = isolated_folder(&files, target.path()).expect("lent");
        assert_eq!(file_names(&folder), ["a.rlib", "a.rmeta", "b.so"]);
        // A library that was rebuilt replaces its old version in the folder.
        fs::remove_file(&files[0]).expect("removed");
        fs::write(&files[0], "newer").expect("written");
        assert_eq!(isolated_folder(&files, target.path()).expect("lent"), folder);
        assert_eq!(fs::read_to_string(folder.join("a.rlib")).expect("a file"), "newer");
        assert_ne!(isolated_folder(&files[..1], target.path()).expect("lent"), folder);
    }
}

//! The libraries that the compiler of a submission may read: those that a submission may depend on,
//! and what they are made of. They lie in a folder of their own. In cargo's folder, the suites and
//! the reference solutions lie beside them, and what a compiler may read, a submission can put into
//! its program.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use super::cache::{prune, short_name, touch};

/// A folder below `target` in which exactly `files` stand, under their own names. It is there
/// already when it was made for the same files before.
///
/// # Errors
/// Those of making it.
pub(super) fn lend(files: &[PathBuf], target: &Path) -> io::Result<PathBuf> {
    link_into(&target.join("grader/libraries"), &name_for(files), files)
}

/// A link to `program` below `target` that no later build replaces. Cargo gives every judge the
/// same path, and a running judge starts its own file again.
///
/// # Errors
/// Those of making it.
pub(super) fn pin(program: &Path, target: &Path) -> io::Result<PathBuf> {
    let file = program.metadata()?;
    let version = format!("{}-{}.{}", file.len(), file.mtime(), file.mtime_nsec());
    let folder = link_into(&target.join("grader/pinned"), &version, &[program.to_owned()])?;
    Ok(folder.join(program.file_name().unwrap_or_default()))
}

fn link_into(all: &Path, name: &str, files: &[PathBuf]) -> io::Result<PathBuf> {
    let folder = all.join(name);
    fs::create_dir_all(&folder)?;
    touch(&folder);
    prune(all);
    for file in files {
        let Some(name) = file.file_name() else { continue };
        put(file, &folder.join(name), &folder)?;
    }
    Ok(folder)
}

/// A folder that has all `files`. Cargo may keep them in one folder, or spread them over one for
/// each package or platform; then they are linked into a folder below `target`.
///
/// # Errors
/// Those of making it.
pub(super) fn gather(files: &[PathBuf], target: &Path) -> io::Result<PathBuf> {
    match files.first().and_then(|file| file.parent()) {
        Some(folder) if files.iter().all(|file| file.parent() == Some(folder)) => {
            Ok(folder.to_owned())
        }
        _ => lend(files, target),
    }
}

/// A hash of the files' paths.
fn name_for(files: &[PathBuf]) -> String {
    let mut hash = Sha256::new();
    for file in files {
        let path = file.as_os_str().as_encoded_bytes();
        hash.update((path.len() as u64).to_le_bytes());
        hash.update(path);
    }
    short_name(hash)
}

/// Makes `place` the same file as `file`, or where the file system has no links, a copy of it.
/// Another grader may do the same at the same time, so it is there whole or not at all.
fn put(file: &Path, place: &Path, folder: &Path) -> io::Result<()> {
    let found = file.metadata()?;
    let is_it = |there: &fs::Metadata| {
        let same_file = (there.dev(), there.ino()) == (found.dev(), found.ino());
        same_file || (there.len() == found.len() && there.mtime() > found.mtime())
    };
    if place.metadata().is_ok_and(|there| is_it(&there)) {
        return Ok(());
    }
    let new = tempfile::Builder::new().prefix(".new-").tempdir_in(folder)?;
    let link = new.path().join("file");
    if fs::hard_link(file, &link).is_err() {
        fs::copy(file, &link)?;
    }
    fs::rename(&link, place)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).expect("a folder").flatten();
        let mut names: Vec<String> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn a_pinned_program_outlives_the_next_build() {
        let target = tempfile::tempdir().expect("a folder");
        let judge = target.path().join("judge");
        let pinned = ["old", "newer"].map(|text| {
            crate::files::write_if_changed(&judge, text).expect("written");
            pin(&judge, target.path()).expect("pinned")
        });
        assert_eq!(pinned.map(|file| fs::read_to_string(file).expect("read")), ["old", "newer"]);
    }

    #[test]
    fn what_is_lent_stands_there_as_it_is_and_alone() {
        let target = tempfile::tempdir().expect("a folder");
        let file = |name: &str| target.path().join(name);
        for name in ["a.rlib", "b.so", "secret.rlib"] {
            fs::write(file(name), name).expect("written");
        }
        let files = [file("a.rlib"), file("b.so")];
        let folder = lend(&files, target.path()).expect("lent");
        assert_eq!(names(&folder), ["a.rlib", "b.so"]);
        // Built anew, it is lent anew.
        fs::remove_file(&files[0]).expect("removed");
        fs::write(&files[0], "newer").expect("written");
        assert_eq!(lend(&files, target.path()).expect("lent"), folder);
        assert_eq!(fs::read_to_string(folder.join("a.rlib")).expect("a file"), "newer");
        assert_ne!(lend(&files[..1], target.path()).expect("lent"), folder);
    }
}

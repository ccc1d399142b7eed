//! Unpacks the toolkit sources that are embedded in the `grader` executable.
//!
//! Each version is unpacked once, to `grader/toolkit-VERSION-HASH` in the user's XDG data
//! directory, and is built in the XDG cache directory. Both folders may be deleted at any time.

use std::collections::BTreeSet;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use backend::cache::storage_error;
use etcetera::base_strategy::{BaseStrategy, Xdg};
use flate2::read::GzDecoder;
use toml::{Table, Value};
use xxhash_rust::xxh3::xxh3_64;

use super::toolkit::Toolkit;
use crate::exit::{Result, SETUP, Stop};
use crate::files::write_if_changed;

/// The toolkit's Cargo workspace as a gzip-compressed tar archive, created by `build.rs`.
const TOOLKIT_ARCHIVE: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/toolkit.tar.gz"));

/// Unpacks the embedded toolkit and returns it.
///
/// Every call checks all files, so damaged or missing files are restored.
pub fn ensure_unpacked() -> Result<Toolkit> {
    let folders = Xdg::new().map_err(|_| {
        let message = "cannot choose a folder to unpack the toolkit into, because `HOME` is not \
                       set. Set `HOME`, or pass the folder of an existing toolkit with `--toolkit \
                       DIR`";
        Stop::new(SETUP, message)
    })?;
    let name = folder_name();
    let root = folders.data_dir().join("grader").join(&name);
    unpack(&root).map_err(|error| {
        if let Some(stop) = storage_error("data folder", &root, "XDG_DATA_HOME", &error) {
            return stop;
        }
        let root = root.display();
        let advice = "Give the current user permission to write to that folder, or set \
                      `XDG_DATA_HOME` to another folder";
        Stop::new(SETUP, format!("cannot unpack the toolkit to `{root}`: {error}. {advice}"))
    })?;
    Ok(Toolkit::new(root, folders.cache_dir().join("grader").join(name)))
}

/// Returns the folder name for the embedded toolkit. The name includes a hash, so it differs for
/// each archive.
pub fn folder_name() -> String {
    format!("toolkit-{}-{:016x}", env!("CARGO_PKG_VERSION"), xxh3_64(TOOLKIT_ARCHIVE))
}

/// Writes the files of the embedded archive to `root`. Unchanged files are not touched, because
/// cargo compares modification times. Other files are replaced atomically, so another `grader`
/// process may unpack at the same time.
fn unpack(root: &Path) -> io::Result<()> {
    for (path, contents) in files()? {
        let target = root.join(&path);
        if !has_contents(&target, &contents) {
            std::fs::create_dir_all(target.parent().unwrap_or(root))?;
            write_if_changed(&target, contents)?;
        }
    }
    Ok(())
}

/// Returns `true` if `root` contains all files of the embedded archive, unchanged.
pub fn matches_folder(root: &Path) -> bool {
    files().is_ok_and(|entries| {
        entries.iter().all(|(path, contents)| has_contents(&root.join(path), contents))
    })
}

/// Returns `true` if `file` has the given `contents`. `Cargo.lock` may list fewer packages, because
/// cargo removes the packages that the embedded workspace does not use.
fn has_contents(file: &Path, contents: &[u8]) -> bool {
    std::fs::read(file).is_ok_and(|actual| {
        actual == contents || (file.ends_with(LOCK_FILE) && is_lock_subset(&actual, contents))
    })
}

/// Name of cargo's lock file.
const LOCK_FILE: &str = "Cargo.lock";

/// Returns `true` if every package in the lock file `part` is also in the lock file `whole`.
fn is_lock_subset(part: &[u8], whole: &[u8]) -> bool {
    match (locked_packages(part), locked_packages(whole)) {
        (Some(part), Some(whole)) => part.is_subset(&whole),
        _ => false,
    }
}

/// Parses a lock file and returns the name, version and checksum of each package.
fn locked_packages(lock: &[u8]) -> Option<BTreeSet<[String; 3]>> {
    let lock: Table = std::str::from_utf8(lock).ok()?.parse().ok()?;
    let packages = lock.get("package")?.as_array()?.iter();
    let package_id = |package: &Value| {
        let text = |key| package.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
        ["name", "version", "checksum"].map(text)
    };
    Some(packages.map(package_id).collect())
}

/// Returns the files of the embedded archive, as pairs of the path in the workspace and the
/// contents.
pub fn files() -> io::Result<Vec<(PathBuf, Vec<u8>)>> {
    let mut archive = tar::Archive::new(GzDecoder::new(TOOLKIT_ARCHIVE));
    let read = |entry: io::Result<tar::Entry<'_, _>>| {
        let mut entry = entry?;
        let mut contents = Vec::new();
        entry.read_to_end(&mut contents)?;
        Ok((entry.path()?.into_owned(), contents))
    };
    archive.entries()?.map(read).collect()
}

#[cfg(test)]
#[path = "../../build/commit.rs"]
mod commit;
#[cfg(test)]
#[path = "../../build/pack.rs"]
mod pack;

#[cfg(test)]
mod tests {
    use super::*;

    fn unpack_to_temp_dir() -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        unpack(folder.path()).expect("unpacked");
        folder
    }

    /// The paths that the embedded archive may contain. A new part of the workspace must be added
    /// to this list before it can be embedded.
    const ALLOWED_PATHS: [&str; 24] = [
        "backends",
        "classroom",
        "docs",
        "engine",
        "grader",
        "labrpc",
        "labs/bank/api",
        "labs/bank/suite",
        "labs/kv/api",
        "labs/kv/suite",
        "labs/mapreduce/api",
        "labs/mapreduce/inputs",
        "labs/mapreduce/suite",
        "labs/raft/api",
        "labs/raft/checkers",
        "labs/raft/suite",
        "labs/raft/trace",
        "labs/weather/api",
        "labs/weather/suite",
        "reports",
        "sdk/go/go.mod",
        "sdk/go/lab",
        "sdk/java/lab",
        "sdk/python/lab_server.py",
    ];

    #[test]
    fn holds_no_solution_and_no_test() {
        let entries = files().expect("an archive");
        let crates = entries.iter().filter(|(path, _)| path.ends_with("Cargo.toml"));
        let tests: Vec<PathBuf> = crates.map(|(path, _)| path.with_file_name("tests")).collect();
        for (path, _) in &entries {
            let is_in = |folders: &[PathBuf]| folders.iter().any(|folder| path.starts_with(folder));
            let is_starter =
                path.iter().nth(2).is_some_and(|part| part == "starter" || part == "lab.toml");
            let is_common = path.components().count() == 1;
            assert!(
                is_common || is_starter || is_in(&ALLOWED_PATHS.map(PathBuf::from)),
                "{}",
                path.display()
            );
            assert!(!is_in(&tests), "{}", path.display());
        }
    }

    #[test]
    fn links_of_its_pages_lead_somewhere() {
        let folder = unpack_to_temp_dir();
        let link = regex_lite::Regex::new(r"\]\(([^)#:]+)[)#]").expect("an expression");
        let mut links = 0;
        for (page, text) in files().expect("an archive") {
            if !page.starts_with("docs") || page.extension() != Some("md".as_ref()) {
                continue;
            }
            let text = String::from_utf8(text).expect("a text");
            for (_, [target]) in link.captures_iter(&text).map(|link| link.extract()) {
                let path = folder.path().join(&page).with_file_name("").join(target);
                assert!(path.exists(), "{} links to {target}", page.display());
                links += 1;
            }
        }
        assert!(links > 100, "{links}");
    }

    #[test]
    fn what_was_unpacked_packs_into_the_same() {
        let folder = unpack_to_temp_dir();
        let repacked = pack::Pack::from_workspace(folder.path()).expect("packed");
        assert!(repacked.sources.len() > 10, "{:?}", repacked.sources);
        let paths: Vec<_> = repacked.files.keys().collect();
        let files: Vec<_> = files().expect("an archive").into_iter().collect();
        assert_eq!(paths.len(), files.len(), "{paths:?}");
        for (path, contents) in files {
            let path = path.to_string_lossy();
            assert!(repacked.files[&*path] == contents, "{path} differs");
        }
    }

    #[test]
    fn what_is_damaged_is_made_whole_and_nothing_else_is_touched() {
        let folder = unpack_to_temp_dir();
        let damaged = folder.path().join("engine/harness/Cargo.toml");
        let untouched = folder.path().join("engine/harness/src/lib.rs");
        let (original, time) = (std::fs::read(&damaged).expect("a file"), modified(&untouched));
        std::fs::write(&damaged, "[package]").expect("written");
        unpack(folder.path()).expect("unpacked");
        assert_eq!(std::fs::read(&damaged).expect("a file"), original);
        assert_eq!(modified(&untouched), time);
    }

    #[test]
    fn a_lock_file_may_be_shorter_but_not_another_one() {
        let lock = |version: &str| format!("[[package]]\nname = 'a'\nversion = '{version}'\n");
        let whole = lock("1") + &lock("2");
        assert!(is_lock_subset(lock("2").as_bytes(), whole.as_bytes()));
        assert!(!is_lock_subset(lock("3").as_bytes(), whole.as_bytes()));
        assert!(!is_lock_subset(b"[[package", whole.as_bytes()));
    }

    fn modified(file: &Path) -> std::time::SystemTime {
        file.metadata().and_then(|meta| meta.modified()).expect("a file")
    }
}

//! Reads the folders that are listed in a course's `labs` setting. Each folder is a lab, a crate of
//! tests, or a library for submissions.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, Result};
use confine::files::Links;
use confine::walk::Walk;
use toml::{Table, Value};

use super::LAB_FILE;

/// A Rust crate that a course provides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CourseCrate {
    /// The package name from the crate's `Cargo.toml`.
    pub name: String,
    /// The crate's folder.
    pub folder: PathBuf,
    /// Whether submissions link this crate. If `false`, the crate defines a `LAB` with tests, and
    /// only the judge links it.
    pub is_api: bool,
}

/// Returns `true` if `folder` is a lab, or a student's package that contains a copy of a lab's
/// crates.
pub fn is_lab(folder: &Path) -> bool {
    let has_file = |file: &str| folder.join(file).is_file();
    has_file(LAB_FILE) || (has_file("api/Cargo.toml") && has_file("suite/Cargo.toml"))
}

/// Reads the course's crates in `folder`. Each crate is listed before the crates that depend on it.
pub fn read_crates(folder: &Path) -> Result<Vec<CourseCrate>> {
    let read = |folder: PathBuf, is_api| {
        let file = folder.join("Cargo.toml");
        let shown = file.display();
        let text = fs::read_to_string(&file).with_context(|| format!("cannot read `{shown}`"))?;
        let manifest: Option<Table> = text.trim_start_matches('\u{feff}').parse().ok();
        let name = manifest.as_ref().and_then(|table| table.get("package")?.get("name")?.as_str());
        let name = name.with_context(|| {
            format!(
                "`{shown}` is not a valid Cargo manifest. The file must be valid TOML, and must \
                 have a `[package]` table with a `name`"
            )
        })?;
        let path = ["metadata", "grader", "for-submissions"];
        let package = manifest.as_ref().and_then(|table| table.get("package"));
        let flag = path.iter().fold(package, |table, key| table?.get(key));
        let is_api = is_api || flag.and_then(Value::as_bool) == Some(true);
        Ok(CourseCrate { name: name.to_owned(), folder: folder.clone(), is_api })
    };
    if is_lab(folder) {
        [read(folder.join("api"), true), read(folder.join("suite"), false)].into_iter().collect()
    } else {
        Ok(vec![read(folder.to_owned(), false)?])
    }
}

/// Returns `true` if `folder` is a library for submissions, and the library's source files mention
/// the contract `kind`. This function searches the source files, because such a library has no
/// `lab.toml` that lists its contracts.
pub(crate) fn is_library_for_contract(folder: &Path, kind: &str) -> bool {
    let is_library = read_crates(folder)
        .is_ok_and(|found_crates| found_crates.iter().all(|course_crate| course_crate.is_api));
    let mentions_kind = |(_, text): &(String, String)| text.contains(&format!("{kind:?}"));
    is_library && read_files(folder).is_ok_and(|files| files.iter().any(mentions_kind))
}

/// Reads the files in `folder` that grading needs, as sorted (path, contents) pairs. Solutions and
/// build output are left out.
pub fn read_files(folder: &Path) -> Result<Vec<(String, String)>> {
    let parts: &[&str] = if folder.join(LAB_FILE).is_file() {
        &[LAB_FILE, "api/Cargo.toml", "api/src", "suite/Cargo.toml", "suite/src", "starter"]
    } else if is_lab(folder) {
        &["api/Cargo.toml", "api/src", "suite/Cargo.toml", "suite/src"]
    } else {
        &["Cargo.toml", "src"]
    };
    let mut files = Vec::new();
    for part in parts {
        let read_error = || format!("cannot read `{}`", folder.join(part).display());
        collect_files(folder, (*part).to_owned(), &mut files).with_context(read_error)?;
    }
    files.sort();
    Ok(files)
}

fn collect_files(folder: &Path, path: String, files: &mut Vec<(String, String)>) -> io::Result<()> {
    let full_path = folder.join(&path);
    if !full_path.is_dir() {
        files.push((path, fs::read_to_string(full_path)?));
        return Ok(());
    }
    // Skip hidden files, because editors and file managers create them.
    for entry in Walk::new(&full_path, Links::Followed).entering(|folder| !folder.is_hidden()) {
        let entry = entry?;
        if !entry.kind.is_dir() && !entry.is_hidden() {
            let name = format!("{path}/{}", entry.relative.display());
            files.push((name, fs::read_to_string(entry.path)?));
        }
    }
    Ok(())
}

//! The folders that a course's `labs` names: a lab, a crate of tests, or a library for submissions.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, Result};
use confine::files::Links;
use confine::walk::Walk;
use toml::{Table, Value};

use super::FILE;

/// A crate of a course.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Crate {
    /// The name of its package.
    pub name: String,
    /// The crate's folder.
    pub folder: PathBuf,
    /// Whether submissions link it. Else it has a `LAB`, and only the judge does.
    pub is_api: bool,
}

/// Whether `folder` is a lab, or a student's package with a copy of a lab's crates.
pub fn is_lab(folder: &Path) -> bool {
    let has = |file: &str| folder.join(file).is_file();
    has(FILE) || (has("api/Cargo.toml") && has("suite/Cargo.toml"))
}

/// The crates in `folder`, each before those that depend on it.
pub fn crates(folder: &Path) -> Result<Vec<Crate>> {
    let read = |folder: PathBuf, is_api| {
        let file = folder.join("Cargo.toml");
        let shown = file.display();
        let text = fs::read_to_string(&file).with_context(|| format!("cannot read {shown}"))?;
        let manifest: Option<Table> = text.trim_start_matches('\u{feff}').parse().ok();
        let name = manifest.as_ref().and_then(|it| it.get("package")?.get("name")?.as_str());
        let name = name.with_context(|| format!("{shown} is no manifest of a package"))?;
        let path = ["metadata", "grader", "for-submissions"];
        let package = manifest.as_ref().and_then(|it| it.get("package"));
        let flag = path.iter().fold(package, |table, key| table?.get(key));
        let is_api = is_api || flag.and_then(Value::as_bool) == Some(true);
        Ok(Crate { name: name.to_owned(), folder: folder.clone(), is_api })
    };
    if is_lab(folder) {
        [read(folder.join("api"), true), read(folder.join("suite"), false)].into_iter().collect()
    } else {
        Ok(vec![read(folder.to_owned(), false)?])
    }
}

/// Whether `folder` is a library for submissions whose sources name the contract `kind`. Such a
/// library has no `lab.toml` that could list it.
pub(crate) fn is_library_with(folder: &Path, kind: &str) -> bool {
    let is_library = crates(folder).is_ok_and(|all| all.iter().all(|it| it.is_api));
    let names_it = |(_, text): &(String, String)| text.contains(&format!("{kind:?}"));
    is_library && files(folder).is_ok_and(|files| files.iter().any(names_it))
}

/// All that grading needs of `folder`, by path: neither a solution nor what was built.
pub fn files(folder: &Path) -> Result<Vec<(String, String)>> {
    let parts: &[&str] = if folder.join(FILE).is_file() {
        &[FILE, "api/Cargo.toml", "api/src", "suite/Cargo.toml", "suite/src", "starter"]
    } else if is_lab(folder) {
        &["api/Cargo.toml", "api/src", "suite/Cargo.toml", "suite/src"]
    } else {
        &["Cargo.toml", "src"]
    };
    let mut files = Vec::new();
    for part in parts {
        let failed = || format!("cannot read {}", folder.join(part).display());
        add(folder, (*part).to_owned(), &mut files).with_context(failed)?;
    }
    files.sort();
    Ok(files)
}

fn add(folder: &Path, path: String, files: &mut Vec<(String, String)>) -> io::Result<()> {
    let place = folder.join(&path);
    if !place.is_dir() {
        files.push((path, fs::read_to_string(place)?));
        return Ok(());
    }
    // Editors and file managers leave hidden files.
    for entry in Walk::new(&place, Links::Followed).entering(|folder| !folder.is_hidden()) {
        let entry = entry?;
        if !entry.kind.is_dir() && !entry.is_hidden() {
            let name = format!("{path}/{}", entry.relative.display());
            files.push((name, fs::read_to_string(entry.path)?));
        }
    }
    Ok(())
}

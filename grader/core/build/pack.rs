//! The crates that are embedded in the command: those of this workspace that a submission, its
//! harness and the command itself are built from, as a workspace of their own.
//!
//! Neither the reference solutions nor any tests are among them. Packing the unpacked files again
//! gives the same, because the command is also built from them.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use toml::{Table, Value};

/// The crates that are wanted; those that they depend on come along. A missing one is left out.
const WANTED: [&str; 4] = ["harness", "labtest", "grader", "submission-deps"];

/// Parts of a crate's folder that are packed besides its manifest, where it has them.
const PARTS: [&str; 6] = ["assets", "build.rs", "build", "src", "schema", "templates"];

/// Parts of the workspace's folder that are packed besides its manifest, where it has them.
const COMMON: [&str; 13] = [
    "Cargo.lock",
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "clippy.toml",
    "rustfmt.toml",
    "backends/go/judge",
    "backends/go/runtime",
    "backends/go/shell",
    "docs",
    // The Rafts beside them are solutions.
    "sdk/go/go.mod",
    "sdk/go/lab",
    "sdk/java/lab",
    "sdk/python/lab_server.py",
];

/// Files of these folders that stay here: a page that tells how a reference solution goes about it,
/// the frame of the book, and pages for those who have a clone.
const KEPT_BACK: [&str; 6] = [
    "docs/mapreduce.md",
    "docs/SUMMARY.md",
    "docs/book.css",
    "docs/ARCHITECTURE.md",
    "docs/CHANGELOG.md",
    "docs/CONTRIBUTING.md",
];

/// Sections of a crate's manifest that lead to what is not packed.
const TESTING: [&str; 4] = ["dev-dependencies", "test", "bench", "example"];

/// Files by their path within the workspace.
#[derive(Debug, Default)]
pub(crate) struct Pack {
    /// The files, in the order of their paths.
    pub(crate) files: BTreeMap<String, Vec<u8>>,
    /// The folders of the labs, in the order of the workspace.
    pub(crate) labs: Vec<String>,
    /// Where they come from: files, and folders as a whole.
    pub(crate) sources: Vec<PathBuf>,
}

impl Pack {
    /// Packs the workspace in `root`.
    ///
    /// # Errors
    /// When a file cannot be read or a manifest is none; the error names it.
    pub(crate) fn of(root: &Path) -> io::Result<Self> {
        let mut pack = Self::default();
        let mut workspace = pack.manifest(root, "")?;
        let crates = closure(root, &workspace)?;
        for folder in &crates {
            let mut manifest = pack.manifest(root, folder)?;
            for section in TESTING {
                manifest.remove(section);
            }
            of_platforms(&mut manifest, |table| drop(table.remove("dev-dependencies")));
            pack.put(format!("{folder}/Cargo.toml"), manifest.to_string().into_bytes());
            for part in PARTS {
                pack.add(root, &format!("{folder}/{part}"))?;
            }
        }
        narrow(&mut workspace, &crates)?;
        use_dev_settings_for_release(&mut workspace);
        let members = workspace["workspace"]["members"].as_array().into_iter().flatten();
        for lab in members.filter_map(|member| member.as_str()?.strip_suffix("/api")) {
            pack.add(root, &format!("{lab}/lab.toml"))?;
            pack.add(root, &format!("{lab}/starter"))?;
            pack.labs.push(lab.to_owned());
        }
        pack.put("Cargo.toml".to_owned(), workspace.to_string().into_bytes());
        for part in COMMON {
            pack.add(root, part)?;
        }
        Ok(pack)
    }

    fn put(&mut self, path: String, contents: Vec<u8>) {
        self.files.insert(path, contents);
    }

    /// Reads the manifest of the crate in `folder`, of the workspace if that is empty.
    fn manifest(&mut self, root: &Path, folder: &str) -> io::Result<Table> {
        let path = root.join(folder).join("Cargo.toml");
        self.sources.push(path.clone());
        parse(&path)
    }

    /// Adds the file or folder at `path`, if it is there.
    fn add(&mut self, root: &Path, path: &str) -> io::Result<()> {
        let place = root.join(path);
        if place.exists() {
            self.add_all(root, path)?;
            self.sources.push(place);
        }
        Ok(())
    }

    fn add_all(&mut self, root: &Path, path: &str) -> io::Result<()> {
        let place = root.join(path);
        if place.is_dir() {
            for entry in place.read_dir().map_err(|error| naming(&place, error))? {
                self.add_all(root, &format!("{path}/{}", entry?.file_name().to_string_lossy()))?;
            }
        } else if !KEPT_BACK.contains(&path) {
            self.put(
                path.to_owned(),
                std::fs::read(&place).map_err(|error| naming(&place, error))?,
            );
        }
        Ok(())
    }
}

/// The folders of the wanted crates, and of all those of the workspace that they depend on.
fn closure(root: &Path, workspace: &Table) -> io::Result<Vec<String>> {
    let shared = shared_dependencies(workspace);
    let mut found: Vec<String> = Vec::new();
    let mut open: Vec<String> = WANTED.map(str::to_owned).into();
    while let Some(name) = open.pop() {
        let folder = folder_of(shared, &name).unwrap_or(&name).to_owned();
        let file = root.join(&folder).join("Cargo.toml");
        if found.contains(&folder) || !file.is_file() {
            continue;
        }
        let mut manifest = parse(&file)?;
        let mut note = |table: &Table| {
            for section in ["dependencies", "build-dependencies"] {
                let dependencies = table.get(section).and_then(Value::as_table);
                let keys = dependencies.into_iter().flat_map(Table::keys);
                open.extend(keys.filter(|key| folder_of(shared, key).is_some()).cloned());
            }
        };
        note(&manifest);
        of_platforms(&mut manifest, |table| note(table));
        found.push(folder);
    }
    found.sort();
    Ok(found)
}

/// Does something with each table of what is needed on some platforms only.
fn of_platforms(manifest: &mut Table, to_do: impl FnMut(&mut Table)) {
    let platforms = manifest.get_mut("target").and_then(Value::as_table_mut);
    let tables = platforms.into_iter().flatten().filter_map(|(_, table)| table.as_table_mut());
    tables.for_each(to_do);
}

/// Leaves only `crates` in the workspace.
fn narrow(workspace: &mut Table, crates: &[String]) -> io::Result<()> {
    let broken = || io::Error::other("the workspace's Cargo.toml has no members");
    let table = workspace.get_mut("workspace").and_then(Value::as_table_mut).ok_or_else(broken)?;
    table.remove("default-members");
    let members = table.get_mut("members").and_then(Value::as_array_mut).ok_or_else(broken)?;
    let is_packed = |folder: &str| crates.iter().any(|known| known == folder);
    members.retain(|member| member.as_str().is_some_and(is_packed));
    if let Some(shared) = table.get_mut("dependencies").and_then(Value::as_table_mut) {
        shared.retain(|_, dependency| {
            dependency.get("path").and_then(Value::as_str).is_none_or(is_packed)
        });
    }
    Ok(())
}

/// Replaces the release profile with a copy of the dev profile.
///
/// An installed command builds the unpacked toolkit with `--release` while a student waits for the
/// first verdict. Optimizing every crate would make that wait longer.
fn use_dev_settings_for_release(workspace: &mut Table) {
    if let Some(profiles) = workspace.get_mut("profile").and_then(Value::as_table_mut)
        && let Some(dev) = profiles.get("dev").cloned()
    {
        profiles.insert("release".to_owned(), dev);
    }
}

fn shared_dependencies(workspace: &Table) -> Option<&Table> {
    workspace.get("workspace")?.get("dependencies")?.as_table()
}

/// Where the crate of this name lies, if it is one of the workspace.
fn folder_of<'a>(shared: Option<&'a Table>, name: &str) -> Option<&'a str> {
    shared?.get(name)?.get("path")?.as_str()
}

fn parse(path: &Path) -> io::Result<Table> {
    let text = std::fs::read_to_string(path).map_err(|error| naming(path, error))?;
    text.parse().map_err(|error| naming(path, io::Error::other(error)))
}

fn naming(path: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

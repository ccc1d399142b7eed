//! Collects the crates that are embedded in the `grader` command into a standalone workspace. These
//! are the crates needed to build a submission, its harness and the command itself.
//!
//! Reference solutions and tests are excluded. Packing the unpacked files again gives the same
//! result, because the command is also built from the unpacked files.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use flate2::{Compression, GzBuilder};
use toml::{Table, Value};

/// The crates to embed, together with their dependencies in the workspace. A crate that does not
/// exist is skipped.
const ROOT_CRATES: [&str; 4] = ["harness", "labtest", "grader", "submission-deps"];

/// Files and folders of each crate that are packed in addition to its manifest, if they exist. A
/// crate's README is the front page of its API documentation.
const CRATE_PATHS: [&str; 7] =
    ["README.md", "assets", "build.rs", "build", "src", "schema", "templates"];

/// Files and folders of the workspace that are packed in addition to its manifest, if they exist.
const WORKSPACE_PATHS: [&str; 14] = [
    "Cargo.lock",
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "clippy.toml",
    "rustfmt.toml",
    "grader/go/inspector",
    "grader/go/judge",
    "grader/go/runtime",
    "grader/go/shell",
    "docs",
    // Pack only the libraries from `sdk/`, because the Raft implementations next to them are
    // solutions.
    "sdk/go/go.mod",
    "sdk/go/lab",
    "sdk/java/lab",
    "sdk/python/lab_server.py",
];

/// Files in packed folders that are excluded from the pack. The list contains the manual's layout
/// files, and pages for people who have cloned the repository.
const EXCLUDED_FILES: [&str; 5] = [
    "docs/SUMMARY.md",
    "docs/book.css",
    "docs/ARCHITECTURE.md",
    "docs/CHANGELOG.md",
    "docs/CONTRIBUTING.md",
];

/// Sections that are removed from each crate's manifest, because they refer to files or crates that
/// are not packed.
const TEST_ONLY_SECTIONS: [&str; 4] = ["dev-dependencies", "test", "bench", "example"];

/// The toolkit files that are embedded in the `grader` command.
#[derive(Debug, Default)]
pub(crate) struct Pack {
    /// The content of each packed file, keyed by its path in the workspace.
    pub(crate) files: BTreeMap<String, Vec<u8>>,
    /// The files and folders that were read to create the pack. A folder stands for all files in
    /// it.
    pub(crate) sources: Vec<PathBuf>,
}

impl Pack {
    /// Packs the workspace in `root`.
    ///
    /// # Errors
    /// Fails if a file cannot be read or a manifest is invalid. The error message includes the
    /// path.
    pub(crate) fn from_workspace(root: &Path) -> io::Result<Self> {
        let mut pack = Self::default();
        let mut workspace = pack.read_manifest(root, "")?;
        let crates = dependency_closure(root, &workspace)?;
        for folder in &crates {
            let mut manifest = pack.read_manifest(root, folder)?;
            for section in TEST_ONLY_SECTIONS {
                manifest.remove(section);
            }
            for_each_target_table(&mut manifest, |table| drop(table.remove("dev-dependencies")));
            pack.insert_file(format!("{folder}/Cargo.toml"), manifest.to_string().into_bytes());
            for part in CRATE_PATHS {
                pack.add_if_exists(root, &format!("{folder}/{part}"))?;
            }
        }
        retain_crates(&mut workspace, &crates)?;
        use_dev_settings_for_release(&mut workspace);
        let members = workspace["workspace"]["members"].as_array().into_iter().flatten();
        for lab in members.filter_map(|member| member.as_str()?.strip_suffix("/api")) {
            pack.add_if_exists(root, &format!("{lab}/lab.toml"))?;
            pack.add_if_exists(root, &format!("{lab}/starter"))?;
        }
        pack.insert_file("Cargo.toml".to_owned(), workspace.to_string().into_bytes());
        for part in WORKSPACE_PATHS {
            pack.add_if_exists(root, part)?;
        }
        Ok(pack)
    }

    /// Returns the files as a `.tar.gz` archive. The same files always give the same bytes.
    pub(crate) fn to_archive(&self) -> io::Result<Vec<u8>> {
        let mut tar = tar::Builder::new(GzBuilder::new().write(Vec::new(), Compression::default()));
        for (path, contents) in &self.files {
            let mut header = tar::Header::new_ustar();
            header.set_size(contents.len() as u64);
            header.set_mode(0o644);
            header.set_mtime(1);
            tar.append_data(&mut header, path, contents.as_slice())?;
        }
        tar.into_inner()?.finish()
    }

    fn insert_file(&mut self, path: String, contents: Vec<u8>) {
        self.files.insert(path, contents);
    }

    /// Reads the manifest of the crate in `folder`, or the workspace manifest if `folder` is empty.
    fn read_manifest(&mut self, root: &Path, folder: &str) -> io::Result<Table> {
        let path = root.join(folder).join("Cargo.toml");
        self.sources.push(path.clone());
        parse_toml_file(&path)
    }

    /// Adds the file or folder at `path` to the pack, if it exists.
    fn add_if_exists(&mut self, root: &Path, path: &str) -> io::Result<()> {
        let full_path = root.join(path);
        if full_path.exists() {
            self.add_recursively(root, path)?;
            self.sources.push(full_path);
        }
        Ok(())
    }

    fn add_recursively(&mut self, root: &Path, path: &str) -> io::Result<()> {
        let full_path = root.join(path);
        if full_path.is_dir() {
            for entry in full_path.read_dir().map_err(|error| error_with_path(&full_path, error))? {
                self.add_recursively(
                    root,
                    &format!("{path}/{}", entry?.file_name().to_string_lossy()),
                )?;
            }
        } else if !EXCLUDED_FILES.contains(&path) {
            self.insert_file(
                path.to_owned(),
                std::fs::read(&full_path).map_err(|error| error_with_path(&full_path, error))?,
            );
        }
        Ok(())
    }
}

/// Returns the sorted folders of `ROOT_CRATES` and of all workspace crates that they depend on,
/// directly or indirectly.
fn dependency_closure(root: &Path, workspace: &Table) -> io::Result<Vec<String>> {
    let shared = shared_dependencies(workspace);
    let mut folders: Vec<String> = Vec::new();
    let mut pending_crates: Vec<String> = ROOT_CRATES.map(str::to_owned).into();
    while let Some(name) = pending_crates.pop() {
        let folder = crate_folder(shared, &name).unwrap_or(&name).to_owned();
        let file = root.join(&folder).join("Cargo.toml");
        if folders.contains(&folder) || !file.is_file() {
            continue;
        }
        let mut manifest = parse_toml_file(&file)?;
        let mut enqueue_dependencies = |table: &Table| {
            for section in ["dependencies", "build-dependencies"] {
                let dependencies = table.get(section).and_then(Value::as_table);
                let keys = dependencies.into_iter().flat_map(Table::keys);
                pending_crates
                    .extend(keys.filter(|key| crate_folder(shared, key).is_some()).cloned());
            }
        };
        enqueue_dependencies(&manifest);
        for_each_target_table(&mut manifest, |table| enqueue_dependencies(table));
        folders.push(folder);
    }
    folders.sort();
    Ok(folders)
}

/// Calls `callback` on each platform-specific `[target.*]` table of `manifest`.
fn for_each_target_table(manifest: &mut Table, callback: impl FnMut(&mut Table)) {
    let platforms = manifest.get_mut("target").and_then(Value::as_table_mut);
    let tables = platforms.into_iter().flatten().filter_map(|(_, table)| table.as_table_mut());
    tables.for_each(callback);
}

/// Removes from the workspace manifest all members and path dependencies that are not in `crates`.
fn retain_crates(workspace: &mut Table, crates: &[String]) -> io::Result<()> {
    let no_members_error =
        || io::Error::other("the workspace's Cargo.toml has no `members` list in [workspace]");
    let table = workspace
        .get_mut("workspace")
        .and_then(Value::as_table_mut)
        .ok_or_else(no_members_error)?;
    table.remove("default-members");
    let members =
        table.get_mut("members").and_then(Value::as_array_mut).ok_or_else(no_members_error)?;
    let is_packed = |folder: &str| crates.iter().any(|packed_folder| packed_folder == folder);
    members.retain(|member| member.as_str().is_some_and(is_packed));
    if let Some(shared) = table.get_mut("dependencies").and_then(Value::as_table_mut) {
        shared.retain(|_, dependency| {
            dependency.get("path").and_then(Value::as_str).is_none_or(is_packed)
        });
    }
    Ok(())
}

/// Replaces the release profile with a copy of the dev profile. Keeps the release settings of each
/// package that the dev profile does not list.
///
/// Drops the release settings that lower a package's `opt-level` for `cargo install`. They would
/// override the level in `optimized.toml`.
///
/// An installed command builds the unpacked toolkit with `--release` while a student waits for the
/// first verdict. Optimizing every crate would make that wait longer.
fn use_dev_settings_for_release(workspace: &mut Table) {
    if let Some(profiles) = workspace.get_mut("profile").and_then(Value::as_table_mut)
        && let Some(mut release) = profiles.get("dev").and_then(Value::as_table).cloned()
    {
        let packages_in =
            |profile: &str| profiles.get(profile)?.get("package")?.as_table().cloned();
        let mut packages = packages_in("release").unwrap_or_default();
        packages.retain(|_, settings| {
            !matches!(settings.get("opt-level"), Some(Value::Integer(0 | 1)))
        });
        packages.extend(packages_in("dev").unwrap_or_default());
        release.insert("package".to_owned(), packages.into());
        profiles.insert("release".to_owned(), release.into());
    }
}

fn shared_dependencies(workspace: &Table) -> Option<&Table> {
    workspace.get("workspace")?.get("dependencies")?.as_table()
}

/// Returns the folder of the crate `name`, or `None` if the crate is not a path dependency of the
/// workspace.
fn crate_folder<'a>(shared: Option<&'a Table>, name: &str) -> Option<&'a str> {
    shared?.get(name)?.get("path")?.as_str()
}

fn parse_toml_file(path: &Path) -> io::Result<Table> {
    let text = std::fs::read_to_string(path).map_err(|error| error_with_path(path, error))?;
    text.parse().map_err(|error| error_with_path(path, io::Error::other(error)))
}

fn error_with_path(path: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

//! Supports the additional libraries that a course allows submissions to use.
//!
//! This module generates a package in the target folder that depends on both the default and the
//! additional libraries, so that cargo resolves and builds them together.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use toml::{Table, Value};
use xxhash_rust::xxh3::xxh3_64;

use super::cargo::PROFILE;
use super::manifest::Manifest;
use super::names::{HARNESS, REFERENCE, SHARED_FEATURES, SUBMISSION_DEPS};
use crate::exit::Result;
use crate::files::write_if_changed;
use crate::machine;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;

/// Name of the generated package.
pub(super) const PACKAGE_NAME: &str = "more";

/// Returns the names of the dependencies in `settings` if the toolkit's own workspace provides all
/// of them. Otherwise returns `None`. Using that workspace is faster, because a separate workspace
/// makes cargo compile all of the toolkit's crates again.
pub(super) fn provided_by_workspace(
    toolkit: &Toolkit,
    settings: &BuildSettings,
) -> Option<Vec<String>> {
    let name_if_provided = |(name, dependency): (&String, &Value)| {
        let dependency = dependency.as_table()?;
        let is_provided = is_member(toolkit, name, dependency)
            || shared_dependency(toolkit, name).as_ref() == Some(dependency);
        is_provided.then(|| name.clone())
    };
    settings.dependencies.iter().map(name_if_provided).collect()
}

/// Returns whether `dependency` is the toolkit's package `name`, without extra features or other
/// keys.
fn is_member(toolkit: &Toolkit, name: &str, dependency: &Table) -> bool {
    let mut keys = dependency.clone();
    keys.retain(|key, value| key != "features" || *value != Value::Array(Vec::new()));
    let path = keys.remove("path");
    let path = path.as_ref().and_then(Value::as_str).map(Path::new);
    keys.is_empty() && path == Some(&toolkit.package_folder(name))
}

/// Returns the version and the features with which the package `shared-features` depends on the
/// crate `name`. Every build of the toolkit includes the dependencies of `shared-features`. For
/// example, the MapReduce reference solution gets `rustix` this way.
fn shared_dependency(toolkit: &Toolkit, name: &str) -> Option<Table> {
    let manifest = |folder: &Path| -> Option<Table> {
        std::fs::read_to_string(folder.join(Manifest::FILE)).ok()?.parse().ok()
    };
    let (workspace, shared) =
        (manifest(toolkit.root())?, manifest(&toolkit.package_folder(SHARED_FEATURES))?);
    let mut dependency = workspace.get("workspace")?.get("dependencies")?.get(name)?.clone();
    let added_features = shared.get("dependencies")?.get(name)?.get("features")?.as_array()?;
    dependency.get_mut("features")?.as_array_mut()?.extend(added_features.iter().cloned());
    dependency.as_table().cloned()
}

/// Writes the generated package and returns the path of its `Cargo.toml`. The package also depends
/// on the toolkit's `packages`.
pub(super) fn write_package(
    toolkit: &Toolkit,
    settings: &BuildSettings,
    packages: &[String],
) -> Result<PathBuf> {
    let path = |package: &str| {
        let path = toolkit.package_folder(package).to_string_lossy().into_owned();
        Value::from(Table::from_iter([("path".to_owned(), Value::from(path))]))
    };
    let mut dependencies = settings.dependencies.clone();
    for package_name in packages.iter().map(String::as_str).chain([SUBMISSION_DEPS, HARNESS]) {
        dependencies.insert(package_name.to_owned(), path(package_name));
    }
    if toolkit.reference_folder().is_some() {
        dependencies.insert(REFERENCE.to_owned(), path(REFERENCE));
    }
    let package = Table::from_iter([
        ("name".to_owned(), Value::from(PACKAGE_NAME)),
        ("version".to_owned(), Value::from("0.0.0")),
        ("edition".to_owned(), Value::from("2024")),
        ("publish".to_owned(), Value::from(false)),
    ]);
    let mut manifest = Table::from_iter([
        ("package".to_owned(), Value::from(package)),
        ("dependencies".to_owned(), Value::from(dependencies)),
        ("workspace".to_owned(), Value::from(Table::new())),
    ]);
    let root = std::fs::read_to_string(toolkit.root().join(Manifest::FILE)).unwrap_or_default();
    if let Some(mut profile) =
        root.parse::<Table>().ok().and_then(|mut workspace| workspace.remove("profile"))
    {
        // Optimize the course's libraries, because submissions spend CPU time in them. Cargo may
        // build a second copy of a library for use by macros. The optimization level also
        // distinguishes these two copies.
        if let Some(level) = profile.get_mut(PROFILE).and_then(|active| active.get_mut("opt-level"))
            && level.as_integer() == Some(0)
        {
            *level = Value::from(1);
        }
        manifest.insert("profile".to_owned(), profile);
    }
    let mut text = String::from("# Written by grader; changes are lost.\n\n");
    let _ = write!(text, "{manifest}");
    let folder = toolkit.cache_root().join(format!("more-{:016x}", xxh3_64(text.as_bytes())));
    let write = || -> std::io::Result<PathBuf> {
        std::fs::create_dir_all(folder.join("src"))?;
        let file = folder.join(Manifest::FILE);
        write_if_changed(&file, &text)?;
        write_if_changed(&folder.join("src/lib.rs"), "//! What a course allows besides.\n")?;
        // Start from the toolkit's lock file, so that shared dependencies have the same versions.
        // Cargo adds the missing entries.
        let lock = std::fs::read_to_string(toolkit.root().join("Cargo.lock")).unwrap_or_default();
        let is_damaged = super::lock_file::LockFile::read(&folder.join("Cargo.lock")).is_err();
        if write_if_changed(&folder.join("toolkit.lock"), &lock)? || is_damaged {
            write_if_changed(&folder.join("Cargo.lock"), &lock)?;
        }
        Ok(file)
    };
    write().map_err(|error| {
        machine::fault(
            format_args!(
                "cannot write the generated package for the course's [build.dependencies] to `{}`",
                folder.display()
            ),
            error,
        )
    })
}

//! Reads the dependencies of reference solutions and audit entries from their `Cargo.toml` files.
//! An audit entry is a correct or deliberately buggy solution that the audit tests.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, anyhow, bail, ensure};
use toml::{Table, Value};

use crate::build::manifest::Manifest;
use crate::lab::Labs;
use crate::plan::toolkit::Toolkit;

/// Returns the packages that all submissions may depend on, with their features.
pub(super) fn common_dependencies(toolkit: &Toolkit) -> Result<BTreeMap<String, Vec<String>>> {
    let manifest = read_toml(&toolkit.package_folder("submission-deps").join(Manifest::FILE))?;
    // Include the optional dependencies of `submission-deps`, because they are enabled by default.
    let entries = manifest.get("dependencies").and_then(Value::as_table).into_iter().flatten();
    let mut packages: BTreeMap<_, _> =
        entries.map(|(name, value)| (name.clone(), string_array(value.get("features")))).collect();
    let apis = Labs::all().iter().flat_map(|lab| &lab.crates).filter(|lab_crate| lab_crate.is_api);
    packages.extend(apis.map(|api| (api.name.clone(), Vec::new())));
    Ok(packages)
}

/// Returns the non-optional dependencies of `manifest`, with their features.
pub(super) fn required_dependencies(manifest: &Table) -> BTreeMap<String, Vec<String>> {
    let features = |value: &Value| string_array(value.get("features"));
    required_entries(manifest).map(|(name, value)| (name.clone(), features(value))).collect()
}

/// Returns the non-optional entries of the `[dependencies]` table of `manifest`.
fn required_entries(manifest: &Table) -> impl Iterator<Item = (&String, &Value)> {
    let entries = manifest.get("dependencies").and_then(Value::as_table);
    let is_optional = |value: &Value| value.get("optional").and_then(Value::as_bool) == Some(true);
    entries.into_iter().flatten().filter(move |(_, value)| !is_optional(value))
}

/// Returns the dependencies of the package in `folder` that are not available to all submissions.
/// The table has the format of `[build.dependencies]` in `grader.toml`.
///
/// # Errors
/// Returns an error if such a dependency has no version or does not come from the public registry.
/// The message contains the manifest's path.
pub(super) fn extra_dependencies(folder: &Path, toolkit: &Toolkit) -> Result<Table> {
    let file = folder.join(Manifest::FILE);
    let (manifest, common) = (read_toml(&file)?, common_dependencies(toolkit)?);
    let package = |name: &str, value: &Value| {
        value.get("package").and_then(Value::as_str).unwrap_or(name).to_owned()
    };
    let mut extra = Table::new();
    for (name, value) in required_entries(&manifest) {
        if common.contains_key(&package(name, value)) {
            continue;
        }
        // Require a version from the public registry, so that the dependency is the same for
        // everybody who runs the audit.
        let error_prefix = format!("{}: the dependency `{name}`", file.display());
        let origins = ["git", "path", "registry", "registry-index", "workspace"];
        if let Some(origin) = origins.iter().find(|origin| value.get(**origin).is_some()) {
            bail!(
                "{error_prefix} must come from the public registry (crates.io). Remove its \
                 `{origin}` key"
            );
        }
        ensure!(
            value.get("version").unwrap_or(value).as_str().is_some_and(|version| version != "*"),
            "{error_prefix} needs a version other than `*`. You may omit the version only for \
             crates that are available to all submissions"
        );
        extra.insert(name.clone(), value.clone());
    }
    Ok(extra)
}

/// Adds the dependencies `extra` of the audit entry `entry` to `merged`.
///
/// # Errors
/// Returns an error if `merged` already contains a different dependency with the same name.
pub(crate) fn merge(merged: &mut Table, entry: &str, extra: &Table) -> Result<()> {
    for (name, wanted) in extra {
        if let Some(other) = merged.insert(name.clone(), wanted.clone()) {
            ensure!(
                other == *wanted,
                "`{entry}` depends on `{name} = {wanted}`, but another solution in this audit \
                 depends on `{name} = {other}`. Make the two dependencies identical, or audit the \
                 solutions separately with `--only`"
            );
        }
    }
    Ok(())
}

/// Returns the strings in the TOML array `list`, or an empty vector if `list` is not an array.
pub(super) fn string_array(list: Option<&Value>) -> Vec<String> {
    let list = list.and_then(Value::as_array);
    list.into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Reads and parses a TOML file.
pub(super) fn read_toml(file: &Path) -> Result<Table> {
    let text = fs::read_to_string(file).with_context(|| file.display().to_string())?;
    text.parse()
        .map_err(|error: toml::de::Error| anyhow!("{}: {}", file.display(), error.message()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMON_MANIFEST: &str = "[dependencies]\nserde = '1'\nlabrt = { path = '../labrt' }\n";

    /// Returns the extra dependencies of a package that declares `dependencies`, in a toolkit whose
    /// common dependencies are `serde` and `labrt`.
    fn extra_dependencies_of(dependencies: &str) -> Result<Table, String> {
        let root = tempfile::tempdir().expect("a folder");
        let write = |package: &str, text: &str| {
            fs::create_dir(root.path().join(package)).expect("made");
            fs::write(root.path().join(package).join(Manifest::FILE), text).expect("written");
        };
        write("submission-deps", COMMON_MANIFEST);
        write("mine", &format!("[package]\nname = 'mine'\n[dependencies]\n{dependencies}"));
        let toolkit = Toolkit::new(root.path().to_owned(), root.path().join("target"));
        extra_dependencies(&root.path().join("mine"), &toolkit)
            .map_err(|error| error.to_string().replace(&format!("{}/", root.path().display()), ""))
    }

    #[test]
    fn extra_dependencies_exclude_shared_and_optional_crates() {
        let text = "serde = '*'\nlabrt = { path = '../x' }\nbig = '2'\njson = { package = 'serde', \
                    version = '1' }\nother = { package = 'raft', version = '0.7', default-features \
                    = false, features = ['f'] }\nnot-now = { version = '1', optional = true }";
        let expected = "big = '2'\n[other]\npackage = 'raft'\nversion = '0.7'\n\
                        default-features = false\nfeatures = ['f']";
        assert_eq!(extra_dependencies_of(text), Ok(expected.parse().expect("a table")));
    }

    #[test]
    fn extra_dependency_must_have_a_version_on_crates_io() {
        let error_for = |text: &str| extra_dependencies_of(text).expect_err("wrong");
        assert_eq!(
            error_for("big = { git = 'x', version = '1' }"),
            "mine/Cargo.toml: the dependency `big` must come from the public registry (crates.io). \
             Remove its `git` key"
        );
        let no_version_error = "mine/Cargo.toml: the dependency `big` needs a version other than \
                                `*`. You may omit the version only for crates that are available \
                                to all submissions";
        assert_eq!(error_for("big = '*'"), no_version_error);
        assert_eq!(error_for("big = { features = ['f'] }"), no_version_error);
    }

    #[test]
    fn merging_dependencies_rejects_two_versions_of_the_same_crate() {
        let mut merged: Table = "big = '1'".parse().expect("a table");
        let same = merged.clone();
        merge(&mut merged, "raft/a", &same).expect("the same");
        let other = "big = '2'".parse().expect("a table");
        assert_eq!(
            merge(&mut merged, "raft/b", &other).expect_err("two versions").to_string(),
            "`raft/b` depends on `big = \"2\"`, but another solution in this audit depends on `big \
             = \"1\"`. Make the two dependencies identical, or audit the solutions separately with \
             `--only`"
        );
    }
}

//! Dependencies of packages of the toolkit and of its corpus, according to their `Cargo.toml`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result, anyhow, bail, ensure};
use toml::{Table, Value};

use crate::build::manifest::Manifest;
use crate::lab::Labs;
use crate::plan::toolkit::Toolkit;

/// Packages that all submissions may depend on, with their features.
pub(super) fn common(toolkit: &Toolkit) -> Result<BTreeMap<String, Vec<String>>> {
    let manifest = table(&toolkit.package("submission-deps").join(Manifest::FILE))?;
    // Its optional dependencies are on by default.
    let all = manifest.get("dependencies").and_then(Value::as_table).into_iter().flatten();
    let mut all: BTreeMap<_, _> =
        all.map(|(name, value)| (name.clone(), strings(value.get("features")))).collect();
    let apis = Labs::all().each().flat_map(|lab| &lab.crates).filter(|own| own.is_api);
    all.extend(apis.map(|api| (api.name.clone(), Vec::new())));
    Ok(all)
}

/// The dependencies that are always there, with their features.
pub(super) fn needed(manifest: &Table) -> BTreeMap<String, Vec<String>> {
    let features = |value: &Value| strings(value.get("features"));
    always(manifest).map(|(name, value)| (name.clone(), features(value))).collect()
}

/// The same, as they stand in the manifest.
fn always(manifest: &Table) -> impl Iterator<Item = (&String, &Value)> {
    let all = manifest.get("dependencies").and_then(Value::as_table);
    let is_optional = |value: &Value| value.get("optional").and_then(Value::as_bool) == Some(true);
    all.into_iter().flatten().filter(move |(_, value)| !is_optional(value))
}

/// Dependencies of the whole package in `folder` that are not common to all submissions, in the
/// form of `[build.dependencies]` in `grader.toml`.
///
/// # Errors
/// A message that names the file and says what is wrong with one of them.
pub(super) fn brought(folder: &Path, toolkit: &Toolkit) -> Result<Table> {
    let file = folder.join(Manifest::FILE);
    let (manifest, common) = (table(&file)?, common(toolkit)?);
    let package = |name: &str, value: &Value| {
        value.get("package").and_then(Value::as_str).unwrap_or(name).to_owned()
    };
    let mut brought = Table::new();
    for (name, value) in always(&manifest) {
        if common.contains_key(&package(name, value)) {
            continue;
        }
        // Where it comes from is the same for everybody who runs the audit, and its version is
        // known.
        let wrong = format!("{}: `{name}`", file.display());
        let origins = ["git", "path", "registry", "registry-index", "workspace"];
        if let Some(origin) = origins.iter().find(|origin| value.get(**origin).is_some()) {
            bail!("{wrong} does not come from the public registry; remove `{origin}`");
        }
        ensure!(
            value.get("version").unwrap_or(value).as_str().is_some_and(|version| version != "*"),
            "{wrong} needs a version; only crates that every submission may use need none"
        );
        brought.insert(name.clone(), value.clone());
    }
    Ok(brought)
}

/// Adds to `all` what `entry` has `brought`.
///
/// # Errors
/// When something else has that name already.
pub(crate) fn add(all: &mut Table, entry: &str, brought: &Table) -> Result<()> {
    for (name, wanted) in brought {
        if let Some(other) = all.insert(name.clone(), wanted.clone()) {
            ensure!(
                other == *wanted,
                "{entry} depends on `{name} = {wanted}`, but another entry of this audit on \
                 `{name} = {other}`; audit them separately with --only"
            );
        }
    }
    Ok(())
}

/// The texts of a list.
pub(super) fn strings(list: Option<&Value>) -> Vec<String> {
    let list = list.and_then(Value::as_array);
    list.into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Reads a TOML file.
pub(super) fn table(file: &Path) -> Result<Table> {
    let text = fs::read_to_string(file).with_context(|| file.display().to_string())?;
    text.parse()
        .map_err(|error: toml::de::Error| anyhow!("{}: {}", file.display(), error.message()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMON: &str = "[dependencies]\nserde = '1'\nlabrt = { path = '../labrt' }\n";

    /// Dependencies that a package with these `dependencies` brings along, where serde and labrt
    /// are common.
    fn brought_by(dependencies: &str) -> Result<Table, String> {
        let root = tempfile::tempdir().expect("a folder");
        let write = |package: &str, text: &str| {
            fs::create_dir(root.path().join(package)).expect("made");
            fs::write(root.path().join(package).join(Manifest::FILE), text).expect("written");
        };
        write("submission-deps", COMMON);
        write("mine", &format!("[package]\nname = 'mine'\n[dependencies]\n{dependencies}"));
        let toolkit = Toolkit::at(root.path().to_owned(), root.path().join("target"));
        brought(&root.path().join("mine"), &toolkit)
            .map_err(|why| why.to_string().replace(&format!("{}/", root.path().display()), ""))
    }

    #[test]
    fn a_package_brings_along_what_is_not_common() {
        let text = "serde = '*'\nlabrt = { path = '../x' }\nbig = '2'\njson = { package = 'serde', \
                    version = '1' }\nother = { package = 'raft', version = '0.7', default-features \
                    = false, features = ['f'] }\nnot-now = { version = '1', optional = true }";
        let expected = "big = '2'\n[other]\npackage = 'raft'\nversion = '0.7'\n\
                        default-features = false\nfeatures = ['f']";
        assert_eq!(brought_by(text), Ok(expected.parse().expect("a table")));
    }

    #[test]
    fn what_is_brought_along_is_a_version_that_everybody_can_get() {
        let wrong = |text: &str| brought_by(text).expect_err("wrong");
        assert_eq!(
            wrong("big = { git = 'x', version = '1' }"),
            "mine/Cargo.toml: `big` does not come from the public registry; remove `git`"
        );
        let without = "mine/Cargo.toml: `big` needs a version; only crates that every submission \
                       may use need none";
        assert_eq!(wrong("big = '*'"), without);
        assert_eq!(wrong("big = { features = ['f'] }"), without);
    }

    #[test]
    fn two_entries_may_not_want_one_name_for_different_things() {
        let mut all: Table = "big = '1'".parse().expect("a table");
        let same = all.clone();
        add(&mut all, "raft/a", &same).expect("the same");
        let other = "big = '2'".parse().expect("a table");
        assert_eq!(
            add(&mut all, "raft/b", &other).expect_err("two versions").to_string(),
            "raft/b depends on `big = \"2\"`, but another entry of this audit on `big = \"1\"`; \
             audit them separately with --only"
        );
    }
}

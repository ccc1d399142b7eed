//! Loads the reference solutions. `grader audit` modifies them to create the solutions that it
//! tests.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, bail};
use toml::{Table, Value};

use super::changes::SourceFiles;
use super::dependencies::{common_dependencies, read_toml, required_dependencies, string_array};
use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::lab::Lab;
use crate::plan::toolkit::Toolkit;

/// The reference solution of a lab.
#[derive(Debug)]
pub(crate) struct Reference {
    /// The source files of the reference solution, without its `Cargo.toml`.
    pub(crate) sources: SourceFiles,
    edition: String,
    /// The non-optional dependencies of the reference solution, with their features.
    dependencies: BTreeMap<String, Vec<String>>,
}

impl Reference {
    /// Reads the reference solution of `lab`.
    ///
    /// # Errors
    /// Returns an error if the reference solution is missing or invalid.
    pub(crate) fn read(toolkit: &Toolkit, lab: &Lab) -> Result<Self> {
        let course_folder = lab.folder.as_ref().map(|folder| folder.join("reference"));
        let folder = course_folder.unwrap_or_else(|| toolkit.package_folder(lab.name));
        let manifest = read_toml(&folder.join(Manifest::FILE))?;
        let sources = Sources::read(&folder)
            .map_err(|refusals| anyhow!("{}/{}", folder.display(), refusals[0]))?;
        let is_source = |(file, _): &(PathBuf, String)| file != Path::new(Manifest::FILE);
        Ok(Self {
            edition: sources.manifest.edition.clone(),
            sources: sources.files.into_iter().filter(is_source).collect(),
            dependencies: required_dependencies(&manifest),
        })
    }

    /// Returns the text of a `Cargo.toml` for a package called `name`, with the edition and the
    /// dependencies of this reference solution.
    pub(crate) fn manifest(&self, name: &str) -> String {
        let edition = &self.edition;
        let mut text =
            format!("[package]\nname = {name:?}\nedition = {edition:?}\n\n[dependencies]\n");
        for (name, features) in &self.dependencies {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{name} = {{ version = \"*\", features = {features:?} }}");
        }
        text
    }

    /// Returns the dependencies of the reference solution that are not available to all
    /// submissions. The table has the format of `[build.dependencies]` in `grader.toml`.
    pub(crate) fn extra_dependencies(&self, toolkit: &Toolkit) -> Result<Table> {
        let common = common_dependencies(toolkit)?;
        let workspace = read_toml(&toolkit.root().join(Manifest::FILE))?;
        let versions = workspace
            .get("workspace")
            .and_then(|workspace| workspace.get("dependencies"))
            .and_then(Value::as_table);
        let mut extra = Table::new();
        for (name, features) in
            self.dependencies.iter().filter(|(name, _)| !common.contains_key(*name))
        {
            let mut spec = match versions.and_then(|versions| versions.get(name)) {
                Some(Value::Table(spec)) => spec.clone(),
                Some(version) => Table::from_iter([("version".to_owned(), version.clone())]),
                None => bail!(
                    "the reference solution depends on `{name}`, but `[workspace.dependencies]` in \
                     the toolkit's `Cargo.toml` does not list that crate"
                ),
            };
            if let Some(path) = spec.get_mut("path") {
                *path = toolkit.package_folder(name).to_string_lossy().as_ref().into();
            }
            let mut all_features: Vec<String> = string_array(spec.get("features"));
            all_features.extend(
                features
                    .iter()
                    .filter(|feature| !all_features.contains(feature))
                    .cloned()
                    .collect::<Vec<_>>(),
            );
            spec.insert("features".to_owned(), all_features.into());
            extra.insert(name.clone(), spec.into());
        }
        Ok(extra)
    }
}

#[cfg(test)]
impl Reference {
    /// Creates a reference solution that has the given `sources` and no dependencies.
    pub(crate) fn from_sources(sources: SourceFiles) -> Self {
        Self { sources, edition: "2024".to_owned(), dependencies: BTreeMap::new() }
    }
}

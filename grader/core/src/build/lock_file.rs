//! Reads a `Cargo.lock`, to find the compiled libraries that a package depends on.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use semver::Version;
use serde::Deserialize;

use super::allowed;
use super::cargo::{Artifact, BuildOutputs};
use super::manifest::Dependency;
use crate::exit::{Result, SETUP, Stop};

/// A compiled library that a submission may depend on.
#[derive(Clone, Debug)]
pub(super) struct Library {
    /// Path of the compiled library file.
    pub(super) file: PathBuf,
    pub(super) version: Version,
    /// The cargo features that the library was built with.
    pub(super) features: Vec<String>,
    /// The same package in an older, incompatible version, if the toolkit provides that one, too.
    pub(super) older: Option<Box<Self>>,
}

impl Library {
    /// Describes a library whose version and features are never checked.
    pub(super) fn from_file(file: PathBuf) -> Self {
        Self { file, version: Version::new(0, 0, 0), features: Vec::new(), older: None }
    }

    /// Returns this library and its older versions, newest first.
    pub(super) fn versions(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |library| library.older.as_deref())
    }

    /// Returns the newest version that `dependency` accepts. If it accepts none, returns the newest
    /// version, so that an error message recommends that version.
    pub(super) fn version_for(&self, dependency: &Dependency) -> &Self {
        self.versions()
            .find(|library| allowed::accepts(dependency, &library.version))
            .unwrap_or(self)
    }

    /// Points this library and its older versions to the files of the same names in `folder`.
    pub(super) fn relocate(&mut self, folder: &Path) {
        self.file = folder.join(self.file.file_name().unwrap_or_default());
        if let Some(older) = &mut self.older {
            older.relocate(folder);
        }
    }
}

/// A parsed `Cargo.lock`, which records the exact version of each package's dependencies.
#[derive(Debug, Deserialize)]
pub(super) struct LockFile {
    package: Vec<LockedPackage>,
}

#[derive(Debug, Deserialize)]
struct LockedPackage {
    name: String,
    version: String,
    /// The registry or repository of the package, or `None` for a package in a local folder.
    source: Option<String>,
    #[serde(default)]
    dependencies: Vec<String>,
}

impl LockFile {
    pub(super) fn read(file: &Path) -> Result<Self> {
        let failed = |reason: String| {
            Stop::new(SETUP, format!("cannot read `{}`: {reason}", file.display()))
        };
        let text = std::fs::read_to_string(file).map_err(|error| failed(error.to_string()))?;
        toml::from_str(&text).map_err(|error| failed(error.message().to_owned()))
    }

    /// Returns the names of all direct dependencies of `package`, whether or not they were built.
    pub(super) fn dependency_names(&self, package: &str) -> impl Iterator<Item = &str> {
        let locked = self.package.iter().filter(move |locked| locked.name == package);
        locked.flat_map(|locked| &locked.dependencies).filter_map(|entry| entry.split(' ').next())
    }

    /// Returns the library of each direct dependency of `package`, keyed by package name.
    /// Dependencies that were not built are omitted.
    pub(super) fn dependencies_of(
        &self,
        package: &str,
        built: &BuildOutputs,
    ) -> BTreeMap<String, Library> {
        let locked = self.package.iter().find(|locked| locked.name == package);
        let dependencies = locked.into_iter().flat_map(|locked| &locked.dependencies);
        let mut oldest_first: Vec<_> =
            dependencies.filter_map(|dependency| self.library(dependency, built)).collect();
        oldest_first.sort_by_key(|(_, library)| library.version.clone());
        let mut libraries = BTreeMap::new();
        for (name, library) in oldest_first {
            let older = libraries.remove(&name).map(Box::new);
            libraries.insert(name, Library { older, ..library });
        }
        libraries
    }

    /// Returns the package name and the library for the lock file entry `dependency`, or `None` if
    /// the library was not built.
    pub(super) fn library(
        &self,
        dependency: &str,
        built: &BuildOutputs,
    ) -> Option<(String, Library)> {
        let LockedPackage { name, version, .. } = self.find_package(dependency)?;
        let artifact = built.find_library(name, Some(version))?;
        let library = Library {
            file: artifact.file.clone(),
            version: Version::parse(version).ok()?,
            features: artifact.features.clone(),
            older: None,
        };
        Some((name.to_owned(), library))
    }

    /// Finds the package for the lock file entry `dependency`. An entry is a package name, followed
    /// by a version if the lock file has several versions of that package.
    fn find_package(&self, dependency: &str) -> Option<&LockedPackage> {
        let mut words = dependency.split(' ');
        let name = words.next()?;
        let version = words.next();
        self.package.iter().find(|locked| {
            locked.name == name && version.is_none_or(|version| locked.version == version)
        })
    }

    /// Returns the files of `libraries` and of all their transitive dependencies.
    pub(super) fn transitive_files(
        &self,
        libraries: &BTreeMap<String, Library>,
        built: &BuildOutputs,
    ) -> Vec<PathBuf> {
        let find_locked = |(name, library): (&String, &Library)| {
            let version = library.version.to_string();
            self.package.iter().find(|locked| locked.name == *name && locked.version == version)
        };
        let versions = libraries
            .iter()
            .flat_map(|(name, newest)| newest.versions().map(move |library| (name, library)));
        let mut pending: Vec<&LockedPackage> = versions.filter_map(find_locked).collect();
        let mut seen = BTreeSet::new();
        let mut files = BTreeSet::new();
        while let Some(locked) = pending.pop() {
            if !seen.insert((&locked.name, &locked.version)) {
                continue;
            }
            let artifacts: Vec<&Artifact> =
                built.find_all_libraries(&locked.name, &locked.version).collect();
            files.extend(artifacts.iter().map(|artifact| artifact.file.clone()));
            // Exclude dev-dependencies. The lock file lists them only for packages in local
            // folders.
            let manifest = artifacts.first().filter(|_| locked.source.is_none());
            let dev_only = manifest.map(|artifact| dev_only_dependencies(&artifact.manifest));
            let dev_only = dev_only.unwrap_or_default();
            let dependencies =
                locked.dependencies.iter().filter_map(|name| self.find_package(name));
            pending.extend(dependencies.filter(|package| !dev_only.contains(&package.name)));
        }
        files.into_iter().collect()
    }
}

/// Returns the packages that the `Cargo.toml` at `manifest` lists only as dev-dependencies.
fn dev_only_dependencies(manifest: &Path) -> BTreeSet<String> {
    let text = std::fs::read_to_string(manifest).unwrap_or_default();
    let manifest: toml::Table = text.parse().unwrap_or_default();
    let packages_in = |table: &str| -> BTreeSet<String> {
        let dependencies = manifest.get(table).and_then(toml::Value::as_table);
        let package = |(key, value): (&String, &toml::Value)| {
            let package_name = value.get("package").and_then(toml::Value::as_str);
            package_name.unwrap_or(key).to_owned()
        };
        dependencies.into_iter().flatten().map(package).collect()
    };
    &packages_in("dev-dependencies") - &packages_in("dependencies")
}

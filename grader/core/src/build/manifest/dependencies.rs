//! Reads the dependencies of a submission, and the features that enable them.

use std::collections::BTreeSet;

use toml::Spanned;
use toml::de::DeValue;

use super::Dependency;
use super::names::{MAX_NAME_LEN, is_feature_name, is_identifier};
use super::reader::{Reader, Table, Value};

/// Maximum number of dependencies in a submission's manifest. A valid manifest has far fewer,
/// because only a few crates are allowed. The limit bounds the time for error messages, which
/// search for a similar name for each unknown crate.
const MAX_DEPENDENCIES: usize = 200;

impl Reader {
    /// Returns the enabled dependencies, and the enabled features of the package itself.
    pub(super) fn read_enabled(&mut self, table: &Table<'_>) -> (Vec<Dependency>, Vec<String>) {
        let declared = self.read_dependencies(table);
        let optional = declared.iter().filter(|(_, is_optional)| *is_optional);
        let optional = optional.map(|(dependency, _)| dependency.name.clone()).collect();
        let features = self.read_features(table, &optional);
        let enabled = declared.into_iter().filter(|(dependency, is_optional)| {
            !is_optional || features.dependencies.contains(&dependency.name)
        });
        let enabled = enabled.map(|(dependency, _)| features.add_features_to(dependency)).collect();
        (enabled, features.package_features.into_iter().collect())
    }

    /// Returns all dependencies, each with a flag that is `true` if it is optional.
    fn read_dependencies(&mut self, table: &Table<'_>) -> Vec<(Dependency, bool)> {
        let Some(list) = table.get("dependencies") else { return Vec::new() };
        let Some(dependencies) = list.get_ref().as_table() else { return Vec::new() };
        if dependencies.len() > MAX_DEPENDENCIES {
            let reason = format!(
                "[dependencies] lists {} crates, but a submission may list at most \
                 {MAX_DEPENDENCIES}. Remove the crates that your code does not use",
                dependencies.len()
            );
            self.refuse(Some(&list.span()), reason);
            return Vec::new();
        }
        let mut entries: Vec<_> =
            dependencies.iter().map(|(key, value)| self.read_dependency(key, value)).collect();
        // Sort by line number, so that errors are reported in the order of the file.
        entries.sort_by_key(|(dependency, _)| dependency.line);
        entries
    }

    fn read_dependency(
        &mut self,
        key: &Spanned<std::borrow::Cow<'_, str>>,
        value: &Value<'_>,
    ) -> (Dependency, bool) {
        let name = key.get_ref().clone().into_owned();
        let line = self.line(&key.span());
        let mut dependency = Dependency {
            line,
            name: name.replace('-', "_"),
            package: name,
            version_req: None,
            features: Vec::new(),
            origin: None,
        };
        if !is_identifier(&dependency.name) {
            let reason = format!(
                "the name of a dependency may contain only letters, digits, `-` and `_`. The name \
                 must not begin with a digit, and must have at most {MAX_NAME_LEN} characters"
            );
            self.refuse(Some(&key.span()), reason);
        }
        let table = match value.get_ref() {
            DeValue::String(versions) => {
                dependency.version_req = Some(versions.clone().into_owned());
                return (dependency, false);
            }
            DeValue::Table(table) => table,
            _ => {
                self.refuse(
                    Some(&value.span()),
                    "a dependency must be a version string, such as \"1.0\", or a table",
                );
                return (dependency, false);
            }
        };
        dependency.version_req = self.string_value(table, "version");
        if let Some(package) = self.string_value(table, "package") {
            dependency.package = package;
        }
        let origins = ["git", "path", "registry", "registry-index", "artifact"];
        dependency.origin = origins.into_iter().find(|key| table.contains_key(*key));
        let features = table.get("features").and_then(|features| features.get_ref().as_array());
        let features = features.into_iter().flat_map(|features| features.iter());
        dependency.features =
            features.filter_map(|feature| Some(feature.get_ref().as_str()?.to_owned())).collect();
        let optional =
            table.get("optional").is_some_and(|value| value.get_ref().as_bool() == Some(true));
        (dependency, optional)
    }

    /// Returns the features and the optional dependencies that the default feature enables.
    fn read_features(&mut self, table: &Table<'_>, optional: &BTreeSet<String>) -> EnabledFeatures {
        let mut features = EnabledFeatures::default();
        let Some(declared) = table.get("features").and_then(|value| value.get_ref().as_table())
        else {
            return features;
        };
        for (name, _) in declared {
            if !is_feature_name(name.get_ref()) {
                let reason = format!(
                    "the name of a feature may contain only letters, digits, `-`, `_`, `+` and \
                     `.`. The name must begin with a letter, a digit or `_`, and must have at most \
                     {MAX_NAME_LEN} characters"
                );
                self.refuse(Some(&name.span()), reason);
            }
        }
        let mut pending = vec!["default".to_owned()];
        while let Some(name) = pending.pop() {
            if let Some(dependency) = name.strip_prefix("dep:") {
                features.dependencies.insert(dependency.replace('-', "_"));
            } else if let Some((dependency, feature)) = name.split_once('/') {
                let is_weak = dependency.ends_with('?');
                let dependency = dependency.trim_end_matches('?').replace('-', "_");
                features.dependency_features.push((dependency.clone(), feature.to_owned()));
                if !is_weak {
                    features.dependencies.insert(dependency);
                }
            } else if let Some(value) = declared.get(name.as_str()) {
                if features.package_features.insert(name) {
                    let list = value.get_ref().as_array().into_iter().flat_map(|list| list.iter());
                    let names = list.filter_map(|feature| feature.get_ref().as_str());
                    pending.extend(names.map(str::to_owned));
                }
            } else if optional.contains(&name.replace('-', "_")) {
                features.dependencies.insert(name.replace('-', "_"));
                features.package_features.insert(name);
            } else if name != "default" {
                let span = table.get("features").map(Spanned::span);
                self.refuse(
                    span.as_ref(),
                    format!(
                        "the default features enable the feature `{name}`, but [features] does not \
                         declare this feature. Declare or remove `{name}`"
                    ),
                );
            }
        }
        features
    }
}

/// The features and optional dependencies that a package's default feature enables.
#[derive(Default)]
struct EnabledFeatures {
    /// The enabled features of the package itself.
    package_features: BTreeSet<String>,
    /// The names of the enabled optional dependencies.
    dependencies: BTreeSet<String>,
    /// The enabled features of dependencies, as pairs of dependency name and feature name.
    dependency_features: Vec<(String, String)>,
}

impl EnabledFeatures {
    /// Adds to `dependency` the features that the package's own features enable for it.
    fn add_features_to(&self, mut dependency: Dependency) -> Dependency {
        let requested =
            self.dependency_features.iter().filter(|(name, _)| *name == dependency.name);
        dependency.features.extend(requested.map(|(_, feature)| feature.clone()));
        dependency
    }
}

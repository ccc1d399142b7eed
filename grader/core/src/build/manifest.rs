//! Reads a submission's `Cargo.toml`.
//!
//! The file is never passed to cargo, because it is untrusted. Its build scripts, compiler wrappers
//! and package sources would run outside of all limits.
//!
//! This module extracts the package's name, version and edition, the path of its library, its
//! features and its dependencies. The dependencies are provided by
//! [`Prebuilt`](super::prebuilt::Prebuilt). Keys that would change how the submission is built are
//! rejected with their line number. Keys that have no effect here, such as other targets, profiles
//! and lints, are ignored.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Component, Path, PathBuf};

pub(crate) use backend::refusal::Refusal;
use semver::Version;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::files::{self, Links, SETTINGS_CAP};

/// The parts of a submission's `Cargo.toml` that the grader uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// The package's name.
    pub name: String,
    /// The package's version, or `0.0.0` if the manifest specifies no version.
    pub version: String,
    /// The package's Rust edition, such as `2024`.
    pub edition: String,
    /// The name of the package's library in Rust code.
    pub crate_name: String,
    /// The library's root file, relative to the package, such as `src/lib.rs`.
    pub library: PathBuf,
    /// The enabled features, which are the default feature and all features that it enables.
    pub features: Vec<String>,
    /// The libraries that the package depends on.
    pub dependencies: Vec<Dependency>,
}

/// A library that a submission depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// The 1-based line number of the dependency in the manifest.
    pub line: usize,
    /// The library's name in the submission's code.
    pub name: String,
    /// The name of the dependency's package.
    pub package: String,
    /// The version requirement, or `None` if any version is accepted.
    pub version_req: Option<String>,
    /// The features that the submission requests for the dependency.
    pub features: Vec<String>,
    /// The manifest key that selects a non-default source for the package, such as `git` or `path`.
    pub origin: Option<&'static str>,
}

impl Manifest {
    /// File name of a cargo manifest.
    pub const FILE: &str = "Cargo.toml";

    /// Parses the manifest `text`. `workspace_edition` is used if the package inherits its edition
    /// from a workspace.
    ///
    /// # Errors
    /// Returns one `Refusal` for each part of the manifest that is rejected.
    pub fn parse(text: &str, workspace_edition: Option<String>) -> Result<Self, Vec<Refusal>> {
        let mut reader = Reader {
            newline_offsets: text.match_indices('\n').map(|(offset, _)| offset).collect(),
            refusals: Vec::new(),
        };
        let table = match DeTable::parse(text) {
            Ok(table) => table.into_inner(),
            Err(error) => {
                reader.refuse(error.span().as_ref(), error.message().to_owned());
                return Err(reader.refusals);
            }
        };
        let manifest = reader.read_manifest(&table, workspace_edition);
        if reader.refusals.is_empty() { Ok(manifest) } else { Err(reader.refusals) }
    }
}

/// Top-level tables and keys of a manifest that are ignored.
const IGNORED_KEYS: &[&str] = &[
    "badges",
    "bench",
    "bin",
    "dev-dependencies",
    "example",
    "lints",
    "profile",
    "test",
    "workspace",
];

/// Top-level tables and keys of a manifest that are rejected, each with the reason.
const REJECTED_KEYS: &[(&str, &str)] = &[
    ("build-dependencies", "the grader does not run build scripts. Remove this section"),
    (
        "cargo-features",
        "a submission may not use unstable features of cargo. Remove `cargo-features`",
    ),
    ("patch", "a submission may not override the source of a dependency. Remove this section"),
    ("replace", "a submission may not override the source of a dependency. Remove this section"),
    (
        "target",
        "a submission may not have platform-specific dependencies. Move these dependencies to \
         [dependencies]",
    ),
];

const EDITIONS: &[&str] = &["2015", "2018", "2021", "2024"];

type Table<'a> = DeTable<'a>;
type Value<'a> = Spanned<DeValue<'a>>;

/// Maximum number of dependencies in a submission's manifest. A valid manifest has far fewer,
/// because only a few crates are allowed. The limit bounds the time for error messages, which
/// search for a similar name for each unknown crate.
const MAX_DEPENDENCIES: usize = 200;

struct Reader {
    /// The byte offset of each newline in the manifest, in ascending order.
    newline_offsets: Vec<usize>,
    refusals: Vec<Refusal>,
}

impl Reader {
    fn line(&self, span: &Range<usize>) -> usize {
        self.newline_offsets.partition_point(|offset| *offset < span.start) + 1
    }

    fn refuse(&mut self, span: Option<&Range<usize>>, reason: impl Into<String>) {
        let line = span.map(|span| self.line(span));
        self.refusals.push(Refusal { file: Manifest::FILE.into(), line, why: reason.into() });
    }

    fn read_manifest(&mut self, table: &Table<'_>, workspace_edition: Option<String>) -> Manifest {
        for (key, _) in table {
            let name = key.get_ref().as_ref();
            if let Some((_, reason)) = REJECTED_KEYS.iter().find(|(refused, _)| *refused == name) {
                self.refuse(Some(&key.span()), format!("[{name}] is not allowed: {reason}"));
            } else if !["package", "lib", "dependencies", "features"].contains(&name)
                && !IGNORED_KEYS.contains(&name)
            {
                self.refuse(
                    Some(&key.span()),
                    format!(
                        "the grader does not support `{name}` in a submission's Cargo.toml. Remove \
                         `{name}`"
                    ),
                );
            }
        }
        let (name, version, edition) = self.read_package(table, workspace_edition);
        let (crate_name, library) = self.read_library(table, &name);
        let (dependencies, optional) = self.read_dependencies(table);
        let features = self.read_features(table, &optional);
        let is_enabled = |dependency: &(Dependency, bool)| {
            !dependency.1 || features.enables_dependency(&dependency.0.name)
        };
        let dependencies = dependencies
            .into_iter()
            .filter(is_enabled)
            .map(|(dependency, _)| features.add_features_to(dependency))
            .collect();
        Manifest {
            name,
            version,
            edition,
            crate_name,
            library,
            features: features.package_features.into_iter().collect(),
            dependencies,
        }
    }

    fn read_package(
        &mut self,
        table: &Table<'_>,
        workspace_edition: Option<String>,
    ) -> (String, String, String) {
        let Some(package) = table.get("package") else {
            self.refuse(
                None,
                "the file has no [package] section. Add this section with the package's `name`",
            );
            return Default::default();
        };
        let span = package.span();
        let Some(package) = package.get_ref().as_table() else {
            self.refuse(Some(&span), "`package` must be a table. Write it as a [package] section");
            return Default::default();
        };
        if let Some(script) = package.get("build")
            && script.get_ref().as_bool() != Some(false)
        {
            self.refuse(
                Some(&script.span()),
                "a submission may not have a build script. Remove the key `build`",
            );
        }
        if let Some(links) = package.get("links") {
            self.refuse(
                Some(&links.span()),
                "a submission may not link to native libraries. Remove the key `links`",
            );
        }
        let name = self.string_value(package, "name").unwrap_or_default();
        let span_of = |key: &str| package.get(key).map_or_else(|| span.clone(), Spanned::span);
        if !is_identifier(&name.replace('-', "_")) || name.starts_with('-') {
            let reason = format!(
                "the package name is missing or invalid. The name may contain only letters, \
                 digits, `-` and `_`. The name must not begin with a digit or `-`, and must have \
                 at most {MAX_NAME_LEN} characters"
            );
            self.refuse(Some(&span_of("name")), reason);
        }
        let version = self.string_value(package, "version").unwrap_or_else(|| "0.0.0".to_owned());
        if version.len() > MAX_NAME_LEN || Version::parse(&version).is_err() {
            self.refuse(
                Some(&span_of("version")),
                "the package version is invalid. Write a version such as `version = \"0.1.0\"`",
            );
        }
        (name, version, self.read_edition(package, workspace_edition))
    }

    fn read_edition(&mut self, package: &Table<'_>, workspace_edition: Option<String>) -> String {
        let Some(value) = package.get("edition") else { return "2015".to_owned() };
        let is_inherited = value.get_ref().as_table().is_some();
        let edition = match value.get_ref() {
            DeValue::String(edition) => Some(edition.clone().into_owned()),
            DeValue::Table(_) => workspace_edition,
            _ => None,
        };
        match edition {
            Some(edition) if EDITIONS.contains(&edition.as_str()) => edition,
            _ => {
                let reason = if is_inherited {
                    "the package inherits its `edition` from a workspace, but the grader found no \
                     valid edition in a workspace's Cargo.toml. Set the edition directly, for \
                     example `edition = \"2024\"`"
                } else {
                    "`edition` must be \"2015\", \"2018\", \"2021\" or \"2024\""
                };
                self.refuse(Some(&value.span()), reason);
                String::new()
            }
        }
    }

    fn read_library(&mut self, table: &Table<'_>, package: &str) -> (String, PathBuf) {
        let default = (package.replace('-', "_"), PathBuf::from("src/lib.rs"));
        let Some(library) = table.get("lib").and_then(|library| library.get_ref().as_table())
        else {
            return default;
        };
        let is_true = |key: &str| {
            library.get(key).is_some_and(|value| value.get_ref().as_bool() != Some(false))
        };
        if let Some(key) =
            ["proc-macro", "proc_macro", "plugin"].into_iter().find(|key| is_true(key))
        {
            let span = library.get(key).map(Spanned::span);
            self.refuse(
                span.as_ref(),
                "a submission must be a normal library, not a proc-macro crate or a plugin. Remove \
                 this key from [lib]",
            );
        }
        for key in ["crate-type", "crate_type"] {
            let Some(kinds) = library.get(key) else { continue };
            let is_plain_library =
                |kind: &Value<'_>| matches!(kind.get_ref().as_str(), Some("lib" | "rlib"));
            if !kinds.get_ref().as_array().is_some_and(|kinds| kinds.iter().all(is_plain_library)) {
                self.refuse(
                    Some(&kinds.span()),
                    "a submission must be a normal Rust library. Set `crate-type = [\"lib\"]`",
                );
            }
        }
        let name = self.string_value(library, "name").unwrap_or(default.0);
        let path = self.string_value(library, "path").map_or(default.1, PathBuf::from);
        let span = |key: &str| library.get(key).map(Spanned::span);
        // Check only an explicit library name, because the default name is derived from the package
        // name, which was already checked.
        if library.contains_key("name") && !is_identifier(&name) {
            let reason = format!(
                "the library name in [lib] may contain only letters, digits and `_`. The name must \
                 not begin with a digit, and must have at most {MAX_NAME_LEN} characters"
            );
            self.refuse(span("name").as_ref(), reason);
        }
        let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)));
        if !is_inside || path.components().count() < 2 {
            let reason = "`path` in [lib] must be a relative path to a file in a subfolder of the \
                          package, such as `src/lib.rs`";
            self.refuse(span("path").as_ref(), reason);
        } else if !is_plain_path(&path) {
            self.refuse(
                span("path").as_ref(),
                format!("the library's `path` in [lib] {PLAIN_PATH_RULE}"),
            );
        }
        (name, path)
    }

    /// Returns all dependencies, each with a flag that is `true` if it is optional. Also returns
    /// the names of the optional dependencies.
    fn read_dependencies(
        &mut self,
        table: &Table<'_>,
    ) -> (Vec<(Dependency, bool)>, BTreeSet<String>) {
        let (mut entries, mut optional) = (Vec::new(), BTreeSet::new());
        let Some(dependencies) =
            table.get("dependencies").and_then(|list| list.get_ref().as_table())
        else {
            return (entries, optional);
        };
        if dependencies.len() > MAX_DEPENDENCIES {
            let reason = format!(
                "[dependencies] lists {} crates, but a submission may list at most \
                 {MAX_DEPENDENCIES}. Remove the crates that your code does not use",
                dependencies.len()
            );
            self.refuse(table.get("dependencies").map(Spanned::span).as_ref(), reason);
            return (entries, optional);
        }
        for (key, value) in dependencies {
            let (dependency, is_optional) = self.read_dependency(key, value);
            if is_optional {
                optional.insert(dependency.name.clone());
            }
            entries.push((dependency, is_optional));
        }
        // Sort by line number, so that errors are reported in the order of the file.
        entries.sort_by_key(|(dependency, _)| dependency.line);
        (entries, optional)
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

    /// Returns the string value of `key`, or `None` if the key is missing or inherited from a
    /// workspace. Records an error if the value has another type.
    fn string_value(&mut self, table: &Table<'_>, key: &str) -> Option<String> {
        let value = table.get(key)?;
        match value.get_ref() {
            DeValue::String(text) => Some(text.clone().into_owned()),
            // A table means that the value is inherited from a workspace, and workspace values are
            // ignored here.
            DeValue::Table(_) => None,
            _ => {
                self.refuse(Some(&value.span()), format!("the value of `{key}` must be a string"));
                None
            }
        }
    }
}

/// Maximum length of a name in the manifest, in characters. Names become part of file names, whose
/// length is limited.
const MAX_NAME_LEN: usize = 64;

/// Returns whether `name` has the form of a Rust identifier. Such a name cannot be misinterpreted
/// on a command line.
fn is_identifier(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '_';
    !name.is_empty()
        && name.len() <= MAX_NAME_LEN
        && !name.starts_with(|c: char| c.is_ascii_digit())
        && name.chars().all(is_allowed)
}

fn is_feature_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_+.".contains(c);
    name.len() <= MAX_NAME_LEN
        && name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_')
        && name.chars().all(is_allowed)
}

/// Maximum length of a path within a package, in bytes.
const MAX_PATH_BYTES: usize = 512;

/// Describes the rule for [plain](is_plain_path) paths. Used in error messages about a path that
/// breaks the rule.
pub(super) const PLAIN_PATH_RULE: &str = "must be UTF-8 text of at most 512 bytes, without control \
    characters. No file or folder name in the path may begin with `@` or `-`";

/// Returns whether `path` is safe to pass to tools and to print in messages. No tool can mistake
/// such a path for an option or an argument file.
pub(super) fn is_plain_path(path: &Path) -> bool {
    path.to_str().is_some_and(|text| {
        text.len() <= MAX_PATH_BYTES
            && !text.contains(char::is_control)
            && !text.split('/').any(|part| part.starts_with(['@', '-']))
    })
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
    fn enables_dependency(&self, optional: &str) -> bool {
        self.dependencies.contains(optional)
    }

    /// Adds to `dependency` the features that the package's own features enable for it.
    fn add_features_to(&self, mut dependency: Dependency) -> Dependency {
        let requested =
            self.dependency_features.iter().filter(|(name, _)| *name == dependency.name);
        dependency.features.extend(requested.map(|(_, feature)| feature.clone()));
        dependency
    }
}

/// Returns the edition that an enclosing workspace of `folder` defines for its members, if any.
pub fn inherited_edition(folder: &Path) -> Option<String> {
    folder.ancestors().skip(1).find_map(|ancestor| {
        let file = ancestor.join(Manifest::FILE);
        let text = files::text(&file, SETTINGS_CAP, Links::Refused).ok()?;
        let table: toml::Table = text.parse().ok()?;
        Some(table.get("workspace")?.get("package")?.get("edition")?.as_str()?.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse_errors(text: &str) -> Vec<String> {
        let refusals = Manifest::parse(text, None).expect_err("refused");
        refusals.iter().map(Refusal::to_string).collect()
    }

    #[test]
    fn manifest_with_too_many_dependencies_gives_a_single_error() {
        let lines: Vec<_> = (0..15_000).map(|number| format!("crate{number} = '1'\n")).collect();
        let errors =
            parse_errors(&format!("[package]\nname = 'a'\n[dependencies]\n{}", lines.concat()));
        assert_eq!(errors.len(), 1);
        assert!(errors[0].starts_with("Cargo.toml:3: [dependencies] lists 15000"), "{errors:?}");
    }

    #[test]
    fn manifest_parser_accepts_an_ordinary_package() {
        let text = "[package]\nname = 'my-raft'\nversion = '1.2.3'\nedition = '2024'\n\
                    [dependencies]\nserde = { version = '1', features = ['derive'] }\n\
                    json = { package = 'serde_json', version = '1.0' }\n\
                    contracts = { path = '../contracts' }\n[dev-dependencies]\nproptest = '1'\n\
                    [[test]]\nname = 'suites'\nharness = false\n[profile.dev]\nopt-level = 1\n";
        let manifest = Manifest::parse(text, None).expect("taken");
        assert_eq!(manifest.crate_name, "my_raft");
        assert_eq!(manifest.library, Path::new("src/lib.rs"));
        let summary: Vec<_> = manifest
            .dependencies
            .iter()
            .map(|dep| (dep.line, dep.name.as_str(), dep.package.as_str(), dep.origin))
            .collect();
        assert_eq!(
            summary,
            [
                (6, "serde", "serde", None),
                (7, "json", "serde_json", None),
                (8, "contracts", "contracts", Some("path"))
            ]
        );
        assert_eq!(manifest.dependencies[0].features, ["derive"]);
    }

    #[test]
    fn manifest_parser_rejects_forbidden_keys_with_a_line_number() {
        let package = "[package]\nname = 'me'\nedition = '2021'\n";
        let error_for =
            |extra_lines: &str| parse_errors(&format!("{package}{extra_lines}")).join("\n");
        assert_eq!(
            error_for("build = 'evil.rs'"),
            "Cargo.toml:4: a submission may not have a build script. Remove the key `build`"
        );
        assert!(
            error_for("links = 'z'")
                .starts_with("Cargo.toml:4: a submission may not link to native libraries")
        );
        assert!(
            error_for("[lib]\nproc-macro = true")
                .starts_with("Cargo.toml:5: a submission must be a normal library")
        );
        assert!(
            error_for("[lib]\ncrate-type = ['cdylib']")
                .starts_with("Cargo.toml:5: a submission must be a")
        );
        assert!(
            error_for("[lib]\npath = '../x/lib.rs'")
                .starts_with("Cargo.toml:5: `path` in [lib] must be a relative path")
        );
        assert!(
            error_for("[lib]\npath = '/x/lib.rs'")
                .starts_with("Cargo.toml:5: `path` in [lib] must be a relative path")
        );
        let patch = error_for("\n[patch.crates-io]\nserde = { path = '.' }");
        assert!(patch.starts_with("Cargo.toml:5: [patch] is not allowed"), "{patch}");
        assert!(
            error_for("[target.'cfg(unix)'.dependencies]").contains(":4: [target] is not allowed")
        );
        assert!(
            error_for("[build-dependencies]\ncc = '1'")
                .contains(":4: [build-dependencies] is not allowed")
        );
        assert!(error_for("[wat]").contains(":4: the grader does not support `wat`"));
        assert!(
            parse_errors("[package]\nname = 'me'\nedition = '1999'")[0]
                .starts_with("Cargo.toml:3: `edition` must be")
        );
        assert!(
            parse_errors("[package]\nname = 'a b'")[0]
                .starts_with("Cargo.toml:2: the package name is missing or invalid")
        );
        assert!(parse_errors("[package\n")[0].starts_with("Cargo.toml:1: "));
    }

    #[test]
    fn manifest_parser_reports_all_errors_at_once() {
        let text = "[package]\nname = 'me'\nbuild = 'b.rs'\n[patch.x]\n[lib]\nproc-macro = true\n";
        assert_eq!(parse_errors(text).len(), 3);
    }

    #[test]
    fn default_features_enable_the_listed_optional_dependencies() {
        let text = "[package]\nname = 'me'\n[features]\ndefault = ['fast', 'rand']\nfast = \
                    ['dep:smallvec', 'serde/rc', 'idle?/x']\nslow = \
                    ['dep:csv']\n[dependencies]\nserde = '1'\nsmallvec = { version = '1', optional \
                    = true }\ncsv = { version = '1', optional = true }\nrand = { version = '0.10', \
                    optional = true }\n";
        let manifest = Manifest::parse(text, None).expect("taken");
        assert_eq!(manifest.features, ["default", "fast", "rand"]);
        let names: Vec<&str> = manifest.dependencies.iter().map(|dep| dep.name.as_str()).collect();
        assert_eq!(names, ["serde", "smallvec", "rand"]);
        assert_eq!(manifest.dependencies[0].features, ["rc"]);
        assert_eq!(parse_errors("[package]\nname = 'me'\n[features]\ndefault = ['x']").len(), 1);
    }

    #[test]
    fn inherited_edition_is_rejected_without_a_workspace() {
        let text = "[package]\nname = 'me'\nedition.workspace = true\n";
        assert_eq!(Manifest::parse(text, Some("2024".into())).expect("taken").edition, "2024");
        assert!(
            parse_errors(text)[0].starts_with("Cargo.toml:3: the package inherits its `edition`")
        );
    }

    #[test]
    fn manifest_parser_rejects_names_that_are_unsafe_as_command_arguments() {
        let first_error = |text: &str| parse_errors(text).remove(0);
        let library = |path: &str| format!("[package]\nname = 'a'\n[lib]\npath = '{path}'\n");
        for path in ["@/lib.rs", "src/@args", "-Cpanic/lib.rs", "src/-o", "src/a\tb.rs"] {
            let reason = first_error(&library(path));
            assert_eq!(
                reason,
                format!("Cargo.toml:4: the library's `path` in [lib] {PLAIN_PATH_RULE}"),
                "{path}"
            );
        }
        let with_name = |name: &str| format!("[package]\nname = 'a'\n[lib]\nname = \"{name}\"\n");
        for name in ["-Cpanic", "@args", "a/b", "..", "", "a b", "a\\u0000b", &"a".repeat(65)] {
            let reason = first_error(&with_name(name));
            assert!(
                reason.starts_with(
                    "Cargo.toml:4: the library name in [lib] may contain only letters"
                ),
                "{reason}"
            );
        }
        for (text, line) in [
            ("[package]\nname = '-a'\n", 2),
            ("[package]\nname = 'a'\nversion = \"1.0.0\\u0000\"\n", 3),
            ("[package]\nname = 'a'\nversion = '1'\n", 3),
            ("[package]\nname = 'a'\n[dependencies]\n'priv:x' = '1'\n", 4),
            ("[package]\nname = 'a'\n[dependencies]\n\"x\\ny\" = '1'\n", 4),
            ("[package]\nname = 'a'\n[features]\n'-x' = []\n", 4),
            ("[package]\nname = 'a'\n[features]\n\"x\\u0000\" = []\n", 4),
        ] {
            let reason = first_error(text);
            assert!(reason.starts_with(&format!("Cargo.toml:{line}: ")), "{text}: {reason}");
            assert!(!reason.contains(char::is_control), "{reason:?}");
        }
    }

    proptest! {
        #[test]
        fn accepted_manifest_names_are_always_safe_as_command_arguments(
            name in "[-@_a-z0-9=:/.\\x00\\n]{1,8}",
            key in prop::sample::select(vec!["name", "lib", "path", "feature", "dependency"]),
        ) {
            let quoted = toml::Value::from(name.as_str());
            let text = match key {
                "name" => format!("[package]\nname = {quoted}\n"),
                "lib" => format!("[package]\nname = 'a'\n[lib]\nname = {quoted}\n"),
                "path" => format!("[package]\nname = 'a'\n[lib]\npath = {quoted}\n"),
                "feature" => format!(
                    "[package]\nname = 'a'\n[features]\ndefault = [{quoted}]\n{quoted} = []\n"
                ),
                _ => format!("[package]\nname = 'a'\n[dependencies]\n{quoted} = '1'\n"),
            };
            let Ok(manifest) = Manifest::parse(&text, None) else { return Ok(()) };
            let mut words = vec![manifest.name, manifest.crate_name, manifest.version];
            words.extend(manifest.features);
            words.extend(manifest.dependencies.into_iter().map(|dep| dep.name));
            for word in words {
                prop_assert!(!word.is_empty() && !word.starts_with(['-', '@', '.']), "{text}");
                prop_assert!(!word.contains(['\0', '\n', '=', ':', '/']), "{text}");
            }
            let path = manifest.library.to_string_lossy().into_owned();
            for part in path.split('/') {
                prop_assert!(!part.starts_with(['-', '@']) && part != "..", "{text}");
                prop_assert!(!part.contains(['\0', '\n']), "{text}");
            }
        }
    }
}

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

mod dependencies;
pub(super) mod names;
mod package;
mod reader;

use std::path::{Path, PathBuf};

pub(crate) use grader_base::refusal::Refusal;
use toml::de::DeTable;

use self::reader::{Reader, Table};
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
    pub(crate) line: usize,
    /// The library's name in the submission's code.
    pub(crate) name: String,
    /// The name of the dependency's package.
    pub package: String,
    /// The version requirement, or `None` if any version is accepted.
    pub(crate) version_req: Option<String>,
    /// The features that the submission requests for the dependency.
    pub(crate) features: Vec<String>,
    /// The manifest key that selects a non-default source for the package, such as `git` or `path`.
    pub(crate) origin: Option<&'static str>,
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
        let mut reader = Reader::new(text);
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

impl Reader {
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
        let (dependencies, features) = self.read_enabled(table);
        Manifest { name, version, edition, crate_name, library, features, dependencies }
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

    use super::names::PLAIN_PATH_RULE;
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

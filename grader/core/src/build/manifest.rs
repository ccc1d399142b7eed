//! Reads a submission's `Cargo.toml`.
//!
//! Cargo never reads it: it is other people's, and what it may say (scripts to run, wrappers, other
//! sources of packages) would run outside of every limit. What is taken is the package's name,
//! version and edition, where its library is, its features, and which libraries it uses; those come
//! from the [`Prebuilt`](super::prebuilt::Prebuilt). What would change how the submission is built
//! is refused, by line; what has no effect here (other targets, profiles, lints) is passed over.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Component, Path, PathBuf};

pub(crate) use backend::refusal::Refusal;
use semver::Version;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::files::{self, Links, SETTINGS_CAP};

/// A `Cargo.toml`, as far as it is taken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// The package's name.
    pub name: String,
    /// The package's version, `0.0.0` where it has none.
    pub version: String,
    /// The package's edition: `2024`.
    pub edition: String,
    /// The name of its library in Rust code.
    pub crate_name: String,
    /// The library's root file, relative to the package: `src/lib.rs`.
    pub library: PathBuf,
    /// Features that are on: the default feature, and those that it turns on.
    pub features: Vec<String>,
    /// Libraries that it uses.
    pub dependencies: Vec<Dependency>,
}

/// A library that a submission uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// The line that names it, from 1.
    pub line: usize,
    /// The library's name in the submission's code.
    pub name: String,
    /// The package.
    pub package: String,
    /// Which versions will do; none for any.
    pub versions: Option<String>,
    /// Features that it is wanted with.
    pub features: Vec<String>,
    /// The key that says where the package comes from: `git`, `path`.
    pub origin: Option<&'static str>,
}

impl Manifest {
    /// Name of the file.
    pub const FILE: &str = "Cargo.toml";

    /// Reads `text`. Where the edition is that of a workspace, `inherited` knows it.
    ///
    /// # Errors
    /// All that is refused.
    pub fn parse(text: &str, inherited: Option<String>) -> Result<Self, Vec<Refusal>> {
        let mut reader = Reader { text, refusals: Vec::new() };
        let table = match DeTable::parse(text) {
            Ok(table) => table.into_inner(),
            Err(error) => {
                reader.refuse(error.span().as_ref(), error.message().to_owned());
                return Err(reader.refusals);
            }
        };
        let manifest = reader.manifest(&table, inherited);
        if reader.refusals.is_empty() { Ok(manifest) } else { Err(reader.refusals) }
    }
}

/// Names of tables and keys at the top that are passed over.
const NO_EFFECT: &[&str] = &[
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

/// Names of tables and keys at the top that are refused, with the reason.
const REFUSED: &[(&str, &str)] = &[
    ("build-dependencies", "build scripts are not run, so remove it"),
    ("cargo-features", "a submission may not use unstable features of cargo"),
    ("patch", "a submission may not replace packages; remove it"),
    ("replace", "a submission may not replace packages; remove it"),
    ("target", "dependencies must be the same on every platform; put them in [dependencies]"),
];

const EDITIONS: &[&str] = &["2015", "2018", "2021", "2024"];

type Table<'a> = DeTable<'a>;
type Value<'a> = Spanned<DeValue<'a>>;

struct Reader<'a> {
    text: &'a str,
    refusals: Vec<Refusal>,
}

impl Reader<'_> {
    fn line(&self, span: &Range<usize>) -> usize {
        files::line_at(self.text, span.start)
    }

    fn refuse(&mut self, at: Option<&Range<usize>>, why: impl Into<String>) {
        let line = at.map(|span| self.line(span));
        self.refusals.push(Refusal { file: Manifest::FILE.into(), line, why: why.into() });
    }

    fn manifest(&mut self, table: &Table<'_>, inherited: Option<String>) -> Manifest {
        for (key, _) in table {
            let name = key.get_ref().as_ref();
            if let Some((_, why)) = REFUSED.iter().find(|(refused, _)| *refused == name) {
                self.refuse(Some(&key.span()), format!("[{name}] is refused: {why}"));
            } else if !["package", "lib", "dependencies", "features"].contains(&name)
                && !NO_EFFECT.contains(&name)
            {
                self.refuse(
                    Some(&key.span()),
                    format!("`{name}` is not supported here; remove it"),
                );
            }
        }
        let (name, version, edition) = self.package(table, inherited);
        let (crate_name, library) = self.library(table, &name);
        let (dependencies, optional) = self.dependencies(table);
        let features = self.features(table, &optional);
        let on =
            |dependency: &(Dependency, bool)| !dependency.1 || features.uses(&dependency.0.name);
        let dependencies = dependencies
            .into_iter()
            .filter(on)
            .map(|(dependency, _)| features.asked_of(dependency))
            .collect();
        Manifest {
            name,
            version,
            edition,
            crate_name,
            library,
            features: features.on.into_iter().collect(),
            dependencies,
        }
    }

    fn package(
        &mut self,
        table: &Table<'_>,
        inherited: Option<String>,
    ) -> (String, String, String) {
        let Some(package) = table.get("package") else {
            self.refuse(None, "there is no [package]");
            return Default::default();
        };
        let span = package.span();
        let Some(package) = package.get_ref().as_table() else {
            self.refuse(Some(&span), "`package` is not a table");
            return Default::default();
        };
        if let Some(script) = package.get("build")
            && script.get_ref().as_bool() != Some(false)
        {
            self.refuse(Some(&script.span()), "build scripts are refused; remove `build`");
        }
        if let Some(links) = package.get("links") {
            self.refuse(Some(&links.span()), "native libraries are refused; remove `links`");
        }
        let name = self.text_of(package, "name").unwrap_or_default();
        let at = |key: &str| package.get(key).map_or_else(|| span.clone(), Spanned::span);
        if !is_name(&name.replace('-', "_")) || name.starts_with('-') {
            let why = format!(
                "a package's name may have only letters, digits, `-` and `_`, must not begin with \
                 a digit or `-`, and has at most {MAX_NAME} characters"
            );
            self.refuse(Some(&at("name")), why);
        }
        let version = self.text_of(package, "version").unwrap_or_else(|| "0.0.0".to_owned());
        if version.len() > MAX_NAME || Version::parse(&version).is_err() {
            self.refuse(Some(&at("version")), "expected a version: `version = \"0.1.0\"`");
        }
        (name, version, self.edition(package, inherited))
    }

    fn edition(&mut self, package: &Table<'_>, inherited: Option<String>) -> String {
        let Some(value) = package.get("edition") else { return "2015".to_owned() };
        let of_workspace = value.get_ref().as_table().is_some();
        let edition = match value.get_ref() {
            DeValue::String(edition) => Some(edition.clone().into_owned()),
            DeValue::Table(_) => inherited,
            _ => None,
        };
        match edition {
            Some(edition) if EDITIONS.contains(&edition.as_str()) => edition,
            _ => {
                let why = if of_workspace {
                    "the edition is inherited from a workspace that is not here; write `edition = \
                     \"2024\"`"
                } else {
                    "expected an edition: 2015, 2018, 2021 or 2024"
                };
                self.refuse(Some(&value.span()), why);
                String::new()
            }
        }
    }

    fn library(&mut self, table: &Table<'_>, package: &str) -> (String, PathBuf) {
        let default = (package.replace('-', "_"), PathBuf::from("src/lib.rs"));
        let Some(library) = table.get("lib").and_then(|library| library.get_ref().as_table())
        else {
            return default;
        };
        let is_true =
            |key: &str| library.get(key).is_some_and(|on| on.get_ref().as_bool() != Some(false));
        if let Some(key) =
            ["proc-macro", "proc_macro", "plugin"].into_iter().find(|key| is_true(key))
        {
            let span = library.get(key).map(Spanned::span);
            self.refuse(
                span.as_ref(),
                "a submission must be a plain library, not a proc-macro crate",
            );
        }
        for key in ["crate-type", "crate_type"] {
            let Some(kinds) = library.get(key) else { continue };
            let plain = |kind: &Value<'_>| matches!(kind.get_ref().as_str(), Some("lib" | "rlib"));
            if !kinds.get_ref().as_array().is_some_and(|kinds| kinds.iter().all(plain)) {
                self.refuse(
                    Some(&kinds.span()),
                    "a submission must be a plain library: `crate-type = [\"lib\"]`",
                );
            }
        }
        let name = self.text_of(library, "name").unwrap_or(default.0);
        let path = self.text_of(library, "path").map_or(default.1, PathBuf::from);
        let span = |key: &str| library.get(key).map(Spanned::span);
        // One that comes from the package's name was looked at there.
        if library.contains_key("name") && !is_name(&name) {
            let why = format!(
                "the library's name may have only letters, digits and `_`, must not begin with a \
                 digit, and has at most {MAX_NAME} characters"
            );
            self.refuse(span("name").as_ref(), why);
        }
        let inside = path.components().all(|part| matches!(part, Component::Normal(_)));
        if !inside || path.components().count() < 2 {
            let why = "the library's root file must be in a folder of the package: `src/lib.rs`";
            self.refuse(span("path").as_ref(), why);
        } else if !is_plain(&path) {
            self.refuse(span("path").as_ref(), format!("the path of the library {PLAIN}"));
        }
        (name, path)
    }

    /// The dependencies, each with whether it is optional; and the names of the optional ones.
    fn dependencies(&mut self, table: &Table<'_>) -> (Vec<(Dependency, bool)>, BTreeSet<String>) {
        let (mut all, mut optional) = (Vec::new(), BTreeSet::new());
        let Some(dependencies) =
            table.get("dependencies").and_then(|list| list.get_ref().as_table())
        else {
            return (all, optional);
        };
        for (key, value) in dependencies {
            let (dependency, is_optional) = self.dependency(key, value);
            if is_optional {
                optional.insert(dependency.name.clone());
            }
            all.push((dependency, is_optional));
        }
        // As they stand in the file: what is refused first is what a reader meets first.
        all.sort_by_key(|(dependency, _)| dependency.line);
        (all, optional)
    }

    fn dependency(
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
            versions: None,
            features: Vec::new(),
            origin: None,
        };
        if !is_name(&dependency.name) {
            let why = format!(
                "a dependency's name may have only letters, digits, `-` and `_`, must not begin \
                 with a digit, and has at most {MAX_NAME} characters"
            );
            self.refuse(Some(&key.span()), why);
        }
        let table = match value.get_ref() {
            DeValue::String(versions) => {
                dependency.versions = Some(versions.clone().into_owned());
                return (dependency, false);
            }
            DeValue::Table(table) => table,
            _ => {
                self.refuse(Some(&value.span()), "expected a version or a table");
                return (dependency, false);
            }
        };
        dependency.versions = self.text_of(table, "version");
        if let Some(package) = self.text_of(table, "package") {
            dependency.package = package;
        }
        let origins = ["git", "path", "registry", "registry-index", "artifact"];
        dependency.origin = origins.into_iter().find(|key| table.contains_key(*key));
        let features = table.get("features").and_then(|features| features.get_ref().as_array());
        let features = features.into_iter().flat_map(|features| features.iter());
        dependency.features =
            features.filter_map(|feature| Some(feature.get_ref().as_str()?.to_owned())).collect();
        let optional = table.get("optional").is_some_and(|on| on.get_ref().as_bool() == Some(true));
        (dependency, optional)
    }

    /// Finds the features and dependencies that the default feature turns on.
    fn features(&mut self, table: &Table<'_>, optional: &BTreeSet<String>) -> Features {
        let mut features = Features::default();
        let Some(declared) = table.get("features").and_then(|all| all.get_ref().as_table()) else {
            return features;
        };
        for (name, _) in declared {
            if !is_feature(name.get_ref()) {
                let why = format!(
                    "a feature's name may have only letters, digits, `-`, `_`, `+` and `.`, must \
                     begin with a letter, a digit or `_`, and has at most {MAX_NAME} characters"
                );
                self.refuse(Some(&name.span()), why);
            }
        }
        let mut open = vec!["default".to_owned()];
        while let Some(name) = open.pop() {
            if let Some(dependency) = name.strip_prefix("dep:") {
                features.dependencies.insert(dependency.replace('-', "_"));
            } else if let Some((dependency, feature)) = name.split_once('/') {
                let weak = dependency.ends_with('?');
                let dependency = dependency.trim_end_matches('?').replace('-', "_");
                features.of_dependencies.push((dependency.clone(), feature.to_owned()));
                if !weak {
                    features.dependencies.insert(dependency);
                }
            } else if let Some(value) = declared.get(name.as_str()) {
                let list = value.get_ref().as_array().into_iter().flat_map(|list| list.iter());
                let list: Vec<String> = list
                    .filter_map(|feature| Some(feature.get_ref().as_str()?.to_owned()))
                    .collect();
                if features.on.insert(name) {
                    open.extend(list);
                }
            } else if optional.contains(&name.replace('-', "_")) {
                features.dependencies.insert(name.replace('-', "_"));
                features.on.insert(name);
            } else if name != "default" {
                let span = table.get("features").map(Spanned::span);
                self.refuse(span.as_ref(), format!("the feature `{name}` is not declared"));
            }
        }
        features
    }

    /// The text under `key`, which is refused when it is something else.
    fn text_of(&mut self, table: &Table<'_>, key: &str) -> Option<String> {
        let value = table.get(key)?;
        match value.get_ref() {
            DeValue::String(text) => Some(text.clone().into_owned()),
            // Inherited from a workspace, which has no say here.
            DeValue::Table(_) => None,
            _ => {
                self.refuse(Some(&value.span()), format!("`{key}` must be a string"));
                None
            }
        }
    }
}

/// Characters of a name; more is no name, and no file could have it.
const MAX_NAME: usize = 64;

/// Whether `name` can stand in Rust code, and so for nothing else in a command line.
fn is_name(name: &str) -> bool {
    let good = |c: char| c.is_ascii_alphanumeric() || c == '_';
    !name.is_empty()
        && name.len() <= MAX_NAME
        && !name.starts_with(|c: char| c.is_ascii_digit())
        && name.chars().all(good)
}

fn is_feature(name: &str) -> bool {
    let good = |c: char| c.is_ascii_alphanumeric() || "-_+.".contains(c);
    name.len() <= MAX_NAME
        && name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_')
        && name.chars().all(good)
}

/// Bytes of a path within a package.
const MAX_PATH: usize = 512;

/// The rule for [plain](is_plain) paths, for messages about one that breaks it.
pub(super) const PLAIN: &str =
    "must be plain text of at most 512 bytes, and no part of it may begin with `@` or `-`";

/// Whether a path within a package is one that every tool takes for a path, and every message can
/// show.
pub(super) fn is_plain(path: &Path) -> bool {
    path.to_str().is_some_and(|text| {
        text.len() <= MAX_PATH
            && !text.contains(char::is_control)
            && !text.split('/').any(|part| part.starts_with(['@', '-']))
    })
}

/// Features and dependencies that the default feature turns on.
#[derive(Default)]
struct Features {
    /// Features of the package.
    on: BTreeSet<String>,
    /// Optional dependencies.
    dependencies: BTreeSet<String>,
    /// Features of dependencies.
    of_dependencies: Vec<(String, String)>,
}

impl Features {
    fn uses(&self, optional: &str) -> bool {
        self.dependencies.contains(optional)
    }

    /// `dependency`, with the features that are asked of it by features of the package.
    fn asked_of(&self, mut dependency: Dependency) -> Dependency {
        let asked = self.of_dependencies.iter().filter(|(of, _)| *of == dependency.name);
        dependency.features.extend(asked.map(|(_, feature)| feature.clone()));
        dependency
    }
}

/// The edition that the workspace around `folder` gives its members, where there is one.
pub fn inherited_edition(folder: &Path) -> Option<String> {
    folder.ancestors().skip(1).find_map(|up| {
        let file = up.join(Manifest::FILE);
        let text = files::text(&file, SETTINGS_CAP, Links::Refused).ok()?;
        let table: toml::Table = text.parse().ok()?;
        Some(table.get("workspace")?.get("package")?.get("edition")?.as_str()?.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn refused(text: &str) -> Vec<String> {
        let refusals = Manifest::parse(text, None).expect_err("refused");
        refusals.iter().map(Refusal::to_string).collect()
    }

    #[test]
    fn a_plain_package_is_taken() {
        let text = "[package]\nname = 'my-raft'\nversion = '1.2.3'\nedition = '2024'\n\
                    [dependencies]\nserde = { version = '1', features = ['derive'] }\n\
                    json = { package = 'serde_json', version = '1.0' }\n\
                    contracts = { path = '../contracts' }\n[dev-dependencies]\nproptest = '1'\n\
                    [[test]]\nname = 'suites'\nharness = false\n[profile.dev]\nopt-level = 1\n";
        let manifest = Manifest::parse(text, None).expect("taken");
        assert_eq!(manifest.crate_name, "my_raft");
        assert_eq!(manifest.library, Path::new("src/lib.rs"));
        let short: Vec<_> = manifest
            .dependencies
            .iter()
            .map(|one| (one.line, one.name.as_str(), one.package.as_str(), one.origin))
            .collect();
        assert_eq!(
            short,
            [
                (6, "serde", "serde", None),
                (7, "json", "serde_json", None),
                (8, "contracts", "contracts", Some("path"))
            ]
        );
        assert_eq!(manifest.dependencies[0].features, ["derive"]);
    }

    #[test]
    fn what_would_run_or_replace_something_is_refused_by_line() {
        let package = "[package]\nname = 'me'\nedition = '2021'\n";
        let one = |more: &str| refused(&format!("{package}{more}")).join("\n");
        assert_eq!(
            one("build = 'evil.rs'"),
            "Cargo.toml:4: build scripts are refused; remove `build`"
        );
        assert!(one("links = 'z'").starts_with("Cargo.toml:4: native libraries"));
        assert!(
            one("[lib]\nproc-macro = true")
                .starts_with("Cargo.toml:5: a submission must be a plain")
        );
        assert!(
            one("[lib]\ncrate-type = ['cdylib']")
                .starts_with("Cargo.toml:5: a submission must be a")
        );
        assert!(one("[lib]\npath = '../x/lib.rs'").starts_with("Cargo.toml:5: the library's root"));
        assert!(one("[lib]\npath = '/x/lib.rs'").starts_with("Cargo.toml:5: the library's root"));
        let patch = one("\n[patch.crates-io]\nserde = { path = '.' }");
        assert!(patch.starts_with("Cargo.toml:5: [patch] is refused"), "{patch}");
        assert!(one("[target.'cfg(unix)'.dependencies]").contains(":4: [target] is refused"));
        assert!(
            one("[build-dependencies]\ncc = '1'").contains(":4: [build-dependencies] is refused")
        );
        assert!(one("[wat]").contains(":4: `wat` is not supported here"));
        assert!(
            refused("[package]\nname = 'me'\nedition = '1999'")[0].starts_with("Cargo.toml:3: exp")
        );
        assert!(
            refused("[package]\nname = 'a b'")[0].starts_with("Cargo.toml:2: a package's name")
        );
        assert!(refused("[package\n")[0].starts_with("Cargo.toml:1: "));
    }

    #[test]
    fn everything_that_is_refused_is_told_at_once() {
        let text = "[package]\nname = 'me'\nbuild = 'b.rs'\n[patch.x]\n[lib]\nproc-macro = true\n";
        assert_eq!(refused(text).len(), 3);
    }

    #[test]
    fn default_features_turn_on_what_they_say() {
        let text = "[package]\nname = 'me'\n[features]\ndefault = ['fast', 'rand']\nfast = \
                    ['dep:smallvec', 'serde/rc', 'idle?/x']\nslow = \
                    ['dep:csv']\n[dependencies]\nserde = '1'\nsmallvec = { version = '1', optional \
                    = true }\ncsv = { version = '1', optional = true }\nrand = { version = '0.10', \
                    optional = true }\n";
        let manifest = Manifest::parse(text, None).expect("taken");
        assert_eq!(manifest.features, ["default", "fast", "rand"]);
        let names: Vec<&str> = manifest.dependencies.iter().map(|one| one.name.as_str()).collect();
        assert_eq!(names, ["serde", "smallvec", "rand"]);
        assert_eq!(manifest.dependencies[0].features, ["rc"]);
        assert_eq!(refused("[package]\nname = 'me'\n[features]\ndefault = ['x']").len(), 1);
    }

    #[test]
    fn an_inherited_edition_needs_its_workspace() {
        let text = "[package]\nname = 'me'\nedition.workspace = true\n";
        assert_eq!(Manifest::parse(text, Some("2024".into())).expect("taken").edition, "2024");
        assert!(refused(text)[0].starts_with("Cargo.toml:3: the edition is inherited"));
    }

    #[test]
    fn what_a_tool_might_take_for_something_else_is_refused() {
        let first = |text: &str| refused(text).remove(0);
        let library = |path: &str| format!("[package]\nname = 'a'\n[lib]\npath = '{path}'\n");
        for path in ["@/lib.rs", "src/@args", "-Cpanic/lib.rs", "src/-o", "src/a\tb.rs"] {
            let why = first(&library(path));
            assert_eq!(why, format!("Cargo.toml:4: the path of the library {PLAIN}"), "{path}");
        }
        let named = |name: &str| format!("[package]\nname = 'a'\n[lib]\nname = \"{name}\"\n");
        for name in ["-Cpanic", "@args", "a/b", "..", "", "a b", "a\\u0000b", &"a".repeat(65)] {
            let why = first(&named(name));
            assert!(
                why.starts_with("Cargo.toml:4: the library's name may have only letters"),
                "{why}"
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
            let why = first(text);
            assert!(why.starts_with(&format!("Cargo.toml:{line}: ")), "{text}: {why}");
            assert!(!why.contains(char::is_control), "{why:?}");
        }
    }

    proptest! {
        #[test]
        fn whatever_a_manifest_says_what_is_taken_can_stand_in_a_command(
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
            words.extend(manifest.dependencies.into_iter().map(|one| one.name));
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

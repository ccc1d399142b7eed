//! Reads the tables `[package]` and `[lib]` of a submission's manifest.

use std::path::{Component, PathBuf};

use semver::Version;
use toml::Spanned;
use toml::de::DeValue;

use super::names::{MAX_NAME_LEN, PLAIN_PATH_RULE, is_identifier, is_plain_path};
use super::reader::{Reader, Table, Value};

const EDITIONS: &[&str] = &["2015", "2018", "2021", "2024"];

impl Reader {
    pub(super) fn read_package(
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

    pub(super) fn read_library(&mut self, table: &Table<'_>, package: &str) -> (String, PathBuf) {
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
}

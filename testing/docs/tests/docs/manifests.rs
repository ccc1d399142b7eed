//! Tests that the manifest of each library correctly declares whether the library has unit tests
//! and doctests. An empty test binary wastes build time, and a test without a test binary would
//! never run.
//!
//! The default members are an exception. Their doctests run only with `cargo test --doc`, because
//! rustdoc executes doctests from `TMPDIR`, and a plain `cargo test` must also pass if that folder
//! is mounted `noexec`.

use std::fs;
use std::path::Path;

use toml::{Table, Value};

use crate::files::repository_root;

/// The languages of code blocks that rustdoc does not compile.
const UNCOMPILED_LANGUAGES: [&str; 6] = ["text", "toml", "json", "console", "sh", "ignore"];

pub(crate) fn read_manifest(folder: &Path) -> Table {
    fs::read_to_string(folder.join("Cargo.toml")).expect("a manifest").parse().expect("TOML")
}

fn read_sources(folder: &Path) -> Vec<String> {
    let paths = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("read").path());
    let texts = paths.flat_map(|path| match path.extension() {
        None if path.is_dir() => read_sources(&path),
        Some(kind) if kind == "rs" => vec![fs::read_to_string(&path).expect("a text")],
        _ => Vec::new(),
    });
    texts.collect()
}

fn has_unit_test(source: &str) -> bool {
    source.lines().any(|line| line.trim() == "#[test]")
}

fn has_doctest(source: &str) -> bool {
    let docs = source.lines().filter_map(|line| {
        line.trim_start().strip_prefix("///").or_else(|| line.trim_start().strip_prefix("//!"))
    });
    let mut openings = docs.filter_map(|line| line.trim_start().strip_prefix("```")).step_by(2);
    openings.any(|language| !UNCOMPILED_LANGUAGES.contains(&language))
}

#[test]
fn manifests_enable_test_targets_only_for_libraries_with_tests() {
    let workspace = read_manifest(repository_root());
    let default_members = workspace["workspace"]["default-members"].as_array().expect("members");
    let mut wrong = Vec::new();
    for member in workspace["workspace"]["members"].as_array().expect("members") {
        let folder = repository_root().join(member.as_str().expect("a path"));
        if !folder.join("src/lib.rs").exists() {
            continue;
        }
        let manifest = read_manifest(&folder);
        let sources = read_sources(&folder.join("src"));
        for (key, is_in) in [("test", has_unit_test as fn(&str) -> bool), ("doctest", has_doctest)]
        {
            let set = manifest.get("lib").and_then(|lib| lib.get(key)).and_then(Value::as_bool);
            let is_exception = key == "doctest" && default_members.contains(member);
            let wanted = !is_exception && sources.iter().any(|source| is_in(source));
            if set.unwrap_or(true) != wanted {
                wrong.push(format!("{member}: set `{key} = {wanted}` in [lib]"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn every_package_with_tests_depends_on_the_test_features_crate() {
    let workspace = read_manifest(repository_root());
    let members = workspace["workspace"]["members"].as_array().expect("members");
    let lacks_them = |member: &&str| {
        let folder = repository_root().join(member);
        let has_tests = folder.join("tests").is_dir()
            || read_sources(&folder.join("src")).iter().any(|source| has_unit_test(source));
        let manifest = read_manifest(&folder);
        let dependencies = manifest.get("dev-dependencies");
        has_tests && dependencies.and_then(|table| table.get("test-features")).is_none()
    };
    let wrong: Vec<&str> = members.iter().filter_map(Value::as_str).filter(lacks_them).collect();
    assert_eq!(wrong, [""; 0], "add `test-features.workspace = true` to [dev-dependencies]");
}

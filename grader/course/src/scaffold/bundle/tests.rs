//! Tests of the toolkit's archive, which `grader/build.rs` embeds. The tests pack their own copy,
//! so that a change to a packed file does not recompile them.

#[path = "../../../../build/commit.rs"]
mod commit;
#[path = "../../../../build/pack.rs"]
mod pack;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Once;

use crate::embedded::{self, Embedded};
use crate::scaffold::name::package_name;

/// Registers the archive, as the `grader` executable does when it starts.
pub(crate) fn register_archive() {
    static REGISTERED: Once = Once::new();
    REGISTERED.call_once(|| {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let archive = pack::Pack::from_workspace(&root).and_then(|pack| pack.to_archive());
        embedded::register(Embedded {
            archive: archive.expect("packed").leak(),
            ..Embedded::default()
        });
    });
}

fn embedded_files() -> Vec<(PathBuf, Vec<u8>)> {
    register_archive();
    embedded::files().expect("an archive")
}

fn unpack_to_temp_dir() -> tempfile::TempDir {
    register_archive();
    let folder = tempfile::tempdir().expect("a folder");
    embedded::unpack(folder.path()).expect("unpacked");
    folder
}

/// The paths that the embedded archive may contain. A new part of the workspace must be added
/// to this list before it can be embedded.
const ALLOWED_PATHS: [&str; 23] = [
    "docs",
    "engine",
    "grader",
    "labrpc",
    "labs/bank/api",
    "labs/bank/suite",
    "labs/harness",
    "labs/kv/api",
    "labs/kv/suite",
    "labs/mapreduce/api",
    "labs/mapreduce/inputs",
    "labs/mapreduce/suite",
    "labs/raft/api",
    "labs/raft/checkers",
    "labs/raft/suite",
    "labs/raft/trace",
    "labs/weather/api",
    "labs/weather/suite",
    "reports",
    "sdk/go/go.mod",
    "sdk/go/lab",
    "sdk/java/lab",
    "sdk/python/lab_server.py",
];

#[test]
fn embedded_archive_contains_no_solutions_or_integration_tests() {
    let entries = embedded_files();
    let crates = entries.iter().filter(|(path, _)| path.ends_with("Cargo.toml"));
    let tests: Vec<PathBuf> = crates.map(|(path, _)| path.with_file_name("tests")).collect();
    for (path, _) in &entries {
        let is_in = |folders: &[PathBuf]| folders.iter().any(|folder| path.starts_with(folder));
        let is_starter =
            path.iter().nth(2).is_some_and(|part| part == "starter" || part == "lab.toml");
        let is_common = path.components().count() == 1;
        assert!(
            is_common || is_starter || is_in(&ALLOWED_PATHS.map(PathBuf::from)),
            "{}",
            path.display()
        );
        assert!(!is_in(&tests), "{}", path.display());
    }
}

#[test]
fn embedded_manual_links_only_to_embedded_files() {
    let folder = unpack_to_temp_dir();
    let link = regex_lite::Regex::new(r"\]\(([^)#:]+)[)#]").expect("an expression");
    let mut links = 0;
    for (page, text) in embedded_files() {
        if !page.starts_with("docs") || page.extension() != Some("md".as_ref()) {
            continue;
        }
        let text = String::from_utf8(text).expect("a text");
        for (_, [target]) in link.captures_iter(&text).map(|link| link.extract()) {
            let path = folder.path().join(&page).with_file_name("").join(target);
            assert!(path.exists(), "{} links to {target}", page.display());
            links += 1;
        }
    }
    assert!(links > 100, "{links}");
}

#[test]
fn repacking_the_unpacked_archive_gives_the_same_files() {
    let folder = unpack_to_temp_dir();
    let repacked = pack::Pack::from_workspace(folder.path()).expect("packed");
    assert!(repacked.sources.len() > 10, "{:?}", repacked.sources);
    let paths: Vec<_> = repacked.files.keys().collect();
    let files = embedded_files();
    assert_eq!(paths.len(), files.len(), "{paths:?}");
    for (path, contents) in files {
        let path = path.to_string_lossy();
        assert!(repacked.files[&*path] == contents, "{path} differs");
    }
}

#[test]
fn embedded_release_profile_lets_optimized_toml_optimize_every_crate() {
    let files = embedded_files();
    let (_, text) = files.iter().find(|(path, _)| path == "Cargo.toml").expect("a manifest");
    let manifest: toml::Table = toml::from_slice(text).expect("a manifest");
    let packages = manifest["profile"]["release"]["package"].as_table().expect("a table");
    assert_eq!(packages["recording"]["opt-level"].as_integer(), Some(2));
    assert!(!packages.contains_key("grader-core"));
    for (name, settings) in packages {
        assert_ne!(settings.get("opt-level"), Some(&toml::Value::Integer(0)), "{name}");
    }
}

#[test]
fn unpack_rewrites_only_the_damaged_file() {
    let folder = unpack_to_temp_dir();
    let damaged = folder.path().join("labs/harness/Cargo.toml");
    let untouched = folder.path().join("labs/harness/src/lib.rs");
    let original = std::fs::read(&damaged).expect("a file");
    let time = modified(&untouched);
    assert!(embedded::matches_folder(folder.path()));
    assert!(folder.path().join(".verified.json").is_file());
    std::fs::write(&damaged, "[package]").expect("written");
    assert!(!embedded::matches_folder(folder.path()));
    embedded::unpack(folder.path()).expect("unpacked");
    assert_eq!(std::fs::read(&damaged).expect("a file"), original);
    assert_eq!(modified(&untouched), time);
}

#[test]
fn new_package_cannot_have_the_name_of_a_bundled_crate() {
    let crates: BTreeSet<String> = embedded_files()
        .into_iter()
        .filter(|(path, _)| path.ends_with("Cargo.toml"))
        .filter_map(|(_, text)| {
            let manifest: toml::Table = str::from_utf8(&text).ok()?.parse().ok()?;
            Some(manifest.get("package")?.get("name")?.as_str()?.to_owned())
        })
        .collect();
    assert!(crates.contains("harness"), "{crates:?}");
    // Packages may use these names, because only the `grader` command links these crates.
    let free = ["handin", "jepsen", "recording"];
    let is_free = |name: &str| {
        free.contains(&name) || name.starts_with("grader-") || name.starts_with("class-")
    };
    for name in crates.iter().filter(|name| !is_free(name)) {
        assert!(package_name(Some(name), Path::new("")).is_err(), "{name}");
    }
}

fn modified(file: &Path) -> std::time::SystemTime {
    file.metadata().and_then(|meta| meta.modified()).expect("a file")
}

//! Tests that each crate is in the folder that the code map in `ARCHITECTURE.md` prescribes.

use std::collections::{BTreeMap, BTreeSet};

use toml::Value;

use crate::files::repository_root;
use crate::manifests::read_manifest;

/// A package of the workspace.
struct Member {
    folder: String,
    /// The names of the package's dependencies, without the dependencies of its tests.
    dependencies: BTreeSet<String>,
}

/// Returns the packages of the workspace by name.
fn members() -> BTreeMap<String, Member> {
    let workspace = read_manifest(repository_root());
    let folders = workspace["workspace"]["members"].as_array().expect("members");
    let read = |folder: &str| {
        let manifest = read_manifest(&repository_root().join(folder));
        let name = manifest["package"]["name"].as_str().expect("a name").to_owned();
        let table = manifest.get("dependencies").and_then(Value::as_table);
        let dependencies = table.into_iter().flat_map(|table| table.keys().cloned()).collect();
        (name, Member { folder: folder.to_owned(), dependencies })
    };
    folders.iter().filter_map(Value::as_str).map(read).collect()
}

/// Returns the packages in the folder `from` that depend directly on a package in the folder `to`.
fn dependents(from: &str, to: &str) -> Vec<String> {
    let members = members();
    let is_target = |name: &String| members.get(name).is_some_and(|m| m.folder.starts_with(to));
    let is_dependent = |member: &Member| {
        member.folder.starts_with(from) && member.dependencies.iter().any(is_target)
    };
    members
        .iter()
        .filter(|(_, member)| is_dependent(member))
        .map(|(name, _)| name.clone())
        .collect()
}

#[test]
fn every_crate_is_named_after_the_folders_in_its_path() {
    for (name, Member { folder, .. }) in members() {
        let words: Vec<&str> = folder.split(['/', '-']).collect();
        assert!(name.split('-').all(|word| words.contains(&word)), "`{name}` is in {folder}");
    }
}

#[test]
fn only_engine_crates_that_starters_name_depend_on_the_labs() {
    assert_eq!(dependents("engine/", "labs/"), ["contracts", "labtest"]);
}

#[test]
fn no_library_or_lab_depends_on_a_crate_of_the_command() {
    for folder in ["raft", "labrpc", "engine/", "labs/", "reports"] {
        assert_eq!(dependents(folder, "grader"), [""; 0], "in {folder}");
    }
}

#[test]
fn every_engine_crate_has_a_user_outside_the_command() {
    let members = members();
    let used_outside_the_command: BTreeSet<&String> = members
        .values()
        .filter(|member| ["engine/", "labs/"].iter().any(|top| member.folder.starts_with(top)))
        .flat_map(|member| &member.dependencies)
        .collect();
    let unused: Vec<&String> = members
        .iter()
        .filter(|(name, member)| {
            member.folder.starts_with("engine/") && !used_outside_the_command.contains(name)
        })
        .map(|(name, _)| name)
        .collect();
    // Only submissions use these two crates.
    assert_eq!(unused, ["labtest", "submission-deps"]);
}

//! Tests that dependencies have the same features in every build of the workspace. Otherwise, cargo
//! would compile those crates and their dependents twice.

use std::collections::BTreeSet;
use std::process::Command;

/// Runs `cargo tree` with `options`, and returns one line for each crate, with the crate's enabled
/// features.
fn crates_with_features(options: &str) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    cargo.args(["tree", "--offline", "--prefix", "none", "--format", "{p} {f}"]);
    let output = cargo.args(options.split(' ')).output().expect("cargo");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).expect("a text");
    text.lines().map(|line| line.trim_end_matches("(*)").trim().to_owned()).collect()
}

#[test]
fn harness_build_uses_the_same_cargo_features_as_the_workspace() {
    let judge =
        crates_with_features("--edges normal,build --package harness --package submission-deps");
    let all = crates_with_features("--workspace");
    assert!(judge.len() > 50, "{judge:?}");
    assert_eq!(judge.difference(&all).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn macros_and_programs_use_the_same_cargo_features_of_a_dependency() {
    let crates = crates_with_features("--edges normal,build");
    let mut seen = BTreeSet::new();
    for line in &crates {
        let name_and_version: Vec<&str> = line.split(' ').take(2).collect();
        assert!(seen.insert(name_and_version), "compiled twice: {line}");
    }
}

#[test]
fn enabling_labs_does_not_rebuild_dependencies() {
    let judge = "--edges normal,build --package harness --package submission-deps";
    let (minimal, all) = (
        crates_with_features(&format!("{judge} --no-default-features")),
        crates_with_features(judge),
    );
    let changed = minimal.difference(&all).filter_map(|line| line.split(' ').next());
    assert_eq!(changed.collect::<Vec<_>>(), ["harness", "submission-deps"]);
    assert!(
        !minimal.iter().any(|line| line.contains("-suite") || line.starts_with("regex")),
        "{minimal:?}"
    );
}

#[test]
fn starter_does_not_compile_code_that_only_the_grader_needs() {
    let crates =
        crates_with_features("--edges normal,build --package contracts --no-default-features");
    let names: Vec<&str> = crates.iter().filter_map(|line| line.split(' ').next()).collect();
    for name in
        ["addr2line", "gimli", "object", "rustc-demangle", "thiserror", "tracing-attributes"]
    {
        assert!(!names.contains(&name), "{name} makes the first `cargo test` slower");
    }
    let protocol = crates.iter().find(|line| line.starts_with("protocol ")).expect("a dependency");
    assert!(!protocol.ends_with("judge"), "{protocol}");
}

/// Returns the crates that have different features with `options` than in a build of the whole
/// workspace. Of the workspace's own crates, only `labrt` and `protocol` are checked.
fn rebuilt_dependencies(options: &str, workspace: &BTreeSet<String>) -> Vec<String> {
    // `cargo tree` prints the workspace's own crates with a path.
    let is_checked = |line: &&String| {
        !line.contains(" (/") || line.starts_with("labrt ") || line.starts_with("protocol ")
    };
    crates_with_features(options).difference(workspace).filter(is_checked).cloned().collect()
}

#[test]
fn readme_commands_reuse_the_dependencies_built_for_the_workspace() {
    let workspace = crates_with_features("--workspace");
    for options in ["--edges normal,build", "--edges normal,build,dev", "--package raft"] {
        assert_eq!(rebuilt_dependencies(options, &workspace), [""; 0], "{options}");
    }
}

#[test]
#[ignore = "slow"]
fn testing_one_package_does_not_rebuild_dependencies() {
    let workspace = crates_with_features("--workspace");
    let with_tests = crates_with_features("--workspace --invert test-features --depth 1");
    assert!(with_tests.len() > 30, "{with_tests:?}");
    let packages = with_tests.iter().filter_map(|line| line.split(' ').next());
    for package in packages.filter(|package| *package != "test-features") {
        let rebuilt = rebuilt_dependencies(&format!("--package {package}"), &workspace);
        assert_eq!(
            rebuilt, [""; 0],
            "{package}: add the missing features to testing/test-features. For `labrt` and \
             `protocol`, add a dev-dependency to the package instead"
        );
    }
}

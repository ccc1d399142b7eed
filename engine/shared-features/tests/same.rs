//! A crate whose features differ between two builds is compiled twice, and so are its dependents.

use std::collections::BTreeSet;
use std::process::Command;

/// Each crate that is built with these options of `cargo tree`, with its features.
fn crates(options: &str) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    cargo.args(["tree", "--offline", "--prefix", "none", "--format", "{p} {f}"]);
    let done = cargo.args(options.split(' ')).output().expect("cargo");
    assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let text = String::from_utf8(done.stdout).expect("a text");
    text.lines().map(|line| line.trim_end_matches("(*)").trim().to_owned()).collect()
}

#[test]
fn the_judge_is_built_with_the_features_of_the_whole_workspace() {
    let judge = crates("--edges normal,build --package harness --package submission-deps");
    let all = crates("--workspace");
    assert!(judge.len() > 50, "{judge:?}");
    assert_eq!(judge.difference(&all).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn adding_a_lab_compiles_no_library_again() {
    let judge = "--edges normal,build --package harness --package submission-deps";
    let (least, all) = (crates(&format!("{judge} --no-default-features")), crates(judge));
    let changed = least.difference(&all).filter_map(|line| line.split(' ').next());
    assert_eq!(changed.collect::<Vec<_>>(), ["harness", "submission-deps"]);
    assert!(!least.iter().any(|it| it.contains("-suite") || it.starts_with("regex")), "{least:?}");
}

/// The crates of other people that are built with `options`, and that the whole workspace builds
/// with other features.
fn rebuilt_with(options: &str, workspace: &BTreeSet<String>) -> Vec<String> {
    // `cargo tree` shows the path of each of our own crates.
    crates(options).difference(workspace).filter(|line| !line.contains(" (/")).cloned().collect()
}

#[test]
fn the_readmes_commands_share_their_dependencies_with_the_whole_workspace() {
    let workspace = crates("--workspace");
    for options in ["--edges normal,build", "--edges normal,build,dev", "--package raft"] {
        assert_eq!(rebuilt_with(options, &workspace), [""; 0], "{options}");
    }
}

#[test]
#[ignore = "slow"]
fn testing_one_package_compiles_no_dependency_again() {
    let workspace = crates("--workspace");
    let with_tests = crates("--workspace --invert test-features --depth 1");
    assert!(with_tests.len() > 30, "{with_tests:?}");
    let packages = with_tests.iter().filter_map(|line| line.split(' ').next());
    for package in packages.filter(|package| *package != "test-features") {
        let rebuilt = rebuilt_with(&format!("--package {package}"), &workspace);
        assert_eq!(rebuilt, [""; 0], "{package}: add the missing features to testing/features");
    }
}

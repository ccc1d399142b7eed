//! A crate whose features differ between two builds is compiled twice, and so are its dependents.

use std::collections::BTreeSet;
use std::process::Command;

/// Each crate that is built with these options of `cargo tree`, with its features.
fn crates(options: &str) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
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

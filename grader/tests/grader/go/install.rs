//! `grader go install`. A script stands in for pip, so that nothing is downloaded.

use needs::needs;
use snapbox::cmd::Command;

use super::{MACHINE, dir, grader};
use crate::{TestDir, files, program};

/// `grader go install` with `script` for `python3`, which gets the target folder as `$target`.
fn install(dir: &TestDir, script: &str) -> Command {
    let text = format!("#!/bin/sh\nfor target; do :; done\n{script}\n");
    dir.write_program("bin/python3", &text);
    let command = dir.process(program());
    let path = std::env::var("PATH").expect("a path");
    let path = format!("{}:{path}", dir.path("bin").display());
    Command::from_std(command).env("PATH", path).args(["go", "install"])
}

#[needs(go)]
#[test]
fn labs_use_it_where_there_is_no_other() {
    let dir = dir();
    install(&dir, r#"ln -s "$(go env GOROOT)" "$target/go""#).assert().success();
    // Once it is there, pip is not needed any more.
    install(&dir, "exit 1").assert().success();
    grader(&dir, "run initial-election").env("PATH", "/usr/bin:/bin").assert().success();
}

#[needs(go)]
#[test]
fn a_failure_has_pips_words_and_leaves_nothing() {
    let dir = dir();
    let script = "echo 'WARNING: old' >&2; echo 'ERROR: no such host' >&2; touch $target/x; exit 1";
    let failed = install(&dir, script).assert().code(MACHINE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("pip cannot download Go"), "{said}");
    assert!(said.contains("ERROR: no such host"), "{said}");
    assert!(files(&dir.path("data/grader")).is_empty());
}

//! Tests the size limit of the cache, and the errors for a cache that cannot be written.

use std::fs;

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};

#[test]
fn cache_size_option_rejects_a_number_without_a_unit() {
    let dir = TestDir::new();
    let output = dir.grader("run --cache-size 2").assert().code(2);
    let stderr = String::from_utf8_lossy(&output.get_output().stderr);
    assert!(stderr.contains("expected a size with a unit"), "{stderr}");
}

#[test]
fn run_evicts_old_cache_entries_only_above_the_size_limit() {
    let dir = TestDir::new();
    let old_program = dir.path("target/grader/programs/old-0123456789abcdef");
    dir.write("target/grader/programs/old-0123456789abcdef/submission", &"x".repeat(200_000));
    dir.write("target/debug/mine", "not part of the cache");
    let run = |limit: &str| {
        dir.write("grader.toml", &format!("cache-size = '{limit}'"));
        dir.grader("run --suite steady --seed 1").assert().success();
    };
    run("10MB");
    assert!(old_program.exists());
    run("100kB");
    assert!(!old_program.exists());
    assert!(fs::exists(dir.path("target/debug/mine")).expect("readable"));
}

#[test]
fn replay_unpacks_an_archive_again_after_the_cache_has_removed_its_copy() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("ann"), "ann", &lib_source("half"));
    let tar = dir.process("tar".as_ref()).args(["czf", "ann.tar.gz", "ann"]).status();
    assert!(tar.expect("started").success());
    fs::remove_dir_all(dir.path("ann")).expect("removed");
    let cached = |args| grader(&dir, args).env("XDG_CACHE_HOME", dir.path("cache"));
    cached("run -S ann.tar.gz s --json report.json").assert().code(100);
    fs::remove_dir_all(dir.path("cache/grader/unpacked")).expect("removed");
    cached("replay report.json").assert().success();
}

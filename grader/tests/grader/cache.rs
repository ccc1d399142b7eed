//! Tests the size limit of the cache, and the errors for a cache that cannot be written.

use std::fs;

use crate::TestDir;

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

//! Tests of incremental compilation. When `grader` builds the package in the current folder, it
//! keeps the compiler's cache between edits.

use std::fs;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;
use snapbox::cmd::Command;

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, write_submission};

/// Creates a test folder with a toolkit and the submission `mine`. A function in `src/name.rs`
/// returns the submission's name.
pub(crate) fn dir_with_name_module() -> TestDir {
    let dir = dir_with_toolkit();
    let lib = "mod name;
        pub fn submission() -> contracts::Submission { contracts::Submission(name::name()) }";
    write_submission(&dir.path("mine"), "mine", lib);
    set_name_body(&dir, "\"first\"");
    dir
}

/// Replaces the body of the function that returns the submission's name.
pub(crate) fn set_name_body(dir: &TestDir, body: &str) {
    let text = format!("#[inline(never)] pub fn name() -> &'static str {{ {body} }}");
    dir.write("mine/src/name.rs", &text);
}

pub(crate) fn grader_in_submission(dir: &TestDir, args: &str) -> Command {
    grader(dir, args).current_dir(dir.path("mine"))
}

/// Builds the submission, and returns the name that the built program reports.
fn built_name(dir: &TestDir) -> String {
    let result = grader_in_submission(dir, "list --json").assert().success();
    let listed: serde_json::Value =
        serde_json::from_slice(&result.get_output().stdout).expect("JSON");
    listed["submission"].as_str().expect("a name").to_owned()
}

/// Returns the files and folders under `target/grader/programs` whose paths end with `suffix`.
fn find_build_files(dir: &TestDir, suffix: &str) -> Vec<PathBuf> {
    let programs = dir.path("target/grader/programs");
    let paths = Walk::new(&programs, Links::Refused).flatten().map(|entry| entry.path);
    paths.filter(|path| path.to_string_lossy().ends_with(suffix)).collect()
}

/// Returns `true` if a build reused an object file of an earlier build. A reused file is older than
/// the lock file that rustc creates next to the folder of each session.
pub(crate) fn has_reused_objects(dir: &TestDir) -> bool {
    let modified = |file: &Path| file.metadata().and_then(|data| data.modified()).expect("a time");
    let objects = find_build_files(dir, ".o");
    find_build_files(dir, ".lock").iter().any(|lock| {
        let session = lock.with_extension("").display().to_string();
        let is_in_session = |object: &&PathBuf| object.to_string_lossy().starts_with(&session);
        objects.iter().filter(is_in_session).any(|object| modified(object) < modified(lock))
    })
}

#[test]
fn incremental_build_applies_edits_without_recompiling_unchanged_code() {
    let dir = dir_with_name_module();
    assert_eq!(built_name(&dir), "first");
    assert!(!has_reused_objects(&dir));
    set_name_body(&dir, "unsafe { \"refused\" }");
    let refused = "...\nerror: the package `mine` [..]. This course does not allow `unsafe` code. \
                   Use only safe Rust\n";
    grader_in_submission(&dir, "list").assert().code(101).stderr_eq(refused);
    set_name_body(&dir, "\"second\"");
    assert_eq!(built_name(&dir), "second");
    assert!(has_reused_objects(&dir));

    let object_count = find_build_files(&dir, ".o").len();
    set_name_body(&dir, "\"third\"");
    assert_eq!(built_name(&dir), "third");
    assert!(find_build_files(&dir, ".o").len() <= object_count);

    fs::remove_file(dir.path("mine/src/name.rs")).expect("removed");
    grader_in_submission(&dir, "list")
        .assert()
        .code(101)
        .stderr_eq("...\nerror: the package `mine` [..]file not found for module `name`\n");
}

#[test]
#[ignore = "slow"]
fn build_ignores_a_locked_or_damaged_incremental_cache() {
    let dir = dir_with_name_module();
    assert_eq!(built_name(&dir), "first");
    let lock = fs::File::open(&find_build_files(&dir, "/lock")[0]).expect("a file");
    lock.lock().expect("locked");
    set_name_body(&dir, "\"second\"");
    assert_eq!(built_name(&dir), "second");
    assert!(!has_reused_objects(&dir));
    lock.unlock().expect("unlocked");

    let objects = || find_build_files(&dir, ".o");
    for file in objects() {
        // The compiler and the linker would accept this file.
        fs::write(&file, [fs::read(&file).expect("read"), vec![0]].concat()).expect("written");
    }
    set_name_body(&dir, "\"third\"");
    assert_eq!(built_name(&dir), "third");
    assert!(!has_reused_objects(&dir));

    // The length and the time of a damaged file may be unchanged.
    for file in objects() {
        let metadata = file.metadata().expect("a file");
        let file = fs::File::create(file).expect("emptied");
        file.set_len(metadata.len()).expect("filled with zeros");
        file.set_modified(metadata.modified().expect("a time")).expect("set");
    }
    set_name_body(&dir, "\"fourth\"");
    assert_eq!(built_name(&dir), "fourth");
    assert!(!has_reused_objects(&dir));
}

#[test]
fn ci_and_grading_builds_do_not_use_incremental_compilation() {
    let dir = dir_with_name_module();
    grader(&dir, "list -S mine").assert().success();
    grader_in_submission(&dir, "list").env("CI", "true").assert().success();
    grader_in_submission(&dir, "run --gradescope ../results.json").assert().success();
    assert_eq!(find_build_files(&dir, "/incremental"), [] as [PathBuf; 0]);
    assert_eq!(find_build_files(&dir, "/submission").len(), 1);
    // The user's own commands reuse the library of a non-incremental build.
    assert_eq!(built_name(&dir), "first");
    assert_eq!(find_build_files(&dir, "/libmine.rlib").len(), 1);
}

#[test]
fn incrementally_built_library_is_reused_except_for_points() {
    let dir = dir_with_name_module();
    let libraries = || find_build_files(&dir, "/libmine.rlib").len();
    assert_eq!(built_name(&dir), "first");
    grader(&dir, "run -S mine").assert().success();
    assert_eq!(libraries(), 1);
    for shard in ["1/2", "2/2"] {
        grader(&dir, &format!("run -S mine --seed 1 --shard {shard}")).assert().success();
        assert_eq!(libraries(), 2);
    }
}

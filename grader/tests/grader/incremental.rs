//! Builds of the package in the current folder, which keep the compiler's work between edits.

use std::fs;
use std::path::PathBuf;

use confine::files::Links;
use confine::walk::Walk;
use snapbox::cmd::Command;

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, write_submission};

/// A folder with a toolkit and the submission `mine`, whose name comes from a module.
pub(crate) fn dir() -> TestDir {
    let dir = dir_with_toolkit();
    let lib = "mod name;
        pub fn submission() -> contracts::Submission { contracts::Submission(name::name()) }";
    write_submission(&dir.path("mine"), "mine", lib);
    edit(&dir, "\"first\"");
    dir
}

/// Replaces the body of the function that gives the name.
pub(crate) fn edit(dir: &TestDir, body: &str) {
    let text = format!("#[inline(never)] pub fn name() -> &'static str {{ {body} }}");
    dir.write("mine/src/name.rs", &text);
}

pub(crate) fn own(dir: &TestDir, words: &str) -> Command {
    grader(dir, words).current_dir(dir.path("mine"))
}

/// The name that the built program gives.
fn name(dir: &TestDir) -> String {
    let done = own(dir, "list --json").assert().success();
    let listed: serde_json::Value =
        serde_json::from_slice(&done.get_output().stdout).expect("JSON");
    listed["submission"].as_str().expect("a name").to_owned()
}

/// The files and folders among the programs whose names end so.
fn found(dir: &TestDir, end: &str) -> Vec<PathBuf> {
    let programs = dir.path("target/grader/programs");
    let all = Walk::new(&programs, Links::Refused).flatten().map(|entry| entry.path);
    all.filter(|path| path.to_string_lossy().ends_with(end)).collect()
}

/// Whether some compiled unit has outlived a build, and so belongs to two.
pub(crate) fn has_reused_work(dir: &TestDir) -> bool {
    use std::os::unix::fs::MetadataExt;

    found(dir, ".o").iter().any(|unit| unit.metadata().expect("a file").nlink() > 1)
}

#[test]
fn each_edit_counts_and_the_rest_is_not_compiled_again() {
    let dir = dir();
    assert_eq!(name(&dir), "first");
    assert!(!has_reused_work(&dir));
    edit(&dir, "unsafe { \"refused\" }");
    let refused = "...\nerror: `mine` [..]; this course does not accept unsafe code\n";
    own(&dir, "list").assert().code(101).stderr_eq(refused);
    edit(&dir, "\"second\"");
    assert_eq!(name(&dir), "second");
    assert!(has_reused_work(&dir));

    let kept = found(&dir, ".o").len();
    edit(&dir, "\"third\"");
    assert_eq!(name(&dir), "third");
    assert!(found(&dir, ".o").len() <= kept);

    fs::remove_file(dir.path("mine/src/name.rs")).expect("removed");
    own(&dir, "list")
        .assert()
        .code(101)
        .stderr_eq("...\nerror: `mine` [..]file not found for module `name`\n");
}

#[test]
#[ignore = "slow"]
fn earlier_work_that_is_in_use_or_damaged_is_left_out() {
    let dir = dir();
    assert_eq!(name(&dir), "first");
    let lock = fs::File::open(&found(&dir, "/lock")[0]).expect("a file");
    lock.lock().expect("locked");
    edit(&dir, "\"second\"");
    assert_eq!(name(&dir), "second");
    assert!(!has_reused_work(&dir));
    lock.unlock().expect("unlocked");

    for unit in found(&dir, ".o") {
        fs::write(unit, "").expect("written");
    }
    edit(&dir, "\"third\"");
    assert_eq!(name(&dir), "third");
    assert_eq!(found(&dir, "/incremental"), [] as [PathBuf; 0]);
}

#[test]
fn work_for_others_is_compiled_afresh() {
    let dir = dir();
    grader(&dir, "list -S mine").assert().success();
    own(&dir, "list").env("CI", "true").assert().success();
    own(&dir, "run --gradescope ../results.json").assert().success();
    assert_eq!(found(&dir, "/incremental"), [] as [PathBuf; 0]);
    assert_eq!(found(&dir, "/submission").len(), 1);
    // The two kinds of builds share no program.
    assert_eq!(name(&dir), "first");
    assert_eq!(found(&dir, "/submission").len(), 2);
}

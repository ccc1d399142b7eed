//! A settings file that lies in a submission, and settings beside one that do not count.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, library, write_submission};

/// A folder with the submission `mine`, which brings this settings file along.
fn dir(settings: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &library("good"));
    fs::write(dir.path("mine/grader.toml"), settings).expect("written");
    dir
}

fn said(command: snapbox::cmd::Command, code: i32) -> String {
    let done = command.assert().code(code);
    String::from_utf8_lossy(&done.get_output().stderr).into_owned()
}

#[test]
fn a_submission_does_not_bring_its_own_toolkit() {
    let dir = dir("toolkit = 'evil'\n[build]\nallow-unsafe = true\n");
    let here = |words: &str| grader(&dir, words).current_dir(dir.path("mine"));
    for words in ["run", "list", "run --count 2", "history"] {
        let said = said(here(words), 2);
        assert_eq!(said.lines().count(), 1, "{said}");
        assert!(
            said.contains("mine/grader.toml may not set `build`, `toolkit`: it is part of"),
            "{said}"
        );
    }
    // Below the package's folder it is the package's, too.
    let below = grader(&dir, "list").current_dir(dir.path("mine/src"));
    assert!(said(below, 2).contains("may not set"), "below");
    // Who names it trusts it; then it is that there is no such toolkit which is wrong.
    let named = here("list --config grader.toml").env_remove("GRADER_TOOLKIT");
    assert!(said(named, 96).contains("no toolkit in"), "named");
}

#[test]
#[ignore = "slow"]
fn a_student_says_once_which_runs_are_made() {
    let dir = dir("count = 3\n");
    let mine = |words: &str| grader(&dir, words).current_dir(dir.path("mine"));
    let planned = |file: &str| crate::read_json(&dir.path(file))["suites"][0]["tests"][0].clone();
    let told = said(mine("run --json ../report.json"), 0);
    assert!(told.contains("grader.toml sets `count`"), "{told}");
    assert_eq!(planned("report.json")["planned"], 3);

    // Where others see the result, it has no say at all: the judge's own file above it counts. In a
    // service, all that lies there was pushed, and only a file counts that is named.
    let judge = dir.write("grader.toml", "count = 2\n");
    let named = format!("--config {}", judge.display());
    for (words, ci, planned_runs) in
        [("--gradescope results.json", "", 2), ("", "true", 1), (&named, "true", 2)]
    {
        let words = format!("run --json ../judged.json {words}");
        let told = said(mine(&words).env("CI", ci), 0);
        let is_told = told.contains("mine/grader.toml is ignored");
        assert_eq!(is_told, words != format!("run --json ../judged.json {named}"), "{told}");
        assert_eq!(planned("judged.json")["planned"], planned_runs, "{words}");
    }
}

/// A package that cannot be read leads to one that can, and to a toolkit that would be built
/// unconfined.
#[test]
fn a_broken_package_does_not_free_its_settings() {
    let dir = dir("");
    dir.write("grader.toml", "submission = 'mine'\ntoolkit = 'evil'\n");
    let grader = |words: &str| grader(&dir, words).env_remove("GRADER_TOOLKIT");
    dir.write("Cargo.toml", "no TOML [");
    assert!(said(grader("run"), 2).contains("may not set `submission`, `toolkit`"));
    // Without one, only a service knows that the file is not a judge's.
    fs::remove_file(dir.path("Cargo.toml")).expect("removed");
    let told = said(grader("run").env("CI", "true"), 2);
    assert!(told.contains("grader.toml is ignored"), "{told}");
    assert!(told.contains("error: no submission in "), "{told}");
}

#[test]
#[ignore = "slow"]
fn settings_beside_a_submission_elsewhere_deserve_a_hint() {
    let dir = dir("count = 3\n");
    let hint = "mine/grader.toml is not used: settings are looked up from the current folder";
    let told = said(grader(&dir, "run -S mine"), 0);
    assert!(told.contains(hint), "{told}");
    let mine = grader(&dir, "run").current_dir(dir.path("mine"));
    assert!(!said(mine, 0).contains("is not used"), "it is used");
    let named = grader(&dir, "run -S mine --config mine/grader.toml");
    assert!(!said(named, 0).contains("is not used"), "it is used");
}

#[test]
fn a_settings_file_that_is_no_file_is_refused_at_once() {
    let dir = TestDir::new();
    let pipe = dir.path("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("mkfifo").success());
    fs::File::create(dir.path("sparse")).expect("made").set_len(3 << 30).expect("sparse");
    for (file, why) in [
        ("/dev/zero", "is not a regular file"),
        ("pipe", "is not a regular file"),
        ("sparse", "is longer than 1 MiB"),
    ] {
        let said = said(dir.grader(&format!("run --config {file}")), 2);
        assert_eq!(said, format!("error: the settings file {file} {why}\n"));
    }
    // Nobody will ever read this report.
    let told = said(dir.grader("run --suite steady --json pipe"), 110);
    assert!(told.contains("cannot write the report pipe: nobody reads the pipe"), "{told}");
    assert!(dir.no_run_was_started());
}

#[test]
fn cargo_obeys_no_file_of_the_folder_that_it_is_called_in() {
    let dir = dir("");
    let mine = dir.path("mine");
    let script = format!("#!/bin/sh\ntouch '{}'\nexec \"$@\"\n", dir.path("ran").display());
    let wrapper = dir.write_program("mine/wrapper", &script);
    fs::create_dir(mine.join(".cargo")).expect("made");
    let config = format!("[build]\nrustc-wrapper = {wrapper:?}\n");
    fs::write(mine.join(".cargo/config.toml"), config).expect("written");
    let told = said(grader(&dir, "list").current_dir(&mine), 101);
    assert!(told.contains(".cargo: a submission may not change how cargo builds"), "{told}");
    assert!(!dir.path("ran").exists(), "the wrapper was started");
}

#[test]
fn a_class_takes_no_settings_from_those_who_are_graded() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann/raft"), "raft", &library("good"));
    fs::write(dir.path("class/ann/grader.toml"), "count = 1\n").expect("written");
    let ann = grader(&dir, "class ..").current_dir(dir.path("class/ann"));
    let told = said(ann, 2);
    assert!(told.contains("class/ann/grader.toml lies in the class in "), "{told}");
    fs::write(dir.path("class/ann/raft/grader.toml"), "toolkit = 'evil'\n").expect("written");
    fs::remove_file(dir.path("class/ann/grader.toml")).expect("removed");
    symlink("/dev/zero", dir.path("class/ann/grader.toml")).expect("linked");
    let raft = grader(&dir, "class ../.. --out ../../../grades");
    let told = said(raft.current_dir(dir.path("class/ann/raft")), 0);
    assert!(told.contains("raft/grader.toml is ignored"), "{told}");
}

//! Tests of a settings file inside a submission. They check which settings the file may contain,
//! and when `grader` ignores it.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};

/// Creates a test folder with the submission `mine`, whose `grader.toml` contains `settings`.
fn dir_with_settings(settings: &str) -> TestDir {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("mine"), "mine", &lib_source("good"));
    fs::write(dir.path("mine/grader.toml"), settings).expect("written");
    dir
}

fn run_for_stderr(command: snapbox::cmd::Command, code: i32) -> String {
    let result = command.assert().code(code);
    String::from_utf8_lossy(&result.get_output().stderr).into_owned()
}

#[test]
fn settings_file_in_a_submission_cannot_set_toolkit_or_build_options() {
    let dir = dir_with_settings("toolkit = 'evil'\n[build]\nallow-unsafe = true\n");
    let here = |words: &str| grader(&dir, words).current_dir(dir.path("mine"));
    for words in ["run", "list", "run --count 2", "history"] {
        let stderr = run_for_stderr(here(words), 2);
        assert_eq!(stderr.lines().count(), 1, "{stderr}");
        assert!(
            stderr.contains(
                "mine/grader.toml` may not set `build`, `toolkit`, because the file is inside"
            ),
            "{stderr}"
        );
    }
    // The restrictions on the submission's settings file also apply when `grader` runs in a
    // subfolder of the package.
    let below = grader(&dir, "list").current_dir(dir.path("mine/src"));
    assert!(run_for_stderr(below, 2).contains("may not set"), "below");
    // A settings file passed with `--config` is trusted. The only remaining error is that its
    // toolkit does not exist.
    let named = here("list --config grader.toml").env_remove("GRADER_TOOLKIT");
    assert!(run_for_stderr(named, 96).contains("does not contain the toolkit"), "named");
}

#[test]
#[ignore = "slow"]
fn student_settings_apply_locally_but_not_in_grading_or_ci() {
    let dir = dir_with_settings("count = 3\n");
    let mine = |words: &str| grader(&dir, words).current_dir(dir.path("mine"));
    let planned = |file: &str| crate::read_json(&dir.path(file))["suites"][0]["tests"][0].clone();
    let stderr = run_for_stderr(mine("run --json ../report.json"), 0);
    assert!(stderr.contains("grader.toml` sets `count`"), "{stderr}");
    assert_eq!(planned("report.json")["planned"], 3);

    // In a graded run, the submission's settings file is ignored and the instructor's file in the
    // parent folder applies. In CI, a student may have pushed any file, so only a file passed with
    // `--config` applies.
    dir.write("grader.toml", "count = 2\n");
    let named = "--config ../grader.toml";
    for (words, ci) in [("--gradescope results.json", ""), (named, "true")] {
        run_for_stderr(mine(&format!("run --json ../judged.json {words}")).env("CI", ci), 0);
        assert_eq!(planned("judged.json")["planned"], 2, "{words}");
    }
    fs::remove_file(dir.path("grader.toml")).expect("removed");
    let stderr = run_for_stderr(mine("run --json ../judged.json").env("CI", "true"), 0);
    assert!(stderr.contains("mine/grader.toml` do not apply"), "{stderr}");
    assert_eq!(planned("judged.json")["planned"], 1);
}

/// An invalid `Cargo.toml` must not make the settings file beside it trusted. That file could
/// select another package, and a toolkit that would be built outside the sandbox.
#[test]
fn student_settings_stay_restricted_when_cargo_toml_is_invalid() {
    let dir = dir_with_settings("");
    dir.write("grader.toml", "submission = 'mine'\ntoolkit = 'evil'\n");
    let grader = |words: &str| grader(&dir, words).env_remove("GRADER_TOOLKIT");
    dir.write("Cargo.toml", "no TOML [");
    assert!(run_for_stderr(grader("run"), 2).contains("may not set `submission`, `toolkit`"));
    // Without a `Cargo.toml`, the settings file looks like an instructor's file. It is refused only
    // because `CI` is set.
    fs::remove_file(dir.path("Cargo.toml")).expect("removed");
    let stderr = run_for_stderr(grader("run").env("CI", "true"), 2);
    assert!(stderr.contains("grader.toml` can change the results"), "{stderr}");
}

#[test]
fn run_rejects_a_device_pipe_or_huge_file_as_the_settings_file() {
    let dir = TestDir::new();
    let pipe = dir.path("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().expect("mkfifo").success());
    fs::File::create(dir.path("sparse")).expect("made").set_len(3 << 30).expect("sparse");
    for (file, expected_error) in [
        ("/dev/zero", "is not a regular file"),
        ("pipe", "is not a regular file"),
        ("sparse", "is larger than the size limit of 1 MiB"),
    ] {
        let stderr = run_for_stderr(dir.grader(&format!("run --config {file}")), 2);
        assert_eq!(stderr, format!("error: the settings file `{file}` {expected_error}\n"));
    }
    // A report path that is a named pipe without a reader is also rejected before any run starts.
    let stderr = run_for_stderr(dir.grader("run --suite steady --json pipe"), 110);
    assert!(
        stderr.contains(
            "cannot write the report `pipe`: the path is a named pipe, and no process is reading \
             from the pipe"
        ),
        "{stderr}"
    );
    assert!(dir.no_run_was_started());
}

#[test]
fn build_never_runs_a_rustc_wrapper_configured_by_the_submission() {
    let dir = dir_with_settings("");
    let mine = dir.path("mine");
    let script = format!("#!/bin/sh\ntouch '{}'\nexec \"$@\"\n", dir.path("ran").display());
    let wrapper = dir.write_program("mine/wrapper", &script);
    fs::create_dir(mine.join(".cargo")).expect("made");
    let config = format!("[build]\nrustc-wrapper = {wrapper:?}\n");
    fs::write(mine.join(".cargo/config.toml"), config).expect("written");
    let stderr = run_for_stderr(grader(&dir, "list").current_dir(&mine), 101);
    assert!(
        stderr.contains(".cargo: a submission may not change cargo's configuration"),
        "{stderr}"
    );
    assert!(!dir.path("ran").exists(), "the wrapper was started");
}

#[test]
fn class_grading_never_uses_settings_files_from_student_folders() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("class/ann/raft"), "raft", &lib_source("good"));
    fs::write(dir.path("class/ann/grader.toml"), "count = 1\n").expect("written");
    let ann = grader(&dir, "class ..").current_dir(dir.path("class/ann"));
    let stderr = run_for_stderr(ann, 2);
    assert!(
        stderr.contains("class/ann/grader.toml` is inside the folder of submissions "),
        "{stderr}"
    );
    fs::write(dir.path("class/ann/raft/grader.toml"), "toolkit = 'evil'\n").expect("written");
    fs::remove_file(dir.path("class/ann/grader.toml")).expect("removed");
    symlink("/dev/zero", dir.path("class/ann/grader.toml")).expect("linked");
    let raft = grader(&dir, "class ../.. --out ../../../grades");
    let stderr = run_for_stderr(raft.current_dir(dir.path("class/ann/raft")), 2);
    assert!(stderr.contains("raft/grader.toml` can change the results"), "{stderr}");
    dir.write("grader.toml", "count = 1\n");
    let raft = grader(&dir, "class ../.. --out ../../../grades");
    run_for_stderr(raft.current_dir(dir.path("class/ann/raft")), 0);
}

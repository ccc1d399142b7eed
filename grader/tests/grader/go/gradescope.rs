//! Tests `grader go gradescope`, which creates a Gradescope autograder for a lab with Go tests.

use std::fs;
use std::os::unix::fs::symlink;
use std::process::Output;

use needs::needs;
use serde_json::Value;
use snapbox::cmd::Command;
use testkit::replace_in_file;

use super::class::dir_with_empty_class;
use super::{copy_folder, dir_with_go_course, fixture_path, grader, target_dir};
use crate::gradescope::unpack_autograder;
use crate::{TestDir, grader_path, read, read_json};

/// Runs `grader go gradescope` with `args`, and unpacks the archive as Gradescope does. The
/// `grader` binary under test replaces the binary that the autograder would build.
fn install_autograder(dir: &TestDir, args: &str) {
    install_autograder_from(dir, grader(dir, &format!("go gradescope {args}")));
}

/// Runs `command`, which must create `autograder.zip`, and unpacks that archive as Gradescope does.
pub(super) fn install_autograder_from(dir: &TestDir, command: Command) {
    command.assert().success();
    unpack_autograder(dir, "autograder.zip");
    let release = dir.path("autograder/toolkit/target/release");
    fs::create_dir_all(&release).expect("made");
    symlink(grader_path(), release.join("grader")).expect("linked");
    fs::create_dir(dir.path("autograder/submission")).expect("made");
}

/// Runs the autograder on `autograder/submission`. Returns the process output and the parsed
/// `results.json`.
pub(super) fn run_autograder(dir: &TestDir) -> (Output, Value) {
    let mut command = dir.process(&dir.path("autograder/source/run_autograder"));
    command.env("AUTOGRADER_ROOT", dir.path("autograder")).env("CARGO_TARGET_DIR", target_dir());
    let output = command.env("CI", "true").output().expect("a shell");
    (output, read_json(&dir.path("autograder/results/results.json")))
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn autograder_grades_a_submission_with_the_course_tests() {
    let dir = dir_with_empty_class();
    let settings = "suite = ['4a']\ncount = 2\n[go]\ntests = 'course'\n[points.suites]\n4a = 30\n";
    dir.write("grader.toml", settings);
    install_autograder(&dir, "");
    // Delete the course's folder, because it does not exist on Gradescope's machine.
    fs::remove_dir_all(dir.path("course")).expect("removed");
    let submission = dir.path("autograder/submission");

    let (ended, nothing) = run_autograder(&dir);
    assert!(ended.status.success(), "{ended:?}");
    let why = nothing["output"].as_str().expect("a text");
    assert!(why.ends_with("there is no Go package `raft`"), "{why}");

    copy_folder(&fixture_path("go"), &submission.join("lab4"));
    // Add an unrelated program of the student in the folder above the lab.
    fs::write(submission.join("main.go"), "package main\nfunc main() {}\n").expect("written");
    let (ended, passed) = run_autograder(&dir);
    assert!(ended.status.success(), "{ended:?}");
    assert_eq!(passed["score"], 30.0, "{passed}");

    let election = submission.join("lab4/raft/election.go");
    replace_in_file(&election, "rf.role = leader", "rf.role = follower");
    fs::write(submission.join("lab4/raft/test_test.go"), "package raft\n").expect("written");
    assert_eq!(run_autograder(&dir).1["score"], 0.0);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn autograder_archive_includes_a_working_lab_for_checking_the_machine() {
    let dir = dir_with_empty_class();
    dir.write("grader.toml", "[go]\ntests = 'course'\nclock = 'synctest'\n");
    install_autograder(&dir, "");
    let check = dir.path("autograder/source/check");
    assert!(read(&check.join("grader.toml")).contains("clock = \"synctest\""));
    let mut command = dir.process(grader_path());
    command.current_dir(check).env("CARGO_TARGET_DIR", target_dir());
    let done =
        Command::from_std(command).args(["run", "--config", "grader.toml"]).assert().success();
    let stdout = String::from_utf8_lossy(&done.get_output().stdout).into_owned();
    assert!(stdout.contains("1 test: 1 pass;"), "{stdout}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn gradescope_command_rejects_settings_that_cannot_work_on_gradescope() {
    let dir = dir_with_empty_class();
    let refused = |settings: &str, why: &str| {
        dir.write("grader.toml", settings);
        let done = grader(&dir, "go gradescope").assert().code(super::USAGE);
        let stderr = String::from_utf8_lossy(&done.get_output().stderr).into_owned();
        assert!(stderr.contains(why), "{stderr}");
        assert!(!dir.path("autograder.zip").exists());
    };
    refused("", "the autograder needs the course's tests. Pass their folder with `--tests DIR`");
    refused("suite = ['9z']\n[go]\ntests = 'course'\n", "there is no suite `9z`");
    refused(
        "hidden = ['x9']\n[go]\ntests = 'course'\n",
        "the pattern \"x9\", which matches no test",
    );
    refused("[go]\ntests = 'course'\ntoolchain = '/opt/go'\n", "Remove the setting");
    refused("toolkit = '/opt'\n[go]\ntests = 'course'\n", "Remove the setting");
    refused("fail-fast = true\n[go]\ntests = 'course'\n", "Remove `--fail-fast` from the command");
    copy_folder(&fixture_path("go"), &dir.path("whole"));
    refused(
        "[go]\ntests = 'whole'\npackage = 'raft'\n",
        "also contains the code that students must write",
    );
    copy_folder(&fixture_path("go"), &dir.path("course/solution"));
    refused(
        "[go]\ntests = 'course'\n[proof]\nreference = 'course/solution/raft'\n",
        "The autograder would contain a copy of the solution",
    );
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn setup_removes_the_old_copy_of_a_renamed_test_file() {
    let dir = dir_with_go_course();
    let test = "package days\nimport \"testing\"\nfunc TestWeek(t *testing.T) { Week() }\n";
    for folder in ["course", "starter"] {
        dir.write(&format!("{folder}/go.mod"), "module lab\n");
        dir.write(&format!("{folder}/days/old_test.go"), test);
    }
    dir.write("grader.toml", "html = 'last.html'\n[go]\ntests = 'course'\n");
    grader(&dir, "setup starter --ci classroom50").assert().success();
    assert!(!read(&dir.path("starter/classroom50/grader.toml")).contains("html"));
    fs::rename(dir.path("course/days/old_test.go"), dir.path("course/days/new_test.go"))
        .expect("renamed");
    let renew = || grader(&dir, "setup starter --config grader.toml").assert().success();
    renew();
    assert_eq!(crate::files(&dir.path("starter/classroom50/course/days")), ["new_test.go"]);

    // `grader setup` must not delete a copied test file that the user has edited.
    dir.write("starter/classroom50/course/days/new_test.go", "// mine");
    fs::rename(dir.path("course/days/new_test.go"), dir.path("course/days/last_test.go"))
        .expect("renamed");
    renew();
    let copies = dir.path("starter/classroom50/course/days");
    assert_eq!(crate::files(&copies), ["last_test.go", "new_test.go.dropped"]);
}

//! Tests on unusual file systems of cluster machines, such as a read-only root or a network mount.
//! Each test uses a private mount namespace, so its mounts are invisible to other processes and
//! disappear with the test.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use needs::needs;

use crate::toolkit::{dir_with_toolkit, lib_source, toolkit_env, write_submission};
use crate::{TestDir, fixture_path, grader_path, read_json};

/// Creates a test folder with a toolkit and a class of two students. Other users can enter the
/// folder.
fn dir_with_class() -> TestDir {
    let dir = dir_with_toolkit();
    fs::set_permissions(dir.path(""), Permissions::from_mode(0o755)).expect("its owner");
    for (id, behaviour) in [("ann", "good"), ("bob", "half")] {
        write_submission(&dir.path("class").join(id), "raft", &lib_source(behaviour));
    }
    dir
}

/// Returns an `unshare` command that runs a program in a private mount namespace. The caller
/// appends the program and its arguments.
fn unshare_command(dir: &TestDir) -> Command {
    let mut command = dir.process(Path::new("unshare"));
    command.args(["--mount", "--propagation", "private"]).envs(toolkit_env(dir));
    command
}

/// Runs `command`, asserts that it exits with `code`, and returns its standard output followed by
/// its standard error.
fn run_for_output(mut command: Command, code: i32) -> String {
    let output = command.output().expect("started");
    let bytes = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&bytes).into_owned();
    assert_eq!(output.status.code(), Some(code), "{text}");
    text
}

fn read_points(dir: &TestDir, grades: &str) -> Vec<f64> {
    let summary = read_json(&dir.path(grades).join("summary.json"));
    let submissions = summary["submissions"].as_array().expect("submissions").iter();
    submissions.map(|submission| submission["score"]["points"].as_f64().expect("points")).collect()
}

#[needs(mounts)]
#[test]
#[ignore = "slow"]
fn run_reports_a_full_or_read_only_cache_folder() {
    let dir = dir_with_class();
    fs::create_dir(dir.path("small")).expect("a folder");
    for (options, problem) in [("size=4k", "is on a full disk"), ("ro", "is read-only")] {
        let mount = format!("mount -t tmpfs -o {options} none small && exec \"$@\"");
        let mut command = unshare_command(&dir);
        command.args(["sh", "-c", &mount, "sh"]).arg(grader_path());
        command.args(["run", "-S", "class/ann"]).env("CARGO_TARGET_DIR", dir.path("small"));
        let output = run_for_output(command, 97);
        assert!(output.contains(&format!("small/grader` {problem}")), "{output}");
    }
}

#[needs(mounts)]
#[test]
#[ignore = "slow"]
fn problem_of_the_machine_leaves_no_score_in_a_bind_mounted_result_file() {
    let dir = dir_with_class();
    fs::create_dir(dir.path("cache")).expect("a folder");
    dir.write("outside.json", "");
    dir.write("results.json", "");
    let mount = "mount --bind outside.json results.json && mount -t tmpfs -o ro none cache";
    let mut command = unshare_command(&dir);
    command.args(["sh", "-c", &format!("{mount} && exec \"$@\""), "sh"]).arg(grader_path());
    command.args(["run", "-S", "class/ann", "--gradescope", "results.json"]);
    command.env("CARGO_TARGET_DIR", dir.path("cache"));
    let output = run_for_output(command, 97);
    assert!(output.contains("is read-only"), "{output}");
    assert_eq!(crate::read(&dir.path("outside.json")), "");
}

#[needs(mounts)]
#[test]
#[ignore = "slow"]
fn class_grading_works_on_a_read_only_root_file_system() {
    let dir = dir_with_class();
    // Make the root file system read-only, except for the test folder.
    let mount = "mount --bind \"$0\" \"$0\" && mount -o remount,bind,ro / && exec \"$@\"";
    let grader = |words: &str| {
        let mut command = unshare_command(&dir);
        command.args(["sh", "-c", mount]).arg(dir.path("")).arg(grader_path());
        command.args(words.split_whitespace());
        command
    };
    run_for_output(grader("class class --count 4 --sandbox require"), 0);
    assert_eq!(read_points(&dir, "class-grades"), [4.0, 3.0]);

    let mut doctor = grader("doctor");
    doctor.env("CARGO_TARGET_DIR", "/opt/target").env("GRADER_HISTORY", "/opt/history");
    let output = run_for_output(doctor, 97);
    for line in [
        "missing  disk      the cache folder `/opt/target/grader` is read-only",
        "lacking  history   0 sessions stored in `/opt/history`, but new sessions cannot be saved \
         there: Read-only file system (os error 30). Set GRADER_HISTORY to a writable folder",
    ] {
        assert!(output.contains(line), "{output}");
    }
}

#[needs(mounts)]
#[test]
#[ignore = "slow"]
fn class_grading_works_on_a_network_mount_that_only_root_can_access() {
    let dir = dir_with_class();
    for folder in ["server", "net"] {
        fs::create_dir(dir.path(folder)).expect("a folder");
    }
    fs::rename(dir.path("class"), dir.path("server/class")).expect("moved");
    let mut grade = unshare_command(&dir);
    grade.arg(fixture_path("on-a-network-mount")).arg(dir.path("server")).arg(dir.path("net"));
    // Build the programs on the network mount. They run under user IDs that cannot access this
    // mount.
    grade.env("CARGO_TARGET_DIR", dir.path("net/target"));
    grade.env("GRADER_HISTORY", dir.path("net/history"));
    grade.arg(grader_path()).args(["class", "net/class", "--count", "4", "--out", "net/grades"]);
    grade.args(["--sandbox", "require"]);
    run_for_output(grade, 0);
    assert_eq!(read_points(&dir, "server/grades"), [4.0, 3.0]);
}

//! Machines of a cluster whose file systems are not like those at home. What is mounted here is
//! seen by the processes of the test alone, and goes with them.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use needs::needs;

use crate::toolkit::{dir_with_toolkit, library, variables, write_submission};
use crate::{TestDir, fixture, program, read_json};

/// A folder that other users can enter, with a toolkit and a class of two.
fn dir() -> TestDir {
    let dir = dir_with_toolkit();
    fs::set_permissions(dir.path(""), Permissions::from_mode(0o755)).expect("its owner");
    for (id, way) in [("ann", "good"), ("bob", "half")] {
        write_submission(&dir.path("class").join(id), "raft", &library(way));
    }
    dir
}

/// `unshare`, about to start a program that may mount what it likes.
fn apart(dir: &TestDir) -> Command {
    let mut command = dir.process(Path::new("unshare"));
    command.args(["--mount", "--propagation", "private"]).envs(variables(dir));
    command
}

/// What the command says, which must end with `code`.
fn said(mut command: Command, code: i32) -> String {
    let done = command.output().expect("started");
    let said = [done.stdout, done.stderr].concat();
    let said = String::from_utf8_lossy(&said).into_owned();
    assert_eq!(done.status.code(), Some(code), "{said}");
    said
}

fn points(dir: &TestDir, grades: &str) -> Vec<f64> {
    let summary = read_json(&dir.path(grades).join("summary.json"));
    let submissions = summary["submissions"].as_array().expect("submissions").iter();
    submissions.map(|one| one["score"]["points"].as_f64().expect("points")).collect()
}

#[needs(mounts)]
#[test]
#[ignore = "slow"]
fn a_read_only_root_takes_a_few_folders_that_are_not() {
    let dir = dir();
    // All but the test's folder.
    let mount = "mount --bind \"$0\" \"$0\" && mount -o remount,bind,ro / && exec \"$@\"";
    let grader = |words: &str| {
        let mut command = apart(&dir);
        command.args(["sh", "-c", mount]).arg(dir.path("")).arg(program());
        command.args(words.split_whitespace());
        command
    };
    said(grader("class class --count 4 --sandbox require"), 0);
    assert_eq!(points(&dir, "class-grades"), [4.0, 3.0]);

    let mut doctor = grader("doctor");
    doctor.env("CARGO_TARGET_DIR", "/opt/target").env("GRADER_HISTORY", "/opt/history");
    let said = said(doctor, 97);
    for line in [
        "missing  disk      cannot build anything in /opt/target: Read-only file system (os error \
         30); let this user write and start programs there, or name another folder with \
         CARGO_TARGET_DIR",
        "lacking  history   0 sessions in /opt/history, and no more can be kept: Read-only file \
         system (os error 30); name another folder with GRADER_HISTORY",
    ] {
        assert!(said.contains(line), "{said}");
    }
}

#[needs(mounts)]
#[test]
#[ignore = "slow"]
fn on_a_network_mount_that_only_root_enters_all_is_as_at_home() {
    let dir = dir();
    for folder in ["server", "net"] {
        fs::create_dir(dir.path(folder)).expect("a folder");
    }
    fs::rename(dir.path("class"), dir.path("server/class")).expect("moved");
    let mut grade = apart(&dir);
    grade.arg(fixture("on-a-network-mount")).arg(dir.path("server")).arg(dir.path("net"));
    // Programs are built there, and run as users who do not get in.
    grade.env("CARGO_TARGET_DIR", dir.path("net/target"));
    grade.env("GRADER_HISTORY", dir.path("net/history"));
    grade.arg(program()).args(["class", "net/class", "--count", "4", "--out", "net/grades"]);
    grade.args(["--sandbox", "require"]);
    said(grade, 0);
    assert_eq!(points(&dir, "server/grades"), [4.0, 3.0]);
}

//! Tests classes in which each submission is a git repository.

use std::fs;

use snapbox::cmd::Command;
use snapbox::{assert_data_eq, str};

use super::{
    LATE_SETTINGS, file, package_files, run_for_output, run_for_overview, summary_rows, write_files,
};
use crate::toolkit::dir_with_toolkit;
use crate::{TestDir, read};

pub(super) fn run_git(dir: &TestDir, student: &str, args: &str, time: &str) {
    let mut git = dir.process("git".as_ref());
    git.current_dir(dir.path("class").join(student)).env("GIT_CONFIG_NOSYSTEM", "1");
    for role in ["AUTHOR", "COMMITTER"] {
        git.env(format!("GIT_{role}_NAME"), "A").env(format!("GIT_{role}_EMAIL"), "a@example.edu");
        git.env(format!("GIT_{role}_DATE"), format!("2026-12-{time}:00-05:00"));
    }
    Command::from_std(git).args(args.split(' ')).assert().success();
}

/// Adds commits to the repository of `student`, and creates the repository if needed. Each commit
/// is given as a time in December 2026 (such as `01T09:00`) and a test outcome (`good`, `half` or
/// `bad`).
pub(super) fn add_commits(dir: &TestDir, student: &str, commits: &[(&str, &str)]) {
    for (time, outcome) in commits {
        let attributes =
            file(&format!("class/{student}/.gitattributes"), "* filter=x export-ignore\n");
        write_files(dir, &[package_files(&format!("class/{student}/"), outcome), attributes]);
        for args in ["init -q", "add -A", "commit -q --allow-empty -m work"] {
            run_git(dir, student, args, time);
        }
    }
}

#[test]
#[ignore = "slow"]
fn grader_uses_the_last_on_time_commit_unless_a_late_commit_scores_higher() {
    let dir = dir_with_toolkit();
    add_commits(
        &dir,
        "raft-ann",
        &[("01T10:00", "bad"), ("01T23:59", "half"), ("02T09:00", "good")],
    );
    add_commits(
        &dir,
        "raft-bob",
        &[("01T10:00", "half"), ("02T09:00", "bad"), ("09T09:00", "good")],
    );
    add_commits(&dir, "raft-cy", &[("02T09:00", "half"), ("01T09:00", "half")]);
    // Each of these git settings makes some git command run a program. `grader` must never run that
    // program.
    let script = format!("#!/bin/sh\ntouch {}\n", crate::shell_word(&dir.path("ran")));
    let program = crate::shell_word(&dir.write_program("trap", &script));
    let settings = format!(
        "[core]\nfsmonitor = {program}\npager = {program}\n[filter \"x\"]\nsmudge = {program}\n\
         [tar \"tar\"]\ncommand = {program}\n"
    );
    dir.write("class/raft-cy/.git/config", &settings);
    dir.write("class/raft-cy/src/lib.rs", "not committed");
    dir.write("grader.toml", LATE_SETTINGS);
    dir.write("roster.csv", "identifier,github_username\nAnn Lee,ann\nBob Oh,bob\nCy Wu,cy\n");
    assert_data_eq!(
        run_for_overview(&dir, "class class --list roster.csv", 0),
        str![[r#"
roster.csv: 3 students
the deadline is 2026-12-01 23:59 EST, in the zone America/New_York (from the setting `time-zone`)

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
raft-ann||3.6|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 09:00 EST, due 2026-12-01 23:59 EST); commit ac5d7be3c2
raft-bob||3.0|commit 99dd5a683c; commit 4e0ccdeaee is too late to get any points; the late commit a72b625be3 would not get more points
raft-cy||2.7|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 09:00 EST, due 2026-12-01 23:59 EST); commit a01d620c0a; the repository has uncommitted changes, which are not graded

"#]]
    );
    assert!(!dir.path("ran").exists());
    assert!(read(&dir.path("class-grades/reports/raft-bob/report.txt")).contains("1 pass"));
    assert!(
        run_for_output(&dir, "class class --answer all=accept", 0).contains(", 3 already graded")
    );

    fs::remove_dir_all(dir.path("class/raft-cy")).expect("removed");
    add_commits(&dir, "raft-cy", &[("01T09:00", "half")]);
    dir.write("ex.csv", "login,due\nann,2026-12-02 12:00\n");
    let command = "class class --list roster.csv --exceptions ex.csv";
    assert!(
        super::review::unwrap_lines(&run_for_output(&dir, command, 124))
            .contains("rewritten after a late commit was graded, and the new commits have earlier")
    );
    run_for_output(&dir, &format!("{command} --answer all=accept"), 0);
    run_for_output(&dir, command, 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
raft-ann||4.0|commit ac5d7be3c2
raft-bob||3.0|commit 99dd5a683c; commit 4e0ccdeaee is too late to get any points; the late commit a72b625be3 would not get more points
raft-cy||2.7|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 09:00 EST, due 2026-12-01 23:59 EST); commit 5221fb0186; the Git history was rewritten after a late commit was graded, so the late commit's date is still used

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn output_stays_short_for_thousands_of_branches_with_long_names() {
    let dir = dir_with_toolkit();
    add_commits(&dir, "ann", &[("01T09:00", "bad")]);
    run_git(&dir, "ann", "branch start", "01T09:00");
    for (branch, way, time) in [("lab3", "half", "01T10:00"), ("new", "good", "01T11:00")] {
        run_git(&dir, "ann", &format!("checkout -q -b {branch} start"), time);
        add_commits(&dir, "ann", &[(time, way)]);
    }
    run_git(&dir, "ann", "checkout -q start", "01T12:00");
    let tip = read(&dir.path("class/ann/.git/refs/heads/new"));
    let line = |number| format!("{} refs/heads/z{number}{}", tip.trim(), "x".repeat(3000));
    let lines: Vec<String> = (1000..3000).map(line).collect();
    dir.write("class/ann/.git/packed-refs", &(lines.join("\n") + "\n"));
    dir.write("grader.toml", LATE_SETTINGS);
    let screen = run_for_output(&dir, "class class", 124);
    let summary = read(&dir.path("class-grades/summary.json"));
    assert!(screen.len() < 10_000 && !summary.contains(&"x".repeat(300)), "{screen}");
    // The branch that the course's settings specify is graded, although it is older than the 2000
    // other branches.
    dir.write("grader.toml", &format!("{LATE_SETTINGS}[class]\nbranch = 'lab3'\n"));
    run_for_output(&dir, "class class", 0);
    assert!(summary_rows(&dir).starts_with("ann||3.0|"), "{}", summary_rows(&dir));
}

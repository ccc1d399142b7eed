//! Tests that `grader class` puts a row under review if the submission contains work that was not
//! tested.

use super::repositories::{add_commits, run_git};
use super::{
    LATE_SETTINGS, file, package_files, run_for_output, summary_rows, tar_gz, write_files, zip,
};
use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, lib_source};

/// Returns the IDs of the summary rows that are under review, separated by spaces.
pub(super) fn ids_under_review(dir: &TestDir) -> String {
    let rows = summary_rows(dir);
    let under_review = rows.lines().filter(|row| row.contains("?|"));
    under_review.filter_map(|row| row.split('|').next()).collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "slow"]
fn submission_with_untested_code_needs_review_if_points_were_lost() {
    let dir = dir_with_toolkit();
    let (good, whole) = (lib_source("good"), zip(&[package_files("", "good")]));
    let report = format!("# Design\nIt begins so:\n```\n{good}```\n");
    let starter = include_str!("../../../../labs/raft/starter/election.rs");
    let (earlier, begun) = (starter.replace('§', "section "), starter.replace("todo!", "panic!"));
    let others = [
        ("a1", "lib.rs", good.as_bytes()),
        ("a2", "lab/final.pdf", good.as_bytes()),
        ("a3", "lab/src/final.rs", good.as_bytes()),
        ("a4", "lab/final.zip", &whole),
        ("a5", "report.pdf", &whole),
        ("a6", "lab/final.7z", b"7z\xbc\xaf\x27\x1c"),
        ("a7", "lab/election.rs", begun.as_bytes()),
        ("a8", "lab/tests/lib_test.rs", good.as_bytes()),
        ("b1", "report.pdf", b"%PDF-1.4"),
        ("b2", "lab/README.md", report.as_bytes()),
        ("b3", "lab/tests/own.rs", b"fn helper() {\n}\n"),
        ("b4", "lab/plot.py", b"def plot():\n    pass\n"),
        ("b5", "lab/logs.zip", &zip(&[file("log.txt", "a log")])),
        ("b6", "lab/backup.zip", &zip(&[package_files("", "half")])),
        ("b7", "lib.rs", &lib_source("half").replace('\n', "\r\n").into_bytes()),
        ("b8", "lab/election.rs", earlier.as_bytes()),
    ];
    for (id, name, content) in others {
        let other = file(&format!("class/{id}/{name}"), content);
        write_files(&dir, &[package_files(&format!("class/{id}/lab/"), "half"), other]);
    }
    write_files(
        &dir,
        &[package_files("class/c/", "good"), file("class/c/old.rs", lib_source("bad"))],
    );
    run_for_output(&dir, "class class", 124);
    assert_eq!(ids_under_review(&dir), "a1 a2 a3 a4 a5 a6 a7 a8");

    run_for_output(&dir, "class class --answer all=accept", 0);
    dir.write("class/a1/lib.rs", &good.replace("good", "best"));
    run_for_output(&dir, "class class", 124);
    assert_eq!(ids_under_review(&dir), "a1", "the same name and size, but another content");
}

#[test]
#[ignore = "slow"]
fn grader_finds_untested_code_in_git_branches_and_tags() {
    let dir = dir_with_toolkit();
    for student in ["archive", "old", "plain", "tag", "top"] {
        add_commits(&dir, student, &[("01T08:00", "half")]);
    }
    run_git(&dir, "plain", "tag part1", "01T08:00");
    run_git(&dir, "tag", "checkout -q --detach", "01T09:00");
    add_commits(&dir, "tag", &[("01T09:00", "good")]);
    run_git(&dir, "tag", "tag -m final final", "01T09:00");
    run_git(&dir, "old", "checkout -q -b upload", "01T09:00");
    write_files(
        &dir,
        &[
            file("class/top/lib.rs", lib_source("good")),
            file("class/old/lib.rs", lib_source("good")),
            file("class/archive/final.tar.gz", tar_gz(&[package_files("", "good")], 1)),
        ],
    );
    for student in ["archive", "old", "top"] {
        add_commits(&dir, student, &[("01T09:00", "half")]);
    }
    for student in ["old", "tag"] {
        run_git(&dir, student, "checkout -q -", "01T09:00");
    }
    dir.write("grader.toml", LATE_SETTINGS);
    let text = run_for_output(&dir, "class class", 124);
    assert_eq!(ids_under_review(&dir), "archive old tag top");
    assert!(text.contains("4 questions") && text.contains("grade the tag `final`,"), "{text}");
}

#[test]
#[ignore = "slow"]
fn upload_with_only_a_pdf_needs_review_on_canvas_but_not_on_blackboard() {
    let dir = dir_with_toolkit();
    let work = zip(&[package_files("", "good")]);
    write_files(
        &dir,
        &[
            file("class/a_501_9001_lab.zip", &work),
            file("class/b_502_9002_report-1.pdf", "%PDF-1.4"),
            file("class/c_503_9003_lab.zip.pdf", &work),
        ],
    );
    let name = |who: &str, end: &str| format!("other/L_{who}_attempt_2026-03-01-20-00-00{end}");
    for who in ["a_x", "b_x", "c_y"] {
        let content = if who == "b_x" { &b"%PDF-1.4"[..] } else { &work };
        write_files(
            &dir,
            &[file(&name(who, ".txt"), "Name: a student"), file(&name(who, "_lab"), content)],
        );
    }
    let asked = super::review::unwrap_lines(&run_for_output(&dir, "class class", 124));
    assert!(asked.contains("only the student's last attempt"), "{asked}");
    assert_eq!(ids_under_review(&dir), "502");
    assert!(summary_rows(&dir).contains("503|c|4.0|"), "{}", summary_rows(&dir));
    assert!(
        run_for_output(&dir, "class other --no-run", 0)
            .contains("3 uploads, whose file names follow the pattern of Blackboard")
    );
}

#[test]
fn uploads_by_group_members_are_treated_as_attempts_of_one_submission() {
    let dir = dir_with_toolkit();
    write_files(
        &dir,
        &[
            package_files("class/401-77 - Team 1 - ann - 27 February 2026 926 PM/", "bad"),
            package_files("class/402-77 - Team 1 - bob - 01 March 2026 926 PM/", "good"),
            file("list.csv", "login,group\nann,Team 1\nbob,Team 1\n"),
        ],
    );
    run_for_output(&dir, "class class --list list.csv", 0);
    assert_eq!(
        summary_rows(&dir).matches("|4.0|2 attempts were found").count(),
        2,
        "{}",
        summary_rows(&dir)
    );
}

#[test]
fn grader_suggests_the_file_names_setting_for_an_unknown_naming_pattern() {
    let dir = dir_with_toolkit();
    for (who, day) in [("ann", 1), ("bob", 2)] {
        write_files(&dir, &[package_files(&format!("class/L{day}+{who}+2026-03-0{day}/"), "good")]);
    }
    dir.write("list.csv", "login\nann\nbob\n");
    assert!(run_for_output(&dir, "class class --no-run", 0).contains("`file-names`"));
    assert!(
        run_for_output(&dir, "class class --no-run --list list.csv", 2).contains("`file-names`")
    );
}

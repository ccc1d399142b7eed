//! No work goes untested in silence.

use super::repositories::{commit, git};
use super::{LATE, file, package, put, rows, said, tar, zip};
use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, library};

/// The ids of the rows under review.
pub(super) fn held(dir: &TestDir) -> String {
    let rows = rows(dir);
    let held = rows.lines().filter(|row| row.contains("?|"));
    held.filter_map(|row| row.split('|').next()).collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "slow"]
fn other_work_holds_a_row_that_loses_points_whatever_its_name_and_place() {
    let dir = dir_with_toolkit();
    let (good, whole) = (library("good"), zip(&[package("", "good")]));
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
        ("b6", "lab/backup.zip", &zip(&[package("", "half")])),
        ("b7", "lib.rs", &library("half").replace('\n', "\r\n").into_bytes()),
        ("b8", "lab/election.rs", earlier.as_bytes()),
    ];
    for (id, name, content) in others {
        let other = file(&format!("class/{id}/{name}"), content);
        put(&dir, &[package(&format!("class/{id}/lab/"), "half"), other]);
    }
    put(&dir, &[package("class/c/", "good"), file("class/c/old.rs", library("bad"))]);
    said(&dir, "class class", 124);
    assert_eq!(held(&dir), "a1 a2 a3 a4 a5 a6 a7 a8");

    said(&dir, "class class --answer all=accept", 0);
    dir.write("class/a1/lib.rs", &good.replace("good", "best"));
    said(&dir, "class class", 124);
    assert_eq!(held(&dir), "a1", "the same name and size, but another content");
}

#[test]
#[ignore = "slow"]
fn a_repository_is_judged_by_all_its_references() {
    let dir = dir_with_toolkit();
    for student in ["archive", "old", "plain", "tag", "top"] {
        commit(&dir, student, &[("01T08:00", "half")]);
    }
    git(&dir, "plain", "tag part1", "01T08:00");
    git(&dir, "tag", "checkout -q --detach", "01T09:00");
    commit(&dir, "tag", &[("01T09:00", "good")]);
    git(&dir, "tag", "tag -m final final", "01T09:00");
    git(&dir, "old", "checkout -q -b upload", "01T09:00");
    put(
        &dir,
        &[
            file("class/top/lib.rs", library("good")),
            file("class/old/lib.rs", library("good")),
            file("class/archive/final.tar.gz", tar(&[package("", "good")], 1)),
        ],
    );
    for student in ["archive", "old", "top"] {
        commit(&dir, student, &[("01T09:00", "half")]);
    }
    for student in ["old", "tag"] {
        git(&dir, student, "checkout -q -", "01T09:00");
    }
    dir.write("grader.toml", LATE);
    let text = said(&dir, "class class", 124);
    assert_eq!(held(&dir), "archive old tag top");
    assert!(text.contains("4 questions") && text.contains("grade the tag final,"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_lone_document_implies_more_only_on_canvas() {
    let dir = dir_with_toolkit();
    let work = zip(&[package("", "good")]);
    put(
        &dir,
        &[
            file("class/a_501_9001_lab.zip", &work),
            file("class/b_502_9002_report-1.pdf", "%PDF-1.4"),
            file("class/c_503_9003_lab.zip.pdf", &work),
        ],
    );
    let name = |who: &str, end: &str| format!("other/L_{who}_attempt_2026-03-01-20-00-00{end}");
    for who in ["a_x", "b_x", "c_y"] {
        let own = if who == "b_x" { &b"%PDF-1.4"[..] } else { &work };
        put(&dir, &[file(&name(who, ".txt"), "Name: a student"), file(&name(who, "_lab"), own)]);
    }
    assert!(said(&dir, "class class", 124).contains("only the last attempt"));
    assert_eq!(held(&dir), "502");
    assert!(rows(&dir).contains("503|c|4.0|"), "{}", rows(&dir));
    assert!(said(&dir, "class other --no-run", 0).contains("Blackboard, with 3 uploads"));
}

#[test]
fn the_members_of_a_group_make_attempts_of_one_upload() {
    let dir = dir_with_toolkit();
    put(
        &dir,
        &[
            package("class/401-77 - Team 1 - ann - 27 February 2026 926 PM/", "bad"),
            package("class/402-77 - Team 1 - bob - 01 March 2026 926 PM/", "good"),
            file("list.csv", "login,group\nann,Team 1\nbob,Team 1\n"),
        ],
    );
    said(&dir, "class class --list list.csv", 0);
    assert_eq!(rows(&dir).matches("|4.0|of 2 attempts").count(), 2, "{}", rows(&dir));
}

#[test]
fn names_from_an_unknown_platform_point_to_the_setting() {
    let dir = dir_with_toolkit();
    for (who, day) in [("ann", 1), ("bob", 2)] {
        put(&dir, &[package(&format!("class/L{day}+{who}+2026-03-0{day}/"), "good")]);
    }
    dir.write("list.csv", "login\nann\nbob\n");
    assert!(said(&dir, "class class --no-run", 0).contains("`file-names`"));
    assert!(said(&dir, "class class --no-run --list list.csv", 2).contains("`file-names`"));
}

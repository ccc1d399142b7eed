//! Answers last through a term, and those who leave stop nothing.

use std::fmt::Write;
use std::fs;

use super::gradebooks::{canvas_imports, moodle_imports};
use super::review::paste;
use super::{LATE, file, package, put, said};
use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, library};

const CANVAS: &str = "class class --list list.csv --export canvas";

/// Writes a gradebook with these students, whose ids begin with 501, and their grades of 4 points.
fn gradebook(dir: &TestDir, students: &[(&str, &str)]) {
    let mut text = "Student,ID,SIS Login ID,Section,Lab (72)\nPoints Possible,,,,4\n".to_owned();
    for ((name, grade), id) in students.iter().zip(501..).filter(|((name, _), _)| !name.is_empty())
    {
        let _ = writeln!(text, "{name},{id},u{id},A,{grade}");
    }
    dir.write("list.csv", &text);
}

fn exported(dir: &TestDir) -> String {
    let grades = canvas_imports(dir).1.into_iter().map(|(id, grade)| format!("{id}={grade}"));
    grades.collect::<Vec<_>>().join(" ")
}

/// Writes the answers of an earlier version, which accepted these questions.
fn store_accepted(dir: &TestDir, ids: &[&str]) {
    let record = |id: &&str| format!(r#""{id}": {{"question": "", "choice": "accept"}}"#);
    let records = ids.iter().map(record).collect::<Vec<_>>().join(",");
    let text = format!(r#"{{"schema": "lab-class-answers/1", "answers": {{{records}}}}}"#);
    put(dir, &[file("class-grades/answers.json", text)]);
}

#[test]
fn a_shared_question_is_asked_again_only_about_new_rows() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE);
    gradebook(&dir, &["ann", "bob", "cy", "dee", "eve", "fay", "gus"].map(|name| (name, "")));
    let hand_in = |name: &str| put(&dir, &[package(&format!("class/{name}_9001_raft/"), "good")]);
    let command = format!("{CANVAS} --no-run");
    hand_in("ann_LATE_501");
    hand_in("bob_LATE_502");
    let first = said(&dir, &command, 124);
    assert!(
        first.contains("501 (ann), 502 (bob): Canvas") && first.contains("5 of 7 students"),
        "{first}"
    );
    let second = paste(&dir, &first, "accept", 124);
    paste(&dir, &second, "accept", 0);

    hand_in("cy_LATE_503");
    let third = paste(&dir, &first, "accept", 124);
    assert!(third.contains("1 question for you"), "{third}");
    assert!(third.contains("  503 (cy): Canvas marks this work as late"), "{third}");
}

#[test]
#[ignore = "slow"]
fn a_leaver_stops_nothing_and_a_typo_still_does() {
    let dir = dir_with_toolkit();
    let uploads = ["ann_501", "bob_502", "team7_503", "tutor_599"];
    put(&dir, &uploads.map(|name| package(&format!("class/{name}_9001_raft/"), "half")));
    gradebook(&dir, &["ann", "bob", "cy", "dee", "eve", "fay"].map(|name| (name, "")));
    dir.write("ex.csv", "id,bonus\nu502,1\nu505,1\n");
    let command = format!("{CANVAS} --exceptions ex.csv");
    let asked = said(&dir, &command, 124);
    let group = asked.lines().find_map(|line| line.split_once("--answer '")?.1.split_once("=503,"));
    said(
        &dir,
        &format!("{command} --answer {}=503,504 --answer all=accept", group.expect(&asked).0),
        0,
    );
    assert_eq!(exported(&dir), "501=3 502=4 503=3 504=3 505=0 506=0");

    gradebook(&dir, &["ann", "", "", "dee", "", "fay"].map(|name| (name, "")));
    let text = said(&dir, &command, 0);
    assert!(text.contains("without a row: 502 (bob), 503 (cy), 505 (eve)\n"), "{text}");
    assert_eq!(exported(&dir), "501=3 504=3 506=0");
    dir.write("ex.csv", "id,bonus\nu502,1\nu555,1\n");
    assert!(said(&dir, &command, 2).contains("an exception is for `u555`"));
    said(&dir, CANVAS, 0);

    // The tutor's upload may be that of somebody who enrols.
    gradebook(&dir, &["ann", "bob", "", "dee", "", "fay", "gus"].map(|name| (name, "")));
    assert!(said(&dir, CANVAS, 124).contains("1 question for you"));
    assert_eq!(exported(&dir), "501=3 502=3 504=3");
}

#[test]
#[ignore = "slow"]
fn a_student_whom_the_list_calls_differently_has_not_left() {
    let dir = dir_with_toolkit();
    put(&dir, &["u501", "u502", "bobby"].map(|name| package(&format!("class/{name}/"), "good")));
    dir.write("list.csv", "login\nu501\nu502\nbobby\n");
    said(&dir, "class class --list list.csv", 0);
    gradebook(&dir, &["ann", "cy", "Robert"].map(|name| (name, "")));
    assert!(said(&dir, CANVAS, 124).contains("nobody for the upload of bobby"));
    assert_eq!(exported(&dir), "501=4 502=4");
}

#[test]
#[ignore = "slow"]
fn an_export_knows_the_earlier_ones_and_names_what_it_lowers() {
    let dir = dir_with_toolkit();
    put(&dir, &["ann", "bob"].map(|name| package(&format!("class/{name}/"), "good")));
    let call = |points: u8, there: &str, more: &str, code| {
        dir.write("ex.csv", &format!("id,points\nann,{points}\n"));
        gradebook(&dir, &[("ann", there), ("bob", "")]);
        said(&dir, &format!("{CANVAS} --exceptions ex.csv {more}"), code)
    };
    for (points, there) in [(1, ""), (2, ""), (3, ""), (4, "1.00"), (4, "3.00")] {
        assert!(!call(points, there, "", 0).contains("lowers"));
    }
    // A later export was seen on the platform, so somebody has entered this by hand.
    call(4, "2.00", "", 124);

    put(
        &dir,
        &[
            file("class/bob/src/lib.rs", library("bad")),
            file("class/bob/final.rs", library("good")),
        ],
    );
    call(4, "3.00", "", 124);
    call(4, "3.00", "--no-run --answer all=accept", 0);
    let text = call(4, "3.00", "", 0);
    assert!(text.contains("canvas.csv lowers 1 grade: bob from 4 to 0\n"), "{text}");
}

#[test]
#[ignore = "slow"]
fn accepting_the_column_replaces_no_grade_unseen() {
    let dir = dir_with_toolkit();
    let hand_in = |way| put(&dir, &["ann", "bob"].map(|it| package(&format!("class/{it}/"), way)));
    hand_in("good");
    gradebook(&dir, &[("ann", ""), ("bob", "")]);
    said(&dir, CANVAS, 0);
    hand_in("half");
    gradebook(&dir, &[("ann", "3.5"), ("bob", "3.7")]);
    assert!(said(&dir, CANVAS, 124).contains("2 of 2 uploads differ"));
    let asked = said(&dir, &format!("{CANVAS} --answer all=accept"), 124);
    paste(&dir, &asked, "keep", 0);
    assert_eq!(exported(&dir), "");
    let text = paste(&dir, &asked, "accept", 0);
    assert!(text.contains("lowers 2 grades: ann from 3.5 to 3, bob from 3.7 to 3\n"), "{text}");
}

/// Writes a worksheet with these statuses and days, and a download for all but the `absent`.
fn moodle(dir: &TestDir, students: &[(&str, &str, u8)], absent: &str) {
    let mut sheet =
        "Identifier,Full name,Status,Grade,Maximum grade,Last modified (submission)\n".to_owned();
    let _ = fs::remove_dir_all(dir.path("class"));
    for (id, (name, status, day)) in students.iter().enumerate() {
        let time = if *day == 0 { "-".to_owned() } else { format!("2026-12-0{day} 10:00") };
        let _ = writeln!(sheet, "Participant {id},{name},{status},,4,{time}");
        if !absent.contains(name) {
            put(dir, &[package(&format!("class/{name}_{id}_assignsubmission_file/"), "good")]);
        }
    }
    dir.write("list.csv", &sheet);
}

const MOODLE: &str = "class class --list list.csv --export moodle";
const SUBMITTED: &str = "Submitted for grading";

#[test]
#[ignore = "slow"]
fn a_reopened_attempt_is_no_zero() {
    let dir = dir_with_toolkit();
    moodle(&dir, &[("Ann", SUBMITTED, 1), ("Bob", SUBMITTED, 1), ("Cy", "Reopened", 0)], "Cy");
    assert!(said(&dir, MOODLE, 124).contains("2 (Cy): Moodle has reopened it"));
    assert_eq!(moodle_imports(&dir, 4.0), [(0, 4.0), (1, 4.0)].into());
    said(&dir, &format!("{MOODLE} --answer all=accept"), 0);
    moodle(&dir, &[("Ann", SUBMITTED, 1), ("Bob", "Reopened", 0), ("Cy", "Reopened", 0)], "Bob Cy");
    let asked = said(&dir, MOODLE, 124);
    assert!(asked.contains("does the earlier grade stand?"), "{asked}");
    paste(&dir, &asked, "accept", 0);
    assert_eq!(moodle_imports(&dir, 4.0), [(0, 4.0), (1, 4.0), (2, 0.0)].into());
}

#[test]
fn nothing_is_asked_about_times_that_cost_nothing() {
    let dir = dir_with_toolkit();
    let statuses = ["Grace period used", "2 hours late"].map(|it| format!("{SUBMITTED} - {it}"));
    moodle(&dir, &[("Ann", &statuses[0], 1), ("Bob", &statuses[1], 1), ("Cy", SUBMITTED, 0)], "");
    dir.write("grader.toml", LATE);
    let asked = said(&dir, &format!("{MOODLE} --no-run"), 124);
    assert!(asked.contains("2 questions for you") && !asked.contains("(Ann)"), "{asked}");
    dir.write("grader.toml", &LATE.replace("days = 3\npenalty = 10\n", ""));
    paste(&dir, &asked, "accept", 0);
}

/// The ids of earlier versions are hashes of their wording. If this fails after a question was
/// reworded, keep the old text for its former id.
#[test]
fn the_answers_and_lines_of_earlier_versions_count() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE);
    let statuses = ["Grace period used", "2 hours late"].map(|it| format!("{SUBMITTED} - {it}"));
    let students = [
        ("Ann", "Draft (not submitted)", 1),
        ("Bob", &statuses[0], 2),
        ("Cy", SUBMITTED, 2),
        ("Dee", SUBMITTED, 1),
        ("Eve", &statuses[1], 1),
        ("Fay", SUBMITTED, 0),
    ];
    moodle(&dir, &students, "Dee");
    for (id, (name, ..)) in students.iter().enumerate().filter(|(_, one)| one.0 != "Dee") {
        dir.write(&format!("class/{name}_{id}_assignsubmission_file/src/lib.rs"), name);
    }
    let ids = ["1e7f2865", "69604384", "d7431107", "0619526d", "05bb55d9", "995fdcfe"];
    let command = format!("{MOODLE} --no-run");
    let lines = ids.map(|id| format!("--answer {id}=accept")).join(" ");
    said(&dir, &format!("{command} --out typed {lines}"), 0);
    store_accepted(&dir, &ids);
    said(&dir, &command, 0);
    said(&dir, &command, 0);
}

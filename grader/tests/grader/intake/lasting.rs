//! Tests that the instructor's answers stay valid during a term, and that students who leave the
//! course do not block grading.

use std::fmt::Write;
use std::fs;

use super::gradebooks::{read_canvas_export, read_moodle_export};
use super::review::paste_answer;
use super::{LATE_SETTINGS, file, package_files, run_for_output, write_files};
use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, lib_source};

const CANVAS_ARGS: &str = "class class --list list.csv --export canvas";

/// Writes a Canvas gradebook to `list.csv`. Each entry of `students` is a name and a current grade
/// out of 4 points. IDs count up from 501, and an empty name skips its ID.
fn write_gradebook(dir: &TestDir, students: &[(&str, &str)]) {
    let mut text = "Student,ID,SIS Login ID,Section,Lab (72)\nPoints Possible,,,,4\n".to_owned();
    for ((name, grade), id) in students.iter().zip(501..).filter(|((name, _), _)| !name.is_empty())
    {
        let _ = writeln!(text, "{name},{id},u{id},A,{grade}");
    }
    dir.write("list.csv", &text);
}

fn exported_grades(dir: &TestDir) -> String {
    let grades = read_canvas_export(dir).1.into_iter().map(|(id, grade)| format!("{id}={grade}"));
    grades.collect::<Vec<_>>().join(" ")
}

/// Writes `answers.json` in the format of an earlier `grader` version, with the answer `accept` for
/// each question in `ids`.
fn write_legacy_answers(dir: &TestDir, ids: &[&str]) {
    let record = |id: &&str| format!(r#""{id}": {{"question": "", "choice": "accept"}}"#);
    let records = ids.iter().map(record).collect::<Vec<_>>().join(",");
    let text = format!(r#"{{"schema": "lab-class-answers/1", "answers": {{{records}}}}}"#);
    write_files(dir, &[file("class-grades/answers.json", text)]);
}

#[test]
fn grader_repeats_an_answered_question_only_for_new_submissions() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    write_gradebook(&dir, &["ann", "bob", "cy", "dee", "eve", "fay", "gus"].map(|name| (name, "")));
    let hand_in = |name: &str| {
        write_files(&dir, &[package_files(&format!("class/{name}_9001_raft/"), "good")]);
    };
    let command = format!("{CANVAS_ARGS} --no-run");
    hand_in("ann_LATE_501");
    hand_in("bob_LATE_502");
    let first = run_for_output(&dir, &command, 124);
    assert!(
        first.contains("501 (ann), 502 (bob): Canvas") && first.contains("5 of 7 students"),
        "{first}"
    );
    let second = paste_answer(&dir, &first, "one-day-late", 124);
    paste_answer(&dir, &second, "give-zero", 0);

    hand_in("cy_LATE_503");
    let third = paste_answer(&dir, &first, "one-day-late", 124);
    assert!(third.contains("1 question for you"), "{third}");
    assert!(third.contains("  503 (cy): Canvas marks the upload as late"), "{third}");
}

#[test]
#[ignore = "slow"]
fn grader_ignores_students_who_left_but_rejects_unknown_student_ids() {
    let dir = dir_with_toolkit();
    let uploads = ["ann_501", "bob_502", "team7_503", "tutor_599"];
    write_files(
        &dir,
        &uploads.map(|name| package_files(&format!("class/{name}_9001_raft/"), "half")),
    );
    write_gradebook(&dir, &["ann", "bob", "cy", "dee", "eve", "fay"].map(|name| (name, "")));
    dir.write("ex.csv", "id,bonus\nu502,1\nu505,1\n");
    let command = format!("{CANVAS_ARGS} --exceptions ex.csv");
    let asked = run_for_output(&dir, &command, 124);
    let group = asked.lines().find_map(|line| line.split_once("--answer '")?.1.split_once("=503,"));
    run_for_output(
        &dir,
        &format!("{command} --answer {}=503,504 --answer all=accept", group.expect(&asked).0),
        0,
    );
    assert_eq!(exported_grades(&dir), "501=3 502=4 503=3 504=3 505=0 506=0");

    write_gradebook(&dir, &["ann", "", "", "dee", "", "fay"].map(|name| (name, "")));
    let text = run_for_output(&dir, &command, 0);
    assert!(text.contains("and left out: 502 (bob), 503 (cy), 505 (eve)\n"), "{text}");
    assert_eq!(exported_grades(&dir), "501=3 504=3 506=0");
    dir.write("ex.csv", "id,bonus\nu502,1\nu555,1\n");
    assert!(run_for_output(&dir, &command, 2).contains("cannot apply the exception for `u555`"));
    run_for_output(&dir, CANVAS_ARGS, 0);

    // When a new student enrols, `grader` asks again about the tutor's unmatched upload, because
    // the upload may belong to that student.
    write_gradebook(&dir, &["ann", "bob", "", "dee", "", "fay", "gus"].map(|name| (name, "")));
    assert!(run_for_output(&dir, CANVAS_ARGS, 124).contains("1 question for you"));
    assert_eq!(exported_grades(&dir), "501=3 502=3 504=3");
}

#[test]
#[ignore = "slow"]
fn grader_does_not_assume_that_a_renamed_student_left_the_course() {
    let dir = dir_with_toolkit();
    write_files(
        &dir,
        &["u501", "u502", "bobby"].map(|name| package_files(&format!("class/{name}/"), "good")),
    );
    dir.write("list.csv", "login\nu501\nu502\nbobby\n");
    run_for_output(&dir, "class class --list list.csv", 0);
    write_gradebook(&dir, &["ann", "cy", "Robert"].map(|name| (name, "")));
    assert!(
        run_for_output(&dir, CANVAS_ARGS, 124).contains("The upload of bobby matches no student")
    );
    assert_eq!(exported_grades(&dir), "501=4 502=4");
}

#[test]
#[ignore = "slow"]
fn export_replaces_its_own_earlier_grades_without_a_question() {
    let dir = dir_with_toolkit();
    write_files(&dir, &["ann", "bob"].map(|name| package_files(&format!("class/{name}/"), "good")));
    let call = |points: u8, platform_grade: &str, more: &str, code| {
        dir.write("ex.csv", &format!("id,points\nann,{points}\n"));
        write_gradebook(&dir, &[("ann", platform_grade), ("bob", "")]);
        run_for_output(&dir, &format!("{CANVAS_ARGS} --exceptions ex.csv {more}"), code)
    };
    for (points, platform_grade) in [(1, ""), (2, ""), (3, ""), (4, "1.00"), (4, "3.00")] {
        call(points, platform_grade, "", 0);
    }
    // The platform has already shown the later exported grade 3, so the older grade 2 must have
    // been entered by hand.
    call(4, "2.00", "", 124);

    write_files(
        &dir,
        &[
            file("class/bob/src/lib.rs", lib_source("bad")),
            file("class/bob/final.rs", lib_source("good")),
        ],
    );
    let text = call(4, "3.00", "", 124);
    assert!(text.contains("these points have changed: bob from 4 to 0\n"), "{text}");
    call(4, "3.00", "--no-run --answer all=accept", 0);
    call(4, "3.00", "", 0);
    assert_eq!(exported_grades(&dir), "501=4 502=0");
}

#[test]
#[ignore = "slow"]
fn export_needs_a_separate_confirmation_to_overwrite_manual_grades() {
    let dir = dir_with_toolkit();
    let hand_in = |way| {
        let files = ["ann", "bob"].map(|name| package_files(&format!("class/{name}/"), way));
        write_files(&dir, &files);
    };
    hand_in("good");
    write_gradebook(&dir, &[("ann", ""), ("bob", "")]);
    run_for_output(&dir, CANVAS_ARGS, 0);
    hand_in("half");
    write_gradebook(&dir, &[("ann", "3.5"), ("bob", "3.7")]);
    let accepting = format!("{CANVAS_ARGS} --answer all=accept");
    assert!(run_for_output(&dir, CANVAS_ARGS, 124).contains("--ignore download-2"));
    let asked = run_for_output(&dir, &accepting, 124);
    paste_answer(&dir, &asked, "keep-grade", 0);
    assert_eq!(exported_grades(&dir), "");
    paste_answer(&dir, &asked, "replace-grade", 0);
    assert_eq!(exported_grades(&dir), "501=3 502=3");
}

/// Writes a Moodle worksheet and the matching download. Each entry of `students` is a name, a
/// status and the day of submission (0 for none). The download omits the students named in
/// `absent`.
fn write_moodle_class(dir: &TestDir, students: &[(&str, &str, u8)], absent: &str) {
    let mut sheet =
        "Identifier,Full name,Status,Grade,Maximum grade,Last modified (submission)\n".to_owned();
    let _ = fs::remove_dir_all(dir.path("class"));
    for (id, (name, status, day)) in students.iter().enumerate() {
        let time = if *day == 0 { "-".to_owned() } else { format!("2026-12-0{day} 10:00") };
        let _ = writeln!(sheet, "Participant {id},{name},{status},,4,{time}");
        if !absent.contains(name) {
            write_files(
                dir,
                &[package_files(&format!("class/{name}_{id}_assignsubmission_file/"), "good")],
            );
        }
    }
    dir.write("list.csv", &sheet);
}

const MOODLE_ARGS: &str = "class class --list list.csv --export moodle";
const SUBMITTED_STATUS: &str = "Submitted for grading";

#[test]
#[ignore = "slow"]
fn grader_asks_before_giving_zero_points_to_a_reopened_moodle_submission() {
    let dir = dir_with_toolkit();
    write_moodle_class(
        &dir,
        &[("Ann", SUBMITTED_STATUS, 1), ("Bob", SUBMITTED_STATUS, 1), ("Cy", "Reopened", 0)],
        "Cy",
    );
    assert!(
        run_for_output(&dir, MOODLE_ARGS, 124)
            .contains("2 (Cy): The student's submission was reopened on Moodle")
    );
    assert_eq!(read_moodle_export(&dir, 4.0), [(0, 4.0), (1, 4.0)].into());
    run_for_output(&dir, &format!("{MOODLE_ARGS} --answer all=accept"), 0);
    write_moodle_class(
        &dir,
        &[("Ann", SUBMITTED_STATUS, 1), ("Bob", "Reopened", 0), ("Cy", "Reopened", 0)],
        "Bob Cy",
    );
    let asked = run_for_output(&dir, MOODLE_ARGS, 124);
    let question = "Should the points from the earlier download be kept?";
    assert!(asked.replace("\n  ", " ").contains(question), "{asked}");
    paste_answer(&dir, &asked, "keep-points", 0);
    assert_eq!(read_moodle_export(&dir, 4.0), [(0, 4.0), (1, 4.0), (2, 0.0)].into());
}

#[test]
fn grader_asks_about_submission_times_only_if_a_penalty_is_possible() {
    let dir = dir_with_toolkit();
    let statuses = ["Grace period used", "2 hours late"]
        .map(|remark| format!("{SUBMITTED_STATUS} - {remark}"));
    write_moodle_class(
        &dir,
        &[("Ann", &statuses[0], 1), ("Bob", &statuses[1], 1), ("Cy", SUBMITTED_STATUS, 0)],
        "",
    );
    dir.write("grader.toml", LATE_SETTINGS);
    let asked = run_for_output(&dir, &format!("{MOODLE_ARGS} --no-run"), 124);
    assert!(asked.contains("2 questions for you") && !asked.contains("Grace period"), "{asked}");
    dir.write("grader.toml", &LATE_SETTINGS.replace("days = 3\npenalty = 10\n", ""));
    paste_answer(&dir, &asked, "course-deadline", 0);
}

/// Earlier `grader` versions used a hash of a question's text as the question's ID. If this test
/// fails after you reword a question, keep the old text for computing the old ID.
#[test]
fn grader_accepts_answers_with_question_ids_from_older_versions() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    let statuses = ["Grace period used", "2 hours late"]
        .map(|remark| format!("{SUBMITTED_STATUS} - {remark}"));
    let students = [
        ("Ann", "Draft (not submitted)", 1),
        ("Bob", &statuses[0], 2),
        ("Cy", SUBMITTED_STATUS, 2),
        ("Dee", SUBMITTED_STATUS, 1),
        ("Eve", &statuses[1], 1),
        ("Fay", SUBMITTED_STATUS, 0),
    ];
    write_moodle_class(&dir, &students, "Dee");
    for (id, (name, ..)) in students.iter().enumerate().filter(|(_, student)| student.0 != "Dee") {
        dir.write(&format!("class/{name}_{id}_assignsubmission_file/src/lib.rs"), name);
    }
    let ids = ["1e7f2865", "69604384", "d7431107", "0619526d", "05bb55d9", "995fdcfe"];
    let command = format!("{MOODLE_ARGS} --no-run");
    let lines = ids.map(|id| format!("--answer {id}=accept")).join(" ");
    run_for_output(&dir, &format!("{command} --out typed {lines}"), 0);
    write_legacy_answers(&dir, &ids);
    run_for_output(&dir, &command, 0);
    run_for_output(&dir, &command, 0);
}

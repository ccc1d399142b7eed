//! Ordinary mistakes with the instructor's own files. None of them may export a wrong grade.

use std::fs::File;
use std::time::{Duration, SystemTime};

use super::canvas_course::{CanvasCourse, LATE, assert_contains};

const WITH_EXCEPTIONS: &str = "@/subs --exceptions @/ex.csv";

/// Ada and Ben have uploaded different work, and pass all tests.
fn course(maximum: u32, settings: &str) -> CanvasCourse {
    let course = CanvasCourse::new(3, maximum, &format!("maximum = {maximum}\n{settings}"));
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_102_1002", 2)]);
    course
}

#[test]
fn hand_graded_points_in_the_column_points_are_not_exported_as_the_grade() {
    let course = course(100, "");
    course.write("ex.csv", "id,points\n101,18\n102,70\n");
    let grading = course.grade(WITH_EXCEPTIONS);
    assert_contains(&grading.question().text, "in the column `hand-graded`");
    assert_eq!(grading.exported(), "102=70 103=0");
}

#[test]
fn hand_graded_points_are_held_if_the_maximum_leaves_no_room_for_them() {
    let course = course(80, "");
    course.write("ex.csv", "id,hand-graded\n101,18\n102,0\n");
    assert_eq!(course.grade(WITH_EXCEPTIONS).exported(), "102=80 103=0");
}

#[test]
fn partners_with_separate_uploads_and_points_are_held() {
    let course = course(100, "");
    course.write_gradebook(100, &["a", "a", ""]);
    course.write("ex.csv", "id,hand-graded\n101,18\n102,15\n");
    let grading = course.grade(WITH_EXCEPTIONS);
    let questions = grading.summary.questions();
    assert!(questions.iter().any(|(question, _)| question.text.contains("a team in this lab")));
    assert_eq!(grading.exported(), "103=0");
}

#[test]
fn decimal_comma_is_not_read_as_an_extension() {
    let course = course(100, LATE);
    course.write("ex.csv", "id,hand-graded,due\n101,16,5\n");
    assert_contains(&course.error(WITH_EXCEPTIONS), "expected an extension such as `+2 days`");
}

#[test]
fn exceptions_file_that_is_not_passed_is_refused() {
    let course = course(80, "");
    course.write("exceptions.csv", "id,bonus\n101,-8\n");
    assert_contains(&course.error("@/subs"), "exceptions.csv` would be ignored");
    let exported = course.grade("@/subs --exceptions @/exceptions.csv").exported();
    assert_eq!(exported, "101=72 102=80 103=0");
}

#[test]
fn list_is_refused_if_a_browser_has_saved_a_newer_copy() {
    let course = course(80, "");
    course.write("gradebook (1).csv", &course.read("gradebook.csv"));
    let copy = File::open(course.path("gradebook (1).csv")).expect("a file");
    copy.set_modified(SystemTime::now() + Duration::from_mins(1)).expect("a time");
    assert_contains(&course.error("@/subs"), "gradebook (1).csv` is newer than");
    copy.set_modified(SystemTime::UNIX_EPOCH).expect("a time");
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=80 103=0");
}

#[test]
fn command_without_the_list_reads_the_current_version_of_the_list() {
    let course = course(80, "");
    course.write("grader.toml", &course.read("grader.toml").replace("list = 'gradebook.csv'", ""));
    course.grade("@/subs --list @/gradebook.csv");
    course.write_gradebook(40, &[]);
    let answer = course.grade("@/subs").answer("scale-grades");
    assert_eq!(course.grade(&format!("@/subs {answer}")).exported(), "101=40 102=40 103=0");
}

#[test]
fn student_who_was_left_out_of_an_earlier_lab_does_not_regain_grace_days() {
    let course = course(80, &format!("{LATE}grace-days = 1"));
    course.write("ex.csv", "id,submitted\n102,2026-09-19 9:00\n");
    course.grade(&format!("{WITH_EXCEPTIONS} --earlier none"));
    let gradebook = course.read("gradebook.csv");
    let lines = gradebook.lines().filter(|line| !line.contains("Berg"));
    course.write("filtered.csv", &lines.collect::<Vec<_>>().join("\n"));
    course.grade(&format!("{WITH_EXCEPTIONS} --list @/filtered.csv"));

    course.download("next", &[("abaraada_101_2001", 2), ("bergben_LATE_102_2002", 2)]);
    course.write("ex.csv", "id,submitted\n102,2026-09-19 10:00\n");
    let grading = course.grade("@/next --exceptions @/ex.csv --earlier @/subs-grades");
    assert_contains(&grading.question().text, "left out");
    assert_eq!(grading.exported(), "101=80 103=0");
}

//! Deadlines and extensions in the files of Moodle and Canvas.

use std::fmt::Write;

use super::canvas_course::{CanvasCourse, Grading, LATE, assert_contains};

const MOODLE: &str = "@/subs --list @/sheet.csv --export moodle";
const CANVAS: &str = "@/subs --late-report @/late.csv";

/// Creates a course with a Moodle worksheet. Each line has the remark in the status, the time of
/// the upload in September, and the cell `Due date`. The course's deadline is 18 September, 17:00.
fn moodle_course(lines: &[(&str, &str, &str)]) -> CanvasCourse {
    let course = CanvasCourse::new(0, 80, LATE);
    let mut sheet = "Identifier,Full name,Status,Grade,Maximum grade,Last modified (submission),\
                     Due date\n"
        .to_owned();
    for (id, (remark, time, due)) in lines.iter().enumerate() {
        let status = format!("Submitted for grading - {remark}");
        let _ = writeln!(sheet, "Participant {id},S{id},{status},,80,2026-09-{time},{due}");
        course.write_package(&format!("subs/S{id}_{id}_assignsubmission_file"), 2, id);
    }
    course.write("sheet.csv", &sheet);
    course
}

/// Returns the points of each row, or `held` if the row is under review.
fn points(grading: &Grading) -> String {
    let rows = grading.summary.submissions.iter();
    let points = rows.map(|row| match row.questions[..] {
        [] => row.score.points.to_string(),
        _ => "held".to_owned(),
    });
    points.collect::<Vec<_>>().join(" ")
}

/// Checks the points without an answer, with the course's deadline, and with the other deadline.
#[track_caller]
fn check_answers(course: &CanvasCourse, args: &str, expected: [&str; 3]) {
    let asked = course.grade(args);
    assert_eq!(points(&asked), expected[0]);
    for (name, expected) in ["course-deadline", "platform-deadline"].iter().zip(&expected[1..]) {
        course.grade(&format!("{args} {}", asked.answer(name)));
        assert_eq!(points(&course.grade(args)), *expected, "{name}");
    }
}

#[test]
fn later_deadline_on_moodle_moves_a_relative_exception_but_not_a_date() {
    let late = ("2 days 17 hours late", "24 10:00", "");
    let course =
        moodle_course(&[("", "18 10:00", ""), ("17 hours late", "22 10:00", ""), late, late]);
    course.write("extensions.csv", "id,due\n2,+4 days\n3,2026-09-22 17:00\n");
    let args = format!("{MOODLE} --exceptions @/extensions.csv");
    check_answers(&course, &args, ["80 held held 64", "80 0 64 64", "80 72 80 64"]);
}

#[test]
fn worksheet_in_another_time_zone_holds_only_the_rows_that_change() {
    let course = moodle_course(&[
        ("", "18 23:30", ""),
        ("1 min 5 secs late", "19 00:01", ""),
        ("20 hours 5 mins late", "19 20:05", ""),
    ]);
    check_answers(&course, MOODLE, ["held 72 held", "72 72 64", "80 72 72"]);
}

#[test]
fn earlier_due_date_on_moodle_raises_one_question_that_spares_an_override() {
    let course = moodle_course(&[
        ("1 day 2 hours late", "18 19:00", "2026-09-17 17:00"),
        ("17 hours late", "18 10:00", "2026-09-17 17:00"),
        ("", "20 10:00", "2026-09-21 17:00"),
    ]);
    check_answers(&course, MOODLE, ["held held 80", "72 80 80", "64 72 80"]);
}

#[test]
fn extensions_and_overrides_on_moodle_raise_no_question() {
    let extension = "1 hour late - Extension granted until: 2026-09-20 9:00";
    let course = moodle_course(&[(extension, "20 10:00", ""), ("40 secs late", "18 17:00", "")]);
    assert_eq!(points(&course.grade(MOODLE)), "72 80");
    let course = moodle_course(&[
        ("", "20 10:00", "2026-09-21 17:00"),
        ("", "20 10:00", "2026-09-21 17:00"),
        ("1 day 17 hours late", "20 10:00", "2026-09-18 17:00"),
    ]);
    assert_eq!(points(&course.grade(MOODLE)), "80 80 64");
}

#[test]
fn answer_about_the_deadline_applies_to_a_further_late_upload() {
    let course = moodle_course(&[("", "19 10:00", "")]);
    course.grade(&format!("{MOODLE} {}", course.grade(MOODLE).answer("platform-deadline")));
    let late =
        "Participant 1,S1,Submitted for grading - 1 day 3 hours late,,80,2026-09-22 20:10,\n";
    course.write("sheet.csv", &(course.read("sheet.csv") + late));
    course.write_package("subs/S1_1_assignsubmission_file", 2, 1);
    assert_eq!(points(&course.grade(MOODLE)), "80 64");
}

#[test]
fn overdue_status_on_moodle_does_not_make_an_upload_from_elsewhere_late() {
    let course = moodle_course(&[("", "18 10:00", "")]);
    let overdue = "No submission - Assignment is overdue by: 3 days 2 hours";
    course.write("sheet.csv", &course.read("sheet.csv").replace("Submitted for grading", overdue));
    assert_eq!(points(&course.grade(MOODLE)), "80");
}

#[test]
fn submission_date_without_a_time_is_refused_if_the_deadline_is_during_the_day() {
    let course = moodle_course(&[("", "18", "")]);
    assert_contains(&course.error(MOODLE), "without a time of day");
    course.set(&LATE.replace("17:00", "23:59"));
    assert_eq!(points(&course.grade(MOODLE)), "80");
}

/// Ada's upload lacks the mark "late". Ben's upload arrived at `time`, after his date `due`.
fn canvas_course(due: &str, time: &str) -> CanvasCourse {
    let course = CanvasCourse::new(2, 80, LATE);
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_LATE_102_1002", 2)]);
    course.write_late_report(&[(102, "Lab 3", due, time)]);
    course
}

#[test]
fn earlier_due_date_on_canvas_holds_a_row_that_differs_only_in_its_late_days() {
    let course = canvas_course("2026-09-18 9:00", "2026-09-19 10:00");
    check_answers(&course, CANVAS, ["80 held", "80 72", "80 64"]);
}

#[test]
fn later_due_date_on_canvas_also_holds_the_uploads_without_a_late_mark() {
    for due in ["2026-09-19 17:00", "Sep 19, 2026"] {
        let course = canvas_course(due, "2026-09-20 10:00");
        // With the course's deadline, the time of Ada's upload is needed, but unknown.
        check_answers(&course, CANVAS, ["held held", "held 64", "80 72"]);
    }
}

#[test]
fn unmarked_team_upload_that_follows_a_late_upload_raises_a_question_about_the_partner() {
    for (upload, expected) in
        [("abaraada_101_1001", "80 80 72"), ("abaraada_101_1003", "80 held 72")]
    {
        let course = CanvasCourse::new(3, 80, LATE);
        course.write_gradebook(80, &["A", "A", ""]);
        course.download("subs", &[(upload, 2), ("chenchloe_LATE_103_1002", 2)]);
        course.write_late_report(&[(103, "Lab 3", "2026-09-18 17:00", "2026-09-19 10:00")]);
        assert_eq!(points(&course.grade(CANVAS)), expected);
    }
}

#[test]
fn worksheet_that_lacks_an_earlier_extension_holds_the_late_student() {
    let extension = "Extension granted until: 2026-09-20 9:00";
    let course = moodle_course(&[(extension, "19 10:00", ""), (extension, "18 10:00", "")]);
    assert_eq!(points(&course.grade(MOODLE)), "80 80");
    let old_sheet = course.read("sheet.csv").replacen(extension, "17 hours late", 1);
    course.write("sheet.csv", &old_sheet.replace(extension, ""));
    for _ in 0..2 {
        assert_eq!(points(&course.grade(MOODLE)), "held 80");
    }
    let answer = course.grade(MOODLE).answer("no-extension");
    assert_eq!(points(&course.grade(&format!("{MOODLE} {answer}"))), "72 80");
}

//! Downloads that another grades folder has already graded.

use super::canvas_course::{CanvasCourse, LATE, assert_contains};

/// Both students are graded on time from `subs`. In `subs(1)`, Ben has uploaded far too late.
fn course_with_second_download() -> CanvasCourse {
    let course = CanvasCourse::new(3, 80, LATE);
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_102_1002", 2)]);
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=80 103=0");
    course.download("subs(1)", &[("abaraada_101_1001", 2), ("bergben_LATE_102_1003", 2)]);
    course.write_late_report(&[(102, "Lab 3", "Sep 18, 2026", "2026-09-24 15:00:00 UTC")]);
    course
}

const SECOND: &str = "@/subs(1) --late-report @/late.csv";

#[test]
fn second_download_under_a_new_name_raises_a_question_that_names_the_first_folder() {
    let course = course_with_second_download();
    for _ in 0..2 {
        let grading = course.grade(SECOND);
        assert_contains(&grading.question().text, "subs-grades`");
        assert_eq!(grading.exported(), "");
    }
    let continued = course.grade(&format!("{SECOND} --out @/subs-grades"));
    assert_eq!(continued.exported(), "101=80 102=80 103=0");
    let answer = course.grade(SECOND).answer("from-scratch");
    assert_eq!(course.grade(&format!("{SECOND} {answer}")).exported(), "101=80 102=0 103=0");
}

#[test]
fn second_download_is_recognized_after_the_deadline_was_extended() {
    let course = course_with_second_download();
    course.set(&LATE.replace("09-18", "09-19"));
    assert_contains(&course.grade(SECOND).question().text, "subs-grades`");
}

#[test]
fn forgotten_out_option_raises_a_question() {
    let course = CanvasCourse::new(1, 80, "");
    course.download("subs", &[("abaraada_101_1001", 2)]);
    course.grade("@/subs --out @/mine");
    assert_contains(&course.grade("@/subs").question().text, "mine`");
}

#[test]
fn regrading_into_a_chosen_folder_raises_no_question_in_either_folder() {
    let course = course_with_second_download();
    for args in ["@/subs --out @/again", "@/subs", &format!("{SECOND} --out @/subs-grades")] {
        assert_eq!(course.grade(args).exported(), "101=80 102=80 103=0", "{args}");
    }
}

#[test]
fn merged_shards_raise_no_question() {
    let course = CanvasCourse::new(2, 80, "");
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_102_1002", 1)]);
    course.grade("@/subs --shard 2/2 --out @/second");
    course.grade("@/subs --shard 1/2");
    for args in ["@/subs --merge @/subs-grades-1-of-2,@/second", "@/subs"] {
        assert_eq!(course.grade(args).exported(), "101=80 102=40", "{args}");
    }
}

#[test]
fn download_of_an_earlier_lab_raises_a_question_even_with_a_chosen_folder() {
    let first_lab = [("abaraada_101_1001", 2), ("bergben_102_1002", 2)];
    for (settings, args) in [
        (format!("{LATE}grace-days = 2"), "@/2/subs --earlier @/1/subs-grades --out @/2/grades"),
        (LATE.replace("09-18", "10-18"), "@/1/subs --out @/2/grades"),
    ] {
        let course = CanvasCourse::new(2, 80, &format!("{LATE}grace-days = 2"));
        course.download("1/subs", &first_lab);
        course.grade("@/1/subs --earlier none");
        course.set(&settings);
        course.download("2/subs", &first_lab);
        assert_contains(&course.grade(args).question().text, "belong to another lab");

        course.download("2/new", &[("abaraada_101_2001", 1), ("bergben_102_2002", 2)]);
        let corrected = course.grade("@/2/new --out @/2/grades --ignore download-1");
        assert_eq!(corrected.exported(), "101=40 102=80");
    }
}

#[test]
fn next_lab_beside_the_first_raises_no_question() {
    let course = course_with_second_download();
    course.download("next", &[("abaraada_101_2001", 1), ("bergben_102_2002", 2)]);
    course.grade("@/next --out @/subs-grades");
    course.grade("@/subs --ignore download-2");
    course.write("damaged/ledger.json", "{");
    assert_eq!(course.grade("@/next").exported(), "101=40 102=80 103=0");
}

#[test]
fn download_in_which_everybody_has_new_work_raises_one_question() {
    let course = course_with_second_download();
    course.download("subs", &[("abaraada_101_2001", 1), ("bergben_102_2002", 1)]);
    let grading = course.grade("@/subs");
    // Student 103 has no upload, and a 0 could replace a grade of another lab.
    assert_eq!(grading.exported(), "");
    let answer = grading.answer("same-assignment");
    assert_eq!(course.grade(&format!("@/subs {answer}")).exported(), "101=40 102=40 103=0");
}

/// Returns a course in which lab 1 has applied `exceptions`, and lab 2 is about to use the same
/// file. Ben is one day late in lab 2. All three students pass all tests.
fn course_with_exceptions_of_first_lab(maximum: u32, exceptions: &str) -> CanvasCourse {
    let points = format!("maximum = {maximum}");
    let course =
        CanvasCourse::new(3, maximum, &format!("{points}\n{}", LATE.replace("09-18", "09-04")));
    course.write("ex.csv", exceptions);
    let uploads = [("abaraada_101_1001", 2), ("bergben_102_1002", 2), ("chenchloe_103_1003", 2)];
    course.download("lab1", &uploads);
    course.grade("@/lab1 --exceptions @/ex.csv");
    course.set(&format!("{points}\n{LATE}"));
    let uploads =
        [("abaraada_101_2001", 2), ("bergben_LATE_102_2002", 2), ("chenchloe_103_2003", 2)];
    course.download("lab2", &uploads);
    course.write_late_report(&[(102, "Lab 3", "2026-09-18 17:00", "2026-09-19 9:00")]);
    course
}

const SECOND_LAB: &str = "@/lab2 --exceptions @/ex.csv --late-report @/late.csv";

#[test]
fn exceptions_of_another_lab_apply_only_after_an_answer() {
    let exceptions = "id,due,points\n101,,40\n102,+2 days,\n103,+2 days,\n";
    for (answer, expected) in
        [("ignore-lines", "101=80 102=72 103=80"), ("apply-lines", "101=40 102=80 103=80")]
    {
        let course = course_with_exceptions_of_first_lab(80, exceptions);
        let grading = course.grade(SECOND_LAB);
        assert_eq!(grading.exported(), "103=80", "Chloe's extension changes nothing");
        for args in [format!("{SECOND_LAB} {}", grading.answer(answer)), SECOND_LAB.to_owned()] {
            assert_eq!(course.grade(&args).exported(), expected);
        }
        course.set(&format!("maximum = 80\n{}", LATE.replace("09-18", "09-04")));
        let first_lab = course.grade("@/lab1 --exceptions @/ex.csv");
        assert_eq!(first_lab.exported(), "101=40 102=80 103=80");
    }
}

#[test]
fn copied_exception_can_be_deleted_while_a_new_exception_applies() {
    let course = course_with_exceptions_of_first_lab(80, "id,points\n101,40\n");
    course.write("ex.csv", "id,points\n101,40\n103,60\n");
    assert_eq!(course.grade(SECOND_LAB).exported(), "102=72 103=60");
    course.write("ex.csv", "id,points\n103,60\n");
    assert_eq!(course.grade(SECOND_LAB).exported(), "101=80 102=72 103=60");
}

#[test]
fn hand_graded_points_count_as_copied_only_if_all_are_the_same() {
    let exceptions = "id,hand-graded\n101,18\n102,20\n103,11\n";
    let course = course_with_exceptions_of_first_lab(100, exceptions);
    let grading = course.grade(SECOND_LAB);
    assert_contains(&grading.question().text, "already used for another lab");
    assert_eq!(grading.exported(), "");
    course.write("ex.csv", &exceptions.replace("11", "12"));
    assert_eq!(course.grade(SECOND_LAB).exported(), "101=98 102=90 103=92");
}

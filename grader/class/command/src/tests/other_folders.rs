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
    for args in ["@/subs --out @/again", "@/subs", &format!("{SECOND} --take-over @/subs-grades")] {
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
        course.grade("@/1/subs");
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

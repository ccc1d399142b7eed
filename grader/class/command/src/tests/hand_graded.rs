//! Labs with points that the tests do not give, and labs with extra credit.

use super::canvas_course::{CanvasCourse, LATE, assert_contains};

const GRADE: &str = "@/subs --exceptions @/ex.csv";

/// Ada is on time, and Ben is late. Both pass all tests.
fn course(platform_maximum: u32, settings: &str, exceptions: &str) -> CanvasCourse {
    let course = CanvasCourse::new(2, platform_maximum, settings);
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_LATE_102_1002", 2)]);
    course.write("ex.csv", exceptions);
    course
}

#[test]
fn late_penalty_applies_to_hand_graded_points_but_not_to_a_bonus() {
    let exceptions = "id,Hand graded (20),bonus,submitted\n101,18,,\n102,18,2,2026-09-19 9:00\n";
    let course = course(100, &format!("maximum = 100\n{LATE}"), exceptions);
    assert_eq!(course.grade(GRADE).exported(), "101=98 102=90.2");
    assert_contains(
        &course.read("subs-grades/reports/102/student.txt"),
        "90.2 of 100 points, graded\n80 of 80 points for the tests, +18 for the hand-graded part, \
         -9.8 for the late penalty, +2 for the instructor's adjustment\n",
    );
    course.write_gradebook(50, &[]);
    let answer = course.grade(GRADE).answer("scale-grades");
    assert_eq!(course.grade(&format!("{GRADE} {answer}")).exported(), "101=49 102=45.1");
}

#[test]
fn tests_above_the_maximum_are_exported_as_extra_credit() {
    let course = CanvasCourse::new(2, 60, "maximum = 60\n");
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_102_1002", 1)]);
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=40");
}

#[test]
fn missing_hand_graded_points_raise_one_question() {
    for exceptions in ["id,hand-graded\n101,\n", "id,due\n"] {
        let course = course(100, "maximum = 100\n", exceptions);
        let grading = course.grade(GRADE);
        assert_contains(&grading.question().text, "`hand-graded`");
        assert_eq!(grading.exported(), "");
        let answered = course.grade(&format!("{GRADE} {}", grading.answer("give-zero")));
        assert_eq!(answered.exported(), "101=80 102=80");
    }
}

#[test]
fn bonus_can_stand_for_the_hand_graded_part() {
    let course = course(100, "maximum = 100\n", "id,bonus\n101,18\n102,0\n");
    assert_eq!(course.grade(GRADE).exported(), "101=98 102=80");
}

#[test]
fn partner_without_hand_graded_points_gets_the_points_of_the_team() {
    let course = CanvasCourse::new(5, 100, "maximum = 100\n");
    course.write_gradebook(100, &["a", "a", "b", "b", ""]);
    course.download("subs", &[("a_101_1001", 2), ("b_103_1003", 1)]);
    course.write("ex.csv", "id,hand-graded\n102,18\n103,10\n104,5\n105,7\n");
    let grading = course.grade(GRADE);
    assert_eq!(grading.exported(), "101=98 102=98 103=50 104=45", "Elif has no upload");
    let answered = course.grade(&format!("{GRADE} {}", grading.answer("give-zero")));
    assert_eq!(answered.exported(), "101=98 102=98 103=50 104=45 105=7");
    let group_page = |id| course.read(&format!("subs-grades/reports/{id}/group.txt"));
    assert_contains(
        &group_page(101),
        "80 of 80 points for the tests, +18 for the hand-graded part",
    );
    assert_contains(&group_page(103), "40 of 80 points for the tests, graded");
}

#[test]
fn scaled_bonus_above_the_maximum_holds_back_the_export() {
    let course = course(100, "", "id,bonus\n101,18\n");
    let grading = course.grade(GRADE);
    assert_contains(&grading.question().text, "the 98 points of 101 become 122.5");
    assert_eq!(grading.exported(), "");
    let answered = course.grade(&format!("{GRADE} {}", grading.answer("scale-grades")));
    assert_eq!(answered.exported(), "101=122.5 102=100");
    assert_eq!(course.grade(GRADE).exported(), "101=122.5 102=100");
}

#[test]
fn export_asks_only_if_the_maximum_differs_from_the_platform() {
    let stated = course(100, "maximum = 80\n", "id,bonus\n101,-8\n");
    let grading = stated.grade(GRADE);
    assert_eq!(grading.exported(), "");
    let answered = stated.grade(&format!("{GRADE} {}", grading.answer("scale-grades")));
    assert_eq!(answered.exported(), "101=90 102=100");
    assert_eq!(course(80, "", "id,bonus\n101,8\n").grade(GRADE).exported(), "101=88 102=80");
}

#[test]
fn contradictory_hand_graded_points_are_rejected() {
    for (settings, exceptions, expected) in [
        ("", "id,hand-graded\n101,18\n", "Set `maximum` under [points]"),
        ("maximum = 0", "id,due\n", "`maximum` under [points] is 0"),
        ("maximum = 100", "id,hand-graded\n101,-1\n", "must be 0 or more"),
        ("maximum = 100", "id,hand-graded\n101,18/20\n", "expected a number of points"),
        ("maximum = 100", "id,hand-graded,points\n101,18,70\n", "sets the whole grade"),
        ("maximum = 100", "id,hand-graded 1,hand-graded 2\n101,1,2\n", "would be ignored"),
    ] {
        assert_contains(&course(100, settings, exceptions).error(GRADE), expected);
    }
}

#[test]
fn page_without_hidden_tests_opens_with_the_points_after_the_late_penalty() {
    let course = course(80, LATE, "id,submitted\n102,2026-09-19 9:00\n");
    course.write("grader.toml", &format!("hidden = ['two']\n{}", course.read("grader.toml")));
    assert_eq!(course.grade(GRADE).exported(), "101=80 102=72");
    assert_contains(
        &course.read("subs-grades/reports/102/student.txt"),
        "36 of 40 points for the work shown in this report, graded\n40 of 40 points for \
         the tests shown in this report, -4 for the late penalty\n",
    );
}

#[test]
fn late_upload_without_code_gets_its_hand_graded_points_with_the_penalty() {
    let course = course(100, &format!("maximum = 100\n{LATE}"), "");
    course.download("subs", &[("abaraada_101_1001", 2)]);
    course.write("subs/bergben_LATE_102_1002_design.pdf", "%PDF-1.4");
    for (points, expected) in [(10, "101=98 102=9"), (20, "101=98 102=18")] {
        let line = format!("102,{points},2026-09-19 9:00");
        course.write("ex.csv", &format!("id,hand-graded,submitted\n101,18,\n{line}\n"));
        assert_eq!(course.grade(&format!("{GRADE} --answer all=accept")).exported(), expected);
    }
    let page = course.read("subs-grades/reports/102/student.txt");
    assert_eq!(page.matches("Graded version").count(), 1, "{page}");
}

#[test]
fn points_above_the_maximum_are_exported_only_after_an_answer() {
    for (exceptions, expected) in [
        ("id,hand-graded\n101,25\n102,20\n", "101=105 102=100"),
        ("id,hand-graded,points\n101,,108\n102,20,\n", "101=108 102=100"),
    ] {
        let course = course(100, "maximum = 100\n", exceptions);
        let grading = course.grade(GRADE);
        assert_eq!(grading.exported(), "102=100");
        let answered = course.grade(&format!("{GRADE} {}", grading.answer("extra-credit")));
        assert_eq!(answered.exported(), expected);
    }
}

#[test]
fn new_upload_holds_the_grade_until_the_hand_graded_points_are_confirmed() {
    let course = course(100, "maximum = 100\n", "id,hand-graded\n101,18\n102,15\n");
    course.grade(GRADE);
    course.download("subs", &[("abaraada_101_1003", 1), ("bergben_LATE_102_1002", 2)]);
    let grading = course.grade(GRADE);
    assert_eq!(grading.exported(), "102=95");
    let answered = course.grade(&format!("{GRADE} {}", grading.answer("same-points")));
    assert_eq!(answered.exported(), "101=58 102=95");
}

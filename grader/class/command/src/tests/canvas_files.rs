//! Canvas's report on late assignments and its roster of groups, and the questions about teams.

use super::canvas_course::{CanvasCourse, LATE, assert_contains};

const WITH_REPORT: &str = "@/subs --late-report @/late.csv";
const DUE: &str = "Sep 18, 2026, 5:00:00 PM CDT";

fn course_with_two_late_uploads() -> CanvasCourse {
    let course = CanvasCourse::new(3, 80, LATE);
    let uploads =
        [("abaraada_101_1001", 2), ("bergben_LATE_102_1002", 2), ("chenchloe_LATE_103_1003", 2)];
    course.download("subs", &uploads);
    course
}

#[test]
fn late_report_gives_the_times_in_each_format_of_canvas() {
    for (due, ben, chloe) in [
        (DUE, "Sep 19, 2026, 4:59:00 PM CDT", "Sep 19, 2026 at 5:01:00\u{202f}PM CDT"),
        ("Sep 18, 2026", "2026-09-19 21:59:00 UTC", "2026-09-19T22:01:00Z"),
        ("Sep 19, 2026", "2026-09-19 21:59:00 UTC", "2026-09-19 22:01:00 UTC"),
    ] {
        let course = course_with_two_late_uploads();
        course.write_late_report(&[
            (101, "Lab 2", "Sep 4, 2026", "2026-09-05 10:00:00 UTC"),
            (102, "Lab 3", due, ben),
            (102, "Lab 3", due, ben),
            (103, "Lab 3", due, chloe),
        ]);
        assert_eq!(course.grade(WITH_REPORT).exported(), "101=80 102=72 103=64", "{due}");
        assert_eq!(course.grade("@/subs").exported(), "101=80 102=72 103=64", "{due}");
    }
}

#[test]
fn later_due_date_in_the_late_report_is_an_extension() {
    for (due, extended) in [(DUE, "Sep 20, 2026, 5:00:00 PM CDT"), ("Sep 18, 2026", "Sep 20, 2026")]
    {
        let course = course_with_two_late_uploads();
        let time = "Sep 20, 2026, 6:00:00 PM CDT";
        course.write_late_report(&[(102, "Lab 3", due, time), (103, "Lab 3", extended, time)]);
        assert_eq!(course.grade(WITH_REPORT).exported(), "101=80 102=56 103=72", "{due}");
    }
}

#[test]
fn late_report_needs_the_assignment_if_two_are_due_together() {
    let course = course_with_two_late_uploads();
    let early = "2026-09-19 10:00:00 UTC";
    let later = "2026-09-21 10:00:00 UTC";
    let lines = [(102, "Lab 3", DUE, early), (103, "Lab 3", DUE, early), (102, "Quiz", DUE, later)];
    course.write_late_report(&lines);
    assert_contains(&course.error(WITH_REPORT), "`Lab 3`, `Quiz`. Pass the lab's title");
    let grading = course.grade(&format!("{WITH_REPORT} --assignment 802"));
    assert_eq!(grading.exported(), "101=80 102=72 103=72");
}

#[test]
fn outdated_late_report_raises_one_question() {
    let course = CanvasCourse::new(3, 80, LATE);
    course.download("subs", &[("bergben_LATE_102_1002", 2), ("chenchloe_LATE_103_1003", 2)]);
    let time = "2026-09-19 10:00:00 UTC";
    course.write_late_report(&[(102, "Lab 3", DUE, time), (103, "Lab 3", DUE, time)]);
    course.grade(WITH_REPORT);
    let uploads = [
        ("abaraada_LATE_101_1004", 2),
        ("bergben_LATE_102_1005", 2),
        ("chenchloe_LATE_103_1003", 2),
    ];
    course.download("subs", &uploads);
    let grading = course.grade("@/subs");
    assert_contains(&grading.question().text, "One of the two files is outdated");
    assert_eq!(grading.exported(), "103=72");
    let answered = course.grade(&format!("@/subs {}", grading.answer("provisional-grades")));
    assert_eq!(answered.exported(), "101=72 102=72 103=72");
}

#[test]
fn download_that_is_older_than_the_late_report_raises_one_question() {
    let course = CanvasCourse::new(3, 80, LATE);
    course.download("subs", &[("abaraada_101_1001", 2), ("bergben_102_1002", 1)]);
    let time = "2026-09-19 10:00:00 UTC";
    course.write_late_report(&[(102, "Lab 3", DUE, time), (103, "Lab 3", DUE, time)]);
    let grading = course.grade(WITH_REPORT);
    assert_contains(&grading.question().text, "One of the two files is outdated");
    assert_eq!(grading.exported(), "101=80");

    let uploads =
        [("abaraada_101_1001", 2), ("bergben_LATE_102_1003", 2), ("chenchloe_LATE_103_1004", 1)];
    course.download("subs", &uploads);
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=72 103=36");
}

#[test]
fn deadline_that_is_later_than_on_canvas_raises_one_question() {
    let course = course_with_two_late_uploads();
    course.set(&LATE.replace("17:00", "23:00"));
    let time = "Sep 18, 2026, 6:00:00 PM CDT";
    course.write_late_report(&[(102, "Lab 3", DUE, time), (103, "Lab 3", DUE, time)]);
    assert_contains(&course.grade(WITH_REPORT).question().text, "correct `due` or `time-zone`");
}

#[test]
fn wrong_canvas_files_are_rejected_with_the_remedy() {
    let course = course_with_two_late_uploads();
    course.write_late_report(&[(102, "Lab 3", DUE, "Sep 19, 2026")]);
    course.write("missing.csv", "Student Name,Student ID,Assignment Name, Due Date\nAda,101,L,\n");
    course.write("other.csv", "name,canvas_user_id,group_name\nZed,7,Pair 1\nYan,8,Pair 1\n");
    course.write_roster(&["", "", ""]);
    for (args, expected) in [
        ("--late-report @/late.csv", "without a time of day"),
        ("--late-report @/missing.csv", "no column `Submitted Date`"),
        ("--exceptions @/late.csv", "Pass it with `--late-report`"),
        ("--list @/late.csv", "Pass it with `--late-report`"),
        ("--groups @/groups.csv", "no two students have the same team"),
        ("--groups @/other.csv", "none of the students"),
    ] {
        assert_contains(&course.error(&format!("@/subs {args}")), expected);
    }
}

const PAIRS: [&str; 8] = ["A", "A", "B", "B", "C", "C", "D", "D"];
const GRADES_OF_PAIRS: &str = "101=80 102=80 103=40 104=40 105=80 106=80 107=0 108=0";

/// A group assignment, in which each upload has the name of the group and the ID of one member.
fn course_with_pairs() -> CanvasCourse {
    let course = CanvasCourse::new(8, 80, "");
    let uploads = [("a_101_1001", 2), ("b_104_1002", 1), ("c_105_1003", 2), ("d_107_1004", 0)];
    course.download("subs", &uploads);
    course
}

#[test]
fn group_uploads_without_groups_raise_one_question_that_the_roster_settles() {
    let course = course_with_pairs();
    assert_contains(&course.grade("@/subs").question().text, "`--groups`");
    course.write_roster(&PAIRS);
    let grading = course.grade("@/subs --groups @/groups.csv");
    assert_eq!(grading.exported(), GRADES_OF_PAIRS);
    assert_eq!((grading.feedback().files, grading.feedback().readers), (4, 8));
    for args in ["@/subs", "@/subs --regrade --vlevel 1"] {
        assert_eq!(course.grade(args).exported(), GRADES_OF_PAIRS, "{args}");
    }
}

#[test]
fn combined_question_about_group_uploads_can_be_answered() {
    let course = course_with_pairs();
    let answer = course.grade("@/subs").answer("no-partner");
    for _ in 0..2 {
        let exported = course.grade(&format!("@/subs {answer}")).exported();
        assert_eq!(exported, "101=80 102=0 103=0 104=40 105=80 106=0 107=0 108=0");
    }
}

/// An individual assignment, in which Ada and Chloe upload for their partners.
fn graded_course_with_personal_uploads() -> CanvasCourse {
    let course = CanvasCourse::new(5, 80, "");
    course.write_gradebook(80, &["A", "A", "B", "B", ""]);
    course.download("subs", &[("abaraada_101_1001", 2), ("chenchloe_103_1002", 1)]);
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=80 103=40 104=40 105=0");
    course
}

#[test]
fn swap_of_partners_raises_one_question_whose_answers_say_what_they_do() {
    // Ada takes her upload to the team of Chloe, and Dev joins Ben.
    for (name, expected) in [
        ("earlier-teams", "101=80 102=80 103=40 104=40 105=0"),
        ("new-teams", "101=40 102=80 103=40 104=40 105=0"),
        ("corrected-list", "101=40 102=0 103=40 104=0 105=0"),
    ] {
        let course = graded_course_with_personal_uploads();
        course.write_gradebook(80, &["B", "A", "B", "A", ""]);
        let answer = course.grade("@/subs").answer(name);
        for _ in 0..2 {
            let grading = course.grade(&format!("@/subs --accept-missing {answer}"));
            assert_eq!(grading.exported(), expected, "{name}");
        }
    }
}

#[test]
fn unrelated_changes_of_teams_raise_separate_questions() {
    let course = course_with_pairs();
    course.write_gradebook(80, &PAIRS);
    course.grade("@/subs");
    course.write_gradebook(80, &["A", "B", "A", "B", "C", "D", "D", "C"]);
    assert_eq!(course.grade("@/subs").summary.questions().len(), 2);
}

#[test]
fn partner_of_a_personal_upload_is_named_as_getting_no_feedback() {
    let feedback = graded_course_with_personal_uploads().grade("@/subs").feedback();
    assert_eq!((feedback.files, feedback.readers), (2, 2));
    let mut left_out: Vec<String> = feedback.left_out.into_values().flatten().collect();
    left_out.sort();
    assert_eq!(left_out, ["102", "104", "105"]);
}

#[test]
fn contradictory_options_are_rejected() {
    let course = graded_course_with_personal_uploads();
    course.download("subs", &[("abaraada_101_1003", 1), ("chenchloe_103_1002", 1)]);
    let summary = course.grade("@/subs").summary;
    let ledger = course.read("subs-grades/ledger.json");
    let options = summary.submissions[0].hand_ins.iter().flat_map(|hand_in| &hand_in.options);
    let ignores = options.filter_map(|option| option.arguments.strip_prefix("--ignore "));
    let ignores = ignores.filter(|value| value.contains('='));
    let uses: Vec<String> =
        ignores.map(|value| format!("--use {}", value.trim_matches('\''))).collect();
    assert_eq!(uses.len(), 2);
    assert_contains(&course.error(&format!("@/subs {}", uses.join(" "))), "another `--use`");
    assert_contains(&course.error("@/subs --answer a=1 --answer a=2"), "two different answers");
    assert_eq!(course.read("subs-grades/ledger.json"), ledger);
}

#[test]
fn roster_that_contradicts_the_download_raises_one_question_and_records_no_team() {
    let course = CanvasCourse::new(8, 80, "");
    let uploads =
        [("a_101_1001", 2), ("b_103_1002", 1), ("evanselif_105_1003", 2), ("foxfinn_106_1004", 1)];
    course.download("subs", &uploads);
    course.write_roster(&["A", "B", "B", "A", "C", "C", "", ""]);
    let grading = course.grade("@/subs --groups @/groups.csv");
    assert_contains(&grading.question().text, "the roster has 105 in the group `C`");
    assert_eq!(grading.exported(), "");
    course.write_roster(&["A", "A", "B", "B", "", "", "", ""]);
    let exported = course.grade("@/subs --groups @/groups.csv").exported();
    assert_eq!(exported, "101=80 102=80 103=40 104=40 105=80 106=40 107=0 108=0");
}

#[test]
fn download_that_is_older_than_a_graded_download_raises_one_question() {
    let course = CanvasCourse::new(3, 80, LATE);
    course.download("old", &[("abaraada_101_1001", 2), ("bergben_102_1002", 1)]);
    let uploads =
        [("abaraada_101_1001", 2), ("bergben_LATE_102_1003", 2), ("chenchloe_LATE_103_1004", 1)];
    course.download("subs", &uploads);
    let time = "2026-09-19 10:00:00 UTC";
    course.write_late_report(&[(102, "Lab 3", DUE, time), (103, "Lab 3", DUE, time)]);
    course.grade(WITH_REPORT);
    let grading = course.grade("@/old --out @/subs-grades");
    assert_contains(&grading.question().text, "older than a download that you have already graded");
    assert_eq!(grading.exported(), "101=80");
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=72 103=36");
}

#[test]
fn late_report_reveals_that_the_assignment_is_an_earlier_lab() {
    let course = course_with_two_late_uploads();
    course.set(&format!("{LATE}grace-days = 2"));
    let time = "2026-09-19 10:00:00 UTC";
    let earlier = (102, "Lab 2", "Sep 4, 2026", "2026-09-05 10:00:00 UTC");
    course.write_late_report(&[earlier, (102, "Lab 3", DUE, time), (103, "Lab 3", DUE, time)]);
    let settings = course.read("grader.toml");
    course.write("grader.toml", &settings.replace("[class]", "[class]\nassignment = 'Lab 2'"));
    assert_contains(&course.error(WITH_REPORT), "`Lab 2` is 13 days away from the deadline");
    course.write("grader.toml", &settings);
    let grading = course.grade(&format!("{WITH_REPORT} --earlier none"));
    assert_eq!(grading.exported(), "101=80 102=80 103=80");
}

#[test]
fn extension_on_canvas_applies_to_one_member_of_a_group() {
    let course = CanvasCourse::new(6, 80, LATE);
    course.write_roster(&PAIRS[..6]);
    // Chloe and Finn have extensions. The upload of group B has Chloe's ID, so it lacks the mark.
    course.download("subs", &[("a_LATE_101_1001", 2), ("b_103_1002", 2), ("c_LATE_105_1003", 2)]);
    let lines = [101, 102, 104, 105].map(|id| (id, "Lab 3", DUE, "2026-09-19 10:00:00 UTC"));
    course.write_late_report(&lines);
    let grading = course.grade(&format!("{WITH_REPORT} --groups @/groups.csv"));
    assert_eq!(grading.exported(), "101=72 102=72 103=80 104=72 105=72 106=80");
}

#[test]
fn extension_of_the_uploader_raises_a_question_about_the_partner() {
    for (name, expected) in [("still-late", "101=80 102=72"), ("on-time", "101=80 102=80")] {
        let course = CanvasCourse::new(2, 80, LATE);
        course.write_gradebook(80, &["A", "A"]);
        course.download("subs", &[("abaraada_LATE_101_1001", 2)]);
        course.write_late_report(&[(101, "Lab 3", DUE, "2026-09-19 10:00:00 UTC")]);
        assert_eq!(course.grade(WITH_REPORT).exported(), "101=72 102=72");
        course.download("subs", &[("abaraada_101_1001", 2)]);
        course.write_late_report(&[]);
        let answer = course.grade(WITH_REPORT).answer(name);
        assert_eq!(course.grade(&format!("@/subs {answer}")).exported(), expected);
        // The answer also applies if the instructor passes the old files again.
        course.download("subs", &[("abaraada_LATE_101_1001", 2)]);
        course.write_late_report(&[(101, "Lab 3", DUE, "2026-09-19 10:00:00 UTC")]);
        assert_eq!(course.grade(WITH_REPORT).exported(), expected);
    }
}

#[test]
fn roster_of_another_group_set_raises_one_question() {
    let course = course_with_pairs();
    course.write_roster(&["P1", "P2", "P1", "P2", "P3", "P4", "P4", "P3"]);
    let grading = course.grade("@/subs --groups @/groups.csv");
    assert_contains(&grading.question().text, "has no groups with these names");
    course.write_roster(&PAIRS);
    assert_eq!(course.grade("@/subs --groups @/groups.csv").exported(), GRADES_OF_PAIRS);
}

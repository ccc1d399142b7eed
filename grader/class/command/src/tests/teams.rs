//! The teams file of a course, and teams that a new student list lacks.

use std::fs;

use class_import_export::answers::id_of;

use super::canvas_course::assert_contains;
use super::moodle_course::{MoodleCourse, STUDENTS};

const WITH_TEAMS: &str = "@/lab1 --groups @/teams.csv";
const TEAMS: &str = "email,team\nann@example.edu,A\nbob@example.edu,A\n\
                     cy@example.edu,B\ndee@example.edu,B\n";
const TEAM_COLUMN: [&str; 6] = ["team", "A", "A", "B", "B", ""];
const IN_TEAMS: &str = "80 80 40 40 80";
const ALONE: &str = "80 0 40 0 80";

/// Ann uploads for Bob, Cy uploads for Dee, and Eve works alone.
fn course_with_pairs() -> MoodleCourse {
    let course = MoodleCourse::new();
    for (owner, passes) in [("Ann Lee_11", 2), ("Cy Wu_13", 1), ("Eve Kim_15", 2)] {
        course.upload("lab1", owner, passes);
    }
    course.write("teams.csv", TEAMS);
    course
}

#[test]
fn teams_file_may_identify_students_in_any_way() {
    for teams in [
        TEAMS,
        "login,team\nann,A\nBOB,A\ncy,B\ndee,B\neve,\n",
        "student,team\n\"Lee, Ann\",A\nbob@example.edu,A\n13,B\ndee,B\n",
        "name,email,team\nAnn Lee,,A\n,bob@example.edu,A\nCy Wu,,B\nDee Fox,,B\n",
        // The participant numbers are from another assignment.
        "Identifier,Full name,team\nParticipant 15,Ann Lee,A\nParticipant 14,Bob Oh,A\n\
         Participant 12,Cy Wu,B\nParticipant 11,Dee Fox,B\n",
    ] {
        let course = course_with_pairs();
        course.write("teams.csv", teams);
        assert_eq!(course.points(WITH_TEAMS), IN_TEAMS, "{teams}");
    }
}

#[test]
fn teams_file_with_a_doubtful_line_is_rejected() {
    let course = course_with_pairs();
    course.write_worksheet(11, &[&STUDENTS[..], &["Kim Eve"]].concat(), &[]);
    for (teams, expected) in [
        (TEAMS.replace("bob@", "bbo@"), "line 3 (`bbo@example.edu`) matches nobody"),
        (format!("{TEAMS}ann,B\n"), "line 6 (`ann`) puts the student into a second team"),
        (format!("{TEAMS}eve kim,B\n"), "line 6 (`eve kim`) matches several students"),
        (TEAMS.replacen(",B", ",b", 1), "the team `B` has only one member"),
        (TEAMS.replacen(",A", ",", 1), "the team `A` has only one member"),
        ("id,team\n31,A\n32,A\n".to_owned(), "none of the students"),
        ("login,team\nann,A\nbob,\n".to_owned(), "no two students have the same team"),
    ] {
        course.write("teams.csv", &teams);
        let error = course.error(WITH_TEAMS);
        assert_contains(&error, expected);
        assert!(!error.contains("Canvas"), "{error}");
    }
}

#[test]
fn student_who_leaves_may_stay_in_the_teams_file() {
    let course = course_with_pairs();
    course.write_worksheet(10, &[&["Zed Ray"], &STUDENTS[..]].concat(), &[]);
    course.write("teams.csv", &format!("{TEAMS}zed@example.edu,B\n"));
    assert_eq!(course.points(WITH_TEAMS), format!("40 {IN_TEAMS}"));
    course.write_worksheet(11, &STUDENTS, &[]);
    assert_eq!(course.points(WITH_TEAMS), IN_TEAMS);
}

#[test]
fn edited_teams_file_applies_without_the_option() {
    let course = course_with_pairs();
    course.write("teams.csv", "login,team\nann,A\nbob,A\n");
    assert_eq!(course.points(WITH_TEAMS), "80 80 40 0 80");
    course.write("teams.csv", TEAMS);
    assert_eq!(course.points(&course.with_answer("@/lab1", "corrected-list")), IN_TEAMS);
    fs::remove_file(course.path("teams.csv")).expect("a file");
    assert_eq!(course.points("@/lab1"), IN_TEAMS);
}

#[test]
fn teams_survive_a_new_worksheet_until_they_are_turned_off() {
    let course = course_with_pairs();
    course.write_worksheet(11, &STUDENTS, &TEAM_COLUMN);
    assert_eq!(course.points("@/lab1"), IN_TEAMS);
    course.write_worksheet(11, &STUDENTS, &[]);
    for _ in 0..2 {
        assert_eq!(course.points("@/lab1"), IN_TEAMS);
    }
    for args in ["@/lab1 --groups none", "@/lab1"] {
        assert_eq!(course.points(args), ALONE, "{args}");
    }
}

#[test]
fn stored_answer_no_groups_drops_the_teams_of_the_previous_list() {
    let course = course_with_pairs();
    course.write_worksheet(11, &STUDENTS, &TEAM_COLUMN);
    course.points("@/lab1");
    let answers = serde_json::json!({
        "schema": class_import_export::answers::SCHEMA,
        "answers": { id_of(&["lost groups"]): { "question": "", "choice": "no-groups" } },
    });
    course.write("lab1-grades/answers.json", &answers.to_string());
    course.write_worksheet(11, &STUDENTS, &[]);
    assert_eq!(course.points("@/lab1"), ALONE);
}

#[test]
fn teams_file_that_contradicts_the_list_is_rejected() {
    for heading in ["team", "Group"] {
        let course = course_with_pairs();
        course.write_worksheet(11, &STUDENTS, &[heading, "X", "Y", "X", "Y", ""]);
        assert_contains(&course.error(WITH_TEAMS), "has different teams");
        course.write_worksheet(11, &STUDENTS, &[heading, "X", "X", "Y", "Y", ""]);
        let list = course.try_grade(WITH_TEAMS).expect("grades").list.expect("a list");
        assert_eq!(list.headings.last().expect("a heading"), heading);
    }
}

#[test]
fn next_lab_without_the_teams_file_holds_the_former_partners() {
    for (remedy, expected) in [("@/teams.csv", IN_TEAMS), ("none", ALONE)] {
        let course = course_with_pairs();
        course.points(WITH_TEAMS);
        course.write_worksheet(21, &STUDENTS, &[]);
        for (owner, passes) in [("Ann Lee_21", 2), ("Cy Wu_23", 1), ("Eve Kim_25", 2)] {
            course.upload("lab2", owner, passes);
        }
        assert_eq!(course.points("@/lab2"), "80 ? 40 ? 80");
        assert_eq!(course.points(&format!("@/lab2 --groups {remedy}")), expected);
        assert_eq!(course.points("@/lab2"), expected);
    }
}

#[test]
fn pair_that_is_missing_from_the_next_teams_file_holds_the_former_partner() {
    let course = course_with_pairs();
    course.points(WITH_TEAMS);
    course.write_worksheet(21, &STUDENTS, &[]);
    for (owner, passes) in [("Ann Lee_21", 2), ("Cy Wu_23", 1), ("Eve Kim_25", 2)] {
        course.upload("lab2", owner, passes);
    }
    course.write("next.csv", "login,team\nann,A\nbob,A\n");
    assert_eq!(course.points("@/lab2 --groups @/next.csv"), "80 80 40 ? 80");
    assert_eq!(course.points(&course.with_answer("@/lab2", "work-alone")), "80 80 40 0 80");
}

#[test]
fn class_without_teams_in_which_half_is_absent_holds_the_absent_students() {
    let course = MoodleCourse::new();
    let names: Vec<String> = ('a'..='j').map(|letter| format!("{letter}x Lee")).collect();
    course.write_worksheet(0, &names.iter().map(String::as_str).collect::<Vec<_>>(), &[]);
    for (number, name) in names.iter().enumerate().step_by(2) {
        course.upload("lab1", &format!("{name}_{number}"), 2);
    }
    assert_eq!(course.points("@/lab1"), ["80 ?"; 5].join(" "));
}

#[test]
fn upload_of_the_default_group_counts_only_for_the_chosen_student() {
    let course = MoodleCourse::new();
    let pair = "Submitted for grading,A";
    let default = "Submitted for grading,Default group";
    course.write_worksheet(11, &STUDENTS, &["Status,Group", pair, pair, default, default, default]);
    course.upload("lab1", "A_41", 2);
    course.upload("lab1", "Default group", 1);
    assert_eq!(course.points(&course.with_answer("@/lab1", "cy@example.edu")), "80 80 40 0 0");
}

#[test]
fn only_student_in_the_default_group_needs_no_question() {
    let course = MoodleCourse::new();
    course.write_worksheet(11, &STUDENTS[..3], &["Group", "A", "A", "Default group"]);
    course.upload("lab1", "A_41", 2);
    course.upload("lab1", "Default group", 1);
    assert_eq!(course.points("@/lab1"), "80 80 40");
}

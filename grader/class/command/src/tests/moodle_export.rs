//! Exports for Moodle, and the state of the exported files after a failure.

use std::fmt::Write;
use std::fs;
use std::ops::Deref;

use class_import_export::answers::Answers;
use class_import_export::export::Circumstances;
use class_import_export::facts::Facts;
use class_import_export::platforms;
use jiff::{Timestamp, ToSpan};
use reports::class::{Class, Platform};

use super::canvas_course::assert_contains;
use super::test_folder::TestFolder;
use crate::exit::{CLASS_UNFINISHED, PASSED, USAGE};
use crate::histories::fake_examiner::{FakeExaminer, parse_plan, run_plan};

const NAMES: [&str; 4] = ["Ann Lee", "Bob Oh", "Cy Wu", "Dee Fox"];
const SUBMITTED: &str = "2026-03-01 10:00";
const EXPORT: &str = "--export moodle";

/// An assignment for individuals that is worth 100 points. Participants 1 and 3 pass all tests.
/// Participants 2 and 4 have no upload.
struct MoodleCourse(TestFolder);

impl Deref for MoodleCourse {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.0
    }
}

impl MoodleCourse {
    fn new(settings: &str) -> Self {
        let course = Self(TestFolder::create());
        course.set(100, settings);
        course.write("ex.csv", "id,points,bonus\n");
        course.write_worksheet([""; 4], [""; 4]);
        course.write_package("lab/Ann Lee_1_assignsubmission_file", 2, 1);
        course.write_package("lab/Cy Wu_3_assignsubmission_file", 2, 3);
        course
    }

    fn set(&self, points: u32, settings: &str) {
        self.write("grader.toml", &format!("[points]\nsuites = {{ s = {points} }}\n{settings}"));
    }

    fn write_worksheet(&self, grades: [&str; 4], teams: [&str; 4]) {
        let mut text = "Identifier,Full name,Grade,Maximum grade,Grade can be changed,\
                        Last modified (submission),Last modified (grade),group\n"
            .to_owned();
        for (index, name) in NAMES.iter().enumerate() {
            let time = if index % 2 == 0 { SUBMITTED } else { "-" };
            let grade = grades[index];
            let team = teams[index];
            let _ =
                writeln!(text, "Participant {},{name},{grade},100,Yes,{time},-,{team}", index + 1);
        }
        self.write("list.csv", &text);
    }

    fn edit_worksheet(&self, old: &str, new: &str) {
        self.write("list.csv", &self.read("list.csv").replace(old, new));
    }

    /// Runs `grader class`, and returns the exit code.
    fn grade(&self, args: &str) -> u8 {
        let args =
            format!("@/lab --list @/list.csv --exceptions @/ex.csv --count 1 --seed 1 {args}");
        let plan = parse_plan(&args, self.root(), &self.path("grader.toml"));
        plan.and_then(|plan| run_plan(plan, &FakeExaminer)).unwrap_or_else(|stop| stop.code)
    }

    fn summary(&self) -> Class {
        Class::read(&self.path("lab-grades")).expect("a summary")
    }

    /// Returns the text of the only open question.
    fn question(&self) -> String {
        let summary = self.summary();
        let [(question, _)] = summary.questions()[..] else { panic!("{:?}", summary.questions()) };
        question.text.clone()
    }

    /// Returns the cells of the exported `column`, as in `1=100 3=100`.
    fn exported(&self, column: usize) -> String {
        let cell = |line: &str| {
            let cells: Vec<&str> = line.split(',').collect();
            format!("{}={}", cells[0].trim_start_matches("Participant "), cells[column])
        };
        self.read("lab-grades/moodle.csv").lines().skip(1).map(cell).collect::<Vec<_>>().join(" ")
    }

    fn grades(&self) -> String {
        self.exported(2)
    }

    /// Returns the numbers in the names of the feedback files.
    fn feedback_numbers(&self) -> Vec<u64> {
        let zip = fs::read(self.path("lab-grades/moodle-feedback.zip")).expect("a zip file");
        let zip = String::from_utf8_lossy(&zip);
        (1..50).filter(|number| zip.contains(&format!("Participant_{number}_assign"))).collect()
    }

    fn has_importable_file(&self) -> bool {
        ["moodle.csv", "moodle-feedback.zip"]
            .iter()
            .any(|file| self.path("lab-grades").join(file).exists())
    }

    /// Returns the students whose grade Moodle would skip after an import of an earlier export.
    fn corrected_students(&self) -> Vec<String> {
        let facts = Facts::read(&self.path("lab-grades"), &[] as &[&str]).expect("facts");
        let export = platforms::importer(Platform::Moodle).export_after(
            &self.summary(),
            &Circumstances::default(),
            &facts,
            &Answers::default(),
        );
        export.expect("an export").corrected
    }
}

#[test]
fn every_participant_of_an_assignment_for_individuals_gets_a_feedback_file() {
    let course = MoodleCourse::new("");
    course.write_worksheet([""; 4], ["pair", "pair", "", ""]);
    assert_eq!(course.grade(EXPORT), PASSED);
    assert_eq!(course.feedback_numbers(), [1, 2, 3, 4]);
}

#[test]
fn feedback_for_a_group_assignment_has_only_the_ids_of_the_groups() {
    let course = MoodleCourse::new("");
    fs::remove_dir_all(course.path("lab")).expect("removed");
    course.write_package("lab/Red_41_assignsubmission_file", 2, 1);
    course.write_package("lab/Blue_42_assignsubmission_file", 2, 3);
    course.write_worksheet([""; 4], ["Red", "Red", "Blue", ""]);
    assert_eq!(course.grade(EXPORT), PASSED);
    assert_eq!(course.feedback_numbers(), [41, 42]);
}

#[test]
fn absent_student_of_a_group_assignment_gets_no_file_while_all_groups_are_held() {
    let course = MoodleCourse::new("");
    course.set(80, "maximum = 100");
    fs::remove_dir_all(course.path("lab")).expect("removed");
    course.write_package("lab/Red_41_assignsubmission_file", 2, 1);
    let lines = NAMES.iter().zip(["Red", "Red", "Red", "Blue"]).zip(1..);
    let lines = lines.map(|((name, group), id)| format!("Participant {id},{name},{group},,100"));
    let lines = lines.collect::<Vec<_>>().join("\n");
    course.write("list.csv", &format!("Identifier,Full name,Group,Grade,Maximum grade\n{lines}"));
    assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
    assert!(!course.path("lab-grades/moodle-feedback.zip").exists());
    assert!(course.read("lab-grades/moodle.csv").contains("Participant 4"));
}

#[test]
fn new_zero_is_written_as_a_number_that_moodle_imports_and_rounds_to_zero() {
    let course = MoodleCourse::new("");
    course.write_worksheet(["", "0.00", "", ""], [""; 4]);
    assert_eq!(course.grade(EXPORT), PASSED);
    assert_eq!(course.grades(), "1=100 2=0 3=100 4=0.000001");
}

#[test]
fn line_without_a_grade_gets_the_time_of_its_submission() {
    let course = MoodleCourse::new("");
    course.edit_worksheet("Wu,,100,Yes,2026-03-01 10:00,-", "Wu,,100,Yes,2026-03-01 10:00,later");
    course.grade(EXPORT);
    assert_eq!(course.exported(6), format!("1={SUBMITTED} 2= 3=later 4="));
}

#[test]
fn corrected_grade_needs_a_new_worksheet_until_the_worksheet_shows_the_import() {
    let course = MoodleCourse::new("");
    course.grade(EXPORT);
    assert_eq!(course.corrected_students(), [""; 0]);
    course.write("ex.csv", "id,points\n1,70\n");
    for _ in 0..2 {
        course.grade(EXPORT);
        assert_eq!(course.corrected_students(), ["1 (Ann Lee)"]);
    }
    course.write_worksheet(["100.00", "0.00", "100.00", "0.00"], [""; 4]);
    assert_eq!(course.grade(EXPORT), PASSED);
    assert_eq!(course.corrected_students(), [""; 0]);
    assert_eq!(course.grades(), "1=70 2=0 3=100 4=0");
}

#[test]
fn locked_grades_that_would_change_raise_one_question() {
    let course = MoodleCourse::new("");
    course.write_worksheet(["100.00", "0.00", "", ""], [""; 4]);
    course.edit_worksheet("Yes", "No");
    assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
    assert_contains(&course.question(), "Grade can be changed");
    assert_eq!(course.grades(), "1=100 2=0");
    let id = course.summary().questions()[0].0.id.clone();
    assert_eq!(course.grade(&format!("--answer {id}=keep-grade")), PASSED);
    assert_eq!(course.grades(), "1=100 2=0");
    course.write("ex.csv", "id,points\n3,70\n");
    assert_eq!(course.grade(""), CLASS_UNFINISHED, "a new grade needs a new answer");
}

#[test]
fn grade_above_the_maximum_is_capped_only_after_a_question() {
    let course = MoodleCourse::new("");
    course.write("ex.csv", "id,bonus\n1,5\n");
    assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
    assert_contains(&course.question(), "extra points would be lost");
    assert!(course.grades().starts_with("2="));
    assert_eq!(course.grade("--answer all=accept"), PASSED);
    assert!(course.grades().starts_with("1=100 "));
}

#[test]
fn stated_points_that_differ_from_the_maximum_on_the_platform_raise_a_question() {
    let course = MoodleCourse::new("");
    course.set(80, "");
    assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
    assert_contains(&course.question(), "become 100");
    assert_eq!(course.grades(), "");
    course.set(80, "maximum = 80");
    assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
    assert_eq!(course.grade("--answer all=accept"), PASSED);
}

#[test]
fn student_without_work_is_exported_only_after_the_last_late_day() {
    let limited = "days = 3\npenalty = 10";
    for (days_since_deadline, rules, is_final) in [
        (-2, "", false),
        (2, "", true),
        (2, limited, false),
        (4, limited, true),
        (4, "penalty = 10", false),
        (11, "penalty = 10", true),
    ] {
        let due = (Timestamp::now() - (days_since_deadline * 24).hours()).strftime("%F %R");
        let course =
            MoodleCourse::new(&format!("[late]\ndue = '{due}'\ntime-zone = 'UTC'\n{rules}"));
        let earlier = Timestamp::now() - (12 * 24).hours();
        course.edit_worksheet(SUBMITTED, &earlier.strftime("%F %R").to_string());
        assert_eq!(course.grade(EXPORT) == PASSED, is_final, "{due} {rules}");
        assert_eq!(course.grades() == "1=100 3=100", !is_final, "{due} {rules}");
        assert_eq!(course.grade("--accept-missing"), PASSED);
    }
}

#[test]
fn failed_command_leaves_no_importable_file_and_the_next_command_exports_again() {
    let course = MoodleCourse::new("");
    for (file, old, new, args, code) in [
        ("list.csv", ",100,", ",many,", EXPORT, USAGE),
        ("list.csv", ",100,", ",many,", "", CLASS_UNFINISHED),
        ("ex.csv", "bonus\n", "bonus\n1,many,\n", "", USAGE),
    ] {
        assert_eq!(course.grade(EXPORT), PASSED);
        let valid = course.read(file);
        course.write(file, &valid.replace(old, new));
        assert_eq!(course.grade(args), code, "{file} {args}");
        assert!(!course.has_importable_file(), "{file} {args}");
        course.write(file, &valid);
        assert_eq!(course.grade(""), PASSED);
        assert!(course.has_importable_file() && !course.path("lab-grades/moodle.csv.old").exists());
    }
}

#[test]
fn worksheet_of_another_assignment_exports_no_grade() {
    let course = MoodleCourse::new("");
    course.edit_worksheet("Participant ", "Participant 2");
    assert_eq!(course.grade(EXPORT), USAGE);
    assert!(!course.has_importable_file());
}

#[test]
fn older_worksheet_does_not_remove_a_late_penalty() {
    let course = MoodleCourse::new("[late]\ndue = '2026-03-01 23:59'\npenalty = 10\n");
    course.edit_worksheet(",group", ",Status");
    course.edit_worksheet("10:00,-,", "10:00,-,Submitted for grading");
    let older = course.read("list.csv");
    course.edit_worksheet(
        "Wu,,100,Yes,2026-03-01 10:00,-,Submitted for grading",
        "Wu,,100,Yes,2026-03-02 10:00,-,Submitted for grading - 10 hours 1 min late",
    );
    let newer = course.read("list.csv");
    assert_eq!(course.grade(EXPORT), PASSED);
    course.write("list.csv", &older);
    for _ in 0..2 {
        assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
        assert_contains(&course.question(), "may be outdated");
        assert!(!course.grades().contains("3="));
    }
    // The student may have uploaded the same files twice, so the instructor must pick a time.
    course.write("list.csv", &newer);
    assert_eq!(course.grade(EXPORT), CLASS_UNFINISHED);
    let id = course.summary().questions()[0].0.id.clone();
    assert_eq!(course.grade(&format!("{EXPORT} --answer {id}=later-time")), PASSED);
    assert_contains(&course.grades(), "3=90");
}

//! Tests rulings, wrong downloads and `--no-run` with real files.

use std::fs;
use std::ops::Deref;
use std::process::Command;

use reports::class::{Class, Row, Status};

use super::canvas_course::CanvasCourse;
use super::test_folder::TestFolder;
use crate::exit::{CLASS_UNFINISHED, PASSED, Result};
use crate::histories::fake_examiner::{FakeExaminer, parse_plan, run_plan};

/// A course folder with a Canvas download for the students 501 and 502.
struct Course(TestFolder);

impl Deref for Course {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.0
    }
}

impl Course {
    fn new() -> Self {
        let course = Self(TestFolder::create());
        course.write("grader.toml", "");
        course
    }

    /// Replaces the download. Each upload has Canvas's file number and a number of passing tests.
    fn download(&self, uploads: &[(usize, usize)]) {
        let _ = fs::remove_dir_all(self.path("class"));
        for (student, &(number, passes)) in ["leeann_501", "ohmbob_502"].iter().zip(uploads) {
            self.write_package(&format!("class/{student}_{number}_raft"), passes, number);
        }
    }

    /// Grades the class with `args`, in which `@` stands for the course's folder.
    fn grade(&self, args: &str) -> Result<u8> {
        let line = format!("@/class s --count 1 --seed 1 --out @/grades {args}");
        run_plan(parse_plan(&line, self.root(), &self.path("grader.toml"))?, &FakeExaminer)
    }

    fn rows(&self) -> Vec<Row> {
        Class::read(&self.path("grades")).expect("a summary").submissions
    }

    /// Grades the class, checks that no question is open, and returns the points.
    fn points(&self, args: &str) -> Vec<f64> {
        assert_eq!(self.grade(args).expect("graded"), PASSED, "{:#?}", self.rows());
        self.rows().iter().map(|row| row.score.points).collect()
    }

    /// Returns the arguments that the explanation of the first row offers for an `option`.
    fn offered(&self, upload: usize, option: &str) -> String {
        let options = self.rows().remove(0).hand_ins.remove(upload).options;
        let offered = options.into_iter().find(|offered| offered.arguments.starts_with(option));
        offered.expect("the option is offered").arguments.replace('\'', "")
    }

    fn error(&self, args: &str) -> String {
        self.grade(args).expect_err("refused").message
    }
}

const RIGHT: &[(usize, usize)] = &[(9001, 2), (9002, 1)];
const WRONG: &[(usize, usize)] = &[(9501, 1), (9502, 2)];

#[test]
fn preview_with_the_no_run_flag_does_not_change_the_stored_state() {
    let course = Course::new();
    course.download(RIGHT);
    assert_eq!(course.points(""), [2.0, 1.0]);
    let stored = || {
        ["ledger.json", "facts.json"].map(|file| fs::read(course.path("grades").join(file)).ok())
    };
    let before = stored();
    course.download(WRONG);
    assert_eq!(course.grade("--no-run").expect("a preview"), CLASS_UNFINISHED);
    assert_eq!(stored(), before);
    course.download(RIGHT);
    assert_eq!(course.points(""), [2.0, 1.0]);
}

#[test]
fn instructor_can_ignore_a_download_of_the_wrong_assignment() {
    let course = Course::new();
    course.download(RIGHT);
    course.points("");
    course.download(WRONG);
    assert_eq!(course.grade("").expect("graded"), CLASS_UNFINISHED);
    assert!(course.rows().iter().all(|row| row.status == Status::Review));
    // The ruling is saved, although the wrong download is still in place.
    assert!(course.error("--ignore download-2").contains("is download-2, which is ignored"));
    course.download(RIGHT);
    assert_eq!(course.points(""), [2.0, 1.0]);
    assert_eq!(course.offered(1, "--withdraw"), "--withdraw download-2");
    assert_eq!(course.grade("--withdraw download-2").expect("graded"), CLASS_UNFINISHED);
}

#[test]
fn instructor_can_ignore_a_first_download_from_the_wrong_class() {
    let course = Course::new();
    course.write_package("class/foxdee_601_1_raft", 1, 1);
    course.points("");
    course.download(RIGHT);
    assert!(course.error("").contains("add `--ignore download-1`"));
    assert_eq!(course.points("--ignore download-1"), [2.0, 1.0]);
}

#[test]
fn upload_chosen_by_the_instructor_is_graded_until_the_choice_is_withdrawn() {
    let course = Course::new();
    course.download(RIGHT);
    course.points("");
    course.download(&[(9003, 0), RIGHT[1]]);
    assert_eq!(course.points(""), [0.0, 1.0]);
    assert_eq!(course.points(&course.offered(0, "--use")), [2.0, 1.0]);
    assert_eq!(course.points(""), [2.0, 1.0]);
    let report =
        fs::read_to_string(course.path("grades/reports/501/student.txt")).expect("a report");
    assert!(report.contains("the instructor chose the submission that is graded"), "{report}");

    for args in ["--regrade --vlevel 1", "--regrade"] {
        assert_eq!(course.points(args), [2.0, 1.0]);
    }
    assert_eq!(course.points(&course.offered(0, "--withdraw")), [0.0, 1.0]);
    assert_eq!(course.points(&course.offered(1, "--ignore")), [2.0, 1.0]);
    assert!(course.rows()[0].reason.as_ref().is_some_and(|reason| reason.contains("excluded 1")));
}

#[test]
fn flags_that_choose_or_ignore_uploads_reject_invalid_arguments() {
    let course = Course::new();
    course.download(RIGHT);
    course.points("");
    let upload = course.offered(0, "--ignore").replace("--ignore ", "");
    for (args, expected) in [
        ("--use 501".to_owned(), "expected `STUDENT=SUBMISSION`"),
        ("--use 501=abc".to_owned(), "no submission or commit with that ID"),
        ("--ignore 999=abc".to_owned(), "has no student"),
        ("--ignore download-7".to_owned(), "has recorded download-1 (`class`, first graded"),
        ("--withdraw download-1".to_owned(), "is not ignored"),
        (format!("--withdraw {upload}"), "no ruling about that submission"),
        (format!("--ignore {upload} --use {upload}"), "that submission is ignored"),
    ] {
        let error = course.error(&args);
        assert!(error.contains(expected), "{args}: {error}");
    }
    assert_eq!(course.points(""), [2.0, 1.0], "a refused command changes nothing");
}

#[test]
fn instructor_can_choose_an_older_commit_for_grading() {
    let course = Course::new();
    course.write("grader.toml", "[late]\ndue = '2026-03-01'\ntime-zone = 'UTC'\npenalty = 10");
    let git = |args: &str| {
        let mut git = Command::new("git");
        git.current_dir(course.path("class/ann")).args(args.split(' '));
        git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", "/dev/null");
        for role in ["AUTHOR", "COMMITTER"] {
            git.env(format!("GIT_{role}_NAME"), "Ann").env(format!("GIT_{role}_EMAIL"), "a@b.c");
            git.env(format!("GIT_{role}_DATE"), "2026-02-01T00:00:00Z");
        }
        String::from_utf8(git.output().expect("git").stdout).expect("text")
    };
    for (version, passes) in [2, 1, 0].into_iter().enumerate() {
        course.write_package("class/ann", passes, version);
        for args in ["init -q -b main", "add -A", "commit -q -m work"] {
            git(args);
        }
    }
    assert_eq!(course.points(""), [0.0]);
    assert_eq!(course.points(&format!("--ignore ann={}", git("rev-parse HEAD"))), [1.0]);
    assert_eq!(course.points(&format!("--use ann={}", git("rev-parse --short HEAD~2"))), [2.0]);
    assert_eq!(course.points(""), [2.0]);
}

#[test]
fn teammate_keeps_the_grade_when_the_uploader_leaves_the_course() {
    let course = Course::new();
    let others = "502,Bob Ohm,Pair 2\n503,Cyd Wulf,Pair 1\n504,Dee Fox,Pair 3\n";
    course.write("list.csv", &format!("id,name,group\n501,Ann Lee,Pair 1\n{others}"));
    course.download(RIGHT);
    assert_eq!(course.points("--list @/list.csv"), [2.0, 1.0, 2.0, 0.0]);
    course.write("list.csv", &format!("id,name,group\n{others}"));
    assert_eq!(course.points("--list @/list.csv"), [1.0, 2.0, 0.0]);
    assert_eq!(course.points("--list @/list.csv"), [1.0, 2.0, 0.0], "the second time");
}

#[test]
fn upload_chosen_for_one_partner_is_graded_for_the_whole_team() {
    let course = CanvasCourse::new(4, 80, "");
    course.write_gradebook(80, &["a", "a", "", ""]);
    let [chloe, dev] = [("chenchloe_103_1003", 1), ("diazdev_104_1004", 1)];
    course.download("subs", &[("a_101_1001", 2), chloe, dev]);
    course.grade("@/subs");
    course.download("subs", &[("a_101_1005", 1), chloe, dev]);
    let grading = course.grade("@/subs");
    assert_eq!(grading.exported(), "101=40 102=40 103=40 104=40");
    let ruling = grading.summary.submissions[0].hand_ins[0].options[0].arguments.replace('\'', "");
    assert_eq!(course.grade(&format!("@/subs {ruling}")).exported(), "101=80 102=80 103=40 104=40");
    let withdrawn = course.grade(&format!("@/subs {}", ruling.replace("--use", "--withdraw")));
    assert_eq!(withdrawn.exported(), "101=40 102=40 103=40 104=40");
}

#[test]
fn repair_without_an_edit_holds_the_grade() {
    let course = CanvasCourse::new(2, 80, "");
    course.download("subs", &[("abaraada_101_1001", 0), ("bergben_102_1002", 1)]);
    course.grade("@/subs");
    course.grade("@/subs --repair 101");
    let grading = course.grade("@/subs");
    assert_eq!(grading.exported(), "102=40");
    let answered = course.grade(&format!("@/subs {}", grading.answer("no-repair")));
    assert_eq!(answered.exported(), "101=0 102=40");
    course.write_package("subs-grades/repairs/101", 2, 1001);
    assert_eq!(course.grade("@/subs").exported(), "101=80 102=40");
    course.write_package("subs-grades/repairs/ben", 2, 1002);
    assert!(course.error("@/subs").contains("is not the ID of an upload"));
}

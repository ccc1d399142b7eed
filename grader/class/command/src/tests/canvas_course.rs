//! A course on Canvas in a temporary folder, with the files that Canvas writes. The lab has two
//! tests, which give 40 points each.

use std::fmt::Write;
use std::fs;
use std::ops::Deref;
use std::path::PathBuf;

use class_import_export::export::feedback::Feedback;
use reports::class::{Answer, Class, Question};

use super::test_folder::TestFolder;
use crate::histories::fake_examiner::{FakeExaminer, parse_plan, run_plan};

/// The students have the Canvas IDs 101, 102, and so on.
const NAMES: [&str; 8] = [
    "Abara, Ada",
    "Berg, Ben",
    "Chen, Chloe",
    "Diaz, Dev",
    "Evans, Elif",
    "Fox, Finn",
    "Gill, Gus",
    "Holt, Hana",
];

pub(crate) const LATE: &str =
    "[late]\ndue = '2026-09-18 17:00'\ntime-zone = 'America/Chicago'\npenalty = 10\ndays = 3\n";

pub(crate) struct CanvasCourse {
    folder: TestFolder,
    student_count: usize,
}

impl Deref for CanvasCourse {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.folder
    }
}

impl CanvasCourse {
    /// Creates a course whose assignment is worth `maximum` points on Canvas. `settings` follow the
    /// points of the tests in the table `[points]`.
    pub(crate) fn new(student_count: usize, maximum: u32, settings: &str) -> Self {
        let course = Self { folder: TestFolder::create(), student_count };
        course.set(settings);
        course.write_gradebook(maximum, &[]);
        course
    }

    pub(crate) fn set(&self, settings: &str) {
        let class = "[class]\nlist = 'gradebook.csv'\nexport = 'canvas'\n";
        self.write("grader.toml", &format!("{class}[points]\nsuites = {{ s = 80 }}\n{settings}"));
    }

    /// Writes the gradebook. It has a column `group` if `groups` is not empty.
    pub(crate) fn write_gradebook(&self, maximum: u32, groups: &[&str]) {
        let heading = if groups.is_empty() { "" } else { ",group" };
        let mut text = format!("Student,ID,SIS User ID,Section,Lab 3 (802){heading}\n");
        let _ = writeln!(text, "    Points Possible,,,,{maximum}");
        for (index, name) in NAMES[..self.student_count].iter().enumerate() {
            let group = groups.get(index).map_or_default(|group| format!(",{group}"));
            let _ = writeln!(text, "\"{name}\",{},{},A,{group}", 101 + index, 102 + index);
        }
        self.write("gradebook.csv", &text);
    }

    /// Writes the roster `groups.csv`. Each student's SIS ID is the Canvas ID of the next student.
    pub(crate) fn write_roster(&self, groups: &[&str]) {
        let mut text =
            "name,canvas_user_id,user_id,login_id,sections,group_name,canvas_group_id,group_id\n"
                .to_owned();
        for (index, (name, group)) in NAMES.iter().zip(groups).enumerate() {
            let id = 101 + index;
            // This is the next student's Canvas ID, so matching on the wrong column fails a test.
            let sis_id = id + 1;
            let _ = writeln!(text, "\"{name}\",{id},{sis_id},s{index},A and B,{group},7,");
        }
        self.write("groups.csv", &text);
    }

    /// Writes the report `late.csv`. Each line has an ID, an assignment, a due date and a time.
    pub(crate) fn write_late_report(&self, lines: &[(usize, &str, &str, &str)]) {
        let mut text = "Student Name,Student ID,Course Name,Course ID,Section Name,Assignment \
                        Name,Points Possible, Due Date, Submitted Date,Graded Date,Posted Date\n"
            .to_owned();
        for (id, assignment, due, time) in lines {
            let name = NAMES[id - 101];
            let _ = writeln!(text, "\"{name}\",{id},DS,7,A,{assignment},80,\"{due}\",\"{time}\",,");
        }
        self.write("late.csv", &text);
    }

    /// Writes the download `name`. Each upload is the start of Canvas's file name, such as
    /// `bergben_LATE_102_1003`, and the number of tests that it passes.
    pub(crate) fn download(&self, name: &str, uploads: &[(&str, usize)]) {
        let _ = fs::remove_dir_all(self.path(name));
        for (upload, passes) in uploads {
            let file_id = upload.rsplit('_').next().and_then(|id| id.parse().ok()).expect(upload);
            self.write_package(&format!("{name}/{upload}_raft"), *passes, file_id);
        }
    }

    /// Runs `grader class` with `args`, in which `@` stands for the course's folder.
    pub(crate) fn try_grade(&self, args: &str) -> Result<Grading, String> {
        let args = format!("{args} --count 1 --seed 1");
        let plan = parse_plan(&args, self.root(), &self.path("grader.toml"));
        let plan = plan.map_err(|stop| stop.message)?;
        let out = plan.out_folder.clone();
        run_plan(plan, &FakeExaminer).map_err(|stop| stop.message)?;
        Ok(Grading { summary: Class::read(&out).expect("a summary"), out })
    }

    #[track_caller]
    pub(crate) fn grade(&self, args: &str) -> Grading {
        self.try_grade(args).expect(args)
    }

    #[track_caller]
    pub(crate) fn error(&self, args: &str) -> String {
        self.try_grade(args).expect_err(args)
    }
}

#[derive(Debug)]
pub(crate) struct Grading {
    pub(crate) summary: Class,
    out: PathBuf,
}

impl Grading {
    /// Returns the exported grades, as in `101=98 102=0`.
    pub(crate) fn exported(&self) -> String {
        let text = fs::read_to_string(self.out.join("canvas.csv")).expect("an export");
        let grade = |line: &str| {
            let cells: Vec<&str> = line.rsplit(',').collect();
            format!("{}={}", cells[4], cells[0])
        };
        text.lines().skip(2).map(grade).collect::<Vec<_>>().join(" ")
    }

    /// Returns the only open question.
    #[track_caller]
    pub(crate) fn question(&self) -> &Question {
        let questions = self.summary.questions();
        assert_eq!(
            questions.len(),
            1,
            "{:#?}",
            questions.iter().map(|(question, _)| &question.text).collect::<Vec<_>>()
        );
        questions[0].0
    }

    /// Returns the option that gives the answer `name` to the only open question.
    #[track_caller]
    pub(crate) fn answer(&self, name: &str) -> String {
        let question = self.question();
        let names: Vec<&str> = question.answers.iter().map(Answer::shown_choice).collect();
        assert!(names.contains(&name), "{names:?}");
        format!("--answer {}={name}", question.id)
    }

    pub(crate) fn feedback(&self) -> Feedback {
        let importer = class_import_export::platforms::importers()[0];
        importer.export(&self.summary).expect("an export").add_feedback(&self.summary, &self.out)
    }
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is missing from: {text}");
}

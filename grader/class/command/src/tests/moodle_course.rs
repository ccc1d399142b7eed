//! A course on Moodle in a temporary folder. Each lab has two tests, which give 40 points each.

use std::fmt::Write;
use std::ops::Deref;

use reports::class::{Class, Status};

use super::test_folder::TestFolder;
use crate::histories::fake_examiner::{FakeExaminer, parse_plan, run_plan};

pub(crate) const STUDENTS: [&str; 5] = ["Ann Lee", "Bob Oh", "Cy Wu", "Dee Fox", "Eve Kim"];

pub(crate) struct MoodleCourse(TestFolder);

impl Deref for MoodleCourse {
    type Target = TestFolder;

    fn deref(&self) -> &TestFolder {
        &self.0
    }
}

impl MoodleCourse {
    /// Creates a course whose students have the participant numbers 11, 12, and so on.
    pub(crate) fn new() -> Self {
        let course = Self(TestFolder::create());
        course.write("grader.toml", "[class]\nlist = 'list.csv'\n[points]\nsuites = { s = 80 }\n");
        course.write_worksheet(11, &STUDENTS, &[]);
        course
    }

    /// Writes the worksheet. `added` contains more cells for the headings, and then for each
    /// student.
    pub(crate) fn write_worksheet(&self, first_number: usize, names: &[&str], added: &[&str]) {
        let added = |line: usize| added.get(line).map_or_default(|cells| format!(",{cells}"));
        let mut text = format!("Identifier,Full name,Email address,Grade{}\n", added(0));
        for (index, name) in names.iter().enumerate() {
            let login = name.split(' ').next().expect("a name").to_lowercase();
            let number = first_number + index;
            let cells = added(index + 1);
            let _ = writeln!(text, "Participant {number},{name},{login}@example.edu,{cells}");
        }
        self.write("list.csv", &text);
    }

    /// Adds an upload that passes `passes` tests to the download `lab`.
    pub(crate) fn upload(&self, lab: &str, owner: &str, passes: usize) {
        let version = owner.bytes().map(usize::from).sum();
        self.write_package(&format!("{lab}/{owner}_assignsubmission_file"), passes, version);
    }

    /// Runs `grader class` with `args`, in which `@` stands for the course's folder.
    pub(crate) fn try_grade(&self, args: &str) -> Result<Class, String> {
        // An answer may be an e-mail address, whose `@` must stay.
        let mut parts = args.split(" --answer ");
        let args = format!("{} --count 1 --seed 1", parts.next().unwrap_or_default());
        let plan = parse_plan(&args, self.root(), &self.path("grader.toml"));
        let mut plan = plan.map_err(|stop| stop.message)?;
        plan.answers.extend(parts.map(str::to_owned));
        let out = plan.out_folder.clone();
        run_plan(plan, &FakeExaminer).map_err(|stop| stop.message)?;
        Ok(Class::read(&out).expect("a summary"))
    }

    /// Grades the class, and returns the points of each row. `?` marks a row under review.
    #[track_caller]
    pub(crate) fn points(&self, args: &str) -> String {
        let rows = self.try_grade(args).expect(args).submissions;
        let points = rows.iter().map(|row| match row.status {
            Status::Review => "?".to_owned(),
            _ => row.score.points.to_string(),
        });
        points.collect::<Vec<_>>().join(" ")
    }

    /// Returns `args` with the answer `choice` to the only open question.
    #[track_caller]
    pub(crate) fn with_answer(&self, args: &str, choice: &str) -> String {
        let class = self.try_grade(args).expect(args);
        let [(question, _)] = class.questions()[..] else { panic!("{:#?}", class.questions()) };
        format!("{args} --answer {}={choice}", question.id)
    }

    #[track_caller]
    pub(crate) fn error(&self, args: &str) -> String {
        self.try_grade(args).expect_err(args)
    }
}

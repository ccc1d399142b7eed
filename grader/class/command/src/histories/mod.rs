//! Tests `grader class` with random sequences of events, called histories. Students submit again,
//! enrol and leave. The instructor answers questions, edits the gradebook, changes points, grades
//! in shards and starts the next assignment, in any order.
//!
//! After each step, every exported grade must be correct. The results must also match a fresh
//! grading with the same files and answers, except in rows that have an unanswered question for the
//! instructor. Each seed produces ten histories.
//!
//! Among the [simulators](testkit::class), only this one imports exports into a gradebook, and so
//! can check that a later export keeps the grades that were entered by hand. It is also the only
//! one with shards, students who enrol or leave, and several assignments.

pub(crate) mod course;
pub(crate) mod fake_examiner;
mod remembered;
mod repairs;
mod work;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::Path;

use reports::class::{Class, Question, Row, Status, Topic};
use testkit::campaign;
use testkit::class::Dice;

use crate::exit::{CLASS_UNFINISHED, PASSED, USAGE};
use crate::simulation::{self, replace_files};
use course::{Course, NAMES, Platform, Student, Upload};

/// Number of branches into which a test history (a random sequence of course events) splits at each
/// step. The branches share the steps before the split, which saves time. One `grader class`
/// invocation takes over ten milliseconds, and most bugs appear only after several steps.
const FORKS_PER_STEP: [u64; 4] = [1, 1, 2, 5];

#[derive(Clone, Copy, Debug)]
enum Step {
    HandIn,
    Answer,
    DownloadList,
    Import,
    ImportLate,
    EditGradebook,
    ChangePoints,
    MakeException,
    Enrol,
    Leave,
    ShardAndMerge,
    NextAssignment,
    Repair,
    Regrade,
}

const WEIGHTED_STEPS: [Step; 18] = {
    use Step::*;
    [
        HandIn,
        HandIn,
        HandIn,
        Answer,
        Answer,
        DownloadList,
        Import,
        ImportLate,
        EditGradebook,
        ChangePoints,
        MakeException,
        Enrol,
        Leave,
        ShardAndMerge,
        NextAssignment,
        Repair,
        Repair,
        Regrade,
    ]
};

#[derive(Clone)]
struct History {
    dice: Dice,
    version_count: usize,
    course: Course,
    /// The number `N` of the current grades folder, `grades-N`.
    out_number: usize,
    regrade_count: usize,
    /// The number of the lab that is passed with `--assignment`.
    assignment_arg: usize,
    /// Whether the current version of `list.csv` has already been passed to `grader class`.
    is_list_passed: bool,
    /// The class summary that the previous invocation wrote.
    summary: Option<Class>,
    /// The grades that the previous invocation exported, keyed by the platform's student ID.
    exported: BTreeMap<usize, f64>,
    memory: remembered::ExpectedMemory,
    log: String,
}

#[test]
#[ignore = "slow"]
fn every_exported_grade_is_correct_after_random_course_events() {
    let exported_by_seed = simulation::check_seeds(
        "histories::every_exported_grade_is_correct_after_random_course_events",
        campaign::sample_or_full(10, 200),
        History::check,
    );
    let seed_count = exported_by_seed.len();
    let exported: usize = exported_by_seed.iter().sum();
    // Require a minimum number of exported grades. Without this check, the test would pass if the
    // grader marked every submission for review and exported nothing.
    assert!(seed_count < 5 || exported > seed_count * 25, "only {exported} grades");
}

impl History {
    /// Runs and checks all test histories for `seed`. Returns the total number of exported grades.
    fn check(seed: u64) -> usize {
        let platform =
            [Platform::Canvas, Platform::Moodle, Platform::Gradescope][seed as usize % 3];
        let students = [true, true, true, false]
            .map(|is_enrolled| Student { is_enrolled, ..Student::default() });
        let mut history = Self {
            dice: Dice::new(seed),
            version_count: 0,
            course: Course { platform, lab: 1, first_test_points: 1, students },
            out_number: 0,
            regrade_count: 0,
            assignment_arg: 1,
            is_list_passed: false,
            summary: None,
            exported: BTreeMap::new(),
            memory: remembered::ExpectedMemory::default(),
            log: format!("LAB_CLASS={seed}, on {platform:?}\n"),
        };
        history.begin_lab();
        history.course.write_list();
        history.grade_and_check("") + history.run_steps(&FORKS_PER_STEP)
    }

    /// Continues the test history from the files in the current directory. `forks` contains the
    /// number of branches for each remaining step. Returns the number of exported grades.
    fn run_steps(&self, forks: &[u64]) -> usize {
        let Some((branch_count, later_forks)) = forks.split_first() else { return 0 };
        let (here, saved) = (Path::new("."), format!("../saved-{}", later_forks.len()));
        if *branch_count > 1 {
            replace_files(here, saved.as_ref());
        }
        let run_branch = |branch: u64| {
            if branch > 0 {
                replace_files(saved.as_ref(), here);
            }
            let mut history = self.clone();
            history.dice = self.dice.fork(branch);
            let step = history.dice.one_of(&WEIGHTED_STEPS);
            let _ = writeln!(history.log, "{step:?}");
            let args = history.apply_step(step);
            let exported = history.grade_and_check(&args);
            history.check_no_needless_questions(self, step, &args);
            exported + history.run_steps(later_forks)
        };
        (0..*branch_count).map(run_branch).sum()
    }

    fn begin_lab(&mut self) {
        for student in &mut self.course.students {
            let Student { is_enrolled, has_left, grades, .. } = student.clone();
            *student = Student { is_enrolled, has_left, grades, ..Student::default() };
        }
        // The first student always submits, because the grader rejects a class in which too few
        // uploads match the student list.
        let absent = 1 + self.dice.below(6);
        let stays = self.course.students.each_ref().map(|student| !student.has_left);
        (0..NAMES.len())
            .filter(|index| *index != absent && stays[*index])
            .for_each(|index| self.hand_in(index));
    }

    fn hand_in(&mut self, index: usize) {
        self.version_count += 1;
        let previous_days_late =
            self.course.students[index].uploads.last().map_or(0, |work| work.days_late);
        let days_late = (previous_days_late + self.dice.one_of(&[0, 0, 0, 1, 2])).min(5);
        let may_be_private = self.course.platform == Platform::Gradescope && index > 0;
        let is_private = may_be_private && self.dice.one_in(4);
        let work = Upload {
            version: self.version_count,
            passes: self.dice.below(3),
            days_late,
            is_private,
        };
        self.course.students[index].uploads.push(work);
    }

    /// Applies `step` to the simulated course. Returns additional arguments for the next
    /// `grader class` invocation.
    fn apply_step(&mut self, step: Step) -> String {
        let (index, number, lab) =
            (self.dice.below(NAMES.len() - 1), self.dice.below(3), self.course.lab);
        let student = &mut self.course.students[index];
        match step {
            Step::HandIn => self.hand_in(index),
            Step::Answer => return self.answer_args(),
            Step::DownloadList => self.download_list(),
            Step::Import => {
                for index in 0..NAMES.len() {
                    let grade = self
                        .exported
                        .get(&self.course.platform_id(index))
                        .map(|grade| (lab, *grade));
                    self.course.students[index].grades.extend(grade);
                }
                self.download_list();
            }
            Step::ImportLate => self.import_oldest_export(),
            Step::Leave => self.leave(index, number),
            Step::EditGradebook => {
                student.grades.insert(lab, 0.5 + self.dice.draw_count() as f64);
                student.has_manual_grade = true;
                self.download_list();
            }
            Step::ChangePoints => self.course.first_test_points += 1,
            Step::MakeException => match student.uploads.last() {
                Some(work) if number == 0 => student.manual_points = Some((work.version, 1.25)),
                work => student.timed_upload = work.copied(),
            },
            Step::Enrol => {
                self.course.students[NAMES.len() - 1].is_enrolled = true;
                self.download_list();
            }
            Step::ShardAndMerge => {
                self.course.write_files();
                let shard = format!("shard-{}-{}", self.out_number, self.regrade_count);
                let args = format!("--list list.csv --shard {}/2 --out {shard}", 1 + number % 2);
                if self.run_class(&args).is_some() {
                    return format!("--merge {shard}");
                }
            }
            Step::Repair => self.repair(index, number),
            Step::Regrade => return self.regrade(),
            Step::NextAssignment => {
                self.course.lab += 1;
                self.begin_lab();
                // Simulate an instructor who may forget to update the student list, the
                // `--assignment` flag, or both.
                if number > 0 {
                    self.download_list();
                }
                if number > 1 {
                    self.assignment_arg = self.course.lab;
                }
            }
        }
        String::new()
    }

    fn download_list(&mut self) {
        self.course.write_list();
        self.is_list_passed = false;
    }

    /// Returns the `--answer` arguments for the unanswered questions to the instructor. The answers
    /// are correct for the simulated course.
    fn answer_args(&mut self) -> String {
        let (summary, mut args) = (self.summary.take().expect("a call"), String::new());
        for (question, rows) in summary.questions() {
            if let Some(choice) = self.true_answer(question, &rows) {
                let _ = write!(args, " --answer {}={choice}", question.id);
            }
        }
        args
    }

    fn true_answer(&mut self, question: &Question, rows: &[&Row]) -> Option<String> {
        let has_choice =
            |choice: &str| question.answers.iter().any(|answer| answer.choice == choice);
        let owners: Vec<usize> = rows.iter().map(|row| self.owner_index(row)).collect();
        let keeps_grade = self.dice.one_in(2);
        if has_choice("repair") {
            return Some(self.course.students[owners[0]].choose_repair().to_owned());
        }
        let Course { students, lab, .. } = &mut self.course;
        let latest = |index: &usize| students[*index].graded_upload();
        let is_true = match question.topic {
            Topic::Student if has_choice("other") => {
                return Some(
                    if latest(&owners[0])?.is_private { "accept" } else { "other" }.into(),
                );
            }
            Topic::Student if students[owners[0]].is_enrolled => {
                return (self.assignment_arg == *lab)
                    .then(|| self.course.platform_id(owners[0]).to_string());
            }
            Topic::Time | Topic::Late => rows.iter().zip(&owners).all(|(row, index)| {
                latest(index)
                    .is_some_and(|work| work.days_late as u64 == row.days_late.unwrap_or(0))
            }),
            Topic::Exception => {
                let version = latest(&owners[0])?.version;
                students[owners[0]].manual_points.as_mut()?.0 = version;
                true
            }
            Topic::Gradebook if has_choice("keep") && keeps_grade => {
                return Some("keep".to_owned());
            }
            Topic::Gradebook if self.assignment_arg != *lab => false,
            Topic::Gradebook if has_choice("keep") => {
                for index in owners {
                    students[index].has_manual_grade = false;
                }
                true
            }
            Topic::Student | Topic::Gradebook => true,
            _ => rows
                .iter()
                .zip(&owners)
                .all(|(row, index)| row.runs == 0 && latest(index).is_none()),
        };
        is_true.then(|| "accept".to_owned())
    }

    /// Returns the index of the student to whom `row` belongs.
    fn owner_index(&self, row: &Row) -> usize {
        let number = row.id.trim_matches(|letter: char| !letter.is_ascii_digit());
        let number: usize = number.parse().unwrap_or_else(|_| panic!("{}", self.log));
        if number > 500 { (number - 501) % 10 } else { number }
    }

    /// Runs `grader class` with the additional arguments `args`. Returns `None` if the command
    /// fails with a usage error.
    fn run_class(&mut self, args: &str) -> Option<()> {
        let mut args = args.to_owned();
        if self
            .course
            .students
            .iter()
            .any(|student| student.timed_upload.is_some() || student.manual_points.is_some())
        {
            args += " --exceptions ex.csv";
        }
        args += ["", " --vlevel 1"][self.regrade_count % 2];
        match simulation::try_run_class(&args, &mut self.log) {
            Ok(PASSED | CLASS_UNFINISHED) => Some(()),
            Err(stop) if stop.code == USAGE => None,
            _ => panic!("{}", self.log),
        }
    }

    /// Grades the class, exports the grades and checks the result. Returns the number of exported
    /// grades.
    fn grade_and_check(&mut self, extra_args: &str) -> usize {
        self.course.write_files();
        let export = if self.course.platform == Platform::Moodle { "moodle" } else { "canvas" };
        let export_args = |history: &Self, out: &str| {
            format!("--export {export} --assignment {} --out {out}", history.assignment_arg)
        };
        let mut out = format!("grades-{}", self.out_number);
        let list =
            if std::mem::replace(&mut self.is_list_passed, true) { "" } else { "--list list.csv" };
        if self.run_class(&format!("{} {list} {extra_args}", export_args(self, &out))).is_none() {
            // Only one reason for a failure is acceptable: the grades folder contains data from an
            // earlier assignment. In that case, start again in a new folder.
            assert!(self.course.lab > 1, "{}", self.log);
            self.start_new_grades_folder();
            out = format!("grades-{}", self.out_number);
            let graded = self.run_class(&format!("{} --list list.csv", export_args(self, &out)));
            assert!(graded.is_some(), "{}", self.log);
        }
        let summary = Class::read(out.as_ref()).expect("a summary");
        self.exported = read_exported_grades(&Path::new(&out).join(format!("{export}.csv")));
        self.check_export();
        self.check_regrading(extra_args, &summary);

        fs::create_dir("first").expect("a folder");
        let _ = fs::copy(format!("{out}/answers.json"), "first/answers.json");
        repairs::copy_repairs(&out, "first");
        if self.run_class(&format!("{} --list list.csv", export_args(self, "first"))).is_some() {
            self.compare_with_fresh(&summary, &Class::read("first".as_ref()).expect("a summary"));
        }
        let _ = fs::remove_dir_all("first");
        self.summary = Some(summary);
        self.exported.len()
    }

    fn start_new_grades_folder(&mut self) {
        (self.out_number, self.assignment_arg) = (self.out_number + 1, self.course.lab);
        for student in &mut self.course.students {
            (student.timed_upload, student.manual_points, student.repair) = (None, None, None);
        }
        self.course.write_files();
        self.course.write_list();
    }

    fn check_export(&self) {
        let Self { course, exported, log, .. } = self;
        let is_right_column =
            self.assignment_arg == course.lab || course.platform == Platform::Moodle;
        assert!(exported.is_empty() || is_right_column, "{log}exported for an earlier lab");
        for (id, grade) in exported {
            let index = (0..NAMES.len()).find(|index| course.platform_id(*index) == *id);
            let index = index.unwrap_or_else(|| panic!("{log}{id} is of an earlier lab"));
            let student = &course.students[index];
            assert!(!student.has_manual_grade, "{log}{id} loses a grade that was given by hand");
            // Accept any grade if the student's last upload came from a private account and is
            // still under review. The grader cannot tell who owns that upload until the instructor
            // answers its question.
            let is_unknown = student.uploads.last().is_some_and(|work| work.is_private)
                && self.has_unowned_upload(index);
            let expected = course.expected_grade(index);
            assert!(
                (grade - expected).abs() < 0.01 || is_unknown,
                "{log}{id}: {grade}, not {expected}"
            );
        }
    }

    fn has_unowned_upload(&self, index: usize) -> bool {
        let summary =
            Class::read(format!("grades-{}", self.out_number).as_ref()).expect("a summary");
        let is_private = |row: &&Row| row.id == format!("p{index}@example.org");
        summary.submissions.iter().filter(is_private).any(|row| row.status == Status::Review)
    }

    /// Compares two class summaries of the same files. `history` is the summary after all steps of
    /// the test, and `fresh` comes from grading in an empty folder.
    ///
    /// If a row has no questions for the instructor in `history`, it must have the same score and
    /// no questions in `fresh`. If a row has questions only in `history`, these questions must be
    /// about changes between invocations.
    fn compare_with_fresh(&self, history: &Class, fresh: &Class) {
        let topics = |row: &Row| -> Vec<Topic> {
            row.questions
                .iter()
                .map(|question| question.topic)
                .filter(|topic| *topic != Topic::Gradebook)
                .collect()
        };
        let (history, fresh) = (&self.without_leavers(history), &self.without_leavers(fresh));
        // Ignore the email domain when comparing IDs. In `history`, a row keeps the ID from the
        // student's earlier upload, so only one of the two IDs may include the domain.
        let id = |row: &Row| row.id.trim_end_matches("@example.edu").to_owned();
        let ids = |class: &Class| class.submissions.iter().map(id).collect();
        let (history_ids, fresh_ids): (Vec<String>, Vec<String>) = (ids(history), ids(fresh));
        assert_eq!(history_ids, fresh_ids, "{}", self.log);
        for (row, fresh) in history.submissions.iter().zip(&fresh.submissions) {
            let change_topics = [Topic::Late, Topic::Exception, Topic::Class, Topic::Untested];
            let agrees = match (&topics(row)[..], &topics(fresh)[..]) {
                ([], []) => row.score == fresh.score,
                ([], _) => false,
                (row_topics, []) => row_topics.iter().all(|topic| change_topics.contains(topic)),
                _ => true,
            };
            assert!(agrees, "{}{row:?}\nbut at first\n{fresh:?}", self.log);
        }
    }
}

/// Parses an exported CSV file, and returns the grades keyed by the platform's student ID.
fn read_exported_grades(file: &Path) -> BTreeMap<usize, f64> {
    let text = fs::read_to_string(file).expect("an export");
    let grade = |line: &str| {
        let cells: Vec<&str> = line.split(',').collect();
        let (id, grade) = match cells[0].strip_prefix("Participant ") {
            Some(id) => (id, cells[3]),
            None => (cells[1], cells[4]),
        };
        Some((id.parse().ok()?, grade.parse().expect("a grade")))
    };
    text.lines().filter_map(grade).collect()
}

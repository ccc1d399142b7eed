//! Tests `grader class` with random histories of students' work: on-time and late commits,
//! branches, merges, old copies of files, and second packages. The simulated instructor eventually
//! gives the answer that yields the most points.
//!
//! The grader asks the instructor a question if it is unsure which work to grade. The test checks
//! these properties after each step:
//! - Each question has two answers with different grades, or is about work that was not tested.
//! - Each answer results in the grade that was displayed for it.
//! - A row without unanswered questions has at least the points of every eligible version.
//! - A commit that is too late changes nothing, and no step changes another student's row.
//!
//! Among the [simulators](testkit::class), only this one does not decide in advance which work is
//! meant to count. It can therefore draw any history, and let git compute the merges. It is also
//! the only one that compares each answer's displayed grade with the resulting grade.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::Path;

use reports::class::{Class, Question};
use testkit::campaign;
use testkit::class::Dice;

use super::course::MANIFEST;
use super::fake_examiner::library_source;
use crate::simulation::{self, write};

const STUDENTS: [&str; 2] = ["ann", "bob"];
const BRANCHES: [&str; 3] = ["main", "lab3", "try"];
/// The day of December on which each step happens. The work is due on 1 December, and work after 4
/// December gets no points.
const STEP_DAYS: [usize; 10] = [1, 1, 1, 1, 1, 1, 2, 2, 9, 9];
const LATE_SETTINGS: &str =
    "[late]\ndue = '2026-12-01 23:59'\ntime-zone = 'UTC'\npenalty = 10\ndays = 3\n";

struct History {
    dice: Dice,
    has_repositories: bool,
    /// The index of the current step. It is also used as the hour of the step's commits.
    step: usize,
    /// The number of tests that the latest version of a student's code passes. The key is the
    /// student, the branch or package folder, and the day.
    passing_tests: BTreeMap<(&'static str, &'static str, usize), usize>,
    log: String,
}

/// Maps each student to two lists: the points in the student's summary rows, and the IDs of the
/// unanswered questions for the instructor about these rows.
type RowsByStudent = BTreeMap<String, (Vec<f64>, Vec<String>)>;

#[test]
#[ignore = "slow"]
fn grader_finds_the_best_submitted_version_in_random_git_histories() {
    let questions_by_seed = simulation::check_seeds(
        "histories::work::grader_finds_the_best_submitted_version_in_random_git_histories",
        campaign::sample_or_full(8, 24),
        History::check,
    );
    let seed_count = questions_by_seed.len();
    let questions: usize = questions_by_seed.iter().sum();
    assert!(seed_count < 6 || questions >= seed_count, "only {questions} questions");
}

impl History {
    /// Runs and checks the test history for `seed`. Returns the number of distinct questions that
    /// the grader asked.
    fn check(seed: u64) -> usize {
        let has_repositories = !seed.is_multiple_of(4);
        let mut history = Self {
            dice: Dice::new(seed),
            has_repositories,
            step: 0,
            passing_tests: [].into(),
            log: format!("LAB_CLASS={seed}\n"),
        };
        write("grader.toml", if has_repositories { LATE_SETTINGS } else { "" });
        for student in STUDENTS {
            history.hand_in(student, "main");
        }
        let (mut class, mut asked_ids) = (history.run_class("grades", ""), Vec::new());
        for (step, day) in STEP_DAYS.into_iter().enumerate() {
            history.step = step;
            let student = STUDENTS[history.dice.below(5) / 4];
            let mut before = rows_by_student(&class);
            history.apply_random_change(student);
            class = history.run_class("grades", "");
            let mut after = rows_by_student(&class);
            if day < 9 || !has_repositories {
                before.remove(student);
                after.remove(student);
            }
            assert_eq!(before, after, "{}", history.log);
            let mut args = String::new();
            for (question, affected_rows) in class.questions() {
                if !asked_ids.contains(&question.id) {
                    history.check_question(question, &affected_rows[0].id);
                    asked_ids.push(question.id.clone());
                }
                let points =
                    question.answers.iter().rev().map(|answer| parse_points(&answer.meaning));
                let best = question
                    .answers
                    .iter()
                    .rev()
                    .zip(points)
                    .max_by(|a, b| a.1.unwrap_or(-1.0).total_cmp(&b.1.unwrap_or(-1.0)));
                if let Some((best, _)) = best.filter(|_| history.dice.below(3) > 0) {
                    let _ = write!(args, " --answer {}={}", question.id, best.choice);
                }
            }
            if !args.is_empty() {
                class = history.run_class("grades", &args);
            }
            history.check_points(&class);
        }
        asked_ids.len()
    }

    fn apply_random_change(&mut self, student: &'static str) {
        let kind = self.dice.below(8);
        let branch = self.dice.one_of(&BRANCHES);
        let has_branch =
            |branch| Path::new(&format!("class/{student}/.git/refs/heads/{branch}")).exists();
        let _ = writeln!(self.log, "{student}, day {}: {kind} {branch}", STEP_DAYS[self.step]);
        match kind {
            _ if !self.has_repositories => {
                let places = ["main", "main", "other", "backup", "copy"];
                self.hand_in(student, places[kind % places.len()]);
            }
            0 => self.hand_in(student, "copy"),
            1 | 2 if branch != "main" && has_branch(branch) => {
                self.merge(student, branch, if kind == 1 { "--squash" } else { "--no-ff" });
            }
            3 => {
                self.check_out(student, branch);
                write(format!("class/{student}/README.md"), &self.step.to_string());
                self.commit(student);
            }
            _ => self.hand_in(student, branch),
        }
    }

    /// Writes a new version of the student's code. `place` is a branch name, a package folder, or
    /// `"copy"` for an extra copy of the library file.
    fn hand_in(&mut self, student: &'static str, place: &'static str) {
        let passes = self.dice.one_of(&[0, 0, 1, 1, 2]);
        let shared_code = "use contracts::raft;\npub fn submission() {\n    raft::serve()\n}\n";
        let text = library_source(passes, self.dice.draw_count() as usize) + shared_code;
        let package = if self.has_repositories || place == "copy" { "main" } else { place };
        if self.has_repositories && place != "copy" {
            self.check_out(student, place);
        }
        let name = if place == "copy" { "lib_old" } else { "lib" };
        write(format!("class/{student}/{package}/Cargo.toml"), MANIFEST);
        write(format!("class/{student}/{package}/src/{name}.rs"), &text);
        let _ = writeln!(self.log, "  {place} of {student} passes {passes}");
        if self.has_repositories {
            self.commit(student);
        }
        let day = if self.has_repositories { STEP_DAYS[self.step] } else { 1 };
        // Do not track the points of a copied file. The copy appears in many commits or next to
        // several packages, and no simple rule determines which commit or package the copy belongs
        // to.
        if place != "copy" {
            self.passing_tests.insert((student, place, day), passes);
        }
    }

    fn merge(&mut self, student: &'static str, branch: &'static str, merge_flag: &str) {
        self.git(student, &format!("merge -q {merge_flag} --no-commit -X theirs {branch}"));
        self.commit(student);
        // The merge supersedes the versions that were committed on the same day to the merged
        // branch and to `main`.
        let day = STEP_DAYS[self.step];
        self.passing_tests.remove(&(student, branch, day));
        // A real merge (not `--squash`) also supersedes the earlier versions on `main`, because the
        // commits of the branch are based on those versions.
        self.passing_tests
            .retain(|key, _| merge_flag == "--squash" || (key.0, key.1) != (student, "main"));
        let text = fs::read_to_string(format!("class/{student}/main/src/lib.rs")).expect("read");
        self.passing_tests.insert((student, "main", day), text.matches("// passes").count());
    }

    /// Checks out `branch` in the student's repository. Creates the repository if needed. A new
    /// branch starts at `main`.
    fn check_out(&self, student: &str, branch: &str) {
        let repository = Path::new("class").join(student).join(".git");
        if !repository.exists() {
            fs::create_dir_all(&repository).expect("a folder");
            self.git(student, "init -q -b main");
        } else if branch != "main" {
            let is_new = !repository.join("refs/heads").join(branch).exists();
            self.git(student, &format!("checkout -q {} {branch}", if is_new { "-b" } else { "" }));
        }
    }

    fn commit(&self, student: &str) {
        for args in ["add -A", "commit -q --allow-empty -m work", "checkout -q main"] {
            self.git(student, args);
        }
    }

    fn git(&self, student: &str, args: &str) {
        let mut git = simulation::git(&format!("class/{student}"), args);
        let time = format!("2026-12-0{}T0{}:00:00Z", STEP_DAYS[self.step], self.step);
        for role in ["AUTHOR", "COMMITTER"] {
            git.env(format!("GIT_{role}_NAME"), "A").env(format!("GIT_{role}_DATE"), &time);
            git.env(format!("GIT_{role}_EMAIL"), "a@example.edu");
        }
        let output = git.output().expect("git");
        assert!(output.status.success(), "{}git {args}: {output:?}", self.log);
    }

    fn run_class(&mut self, out: &str, extra_args: &str) -> Class {
        simulation::run_class(out, extra_args, &mut self.log)
    }

    /// Tries each answer to `question` in a copy of the grades folder. The description of an answer
    /// predicts the points for the summary row `id`. Checks that the prediction is correct, and
    /// that the answers do not all give the same points.
    fn check_question(&mut self, question: &Question, id: &str) {
        let student = id.split('/').next().expect("a student");
        let mut grades = Vec::new();
        for answer in &question.answers {
            let Some(points) = parse_points(&answer.meaning) else { continue };
            let _ = fs::remove_dir_all("trial");
            simulation::replace_files("grades".as_ref(), "trial".as_ref());
            let args = format!(" --only {student} --answer {}={}", question.id, answer.choice);
            let actual_points =
                rows_by_student(&self.run_class("trial", &args)).remove(student).expect("a row").0;
            assert!(actual_points.contains(&points), "{}{question:#?}", self.log);
            grades.push(points);
        }
        let is_untested =
            |meaning: &str| meaning.ends_with("or more)") || meaning.ends_with("(not graded)");
        // Equal points are acceptable in two cases. First, the version that an answer selects was
        // not tested. Second, the question has only one answer, because it is about an extra file
        // that cannot replace any tested file.
        let was_not_run = question.answers.iter().any(|answer| is_untested(&answer.meaning))
            || question.answers.len() <= question.files.len().min(1);
        let grades_differ = grades.iter().any(|points| points.total_cmp(&grades[0]).is_ne());
        assert!(grades_differ || was_not_run, "{}{question:#?}", self.log);
    }

    fn check_points(&self, class: &Class) {
        for (student, (points, _)) in
            rows_by_student(class).iter().filter(|(_, row)| row.1.is_empty())
        {
            let eligible = self
                .passing_tests
                .iter()
                .filter(|((owner, _, day), _)| owner == student && *day < 9);
            let version_points =
                eligible.map(|((.., day), passes)| *passes as f64 * (1.1 - 0.1 * *day as f64));
            let best_points = version_points.fold(0.0, f64::max);
            assert!(
                points.iter().all(|score| *score > best_points - 0.01),
                "{}{student}: {points:?}",
                self.log
            );
        }
    }
}

fn rows_by_student(class: &Class) -> RowsByStudent {
    let mut by_student = RowsByStudent::new();
    for row in &class.submissions {
        let student = row.id.split('/').next().expect("a student").to_owned();
        let (points, questions) = by_student.entry(student).or_default();
        points.push(row.score.points);
        questions.extend(row.questions.iter().map(|question| question.id.clone()));
    }
    by_student
}

/// Parses the points from `meaning`, the description of an answer, which contains text such as
/// `(2 of 5)`. Returns `None` if the description contains no points.
fn parse_points(meaning: &str) -> Option<f64> {
    meaning.rsplit_once('(')?.1.split_once(" of ")?.0.parse().ok()
}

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

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use reports::class::{Class, Question};
use testkit::campaign;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::course::MANIFEST;
use super::fake_examiner::{self, library_source};
use super::{run_in_subprocesses, worker_seeds};
use crate::exit::{CLASS_UNFINISHED, PASSED};

const STUDENTS: [&str; 2] = ["ann", "bob"];
const BRANCHES: [&str; 3] = ["main", "lab3", "try"];
/// The day of December on which each step happens. The work is due on 1 December, and work after 4
/// December gets no points.
const STEP_DAYS: [usize; 10] = [1, 1, 1, 1, 1, 1, 2, 2, 9, 9];
const LATE_SETTINGS: &str =
    "[late]\ndue = '2026-12-01 23:59'\ntime-zone = 'UTC'\npenalty = 10\ndays = 3\n";

struct History {
    seed: u64,
    draw_count: u64,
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
    let Some(seeds) = worker_seeds(campaign::sample_or_full(8, 24), 1) else {
        return run_in_subprocesses(
            "histories::work::grader_finds_the_best_submitted_version_in_random_git_histories",
        );
    };
    let questions: usize = seeds.iter().map(|seed| History::check(*seed)).sum();
    assert!(seeds.len() < 6 || questions >= seeds.len(), "only {questions} questions");
}

impl History {
    /// Runs and checks the test history for `seed`. Returns the number of distinct questions that
    /// the grader asked.
    fn check(seed: u64) -> usize {
        let folder = seed.to_string();
        fs::create_dir(&folder).and_then(|()| env::set_current_dir(&folder)).expect("a folder");
        let (has_repositories, log) = (!seed.is_multiple_of(4), format!("LAB_HISTORY={seed}\n"));
        let mut history =
            Self { seed, draw_count: 0, has_repositories, step: 0, passing_tests: [].into(), log };
        fs::write("grader.toml", if has_repositories { LATE_SETTINGS } else { "" })
            .expect("written");
        for student in STUDENTS {
            history.hand_in(student, "main");
        }
        let (mut class, mut asked_ids) = (history.run_class("grades", ""), Vec::new());
        for (step, day) in STEP_DAYS.into_iter().enumerate() {
            history.step = step;
            let student = STUDENTS[history.random_below(5) / 4];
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
                if let Some((best, _)) = best.filter(|_| history.random_below(3) > 0) {
                    let _ = write!(args, " --answer {}={}", question.id, best.choice);
                }
            }
            if !args.is_empty() {
                class = history.run_class("grades", &args);
            }
            history.check_points(&class);
        }
        env::set_current_dir("..").and_then(|()| fs::remove_dir_all(folder)).expect("removed");
        asked_ids.len()
    }

    fn random_below(&mut self, bound: usize) -> usize {
        self.draw_count += 1;
        xxh3_64_with_seed(&self.draw_count.to_le_bytes(), self.seed) as usize % bound
    }

    fn apply_random_change(&mut self, student: &'static str) {
        let (kind, branch) = (self.random_below(8), BRANCHES[self.random_below(BRANCHES.len())]);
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
                write(&format!("class/{student}/README.md"), &self.step.to_string());
                self.commit(student);
            }
            _ => self.hand_in(student, branch),
        }
    }

    /// Writes a new version of the student's code. `place` is a branch name, a package folder, or
    /// `"copy"` for an extra copy of the library file.
    fn hand_in(&mut self, student: &'static str, place: &'static str) {
        let passes = [0, 0, 1, 1, 2][self.random_below(5)];
        let shared_code = "use contracts::raft;\npub fn submission() {\n    raft::serve()\n}\n";
        let text = library_source(passes, self.draw_count as usize) + shared_code;
        let package = if self.has_repositories || place == "copy" { "main" } else { place };
        if self.has_repositories && place != "copy" {
            self.check_out(student, place);
        }
        let name = if place == "copy" { "lib_old" } else { "lib" };
        write(&format!("class/{student}/{package}/Cargo.toml"), MANIFEST);
        write(&format!("class/{student}/{package}/src/{name}.rs"), &text);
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
        let mut git = Command::new("git");
        git.current_dir(Path::new("class").join(student)).args(args.split_whitespace());
        git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", "/dev/null");
        let time = format!("2026-12-0{}T0{}:00:00Z", STEP_DAYS[self.step], self.step);
        for role in ["AUTHOR", "COMMITTER"] {
            git.env(format!("GIT_{role}_NAME"), "A").env(format!("GIT_{role}_DATE"), &time);
            git.env(format!("GIT_{role}_EMAIL"), "a@example.edu");
        }
        let output = git.output().expect("git");
        assert!(output.status.success(), "{}git {args}: {output:?}", self.log);
    }

    fn run_class(&mut self, out: &str, extra_args: &str) -> Class {
        let outcome = fake_examiner::run_class(&format!(
            "class s --count 1 --seed 1 --out {out} {extra_args}"
        ));
        let _ = writeln!(
            self.log,
            "  {out}{extra_args}: {:?}",
            outcome.as_ref().map_err(|error| &error.message)
        );
        assert!(matches!(outcome, Ok(PASSED | CLASS_UNFINISHED)), "{}", self.log);
        Class::read(out.as_ref()).expect("a summary")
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
            super::replace_files("grades".as_ref(), "trial".as_ref());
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

fn write(file: &str, text: &str) {
    fs::create_dir_all(Path::new(file).parent().expect("a folder")).expect("made");
    fs::write(file, text).expect("written");
}

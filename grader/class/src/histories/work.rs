//! Seeded histories of students' work: commits on time and late, branches, merges, old copies and
//! second packages. The instructor answers for the most points, sooner or later.
//!
//! After each step:
//! - each question has two answers with different grades, or concerns work that was not run;
//! - each answer gives the grade that was shown for it;
//! - a row that is not held has no fewer points than any work that counts;
//! - a commit that is too late changes nothing, and no step changes another student's row.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use reports::class::{Class, Question};
use testkit::campaign;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::course::MANIFEST;
use super::stand_in::{self, library};
use super::{in_processes, seeds};
use crate::exit::{CLASS_UNFINISHED, PASSED};

const STUDENTS: [&str; 2] = ["ann", "bob"];
const BRANCHES: [&str; 3] = ["main", "lab3", "try"];
/// The days of December on which the steps happen. Work is due on the first, and nothing counts
/// after the fourth.
const DAYS: [usize; 10] = [1, 1, 1, 1, 1, 1, 2, 2, 9, 9];
const LATE: &str = "[late]\ndue = '2026-12-01 23:59'\ntime-zone = 'UTC'\npenalty = 10\ndays = 3\n";

struct History {
    seed: u64,
    draws: u64,
    has_repositories: bool,
    /// The step, which is also the hour of its commits.
    step: usize,
    /// The tests that the last work passes, by its student, its branch or place, and its day.
    work: BTreeMap<(&'static str, &'static str, usize), usize>,
    log: String,
}

/// The points and the ids of the questions of each student's rows.
type Rows = BTreeMap<String, (Vec<f64>, Vec<String>)>;

#[test]
#[ignore = "slow"]
fn each_question_matters_and_no_work_is_passed_over() {
    let Some(seeds) = seeds(campaign::size(8, 24), 1) else {
        return in_processes("histories::work::each_question_matters_and_no_work_is_passed_over");
    };
    let questions: usize = seeds.iter().map(|seed| History::check(*seed)).sum();
    assert!(seeds.len() < 6 || questions >= seeds.len(), "only {questions} questions");
}

impl History {
    /// Goes through the history of `seed`, and returns the number of its questions.
    fn check(seed: u64) -> usize {
        let folder = seed.to_string();
        fs::create_dir(&folder).and_then(|()| env::set_current_dir(&folder)).expect("a folder");
        let (has_repositories, log) = (!seed.is_multiple_of(4), format!("LAB_HISTORY={seed}\n"));
        let mut this = Self { seed, draws: 0, has_repositories, step: 0, work: [].into(), log };
        fs::write("grader.toml", if has_repositories { LATE } else { "" }).expect("written");
        for student in STUDENTS {
            this.hand_in(student, "main");
        }
        let (mut class, mut asked) = (this.call("grades", ""), Vec::new());
        for (step, day) in DAYS.into_iter().enumerate() {
            this.step = step;
            let student = STUDENTS[this.draw(5) / 4];
            let mut before = rows(&class);
            this.change(student);
            class = this.call("grades", "");
            let mut now = rows(&class);
            if day < 9 || !has_repositories {
                before.remove(student);
                now.remove(student);
            }
            assert_eq!(before, now, "{}", this.log);
            let mut words = String::new();
            for (question, held) in class.questions() {
                if !asked.contains(&question.id) {
                    this.check_question(question, &held[0].id);
                    asked.push(question.id.clone());
                }
                let points = question.answers.iter().rev().map(|it| shown(&it.meaning));
                let best = question
                    .answers
                    .iter()
                    .rev()
                    .zip(points)
                    .max_by(|a, b| a.1.unwrap_or(-1.0).total_cmp(&b.1.unwrap_or(-1.0)));
                if let Some((best, _)) = best.filter(|_| this.draw(3) > 0) {
                    let _ = write!(words, " --answer {}={}", question.id, best.choice);
                }
            }
            if !words.is_empty() {
                class = this.call("grades", &words);
            }
            this.check_points(&class);
        }
        env::set_current_dir("..").and_then(|()| fs::remove_dir_all(folder)).expect("removed");
        asked.len()
    }

    fn draw(&mut self, of: usize) -> usize {
        self.draws += 1;
        xxh3_64_with_seed(&self.draws.to_le_bytes(), self.seed) as usize % of
    }

    fn change(&mut self, student: &'static str) {
        let (kind, branch) = (self.draw(8), BRANCHES[self.draw(BRANCHES.len())]);
        let has = |branch| Path::new(&format!("class/{student}/.git/refs/heads/{branch}")).exists();
        let _ = writeln!(self.log, "{student}, day {}: {kind} {branch}", DAYS[self.step]);
        match kind {
            _ if !self.has_repositories => {
                let places = ["main", "main", "other", "backup", "copy"];
                self.hand_in(student, places[kind % places.len()]);
            }
            0 => self.hand_in(student, "copy"),
            1 | 2 if branch != "main" && has(branch) => {
                self.merge(student, branch, if kind == 1 { "--squash" } else { "--no-ff" });
            }
            3 => {
                self.on(student, branch);
                write(&format!("class/{student}/README.md"), &self.step.to_string());
                self.commit(student);
            }
            _ => self.hand_in(student, branch),
        }
    }

    /// Writes new work to `place`: a branch, a package, or a `copy` of the library.
    fn hand_in(&mut self, student: &'static str, place: &'static str) {
        let passes = [0, 0, 1, 1, 2][self.draw(5)];
        let shared = "use contracts::raft;\npub fn submission() {\n    raft::serve()\n}\n";
        let text = library(passes, self.draws as usize) + shared;
        let package = if self.has_repositories || place == "copy" { "main" } else { place };
        if self.has_repositories && place != "copy" {
            self.on(student, place);
        }
        let name = if place == "copy" { "lib_old" } else { "lib" };
        write(&format!("class/{student}/{package}/Cargo.toml"), MANIFEST);
        write(&format!("class/{student}/{package}/src/{name}.rs"), &text);
        let _ = writeln!(self.log, "  {place} of {student} passes {passes}");
        if self.has_repositories {
            self.commit(student);
        }
        let day = if self.has_repositories { DAYS[self.step] } else { 1 };
        // A copy lies in many commits, or beside several packages, and no simple rule says which.
        if place != "copy" {
            self.work.insert((student, place, day), passes);
        }
    }

    fn merge(&mut self, student: &'static str, branch: &'static str, way: &str) {
        self.git(student, &format!("merge -q {way} --no-commit -X theirs {branch}"));
        self.commit(student);
        // Work that was merged on the day of its commit is superseded, and so is that of `main`.
        let day = DAYS[self.step];
        self.work.remove(&(student, branch, day));
        // After a merge commit, the branch's commits supersede those of `main` that they build on.
        self.work.retain(|key, _| way == "--squash" || (key.0, key.1) != (student, "main"));
        let text = fs::read_to_string(format!("class/{student}/main/src/lib.rs")).expect("read");
        self.work.insert((student, "main", day), text.matches("// passes").count());
    }

    /// Checks out `branch`, which begins at `main` if it is new.
    fn on(&self, student: &str, branch: &str) {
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
        for words in ["add -A", "commit -q --allow-empty -m work", "checkout -q main"] {
            self.git(student, words);
        }
    }

    fn git(&self, student: &str, words: &str) {
        let mut git = Command::new("git");
        git.current_dir(Path::new("class").join(student)).args(words.split_whitespace());
        git.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_CONFIG_GLOBAL", "/dev/null");
        let time = format!("2026-12-0{}T0{}:00:00Z", DAYS[self.step], self.step);
        for role in ["AUTHOR", "COMMITTER"] {
            git.env(format!("GIT_{role}_NAME"), "A").env(format!("GIT_{role}_DATE"), &time);
            git.env(format!("GIT_{role}_EMAIL"), "a@example.edu");
        }
        let output = git.output().expect("git");
        assert!(output.status.success(), "{}git {words}: {output:?}", self.log);
    }

    fn call(&mut self, out: &str, more: &str) -> Class {
        let ended = stand_in::class(&format!("class s --count 1 --seed 1 --out {out} {more}"));
        let _ = writeln!(self.log, "  {out}{more}: {:?}", ended.as_ref().map_err(|it| &it.message));
        assert!(matches!(ended, Ok(PASSED | CLASS_UNFINISHED)), "{}", self.log);
        Class::read(out.as_ref()).expect("a summary")
    }

    /// Gives each answer to `question` in a copy of the class, and compares the grades of the row
    /// `id`.
    fn check_question(&mut self, question: &Question, id: &str) {
        let student = id.split('/').next().expect("a student");
        let mut grades = Vec::new();
        for answer in &question.answers {
            let Some(points) = shown(&answer.meaning) else { continue };
            let _ = fs::remove_dir_all("trial");
            super::replace_files("grades".as_ref(), "trial".as_ref());
            let words = format!(" --only {student} --answer {}={}", question.id, answer.choice);
            let given = rows(&self.call("trial", &words)).remove(student).expect("a row").0;
            assert!(given.contains(&points), "{}{question:#?}", self.log);
            grades.push(points);
        }
        let is_open = |words: &str| words.ends_with("or more)") || words.ends_with("(not graded)");
        // A file that is a version of none that is tested has no answer of its own.
        let was_not_run = question.answers.iter().any(|it| is_open(&it.meaning))
            || question.answers.len() <= question.files.len().min(1);
        let differ = grades.iter().any(|points| points.total_cmp(&grades[0]).is_ne());
        assert!(differ || was_not_run, "{}{question:#?}", self.log);
    }

    fn check_points(&self, class: &Class) {
        for (student, (points, _)) in rows(class).iter().filter(|(_, row)| row.1.is_empty()) {
            let counts =
                self.work.iter().filter(|((whose, _, day), _)| whose == student && *day < 9);
            let worth =
                counts.map(|((.., day), passes)| *passes as f64 * (1.1 - 0.1 * *day as f64));
            let most = worth.fold(0.0, f64::max);
            assert!(points.iter().all(|it| *it > most - 0.01), "{}{student}: {points:?}", self.log);
        }
    }
}

fn rows(class: &Class) -> Rows {
    let mut all = Rows::new();
    for row in &class.submissions {
        let student = row.id.split('/').next().expect("a student").to_owned();
        let (points, questions) = all.entry(student).or_default();
        points.push(row.score.points);
        questions.extend(row.questions.iter().map(|question| question.id.clone()));
    }
    all
}

/// The points in the `meaning` of an answer.
fn shown(meaning: &str) -> Option<f64> {
    meaning.rsplit_once('(')?.1.split_once(" of ")?.0.parse().ok()
}

fn write(file: &str, text: &str) {
    fs::create_dir_all(Path::new(file).parent().expect("a folder")).expect("made");
    fs::write(file, text).expect("written");
}

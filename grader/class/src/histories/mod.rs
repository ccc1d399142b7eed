//! Seeded histories of a class: students hand in again, enrol and leave. The instructor answers,
//! edits the gradebook, changes points, shards and begins the next assignment, in any order.
//!
//! After each step, every exported grade is the true one, and the class is as a first call with the
//! same files and answers would leave it, except for questions. `LAB_HISTORIES=N` tries N of them,
//! and `LAB_HISTORY=SEED` those of one seed.

pub(crate) mod course;
mod lasting;
mod repairs;
pub(crate) mod stand_in;
mod work;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs};

use reports::class::{Class, Question, Row, Status, Topic};
use testkit::campaign;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::exit::{CLASS_UNFINISHED, PASSED, USAGE};
use course::{Course, NAMES, Platform, Student, Work};

/// The ways in which a history goes on at each step. Histories share their beginnings, since a call
/// takes over ten milliseconds, and most mistakes need several steps.
const FORKS: [u64; 4] = [1, 1, 2, 5];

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

const CHOICES: [Step; 18] = {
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
    seed: u64,
    draws: u64,
    versions: usize,
    course: Course,
    /// The number of the folder for the reports.
    out: usize,
    /// The lab that was last named with `--assignment`.
    named_lab: usize,
    /// Whether the class has seen the list as it is in its file.
    has_list: bool,
    /// The last call's summary, and its grades by the platform's ids.
    summary: Option<Class>,
    exported: BTreeMap<usize, f64>,
    memory: lasting::Memory,
    log: String,
}

#[test]
#[ignore = "slow"]
fn every_exported_grade_is_true_after_any_history() {
    let Some(seeds) = seeds(campaign::size(100, 2000), FORKS.iter().product()) else {
        return in_processes("histories::every_exported_grade_is_true_after_any_history");
    };
    let exported: usize = seeds.iter().map(|seed| History::check(*seed)).sum();
    // A class that holds every row exports no wrong grade, either.
    assert!(seeds.len() < 5 || exported > seeds.len() * 25, "only {exported} grades");
}

/// This process's share of the seeds for `usual` histories, of which each seed has `of_seed`. None
/// in the process that starts the others.
pub(crate) fn seeds(usual: u64, of_seed: u64) -> Option<Vec<u64>> {
    let number = |name| env::var(name).ok().map(|text: String| text.parse().expect("a number"));
    let all = number("LAB_HISTORIES").unwrap_or(usual).div_ceil(of_seed);
    let seeds = (number("LAB_FIRST_HISTORY")?..all).step_by(runner::shares::cores());
    Some(number("LAB_HISTORY").map_or(seeds.collect(), |seed| vec![seed]))
}

/// Calls print, and work in the current folder. So each core gets a process for the `test`.
pub(crate) fn in_processes(test: &str) {
    let cores = runner::shares::cores() as u64;
    let start = |first: u64| {
        // Each call waits for the disk, unless that is memory.
        let folder = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir());
        let folder = folder.expect("a folder");
        let output = fs::File::create(folder.path().join("output")).expect("a file");
        let mut command = Command::new(env::current_exe().expect("this test"));
        command.args(["--include-ignored", "--exact", test]);
        command.env("LAB_FIRST_HISTORY", first.to_string()).current_dir(folder.path());
        (command.stdout(output).stderr(Stdio::null()).spawn().expect("started"), folder)
    };
    for (mut process, folder) in (0..cores).map(start).collect::<Vec<_>>() {
        let has_passed = process.wait().expect("ended").success();
        let output = fs::read_to_string(folder.path().join("output")).expect("its output");
        let failure = output.split_once("\nfailures:").map_or("", |(_, failure)| failure);
        assert!(has_passed && output.contains("test result: ok. 1 passed"), "{failure}");
    }
}

impl History {
    /// Goes through the histories of `seed`, and returns the number of grades that they exported.
    fn check(seed: u64) -> usize {
        let folder = seed.to_string();
        fs::create_dir(&folder).and_then(|()| env::set_current_dir(&folder)).expect("a folder");
        let platform =
            [Platform::Canvas, Platform::Moodle, Platform::Gradescope][seed as usize % 3];
        let students = [true, true, true, false]
            .map(|is_enrolled| Student { is_enrolled, ..Student::default() });
        let mut this = Self {
            seed,
            draws: 0,
            versions: 0,
            course: Course { platform, lab: 1, points: 1, students },
            out: 0,
            named_lab: 1,
            has_list: false,
            summary: None,
            exported: BTreeMap::new(),
            memory: lasting::Memory::default(),
            log: format!("LAB_HISTORY={seed}, on {platform:?}\n"),
        };
        this.begin_lab();
        this.course.write_list();
        let exported = this.call("") + this.go_on(&FORKS);
        env::set_current_dir("..").and_then(|()| fs::remove_dir_all(folder)).expect("removed");
        exported
    }

    /// Goes on from the files in the current folder, in as many ways as `forks` say.
    fn go_on(&self, forks: &[u64]) -> usize {
        let Some((ways, later)) = forks.split_first() else { return 0 };
        let (here, saved) = (Path::new("."), format!("../saved-{}", later.len()));
        if *ways > 1 {
            replace_files(here, saved.as_ref());
        }
        let go = |way: u64| {
            if way > 0 {
                replace_files(saved.as_ref(), here);
            }
            let mut this = self.clone();
            this.seed = xxh3_64_with_seed(&way.to_le_bytes(), self.seed);
            let step = CHOICES[this.draw(CHOICES.len())];
            let _ = writeln!(this.log, "{step:?}");
            let words = this.take(step);
            let exported = this.call(&words);
            this.check_lasting(self, step, &words);
            exported + this.go_on(later)
        };
        (0..*ways).map(go).sum()
    }

    fn draw(&mut self, of: usize) -> usize {
        self.draws += 1;
        xxh3_64_with_seed(&self.draws.to_le_bytes(), self.seed) as usize % of
    }

    fn begin_lab(&mut self) {
        for student in &mut self.course.students {
            let Student { is_enrolled, has_left, grades, .. } = student.clone();
            *student = Student { is_enrolled, has_left, grades, ..Student::default() };
        }
        // A class in which hardly anybody is on the list is refused, so the first always is.
        let absent = 1 + self.draw(6);
        let stays = self.course.students.each_ref().map(|student| !student.has_left);
        (0..NAMES.len()).filter(|at| *at != absent && stays[*at]).for_each(|at| self.hand_in(at));
    }

    fn hand_in(&mut self, at: usize) {
        self.versions += 1;
        let before = self.course.students[at].uploads.last().map_or(0, |work| work.days_late);
        let days_late = (before + [0, 0, 0, 1, 2][self.draw(5)]).min(5);
        let may_be_private = self.course.platform == Platform::Gradescope && at > 0;
        let is_private = may_be_private && self.draw(4) == 0;
        let work = Work { version: self.versions, passes: self.draw(3), days_late, is_private };
        self.course.students[at].uploads.push(work);
    }

    /// Changes the course, and returns further words for the next call.
    fn take(&mut self, step: Step) -> String {
        let (at, number, lab) = (self.draw(NAMES.len() - 1), self.draw(3), self.course.lab);
        let student = &mut self.course.students[at];
        match step {
            Step::HandIn => self.hand_in(at),
            Step::Answer => return self.answers(),
            Step::DownloadList => self.download_list(),
            Step::Import => {
                for at in 0..NAMES.len() {
                    let grade = self.exported.get(&self.course.id(at)).map(|grade| (lab, *grade));
                    self.course.students[at].grades.extend(grade);
                }
                self.download_list();
            }
            Step::ImportLate => self.import_late(),
            Step::Leave => self.leave(at, number),
            Step::EditGradebook => {
                student.grades.insert(lab, 0.5 + self.draws as f64);
                student.has_own_grade = true;
                self.download_list();
            }
            Step::ChangePoints => self.course.points += 1,
            Step::MakeException => match student.uploads.last() {
                Some(work) if number == 0 => student.decided = Some((work.version, 1.25)),
                work => student.timed = work.copied(),
            },
            Step::Enrol => {
                self.course.students[NAMES.len() - 1].is_enrolled = true;
                self.download_list();
            }
            Step::ShardAndMerge => {
                self.course.write_files();
                let shard = format!("shard-{}", self.out);
                let words = format!("--list list.csv --shard {}/2 --out {shard}", 1 + number % 2);
                if self.class(&words).is_some() {
                    return format!("--merge {shard}");
                }
            }
            Step::Repair => self.repair(at, number),
            Step::Regrade => return self.regrade(),
            Step::NextAssignment => {
                self.course.lab += 1;
                self.begin_lab();
                // The instructor may forget the list, the assignment or both.
                if number > 0 {
                    self.download_list();
                }
                if number > 1 {
                    self.named_lab = self.course.lab;
                }
            }
        }
        String::new()
    }

    fn download_list(&mut self) {
        self.course.write_list();
        self.has_list = false;
    }

    /// The words by which an instructor who knows the truth answers the open questions.
    fn answers(&mut self) -> String {
        let (summary, mut words) = (self.summary.take().expect("a call"), String::new());
        for (question, rows) in summary.questions() {
            if let Some(choice) = self.true_answer(question, &rows) {
                let _ = write!(words, " --answer {}={choice}", question.id);
            }
        }
        words
    }

    fn true_answer(&mut self, question: &Question, rows: &[&Row]) -> Option<String> {
        let has = |choice: &str| question.answers.iter().any(|answer| answer.choice == choice);
        let owners: Vec<usize> = rows.iter().map(|row| self.owner(row)).collect();
        let keeps = self.draw(2) == 0;
        if has("repair") {
            return Some(self.course.students[owners[0]].choose_repair().to_owned());
        }
        let Course { students, lab, .. } = &mut self.course;
        let latest = |at: &usize| students[*at].counting();
        let is_true = match question.topic {
            Topic::Student if has("other") => {
                return Some(
                    if latest(&owners[0])?.is_private { "accept" } else { "other" }.into(),
                );
            }
            Topic::Student if students[owners[0]].is_enrolled => {
                return (self.named_lab == *lab).then(|| self.course.id(owners[0]).to_string());
            }
            Topic::Time | Topic::Late => rows.iter().zip(&owners).all(|(row, at)| {
                latest(at).is_some_and(|work| work.days_late as u64 == row.days_late.unwrap_or(0))
            }),
            Topic::Exception => {
                let version = latest(&owners[0])?.version;
                students[owners[0]].decided.as_mut()?.0 = version;
                true
            }
            Topic::Gradebook if has("keep") && keeps => return Some("keep".to_owned()),
            Topic::Gradebook if self.named_lab != *lab => false,
            Topic::Gradebook if has("keep") => {
                for at in owners {
                    students[at].has_own_grade = false;
                }
                true
            }
            Topic::Student | Topic::Gradebook => true,
            _ => rows.iter().zip(&owners).all(|(row, at)| row.runs == 0 && latest(at).is_none()),
        };
        is_true.then(|| "accept".to_owned())
    }

    /// The student whose work `row` is.
    fn owner(&self, row: &Row) -> usize {
        let number = row.id.trim_matches(|letter: char| !letter.is_ascii_digit());
        let number: usize = number.parse().unwrap_or_else(|_| panic!("{}", self.log));
        if number > 500 { (number - 501) % 10 } else { number }
    }

    /// Runs the command. Returns none if it refuses the call.
    fn class(&mut self, words: &str) -> Option<()> {
        let mut words = format!("class s --count 1 --seed 1 {words}");
        if self.course.students.iter().any(|one| one.timed.is_some() || one.decided.is_some()) {
            words += " --exceptions exceptions.csv";
        }
        let ended = stand_in::class(&words);
        let _ = writeln!(self.log, "  {words}: {:?}", ended.as_ref().map_err(|stop| &stop.message));
        match ended {
            Ok(PASSED | CLASS_UNFINISHED) => Some(()),
            Err(stop) if stop.code == USAGE => None,
            _ => panic!("{}", self.log),
        }
    }

    /// Grades and exports, checks the result, and returns the number of exported grades.
    fn call(&mut self, more: &str) -> usize {
        self.course.write_files();
        let export = if self.course.platform == Platform::Moodle { "moodle" } else { "canvas" };
        let words = |this: &Self, out: &str| {
            format!("--export {export} --assignment {} --out {out}", this.named_lab)
        };
        let mut out = format!("grades-{}", self.out);
        let list = if std::mem::replace(&mut self.has_list, true) { "" } else { "--list list.csv" };
        if self.class(&format!("{} {list} {more}", words(self, &out))).is_none() {
            // Only the leftovers of another assignment are a reason to refuse. Then begin anew.
            assert!(self.course.lab > 1, "{}", self.log);
            self.begin_anew();
            out = format!("grades-{}", self.out);
            let graded = self.class(&format!("{} --list list.csv", words(self, &out)));
            assert!(graded.is_some(), "{}", self.log);
        }
        let summary = Class::read(out.as_ref()).expect("a summary");
        self.exported = exported(&Path::new(&out).join(format!("{export}.csv")));
        self.check_export();
        self.check_regrading(more, &summary);

        fs::create_dir("first").expect("a folder");
        let _ = fs::copy(format!("{out}/answers.json"), "first/answers.json");
        repairs::copy(&out, "first");
        if self.class(&format!("{} --list list.csv", words(self, "first"))).is_some() {
            self.compare(&summary, &Class::read("first".as_ref()).expect("a summary"));
        }
        let _ = fs::remove_dir_all("first");
        self.summary = Some(summary);
        self.exported.len()
    }

    fn begin_anew(&mut self) {
        (self.out, self.named_lab) = (self.out + 1, self.course.lab);
        for student in &mut self.course.students {
            (student.timed, student.decided, student.repair) = (None, None, None);
        }
        self.course.write_files();
        self.course.write_list();
    }

    fn check_export(&self) {
        let Self { course, exported, log, .. } = self;
        let is_right_column = self.named_lab == course.lab || course.platform == Platform::Moodle;
        assert!(exported.is_empty() || is_right_column, "{log}exported for an earlier lab");
        for (id, grade) in exported {
            let at = (0..NAMES.len()).find(|at| course.id(*at) == *id);
            let at = at.unwrap_or_else(|| panic!("{log}{id} is of an earlier lab"));
            let student = &course.students[at];
            assert!(!student.has_own_grade, "{log}{id} loses a grade that was given by hand");
            // Until somebody says whose it is, an upload from another account is nobody's.
            let is_unknown = student.uploads.last().is_some_and(|work| work.is_private)
                && self.has_unowned_upload(at);
            let truth = course.grade(at);
            assert!((grade - truth).abs() < 0.01 || is_unknown, "{log}{id}: {grade}, not {truth}");
        }
    }

    fn has_unowned_upload(&self, at: usize) -> bool {
        let summary = Class::read(format!("grades-{}", self.out).as_ref()).expect("a summary");
        let is_private = |row: &&Row| row.id == format!("p{at}@example.org");
        summary.submissions.iter().filter(is_private).any(|row| row.status == Status::Review)
    }

    /// Each row that the history has settled is as the first call has it, and the history has no
    /// question that the first call lacks, other than those about what has changed.
    fn compare(&self, history: &Class, first: &Class) {
        let topics = |row: &Row| -> Vec<Topic> {
            row.questions
                .iter()
                .map(|one| one.topic)
                .filter(|one| *one != Topic::Gradebook)
                .collect()
        };
        let (history, first) = (&self.without_leavers(history), &self.without_leavers(first));
        // A row keeps the name that an upload has given it.
        let id = |row: &Row| row.id.trim_end_matches("@example.edu").to_owned();
        let ids = |class: &Class| class.submissions.iter().map(id).collect();
        let (own, others): (Vec<String>, Vec<String>) = (ids(history), ids(first));
        assert_eq!(own, others, "{}", self.log);
        for (row, first) in history.submissions.iter().zip(&first.submissions) {
            let of_changes = [Topic::Late, Topic::Exception, Topic::Class, Topic::Untested];
            let agrees = match (&topics(row)[..], &topics(first)[..]) {
                ([], []) => row.score == first.score,
                ([], _) => false,
                (own, []) => own.iter().all(|topic| of_changes.contains(topic)),
                _ => true,
            };
            assert!(agrees, "{}{row:?}\nbut at first\n{first:?}", self.log);
        }
    }
}

/// Gives the folder `to` the content of the folder `from`.
fn replace_files(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for old in fs::read_dir(to).expect("a folder").flatten().map(|entry| entry.path()) {
        fs::remove_file(&old).or_else(|_| fs::remove_dir_all(&old)).expect("removed");
    }
    for entry in fs::read_dir(from).expect("a folder").flatten() {
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() {
            replace_files(&from, &to);
        } else {
            fs::copy(from, to).expect("copied");
        }
    }
}

/// The grades in an exported file, by the platform's ids.
fn exported(file: &Path) -> BTreeMap<usize, f64> {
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

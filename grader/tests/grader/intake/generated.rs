//! Grades randomly generated classes whose correct grades are known. Each class uses the download
//! format of one platform, and includes irregularities that real students cause.
//!
//! Among the [simulators](testkit::class), only this one runs the real command, which builds and
//! tests the submissions. It is also the only one with archives and unreadable files, and with the
//! formats of Blackboard, Brightspace and Autolab. Each seed produces one class per format.

use std::collections::BTreeMap;
use std::fmt::Write;

use testkit::class::{Dice, canvas_file_name, moodle_folder_name};

use super::gradebooks::{read_canvas_export, read_moodle_export};
use super::repositories::{add_commits, run_git};
use super::{Files, LATE_SETTINGS, file, package_files, run_for_output, tar_gz, write_files, zip};
use crate::toolkit::{dir_with_toolkit, grader, lib_source};
use crate::{TestDir, read_json};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DownloadShape {
    Canvas,
    Moodle,
    Gradescope,
    Blackboard,
    Brightspace,
    Autolab,
    Folders,
    Repositories,
}

/// An irregularity in how a generated student submits the lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disturbance {
    None,
    Absent,
    Late,
    Extension,
    Deep,
    Nested,
    Renamed,
    WithReport,
    Resubmitted,
    /// The solution is committed on time on a branch, and that branch is merged after the deadline.
    Merged,
    /// The student submits together with another student, and the student list records their team.
    Partner,
    // For the remaining variants, the download and the student list do not determine the grade.
    UnlistedPartner,
    OddId,
    WithBackup,
    Unreadable,
    OnABranch,
}

use {Disturbance as D, DownloadShape as S};

impl DownloadShape {
    fn possible_disturbances(self) -> Vec<Disturbance> {
        let file_disturbances =
            [D::Deep, D::Nested, D::Renamed, D::WithReport, D::WithBackup, D::Unreadable];
        let platform_specific: &[Disturbance] = match self {
            S::Canvas => &[D::Late, D::Partner, D::UnlistedPartner],
            S::Moodle => &[D::Late, D::Extension, D::Partner, D::UnlistedPartner],
            S::Gradescope | S::Blackboard | S::Brightspace => &[D::Late, D::Resubmitted, D::OddId],
            S::Autolab | S::Folders => &[D::Resubmitted, D::OddId],
            S::Repositories => return vec![D::Absent, D::Late, D::Merged, D::OnABranch, D::OddId],
        };
        [&[D::Absent][..], &file_disturbances, platform_specific].concat()
    }
}

struct Student {
    number: usize,
    name: String,
    outcome: &'static str,
    disturbance: Disturbance,
    /// The number in the name of the student's team, or `None` if the student works alone.
    team: Option<usize>,
}

impl Student {
    fn id(&self) -> usize {
        500 + self.number
    }

    fn login(&self) -> String {
        format!("s_{}x", self.number).replace("s_", ["s", "s_", "s."][self.number % 3])
    }

    /// Returns the student's correct grade, out of 100.
    fn expected_grade(&self) -> f64 {
        let points =
            [("good", 100.0), ("half", 75.0)].into_iter().find(|entry| entry.0 == self.outcome);
        let factor = match self.disturbance {
            D::Absent => 0.0,
            D::Late => 0.9,
            _ => 1.0,
        };
        points.map_or(0.0, |entry| entry.1) * factor
    }

    fn submission_day(&self) -> u8 {
        if matches!(self.disturbance, D::Late | D::Extension) { 2 } else { 1 }
    }

    /// Returns the files of the student's attempt that should be graded.
    fn submitted_files(&self, shape: DownloadShape) -> Files {
        let zipped_package = |folder| zip(&[package_files(folder, self.outcome)]);
        match self.disturbance {
            D::Deep => file("lab.zip", zipped_package("../Users/s/Documents/a/b/c/lab/")),
            D::Nested => file(
                "lab.zip",
                zip(&[file("in.tgz", tar_gz(&[package_files("", self.outcome)], 1))]),
            ),
            D::Renamed if shape == S::Canvas => {
                file("lib-3f1c2a9e-7b4d-4c1a-9e55-0a1b2c3d4e5f.rs", lib_source(self.outcome))
            }
            D::Renamed => file("lib (1).rs", lib_source(self.outcome)),
            D::WithReport => {
                [file("lab.zip", zipped_package("")), file("z.zip", zip(&[file("a.txt", "a")]))]
                    .concat()
            }
            D::WithBackup => file(
                "lab.zip",
                zip(&[package_files("a/", "bad"), package_files("b/", self.outcome)]),
            ),
            D::Unreadable => file("lab.7z", "7z"),
            _ => file("lab.zip", zipped_package(["", "raft/"][self.number % 2])),
        }
    }
}

/// Generates `size` students. If `is_disturbed` is true, up to two thirds of them are assigned a
/// random `Disturbance`, and each kind is drawn at most once.
fn generate_students(
    shape: DownloadShape,
    seed: u64,
    size: usize,
    is_disturbed: bool,
) -> Vec<Student> {
    let (mut unused, mut students) = (shape.possible_disturbances(), Vec::<Student>::new());
    let mut dice = Dice::new(seed).fork(shape as u64);
    for number in 0..size {
        let mut disturbance = D::None;
        if is_disturbed && number % 3 > 0 && !unused.is_empty() {
            disturbance = unused.swap_remove(dice.below(unused.len()));
        }
        let first = dice.one_of(&["Ann", "José", "Wei", "Mary-Ann", "Oğuz"]);
        let last: String = number.to_string().bytes().map(|digit| char::from(digit + 49)).collect();
        let name = format!("{first} O'L{last}");
        let mut outcome = dice.one_of(&["good", "half"]);
        let mut team = None;
        if matches!(disturbance, D::Partner | D::UnlistedPartner) {
            let is_free =
                |student: &&mut Student| student.disturbance == D::None && student.team.is_none();
            match students.iter_mut().rev().find(is_free) {
                // Moodle's ID for a team may be equal to the ID of any participant.
                Some(other) => {
                    (team, outcome) = (Some(number), other.outcome);
                    (other.team, other.disturbance) = (team, disturbance);
                }
                None => disturbance = D::None,
            }
        }
        students.push(Student { number, name, outcome, disturbance, team });
    }
    students
}

/// Returns the path that the platform's download uses for one file of `student`. The file belongs
/// to attempt number `attempt`, which was submitted on `day`.
fn path_in_download(
    shape: DownloadShape,
    student: &Student,
    (attempt, day): (usize, u8),
    file_index: usize,
    file_name: &str,
) -> String {
    let (id, is_odd) = (student.id(), student.disturbance == D::OddId);
    let (login, name) =
        if is_odd { ("who".to_owned(), "Some Body") } else { (student.login(), &*student.name) };
    let team = student.team.map(|team| format!("Team_{team}"));
    match shape {
        S::Canvas => {
            let name = name.split(' ').rev().collect::<String>().replace(['\'', '-'], "");
            canvas_file_name(
                &team.unwrap_or(name),
                day > 1,
                id,
                9000 * usize::from(day) + 2 * id + file_index,
                file_name,
            )
        }
        S::Moodle => {
            let folder = match student.team {
                Some(team) => moodle_folder_name(&format!("Team {team}"), 499 + team),
                None => moodle_folder_name(name, id),
            };
            format!("{folder}/{file_name}")
        }
        S::Gradescope => format!("submission_{id}{attempt}/{file_name}"),
        S::Blackboard => {
            format!("Lab_3_{login}_attempt_2026-12-0{day}-0{attempt}-00-00_{file_name}")
        }
        S::Brightspace => format!("4{id}-77 - {name} - Dec {day}, 2026 {attempt}00 AM/{file_name}"),
        S::Autolab => format!("{login}@example.edu_{}_{file_name}", attempt + 1),
        S::Folders | S::Repositories if attempt == 9 => format!("{login}/{file_name}"),
        S::Folders | S::Repositories => format!("{login}/old-{file_name}"),
    }
}

fn write_repository(dir: &TestDir, student: &Student) {
    let repo_name =
        if student.disturbance == D::OddId { "who".to_owned() } else { student.login() };
    let repo_name = &format!("lab3-{repo_name}");
    let time = &format!("0{}T09:00", student.submission_day());
    add_commits(dir, repo_name, &[("01T01:00", "bad")]);
    if matches!(student.disturbance, D::Merged | D::OnABranch) {
        run_git(dir, repo_name, "checkout -q -b work", time);
        add_commits(dir, repo_name, &[(time, student.outcome)]);
        run_git(dir, repo_name, "checkout -q -", time);
        run_git(dir, repo_name, "commit -q --allow-empty -m notes", "01T20:00");
    } else {
        add_commits(dir, repo_name, &[(time, student.outcome)]);
    }
    if student.disturbance == D::Merged {
        run_git(dir, repo_name, "merge -q --no-edit work", "09T09:00");
    }
}

/// Writes the download, the student list and `grader.toml` for `students`. Returns the `grader`
/// arguments that grade this class.
fn write_class(dir: &TestDir, shape: DownloadShape, students: &[Student]) -> String {
    for folder in ["class", "class-grades"] {
        let _ = std::fs::remove_dir_all(dir.path(folder));
    }
    let (mut files, mut metadata, mut teams) = (Vec::new(), String::new(), Vec::new());
    for student in students.iter().filter(|student| student.disturbance != D::Absent) {
        if shape == S::Repositories {
            write_repository(dir, student);
            continue;
        } else if student.team.is_some_and(|team| teams.contains(&team)) {
            continue;
        }
        teams.extend(student.team);
        let mut attempts = vec![((9, student.submission_day()), student.submitted_files(shape))];
        if student.disturbance == D::Resubmitted {
            attempts.push(((8, 1), file("lab.zip", zip(&[package_files("", "bad")]))));
        }
        for (when, attempt_files) in attempts {
            for (file_index, (file_name, content)) in attempt_files.into_iter().enumerate() {
                files.push((
                    format!(
                        "class/{}",
                        path_in_download(shape, student, when, file_index, &file_name)
                    ),
                    content,
                ));
            }
            let email = if student.disturbance == D::OddId {
                "who@else.org".to_owned()
            } else {
                student.login() + "@example.edu"
            };
            let ((attempt, day), id, name) = (when, student.id(), &student.name);
            let _ = writeln!(
                metadata,
                "submission_{id}{attempt}:\n  :submitters:\n  - :name: {name}\n    \
                 :sid: '{id}'\n    :email: {email}\n  \
                 :created_at: 2026-12-0{day} 1{attempt}:00:00 Z\n  :output: 'a\n\n'"
            );
        }
    }
    if shape == S::Gradescope {
        files.extend(file("class/submission_metadata.yml", metadata));
    }
    let late = if matches!(shape, S::Autolab | S::Folders) { "" } else { LATE_SETTINGS };
    let settings = file("grader.toml", format!("starter = 'starter'\n{late}"));
    write_files(
        dir,
        &[
            files,
            settings,
            package_files("starter/", "bad"),
            file("list.csv", class_list_csv(shape, students)),
        ],
    );
    let platform = if shape == S::Moodle { "moodle" } else { "canvas" };
    format!("class class --count 1 --list list.csv --export {platform}")
}

fn class_list_csv(shape: DownloadShape, students: &[Student]) -> String {
    let mut text = String::from(if shape == S::Moodle {
        "Identifier,Full name,Status,Group,Grade,Maximum grade,Last modified (submission)\n"
    } else {
        "Student,ID,SIS User ID,SIS Login ID,Section,group,Lab 3 (802)\nPoints Possible,,,,,,100\n"
    });
    for student in students {
        let team = student.team.filter(|_| student.disturbance == D::Partner);
        let team = team.map_or(String::new(), |team| format!("Team {team}"));
        let (id, name, login) = (student.id(), &student.name, student.login());
        let time = format!("\"{} December 2026, 9:00 AM\"", student.submission_day());
        let (status, time) = match student.disturbance {
            D::Absent => ("No submission", "-"),
            D::Late => ("Submitted for grading - 9 hours 1 min late -  - ", &*time),
            D::Extension => (
                "Submitted for grading - Extension granted until: Friday, 4 December 2026, 1:00 PM",
                &*time,
            ),
            _ => ("Submitted for grading - Graded", &*time),
        };
        let _ = match name.split_once(' ').filter(|_| shape != S::Moodle) {
            Some((first, last)) => {
                writeln!(text, "\"{last}, {first}\",{id},U{id},{login},A,{team},")
            }
            None => writeln!(text, "Participant {id},{name},\"{status}\",{team},,100.00,{time}"),
        };
    }
    text
}

fn check_generated_classes(shape: DownloadShape) {
    let dir = dir_with_toolkit();
    let seeds = testkit::class::seeds(1);
    let size = if shape == S::Repositories && seeds.clone().count() == 1 { 20 } else { 300 };
    let ordinary = write_class(&dir, shape, &generate_students(shape, 0, size, false));
    run_for_output(&dir, &format!("{ordinary} --no-run"), 0);
    for seed in seeds {
        let students =
            generate_students(shape, seed, if shape == S::Repositories { 8 } else { 12 }, true);
        let output = grader(&dir, &write_class(&dir, shape, &students)).output().expect("it ran");
        let context = format!(
            "seed {seed}: {}",
            String::from_utf8_lossy(&[output.stderr, output.stdout].concat())
        );
        let summary = read_json(&dir.path("class-grades/summary.json"));
        let rows = summary["submissions"].as_array().expect("rows");
        let is_held = rows.iter().any(|row| row["status"] == "review");
        assert_eq!(output.status.code(), Some(if is_held { 124 } else { 0 }), "{context}");
        let exported: BTreeMap<String, f64> = match shape {
            S::Moodle => read_moodle_export(&dir, 100.0)
                .iter()
                .map(|(id, grade)| (id.to_string(), *grade))
                .collect(),
            _ => read_canvas_export(&dir).1,
        };
        for student in &students {
            let (id, disturbance) = (student.id().to_string(), student.disturbance);
            let may_be_absent = match disturbance {
                D::Absent => summary["unmatched"] != 0,
                D::Resubmitted => shape == S::Folders,
                D::Late => shape == S::Canvas,
                D::UnlistedPartner | D::OddId | D::WithBackup | D::Unreadable | D::OnABranch => {
                    true
                }
                _ => false,
            };
            match exported.get(&id) {
                Some(grade) => {
                    assert!(
                        (grade - student.expected_grade()).abs() < 0.01,
                        "{id}, {disturbance:?}, {context}"
                    );
                }
                None => {
                    assert!(may_be_absent && is_held, "{id}, {disturbance:?}, is held; {context}");
                }
            }
        }
    }
}

macro_rules! shapes {
    ($($test:ident: $shape:expr,)*) => {$(
        #[test]
        #[ignore = "slow"]
        fn $test() {
            check_generated_classes($shape);
        }
    )*};
}

shapes! {
    exported_grades_are_correct_for_random_canvas_downloads: S::Canvas,
    exported_grades_are_correct_for_random_moodle_downloads: S::Moodle,
    exported_grades_are_correct_for_random_gradescope_downloads: S::Gradescope,
    exported_grades_are_correct_for_random_blackboard_downloads: S::Blackboard,
    exported_grades_are_correct_for_random_brightspace_downloads: S::Brightspace,
    exported_grades_are_correct_for_random_autolab_downloads: S::Autolab,
    exported_grades_are_correct_for_random_submission_folders: S::Folders,
    exported_grades_are_correct_for_random_git_repositories: S::Repositories,
}

//! Classes whose true grades are known, in each platform's shape, disturbed as people do it.
//! `LAB_CLASSES=20` makes so many of each shape.

use std::collections::BTreeMap;
use std::fmt::Write;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::gradebooks::{canvas_imports, moodle_imports};
use super::repositories::{commit, git};
use super::{Files, LATE, file, package, put, said, tar, zip};
use crate::toolkit::{dir_with_toolkit, grader, library};
use crate::{TestDir, read_json};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    Canvas,
    Moodle,
    Gradescope,
    Blackboard,
    Brightspace,
    Autolab,
    Folders,
    Repositories,
}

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
    /// A late merge hides the solution behind its second parent.
    Merged,
    /// Hands in with the student before, and the list says so.
    Partner,
    // The input does not settle those below.
    UnlistedPartner,
    OddId,
    WithBackup,
    Unreadable,
    OnABranch,
}

use {Disturbance as D, Shape as S};

impl Shape {
    fn disturbances(self) -> Vec<Disturbance> {
        let files = [D::Deep, D::Nested, D::Renamed, D::WithReport, D::WithBackup, D::Unreadable];
        let own: &[Disturbance] = match self {
            S::Canvas => &[D::Late, D::Partner, D::UnlistedPartner],
            S::Moodle => &[D::Late, D::Extension, D::Partner, D::UnlistedPartner],
            S::Gradescope | S::Blackboard | S::Brightspace => &[D::Late, D::Resubmitted, D::OddId],
            S::Autolab | S::Folders => &[D::Resubmitted, D::OddId],
            S::Repositories => return vec![D::Absent, D::Late, D::Merged, D::OnABranch, D::OddId],
        };
        [&[D::Absent][..], &files, own].concat()
    }
}

struct Student {
    number: usize,
    name: String,
    way: &'static str,
    disturbance: Disturbance,
    /// The number in the name of the student's team.
    team: Option<usize>,
}

impl Student {
    fn id(&self) -> usize {
        500 + self.number
    }

    fn login(&self) -> String {
        format!("s_{}x", self.number).replace("s_", ["s", "s_", "s."][self.number % 3])
    }

    /// The true grade, of 100.
    fn grade(&self) -> f64 {
        let points = [("good", 100.0), ("half", 75.0)].into_iter().find(|it| it.0 == self.way);
        let part = match self.disturbance {
            D::Absent => 0.0,
            D::Late => 0.9,
            _ => 1.0,
        };
        points.map_or(0.0, |it| it.1) * part
    }

    fn day(&self) -> u8 {
        if matches!(self.disturbance, D::Late | D::Extension) { 2 } else { 1 }
    }

    /// The files of the attempt that counts.
    fn files(&self, shape: Shape) -> Files {
        let whole = |folder| zip(&[package(folder, self.way)]);
        match self.disturbance {
            D::Deep => file("lab.zip", whole("../Users/s/Documents/a/b/c/lab/")),
            D::Nested => file("lab.zip", zip(&[file("in.tgz", tar(&[package("", self.way)], 1))])),
            D::Renamed if shape == S::Canvas => {
                file("lib-3f1c2a9e-7b4d-4c1a-9e55-0a1b2c3d4e5f.rs", library(self.way))
            }
            D::Renamed => file("lib (1).rs", library(self.way)),
            D::WithReport => {
                [file("lab.zip", whole("")), file("z.zip", zip(&[file("a.txt", "a")]))].concat()
            }
            D::WithBackup => file("lab.zip", zip(&[package("a/", "bad"), package("b/", self.way)])),
            D::Unreadable => file("lab.7z", "7z"),
            _ => file("lab.zip", whole(["", "raft/"][self.number % 2])),
        }
    }
}

/// `size` students, of whom two in three are disturbed if the class is.
fn students(shape: Shape, seed: u64, size: usize, is_disturbed: bool) -> Vec<Student> {
    let (mut left, mut all) = (shape.disturbances(), Vec::<Student>::new());
    for number in 0..size {
        let draw = |what: &str, of: usize| {
            xxh3_64_with_seed(format!("{shape:?} {number} {what}").as_bytes(), seed) as usize % of
        };
        let mut disturbance = D::None;
        if is_disturbed && number % 3 > 0 && !left.is_empty() {
            disturbance = left.swap_remove(draw("disturbance", left.len()));
        }
        let first = ["Ann", "José", "Wei", "Mary-Ann", "Oğuz"][draw("name", 5)];
        let last: String = number.to_string().bytes().map(|it| char::from(it + 49)).collect();
        let name = format!("{first} O'L{last}");
        let mut way = ["good", "half"][draw("way", 2)];
        let mut team = None;
        if matches!(disturbance, D::Partner | D::UnlistedPartner) {
            let is_free = |it: &&mut Student| it.disturbance == D::None && it.team.is_none();
            match all.iter_mut().rev().find(is_free) {
                // Moodle's id for a team may be that of any participant.
                Some(other) => {
                    (team, way) = (Some(number), other.way);
                    (other.team, other.disturbance) = (team, disturbance);
                }
                None => disturbance = D::None,
            }
        }
        all.push(Student { number, name, way, disturbance, team });
    }
    all
}

/// The name that the platform gives to a file of `student`, in an `attempt` on `day`.
fn name(
    shape: Shape,
    student: &Student,
    (attempt, day): (usize, u8),
    at: usize,
    own: &str,
) -> String {
    let (id, is_odd) = (student.id(), student.disturbance == D::OddId);
    let (login, name) =
        if is_odd { ("who".to_owned(), "Some Body") } else { (student.login(), &*student.name) };
    let team = student.team.map(|team| format!("Team_{team}"));
    match shape {
        S::Canvas => {
            let name = name.split(' ').rev().collect::<String>().replace(['\'', '-'], "");
            let late = if day > 1 { "_LATE" } else { "" };
            format!(
                "{}{late}_{id}_{}_{own}",
                team.unwrap_or(name).to_lowercase(),
                9000 + 2 * id + at
            )
        }
        S::Moodle => match student.team {
            Some(team) => format!("Team {team}_{}_assignsubmission_file/{own}", 499 + team),
            None => format!("{name}_{id}_assignsubmission_file/{own}"),
        },
        S::Gradescope => format!("submission_{id}{attempt}/{own}"),
        S::Blackboard => format!("Lab_3_{login}_attempt_2026-12-0{day}-0{attempt}-00-00_{own}"),
        S::Brightspace => format!("4{id}-77 - {name} - Dec {day}, 2026 {attempt}00 AM/{own}"),
        S::Autolab => format!("{login}@example.edu_{}_{own}", attempt + 1),
        S::Folders | S::Repositories if attempt == 9 => format!("{login}/{own}"),
        S::Folders | S::Repositories => format!("{login}/old-{own}"),
    }
}

fn write_repository(dir: &TestDir, student: &Student) {
    let who = if student.disturbance == D::OddId { "who".to_owned() } else { student.login() };
    let who = &format!("lab3-{who}");
    let time = &format!("0{}T09:00", student.day());
    commit(dir, who, &[("01T01:00", "bad")]);
    if matches!(student.disturbance, D::Merged | D::OnABranch) {
        git(dir, who, "checkout -q -b work", time);
        commit(dir, who, &[(time, student.way)]);
        git(dir, who, "checkout -q -", time);
        git(dir, who, "commit -q --allow-empty -m notes", "01T20:00");
    } else {
        commit(dir, who, &[(time, student.way)]);
    }
    if student.disturbance == D::Merged {
        git(dir, who, "merge -q --no-edit work", "09T09:00");
    }
}

/// Writes the download, the list and the settings. Returns the command that grades them.
fn write_class(dir: &TestDir, shape: Shape, students: &[Student]) -> String {
    for folder in ["class", "class-grades"] {
        let _ = std::fs::remove_dir_all(dir.path(folder));
    }
    let (mut files, mut metadata, mut teams) = (Vec::new(), String::new(), Vec::new());
    for student in students.iter().filter(|it| it.disturbance != D::Absent) {
        if shape == S::Repositories {
            write_repository(dir, student);
            continue;
        } else if student.team.is_some_and(|team| teams.contains(&team)) {
            continue;
        }
        teams.extend(student.team);
        let mut attempts = vec![((9, student.day()), student.files(shape))];
        if student.disturbance == D::Resubmitted {
            attempts.push(((8, 1), file("lab.zip", zip(&[package("", "bad")]))));
        }
        for (when, own) in attempts {
            for (at, (own, content)) in own.into_iter().enumerate() {
                files.push((format!("class/{}", name(shape, student, when, at, &own)), content));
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
    let late = if matches!(shape, S::Autolab | S::Folders) { "" } else { LATE };
    let settings = file("grader.toml", format!("starter = 'starter'\n{late}"));
    put(
        dir,
        &[files, settings, package("starter/", "bad"), file("list.csv", list(shape, students))],
    );
    let platform = if shape == S::Moodle { "moodle" } else { "canvas" };
    format!("class class --count 1 --list list.csv --export {platform}")
}

fn list(shape: Shape, students: &[Student]) -> String {
    let mut text = String::from(if shape == S::Moodle {
        "Identifier,Full name,Status,Group,Grade,Maximum grade,Last modified (submission)\n"
    } else {
        "Student,ID,SIS User ID,SIS Login ID,Section,group,Lab 3 (802)\nPoints Possible,,,,,,100\n"
    });
    for student in students {
        let team = student.team.filter(|_| student.disturbance == D::Partner);
        let team = team.map_or(String::new(), |team| format!("Team {team}"));
        let (id, name, login) = (student.id(), &student.name, student.login());
        let time = format!("\"{} December 2026, 9:00 AM\"", student.day());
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

fn check(shape: Shape) {
    let dir = dir_with_toolkit();
    let classes = std::env::var("LAB_CLASSES").map_or(1, |it| it.parse().expect("a number"));
    let size = if shape == S::Repositories && classes == 1 { 20 } else { 300 };
    let ordinary = write_class(&dir, shape, &students(shape, 0, size, false));
    said(&dir, &format!("{ordinary} --no-run"), 0);
    for seed in 0..classes {
        let students = students(shape, seed, if shape == S::Repositories { 8 } else { 12 }, true);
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
            S::Moodle => {
                moodle_imports(&dir, 100.0).iter().map(|(id, it)| (id.to_string(), *it)).collect()
            }
            _ => canvas_imports(&dir).1,
        };
        for student in &students {
            let (id, what) = (student.id().to_string(), student.disturbance);
            let may_be_absent = match what {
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
                    assert!((grade - student.grade()).abs() < 0.01, "{id}, {what:?}, {context}");
                }
                None => assert!(may_be_absent && is_held, "{id}, {what:?}, is held; {context}"),
            }
        }
    }
}

macro_rules! shapes {
    ($($test:ident: $shape:expr,)*) => {$(
        #[test]
        #[ignore = "slow"]
        fn $test() {
            check($shape);
        }
    )*};
}

shapes! {
    canvas_gets_true_grades_or_none: S::Canvas,
    moodle_gets_true_grades_or_none: S::Moodle,
    gradescope_gives_true_grades_or_none: S::Gradescope,
    blackboard_gives_true_grades_or_none: S::Blackboard,
    brightspace_gives_true_grades_or_none: S::Brightspace,
    autolab_gives_true_grades_or_none: S::Autolab,
    folders_give_true_grades_or_none: S::Folders,
    repositories_give_true_grades_or_none: S::Repositories,
}

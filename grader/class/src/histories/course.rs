//! A course as it really is, and the files that its platform makes of it.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;

use super::stand_in::library;

pub(crate) const MANIFEST: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";
pub(super) const NAMES: [&str; 4] = ["Ann Lee", "Bob Ohm", "Cyd Wulf", "Dee Fox"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Platform {
    Canvas,
    Moodle,
    Gradescope,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Work {
    /// Different for each upload of a history.
    pub(super) version: usize,
    pub(super) passes: usize,
    pub(super) days_late: usize,
    /// Whether it came from an account that is on no list.
    pub(super) is_private: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Student {
    pub(super) is_enrolled: bool,
    pub(super) has_left: bool,
    /// The last upload counts.
    pub(super) uploads: Vec<Work>,
    /// The upload whose time the exceptions have.
    pub(super) timed: Option<Work>,
    /// The version for which the exceptions set points, and those points.
    pub(super) decided: Option<(usize, f64)>,
    pub(super) repair: Option<super::repairs::Repair>,
    /// The platform's grade for each lab.
    pub(super) grades: BTreeMap<usize, f64>,
    /// Whether the grade for today's lab was entered by hand, and must stay.
    pub(super) has_own_grade: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Course {
    pub(super) platform: Platform,
    /// Lab `n` is due on the first of the month `n`.
    pub(super) lab: usize,
    /// The points of the first test; the second has one.
    pub(super) points: usize,
    pub(super) students: [Student; NAMES.len()],
}

impl Course {
    /// The platform's id of a student. Moodle has others for each assignment.
    pub(super) fn id(&self, at: usize) -> usize {
        501 + at + if self.platform == Platform::Moodle { 10 * self.lab } else { 0 }
    }

    /// The true grade of a student, of 100.
    pub(super) fn grade(&self, at: usize) -> f64 {
        let (student, of) = (&self.students[at], self.points as f64 + 1.0);
        let Some(work) = student.counting() else { return 0.0 };
        let earned = [0.0, of - 1.0, of][work.passes] * (1.0 - 0.1 * work.days_late as f64);
        let decided = student.decided.filter(|(version, _)| *version == work.version);
        100.0 * decided.map_or(earned, |(_, points)| points) / of
    }

    fn time(&self, work: &Work) -> String {
        format!("2026-0{}-0{} 10:{:02}:00", self.lab, 1 + work.days_late, work.version)
    }

    /// Writes the download, the settings and the exceptions.
    pub(super) fn write_files(&self) {
        let _ = fs::remove_dir_all("class");
        let (mut metadata, mut exceptions) = (String::new(), "id,submitted,points\n".to_owned());
        for (at, student) in self.students.iter().enumerate() {
            // Gradescope has the last upload of each account.
            let last_of = |is_private| student.uploads.iter().rfind(|w| w.is_private == is_private);
            for work in [false, true].into_iter().filter_map(last_of) {
                let folder = format!("class/{}", self.folder(at, work));
                fs::create_dir_all(format!("{folder}/src")).expect("a folder");
                write(&format!("{folder}/Cargo.toml"), MANIFEST);
                write(&format!("{folder}/src/lib.rs"), &library(work.passes, work.version));
                let (name, email) = if work.is_private {
                    (format!("Private {at}"), format!("p{at}@example.org"))
                } else {
                    (NAMES[at].to_owned(), format!("s{at}@example.edu"))
                };
                let _ = writeln!(
                    metadata,
                    "submission_{}:\n  :submitters:\n  - :name: {name}\n    :email: {email}\n  \
                     :created_at: {} Z",
                    work.version,
                    self.time(work)
                );
            }
            if student.timed.is_some() || student.decided.is_some() {
                let time = student.timed.map(|work| self.time(&work)).unwrap_or_default();
                let points = student.decided.map(|(_, points)| points.to_string());
                let _ =
                    writeln!(exceptions, "{},{time},{}", self.id(at), points.unwrap_or_default());
            }
        }
        if self.platform == Platform::Gradescope {
            write("class/submission_metadata.yml", &metadata);
        }
        write("exceptions.csv", &exceptions);
        let (lab, points) = (self.lab, self.points);
        let late = format!("due = '2026-0{lab}-01 23:59'\ntime-zone = 'UTC'\npenalty = 10");
        write("grader.toml", &format!("[late]\n{late}\n[points.tests]\n's/one' = {points}\n"));
    }

    fn folder(&self, at: usize, work: &Work) -> String {
        let (id, name, version) = (self.id(at), NAMES[at], work.version);
        match self.platform {
            Platform::Canvas => {
                let name = name.split(' ').rev().collect::<String>().to_lowercase();
                let late = if work.days_late > 0 { "_LATE" } else { "" };
                format!("{name}{late}_{id}_{}_raft", 9000 + version)
            }
            Platform::Moodle => format!("{name}_{id}_assignsubmission_file"),
            Platform::Gradescope => format!("submission_{version}"),
        }
    }

    /// Writes the gradebook or the worksheet as it is now.
    pub(super) fn write_list(&self) {
        let for_labs =
            |cell: &dyn Fn(usize) -> String| (1..=self.lab).map(cell).collect::<Vec<_>>().join(",");
        let mut text = if self.platform == Platform::Moodle {
            "Identifier,Full name,Status,Grade,Maximum grade,Last modified (submission)\n"
                .to_owned()
        } else {
            let labs = for_labs(&|lab| format!("Lab {lab} ({lab})"));
            let maxima = for_labs(&|_| "100".to_owned());
            format!("Student,ID,SIS Login ID,Section,{labs}\nPoints Possible,,,,{maxima}\n")
        };
        for (at, student) in self.students.iter().enumerate().filter(|(_, one)| one.is_enrolled) {
            let (id, name) = (self.id(at), NAMES[at]);
            let grade = |lab| student.grades.get(&lab).map(f64::to_string).unwrap_or_default();
            let _ = if self.platform == Platform::Moodle {
                let status = match student.uploads.last().map(|work| work.days_late) {
                    None => "No submission",
                    Some(0) => "Submitted for grading",
                    Some(_) => "Submitted for grading - 10 hours late",
                };
                let time = student.uploads.last().map_or("-".to_owned(), |work| self.time(work));
                writeln!(text, "Participant {id},{name},{status},{},100,{time}", grade(self.lab))
            } else {
                writeln!(text, "{name},{id},s{at},A,{}", for_labs(&grade))
            };
        }
        write("list.csv", &text);
    }
}

fn write(file: &str, text: &str) {
    fs::write(file, text).expect("written");
}

//! Models the true state of a simulated course, and writes the files that its learning platform
//! would produce.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;

use testkit::class::{canvas_file_name, moodle_folder_name};

use crate::simulation::{write, write_package};

pub(crate) const MANIFEST: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";
pub(super) const NAMES: [&str; 4] = ["Ann Lee", "Bob Ohm", "Cyd Wulf", "Dee Fox"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Platform {
    Canvas,
    Moodle,
    Gradescope,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Upload {
    /// A number that is unique to this upload within one test history.
    pub(super) version: usize,
    pub(super) passes: usize,
    pub(super) days_late: usize,
    /// Whether the upload came from a private account that is not on the student list.
    pub(super) is_private: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Student {
    pub(super) is_enrolled: bool,
    pub(super) has_left: bool,
    /// The student's uploads, oldest first. The last upload is graded.
    pub(super) uploads: Vec<Upload>,
    /// The upload whose submission time is specified in the exceptions table.
    pub(super) timed_upload: Option<Upload>,
    /// The upload version for which the exceptions table sets the points, and the number of points.
    pub(super) manual_points: Option<(usize, f64)>,
    pub(super) repair: Option<super::repairs::Repair>,
    /// The student's grades in the platform's gradebook, keyed by lab number.
    pub(super) grades: BTreeMap<usize, f64>,
    /// Whether the grade for the current lab was entered by hand on the platform. An export must
    /// not overwrite such a grade.
    pub(super) has_manual_grade: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Course {
    pub(super) platform: Platform,
    /// The number of the current lab. Lab `n` is due on the first day of month `n`.
    pub(super) lab: usize,
    /// The points for the first test. The second test is worth one point.
    pub(super) first_test_points: usize,
    pub(super) students: [Student; NAMES.len()],
}

impl Course {
    /// Returns the platform's ID for the student at `index`. Moodle uses different IDs for each
    /// assignment.
    pub(super) fn platform_id(&self, index: usize) -> usize {
        501 + index + if self.platform == Platform::Moodle { 10 * self.lab } else { 0 }
    }

    /// Returns the correct grade of the student at `index`, on a scale from 0 to 100.
    pub(super) fn expected_grade(&self, index: usize) -> f64 {
        let (student, full_score) = (&self.students[index], self.first_test_points as f64 + 1.0);
        let Some(work) = student.graded_upload() else { return 0.0 };
        let earned =
            [0.0, full_score - 1.0, full_score][work.passes] * (1.0 - 0.1 * work.days_late as f64);
        let manual_points = student.manual_points.filter(|(version, _)| *version == work.version);
        100.0 * manual_points.map_or(earned, |(_, points)| points) / full_score
    }

    fn upload_time(&self, work: &Upload) -> String {
        format!("2026-0{}-0{} 10:{:02}:00", self.lab, 1 + work.days_late, work.version)
    }

    /// Writes the download, `grader.toml` and the exceptions table to the current directory.
    pub(super) fn write_files(&self) {
        let _ = fs::remove_dir_all("class");
        let (mut metadata, mut exceptions) = (String::new(), "id,submitted,points\n".to_owned());
        for (index, student) in self.students.iter().enumerate() {
            // Write only the last upload of each account, because a Gradescope download contains
            // only that upload.
            let last_of =
                |is_private| student.uploads.iter().rfind(|upload| upload.is_private == is_private);
            for work in [false, true].into_iter().filter_map(last_of) {
                let folder = format!("class/{}", self.upload_folder(index, work));
                write_package(folder, work.passes, work.version);
                let (name, email) = if work.is_private {
                    (format!("Private {index}"), format!("p{index}@example.org"))
                } else {
                    (NAMES[index].to_owned(), format!("s{index}@example.edu"))
                };
                let _ = writeln!(
                    metadata,
                    "submission_{}:\n  :submitters:\n  - :name: {name}\n    :email: {email}\n  \
                     :created_at: {} Z",
                    work.version,
                    self.upload_time(work)
                );
            }
            if student.timed_upload.is_some() || student.manual_points.is_some() {
                let time = student.timed_upload.map_or_default(|work| self.upload_time(&work));
                let points = student.manual_points.map(|(_, points)| points.to_string());
                let _ = writeln!(
                    exceptions,
                    "{},{time},{}",
                    self.platform_id(index),
                    points.unwrap_or_default()
                );
            }
        }
        if self.platform == Platform::Gradescope {
            write("class/submission_metadata.yml", &metadata);
        }
        write("ex.csv", &exceptions);
        let (lab, points) = (self.lab, self.first_test_points);
        let late = format!("due = '2026-0{lab}-01 23:59'\ntime-zone = 'UTC'\npenalty = 10");
        write("grader.toml", &format!("[late]\n{late}\n[points.tests]\n's/one' = {points}\n"));
    }

    fn upload_folder(&self, index: usize, work: &Upload) -> String {
        let (id, name, version) = (self.platform_id(index), NAMES[index], work.version);
        match self.platform {
            Platform::Canvas => {
                let owner: String = name.split(' ').rev().collect();
                canvas_file_name(&owner, work.days_late > 0, id, 9000 + version, "raft")
            }
            Platform::Moodle => moodle_folder_name(name, id),
            Platform::Gradescope => format!("submission_{version}"),
        }
    }

    /// Writes the current Canvas gradebook or Moodle worksheet to `list.csv`.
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
        for (index, student) in
            self.students.iter().enumerate().filter(|(_, student)| student.is_enrolled)
        {
            let (id, name) = (self.platform_id(index), NAMES[index]);
            let grade = |lab| student.grades.get(&lab).map_or_default(f64::to_string);
            let _ = if self.platform == Platform::Moodle {
                let status = match student.uploads.last() {
                    None => "No submission".to_owned(),
                    Some(work) if work.days_late == 0 => "Submitted for grading".to_owned(),
                    Some(work) => {
                        format!("Submitted for grading - {} days 10 hours late", work.days_late - 1)
                    }
                };
                let time =
                    student.uploads.last().map_or("-".to_owned(), |work| self.upload_time(work));
                writeln!(text, "Participant {id},{name},{status},{},100,{time}", grade(self.lab))
            } else {
                writeln!(text, "{name},{id},s{index},A,{}", for_labs(&grade))
            };
        }
        write("list.csv", &text);
    }
}

//! Implements the common backend traits for labs in Go.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use confine::walk;
use grader_base::interface::{Build, Buildable, Find, List};
use protocol::Catalogue;
use reports::model::TestReport;
use sha2::Sha256;

use crate::build::{self, GoBuilder};
use crate::exit::Result;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::harness::{Harness, Needs};
use crate::plan::course::Course;
use crate::plan::package::GoPackage;
use crate::plan::{handed_in, is_test};
use handin::Found;

impl Buildable for GoPackage {
    fn path(&self) -> &Path {
        &self.folder
    }

    fn hash(&self, hash: &mut Sha256) {
        build::hash(self, hash);
    }

    fn is_rejected(&self) -> bool {
        build::is_rejected(self)
    }

    fn options(&self) -> Vec<OsString> {
        let mut arguments = vec!["-S".into(), (&self.folder).into()];
        arguments.extend(
            self.course.iter().flat_map(|course| ["--tests".into(), (&course.folder).into()]),
        );
        arguments.extend(self.race.then(|| "--race".into()));
        arguments
    }

    fn has_contracts(&self) -> bool {
        false
    }

    fn has_date(&self) -> bool {
        true
    }

    fn is_the_courses(&self) -> bool {
        if !self.labs.is_empty() {
            return self.labs.iter().all(Self::is_the_courses);
        }
        let Some(course) = &self.course else { return false };
        let is_same = |name: &Path| {
            let submitted_text = files::text(&self.folder.join(name), SETTINGS_CAP, Links::Refused);
            let course_text = fs::read_to_string(course.folder.join(&course.package).join(name));
            submitted_text.is_ok_and(|submitted| {
                course_text.is_ok_and(|original| submitted.lines().eq(original.lines()))
            })
        };
        let mut names = walk::entries(&self.folder).map(|entry| entry.relative);
        names
            .all(|file| file.extension() != Some("go".as_ref()) || is_test(&file) || is_same(&file))
    }
}

impl<S: From<GoPackage>> Find<S> for Course {
    fn is_submission(&self, folder: &Path) -> bool {
        handed_in::is_package(folder)
    }

    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<S>> {
        let found = handed_in::all(folder, root, self, depth + 1);
        found.into_iter().map(|entry| entry.map(S::from)).collect()
    }
}

impl Build<GoPackage> for GoBuilder<'_> {
    fn build(&self, package: &GoPackage, needs: Needs<'_>) -> Result<Harness> {
        self.harness(package, needs.suites)
    }

    fn trial(&self, _: &GoPackage, _: &str) -> Result<()> {
        self.trial()
    }
}

/// The tests of a Go course, together with the builder for the course's submissions.
pub struct CourseTests<'a> {
    /// The course's tests and the other files that it hands out.
    pub course: &'a Course,
    /// The builder that all submissions share.
    pub builder: GoBuilder<'a>,
}

impl List for CourseTests<'_> {
    fn suites(&self) -> Result<Catalogue> {
        self.builder.suites(self.course)
    }

    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        self.builder.terms(self.course)
    }

    fn folder(&self) -> Option<&Path> {
        Some(&self.course.folder)
    }

    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String) {
        let files = self.course.sources().unwrap_or_default().into_iter();
        let files = files.map(|(file, text)| (self.course.folder.join(file), text));
        (files.collect(), format!("func {}(", test.course_name))
    }
}

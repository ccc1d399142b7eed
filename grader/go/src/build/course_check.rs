//! Validates a course's files without a submission, and lists the suites of the course's tests.

use std::path::PathBuf;
use std::sync::{Once, PoisonError};

use protocol::Catalogue;

use super::lab::Lab;
use super::{GoBuilder, errors, runtime};
use crate::exit::{Result, Stop};
use crate::plan::course::Course;
use crate::plan::package::GoPackage;
use crate::terminal::{self, Activity};

impl GoBuilder<'_> {
    /// Validates the course's files, and returns the suites of the course's tests.
    ///
    /// Prints a warning if the Go version is untested, because the course staff does not read each
    /// student's report.
    pub fn suites(&self, course: &Course) -> Result<Catalogue> {
        static WARNED: Once = Once::new();
        if let Some(remark) =
            runtime::untested_version_note(&self.toolchain, self.patched_runtime.is_some())
        {
            WARNED.call_once(|| terminal::warn(&remark));
        }
        course.each().iter().try_for_each(|lab| self.check_course(lab, &mut Activity::unseen()))?;
        if course.labs.is_empty() {
            self.catalogue(&self.inspect_tests(read_course_lab(course)?)?)
        } else {
            self.combined_suites(course)
        }
    }

    /// Validates the course's files by compiling them without a submission.
    ///
    /// Fails if the course's files already contain the code that students must write, for example
    /// an unchanged copy of the starter code. Such files would replace the students' work. Also
    /// warns about each file that seems to be left over from the starter code.
    pub(super) fn check_course(&self, course: &Course, activity: &mut Activity) -> Result<()> {
        let checked = || self.checked_packages.lock().unwrap_or_else(PoisonError::into_inner);
        if checked().contains(&course.package) {
            return Ok(());
        }
        let lab = read_course_lab(course)?;
        let stage = self.create_stage()?;
        let judge = self.ensure_judge(activity)?;
        activity.at("compiling the course's tests");
        let lab = self.inspect_lab(lab, false)?;
        let mut outcome = self.compile(&lab, stage.path(), &judge)?;
        outcome.errors = errors::normalize(&outcome.errors, true);
        let course_error = errors::find_course_error(&outcome.errors, &lab, course);
        if let Some(reason) =
            course_error.or_else(|| lab.complete_package_error(&outcome.errors, course))
        {
            let folder = course.folder.display();
            return Err(Stop::usage(format!(
                "cannot use the course's tests in `{folder}`: {reason}"
            )));
        }
        if outcome.is_ok || errors::are_starter_errors(&outcome.errors) {
            return Err(Stop::usage(format!(
                "the folder with the course's tests, `{}`, also contains the code that students \
                 must write. That code would replace each student's work. {}",
                course.folder.display(),
                course.starter_removal_advice(&course.package)
            )));
        }
        for file in course.skeletons().keys() {
            terminal::warn(&format!(
                "the course's file `{}` looks like starter code, but it replaces each student's \
                 file with the same name. If students write this file, remove it from the course's \
                 folder",
                course.folder.join(file).display()
            ));
        }
        checked().push(course.package.clone());
        Ok(())
    }
}

/// Reads a lab that consists only of the course's files, without a submission.
pub(super) fn read_course_lab(course: &Course) -> Result<Lab> {
    let empty_package = GoPackage::new(PathBuf::new(), None, Some(course.clone()));
    Lab::read(&empty_package).map_err(Stop::usage)
}

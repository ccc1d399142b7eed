//! Implements the test steps in which the instructor repairs (edits) an upload, or regrades the
//! class into a new folder.

use std::fs;
use std::path::Path;

use reports::class::Class;

use super::History;
use super::course::{Student, Upload};
use super::fake_examiner::library_source;
use crate::simulation::replace_files;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Repair {
    /// The original upload that the instructor repaired.
    original: Upload,
    passes: usize,
    /// The version number of the upload that this repair replaces in grading.
    replaced_version: usize,
}

impl Student {
    /// Returns the student's last upload. If a repair replaces that upload, the returned upload has
    /// the repair's number of passing tests and days late.
    pub(super) fn graded_upload(&self) -> Option<Upload> {
        let last = *self.uploads.last()?;
        let Some(repair) = self.repair.filter(|repair| repair.replaced_version == last.version)
        else {
            return Some(last);
        };
        // A submission time in the exceptions table overrides any other time.
        let days_late =
            if self.timed_upload == Some(last) { last } else { repair.original }.days_late;
        Some(Upload { passes: repair.passes, days_late, ..last })
    }

    /// Answers the grader's question about which to grade, the repair or the last upload. Chooses
    /// the repair only if it passes at least as many tests as the upload. If the repair is chosen,
    /// records that it replaces the last upload.
    pub(super) fn choose_repair(&mut self) -> &'static str {
        match (&mut self.repair, self.uploads.last()) {
            (Some(repair), Some(last))
                if repair.passes >= last.passes
                    && !last.is_private
                    && self.timed_upload.is_none_or(|work| work == repair.original) =>
            {
                repair.replaced_version = last.version;
                "repair"
            }
            _ => "accept",
        }
    }
}

impl History {
    /// Deletes any existing repair for the student at `index`. If `passes` is not 0, creates a new
    /// repair that passes that many tests. Does nothing in some cases, for example if the student
    /// has no upload or has used a private account.
    pub(super) fn repair(&mut self, index: usize, passes: usize) {
        let uploads = &self.course.students[index].uploads;
        let Some(&original) =
            uploads.last().filter(|_| uploads.iter().all(|upload| !upload.is_private))
        else {
            return;
        };
        // Repair only in the first lab, because in later labs a student may have rows from two
        // labs.
        let rows = self.summary.iter().flat_map(|class| &class.submissions);
        let mut student_rows =
            rows.filter(|row| self.course.lab == 1 && self.owner_index(row) == index);
        let Some(id) = student_rows.next().map(|row| row.id.clone()) else { return };
        let out = format!("grades-{}", self.out_number);
        let folder =
            Path::new(&out).join("repairs").join(class_import_export::files::folder_name(&id));
        let _ = fs::remove_dir_all(&folder);
        self.course.students[index].repair = None;
        if passes > 0 {
            let copied = self.run_class(&format!("--out {out} --repair {id}"));
            assert!(copied.is_some(), "{}", self.log);
            fs::write(folder.join("src/lib.rs"), library_source(passes, 0)).expect("written");
            self.course.students[index].repair =
                Some(Repair { original, passes, replaced_version: original.version });
        }
    }

    /// Changes a setting of the test runs. Returns the flag that regrades the class.
    pub(super) fn regrade(&mut self) -> String {
        self.regrade_count += 1;
        "--regrade".to_owned()
    }

    /// If `args` regrades the class, checks that `summary` has no new question for the instructor.
    /// The summary from before the regrading must already list each question. The check applies
    /// only to the first lab.
    pub(super) fn check_regrading(&self, args: &str, summary: &Class) {
        if args != "--regrade" || self.course.lab > 1 {
            return;
        }
        let earlier = format!("grades-{}/earlier", self.out_number);
        let earlier = Class::read(earlier.as_ref()).expect("a summary");
        for (question, _) in summary.questions() {
            let was_open = earlier
                .questions()
                .iter()
                .any(|(open_question, _)| open_question.id == question.id);
            assert!(was_open, "{}asked anew: {question:?}", self.log);
        }
    }
}

/// Copies the repairs from the grades folder `from` to the grades folder `to`.
pub(super) fn copy_repairs(from: &str, to: &str) {
    let [from, to] = [from, to].map(|out| Path::new(out).join("repairs"));
    if from.is_dir() {
        replace_files(&from, &to);
        fs::copy(from.with_extension("json"), to.with_extension("json")).expect("copied");
    }
}

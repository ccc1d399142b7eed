//! The steps in which the instructor repairs an upload, and regrades into another folder.

use std::fs;
use std::path::Path;

use reports::class::Class;

use super::course::{Student, Work};
use super::stand_in::library;
use super::{History, replace_files};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Repair {
    /// The upload that was repaired.
    of: Work,
    passes: usize,
    /// The version of the upload in whose place it counts.
    replaces: usize,
}

impl Student {
    /// The last upload, with the tests and the time of a repair that counts in its place.
    pub(super) fn counting(&self) -> Option<Work> {
        let last = *self.uploads.last()?;
        let Some(repair) = self.repair.filter(|repair| repair.replaces == last.version) else {
            return Some(last);
        };
        // An exception's time overrules any other.
        let days_late = if self.timed == Some(last) { last } else { repair.of }.days_late;
        Some(Work { passes: repair.passes, days_late, ..last })
    }

    /// The answer to the question whether the repair counts or the last upload: the better one.
    pub(super) fn choose_repair(&mut self) -> &'static str {
        match (&mut self.repair, self.uploads.last()) {
            (Some(repair), Some(last))
                if repair.passes >= last.passes
                    && !last.is_private
                    && self.timed.is_none_or(|work| work == repair.of) =>
            {
                repair.replaces = last.version;
                "repair"
            }
            _ => "accept",
        }
    }
}

impl History {
    /// Withdraws the repair of the student `at`, and makes one that `passes` tests, if any.
    pub(super) fn repair(&mut self, at: usize, passes: usize) {
        let uploads = &self.course.students[at].uploads;
        let Some(&of) = uploads.last().filter(|_| uploads.iter().all(|it| !it.is_private)) else {
            return;
        };
        // After the first lab, a student may have rows for two.
        let rows = self.summary.iter().flat_map(|class| &class.submissions);
        let mut own = rows.filter(|row| self.course.lab == 1 && self.owner(row) == at);
        let Some(id) = own.next().map(|row| row.id.clone()) else { return };
        let out = format!("grades-{}", self.out);
        let folder = Path::new(&out).join("repairs").join(grader_intake::files::folder_name(&id));
        let _ = fs::remove_dir_all(&folder);
        self.course.students[at].repair = None;
        if passes > 0 {
            let copied = self.class(&format!("--out {out} --repair {id}"));
            assert!(copied.is_some(), "{}", self.log);
            fs::write(folder.join("src/lib.rs"), library(passes, 0)).expect("written");
            self.course.students[at].repair = Some(Repair { of, passes, replaces: of.version });
        }
    }

    /// Goes on in another folder, and returns the words that take the last one over.
    pub(super) fn regrade(&mut self) -> String {
        self.out += 1;
        format!("--take-over grades-{}", self.out - 1)
    }

    /// A call with `words` that take a folder over raises no question that was not open there.
    pub(super) fn check_regrading(&self, words: &str, summary: &Class) {
        let earlier = words.strip_prefix("--take-over ").filter(|_| self.course.lab == 1);
        let Some(earlier) = earlier else { return };
        let earlier = Class::read(earlier.as_ref()).expect("a summary");
        for (question, _) in summary.questions() {
            let was_open = earlier.questions().iter().any(|(open, _)| open.id == question.id);
            assert!(was_open, "{}asked anew: {question:?}", self.log);
        }
    }
}

/// Gives the folder of reports `to` the repairs of `from`.
pub(super) fn copy(from: &str, to: &str) {
    let [from, to] = [from, to].map(|out| Path::new(out).join("repairs"));
    if from.is_dir() {
        replace_files(&from, &to);
        fs::copy(from.with_extension("json"), to.with_extension("json")).expect("copied");
    }
}

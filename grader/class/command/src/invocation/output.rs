//! Writes the rows, the summary and the exports of a class that is being graded.

use reports::class::{self, Class};
use reports::terminal::Options;

use super::Grading;
use crate::class::DecidedClass;
use crate::exit::{Result, WRITE_FAILED};
use crate::export::Exports;
use crate::publish::Publisher;
use crate::terminal::{self, Screen};
use crate::{grace, overview, point_changes, removed_rows, summary};

impl Grading<'_> {
    /// Updates the rows that earlier invocations wrote.
    pub(super) fn update_rows(&mut self) -> Result<()> {
        let Self { invocation, class, journal, redactor, .. } = self;
        let publisher = Publisher { class, folders: invocation.folders, redactor };
        for grade in &class.decision.grades {
            if grade.points.is_none() {
                publisher.rescore_outdated(grade, journal)?;
            } else if journal.grades.get(&grade.row).is_some() {
                publisher.publish(grade, None, journal)?;
            }
        }
        Ok(())
    }

    /// Writes each row that has a grade and meets one of these conditions:
    ///
    /// - The row is selected.
    /// - The row was written before.
    /// - The row is the only row of a student who has a submission. This covers the teammates of
    ///   selected students.
    ///
    /// Returns `WRITE_FAILED` if a row could not be written.
    pub(super) fn write_rows(&mut self) -> Option<u8> {
        let Self { invocation, class, journal, redactor, selection } = self;
        let publisher = Publisher { class, folders: invocation.folders, redactor };
        let mut error_code = None;
        for rows in class.decision.grades.chunk_by(|grade, next| grade.student == next.student) {
            let is_only_submission = matches!(rows, [only] if only.has_package());
            for grade in rows.iter().filter(|grade| grade.points.is_some()) {
                let is_wanted = is_only_submission
                    || selection.includes(grade)
                    || journal.grades.get(&grade.row).is_some();
                if let Some(Err(stop)) = is_wanted.then(|| publisher.publish(grade, None, journal))
                {
                    terminal::warn(&format!(
                        "submission `{}` was not graded: {}",
                        grade.row, stop.message
                    ));
                    error_code = Some(WRITE_FAILED);
                }
            }
        }
        error_code
    }

    /// Builds the summary of the class, and updates the folders of the rows that are gone.
    pub(super) fn build_summary(&self) -> Result<Class> {
        let Self { invocation, class, journal, redactor, .. } = self;
        let folders = invocation.folders;
        let summary = summary::build(&Publisher { class, folders, redactor }, &journal.grades)?;
        let shown_ids = summary.submissions.iter().map(|row| &*row.id);
        let row_ids = shown_ids.chain(class.decision.grades.iter().map(|grade| &*grade.row));
        removed_rows::update_folders(folders.folder(), &journal.grades, &row_ids.collect())?;
        Ok(summary)
    }

    /// Writes and prints the summary of the class, and writes the exports. Returns `true` if an
    /// export has failed, or lacks a student who still needs a grade.
    pub(super) fn write_summary(&mut self, summary: &mut Class) -> Result<bool> {
        let folders = self.invocation.folders;
        let exports = Exports::generate(&self.class, summary, folders);
        let DecidedClass { plan, state, decision, .. } = &mut self.class;
        if let Ok(exports) = &exports {
            exports.put_under_review(summary);
        }
        state.answers.record_combined(decision.shared.clone());
        state.answers.save(&plan.out_folder)?;
        summary::write(summary, folders, plan.html)?;
        let options = Options { width: Screen::Stdout.width(), color: true };
        let out = overview::shown(folders.folder());
        let changes = plan.summary.as_ref().and_then(|old| point_changes::describe(old, summary));
        let changes = changes.unwrap_or_default();
        let text = class::to_text(summary, options);
        Screen::Stdout.print(&format!(
            "\n{text}{changes}the reports, summary.csv and summary.json are in `{out}`\n"
        ))?;
        if let Some(message) = grace::describe_changes(plan, summary) {
            terminal::warn(&message);
        }
        let exports = exports?;
        exports.write(folders, &mut state.facts)?;
        if !plan.explain.is_empty() {
            Screen::Stdout.print("\n")?;
            summary::print_explanations(summary, &plan.explain)?;
        }
        Ok(exports.is_unfinished())
    }
}

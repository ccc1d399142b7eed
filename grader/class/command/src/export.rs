//! Writes the grades and feedback of a class in the formats that learning platforms import.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use class_import_export::answers::Answers;
use class_import_export::export::feedback::Feedback;
use class_import_export::export::{Circumstances, Export, OLD_SUFFIX, Omission};
use class_import_export::facts::Facts;
use class_import_export::platforms::{self, Importer};
use class_late_work::lateness::days_after;
use class_ledger::policy::{Policy, Student};
use protocol::cut;
use reports::Shard;
use reports::class::Class;
use reports::units::plural;

use crate::class::DecidedClass;
use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::overview::shown;
use crate::plan::ClassPlan;
use crate::terminal::{self, Screen};
use crate::{feedback, questions};

/// If work gets points after this many late days, the course accepts late work without a limit.
const UNLIMITED_LATE_DAYS: u64 = 365;

/// Returns the names of all files that an export can have.
fn file_names(importer: &Importer) -> impl Iterator<Item = String> {
    [importer.file()].into_iter().chain(feedback::file_names(importer))
}

/// Renames the exported files in the grades folder `out`. If this invocation fails or is killed,
/// nobody can then import a file that does not follow from the current inputs.
pub(crate) fn mark_as_outdated(out: &Path) -> Result<()> {
    let mut files = platforms::importers().into_iter().flat_map(file_names);
    files.try_for_each(|file| feedback::rename_outdated(&out.join(file)))
}

/// Repeats the previous invocation's gradebook exports in memory, so that they ask their questions
/// for the instructor again. The `--answer` flags of this invocation can then answer those
/// questions.
pub(crate) fn repeat_export_questions(plan: &ClassPlan, facts: &Facts, answers: &Answers) {
    let Some(class) = &plan.summary else { return };
    answers.ask_again(class.submissions.iter().flat_map(|row| &row.questions), || {
        for importer in platforms::importers() {
            // Ignore the error, because a failed export has no questions. The error is reported
            // later, when this invocation exports the grades.
            let _ =
                importer.export_after(class, &circumstances(plan, BTreeSet::new()), facts, answers);
        }
    });
}

fn circumstances(plan: &ClassPlan, may_still_submit: BTreeSet<String>) -> Circumstances {
    Circumstances { has_suite_points: !plan.scoring.scheme.suites.is_empty(), may_still_submit }
}

/// Returns the IDs of the students whose deadline or late days had not ended when the download was
/// made.
fn students_who_may_still_submit(plan: &ClassPlan, policy: &Policy) -> BTreeSet<String> {
    let Some(late) = policy.late.as_ref().filter(|_| !plan.accept_missing) else {
        return BTreeSet::new();
    };
    let downloaded = policy.downloaded.unwrap_or(policy.now);
    let gets_points = |days_late: u64| late.cost(days_late).off < 1.0;
    let may_submit = |student: &&Student| {
        let due = student.exception.due.as_ref().or(student.listing.due.as_ref());
        let due = due.unwrap_or(&late.due);
        if downloaded <= due.timestamp() {
            // An extension that is still running has its own question.
            return *due <= late.due || due.timestamp() <= policy.now;
        }
        let grace_days = policy.grace_left_in_lab(student, student.grace.days);
        gets_points(days_after(downloaded, due).saturating_sub(grace_days))
            && !gets_points(UNLIMITED_LATE_DAYS)
    };
    policy.students.iter().filter(may_submit).map(|student| student.id.clone()).collect()
}

/// The exports that were requested, or that an earlier invocation wrote. Each entry contains the
/// new content of the export, or the error that prevents the export.
pub(crate) struct Exports(
    Vec<(&'static Importer, class_import_export::Result<(Export, Feedback)>)>,
);

impl Exports {
    /// Generates the exports for `summary`. Also stores in `summary` which gradebook column was
    /// chosen for the assignment. The choice must be remembered, because that column will already
    /// contain grades in the next gradebook download.
    pub(crate) fn generate(
        class: &DecidedClass,
        summary: &mut Class,
        folders: &ReportFolders,
    ) -> Result<Self> {
        let DecidedClass { plan, state, policy, .. } = class;
        let circumstances = circumstances(plan, students_who_may_still_submit(plan, policy));
        let mut exports = Vec::new();
        for importer in platforms::importers() {
            let is_wanted = plan.shard == Shard::ALL
                && plan.exports.iter().any(|other| other.name == importer.name);
            if !is_wanted && !folders.folder().join(importer.old_file()).is_file() {
                continue;
            }
            let export =
                importer.export_after(summary, &circumstances, &state.facts, &state.answers);
            let export = if is_wanted { Ok(export?) } else { export };
            if let (true, Ok(export)) = (importer.lists_all_assignments, &export) {
                summary.assignment.get_or_insert_with(|| export.column.clone());
            }
            let with_feedback = |mut export: Export| {
                let feedback = export.add_feedback(summary, folders.folder());
                (export, feedback)
            };
            exports.push((importer, export.map(with_feedback)));
        }
        Ok(Self(exports))
    }

    fn successful(&self) -> impl Iterator<Item = &Export> {
        self.0.iter().filter_map(|(_, export)| Some(&export.as_ref().ok()?.0))
    }

    /// Returns whether an export has failed, or lacks a student who still needs a grade.
    pub(crate) fn is_unfinished(&self) -> bool {
        let mut reasons = self.successful().flat_map(|export| export.left_out.keys());
        reasons.any(|reason| reason.is_unfinished()) || self.successful().count() < self.0.len()
    }

    /// Attaches the exports' questions for the instructor to the affected rows of `class`, and
    /// marks those rows for the instructor's review.
    pub(crate) fn put_under_review(&self, class: &mut Class) {
        for row in &mut class.submissions {
            if let Some(question) =
                self.successful().find_map(|export| export.questions.get(&row.id))
            {
                *row = questions::attach_to_row(row.clone(), vec![question.clone()]);
            }
        }
    }

    /// Writes the export files, and records the exported grades in `facts`.
    pub(crate) fn write(&self, folders: &ReportFolders, facts: &mut Facts) -> Result<()> {
        for (importer, export) in &self.0 {
            let (export, feedback_files) = match export {
                Ok(content) => content,
                Err(error) => {
                    terminal::warn(&format!(
                        "the export could not be updated: {error}. If you no longer need this \
                         export, delete its outdated file `{}`",
                        folders.folder().join(importer.old_file()).display()
                    ));
                    continue;
                }
            };
            export.record_in(facts);
            facts.save()?;
            folders.write_summary(&importer.file(), &export.text)?;
            feedback::write_files(importer, feedback_files, folders)?;
            for file in file_names(importer) {
                let _ = fs::remove_file(folders.folder().join(file + OLD_SUFFIX));
            }
            Screen::Stdout.print(&describe(importer, export, folders.folder()))?;
            feedback::print_instructions(importer, feedback_files, folders)?;
        }
        Ok(())
    }
}

/// Returns the lines that tell the instructor what `export` contains, and how to import it.
fn describe(importer: &Importer, export: &Export, out: &Path) -> String {
    let platform = importer.platform;
    let scaled = export.scaled.map_or_default(|(from, to)| {
        format!(", scaled from a maximum of {from} points to the platform's maximum of {to}")
    });
    let next_step = match &export.corrected[..] {
        _ if export.grades == 0 => "There is nothing to import yet".to_owned(),
        [] => format!("Import this file into {platform}"),
        students => format!(
            "If you have imported an earlier export, first download the grading worksheet again, \
             and run this command with the new worksheet. Otherwise {platform} skips the \
             corrected grades of {}",
            cut(&students.join(", "))
        ),
    };
    let mut lines = vec![format!(
        "wrote {} to the column `{}` of `{}`{scaled}. {next_step}",
        plural(export.grades, "grade"),
        export.column,
        shown(&out.join(importer.file())),
    )];
    for (reason, ids) in &export.left_out {
        // The questions already list the students who are under review.
        let students = match reason {
            Omission::UnderReview => plural(ids.len() as u64, "student"),
            _ => cut(&ids.join(", ")),
        };
        lines.push(format!("no grade was exported for {students}: {reason}"));
    }
    if export.has_late_work {
        lines.push(format!(
            "the grades already follow your late rules. Keep \"{}\" turned off in {platform}, or \
             late students lose points twice",
            importer.late_penalty_setting
        ));
    }
    lines.join("\n") + "\n"
}

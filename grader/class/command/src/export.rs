//! Writes the grades and feedback of a class in the formats that learning platforms import.

use class_import_export::answers::Answers;
use class_import_export::export::Export;
use class_import_export::export::feedback::Feedback;
use class_import_export::facts::Facts;
use class_import_export::platforms::{self, Importer};
use reports::class::Class;
use reports::units::plural;

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::plan::ClassPlan;
use crate::terminal::{self, Screen};
use crate::{feedback, questions};

/// Repeats the previous invocation's gradebook exports in memory, so that they ask their questions
/// for the instructor again. The `--answer` flags of this invocation can then answer those
/// questions.
pub(crate) fn repeat_export_questions(plan: &ClassPlan, facts: &Facts, answers: &Answers) {
    let Some(class) = &plan.summary else { return };
    answers.ask_again(class.submissions.iter().flat_map(|row| &row.questions), || {
        for importer in platforms::importers()
            .into_iter()
            .filter(|importer| plan.out_folder.join(importer.file()).is_file())
        {
            // Ignore the error, because a failed export has no questions. The error is reported
            // later, when this invocation exports the grades.
            let _ = importer.export_after(class, facts, answers);
        }
    });
}

/// The exports that were requested or whose files already exist. Each entry contains the new
/// content of the export, or the error that prevents the export.
pub struct Exports(Vec<(&'static Importer, class_import_export::Result<(Export, Feedback)>)>);

impl Exports {
    /// Generates the exports for `class`. Also stores in `class` which gradebook column was chosen
    /// for the assignment. The choice must be remembered, because that column will already contain
    /// grades in the next gradebook download.
    pub fn generate(
        requested: &[&Importer],
        class: &mut Class,
        folders: &ReportFolders,
        facts: &Facts,
        answers: &Answers,
    ) -> Result<Self> {
        let mut exports = Vec::new();
        for importer in platforms::importers() {
            let is_wanted = requested.iter().any(|other| other.name == importer.name);
            if !is_wanted && !folders.folder().join(importer.file()).is_file() {
                // This export was not requested, and its file does not exist. Its old feedback
                // files will no longer be updated, so rename them to mark them as outdated.
                feedback::write_files(importer, &Feedback::default(), folders)?;
                continue;
            }
            let export = importer.export_after(class, facts, answers);
            let export = if is_wanted { Ok(export?) } else { export };
            if let (true, Ok(export)) = (importer.lists_all_assignments, &export) {
                class.assignment.get_or_insert_with(|| export.column.clone());
            }
            let with_feedback = |mut export: Export| {
                let feedback = export.add_feedback(class, folders.folder());
                (export, feedback)
            };
            exports.push((importer, export.map(with_feedback)));
        }
        Ok(Self(exports))
    }

    fn successful(&self) -> impl Iterator<Item = &Export> {
        self.0.iter().filter_map(|(_, export)| Some(&export.as_ref().ok()?.0))
    }

    /// Returns whether any export raised a question about the platform's gradebook that is still
    /// unanswered.
    pub fn has_questions(&self) -> bool {
        self.successful().any(|export| !export.questions.is_empty())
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
    pub fn write(&self, folders: &ReportFolders, facts: &mut Facts) -> Result<()> {
        for (importer, export) in &self.0 {
            let file = folders.folder().join(importer.file());
            let (export, feedback_files) = match export {
                Ok(content) => content,
                Err(error) => {
                    // Rename the old export file, because it may contain outdated grades.
                    if let Some(old) = feedback::rename_outdated(&file)? {
                        let old = old.display();
                        terminal::warn(&format!(
                            "the previous export file is outdated, and was renamed to `{old}`. A \
                             new export file could not be created: {error}"
                        ));
                    }
                    feedback::write_files(importer, &Feedback::default(), folders)?;
                    continue;
                }
            };
            folders.write_summary(&importer.file(), &export.text)?;
            export.record_in(facts);
            facts.save()?;
            feedback::write_files(importer, feedback_files, folders)?;
            export.warnings.iter().for_each(|warning| terminal::warn(warning));
            let scaled = export.scaled.map(|(from, to)| {
                format!(
                    ", scaled from a maximum of {from} points to the platform's maximum of {to}"
                )
            });
            let next_step = match export.grades {
                0 => "There is nothing to import yet".to_owned(),
                _ => format!("Import this file into {}", importer.platform),
            };
            Screen::Stdout.print(&format!(
                "wrote {} to the column `{}` of `{}`{}. {next_step}\n",
                plural(export.grades, "grade"),
                export.column,
                file.display(),
                scaled.unwrap_or_default(),
            ))?;
            feedback::print_instructions(importer, feedback_files, folders)?;
        }
        Ok(())
    }
}

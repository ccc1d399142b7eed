//! Writes a class's grades and feedback for the platforms that import them.

use grader_intake::answers::Answers;
use grader_intake::export::Export;
use grader_intake::export::feedback::Feedback;
use grader_intake::facts::Facts;
use grader_intake::platforms::{self, Importer};
use reports::class::Class;
use reports::units::plural;

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::plan::ClassPlan;
use crate::terminal::{self, Screen};
use crate::{feedback, questions};

/// Raises the questions of the last call's exports again, so that this call's answers reach them.
pub(crate) fn ask_again(plan: &ClassPlan, facts: &Facts, answers: &Answers) {
    let Some(class) = &plan.summary else { return };
    answers.ask_again(class.submissions.iter().flat_map(|row| &row.questions), || {
        for importer in
            platforms::importers().into_iter().filter(|one| plan.out.join(one.file()).is_file())
        {
            // An export that is refused has no questions, and this call's export says why.
            let _ = importer.export_after(class, facts, answers);
        }
    });
}

/// The files that are wanted or are there, each with its new content or why it can have none.
pub struct Exports(Vec<(&'static Importer, grader_intake::Result<(Export, Feedback)>)>);

impl Exports {
    /// Makes the exports of `class`. The class keeps the assignment that was chosen, since the next
    /// gradebook has grades in it.
    pub fn of(
        wanted: &[&Importer],
        class: &mut Class,
        folders: &ReportFolders,
        facts: &Facts,
        answers: &Answers,
    ) -> Result<Self> {
        let mut all = Vec::new();
        for importer in platforms::importers() {
            let is_wanted = wanted.iter().any(|other| other.name == importer.name);
            if !is_wanted && !folders.folder().join(importer.file()).is_file() {
                // Nothing keeps the feedback up to date once the export is removed.
                feedback::write(importer, &Feedback::default(), folders)?;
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
            all.push((importer, export.map(with_feedback)));
        }
        Ok(Self(all))
    }

    fn made(&self) -> impl Iterator<Item = &Export> {
        self.0.iter().filter_map(|(_, export)| Some(&export.as_ref().ok()?.0))
    }

    /// Whether any grade waits for an answer about what the platform has.
    pub fn has_questions(&self) -> bool {
        self.made().any(|export| !export.questions.is_empty())
    }

    /// Puts the rows of those grades under review.
    pub(crate) fn hold(&self, class: &mut Class) {
        for row in &mut class.submissions {
            if let Some(question) = self.made().find_map(|export| export.questions.get(&row.id)) {
                *row = questions::held(row.clone(), vec![question.clone()]);
            }
        }
    }

    /// Writes the files, and notes in `facts` what they hold.
    pub fn write(&self, folders: &ReportFolders, facts: &mut Facts) -> Result<()> {
        for (importer, export) in &self.0 {
            let file = folders.folder().join(importer.file());
            let (export, pages) = match export {
                Ok(made) => made,
                Err(why) => {
                    // It may have grades that are no longer true.
                    if let Some(old) = feedback::withdraw(&file)? {
                        let old = old.display();
                        terminal::warn(&format!("{old} is out of date and was renamed: {why}"));
                    }
                    feedback::write(importer, &Feedback::default(), folders)?;
                    continue;
                }
            };
            folders.write_summary(&importer.file(), &export.text)?;
            export.note(facts);
            facts.keep()?;
            feedback::write(importer, pages, folders)?;
            export.warnings.iter().for_each(|warning| terminal::warn(warning));
            let scaled =
                export.scaled.map(|(of, to)| format!(", scaled from {of} points to its {to}"));
            Screen::Stdout.print(&format!(
                "{} to import in {}, in the column `{}`{}\n",
                plural(export.grades, "grade"),
                file.display(),
                export.column,
                scaled.unwrap_or_default(),
            ))?;
            feedback::print(importer, pages, folders)?;
        }
        Ok(())
    }
}

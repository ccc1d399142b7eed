//! The platforms that import grades, as an enum.

use class_import_export::answers::Answers;
use class_import_export::export::Export;
use class_import_export::platforms::{self, Importer};
use reports::class::Class;

use crate::Result;
use crate::facts::Facts;

/// A platform that imports grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Gradebook {
    /// For Grades > Import
    Canvas,
    /// For an assignment's "Upload grading worksheet"
    Moodle,
}

impl Gradebook {
    /// All of them.
    pub const ALL: [Self; 2] = [Self::Canvas, Self::Moodle];

    /// The name of its file in the folder of the class's reports.
    pub fn file(self) -> &'static str {
        match self {
            Self::Canvas => "canvas.csv",
            Self::Moodle => "moodle.csv",
        }
    }

    /// The first file for `class`. It is refused unless the assignment, its maximum and the
    /// platform's ids are certain.
    pub fn export(self, class: &Class) -> Result<Export> {
        self.importer().export(class)
    }

    /// Like [`export`](Self::export), after the exports that `facts` has noted.
    pub fn export_after(self, class: &Class, facts: &Facts, answers: &Answers) -> Result<Export> {
        self.importer().export_after(class, facts, answers)
    }

    fn importer(self) -> &'static Importer {
        let mut all = platforms::importers().into_iter();
        all.find(|importer| importer.file() == self.file()).expect("each has an importer")
    }
}

//! Runs the steps of one `grader class` invocation, from reading the download and the journal to
//! writing the summary and the exports.
//!
//! | module | purpose |
//! | --- | --- |
//! | `full_score` | the maximum score that the tests give |
//! | `without_runs` | loads the class, shows its questions, and begins repairs |
//! | `messages` | tells the instructor what will be tested |
//! | `output` | writes the rows, the summary and the exports |
//! | `stages` | the stages of [`Invocation::grade`], in order |

mod full_score;
mod messages;
mod output;
mod stages;
mod without_runs;

use std::path::PathBuf;
use std::time::Instant;

use class_ledger::grade::Grade;
use protocol::Catalogue;

use crate::class::{DecidedClass, LoadedClass};
use crate::examiner::Examiner;
use crate::exit::{self, CLASS_UNFINISHED, PASSED, Result};
use crate::folders::ReportFolders;
use crate::journal::Journal;
use crate::redaction::PathRedactor;
use crate::selection::RowSelection;
use crate::signals::Interrupt;
use crate::terminal::ProgressMode;
pub use without_runs::{begin_repairs, load_class, show_questions};

/// The context that one invocation of `grader class` needs to grade a loaded class.
pub struct Invocation<'a> {
    pub examiner: &'a dyn Examiner,
    /// The test suites that `examiner` can run.
    pub catalogue: &'a Catalogue,
    pub folders: &'a ReportFolders,
    pub interrupt: &'a Interrupt,
    pub progress: ProgressMode,
    /// Additional folders of the instructor's machine whose paths are removed from the students'
    /// reports. The paths of the download and of the grades folder are always removed.
    pub private_folders: Vec<PathBuf>,
    /// The time at which the command started.
    pub start: Instant,
}

impl Invocation<'_> {
    /// Grades the submissions that have no grade yet, writes the summary, and returns the exit
    /// code.
    pub fn grade(&self, class: LoadedClass) -> Result<u8> {
        let mut grading = self.decide(class)?;
        grading.rescore()?;
        grading.prepare_tests()?;
        let write_error = grading.write_rows();
        // Write the rows again, because the new results may raise or remove a question for the
        // instructor that affects the whole class.
        let error_code = write_error.or(grading.run_tests()?).or_else(|| grading.write_rows());
        grading.class.save()?;
        let is_export_unfinished = grading.write_summary(&mut grading.build_summary()?)?;
        let is_unfinished = grading.check_unfinished() || is_export_unfinished;
        let code = error_code.unwrap_or(if is_unfinished { CLASS_UNFINISHED } else { PASSED });
        Ok(self.interrupt.signal().map_or(code, exit::interrupted))
    }
}

/// The data that the stages of [`Invocation::grade`] share.
struct Grading<'a> {
    invocation: &'a Invocation<'a>,
    class: DecidedClass,
    journal: Journal,
    redactor: PathRedactor,
    selection: RowSelection,
}

impl Grading<'_> {
    /// Returns whether tests may run. They may not if another version of the grader graded the
    /// class.
    fn can_run(&self) -> bool {
        self.journal.other_grader().is_none()
    }

    fn selected_grades(&self) -> impl Iterator<Item = &Grade> {
        self.class.decision.grades.iter().filter(|grade| self.selection.includes(grade))
    }
}

//! The steps of an invocation that build nothing and run no tests.

use class_ledger::grade::Grade;
use class_ledger::policy::UNKNOWN_FULL_SCORE;
use reports::class::{self, Row};
use reports::terminal::Options;

use super::full_score::known_full_score;
use crate::class::{DecidedClass, LoadedClass, TestInfo};
use crate::exit::{CLASS_UNFINISHED, PASSED, Result};
use crate::journal::{self, RecordedGrades};
use crate::plan::ClassPlan;
use crate::repairs::RepairContext;
use crate::selection::RowSelection;
use crate::terminal::Screen;
use crate::{overview, questions, summary};

/// Loads the class and prints an overview of the input. Also tries the requested exports, so that
/// an invalid export fails now and not after all tests have run.
///
/// If `may_run` is true, first checks the unpacked submissions for manual edits.
pub fn load_class(plan: ClassPlan, may_run: bool) -> Result<LoadedClass> {
    let class = LoadedClass::load(plan, may_run)?;
    let LoadedClass { plan, roster, leavers, .. } = &class;
    if !plan.exports.is_empty() {
        let row = |member: &class_import_export::member::Member| Row {
            handed_in: member.handed_in.clone(),
            ..Row::new(&member.id)
        };
        let blank_summary =
            summary::with_rows(plan, roster, roster.members.iter().map(row).collect());
        plan.exports.iter().try_for_each(|importer| importer.export(&blank_summary).map(drop))?;
    }
    overview::print(plan, roster, leavers, &class.state.term)?;
    Ok(class)
}

/// Computes the grades from the results that are already in the journal, without building anything.
fn decide_without_runs(class: LoadedClass) -> Result<(DecidedClass, RecordedGrades)> {
    let mut grades = journal::read_grades(&class.plan.out_folder)?;
    let full_score = known_full_score(&class.plan, &grades).unwrap_or(UNKNOWN_FULL_SCORE);
    let can_run = class.state.ledger.pins.is_empty();
    Ok((class.decide(&mut grades, TestInfo { full_score, suites: &[], can_run })?, grades))
}

/// Prints the open questions for the instructor without building anything. Returns the exit code.
pub fn show_questions(class: LoadedClass) -> Result<u8> {
    let (class, _) = decide_without_runs(class)?;
    RowSelection::new(&class)?;
    let row = |grade: &Grade| {
        let name = class.roster.members[grade.student].name.clone();
        questions::attach_to_row(Row { name, ..Row::new(&grade.row) }, grade.questions.clone())
    };
    let under_review = class.decision.grades.iter().filter(|grade| !grade.questions.is_empty());
    let summary = summary::with_rows(&class.plan, &class.roster, under_review.map(row).collect());
    let options = Options { width: Screen::Stdout.width(), color: true };
    Screen::Stdout.print(&class::questions_to_text(&summary, options))?;
    let has_open_questions = summary.questions().iter().any(|(question, _)| !question.is_remote());
    Ok(if has_open_questions { CLASS_UNFINISHED } else { PASSED })
}

/// Creates an editable copy (a repair) of each submission that `--repair` specifies. Does not run
/// any tests.
pub fn begin_repairs(class: LoadedClass) -> Result<()> {
    let (mut class, grades) = decide_without_runs(class)?;
    let DecidedClass { plan, state, recorder, roster, decision, repairs, .. } = &mut class;
    let repair_context = RepairContext {
        members: &roster.members,
        decision,
        ledger: &state.ledger,
        recorder,
        grades: &grades,
    };
    repairs.begin_named(&plan.repair, &repair_context)
}

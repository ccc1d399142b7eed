//! Derives the reports for a student and for a group from the instructor's full report.

use protocol::{Clock, Isolation};
use reports::remarks::Subject;
use reports::{Report, visible};

/// Notice on a group's report. The points in that report may differ from a member's own grade.
pub(super) const GROUP_REPORT_NOTICE: &str = "this group report does not include late penalties or \
    exceptions for individual students, so your own grade may differ";

/// Returns the student's version of `full_report`. It omits the tests for which `is_hidden` returns
/// true, and the remarks about the instructor's machine.
pub(super) fn for_student(full_report: &Report, is_hidden: impl Fn(&str) -> bool) -> Report {
    let mut report = visible::elsewhere(visible::without(full_report, is_hidden));
    // Remove the notes with the subject `Runs`, because they only report that logs or timelines
    // could not be written.
    report.notes.retain(|note| note.subject != Subject::Runs);
    // Tell the student which flag reproduces these runs. A student's local runs use a single
    // process by default, and there the same seed produces different runs.
    let isolation = report.sandbox.take().and_then(|sandbox| sandbox.isolation);
    if isolation == Some(Isolation::Full) && report.clock == Clock::Sim {
        let note = format!(
            "to repeat these runs, use `--seed {}` together with `--isolation full`",
            report.seed
        );
        report.add_note(&note, Subject::Session);
    }
    report
}

/// Returns the version of `student_report` for the whole group. It omits the student's individual
/// late penalty or exception.
pub(super) fn for_group(student_report: &Report) -> Report {
    let mut group_report = student_report.clone();
    if let Some(marks) = &mut group_report.score {
        marks.adjusted = None;
    }
    group_report
}

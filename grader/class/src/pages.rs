//! The parts of a report that a student sees, and those that a whole group may see.

use protocol::{Clock, Isolation};
use reports::remarks::Subject;
use reports::{Report, visible};

/// Said on a group's page, whose points need not be a member's grade.
pub(super) const NOT_PERSONAL: &str =
    "late penalties and exceptions are not shown here, so your own grade may differ";

/// `full` without the `hidden` tests, and without the remarks on the instructor's machine.
pub(super) fn for_student(full: &Report, hidden: impl Fn(&str) -> bool) -> Report {
    let mut seen = visible::elsewhere(visible::without(full, hidden));
    // Notes on the runs as a whole say that logs or timelines could not be written.
    for note in seen.subjects.extract_if(.., |note| note.subject == Subject::Runs) {
        seen.notes.retain(|text| *text != note.text);
    }
    // A student's own runs share a process, where the same seed gives other runs.
    let isolation = seen.sandbox.take().and_then(|sandbox| sandbox.isolation);
    if isolation == Some(Isolation::Full) && seen.clock == Clock::Sim {
        let note =
            format!("`--seed {}` repeats these runs only with `--isolation full`", seen.seed);
        seen.add_note(&note, Subject::Session);
    }
    seen
}

/// The report that is `seen` by one member, without that member's penalty or exception.
pub(super) fn for_group(seen: &Report) -> Report {
    let mut shared = seen.clone();
    if let Some(marks) = &mut shared.score {
        marks.adjusted = None;
    }
    shared
}

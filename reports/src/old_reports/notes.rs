//! Recovers the subjects of notes. Releases up to 1.1 stored only the text of a note.

use crate::model::Report;
use crate::remarks::{Note, Subject};

/// The subject of a note that was stored without a subject, until [`add_subjects`] replaces it. A
/// real note about suites names at least one suite.
pub(crate) const UNKNOWN_SUBJECT: Subject = Subject::Suites(Vec::new());

const UNSEEN_LOCK_PREFIX: &str = "races are not looked for at a lock that bypasses the runtime";
const FILE_NOTE_PREFIXES: [&str; 4] = [
    "the course's files are used in place of changed ones",
    "files that are not the course's are left out",
    "changes to these files were ignored, because the grader uses the course's versions",
    "these submitted files were ignored, because they are not among the course's files",
];

/// Replaces each [`UNKNOWN_SUBJECT`] in `report`. If the report stored no subjects at all, also
/// adds the notes that it contains only in its build errors.
pub(super) fn add_subjects(report: &mut Report) {
    let mut notes = std::mem::take(&mut report.notes);
    if notes.iter().all(|note| note.subject == UNKNOWN_SUBJECT) {
        notes.splice(..0, notes_in_build_errors(report));
    }
    for note in notes.iter_mut().filter(|note| note.subject == UNKNOWN_SUBJECT) {
        note.subject = infer_subject(&note.text, report);
    }
    report.notes = notes;
}

/// Returns the message of each lab that does not build, and the notes about files that follow the
/// compiler's errors.
fn notes_in_build_errors(report: &Report) -> Vec<Note> {
    let labs = report.unbuilt();
    let details = labs.iter().flat_map(|lab| &lab.failure.details);
    let file_notes =
        details.map(|line| line.trim_prefix("note: ")).filter(|line| is_about_files(line));
    let texts = labs.iter().map(|lab| &*lab.failure.message).chain(file_notes);
    texts.map(|text| Note { is_in_build_error: true, ..Note::new(text, Subject::Files) }).collect()
}

fn is_about_files(note: &str) -> bool {
    FILE_NOTE_PREFIXES.iter().any(|prefix| note.starts_with(prefix))
}

fn infer_subject(note: &str, report: &Report) -> Subject {
    let is_named = |id: &&String| note.contains(*id);
    let tests: Vec<_> = report.tests().map(|test| &test.id).filter(is_named).cloned().collect();
    let suites = report.suites.iter().map(|suite| &suite.id);
    let suites: Vec<_> = suites.filter(is_named).cloned().collect();
    match () {
        () if note.starts_with(UNSEEN_LOCK_PREFIX) => Subject::Warning,
        () if is_about_files(note) => Subject::Files,
        () if !tests.is_empty() => Subject::Tests(tests),
        () if !suites.is_empty() => Subject::Suites(suites),
        () => Subject::Session,
    }
}

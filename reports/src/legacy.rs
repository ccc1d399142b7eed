//! Parses the messages of old reports and shards, to recover information that newer files store in
//! fields.
//!
//! The strings in this module are the messages that releases up to 1.1 wrote. They must not change
//! when the current messages change.

pub(crate) mod failures;

use std::collections::BTreeSet;

use protocol::{FailureKind, RunOutcome, harmless};

use crate::model::Report;
use crate::remarks::{LEFT_OUT, REPLACED, Subject};

const DISTURBED_PREFIX: &str = "the machine may have disturbed the run: ";
const UNSEEN_LOCK_PREFIX: &str = "races are not looked for at a lock that bypasses the runtime";
const FILE_NOTE_PREFIXES: [&str; 2] = [
    "the course's files are used in place of changed ones",
    "files that are not the course's are left out",
];

/// Sets [`RunOutcome::is_disturbed`] if the failure message says that the machine may have
/// disturbed the run. Shard files of old releases lack this field.
pub(crate) fn infer_disturbed(run: &mut RunOutcome) {
    run.is_disturbed |= run.failure.as_ref().is_some_and(|failure| {
        failure.kind == FailureKind::Undetermined && failure.message.starts_with(DISTURBED_PREFIX)
    });
}

/// Infers the subject of `note` from its text, for an old `report` that stores no subject for the
/// note.
pub(crate) fn infer_subject(note: &str, report: &Report) -> Subject {
    if note.starts_with(UNSEEN_LOCK_PREFIX) {
        return Subject::Warning;
    }
    let tests = report.tests().map(|test| &test.id);
    let tests: Vec<String> = tests.filter(|id| note.contains(*id)).cloned().collect();
    if !tests.is_empty() {
        return Subject::Tests(tests);
    }
    let suites = report.suites.iter().map(|suite| &suite.id);
    Subject::Suites(suites.filter(|id| note.contains(*id)).cloned().collect())
}

/// Returns the notes about replaced or ignored files among `lines`, without duplicates. Removes the
/// prefix `note: `, which a note has when it follows compiler errors.
///
/// This function recognizes the current wording of the notes as well as the old wording, because
/// callers of `remarks::on_files` also pass notes from this version.
pub(crate) fn file_notes<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    let notes = lines.map(|line| line.trim_prefix("note: "));
    let prefixes = [FILE_NOTE_PREFIXES, [REPLACED, LEFT_OUT]].concat();
    let notes = notes.filter(|note| prefixes.iter().any(|prefix| note.starts_with(prefix)));
    notes.map(harmless::line).collect::<BTreeSet<_>>().into_iter().rev().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::part::Line;

    #[test]
    fn notes_about_files_are_recognized_in_old_and_current_wording() {
        for prefix in [FILE_NOTE_PREFIXES, [REPLACED, LEFT_OUT]].concat() {
            let note = format!("{prefix}: config.go");
            assert_eq!(file_notes([note.as_str(), "another note"].into_iter()), [note.as_str()]);
        }
    }

    #[test]
    fn old_format_parser_detects_a_disturbed_run_by_the_error_message() {
        for (kind, is_disturbed) in [("undetermined", true), ("crash", false)] {
            let failure = format!(
                r#"{{"kind":"{kind}","message":"the machine may have disturbed the run: killed"}}"#
            );
            let run = r#""test":"a/b","iteration":0,"seed":1,"wall_s":0,"output":[],"replay":"""#;
            let line = format!(r#"{{"run":{{{run},"failure":{failure}}}}}"#);
            let parsed = Line::from_json(line.as_bytes());
            assert!(matches!(parsed, Ok(Line::Run(run)) if run.is_disturbed == is_disturbed));
        }
    }
}

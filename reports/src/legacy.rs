//! Reads from the wording of old reports and shards what newer ones have fields for.
//!
//! The words here are those that releases up to 1.1 wrote. They never change, whatever today's
//! messages say.

use std::collections::BTreeSet;

use protocol::{FailureKind, RunOutcome, harmless};

use crate::model::Report;
use crate::remarks::Subject;

const DISTURBED: &str = "the machine may have disturbed the run: ";
const UNSEEN_LOCK: &str = "races are not looked for at a lock that bypasses the runtime";
const ON_FILES: [&str; 2] = [
    "the course's files are used in place of changed ones",
    "files that are not the course's are left out",
];

/// Completes a `run` of a shard that has no [`RunOutcome::is_disturbed`].
pub(crate) fn complete(run: &mut RunOutcome) {
    run.is_disturbed |= run.failure.as_ref().is_some_and(|failure| {
        failure.kind == FailureKind::Undetermined && failure.message.starts_with(DISTURBED)
    });
}

/// The subject of a `note` for which `report` has none.
pub(crate) fn subject(note: &str, report: &Report) -> Subject {
    if note.starts_with(UNSEEN_LOCK) {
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

/// The notes on files among `lines`, each once. Below a compiler's errors, they begin with
/// `note: `.
pub(crate) fn on_files<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    let notes = lines.map(|line| line.strip_prefix("note: ").unwrap_or(line));
    let notes = notes.filter(|note| ON_FILES.iter().any(|words| note.starts_with(words)));
    notes.map(harmless::line).collect::<BTreeSet<_>>().into_iter().rev().collect()
}

#[cfg(test)]
mod tests {
    use crate::part::Line;

    #[test]
    fn a_disturbed_run_of_an_old_shard_is_known_by_its_words() {
        for (kind, is_disturbed) in [("undetermined", true), ("crash", false)] {
            let failure = format!(
                r#"{{"kind":"{kind}","message":"the machine may have disturbed the run: killed"}}"#
            );
            let run = r#""test":"a/b","iteration":0,"seed":1,"wall_s":0,"output":[],"replay":"""#;
            let line = format!(r#"{{"run":{{{run},"failure":{failure}}}}}"#);
            let read = Line::from_json(line.as_bytes());
            assert!(matches!(read, Ok(Line::Run(run)) if run.is_disturbed == is_disturbed));
        }
    }
}

//! Remarks on a session as a whole, for its readers.

use std::collections::BTreeSet;

use protocol::harmless;

use crate::account;
use crate::model::{Report, TestReport};

/// How the notes begin that name the files of a submission that did not count.
pub const REPLACED: &str = "the course's files are used in place of changed ones";
/// See [`REPLACED`].
pub const LEFT_OUT: &str = "files that are not the course's are left out";

/// How the note begins that names a lock which the runtime does not see. It is a warning.
#[doc(hidden)]
pub const UNSEEN_LOCK: &str = "races are not looked for at a lock that bypasses the runtime";

/// Those notes among `lines`, each once. Below a compiler's errors, they begin with `note: `.
pub fn on_files<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    let notes = lines.map(|line| line.strip_prefix("note: ").unwrap_or(line));
    let notes = notes.filter(|note| note.starts_with(REPLACED) || note.starts_with(LEFT_OUT));
    notes.map(harmless::line).collect::<BTreeSet<_>>().into_iter().rev().collect()
}

/// A remark on a session as a line of plain text.
pub(crate) fn labelled(remark: &str) -> String {
    let label = if remark.starts_with(UNSEEN_LOCK) { "warning" } else { "note" };
    format!("{label}: {remark}")
}

/// Most tests that a remark lists by their names.
const LISTED: usize = 5;

/// Some names, and how many more there are; nothing where there is none.
pub fn listed(names: &[&str]) -> Option<String> {
    // Two more are no longer than a count of them.
    match names.len() {
        0 => None,
        few if few <= LISTED + 2 => Some(names.join(", ")),
        all => Some(format!("{} and {} more", names[..LISTED].join(", "), all - LISTED)),
    }
}

impl Report {
    /// All that is to be said, a line each.
    pub fn remarks(&self) -> impl Iterator<Item = String> {
        let shared = self.sandbox.as_ref().and_then(crate::Sandbox::shared_process);
        let notes = self.notes.iter().cloned().chain(self.disputes());
        let notes = notes.chain(self.disturbed());
        notes.chain(self.given_up()).chain(self.unobserved()).chain(shared)
    }

    /// The parts of the submission that were not graded as they were handed in, a line each.
    pub(crate) fn notes_on_files(&self) -> Vec<String> {
        let unbuilt = self.unbuilt();
        let details = unbuilt.iter().flat_map(|lab| &lab.failure.details);
        let notes = on_files(self.notes.iter().chain(details).map(String::as_str));
        unbuilt.iter().map(|lab| lab.failure.message.clone()).chain(notes).collect()
    }

    /// The suites that took too long as a whole, and how often: a sentence each.
    pub fn overruns(&self) -> Vec<String> {
        account::overruns(self).into_iter().map(|(_, words)| words).collect()
    }

    /// Which tests were given up, and why; none where none were.
    pub fn given_up(&self) -> Option<String> {
        let given_up = self.tests().filter(|test| test.given_up);
        let (not_run, hung): (Vec<&TestReport>, Vec<_>) =
            given_up.partition(|test| test.is_not_run());
        let names = |tests: &[&TestReport]| {
            listed(&tests.iter().map(|test| test.id.as_str()).collect::<Vec<_>>())
        };
        let hung = names(&hung).map(|tests| {
            let why = "several runs hung and none passed, so fewer runs were made";
            format!("given up, because {why}: {tests}")
        });
        let not_run = names(&not_run)
            .map(|tests| format!("not run, because many runs hung and none passed: {tests}"));
        let parts: Vec<String> = [hung, not_run].into_iter().flatten().collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_are_named_and_of_many_some() {
        let names = ["a", "b", "c", "d", "e", "f", "g", "h"];
        assert_eq!(listed(&[]), None);
        assert_eq!(listed(&names[..7]).as_deref(), Some("a, b, c, d, e, f, g"));
        assert_eq!(listed(&names).as_deref(), Some("a, b, c, d, e and 3 more"));
    }
}

//! Remarks on a session as a whole, for its readers.

use protocol::harmless;
use serde::{Deserialize, Serialize};

use crate::model::{Report, TestReport};
use crate::{account, legacy};

/// A note, and what it is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct Note {
    /// The note's line.
    pub text: String,
    /// The subject, which decides where the note is shown.
    pub subject: Subject,
}

impl Note {
    /// The note `text`, made one harmless line.
    pub fn new(text: &str, subject: Subject) -> Self {
        Self { text: harmless::line(text), subject }
    }
}

/// The subject of a note.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Subject {
    /// The session as a whole.
    Session,
    /// A weakness of the submission that costs no points.
    Warning,
    /// Parts of the submission that were not graded as they were handed in.
    Files,
    /// The runs of any test. The note is hidden if some test is.
    Runs,
    /// The tests with these ids. The note is hidden if one of them is.
    Tests(Vec<String>),
    /// The suites with these ids. The note is hidden if all tests of one of them are.
    Suites(Vec<String>),
}

/// How the notes begin that name the files of a submission that did not count.
pub const REPLACED: &str = "the course's files are used in place of changed ones";
/// See [`REPLACED`].
pub const LEFT_OUT: &str = "files that are not the course's are left out";

/// How the note begins that names a lock which the runtime does not see. It is a warning.
#[doc(hidden)]
pub const UNSEEN_LOCK: &str = "races are not looked for at a lock that bypasses the runtime";

/// Those notes among `lines`, each once. Below a compiler's errors, they begin with `note: `.
#[deprecated = "it reads the wording of old releases; use `Report::subjects`"]
pub fn on_files<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    legacy::on_files(lines)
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

    /// The [remarks](Self::remarks) as lines of plain text, each with its label.
    pub(crate) fn labelled_remarks(&self) -> impl Iterator<Item = String> {
        self.remarks().map(|remark| self.labelled(&remark))
    }

    /// One of the [remarks](Self::remarks), after `note: ` or `warning: `.
    pub(crate) fn labelled(&self, remark: &str) -> String {
        let is_note = self.notes.iter().any(|note| note == remark);
        let is_warning = is_note && self.subject(remark) == Subject::Warning;
        format!("{}: {remark}", if is_warning { "warning" } else { "note" })
    }

    /// Adds a note.
    pub fn add_note(&mut self, text: &str, subject: Subject) {
        let note = Note::new(text, subject);
        self.notes.push(note.text.clone());
        self.subjects.push(note);
    }

    /// The subject of one of its notes.
    pub(crate) fn subject(&self, note: &str) -> Subject {
        let known = self.subjects.iter().find(|known| known.text == note);
        known.map_or_else(|| legacy::subject(note, self), |known| known.subject.clone())
    }

    /// The parts of the submission that were not graded as they were handed in, a line each.
    pub(crate) fn notes_on_files(&self) -> Vec<String> {
        if !self.subjects.is_empty() {
            let mut seen = std::collections::BTreeSet::new();
            let notes = self.subjects.iter().filter(|note| note.subject == Subject::Files);
            return notes.filter(|it| seen.insert(&it.text)).map(|it| it.text.clone()).collect();
        }
        let unbuilt = self.unbuilt();
        let details = unbuilt.iter().flat_map(|lab| &lab.failure.details);
        let notes = legacy::on_files(self.notes.iter().chain(details).map(String::as_str));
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

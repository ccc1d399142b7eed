//! Builds the notes and warnings that a report shows about the whole session.

pub(crate) mod stored;

use std::collections::BTreeSet;

use protocol::{Isolation, harmless};
use serde::{Deserialize, Serialize};

use crate::model::{Report, TestReport};
use crate::plain_text;
use crate::verdict::TestVerdict;

/// A note in a report, together with its subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Note {
    /// The text of the note, as a single line.
    pub text: String,
    /// The subject of the note, which determines where the note is shown.
    pub subject: Subject,
    /// Whether the note is part of the error of a lab that does not build. A report shows the note
    /// with that error, and does not repeat it among the notes about the session.
    #[serde(skip)]
    pub is_in_build_error: bool,
}

impl Note {
    /// Creates a note. `text` is sanitized and converted to a single line.
    pub fn new(text: &str, subject: Subject) -> Self {
        Self { text: harmless::line(text), subject, is_in_build_error: false }
    }

    /// Returns the text, prefixed with `note: ` or `warning: `.
    pub(crate) fn labelled(&self) -> String {
        let label = if self.subject == Subject::Warning { "warning" } else { "note" };
        format!("{label}: {}", self.text)
    }
}

/// The subject of a note, which determines where the note is shown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    /// The note is about the whole session.
    Session,
    /// The note warns about a weakness of the submission that costs no points.
    Warning,
    /// The note is about submitted files that were not graded as uploaded, for example because they
    /// were replaced or ignored.
    Files,
    /// The note may concern the runs of any test. It is hidden if any test is hidden.
    Runs,
    /// The note is about the tests with these IDs. It is hidden if any of these tests is hidden.
    Tests(Vec<String>),
    /// The note is about the suites with these IDs. It is hidden if any of these suites contains
    /// only hidden tests.
    Suites(Vec<String>),
    /// The note says how the time limit or a busy machine affected the result. It names no test.
    Deadline,
}

/// Number of names that a remark shows when it shortens a long list of tests.
const NAMES_SHOWN: usize = 5;

/// Joins `names` with commas, and shortens a long list to the form "a, b, c, d, e and 3 more".
/// Returns `None` if `names` is empty.
pub fn listed(names: &[&str]) -> Option<String> {
    // Allow two extra names, because they take no more space than "and 2 more".
    match names.len() {
        0 => None,
        count if count <= NAMES_SHOWN + 2 => Some(names.join(", ")),
        count => {
            Some(format!("{} and {} more", names[..NAMES_SHOWN].join(", "), count - NAMES_SHOWN))
        }
    }
}

impl Report {
    /// Returns all notes and warnings about the session, one line each.
    pub fn remarks(&self) -> impl Iterator<Item = Note> {
        let derived = self.uncharged_violations().into_iter().chain(self.disputes());
        let derived = derived.chain(self.disturbed()).chain(self.paced()).chain(self.given_up());
        let derived = derived.chain(self.unobserved()).chain(self.isolation_note());
        let notes = self.notes.iter().filter(|note| !note.is_in_build_error).cloned();
        notes.chain(derived.map(|text| Note::new(&text, Subject::Session)))
    }

    /// Returns a remark if the servers shared a process in any run that tested the submission.
    pub(crate) fn isolation_note(&self) -> Option<String> {
        let sandbox = self.sandbox.as_ref()?;
        let isolated_runs = u64::from(sandbox.isolation == Some(Isolation::Auto));
        let has_shared_run = |test: &TestReport| {
            test.runs > isolated_runs
                && test.verdict != TestVerdict::NotImplemented
                && !test.is_unbuilt()
        };
        let mut suites = self.suites.iter().filter(|suite| suite.has_runs());
        sandbox
            .shared_process()
            .filter(|_| suites.any(|suite| suite.tests.iter().any(has_shared_run)))
    }

    /// Adds a note with the given subject to the report.
    pub fn add_note(&mut self, text: &str, subject: Subject) {
        self.notes.push(Note::new(text, subject));
    }

    /// Returns the texts of the notes about `subject`.
    pub(crate) fn notes_about(&self, subject: Subject) -> impl Iterator<Item = &str> {
        self.notes.iter().filter(move |note| note.subject == subject).map(|note| &*note.text)
    }

    /// Returns one line for each part of the submission that was not graded as uploaded, for
    /// example because files were replaced or ignored.
    pub(crate) fn notes_on_files(&self) -> Vec<String> {
        let mut seen = BTreeSet::new();
        let notes = self.notes_about(Subject::Files);
        notes.filter(|text| seen.insert(*text)).map(str::to_owned).collect()
    }

    /// Returns one sentence for each group of suites that exceeded its shared time limit. The
    /// sentence reports how many iterations took too long.
    pub fn overruns(&self) -> Vec<String> {
        plain_text::describe_overruns(self).into_iter().map(|(_, message)| message).collect()
    }

    /// Returns whether a test lacks runs because other tests failed or hung, and not because of a
    /// time limit.
    pub fn has_skipped_runs(&self) -> bool {
        let has_deadline = self.notes_about(Subject::Deadline).next().is_some();
        let may_have_failed_fast = self.totals.failed_runs > 0 && !has_deadline;
        self.tests().any(|test| {
            if test.given_up {
                test.is_not_run()
            } else {
                may_have_failed_fast && test.missing_runs() > 0
            }
        })
    }

    /// Returns a remark that lists the tests whose busy clients were paced. Returns `None` if no
    /// client was paced.
    pub(crate) fn paced(&self) -> Option<String> {
        let paced = self.tests().filter(|test| test.paced_runs > 0);
        let names = listed(&paced.map(|test| test.id.as_str()).collect::<Vec<_>>())?;
        Some(format!(
            "busy clients were paced (paused to save time) in {names}. They sent fewer requests \
             than under `go test`, so a run may miss a bug. To turn pacing off, set \
             `pacing = false` under `[go]` in grader.toml"
        ))
    }

    /// Returns a remark that lists the tests that were abandoned because runs hung. Returns `None`
    /// if no test was abandoned.
    pub fn given_up(&self) -> Option<String> {
        let given_up = self.tests().filter(|test| test.given_up);
        let (not_run, hung): (Vec<&TestReport>, Vec<_>) =
            given_up.partition(|test| test.is_not_run());
        let names = |tests: &[&TestReport]| {
            listed(&tests.iter().map(|test| test.id.as_str()).collect::<Vec<_>>())
        };
        let hung = names(&hung).map(|tests| {
            format!(
                "these tests were stopped early, because several runs hung and no run passed: \
                 {tests}"
            )
        });
        let not_run = names(&not_run).map(|tests| {
            format!(
                "these tests were not run, because many runs of other tests hung and no run \
                 passed: {tests}"
            )
        });
        let parts: Vec<String> = [hung, not_run].into_iter().flatten().collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_list_of_names_is_truncated_with_a_count_of_the_rest() {
        let names = ["a", "b", "c", "d", "e", "f", "g", "h"];
        assert_eq!(listed(&[]), None);
        assert_eq!(listed(&names[..7]).as_deref(), Some("a, b, c, d, e, f, g"));
        assert_eq!(listed(&names).as_deref(), Some("a, b, c, d, e and 3 more"));
    }
}

//! Builds the notes and warnings that a report shows about the whole session.

use protocol::{Isolation, harmless};
use serde::{Deserialize, Serialize};

use crate::model::{Report, TestReport};
use crate::verdict::TestVerdict;
use crate::{legacy, plain_text};

/// A note in a report, together with its subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct Note {
    /// The text of the note, as a single line.
    pub text: String,
    /// The subject of the note, which determines where the note is shown.
    pub subject: Subject,
}

impl Note {
    /// Creates a note. `text` is sanitized and converted to a single line.
    pub fn new(text: &str, subject: Subject) -> Self {
        Self { text: harmless::line(text), subject }
    }
}

/// The subject of a note, which determines where the note is shown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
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

/// Prefix of the note that lists the submitted files that were replaced by the course's versions.
pub const REPLACED: &str =
    "changes to these files were ignored, because the grader uses the course's versions";
/// Prefix of the note that lists the submitted files that were ignored. See also [`REPLACED`].
pub const LEFT_OUT: &str =
    "these submitted files were ignored, because they are not among the course's files";

/// Prefix of the warning about a lock that bypasses the runtime.
#[doc(hidden)]
pub const UNSEEN_LOCK: &str = "the tests cannot search for race conditions around this lock, \
    because the simulator cannot see the lock";

/// Returns the notes about replaced or ignored files among `lines`, without duplicates. Removes the
/// prefix `note: `, which a note has when it follows compiler errors.
#[deprecated = "this function only recognizes the note texts of old releases. Use \
                `Report::subjects` instead"]
pub fn on_files<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    legacy::file_notes(lines)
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
    pub fn remarks(&self) -> impl Iterator<Item = String> {
        let notes = self.notes.iter().cloned();
        let notes = notes.chain(self.uncharged_violations()).chain(self.disputes());
        let notes = notes.chain(self.disturbed()).chain(self.paced());
        notes.chain(self.given_up()).chain(self.unobserved()).chain(self.isolation_note())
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

    /// Returns the [remarks](Self::remarks) as lines of plain text, each prefixed with `note: ` or
    /// `warning: `.
    pub(crate) fn labelled_remarks(&self) -> impl Iterator<Item = String> {
        self.remarks().map(|remark| self.label_remark(&remark))
    }

    /// Prefixes `remark`, which is one of the [remarks](Self::remarks), with `note: ` or
    /// `warning: `.
    pub(crate) fn label_remark(&self, remark: &str) -> String {
        let is_note = self.notes.iter().any(|note| note == remark);
        let is_warning = is_note && self.note_subject(remark) == Subject::Warning;
        format!("{}: {remark}", if is_warning { "warning" } else { "note" })
    }

    /// Adds a note with the given subject to the report.
    pub fn add_note(&mut self, text: &str, subject: Subject) {
        let note = Note::new(text, subject);
        self.notes.push(note.text.clone());
        self.subjects.push(note);
    }

    /// Returns the subject of `note`. If the report stores no subject for the note, the subject is
    /// inferred from the text.
    pub(crate) fn note_subject(&self, note: &str) -> Subject {
        let stored = self.subjects.iter().find(|stored| stored.text == note);
        stored.map_or_else(|| legacy::infer_subject(note, self), |stored| stored.subject.clone())
    }

    /// Returns one line for each part of the submission that was not graded as uploaded, for
    /// example because files were replaced or ignored.
    pub(crate) fn notes_on_files(&self) -> Vec<String> {
        if !self.subjects.is_empty() {
            let mut seen = std::collections::BTreeSet::new();
            let notes = self.subjects.iter().filter(|note| note.subject == Subject::Files);
            return notes
                .filter(|note| seen.insert(&note.text))
                .map(|note| note.text.clone())
                .collect();
        }
        let unbuilt = self.unbuilt();
        let details = unbuilt.iter().flat_map(|lab| &lab.failure.details);
        let notes = legacy::file_notes(self.notes.iter().chain(details).map(String::as_str));
        unbuilt.iter().map(|lab| lab.failure.message.clone()).chain(notes).collect()
    }

    /// Returns one sentence for each group of suites that exceeded its shared time limit. The
    /// sentence reports how many iterations took too long.
    pub fn overruns(&self) -> Vec<String> {
        plain_text::describe_overruns(self).into_iter().map(|(_, message)| message).collect()
    }

    /// Returns whether a test lacks runs because other tests failed or hung, and not because of a
    /// time limit.
    #[doc(hidden)]
    pub fn has_skipped_runs(&self) -> bool {
        let has_deadline =
            self.notes.iter().any(|note| self.note_subject(note) == Subject::Deadline);
        let may_have_failed_fast = self.totals.failed_runs > 0 && !has_deadline;
        self.tests().any(|test| {
            if test.given_up {
                test.is_not_run()
            } else {
                may_have_failed_fast && test.not_made() > 0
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

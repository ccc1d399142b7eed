//! Collects the warnings and notes of a session for `JUnit`, TAP, Markdown and GitHub's
//! annotations, so that all these formats show what the terminal shows.

use protocol::WarningKind;

use crate::model::Report;
use crate::plain_text::sanitize_line;
use crate::remarks::Subject;
use crate::replay;
use crate::warnings::{WarningGroup, group_warnings};

/// A problem that the reader should know about, although it has not failed a test.
pub(crate) struct CiWarning<'a> {
    /// A few words that name the problem.
    pub(crate) title: String,
    /// The description of the problem, as one sanitized line.
    pub(crate) text: String,
    /// The responsible source location, as `file:line:column`.
    pub(crate) location: Option<&'a str>,
    /// The command that repeats a run with this warning on any machine.
    pub(crate) replay: Option<String>,
}

impl<'a> CiWarning<'a> {
    fn new(title: &str, text: &str) -> Self {
        let title = sanitize_line(title);
        Self { title, text: sanitize_line(text), location: None, replay: None }
    }

    fn from_group(group: &WarningGroup<'a>) -> Self {
        let mut location = None;
        let title = match &group.example.kind {
            Some(WarningKind::Departure(rule)) => format!("departure from Figure 2 ({rule})"),
            Some(WarningKind::Violation(property)) => format!("safety violated ({property})"),
            Some(WarningKind::Location(place)) => {
                location = Some(place.as_str());
                format!("warning at {place}")
            }
            _ => format!("warning in {}", group.first_test().id),
        };
        let replay = group.example.replay.as_deref().map(replay::elsewhere);
        Self { location, replay, ..Self::new(&title, &group.describe()) }
    }

    /// Returns the description, followed by a line with the replay command if there is one.
    pub(crate) fn lines(&self) -> Vec<String> {
        let replay = self.replay.iter().map(|command| format!("replay: {command}"));
        [self.text.clone()].into_iter().chain(replay).collect()
    }
}

impl Report {
    /// Returns the warnings of the runs, followed by the warnings about the whole session.
    pub(crate) fn ci_warnings(&self) -> Vec<CiWarning<'_>> {
        let mut warnings: Vec<_> = group_warnings(self).iter().map(CiWarning::from_group).collect();
        let allowed = self.session_warnings().into_iter().filter(|warning| !warning.is_denied);
        warnings.extend(allowed.map(|warning| CiWarning::new(&warning.title, &warning.text)));
        let unobserved = self.unobserved();
        warnings.extend(unobserved.map(|text| CiWarning::new("properties not checked", &text)));
        warnings
    }

    /// Returns the notes that [`ci_warnings`](Self::ci_warnings) does not contain, each as one
    /// sanitized line.
    pub(crate) fn ci_notes(&self) -> Vec<String> {
        let unobserved = self.unobserved();
        let notes = self.remarks().filter(|note| note.subject != Subject::Warning);
        let notes = notes.map(|note| note.text).filter(|text| Some(text) != unobserved.as_ref());
        let sandbox = self.sandbox.iter().filter(|sandbox| !sandbox.is_whole());
        let notes = notes.chain(sandbox.map(crate::Sandbox::summary));
        notes.map(|text| sanitize_line(&text)).collect()
    }
}

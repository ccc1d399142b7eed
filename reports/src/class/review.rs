//! Questions to the instructor, which hold a row back until they are answered.

use serde::{Deserialize, Serialize};

use super::{Class, Row, Status};

/// A doubt about a grade, with the answers that settle it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Question {
    /// A hash of the facts that raised it, so that an answer does not outlive them.
    pub id: String,
    /// The kind of doubt.
    pub topic: Topic,
    /// The question, in one sentence.
    pub text: String,
    /// The likely answers.
    pub answers: Vec<Answer>,
    /// The files and folders that it is about, besides those of its rows and its answers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// Whether it falls away if the runs that are still to come show that no answer matters.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tentative: bool,
}

/// The kind of doubt that a [`Question`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    /// Whose work an upload is.
    Student,
    /// Which files are a student's work, or what is in those that cannot be read.
    Upload,
    /// Which commit counts.
    Commit,
    /// When the work was handed in, or was due.
    Time,
    /// Tests that gave no verdict, because the course's code or the machine failed.
    Undetermined,
    /// Tests that fail on the simulated clock, and are not known to fail on the real one.
    Disputed,
    /// Something that could be work and was not tested. It holds only a row that loses points.
    Untested,
    /// Most of the class loses all points for one reason, which is no failing test.
    Class,
    /// A grade that the platform has, and that an export would change.
    Gradebook,
    /// How late the work is. It holds only a row whose tests give points.
    Late,
    /// Points that were set by hand for other files than today's.
    Exception,
}

/// One way to settle a [`Question`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Answer {
    /// The word behind the `=` of `--answer`.
    pub choice: String,
    /// Its effect, in a few words.
    pub meaning: String,
    /// The command that gives this answer; only a summary has it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[cfg_attr(test, schemars(!default, !skip_serializing_if))]
    pub line: String,
    /// The folder of the work that it lets count, where that work was graded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// The report on that work, relative to the folder of the class's reports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<String>,
}

impl Question {
    /// Whether it is only about untested files, which matter to few rows once those are graded.
    pub fn is_remote(&self) -> bool {
        self.is_tentative && self.topic == Topic::Untested
    }
}

impl Row {
    /// Puts the row under review if there are `questions`. Its score is provisional then.
    #[must_use]
    pub fn with_questions(self, questions: Vec<Question>) -> Self {
        if questions.is_empty() {
            return self;
        }
        Self { status: Status::Review, provisional: Some(self.status), questions, ..self }
    }

    /// How far its grading came, whether it is under review or not.
    pub fn progress(&self) -> Status {
        self.provisional.unwrap_or(self.status)
    }
}

impl Class {
    /// Each open question once, with the rows that it holds back.
    pub fn questions(&self) -> Vec<(&Question, Vec<&Row>)> {
        let mut all: Vec<(&Question, Vec<&Row>)> = Vec::new();
        let mut places = std::collections::BTreeMap::new();
        for row in &self.submissions {
            for question in &row.questions {
                let at = *places.entry(&question.id).or_insert_with(|| {
                    all.push((question, Vec::new()));
                    all.len() - 1
                });
                all[at].1.push(row);
            }
        }
        all
    }

    /// The rows, with those under review first.
    pub(crate) fn rows_by_urgency(&self) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.submissions.iter().collect();
        rows.sort_by_key(|row| row.status != Status::Review);
        rows
    }
}

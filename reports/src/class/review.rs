//! Questions for the instructor. A submission stays under review until its questions are answered.

use serde::{Deserialize, Serialize};

use super::{Class, Row, Status};

/// A question for the instructor about an uncertain grade, with its possible answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Question {
    /// ID of the question, which is a hash of the facts that raised it. A saved answer therefore
    /// stops applying when those facts change.
    pub id: String,
    /// The category of the question.
    pub topic: Topic,
    /// The text of the question. It may end with advice on what to do.
    pub text: String,
    /// The most likely answers to the question.
    pub answers: Vec<Answer>,
    /// Additional files and folders that the question concerns. Paths that already appear in the
    /// answers or in the students' result rows are not repeated here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// Whether the question will be dropped if the remaining runs show that the answer does not
    /// affect the grade.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tentative: bool,
}

/// The category of a [`Question`] for the instructor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    /// It is unclear which student an upload belongs to.
    Student,
    /// It is unclear which files are the student's work, or what an unreadable file contains.
    Upload,
    /// It is unclear which commit should be graded.
    Commit,
    /// The question is about a deadline, for example whether the grade can wait until a student's
    /// extension ends.
    Time,
    /// Some tests produced no verdict, for example because the course's code or the machine failed.
    Undetermined,
    /// Some tests fail on the simulated clock, but the failure is not confirmed on the real clock.
    Disputed,
    /// Safety violations cost points, but the checkers could not follow the student's Raft.
    Unchecked,
    /// Some of the student's work may not have been tested, for example an ignored part of the
    /// upload. This question applies only if the submission lost points.
    Untested,
    /// The question is about the setup of the class or about its download. For example, most of the
    /// class lost all points for the same reason, and that reason is not a failing test.
    Class,
    /// An export to the platform's gradebook may be wrong, for example because it would change an
    /// existing grade.
    Gradebook,
    /// It is unclear how late the work is. This question applies only if the submission's tests
    /// awarded points.
    Late,
    /// The points that the instructor enters by hand are missing, or may be outdated.
    Exception,
}

/// One possible answer to a [`Question`] for the instructor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Answer {
    /// The value that selects this answer. It follows the `=` in the option `--answer`.
    pub choice: String,
    /// A more descriptive value that also selects this answer, such as `one-day-late` for `accept`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// A short description of the effect of this answer.
    pub meaning: String,
    /// The shell command that submits this answer. It is set only in a class summary.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[cfg_attr(test, schemars(!default, !skip_serializing_if))]
    pub line: String,
    /// The folder of the student's work that counts for the grade if this answer is chosen. `None`
    /// if that work was not graded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Path of the report on the student's work that counts if this answer is chosen. The path is
    /// relative to the class's reports folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<String>,
}

impl Answer {
    /// Returns the value that the suggested commands use to select this answer.
    pub fn shown_choice(&self) -> &str {
        self.name.as_ref().unwrap_or(&self.choice)
    }
}

impl Question {
    /// Returns whether this is a tentative question about untested files. Grading usually makes
    /// such a question unnecessary.
    pub fn is_remote(&self) -> bool {
        self.is_tentative && self.topic == Topic::Untested
    }
}

impl Row {
    /// Puts the row under review if `questions` is not empty. The row's score is then provisional.
    #[must_use]
    pub fn with_questions(self, questions: Vec<Question>) -> Self {
        if questions.is_empty() {
            return self;
        }
        Self { status: Status::Review, provisional: Some(self.status), questions, ..self }
    }

    /// Returns the grading status of the submission. For a row under review, returns the
    /// provisional status instead of `Review`.
    pub fn progress(&self) -> Status {
        self.provisional.unwrap_or(self.status)
    }
}

impl Class {
    /// Returns each distinct unanswered question for the instructor, together with the students'
    /// result rows that are under review because of that question.
    pub fn questions(&self) -> Vec<(&Question, Vec<&Row>)> {
        let mut questions: Vec<(&Question, Vec<&Row>)> = Vec::new();
        let mut indices = std::collections::BTreeMap::new();
        for row in &self.submissions {
            for question in &row.questions {
                let index = *indices.entry(&question.id).or_insert_with(|| {
                    questions.push((question, Vec::new()));
                    questions.len() - 1
                });
                questions[index].1.push(row);
            }
        }
        questions
    }

    /// Returns all rows, with the rows under review first.
    pub(crate) fn rows_by_urgency(&self) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.submissions.iter().collect();
        rows.sort_by_key(|row| row.status != Status::Review);
        rows
    }
}

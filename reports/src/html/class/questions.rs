//! Builds the HTML form that shows an instructor the unanswered grading questions of a class. The
//! script `answers.js` combines the selected answers into one command.

use protocol::harmless;
use serde::Serialize;

use super::links::{Link, LinkBuilder};
use crate::class::{Answer, Class, Question, Row, Status, Topic};
use crate::plain_text::sanitize_line;
use crate::replay;

/// The choice that identifies a question about which of two uploads to grade. Such a question does
/// not accept a student ID as its answer.
const OTHER_UPLOAD_CHOICE: &str = "other";

/// Data for the template `class-questions.html`.
#[derive(Serialize)]
pub(super) struct QuestionForm {
    /// The instructor's grading command, without any `--answer` flags.
    command: String,
    questions: Vec<QuestionView>,
    /// The ID and name of each student on the student list. Empty if no question accepts student
    /// IDs.
    students: Vec<[String; 2]>,
}

/// An unanswered question for the instructor, with the submissions whose grades depend on the
/// answer.
#[derive(Serialize)]
struct QuestionView {
    id: String,
    text: String,
    rows: Vec<PendingSubmission>,
    files: Vec<Link>,
    choices: Vec<Choice>,
    /// Whether the question accepts student IDs from the student list as an answer, in addition to
    /// its fixed choices.
    takes_students: bool,
}

/// Links to the report and the files of a submission that is under review.
#[derive(Serialize)]
struct PendingSubmission {
    report: Link,
    work: Option<Link>,
}

/// One possible answer to a grading question.
#[derive(Serialize)]
struct Choice {
    meaning: String,
    /// The complete command line that submits only this answer.
    line: String,
    /// The `--answer` arguments that select this answer, quoted for a shell.
    flag: String,
    /// The links that are shown beside this answer. They lead to the report and the files of the
    /// submission that this answer selects.
    links: Vec<Link>,
}

impl QuestionForm {
    /// Builds the form for the unanswered questions of `class`. Returns `None` if there are no such
    /// questions.
    pub(super) fn from_class(class: &Class, links: &LinkBuilder) -> Option<Self> {
        let has_list = class.list.is_some();
        let to_view =
            |(question, rows): (_, Vec<_>)| QuestionView::new(question, &rows, has_list, links);
        let questions: Vec<QuestionView> = class.questions().into_iter().map(to_view).collect();
        let mut choices = questions.iter().flat_map(|question| &question.choices);
        let command = choices.find_map(|choice| choice.line.strip_suffix(&choice.flag));
        let command = command.unwrap_or_default().trim_end().to_owned();
        let takes_students = questions.iter().any(|question| question.takes_students);
        let students = if takes_students { student_options(class) } else { Vec::new() };
        (!questions.is_empty()).then_some(Self { command, questions, students })
    }
}

/// Returns the ID and name of each student on the student list. Students without a submission come
/// first, because an unassigned upload most likely belongs to one of them.
fn student_options(class: &Class) -> Vec<[String; 2]> {
    let rows = class.submissions.iter().map(|row| (row.id.as_str(), row));
    let rows: std::collections::BTreeMap<&str, &Row> = rows.collect();
    let lines = class.list.iter().flat_map(|list| &list.lines);
    let mut students: Vec<_> = lines.map(|line| (&line.id, rows.get(&*line.id))).collect();
    students.sort_by_key(|(_, row)| row.is_none_or(|row| row.progress() != Status::NoSubmission));
    let student = |(id, row): (&String, Option<&&Row>)| {
        [id, row.and_then(|row| row.name.as_ref()).unwrap_or(id)].map(|text| harmless::line(text))
    };
    students.into_iter().map(student).collect()
}

impl QuestionView {
    fn new(question: &Question, rows: &[&Row], has_list: bool, links: &LinkBuilder) -> Self {
        let Question { id, answers, .. } = question;
        let to_pending = |row: &&Row| PendingSubmission {
            report: links.scored_row_link(row),
            work: links.work_link(&row.path),
        };
        Self {
            id: sanitize_line(id),
            text: sanitize_line(&question.text),
            rows: rows.iter().map(to_pending).collect(),
            files: question.files.iter().map(|file| links.file_link(file, rows[0])).collect(),
            choices: answers.iter().map(|answer| Choice::new(id, answer, links)).collect(),
            // A question about three or more uploads of groups has only one answer for all.
            takes_students: has_list
                && question.topic == Topic::Student
                && (rows.len() < 3 || answers.len() > 1)
                && answers.iter().all(|answer| answer.choice != OTHER_UPLOAD_CHOICE),
        }
    }
}

impl Choice {
    fn new(question: &str, answer: &Answer, links: &LinkBuilder) -> Self {
        let report = answer.report.as_ref().and_then(|report| links.report_link(report));
        let work = answer.path.as_ref().and_then(|path| links.work_link(path));
        Self {
            meaning: sanitize_line(&answer.meaning),
            line: harmless::line(&answer.line),
            flag: replay::line(["--answer", &format!("{question}={}", answer.shown_choice())]),
            links: report.into_iter().chain(work).collect(),
        }
    }
}

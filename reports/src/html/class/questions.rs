//! The open questions of a class as a form, from which `answers.js` makes one command.

use protocol::harmless;
use serde::Serialize;

use super::links::{Link, Links};
use crate::account::words;
use crate::class::{Answer, Class, Question, Row, Status, Topic};
use crate::replay;

/// The choice that marks a question about which of two uploads counts. It takes no student's id.
const OTHER: &str = "other";

/// Data for the template.
#[derive(Serialize)]
pub(super) struct Form {
    /// The instructor's command, without any answer.
    command: String,
    questions: Vec<Asked>,
    /// The id and the name of each student on the list, if a question takes them.
    students: Vec<[String; 2]>,
}

/// A question, with the submissions that wait for it.
#[derive(Serialize)]
struct Asked {
    id: String,
    text: String,
    rows: Vec<Held>,
    files: Vec<Link>,
    choices: Vec<Choice>,
    /// Whether any ids on the list answer it, besides its choices.
    takes_students: bool,
}

/// A submission under review.
#[derive(Serialize)]
struct Held {
    report: Link,
    work: Option<Link>,
}

/// An answer to choose.
#[derive(Serialize)]
struct Choice {
    meaning: String,
    /// The command that gives only this answer.
    line: String,
    /// The words that it adds to the command, quoted for a shell.
    flag: String,
    /// The report on the work that it lets count, and that work.
    links: Vec<Link>,
}

impl Form {
    /// `None` if no question is open.
    pub(super) fn of(class: &Class, links: &Links) -> Option<Self> {
        let has_list = class.list.is_some();
        let asked = |(question, rows): (_, Vec<_>)| Asked::new(question, &rows, has_list, links);
        let questions: Vec<Asked> = class.questions().into_iter().map(asked).collect();
        let mut choices = questions.iter().flat_map(|question| &question.choices);
        let command = choices.find_map(|choice| choice.line.strip_suffix(&choice.flag));
        let command = command.unwrap_or_default().trim_end().to_owned();
        let takes_students = questions.iter().any(|question| question.takes_students);
        let students = if takes_students { students(class) } else { Vec::new() };
        (!questions.is_empty()).then_some(Self { command, questions, students })
    }
}

/// The students on the list. Those without a submission come first, as the likeliest owners.
fn students(class: &Class) -> Vec<[String; 2]> {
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

impl Asked {
    fn new(question: &Question, rows: &[&Row], has_list: bool, links: &Links) -> Self {
        let Question { id, answers, .. } = question;
        let held = |row: &&Row| Held { report: links.scored_row(row), work: links.work(&row.path) };
        Self {
            id: words(id),
            text: words(&question.text),
            rows: rows.iter().map(held).collect(),
            files: question.files.iter().map(|file| links.file(file, rows[0])).collect(),
            choices: answers.iter().map(|answer| Choice::new(id, answer, links)).collect(),
            takes_students: has_list
                && question.topic == Topic::Student
                && answers.iter().all(|answer| answer.choice != OTHER),
        }
    }
}

impl Choice {
    fn new(question: &str, answer: &Answer, links: &Links) -> Self {
        let report = answer.report.as_ref().and_then(|report| links.report(report));
        let work = answer.path.as_ref().and_then(|path| links.work(path));
        Self {
            meaning: words(&answer.meaning),
            line: harmless::line(&answer.line),
            flag: replay::line(["--answer", &format!("{question}={}", answer.choice)]),
            links: report.into_iter().chain(work).collect(),
        }
    }
}

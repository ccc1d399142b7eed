//! The questions that runs raise, and the command lines that answer any question.

use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

use grader_intake::answers::{answer, doubt};
use reports::class::{Question, Row, Topic};
use reports::units::plural;
use reports::{Report, replay};

/// The flags of a call that the next one must not repeat. Each has one value.
const ONE_OFF: [&str; 3] = ["--answer", "--again", "--explain"];

/// Characters of a failure's message that a question quotes; the report has all.
const MAX_CAUSE_CHARS: usize = 200;

/// The answer by which the simulated runs of disputed tests count.
const SIMULATED: &str = "simulated";

/// `row` under review if there are `questions`, each with the commands that answer it.
pub(crate) fn held(row: Row, mut questions: Vec<Question>) -> Row {
    for Question { id, answers, .. } in &mut questions {
        for answer in answers {
            let words = ["--answer".into(), format!("{id}={}", answer.choice).into()];
            answer.line = replay::line(this_command().into_iter().chain(words));
        }
    }
    row.with_questions(questions)
}

/// The words of this call, without those that are meant for it alone.
fn this_command() -> Vec<OsString> {
    let (mut words, mut all) = (Vec::new(), std::env::args_os());
    while let Some(word) = all.next() {
        let name = word.as_bytes().split(|byte| *byte == b'=').next().unwrap_or_default();
        match ONE_OFF.iter().find(|flag| flag.as_bytes() == name) {
            Some(flag) if word == *flag => drop(all.next()),
            Some(_) => {}
            None => words.push(word),
        }
    }
    words
}

/// The questions that `report` raises, on the work of `student` with this `digest`.
pub(crate) fn of_runs(student: &str, digest: &str, report: &Report) -> Vec<Question> {
    undetermined(student, digest, report)
        .into_iter()
        .chain(disputed(student, digest, report))
        .collect()
}

fn disputed(student: &str, digest: &str, report: &Report) -> Option<Question> {
    let text = format!("Some failures are {}: which clock counts?", report.disputes()?);
    let disputed = report.tests().filter(|test| test.is_disputed() || test.is_unconfirmed());
    let tests = disputed.map(|test| test.id.as_str());
    let facts: Vec<&str> = ["disputed", student, digest].into_iter().chain(tests).collect();
    let mut question = doubt(Topic::Disputed, &facts, &text, "the real clock, where it passes");
    question.answers.push(answer(SIMULATED, "the simulated clock, so those points are lost"));
    Some(question)
}

fn undetermined(student: &str, digest: &str, report: &Report) -> Option<Question> {
    let first = report.not_judged().next()?;
    let failure = first.failures.first();
    let why = failure.map_or("for an unknown reason", |it| it.message.lines().next().unwrap_or(""));
    let why = why.chars().take(MAX_CAUSE_CHARS).collect::<String>();
    let place = failure.and_then(|it| it.location.as_ref()).map(|it| format!(" at {it}"));
    let text = format!(
        "{} gave no verdict, through no fault of the submission ({}{}: {why}): does the score \
         stand without those points? If not, mend the cause, and run the command again.",
        plural(report.not_judged().count() as u64, "test"),
        first.id,
        place.unwrap_or_default(),
    );
    let tests = report.not_judged().map(|test| test.id.as_str());
    let facts: Vec<&str> = [student, digest].into_iter().chain(tests).collect();
    Some(doubt(Topic::Undetermined, &facts, &text, "let the score stand"))
}

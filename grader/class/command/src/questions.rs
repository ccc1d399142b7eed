//! Creates the questions for the instructor that result from test runs. Also builds the command
//! line for each answer to a question.

use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

use class_import_export::answers::{confirmation, named_answer};
use reports::class::{Question, Row, Topic};
use reports::units::plural;
use reports::{Report, replay};

/// Flags that apply to one invocation only, and are left out of the suggested answer commands. Each
/// of these flags takes one value.
const ONE_OFF_FLAGS: [&str; 6] =
    ["--answer", "--again", "--explain", "--use", "--ignore", "--withdraw"];

/// Maximum number of characters of a failure message that a question quotes. The report contains
/// the full message.
const MAX_CAUSE_CHARS: usize = 200;

/// The instructor's answer that selects the simulated-clock results. It applies to tests whose
/// results differ between the simulated clock and the real clock.
const SIMULATED_ANSWER: &str = "simulated";

/// Attaches `questions` to `row`. Each possible answer gets the command line with which the
/// instructor can give that answer. If `questions` is not empty, the row is marked for review.
pub(crate) fn attach_to_row(row: Row, mut questions: Vec<Question>) -> Row {
    for Question { id, answers, .. } in &mut questions {
        for answer in answers {
            let value = format!("{id}={}", answer.shown_choice());
            let answer_args = ["--answer".into(), value.into()];
            answer.line = replay::line(repeatable_args().into_iter().chain(answer_args));
        }
    }
    row.with_questions(questions)
}

/// Returns the command-line arguments of this process without `--regrade`, and without the
/// `ONE_OFF_FLAGS` and their values.
fn repeatable_args() -> Vec<OsString> {
    let (mut kept_args, mut args) = (Vec::new(), std::env::args_os());
    while let Some(arg) = args.next() {
        let name = arg.as_bytes().split(|byte| *byte == b'=').next().unwrap_or_default();
        match ONE_OFF_FLAGS.iter().find(|flag| flag.as_bytes() == name) {
            Some(flag) if arg == *flag => drop(args.next()),
            Some(_) => {}
            None if arg == "--regrade" => {}
            None => kept_args.push(arg),
        }
    }
    kept_args
}

/// Returns the questions that the instructor must answer about the test results in `report`.
/// `student` and `digest` identify the tested submission.
pub(crate) fn from_report(student: &str, digest: &str, report: &Report) -> Vec<Question> {
    undetermined_question(student, digest, report)
        .into_iter()
        .chain(disputed_question(student, digest, report))
        .chain(unchecked_raft_question(student, digest, report))
        .collect()
}

fn unchecked_raft_question(student: &str, digest: &str, report: &Report) -> Option<Question> {
    let text = format!(
        "{} Read the code, because an unsafe Raft could pass in this way. Should the submission \
         keep its current score? If not, set its `points` in the `--exceptions` file.",
        report.unchecked_raft()?
    );
    let facts = ["unchecked raft", student, digest];
    Some(confirmation(
        Topic::Unchecked,
        &facts,
        &text,
        "keep-score",
        "keep the submission's current score",
    ))
}

fn disputed_question(student: &str, digest: &str, report: &Report) -> Option<Question> {
    let text = format!(
        "Some failures of the submission are {}. Should the grade use the results on the real \
         clock or on the simulated clock?",
        report.disputes()?
    );
    let disputed_tests = report.tests().filter(|test| test.is_disputed() || test.is_unconfirmed());
    let tests = disputed_tests.map(|test| test.id.as_str());
    let facts: Vec<&str> = ["disputed", student, digest].into_iter().chain(tests).collect();
    let mut question = confirmation(
        Topic::Disputed,
        &facts,
        &text,
        "real-clock",
        "use the real clock, so each test that passed on the real clock gets its points",
    );
    question.answers.push(named_answer(
        SIMULATED_ANSWER,
        "simulated-clock",
        "use the simulated clock, so the submission loses points for the simulated failures",
    ));
    Some(question)
}

fn undetermined_question(student: &str, digest: &str, report: &Report) -> Option<Question> {
    let first = report.not_judged().next()?;
    let failure = first.failures.first();
    let cause = failure
        .map_or("the cause is unknown", |failure| failure.message.lines().next().unwrap_or(""));
    let cause = cause.chars().take(MAX_CAUSE_CHARS).collect::<String>();
    let location = failure
        .and_then(|failure| failure.location.as_ref())
        .map(|location| format!(" at {location}"));
    let text = format!(
        "{} gave no verdict, for a reason that is not the submission's fault. The first error was \
         in test `{}`{} ({cause}). Should the submission keep its score, without the points for \
         tests that gave no verdict? If not, fix the cause, and run the command again.",
        plural(report.not_judged().count() as u64, "test"),
        first.id,
        location.unwrap_or_default(),
    );
    let tests = report.not_judged().map(|test| test.id.as_str());
    let facts: Vec<&str> = [student, digest].into_iter().chain(tests).collect();
    Some(confirmation(
        Topic::Undetermined,
        &facts,
        &text,
        "keep-score",
        "keep the current score, without the points for tests that gave no verdict",
    ))
}

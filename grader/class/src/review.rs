//! The questions that hold a row back: those about its upload, and those that its runs raised.
//!
//! If an exception sets a row's `points`, the questions about its files and times are not asked. A
//! question about lateness is not asked if the tests gave no points. A row with a question about a
//! missing verdict, or about a failure that the machine may have caused, is tested again in each
//! call.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;

use classroom::adjustment::Rules;
use classroom::alternatives::{Alternative, Standing};
use classroom::review::{Answers, answer, doubt, id_of};
use reports::class::{Question, Row, Topic};
use reports::score::{Scheme, Score};
use reports::units::plural;
use reports::{Report, replay};

use super::grades::Grades;
use super::journal::Done;
use super::plan::ClassPlan;
use super::state::GradingState;
use super::weighing::Weighing;
use super::{Entry, plausibility};

/// The flags of a call that the next one must not repeat. Each has one value.
const ONE_OFF: [&str; 2] = ["--answer", "--again"];

/// Characters of a failure's message that a question quotes; the report has all.
const MAX_CAUSE_CHARS: usize = 200;

/// The answer by which the simulated runs of disputed tests count.
const SIMULATED: &str = "simulated";

/// The open questions of a class.
pub struct Review<'a> {
    /// The questions about each submission's upload, by its id.
    asked: BTreeMap<String, Vec<Question>>,
    /// The submissions that have questions, by their ids.
    entries: BTreeMap<&'a str, &'a Entry>,
    /// The answer and the row of each package, by the question among packages that have a row each;
    /// none while one of them is not graded.
    rows: BTreeMap<&'a str, Option<Vec<(String, Row)>>>,
    /// The submissions whose points were set by hand, so that little else can be in doubt.
    decided: BTreeSet<String>,
    /// The submissions in which there is nothing to test.
    empty: BTreeSet<String>,
    answers: &'a Answers,
    rules: &'a Rules,
    scheme: &'a Scheme,
}

impl<'a> Review<'a> {
    /// The open questions about `entries`, as far as `grades` has their results.
    pub fn new(
        plan: &'a ClassPlan,
        entries: &'a [Entry],
        rules: &'a Rules,
        grades: &Grades,
    ) -> Self {
        let answers = &plan.intake.answers;
        let asking = entries.iter().filter(|entry| !entry.questions.is_empty());
        let mut asked: BTreeMap<_, _> =
            asking.map(|entry| (entry.id.clone(), entry.questions.clone())).collect();
        for (question, held) in plausibility::questions(plan, entries, rules, grades) {
            for entry in held {
                asked.entry(entry.id.clone()).or_default().push(question.clone());
            }
        }
        for entry in entries {
            add_former_ids(entry, grades, answers);
            // The question whether the earlier grade stands is about the same attempt.
            if let Some(open) = asked.get_mut(&entry.id).filter(|_| Rules::is_reopened(entry))
                && let GradingState::Missing(_) =
                    GradingState::of(entry, grades, plan.accept_missing)
            {
                open.retain(|question| question.topic != Topic::Upload);
            }
        }
        let ids = |is_meant: &dyn Fn(&&Entry) -> bool| {
            entries.iter().filter(is_meant).map(|entry| entry.id.clone()).collect()
        };
        let decided = ids(&|entry| rules.is_decided(&entry.id));
        let empty = ids(&|entry| entry.package.is_err());
        let rows = rows_of_packages(entries, grades);
        let entries = entries.iter().filter(|entry| !entry.questions.is_empty());
        let entries = entries.map(|entry| (entry.id.as_str(), entry)).collect();
        Self { asked, entries, rows, decided, empty, answers, rules, scheme: &plan.marking.scheme }
    }

    /// The open questions about the submission `id`, whose runs gave `done` if it is graded. A
    /// question whose answer cannot change the grade is not open.
    pub fn open(&self, id: &str, done: Option<&Done>) -> Vec<Question> {
        let of_runs = done.into_iter().flat_map(|done| &done.questions);
        let of_runs = of_runs.filter(|question| self.answers.choice(question).is_none());
        let row = done.map(|done| &done.row);
        let earned = |row: &Row| row.earned.unwrap_or(row.score.points);
        let loses = |row: &Row| earned(row).min(row.score.points) < row.score.of;
        let is_of_runs =
            |question: &Question| done.is_some_and(|it| it.questions.contains(question));
        let entry = self.entries.get(id);
        let weighing = entry.and_then(|entry| self.weighing(entry, done));
        let if_it_matters = |question: &Question| {
            let all = entry.into_iter().flat_map(|entry| entry.alternatives.all());
            let alternatives: Vec<_> = all.filter(|it| it.question == question.id).collect();
            let matters = match (question.topic, &weighing) {
                (Topic::Student | Topic::Exception, _) => true,
                _ if self.decided.contains(id) => false,
                (_, Some(weighing)) if !alternatives.is_empty() => {
                    let rows = self.rows.get(&*question.id).and_then(Option::as_deref);
                    return weighing.weigh(question, &alternatives, rows);
                }
                _ if !alternatives.is_empty() => {
                    return Some(Question {
                        is_tentative: !self.empty.contains(id),
                        ..question.clone()
                    });
                }
                _ if is_of_runs(question) && question.topic == Topic::Time => {
                    row.is_some_and(|row| self.is_too_late(row))
                }
                (Topic::Untested, _) => row.map_or(self.empty.contains(id), loses),
                (Topic::Late, _) => row.is_none_or(|row| earned(row) > 0.0),
                _ => true,
            };
            let is_of_files = matches!(question.topic, Topic::Upload | Topic::Untested);
            matters.then(|| {
                match weighing.as_ref().filter(|_| is_of_files && !self.empty.contains(id)) {
                    Some(weighing) => weighing.with_points(question.clone()),
                    None => question.clone(),
                }
            })
        };
        self.asked.get(id).into_iter().flatten().chain(of_runs).filter_map(if_it_matters).collect()
    }

    /// The alternatives of `entry` that have to be graded, now that its own runs gave `done`.
    pub(crate) fn untried<'b>(
        &self,
        entry: &'b Entry,
        done: Option<&Done>,
    ) -> Vec<&'b Alternative> {
        let weighing = self.weighing(entry, done).filter(|_| !self.decided.contains(&entry.id));
        let is_wanted = |alternative: &&Alternative| {
            entry.questions.iter().any(|question| question.id == alternative.question)
                && weighing.as_ref().is_some_and(|it| it.is_untried(alternative))
        };
        entry.alternatives.all().iter().filter(is_wanted).collect()
    }

    fn is_too_late(&self, row: &Row) -> bool {
        self.rules.adjustment(&row.id, &row.handed_in).off >= 1.0
    }

    /// The question about an upload that is too late to count, and has taken the place of one that
    /// was graded `before`. The download no longer has that, so the question is kept with `done`.
    pub(crate) fn of_late_upload(&self, done: &Done, before: Option<&Done>) -> Option<Question> {
        let before = before.filter(|_| self.is_too_late(&done.row))?;
        if before.row.score.points <= 0.0 {
            return before.questions.iter().find(|it| it.topic == Topic::Time).cloned();
        }
        let Score { points, of } = before.row.score;
        let text = format!(
            "It had {points} of {of} points, and what was handed in since is too late for any: is \
             it worth nothing now? If not, give `points` in the exceptions."
        );
        Some(doubt(Topic::Time, &[&done.row.id, &done.digest, "too late"], &text, "it gets 0"))
    }

    fn weighing<'b>(&'b self, entry: &Entry, done: Option<&'b Done>) -> Option<Weighing<'b>> {
        let done = done.filter(|done| done.digest == entry.digest)?;
        Some(Weighing { done, rules: self.rules, scheme: self.scheme })
    }

    /// Whether the submission is run again in each call, since its tests gave no verdict.
    pub(crate) fn is_undetermined(&self, done: &Done) -> bool {
        self.open(&done.row.id, Some(done)).iter().any(|it| it.topic == Topic::Undetermined)
    }

    /// Whether the instructor lets the simulated runs of the submission's disputed tests count.
    pub(crate) fn overrules_real_clock(&self, done: &Done) -> bool {
        done.questions.iter().any(|it| self.answers.choice(it).as_deref() == Some(SIMULATED))
    }

    /// `row` under review if it has open questions.
    pub(crate) fn hold(&self, row: Row, id: &str, done: Option<&Done>) -> Row {
        held(row, self.open(id, done))
    }
}

/// See [`Review::rows`].
fn rows_of_packages<'a>(
    entries: &'a [Entry],
    grades: &Grades,
) -> BTreeMap<&'a str, Option<Vec<(String, Row)>>> {
    let mut all = BTreeMap::new();
    for entry in entries {
        for own in entry.alternatives.all().iter().filter(|it| it.standing == Standing::OwnRow) {
            let rows =
                all.entry(own.question.as_str()).or_insert(Some(Vec::<(String, Row)>::new()));
            match (grades.get(&entry.id).filter(|done| done.digest == entry.digest), &mut *rows) {
                // Partners have the same packages.
                (Some(_), Some(rows)) if rows.iter().any(|it| it.0 == own.choice) => {}
                (Some(done), Some(rows)) => rows.push((own.choice.clone(), done.row.clone())),
                _ => *rows = None,
            }
        }
    }
    all
}

/// `row` under review if there are `questions`, each with the commands that answer it.
pub fn held(row: Row, mut questions: Vec<Question>) -> Row {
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

/// The questions that the `report` on `entry` raises.
pub(crate) fn of_runs(entry: &Entry, report: &Report) -> Vec<Question> {
    undetermined(entry, report).into_iter().chain(disputed(entry, report)).collect()
}

fn disputed(entry: &Entry, report: &Report) -> Option<Question> {
    let text = format!("Some failures are {}: which clock counts?", report.disputes()?);
    let disputed = report.tests().filter(|test| test.is_disputed() || test.is_unconfirmed());
    let tests = disputed.map(|test| test.id.as_str());
    let facts: Vec<&str> =
        ["disputed", &entry.student, &entry.digest].into_iter().chain(tests).collect();
    let mut question = doubt(Topic::Disputed, &facts, &text, "the real clock, where it passes");
    question.answers.push(answer(SIMULATED, "the simulated clock, so those points are lost"));
    Some(question)
}

/// Lets the answers about disputed tests count that earlier versions stored by the question's text.
fn add_former_ids(entry: &Entry, grades: &Grades, answers: &Answers) {
    let asked = grades.get(&entry.id).into_iter().flat_map(|done| &done.questions);
    for question in asked.filter(|question| question.topic == Topic::Disputed) {
        answers.add_former_id(question, &id_of(&[&entry.student, &entry.digest, &question.text]));
    }
}

fn undetermined(entry: &Entry, report: &Report) -> Option<Question> {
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
    let facts: Vec<&str> = [&*entry.student, &entry.digest].into_iter().chain(tests).collect();
    Some(doubt(Topic::Undetermined, &facts, &text, "let the score stand"))
}

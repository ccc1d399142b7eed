//! Questions about a class as a whole. One slip of the instructor, such as last year's due time,
//! must not become thirty zeros; and a grade must not outlive its submission unseen.

use std::collections::BTreeMap;
use std::path::PathBuf;

use classroom::adjustment::Rules;
use classroom::review::{Answers, doubt};
use go_labs::plan::course::Course;
use reports::class::{Question, Row, Status, Topic};
use reports::units::plural;

use super::Entry;
use super::grades::Grades;
use super::plan::ClassPlan;
use super::state::GradingState;

/// An open question, and the submissions that it holds.
pub(crate) type Shared<'a> = (Question, Vec<&'a Entry>);

/// A way in which most of a class can get nothing.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Loss {
    Absent,
    Late,
    OutOfTime,
    Unbuilt,
    Untested,
}

impl Loss {
    /// The end of the question, which may be reworded freely.
    fn words(self) -> &'static str {
        match self {
            Self::Absent => {
                "have no submission: is the download whole, and is it this assignment's?"
            }
            Self::Late => "are too late for any points: is `due` right?",
            Self::OutOfTime => "are out of time: is --submission-time long enough?",
            Self::Unbuilt => "do not build: are the starter and [build] this lab's?",
            Self::Untested => "implement nothing that is tested: are the suites this lab's?",
        }
    }

    /// The text that the question's ids are made of. Stored answers rest on it, so it stays as it
    /// is when [`words`](Self::words) are changed.
    fn key(self) -> &'static str {
        match self {
            Self::Absent => {
                "have no submission: is the download whole, and is it this assignment's?"
            }
            Self::Late => "are too late for any points: is `due` right?",
            Self::OutOfTime => "are out of time: is --submission-time long enough?",
            Self::Unbuilt => "do not build: are the starter and [build] this lab's?",
            Self::Untested => "implement nothing that is tested: are the suites this lab's?",
        }
    }
}

/// The open questions about `entries`, as far as `grades` has their results.
pub(crate) fn questions<'a>(
    plan: &ClassPlan,
    entries: &'a [Entry],
    rules: &Rules,
    grades: &Grades,
) -> Vec<Shared<'a>> {
    let due = plan.intake.late.as_ref().map(|late| late.due.timestamp().to_string());
    let (answers, mut all) = (&plan.intake.answers, Vec::new());
    // Asks if `losers` are most of `among`.
    let mut ask = |losers: Vec<&'a Entry>, among: &[&Entry], loss: Loss| {
        let losers: Vec<_> = losers.into_iter().filter(|one| !rules.is_decided(&one.id)).collect();
        if losers.len() > 1 && losers.len() * 2 > among.len() {
            let text = format!("{} of {} students {}", losers.len(), among.len(), loss.words());
            let ask = |facts: &[&str]| doubt(Topic::Class, facts, &text, "they all get 0");
            let fact = |entry: &&Entry| format!("{} {}", entry.id, entry.content());
            let time = due.as_deref().filter(|_| matches!(loss, Loss::Absent | Loss::Late));
            let part = |entry| ask(&[loss.key(), &fact(entry), time.unwrap_or_default()]);
            let parts: Vec<Question> = losers.iter().map(part).collect();
            let mut former: Vec<String> = among.iter().map(fact).chain(due.clone()).collect();
            former.sort();
            let shared = answers.share(&parts, &[loss.key(), &former.join("\0")]);
            let open = shared.open(losers);
            all.push((Question { id: shared.id, ..ask(&[]) }, open));
        }
    };
    let (present, absent): (Vec<_>, Vec<_>) = entries.iter().partition(|one| one.package.is_ok());
    let state = |entry: &Entry| GradingState::of(entry, grades, plan.accept_missing);
    let missing = absent.iter().filter_map(|entry| match state(entry) {
        GradingState::Missing(done) => Some((*entry, done.digest.as_str())),
        _ => None,
    });
    let missing: Vec<(&Entry, &str)> = missing.collect();
    // While an upload has no student, no 0 for a missing one is exported.
    let mut asked = entries.iter().flat_map(|entry| &entry.questions);
    if !plan.accept_missing && asked.all(|question| question.topic != Topic::Student) {
        let is_new = |entry: &&Entry| !matches!(state(entry), GradingState::Missing(_));
        let absent = absent.into_iter().filter(is_new).collect();
        ask(absent, &entries.iter().collect::<Vec<_>>(), Loss::Absent);
    }
    let is_too_late = |entry: &&Entry| rules.adjustment(&entry.id, &entry.handed_in).off >= 1.0;
    ask(present.iter().copied().filter(is_too_late).collect(), &present, Loss::Late);

    let (mut graded, mut by_cause) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for entry in present {
        if let GradingState::Graded(done) = state(entry) {
            graded.push(entry);
            by_cause.entry(cause(&done.row)).or_default().push(entry);
        }
    }
    for (loss, losers) in by_cause {
        if let Some(loss) = loss {
            ask(losers, &graded, loss);
        }
    }
    all.extend((!missing.is_empty()).then(|| ask_about_missing(&missing, due.as_deref(), answers)));
    all.extend(ask_about_skeletons(plan, entries));
    all.retain(|(_, held)| !held.is_empty());
    all
}

/// Asks about each skeleton that a course in Go has left among its tests. Such a file replaces
/// everybody's work or collides with it, so no grade is certain.
fn ask_about_skeletons<'a>(plan: &ClassPlan, entries: &'a [Entry]) -> Vec<Shared<'a>> {
    let labs = plan.intake.finder.lab.course().map(Course::each).unwrap_or_default();
    let ask = |(file, content): (PathBuf, String)| {
        let file = file.to_string_lossy();
        let text = format!(
            "Your folder of tests has `{file}`, which asks for code and replaces each student's \
             file: is that meant? If not, take it out, and grade into another --out."
        );
        doubt(
            Topic::Class,
            &["skeleton", &file, &content],
            &text,
            "your file is used for everybody",
        )
    };
    let questions = labs.iter().flat_map(Course::skeletons).map(ask);
    let open = questions.filter(|question| plan.intake.answers.choice(question).is_none());
    let handed_in = || entries.iter().filter(|entry| entry.package.is_ok()).collect();
    open.map(|question| (question, handed_in())).collect()
}

/// Why `row` got nothing although no test failed, if it did.
fn cause(row: &Row) -> Option<Loss> {
    let has_points = row.earned.unwrap_or(row.score.points) > 0.0;
    match row.status {
        _ if has_points || row.failed_runs > 0 => None,
        Status::DoesNotBuild => Some(Loss::Unbuilt),
        Status::OutOfTime => Some(Loss::OutOfTime),
        _ if row.tests.undetermined > 0 => None,
        _ => Some(Loss::Untested),
    }
}

/// Asks about the submissions that were graded with these digests, and are not there now.
fn ask_about_missing<'a>(
    missing: &[(&'a Entry, &str)],
    due: Option<&str>,
    answers: &Answers,
) -> Shared<'a> {
    let fact =
        |(entry, digest): &(&Entry, &str)| format!("{} {digest} {}", entry.id, entry.content());
    let ask = |facts: &[&str], work: &str| {
        let text = format!(
            "The download lacks {work} that it had when it was graded: does the earlier grade \
             stand? If not, download again, or add --accept-missing to give 0."
        );
        doubt(Topic::Class, facts, &text, "the earlier grade stands")
    };
    let due = due.unwrap_or_default();
    let part = |one: &(&Entry, &str)| ask(&[&fact(one), due], &format!("the work of {}", one.0.id));
    let parts: Vec<Question> = missing.iter().map(part).collect();
    let mut former: Vec<String> = missing.iter().map(fact).collect();
    former.sort();
    let shared = answers.share(&parts, &[&former.join("\0"), due]);
    let open = shared.open(missing.iter().map(|(entry, _)| *entry));
    (Question { id: shared.id, ..ask(&[], &plural(open.len() as u64, "submission")) }, open)
}

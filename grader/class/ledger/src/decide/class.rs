//! Doubts about a class as a whole, and the questions that students share.
//!
//! One slip of the instructor, such as last year's due time, must not become thirty zeros.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::{Question, Status, Topic};

use crate::doubt::{Doubt, id_of_all};
use crate::grade::Grade;
use crate::ledger::{Ledger, TestResult};
use crate::policy::Policy;
use crate::stored_keys;

/// A way in which most of a class can get nothing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Loss {
    Absent,
    Late,
    OutOfTime,
    Unbuilt,
    Untested,
}

impl Loss {
    fn key(self) -> &'static str {
        match self {
            Self::Absent => stored_keys::MOST_ARE_ABSENT,
            Self::Late => stored_keys::MOST_ARE_LATE,
            Self::OutOfTime => stored_keys::MOST_ARE_OUT_OF_TIME,
            Self::Unbuilt => stored_keys::MOST_DO_NOT_BUILD,
            Self::Untested => stored_keys::MOST_ARE_UNTESTED,
        }
    }

    /// Returns the question for a class in which `affected` of `total` students have this loss.
    fn text(self, affected: usize, total: usize) -> String {
        match self {
            Self::Absent => format!(
                "{affected} of {total} students have no submission. Should these students get 0 \
                 points? If not, check that the download is complete and belongs to this \
                 assignment."
            ),
            Self::Late => format!(
                "{affected} of {total} students submitted too late to get any points. Should these \
                 students get 0 points? If not, correct `due` in the `[late]` table of \
                 `grader.toml`."
            ),
            Self::OutOfTime => format!(
                "The submissions of {affected} of {total} students ran out of time before earning \
                 any points. Should these students get 0 points? If not, increase \
                 `--submission-time`."
            ),
            Self::Unbuilt => format!(
                "The submissions of {affected} of {total} students do not build. Should these \
                 students get 0 points? If not, check that the starter code (`--starter`) and the \
                 `[build]` table in `grader.toml` are correct for this lab."
            ),
            Self::Untested => format!(
                "The submissions of {affected} of {total} students implement nothing that the \
                 selected suites test. Should these students get 0 points? If not, check that you \
                 selected the suites of this lab."
            ),
        }
    }

    /// Why `result` gives nothing although no test failed, if it does.
    fn of(result: &TestResult, policy: &Policy) -> Option<Self> {
        let mut tests = result.counts.iter().flat_map(|suite| &suite.tests);
        let has_points = policy.scheme.score(&result.counts).points > 0.0;
        match result.status {
            _ if has_points || tests.clone().any(|test| test.failed > 0) => None,
            Status::DoesNotBuild => Some(Self::Unbuilt),
            Status::OutOfTime => Some(Self::OutOfTime),
            _ if tests.any(|test| test.verdict == reports::TestVerdict::Undetermined) => None,
            _ => Some(Self::Untested),
        }
    }
}

/// Raises a doubt for each of the rows if most get nothing for the same reason.
pub(super) fn check_plausibility(ledger: &Ledger, policy: &Policy, grades: &mut [Grade]) {
    let digest_of =
        |grade: &Grade| grade.counted.as_ref().map(|counted| counted.work.digest.clone());
    let has_package = |at: &usize| grades[*at].has_package();
    let (present, absent): (Vec<usize>, Vec<usize>) = (0..grades.len()).partition(has_package);
    let result = |at: &usize| {
        let student = &policy.students[grades[*at].student];
        Some((*at, Loss::of(ledger.result(student, &digest_of(&grades[*at])?)?.1, policy)))
    };
    let graded: Vec<(usize, Option<Loss>)> = present.iter().filter_map(result).collect();
    let too_late = present.iter().filter(|at| !grades[**at].adjustment.cost.is_accepted());
    let mut losses = vec![(Loss::Late, too_late.copied().collect(), present.len())];
    // While an upload has no student, no 0 for a missing one is exported.
    let mut asked = grades.iter().flat_map(|grade| &grade.questions);
    let is_read = grades.iter().all(|grade| grade.counted.is_some() || grade.needs.is_empty());
    if is_read && !policy.accepts_missing && asked.all(|question| question.topic != Topic::Student)
    {
        losses.insert(0, (Loss::Absent, absent, grades.len()));
    }
    for loss in [Loss::OutOfTime, Loss::Unbuilt, Loss::Untested] {
        let losers = graded.iter().filter(|(_, own)| *own == Some(loss)).map(|(at, _)| *at);
        losses.push((loss, losers.collect(), graded.len()));
    }
    let due = policy.late.as_ref().map(|late| late.due.timestamp().to_string());
    for (loss, mut losers, among) in losses {
        losers.retain(|at| grades[*at].adjustment.by_hand.is_none());
        if losers.len() < 2 || losers.len() * 2 <= among {
            continue;
        }
        let text = loss.text(losers.len(), among);
        let time = due.as_deref().filter(|_| matches!(loss, Loss::Absent | Loss::Late));
        for at in losers {
            let fact = format!("{} {}", grades[at].row, digest_of(&grades[at]).unwrap_or_default());
            let doubt =
                Doubt::new(Topic::Class, &[loss.key(), &fact, time.unwrap_or_default()], &text);
            let doubt = doubt
                .or_accept("yes, give 0 points to all of these students")
                .shared_as(&[loss.key()], &text);
            raise(ledger, &mut grades[at], doubt);
        }
    }
    for doubt in &policy.doubts {
        for at in &present {
            raise(ledger, &mut grades[*at], doubt.clone());
        }
    }
}

fn raise(ledger: &Ledger, grade: &mut Grade, doubt: Doubt) {
    if !ledger.rulings.contains_key(&doubt.id) && grade.adjustment.by_hand.is_none() {
        grade.questions.push(doubt.question());
    }
    grade.doubts.push(doubt);
}

/// Makes one question of the open doubts that have the same `ForMany::key`. Returns the ids of
/// the doubts for which each such question stands.
pub(super) fn share_questions(grades: &mut [Grade]) -> BTreeMap<String, BTreeSet<String>> {
    /// The places of a grade and of a question in it.
    struct Place {
        grade: usize,
        question: usize,
    }
    let mut by_key = BTreeMap::<Vec<String>, (Question, Vec<Place>)>::new();
    for (at, grade) in grades.iter().enumerate() {
        for (place, question) in grade.questions.iter().enumerate() {
            let doubt = grade.doubts.iter().find(|doubt| doubt.id == question.id);
            let Some(for_many) = doubt.and_then(|doubt| doubt.for_many.as_ref()) else { continue };
            let (shared, places) = by_key.entry(for_many.key.clone()).or_insert_with(|| {
                let answers = for_many.answers.clone();
                let text = for_many.text.clone();
                (Question { text, answers, files: Vec::new(), ..question.clone() }, Vec::new())
            });
            shared.is_tentative &= question.is_tentative;
            places.push(Place { grade: at, question: place });
        }
    }
    let mut all = BTreeMap::new();
    for (mut shared, places) in by_key.into_values() {
        let id = |place: &Place| grades[place.grade].questions[place.question].id.clone();
        let parts: BTreeSet<String> = places.iter().map(id).collect();
        if parts.len() < 2 {
            continue;
        }
        let rows: BTreeSet<usize> = places.iter().map(|place| place.grade).collect();
        shared.id = id_of_all(parts.iter().map(String::as_str));
        shared.text = shared.text.replace("{}", &rows.len().to_string());
        for place in places {
            grades[place.grade].questions[place.question] = shared.clone();
        }
        all.insert(shared.id, parts);
    }
    for grade in grades {
        let mut seen = BTreeSet::new();
        grade.questions.retain(|question| seen.insert(question.id.clone()));
    }
    all
}

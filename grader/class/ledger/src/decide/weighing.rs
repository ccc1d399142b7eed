//! Grades a row with each choice of each doubt, and turns the doubts that matter into questions.
//!
//! Another version of the work is tested only if it could change the grade. For example, a row
//! with full marks needs no more test runs. If a version could change the grade but cannot be
//! tested, the instructor is asked.

use std::collections::BTreeSet;

use reports::class::{Answer, GraceDays, Question, Status, Topic};
use reports::units::plural;

use super::outcome::{Outcome, evaluate, max_points};
use super::row::RowContext;
use super::scenario::Supposition;
use crate::doubt::{Choice, Doubt, Role};
use crate::grade::{Counted, Grade, Need, other_report};
use crate::penalty::{Adjustment, Timing};

/// Maximum number of versions per row that are tested only to decide whether to ask a question.
const MAX_OTHER_RUNS: usize = 10;

/// Maximum number of combinations of answers that are tried for one row. Combinations are tried
/// because several uncertain facts may change the grade only together.
const MAX_COMBINATIONS: usize = 100;

/// Computes the grade of `row`, with its questions.
pub(super) fn grade(row: &RowContext<'_>) -> Grade {
    let base = evaluate(row, &[]);
    let mut weighing = Weighing::new(row, &base, &[]);
    let own_questions = weighing.questions();
    let other_needs = weighing.needs;

    let is_manual = base.adjustment.by_hand.is_some();
    let is_final = own_questions.is_empty() && base.needs.is_empty();
    let mut questions = row.student.questions.clone();
    questions.retain(|question| question.topic == Topic::Student || !is_manual);
    questions.extend(own_questions);

    let used = if is_manual { 0 } else { base.grace_days() };
    let grace = base.basis.grace_spent.map(|spent| {
        let mut days =
            GraceDays::new(used, row.policy.grace_left_in_term(row.student, spent + used));
        days.extra = row.student.extra_grace_days;
        days
    });
    let adjustment = explained_adjustment(row, &base);
    let mut basis = base.basis;
    basis.is_final = is_final;
    basis.shared_work = base.counted.as_ref().and_then(|counted| row.shared_work_in(counted));
    if !is_final {
        basis.grace_spent = None;
    }
    Grade {
        row: row.id.clone(),
        student: 0,
        points: base.points.filter(|_| base.needs.is_empty()),
        grace,
        ruling_notes: row.ruling_notes(base.counted.as_ref()),
        counted: base.counted.map(Box::new),
        adjustment,
        needs: [base.needs, other_needs].concat(),
        questions,
        doubts: base.raised.into_iter().map(|raised| raised.doubt).collect(),
        basis,
    }
}

fn explained_adjustment(row: &RowContext<'_>, outcome: &Outcome<'_>) -> Adjustment {
    let adjustment = outcome.adjustment.clone();
    let is_timed =
        |counted: &&Counted| counted.work.is_package() || adjustment.hand_graded.is_some();
    let Some(counted) = outcome.counted.as_ref().filter(is_timed) else {
        return adjustment.explained(None, row.exception);
    };
    let platform = counted.handed_in.platform.map_or_default(|name| name.to_string());
    let timing = Timing {
        deadline: outcome.deadline,
        when: counted.when,
        platform: &platform,
        saves_grace_days: outcome.deadline.cost(counted.when).grace_days > outcome.grace_days(),
    };
    adjustment.explained(Some(&timing), row.exception)
}

/// How the grade changes if an uncertain fact has another value than its default. The greatest
/// effect among all values decides whether the instructor is asked about the fact.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    Same,
    /// The effect depends on test runs that have not happened yet.
    Pending,
    Different,
}

/// How thoroughly to check whether another answer to a question would change the grade.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Search {
    /// Change only the answer to this question.
    Alone,
    /// Also try the changed answer together with changed answers to other questions.
    Combined,
}

/// Finds the uncertain facts that affect a grade. It grades the row again with each alternative
/// value of a fact, and compares the result with `base`.
struct Weighing<'r, 'a> {
    row: &'r RowContext<'a>,
    /// The choices that all compared scenarios share.
    given: &'r [Supposition],
    /// The outcome with only the `given` choices.
    base: &'r Outcome<'a>,
    /// The test runs and file reads that are needed to grade the alternatives.
    needs: Vec<Need>,
    /// The digests of the versions that count towards `MAX_OTHER_RUNS`.
    other_versions: BTreeSet<String>,
    combinations: usize,
}

impl<'r, 'a> Weighing<'r, 'a> {
    fn new(row: &'r RowContext<'a>, base: &'r Outcome<'a>, given: &'r [Supposition]) -> Self {
        Self {
            row,
            given,
            base,
            needs: Vec::new(),
            other_versions: BTreeSet::new(),
            combinations: 0,
        }
    }

    /// Returns a question for each uncertain fact that is unanswered and can change the grade.
    fn questions(&mut self) -> Vec<Question> {
        let open = open_doubts(self.base);
        let mut questions: Vec<Question> =
            open.iter().filter_map(|doubt| self.ask(doubt, Search::Alone)).collect();
        // Two uncertain facts may have no effect separately, but change the grade together.
        if questions.is_empty() && self.base.points.is_some() {
            questions.extend(open.iter().find_map(|doubt| self.ask(doubt, Search::Combined)));
        }
        // Some questions are asked once for several students. Such a question may affect this
        // student only after another question is answered. Include the student now, or the
        // instructor would get the same question a second time.
        let (asked, unasked): (Vec<&Doubt>, Vec<&Doubt>) =
            open.iter().partition(|doubt| questions.iter().any(|asked| asked.id == doubt.id));
        for doubt in unasked {
            if doubt.for_many.is_some() && self.matters_after_any(doubt, &asked) {
                questions.push(doubt.question());
            }
        }
        questions
    }

    /// Returns whether `doubt` could change the grade once the instructor has answered one of the
    /// questions in `asked`.
    fn matters_after_any(&self, doubt: &Doubt, asked: &[&Doubt]) -> bool {
        for other in asked {
            for (index, choice) in other.choices.iter().enumerate() {
                if !choice.is_alternative() || choice.answer.is_empty() {
                    continue;
                }
                let given = extended(&[], other, index);
                let outcome = evaluate(self.row, &given);
                if outcome.points.is_none() {
                    continue;
                }
                let question = Weighing::new(self.row, &outcome, &given).ask(doubt, Search::Alone);
                if question.is_some_and(|question| !question.is_tentative) {
                    return true;
                }
            }
        }
        false
    }

    /// Returns the question about `doubt`, or `None` if none of its choices changes the grade.
    fn ask(&mut self, doubt: &Doubt, search: Search) -> Option<Question> {
        let mut question = doubt.question();
        let shows_points = self.shows_points(&question);
        let mut answers = question.answers.iter_mut();
        let mut greatest_effect = Effect::Same;
        for (index, choice) in doubt.choices.iter().enumerate() {
            let mut effect = Effect::Same;
            let mut alternative = None;
            if choice.is_alternative() {
                let supposed = extended(self.given, doubt, index);
                let outcome = self.suppose(&supposed, choice);
                effect = self.compare(&outcome, choice.role);
                if search == Search::Combined {
                    effect = effect.max(self.combine(&supposed, &outcome, choice.role));
                }
                alternative = Some(outcome);
            }
            greatest_effect = greatest_effect.max(effect);
            if shows_points
                && !choice.answer.is_empty()
                && let Some(answer) = answers.next()
            {
                let outcome = alternative.as_ref().unwrap_or(self.base);
                self.add_grade_to_answer(answer, choice, outcome, effect, search);
            }
        }
        question.is_tentative = greatest_effect == Effect::Pending;
        (greatest_effect != Effect::Same).then_some(question)
    }

    /// Returns whether each answer to `question` should state the grade that it gives.
    fn shows_points(&self, question: &Question) -> bool {
        let base = self.base;
        let is_tested = base.points.is_some() && base.status.is_some() && base.package().is_some();
        let is_about_work = match question.topic {
            Topic::Upload | Topic::Untested | Topic::Commit => true,
            Topic::Late => question.answers.len() > 1,
            _ => false,
        };
        is_tested && is_about_work
    }

    /// Grades the row with the `supposed` choices, the last of which is `choice`.
    fn suppose(&self, supposed: &[Supposition], choice: &Choice) -> Outcome<'r> {
        let mut outcome = evaluate(self.row, supposed);
        let has_failed_before_tests = outcome.status.is_some_and(|status| !status.has_report());
        if has_failed_before_tests && choice.may_be_incomplete {
            let cost = outcome.counted.as_ref().map(|counted| outcome.deadline.cost(counted.when));
            let (exception, hand_graded) = (self.row.exception, outcome.adjustment.hand_graded);
            outcome.at_most =
                max_points(self.row, cost.unwrap_or_default(), exception, hand_graded);
            outcome.has_untested = true;
        }
        outcome
    }

    /// Searches for a combination of answers that changes the grade. Recursively extends `supposed`
    /// with an alternative answer to another question, and returns the first effect that is found.
    /// `outcome` is the grade with only the `supposed` answers.
    fn combine(&mut self, supposed: &[Supposition], outcome: &Outcome<'_>, role: Role) -> Effect {
        for doubt in open_doubts(outcome) {
            for (index, choice) in doubt.choices.iter().enumerate() {
                if !choice.is_alternative() || self.combinations == MAX_COMBINATIONS {
                    continue;
                }
                self.combinations += 1;
                let combined = extended(supposed, doubt, index);
                let role = if choice.role == role { role } else { Role::IfBetter };
                let other = self.suppose(&combined, choice);
                let mut effect = self.compare(&other, role);
                if effect == Effect::Same {
                    effect = self.combine(&combined, &other, role);
                } else if self.compare(&self.suppose(&combined[1..], choice), role) == effect {
                    // The grade changes in the same way without the first choice in `supposed`. So
                    // that choice is not the cause, and this effect is no reason to ask about it.
                    effect = Effect::Same;
                }
                if effect != Effect::Same {
                    return effect;
                }
            }
        }
        Effect::Same
    }

    /// Compares `other` with the base outcome. Records the test runs that the comparison needs.
    fn compare(&mut self, other: &Outcome<'_>, role: Role) -> Effect {
        let base = self.base;
        let Some(points) = base.points else { return self.compare_before_runs(other) };
        let may_run = self.reserve_run(other);
        let Some(other_points) = other.points else {
            let could_be_better =
                other.at_most > points || (other.at_most >= points && base.grace_days() > 0);
            let could_differ = role == Role::IfDifferent && points.max(other.at_most) > 0.0;
            if !could_be_better && !could_differ {
                return Effect::Same;
            }
            if !may_run {
                return Effect::Different;
            }
            self.needs.extend(other.needs.iter().cloned());
            return Effect::Pending;
        };
        let saves_grace_days = other_points >= points && other.grace_days() < base.grace_days();
        let is_better = other.at_most > points || saves_grace_days;
        let is_worse = other_points < points || other.grace_days() > base.grace_days();
        if is_better || (is_worse && role == Role::IfDifferent) {
            Effect::Different
        } else {
            Effect::Same
        }
    }

    /// Compares `other` with a base outcome whose work has not been tested yet.
    fn compare_before_runs(&self, other: &Outcome<'_>) -> Effect {
        let base = self.base;
        if base.digest().is_none() || other.digest() != base.digest() {
            return Effect::Pending;
        }
        let has_same_adjustment =
            other.adjustment.cost.off.total_cmp(&base.adjustment.cost.off).is_eq()
                && other.grace_days() == base.grace_days()
                && other.adjustment.by_hand == base.adjustment.by_hand;
        if !has_same_adjustment {
            Effect::Different
        } else if other.has_untested || other.needs != base.needs {
            Effect::Pending
        } else {
            Effect::Same
        }
    }

    /// Counts the work of `other` towards `MAX_OTHER_RUNS`. Returns whether it may be tested.
    fn reserve_run(&mut self, other: &Outcome<'_>) -> bool {
        let digest = match other.needs.first() {
            Some(Need::Run { digest, .. }) => Some(digest.as_str()),
            Some(_) => None,
            None => other.digest().filter(|digest| Some(*digest) != self.base.digest()),
        };
        let Some(digest) = digest else { return true };
        let has_room = self.other_versions.len() < MAX_OTHER_RUNS && self.row.policy.takes_runs;
        if has_room && (other.status.is_some() || other.at_most > 0.0) {
            self.other_versions.insert(digest.to_owned());
        }
        has_room || self.other_versions.contains(digest)
    }

    /// Adds the points, the folder and the report of `outcome` to the `answer` for `choice`.
    fn add_grade_to_answer(
        &self,
        answer: &mut Answer,
        choice: &Choice,
        outcome: &Outcome<'_>,
        effect: Effect,
        search: Search,
    ) {
        let grade = match choice.role {
            Role::EachItsOwn => return,
            Role::RuledOut => "you rejected this choice earlier".to_owned(),
            _ => self.describe_grade(outcome, effect, search),
        };
        if !choice.states_points || outcome.adjustment.hand_graded.is_some() {
            answer.meaning = format!("{} ({grade})", answer.meaning);
        }
        if let Some(counted) = &outcome.counted
            && choice.role != Role::RuledOut
            && outcome.status.is_some()
        {
            answer.path = Some(counted.work.path.clone());
            answer.report = Some(if outcome.digest() == self.base.digest() {
                "report".to_owned()
            } else {
                other_report(&counted.work.digest)
            });
        }
    }

    /// Describes the grade of `outcome`, as in "3 of 4 points after the late penalty".
    fn describe_grade(&self, outcome: &Outcome<'_>, effect: Effect, search: Search) -> String {
        let Some(points) = outcome.points else {
            return match effect {
                Effect::Same => format!("at most {} points", outcome.at_most),
                _ => "not graded".to_owned(),
            };
        };
        let mut text = format!("{points} of {} points", self.row.policy.lab_maximum());
        let earned = self.row.earned(outcome.digest().unwrap_or_default());
        if outcome.adjustment.cost.off > 0.0 && earned.is_some_and(|score| score.points > 0.0) {
            text += " after the late penalty";
        }
        if outcome.grace_days() > 0 {
            text = format!("{text}, using {}", plural(outcome.grace_days(), "grace day"));
        }
        let depends_on_other_doubts = effect != Effect::Same && search == Search::Combined;
        match outcome.status {
            _ if outcome.at_most > points || depends_on_other_doubts => text + ", or more",
            None | Some(Status::Graded) => text,
            Some(status) => format!("{text}: {status}"),
        }
    }
}

fn open_doubts<'o>(outcome: &'o Outcome<'_>) -> Vec<&'o Doubt> {
    outcome.raised.iter().filter(|raised| raised.is_open).map(|raised| &raised.doubt).collect()
}

/// Returns `supposed` with the choice at index `choice` of `doubt` added.
fn extended(supposed: &[Supposition], doubt: &Doubt, choice: usize) -> Vec<Supposition> {
    let mut all = supposed.to_vec();
    all.push(Supposition { doubt_id: doubt.id.clone(), choice });
    all
}

//! Finds the doubts of a row whose values give different grades.
//!
//! Other work is run only if it could change the grade. So a row with all the points that its time
//! allows needs no further run. Work that could change the grade and is not run holds the row.

use std::collections::BTreeSet;

use reports::class::{GraceDays, Question, Status, Topic};
use reports::units::plural;

use super::outcome::{Outcome, at_most, evaluate};
use super::scenario::{RowContext, Supposition};
use crate::doubt::{Choice, Doubt, Role};
use crate::grade::{Grade, Need, other_report};
use crate::penalty::Timing;

/// Works that are run for one row, besides those that may count without a ruling.
const MAX_OTHER_RUNS: usize = 10;

/// Scenarios with several supposed values that are tried for one row.
const MAX_COMBINATIONS: usize = 100;

/// The grade of `row`, with its questions.
pub(super) fn grade(row: &RowContext<'_>) -> Grade {
    let base = evaluate(row, &[]);
    let mut weighing = Weighing::new(row, &base, &[]);
    let open = || base.raised.iter().filter(|raised| raised.is_open).map(|raised| &raised.doubt);
    let mut questions: Vec<Question> =
        open().filter_map(|doubt| weighing.ask(doubt, false)).collect();
    // Two doubts may matter only together.
    if questions.is_empty() && base.points.is_some() {
        questions.extend(open().find_map(|doubt| weighing.ask(doubt, true)));
    }
    let asked: Vec<&Doubt> =
        open().filter(|doubt| questions.iter().any(|one| one.id == doubt.id)).collect();
    let shared = open().filter(|doubt| doubt.for_many.is_some() && !asked.contains(doubt));
    questions.extend(shared.filter(|doubt| will_matter(row, doubt, &asked)).map(Doubt::question));
    let is_settled = questions.is_empty() && base.needs.is_empty();
    let has_points_by_hand = base.adjustment.by_hand.is_some();
    let of_roster = row.student.questions.iter();
    let of_roster = of_roster.filter(|asked| asked.topic == Topic::Student || !has_points_by_hand);
    questions.splice(0..0, of_roster.cloned());
    let other_needs = weighing.needs;
    let package = base.counted.as_ref().filter(|_| base.has_package());
    let platform = package.and_then(|counted| counted.handed_in.platform);
    let platform = platform.map(|platform| platform.to_string()).unwrap_or_default();
    let timing = package.map(|counted| Timing {
        deadline: base.deadline,
        when: counted.when,
        platform: &platform,
        saves_grace_days: base.deadline.cost(counted.when).grace_days
            > base.adjustment.cost.grace_days,
    });
    let used = if has_points_by_hand { 0 } else { base.adjustment.cost.grace_days };
    let mut basis = base.basis;
    basis.grace_spent.take_if(|_| !is_settled);
    Grade {
        row: row.id.clone(),
        student: 0,
        points: base.points.filter(|_| base.needs.is_empty()),
        grace: row.policy.grace_days.map(|_| GraceDays::new(used, base.deadline.grace_left - used)),
        counted: base.counted.map(Box::new),
        adjustment: base.adjustment.explained(timing.as_ref(), row.exception),
        needs: base.needs.into_iter().chain(other_needs).collect(),
        questions,
        doubts: base.raised.into_iter().map(|raised| raised.doubt).collect(),
        basis,
    }
}

/// Whether `doubt` matters after another answer to one of those that are `asked`. A row is then
/// named in the question that it shares with others, and needs no second one later.
fn will_matter(row: &RowContext<'_>, doubt: &Doubt, asked: &[&Doubt]) -> bool {
    let matters_with = |given: Supposition| {
        let given = [given];
        let outcome = evaluate(row, &given);
        let question =
            outcome.points.and_then(|_| Weighing::new(row, &outcome, &given).ask(doubt, false));
        question.is_some_and(|question| !question.is_tentative)
    };
    asked.iter().any(|other| {
        let choices = other
            .choices
            .iter()
            .enumerate()
            .filter(|(_, choice)| is_weighed(choice) && !choice.answer.is_empty());
        choices.map(|(choice, _)| Supposition { doubt: other.id.clone(), choice }).any(matters_with)
    })
}

/// How the grade with another value stands to the provisional one. A greater verdict weighs more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Same,
    /// Runs that are still to come will tell.
    Pending,
    Different,
}

struct Weighing<'r, 'a> {
    row: &'r RowContext<'a>,
    /// The values that are supposed in any case, and the outcome with no others.
    given: &'r [Supposition],
    base: &'r Outcome<'a>,
    needs: Vec<Need>,
    /// The digests of the other works that were run or are to be run.
    others: BTreeSet<String>,
    combinations: usize,
}

impl<'r, 'a> Weighing<'r, 'a> {
    fn new(row: &'r RowContext<'a>, base: &'r Outcome<'a>, given: &'r [Supposition]) -> Self {
        Self { row, given, base, needs: Vec::new(), others: BTreeSet::new(), combinations: 0 }
    }

    /// The question about `doubt`, if any of its values changes the grade; with `is_combined`,
    /// together with other values of other doubts.
    fn ask(&mut self, doubt: &Doubt, is_combined: bool) -> Option<Question> {
        let mut question = doubt.question();
        let mut answers = question.answers.iter_mut();
        let mut verdict = Verdict::Same;
        let shows_points = self.base.points.is_some()
            && self.base.status.is_some()
            && self.base.has_package()
            && (matches!(doubt.topic, Topic::Upload | Topic::Untested | Topic::Commit)
                || (doubt.topic == Topic::Late && answers.len() > 1));
        for (at, choice) in doubt.choices.iter().enumerate() {
            let answer = (!choice.answer.is_empty()).then(|| answers.next()).flatten();
            let supposed =
                [self.given, &[Supposition { doubt: doubt.id.clone(), choice: at }]].concat();
            let other = is_weighed(choice).then(|| self.suppose(&supposed, choice));
            let mut own =
                other.as_ref().map_or(Verdict::Same, |other| self.compare(other, choice.role));
            if let Some(other) = other.as_ref().filter(|_| is_combined) {
                own = own.max(self.combine(&supposed, other, choice.role));
            }
            verdict = verdict.max(own);
            let Some(answer) = answer.filter(|_| shows_points) else { continue };
            let outcome = other.as_ref().unwrap_or(self.base);
            let words = match choice.role {
                Role::EachItsOwn => continue,
                Role::RuledOut => "you rejected this choice earlier".to_owned(),
                _ => self.words(outcome, own != Verdict::Same, is_combined),
            };
            if !choice.states_points {
                answer.meaning = format!("{} ({words})", answer.meaning);
            }
            let is_graded = choice.role != Role::RuledOut && outcome.status.is_some();
            if let Some(counted) = outcome.counted.as_ref().filter(|_| is_graded) {
                answer.path = Some(counted.work.path.clone());
                let is_base = outcome.digest() == self.base.digest();
                let report =
                    if is_base { "report".to_owned() } else { other_report(&counted.work.digest) };
                answer.report = Some(report);
            }
        }
        question.is_tentative = verdict == Verdict::Pending;
        (verdict != Verdict::Same).then_some(question)
    }

    /// The outcome with the `supposed` values, of which `choice` is the last.
    fn suppose(&self, supposed: &[Supposition], choice: &Choice) -> Outcome<'a> {
        let mut outcome = evaluate(self.row, supposed);
        let has_failed_early = outcome.status.is_some_and(|status| !status.has_report());
        if has_failed_early && choice.may_be_incomplete {
            let cost = outcome.counted.as_ref().map(|counted| outcome.deadline.cost(counted.when));
            outcome.at_most = at_most(self.row, cost.unwrap_or_default(), self.row.exception);
            outcome.has_untested = true;
        }
        outcome
    }

    /// The verdict on `supposed`, which gave `outcome`, together with any further value.
    fn combine(&mut self, supposed: &[Supposition], outcome: &Outcome<'_>, role: Role) -> Verdict {
        let mut verdict = Verdict::Same;
        for raised in outcome.raised.iter().filter(|raised| raised.is_open) {
            for (at, choice) in raised.doubt.choices.iter().enumerate() {
                if !is_weighed(choice) || self.combinations == MAX_COMBINATIONS {
                    continue;
                }
                self.combinations += 1;
                let next = Supposition { doubt: raised.doubt.id.clone(), choice: at };
                let supposed = [supposed, &[next]].concat();
                let role = if choice.role == role { role } else { Role::IfBetter };
                let other = self.suppose(&supposed, choice);
                verdict = self.compare(&other, role);
                if verdict == Verdict::Same {
                    verdict = self.combine(&supposed, &other, role);
                } else if self.compare(&self.suppose(&supposed[1..], choice), role) == verdict {
                    // The further values do it alone, so the question must be about them.
                    verdict = Verdict::Same;
                }
                if verdict != Verdict::Same {
                    return verdict;
                }
            }
        }
        verdict
    }

    /// Compares `other` with the provisional outcome, and notes what must be run for that.
    fn compare(&mut self, other: &Outcome<'_>, role: Role) -> Verdict {
        let base = self.base;
        let Some(points) = base.points else { return self.compare_before_runs(other) };
        let has_room = self.has_room_for(other);
        let Some(others) = other.points else {
            let could_differ = role == Role::IfDifferent && points.max(other.at_most) > 0.0;
            let could_save_days = base.adjustment.cost.grace_days > 0 && other.at_most >= points;
            if other.at_most <= points && !could_differ && !could_save_days {
                return Verdict::Same;
            } else if !has_room {
                return Verdict::Different;
            }
            self.needs.extend(other.needs.iter().cloned());
            return Verdict::Pending;
        };
        let grace_days = |outcome: &Outcome<'_>| outcome.adjustment.cost.grace_days;
        let is_better =
            other.at_most > points || (others >= points && grace_days(other) < grace_days(base));
        let is_worse = others < points || grace_days(other) > grace_days(base);
        if is_better || (is_worse && role == Role::IfDifferent) {
            Verdict::Different
        } else {
            Verdict::Same
        }
    }

    /// Compares `other` with a provisional outcome whose own work has no result yet.
    fn compare_before_runs(&self, other: &Outcome<'_>) -> Verdict {
        let base = self.base;
        let terms = |outcome: &Outcome<'_>| {
            let cost = outcome.adjustment.cost;
            [cost.off, cost.grace_days as f64, outcome.adjustment.by_hand.unwrap_or(-1.0)]
                .map(f64::to_bits)
        };
        match other.digest() == base.digest() && base.digest().is_some() {
            true if terms(other) != terms(base) => Verdict::Different,
            true if !other.has_untested && other.needs == base.needs => Verdict::Same,
            _ => Verdict::Pending,
        }
    }

    /// Counts the work of `other` against the limit on runs, and returns whether it is within that.
    fn has_room_for(&mut self, other: &Outcome<'_>) -> bool {
        let digest = match other.needs.first() {
            Some(Need::Run { digest, .. }) => Some(digest.as_str()),
            Some(_) => None,
            None => other.digest().filter(|digest| Some(*digest) != self.base.digest()),
        };
        let Some(digest) = digest else { return true };
        let has_room = self.others.len() < MAX_OTHER_RUNS && self.row.policy.takes_runs;
        if has_room && (other.status.is_some() || other.at_most > 0.0) {
            self.others.insert(digest.to_owned());
        }
        has_room || self.others.contains(digest)
    }

    /// "3 of 4 points", for an `outcome` that `matters` or not.
    fn words(&self, outcome: &Outcome<'_>, matters: bool, is_combined: bool) -> String {
        let Some(points) = outcome.points else {
            return if matters {
                "not graded".to_owned()
            } else {
                format!("at most {} points", outcome.at_most)
            };
        };
        let mut words = format!("{points} of {} points", self.row.policy.full_score);
        let earned = self.row.ledger.result(self.row.student, outcome.digest().unwrap_or_default());
        let earned = earned.map(|(_, result)| self.row.policy.scheme.score(&result.counts).points);
        if outcome.adjustment.cost.off * earned.unwrap_or(0.0) > 0.0 {
            words += " after the late penalty";
        }
        if let days @ 1.. = outcome.adjustment.cost.grace_days {
            words = format!("{words}, using {}", plural(days, "grace day"));
        }
        match outcome.status {
            _ if outcome.at_most > points || (matters && is_combined) => words + ", or more",
            None | Some(Status::Graded) => words,
            Some(status) => format!("{words}: {status}"),
        }
    }
}

fn is_weighed(choice: &Choice) -> bool {
    matches!(choice.role, Role::IfBetter | Role::IfDifferent)
}

//! Picks one choice for each doubt that arises while a row is graded.
//!
//! The rules are methods of [`Scenario`]. When a rule meets an uncertain fact, it calls
//! [`Scenario::choose`] and continues with the value that is returned.

use reports::class::Topic;

use super::candidate::Candidate;
use super::row::RowContext;
use super::teams::Membership;
use crate::doubt::{Doubt, Role};
use crate::grade::{Basis, Need};
use crate::hand_in::Kind;
use crate::penalty::{Cost, Deadline, HandGraded, When};
use crate::questions::{Completeness, TypedDoubt};

/// A value, or the hand-ins that must be read before the value can be computed.
pub(super) type OrNeeds<T> = Result<T, Vec<Need>>;

/// A choice that is tried out in a scenario, to see whether it changes the grade.
#[derive(Clone, Debug)]
pub(super) struct Supposition {
    pub(super) doubt_id: String,
    /// An index into the doubt's choices.
    pub(super) choice: usize,
}

/// An uncertain fact that came up during grading, and the value that the scenario assumed for it.
#[derive(Clone, Debug)]
pub(super) struct RaisedDoubt {
    pub(super) doubt: Doubt,
    /// Whether the instructor may be asked about `doubt`. False if the instructor has already
    /// answered, if this scenario tries out a specific choice, or if `Doubt::is_silent` is set.
    pub(super) is_open: bool,
    /// The index of the choice that this scenario assumes. `None` for the default choice.
    choice: Option<usize>,
}

/// One attempt to grade a row of the class summary. It assumes one value for each uncertain fact,
/// such as whether an upload was on time.
pub(super) struct Scenario<'r, 'a> {
    pub(super) row: &'r RowContext<'a>,
    supposed: Vec<Supposition>,
    pub(super) deadline: Deadline<'r>,
    pub(super) membership: Membership,
    pub(super) hand_graded: Option<HandGraded>,
    pub(super) raised: Vec<RaisedDoubt>,
    /// Set if this scenario assumes that the student has more work, which cannot be tested. The
    /// value is the lowest late penalty of that work.
    pub(super) untested: Option<Cost>,
    pub(super) basis: Basis,
}

impl<'r, 'a> Scenario<'r, 'a> {
    pub(super) fn new(row: &'r RowContext<'a>, supposed: &[Supposition]) -> Self {
        Self {
            row,
            supposed: supposed.to_vec(),
            deadline: row.deadline(),
            membership: Membership::default(),
            hand_graded: None,
            raised: Vec::new(),
            untested: None,
            basis: Basis::default(),
        }
    }

    pub(super) fn cost(&self, when: When) -> Cost {
        self.deadline.cost(when)
    }

    /// Returns the points of work that earned `earned` points in the tests, and was submitted at
    /// `when`. The result includes the hand-graded points and the late penalty, but no bonus.
    pub(super) fn after_penalty(&self, earned: f64, when: When) -> f64 {
        (earned + self.hand_graded.map_or(0.0, |part| part.points)) * (1.0 - self.cost(when).off)
    }

    /// Records the uncertain fact `doubt` as a possible question for the instructor. Returns the
    /// value that this scenario assumes for the fact.
    pub(super) fn choose<T: Copy>(&mut self, doubt: TypedDoubt<T>) -> T {
        doubt.resolve(|doubt| self.raise(doubt))
    }

    /// Records `doubt` as a possible question for the instructor. Returns the index of the choice
    /// that this scenario assumes, or `None` for the default choice. Call this method directly only
    /// for a `Doubt` that was stored when the files were read. Otherwise use `choose`.
    pub(super) fn raise(&mut self, doubt: Doubt) -> Option<usize> {
        if let Some(raised) = self.raised.iter().find(|raised| is_repeat(&raised.doubt, &doubt)) {
            return raised.choice;
        }
        let given = self.supposed_choice(&doubt).or_else(|| self.answered_choice(&doubt));
        let choice = given.filter(|index| !is_provisional(&doubt, *index));
        self.raised.push(RaisedDoubt {
            is_open: given.is_none() && !doubt.is_silent,
            choice,
            doubt,
        });
        choice
    }

    fn supposed_choice(&self, doubt: &Doubt) -> Option<usize> {
        Some(self.supposed.iter().find(|supposed| supposed.doubt_id == doubt.id)?.choice)
    }

    /// Returns the index of the choice with which the instructor has answered `doubt`.
    pub(super) fn answered_choice(&self, doubt: &Doubt) -> Option<usize> {
        doubt.position(self.row.ledger.answers.get(&doubt.id)?)
    }

    /// Assumes that the student has more work, which cannot be tested. `when` is the submission
    /// time of that work.
    pub(super) fn suppose_untested(&mut self, when: When) {
        let cost = self.cost(when);
        if self.untested.is_none_or(|lowest| cost <= lowest) {
            self.untested = Some(cost);
        }
    }

    /// Records a possible question about whether some of the student's work is missing. `when` is
    /// the submission time that the missing work would have.
    pub(super) fn doubt_completeness(&mut self, doubt: TypedDoubt<Completeness>, when: When) {
        if self.choose(doubt) == Completeness::WorkIsMissing {
            self.suppose_untested(when);
        }
    }

    /// Returns the digest of the work that `statement` refers to. A statement is a submission time
    /// or a manual grade from a table. If the statement is new, records that it refers to `digest`.
    /// See [`Ledger::statements`](crate::ledger::Ledger::statements).
    pub(super) fn subject_of(&mut self, statement: String, digest: &str) -> String {
        if let Some(subject) = self.row.ledger.subject_of(self.row.student, &statement) {
            return subject.clone();
        }
        self.basis.statements.push((statement, digest.to_owned()));
        digest.to_owned()
    }

    /// Returns the hand-ins in `account` that can be graded for this row.
    pub(super) fn all_hand_ins(&self, account: &str) -> Vec<Candidate<'a>> {
        let mut hand_ins = self.row.recorded_hand_ins(account);
        hand_ins.retain(|candidate| {
            self.belongs_to_student(candidate)
                && !self.row.ledger.ignores(account, candidate.hand_in)
        });
        hand_ins
    }

    /// Returns the hand-ins of one `kind` in `account` that can be graded for this row.
    pub(super) fn hand_ins(&self, account: &str, kind: Kind) -> Vec<Candidate<'a>> {
        let mut hand_ins = self.all_hand_ins(account);
        hand_ins.retain(|candidate| candidate.kind() == kind);
        hand_ins
    }
}

/// Returns whether `doubt` asks the same as the `earlier` doubt. For example, the same stray file
/// may be in several commits, and the instructor should be asked about it only once.
fn is_repeat(earlier: &Doubt, doubt: &Doubt) -> bool {
    earlier.id == doubt.id
        || (doubt.topic == Topic::Untested
            && earlier.has_same_problem(doubt)
            && earlier.has_same_choices(doubt))
}

/// Returns whether the choice at `index` keeps the default value of `doubt`.
fn is_provisional(doubt: &Doubt, index: usize) -> bool {
    let role = doubt.choices.get(index).map(|choice| choice.role);
    matches!(role, None | Some(Role::Provisional | Role::EachItsOwn))
}

//! Computes the grade of a row in one scenario.

use std::borrow::Cow;

use reports::TestVerdict;
use reports::class::{Status, Topic};
use reports::counts::{SuiteCounts, TestCounts};
use reports::score::Score;

use super::candidate::Candidate;
use super::reading::Read;
use super::row::RowContext;
use super::scenario::{RaisedDoubt, Scenario, Supposition};
use super::selection::Selected;
use crate::grade::{Basis, Counted, Need};
use crate::hand_in::{Kind, WorkKind};
use crate::history::short;
use crate::ledger::TestResult;
use crate::penalty::{Adjustment, Cost, Deadline, HandGraded};
use crate::policy::Exception;
use crate::questions::class::{self, UnsafeRuns};
use crate::questions::points::{self, Interpretation};

/// The grade of a row of the class summary in one `Scenario`, which assumes one value for each
/// uncertain fact.
pub(super) struct Outcome<'a> {
    pub(super) counted: Option<Counted>,
    /// `None` if nothing was submitted, or if the work has not been tested yet.
    pub(super) status: Option<Status>,
    pub(super) adjustment: Adjustment,
    pub(super) deadline: Deadline<'a>,
    /// The final points. `None` if they depend on work that has not been read or tested yet.
    pub(super) points: Option<f64>,
    /// The final points if all untested work passed every test.
    pub(super) at_most: f64,
    /// Whether this outcome assumes that the student has more work, which cannot be tested.
    pub(super) has_untested: bool,
    pub(super) needs: Vec<Need>,
    pub(super) raised: Vec<RaisedDoubt>,
    pub(super) basis: Basis,
}

impl Outcome<'_> {
    pub(super) fn digest(&self) -> Option<&str> {
        self.counted.as_ref().map(|counted| counted.work.digest.as_str())
    }

    /// Returns the graded work, unless the student submitted nothing that can be tested.
    pub(super) fn package(&self) -> Option<&Counted> {
        self.counted.as_ref().filter(|counted| counted.work.is_package())
    }

    pub(super) fn grace_days(&self) -> u64 {
        self.adjustment.cost.grace_days
    }
}

/// The work that was selected for grading, and its test score. The score does not include the late
/// penalty, manual points or a bonus.
#[derive(Default)]
struct Tested {
    counted: Option<Counted>,
    status: Option<Status>,
    /// `None` while `needs` is not empty.
    earned: Option<f64>,
    needs: Vec<Need>,
}

/// Grades `row`, assuming the `supposed` values for some uncertain facts. Every other uncertain
/// fact gets the instructor's answer, or its default value if there is no answer.
pub(super) fn evaluate<'a>(row: &'a RowContext<'_>, supposed: &[Supposition]) -> Outcome<'a> {
    let mut scenario = Scenario::new(row, supposed);
    scenario.settle_grace_days();
    let selection = scenario.select_work();
    let is_read = selection.is_ok();
    let mut tested = match selection {
        Ok(Some(selected)) => scenario.test(&selected),
        Ok(None) => Tested { earned: Some(0.0), ..Tested::default() },
        Err(needs) => Tested { needs, ..Tested::default() },
    };
    let mut exception = row.exception.clone();
    if is_read {
        scenario.check_missing_work(tested.counted.as_mut());
        exception.points = scenario.manual_points(tested.counted.as_ref());
        scenario.check_hand_graded(tested.counted.as_ref());
    }

    let hand_graded = scenario.hand_graded.filter(|_| exception.points.is_none());
    let mut adjustment = match &tested.counted {
        Some(counted) if counted.work.is_package() || hand_graded.is_some() => {
            Adjustment::new(&scenario.deadline, counted.when, &exception)
        }
        _ => Adjustment::without_package(&exception),
    };
    adjustment.hand_graded = hand_graded;
    adjustment.bonus = adjustment.bonus.or(hand_graded.and(exception.bonus));
    let ignores_tests = adjustment.by_hand.is_some() || !adjustment.cost.is_accepted();
    let earned = tested.earned.or(ignores_tests.then_some(0.0));
    // Work that earns no points uses no grace days.
    if earned == Some(0.0) && hand_graded.is_none_or(|part| part.points == 0.0) {
        adjustment.cost.grace_days = 0;
    }
    let points = earned.map(|earned| rounded(adjustment.apply(earned).unwrap_or(earned)));
    let max_points = |cost| max_points(row, cost, &exception, hand_graded);
    let mut at_most = points.unwrap_or_else(|| max_points(adjustment.cost));
    if let Some(cost) = scenario.untested {
        at_most = at_most.max(max_points(cost));
    }
    Outcome {
        counted: tested.counted,
        status: tested.status,
        adjustment,
        deadline: scenario.deadline,
        points,
        at_most,
        has_untested: scenario.untested.is_some(),
        needs: tested.needs,
        raised: scenario.raised,
        basis: scenario.basis,
    }
}

/// Returns the final points that a submission would get if it passed every test. `cost` is the
/// submission's late penalty.
pub(super) fn max_points(
    row: &RowContext<'_>,
    cost: Cost,
    exception: &Exception,
    hand_graded: Option<HandGraded>,
) -> f64 {
    let adjustment = Adjustment {
        cost,
        by_hand: exception.points,
        hand_graded,
        bonus: exception.bonus,
        ..Adjustment::default()
    };
    let full_score = row.policy.full_score;
    rounded(adjustment.apply(full_score).unwrap_or(full_score))
}

pub(super) fn rounded(points: f64) -> f64 {
    Score { points, of: 0.0 }.rounded().points
}

impl<'a> Scenario<'_, 'a> {
    /// Looks up the test score of `selected`, or the test runs that are still needed for it.
    fn test(&mut self, selected: &Selected<'a>) -> Tested {
        let mut counted = self.to_counted(selected);
        let mut tested = Tested::default();
        if let Some((rival, read)) = &selected.rival {
            tested.needs.push(run_of(rival, *read));
        }
        if !counted.work.is_package() {
            tested.status = Some(Status::NoSubmission);
            tested.earned = Some(0.0);
        } else if let Some(result) = self.row.result(&counted.work.digest) {
            let counts = self.interpret_result(result, &mut counted);
            if result.status == Status::OutOfTime {
                let doubt = points::out_of_time(&self.row.id, &counted.work.digest);
                self.doubt_completeness(doubt, counted.when);
            }
            tested.status = Some(result.status);
            tested.earned = Some(self.row.policy.scheme.score(&counts).rounded().points);
        } else {
            tested.needs.push(run_of(&selected.candidate, selected.read));
        }
        tested.earned = tested.earned.filter(|_| tested.needs.is_empty());
        Tested { counted: Some(counted), ..tested }
    }

    /// Returns the test counts from which `counted` is scored. The test runs may have left open
    /// questions, such as which clock decides a test. Records these questions, and adjusts the
    /// counts to the answers that this scenario assumes.
    fn interpret_result<'r>(
        &mut self,
        result: &'r TestResult,
        counted: &mut Counted,
    ) -> Cow<'r, [SuiteCounts]> {
        let mut counts = Cow::Borrowed(&result.counts[..]);
        let mut tests = result.counts.iter().flat_map(|suite| &suite.tests);
        if tests.any(|test| test.unsafe_runs > 0)
            && self.choose(class::proven_violations()) == UnsafeRuns::CostPoints
        {
            counted.charges_unsafe_runs = true;
            let tests = counts.to_mut().iter_mut().flat_map(|suite| &mut suite.tests);
            tests.for_each(TestCounts::charge_unsafe_runs);
        }
        for question in &result.questions {
            let mut typed = points::about_result(question);
            if question.topic == Topic::Disputed {
                let key = result.dispute_key.as_ref().unwrap_or(&question.text);
                let facts = [&*self.row.student.id, &counted.work.digest, key];
                typed.doubt = typed.doubt.with_former_id(&facts);
            }
            let mut change_tests = |change: fn(&mut TestCounts)| {
                counts.to_mut().iter_mut().flat_map(|suite| &mut suite.tests).for_each(change);
            };
            match self.choose(typed) {
                Interpretation::AsReported => {}
                Interpretation::SimulatedClock => {
                    counted.overrules_real_clock = true;
                    change_tests(TestCounts::overrule_real_clock);
                }
                Interpretation::MightHavePassed => self.suppose_untested(counted.when),
                Interpretation::MightBeUnsafe => change_tests(|test| {
                    if test.has_unchecked_raft {
                        test.verdict = TestVerdict::Fail;
                    }
                }),
                Interpretation::MightBeSafe => change_tests(|test| test.unobserved = false),
            }
        }
        counts
    }

    fn to_counted(&self, selected: &Selected<'a>) -> Counted {
        let Selected { candidate, read, rule, .. } = selected;
        let mut handed_in = candidate.hand_in.handed_in.clone();
        handed_in.notes = notes_for_student(selected);
        if handed_in.commit.is_some() {
            handed_in.time = candidate.time().or(handed_in.time);
        }
        if candidate.kind() == Kind::WorkingTree
            && let Some(history) = self.row.ledger.history(candidate.account)
        {
            handed_in.commit = history.head.map(|head| history.commits[head].id.clone());
        }
        Counted {
            hand_in: candidate.id(),
            assumptions: read.reading.assumptions.clone(),
            work: read.work.clone(),
            when: candidate.when,
            handed_in,
            rule: *rule,
            is_chosen: selected.is_chosen,
            why_gone: None,
            overrules_real_clock: false,
            charges_unsafe_runs: false,
        }
    }
}

fn run_of(candidate: &Candidate<'_>, read: Read<'_>) -> Need {
    Need::Run {
        hand_in: candidate.id(),
        assumptions: read.reading.assumptions.clone(),
        digest: read.work.digest.clone(),
    }
}

/// Collects the notes for the student's report, without duplicates. They come from the submission
/// platform, from reading the files, and from selecting the version to grade.
fn notes_for_student(selected: &Selected<'_>) -> Vec<String> {
    let handed_in = &selected.candidate.hand_in.handed_in;
    let is_repair = !handed_in.repaired.is_empty();
    let reader_notes = if is_repair { &[][..] } else { &selected.read.reading.notes };
    let mut all = handed_in.notes.clone();
    if let Some(commit) = &handed_in.commit {
        all.push(format!("commit {}", short(commit)));
        all.extend_from_slice(reader_notes);
        all.extend_from_slice(&selected.notes);
    } else {
        all.extend_from_slice(&selected.notes);
        all.extend_from_slice(reader_notes);
    }
    if selected.read.work.kind == WorkKind::Starter {
        all.push("the submission is the unchanged starter code".to_owned());
    }
    let mut notes = Vec::new();
    for note in all {
        if !notes.contains(&note) {
            notes.push(note);
        }
    }
    notes
}

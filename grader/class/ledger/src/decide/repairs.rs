//! A repair counts in place of the work that it repairs, and has the time of that work.

use protocol::harmless;
use reports::class::Topic;
use reports::remarks;

use super::scenario::{Candidate, Scenario};
use super::selection::Selected;
use super::times::Stated;
use crate::doubt::{Doubt, Role};
use crate::grade::{Need, Rule};
use crate::hand_in::Source;

/// The answer by which a repair counts although the student has handed in again.
const REPAIR: &str = "repair";

impl<'a> Scenario<'_, 'a> {
    /// Puts a repair in the `accounts` of the team in place of the `selected` work, if it counts.
    pub(super) fn apply_repair(
        &mut self,
        selected: &mut Selected<'a>,
        accounts: &[String],
    ) -> Result<(), Vec<Need>> {
        let row = self.row;
        let is_repair = |source: &Source| matches!(source, Source::Repair { .. });
        let repairs = accounts.iter().flat_map(|account| row.hand_ins(account, is_repair));
        let repairs: Vec<Candidate<'a>> = repairs.filter(|one| one.hand_in.is_present).collect();
        let is_current = |repair: &Candidate<'_>| is_repair_of(repair, selected);
        let Some(repair) = repairs.iter().find(|one| is_current(one)).or(repairs.first()) else {
            return Ok(());
        };
        let Source::Repair { name, original, settles } = &repair.hand_in.source else {
            return Ok(());
        };
        let is_current = is_current(repair);
        let today = &selected.read.work.digest;
        if !is_current && self.choose(self.which_counts(repair, name, original, today)).is_none() {
            return Ok(());
        }
        let read = self.read(repair)?;
        if let Some(why) = read.work.why_missing() {
            let folder = &read.work.path;
            let text = format!(
                "Your repaired copy of the submission contains nothing to grade ({why}). Should \
                 the student's upload be graded instead? If not, fix the files in `{folder}`. To \
                 withdraw the repair, delete that folder."
            );
            let doubt =
                Doubt::new(Topic::Upload, &[&row.id, today, REPAIR, &read.work.digest], &text);
            let doubt = Doubt { files: vec![folder.clone()], ..doubt.or_else(Role::IfBetter) };
            self.doubt_completeness(
                doubt.or_accept("yes, grade the student's upload without the repair"),
                selected.candidate.when,
            );
            return Ok(());
        }
        for raised in self.raised.iter_mut().filter(|one| settles.contains(&one.doubt.id)) {
            raised.is_open &= !is_current;
        }
        let mut candidate = Candidate { when: selected.candidate.when, ..repair.clone() };
        if !is_current && !selected.candidate.is_excepted {
            candidate.when = self.time_of_original(repair, original);
        }
        let changed: Vec<&str> =
            repair.hand_in.handed_in.repaired.iter().map(|file| &**file).collect();
        let changed = harmless::line(&remarks::listed(&changed).unwrap_or_default());
        let which =
            if is_current || original.is_empty() { "" } else { "an earlier upload is graded; " };
        *selected = Selected::new(candidate, read, Rule::Repair);
        selected.notes.push(format!("{which}the course staff repaired these files: {changed}"));
        Ok(())
    }

    /// The doubt whether `repair`, of the work `original`, counts in place of the work `today`.
    fn which_counts(
        &self,
        repair: &Candidate<'a>,
        name: &str,
        original: &str,
        today: &str,
    ) -> Doubt {
        let text = if original.is_empty() {
            "The unpacked copy of the submission was edited, which counts as a repair. The student \
             may have submitted new work since that edit. Which version should be graded?"
        } else {
            "You repaired a copy of the submission, but the student has submitted different work \
             since then. Which version should be graded?"
        };
        let scheme = &self.row.policy.scheme;
        let result = self.row.ledger.result(self.row.student, repair.digest());
        let earned = result.filter(|(_, result)| !result.counts.is_empty()).map(|(_, result)| {
            let score = scheme.score(&result.counts).rounded();
            format!(
                " (the repaired copy earned {} of {} points in the tests)",
                score.points, score.of
            )
        });
        let states_points = earned.is_some();
        let meaning = format!(
            "grade the repaired copy, with its original submission time{}",
            earned.unwrap_or_default()
        );
        let mut doubt = Doubt::new(Topic::Upload, &[REPAIR, name, original, today], text)
            .or(REPAIR, &meaning, Role::IfDifferent)
            .or_accept("grade the student's current submission");
        doubt.choices[0].states_points = states_points;
        Doubt { files: vec![repair.hand_in.work().path.clone()], ..doubt }
    }

    /// The time of the work with the digest `original`, which `repair` repairs.
    fn time_of_original(&mut self, repair: &Candidate<'a>, original: &str) -> crate::penalty::When {
        let is_original = |one: &Candidate<'_>| one.digest() == original;
        let mut known = self.row.hand_ins(repair.account, |_| true);
        let mut upload = known.find(is_original).unwrap_or_else(|| {
            let stated = repair.hand_in.stated_time.map(crate::penalty::When::At);
            Candidate { when: stated.unwrap_or(repair.when), ..repair.clone() }
        });
        self.settle_time(&mut upload, Stated::default());
        upload.when
    }
}

fn is_repair_of(repair: &Candidate<'_>, selected: &Selected<'_>) -> bool {
    let commit = &repair.hand_in.handed_in.commit;
    let is_same_commit = commit.is_some()
        && *commit == selected.candidate.hand_in.handed_in.commit
        && selected.read.reading.assumptions.is_empty();
    let digest = &selected.read.work.digest;
    is_same_commit
        || matches!(&repair.hand_in.source, Source::Repair { original, .. } if original == digest)
}

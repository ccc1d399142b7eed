//! Replaces the selected work with the instructor's repair. A repair has the submission time of the
//! work that it is based on.

use protocol::harmless;
use reports::remarks;

use super::candidate::Candidate;
use super::scenario::{OrNeeds, Scenario};
use super::selection::Selected;
use super::times::Stated;
use crate::grade::Rule;
use crate::hand_in::{Kind, Source};
use crate::penalty::When;
use crate::questions::work::{RepairFacts, RepairOrCurrent};

impl<'a> Scenario<'_, 'a> {
    /// Replaces `selected` with a repair, if one applies. A repair is a copy of the student's work
    /// that the instructor has edited. Searches all of the team's `accounts`.
    pub(super) fn apply_repair(
        &mut self,
        selected: &mut Selected<'a>,
        accounts: &[&String],
    ) -> OrNeeds<()> {
        let Some(mut repair) = self.find_repair(selected, accounts) else { return Ok(()) };
        let Source::Repair { name, original, settles } = &repair.hand_in.source else {
            return Ok(());
        };
        let is_current = is_repair_of(&repair, selected);
        // The instructor explicitly chose the version to grade, so a repair of a different version
        // must not replace it.
        if selected.is_chosen && !is_current {
            return Ok(());
        }
        let mut facts = RepairFacts {
            name,
            folder: &repair.hand_in.work().path,
            original,
            current: &selected.read.work.digest,
        };
        if !is_current && self.choose_repair_or_current(&repair, &facts) == RepairOrCurrent::Current
        {
            return Ok(());
        }
        let read = self.read(&repair)?;
        if let Some(reason) = read.work.why_missing() {
            facts.folder = &read.work.path;
            let doubt = facts.empty_repair_question(&self.row.id, &read.work.digest, reason);
            self.doubt_completeness(doubt, selected.candidate.when);
            return Ok(());
        }
        if is_current {
            for raised in self.raised.iter_mut().filter(|raised| settles.contains(&raised.doubt.id))
            {
                raised.is_open = false;
            }
        }
        repair.when = if is_current || selected.candidate.is_excepted {
            selected.candidate.when
        } else {
            self.time_of_original(&repair, original)
        };
        *selected =
            Selected { is_chosen: selected.is_chosen, ..Selected::new(repair, read, Rule::Repair) };
        selected.notes.push(note_on_repair(&repair, !is_current && !original.is_empty()));
        Ok(())
    }

    /// Returns the repair of `selected`, or else any other repair in `accounts`.
    fn find_repair(&self, selected: &Selected<'a>, accounts: &[&String]) -> Option<Candidate<'a>> {
        let mut repairs = Vec::new();
        for account in accounts {
            repairs.extend(self.hand_ins(account, Kind::Repair));
        }
        repairs.retain(|repair| repair.hand_in.is_present && !self.repairs_ignored_work(repair));
        repairs.iter().find(|repair| is_repair_of(repair, selected)).or(repairs.first()).copied()
    }

    /// Returns whether `repair` is based on work that the instructor has excluded from grading.
    /// Every upload of that work must be excluded. Returns `false` if the ledger has no such
    /// upload.
    fn repairs_ignored_work(&self, repair: &Candidate<'a>) -> bool {
        let ledger = self.row.ledger;
        let mut originals = ledger.hand_ins([repair.account]).filter(|hand_in| {
            hand_in.kind() != Kind::Repair && hand_in.work().digest == repair.hand_in.subject()
        });
        originals.clone().next().is_some()
            && originals.all(|original| ledger.ignores(repair.account, original))
    }

    fn choose_repair_or_current(
        &mut self,
        repair: &Candidate<'a>,
        facts: &RepairFacts<'_>,
    ) -> RepairOrCurrent {
        let has_run = self.row.result(repair.digest()).is_some_and(|run| !run.counts.is_empty());
        let score = self.row.earned(repair.digest()).filter(|_| has_run);
        self.choose(facts.outdated_repair_question(score))
    }

    /// Returns the submission time of the work with the digest `original`. If the ledger does not
    /// contain that work, uses the time that was stored with the `repair`.
    fn time_of_original(&mut self, repair: &Candidate<'a>, original: &str) -> When {
        let hand_ins = self.all_hand_ins(repair.account);
        let known = hand_ins.into_iter().find(|candidate| candidate.digest() == original);
        let stored_time = repair.hand_in.stated_time.map_or(repair.when, When::At);
        let mut upload = known.unwrap_or(Candidate { when: stored_time, ..*repair });
        self.settle_time(&mut upload, Stated::default());
        upload.when
    }
}

/// Returns whether `repair` is an edited copy of the `selected` work.
fn is_repair_of(repair: &Candidate<'_>, selected: &Selected<'_>) -> bool {
    let is_same_commit = repair.commit().is_some()
        && repair.commit() == selected.candidate.commit()
        && selected.read.reading.assumptions.is_empty();
    is_same_commit || repair.hand_in.subject() == selected.read.work.digest
}

fn note_on_repair(repair: &Candidate<'_>, is_of_earlier_upload: bool) -> String {
    let files: Vec<&str> = repair.hand_in.handed_in.repaired.iter().map(String::as_str).collect();
    let files = harmless::line(&remarks::listed(&files).unwrap_or_default());
    let prefix = if is_of_earlier_upload { "an earlier upload is graded; " } else { "" };
    format!("{prefix}the course staff repaired these files: {files}")
}

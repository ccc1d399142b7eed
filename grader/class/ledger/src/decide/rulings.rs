//! Grades the hand-in that the instructor has chosen with `--use`.
//!
//! The chosen hand-in keeps its own submission time, so the late penalty still applies.

use reports::units::plural;

use super::candidate::Candidate;
use super::row::RowContext;
use super::scenario::Scenario;
use crate::grade::Counted;
use crate::hand_in::Kind;
use crate::questions::downloads::{self, RulingOrRules};
use crate::stored_keys;

impl<'a> RowContext<'a> {
    /// Returns the submission that the instructor has chosen with `--use`, unless the instructor
    /// has also excluded it from grading.
    pub(super) fn chosen_hand_in(&self) -> Option<Candidate<'a>> {
        let (id, _) = self.ledger.choice_for(self.student)?;
        let hand_in = self.ledger.hand_in(id)?;
        let is_ignored = self.ledger.ignores(&id.account, hand_in);
        (!is_ignored).then(|| Candidate::new(&id.account, &id.key, hand_in))
    }

    /// Returns notes which say that the instructor chose the graded submission, or excluded
    /// submissions from grading. `counted` is the graded work.
    pub(super) fn ruling_notes(&self, counted: Option<&Counted>) -> Vec<String> {
        let mut notes = Vec::new();
        if self.ledger.rulings.is_empty() {
            return notes;
        }
        if counted.is_some_and(|counted| counted.is_chosen) {
            notes.push("the instructor chose the submission that is graded".to_owned());
        }
        let mut orders = Vec::new();
        for account in self.student.all_accounts() {
            for candidate in self.recorded_hand_ins(account) {
                let order = self.ledger.ignore_order(account, candidate.hand_in);
                orders.extend(order.filter(|order| !orders.contains(order)));
            }
        }
        if !orders.is_empty() {
            let count = plural(orders.len() as u64, "submission");
            notes.push(format!("the instructor excluded {count} from grading"));
        }
        notes
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Returns whether the submission that the instructor has `chosen` is still graded. The
    /// instructor may be asked again if `candidates` contains a new solution that can get points.
    pub(super) fn choice_applies(
        &mut self,
        chosen: &Candidate<'a>,
        candidates: &[Candidate<'a>],
    ) -> bool {
        let row = self.row;
        let Some((_, known)) = row.ledger.choice_for(row.student) else { return false };
        let mut new = Vec::new();
        for candidate in candidates {
            if candidate.is_solution()
                && self.cost(candidate.when).is_accepted()
                && !known.contains(candidate.digest())
            {
                new.push(candidate.digest());
            }
        }
        new.sort_unstable();
        new.dedup();
        new.is_empty()
            || self.choose(downloads::new_work_after_ruling(&row.id, chosen.key, &new))
                == RulingOrRules::Ruling
    }

    /// Finds the upload that a submission `time` in the table of exceptions refers to. Returns
    /// `None` in the usual case, in which the time refers to `current`.
    ///
    /// The instructor may have chosen another upload of the same account, or excluded `current`.
    /// The time then refers to the upload that is graded instead, unless the time was already
    /// recorded for different files.
    pub(super) fn ruled_upload_for_time(
        &self,
        current: &Candidate<'a>,
        time: &jiff::ZonedDateTime,
    ) -> Option<Candidate<'a>> {
        let row = self.row;
        let upload = match row.chosen_hand_in() {
            Some(chosen) => chosen,
            None if row.ledger.ignores(current.account, current.hand_in) => {
                let uploads = self.hand_ins(current.account, Kind::Upload);
                uploads.into_iter().max_by_key(Candidate::recency)?
            }
            None => return None,
        };
        let subject = row.ledger.subject_of(row.student, &stored_keys::submitted_time(time));
        let is_other_upload = upload.kind() == Kind::Upload
            && upload.account == current.account
            && !upload.is(current);
        (is_other_upload && subject.is_none_or(|digest| digest == upload.digest()))
            .then_some(upload)
    }
}

//! Determines a student's deadline and the grace days that the student can use.

use super::Stated;
use crate::decide::candidate::Candidate;
use crate::decide::scenario::Scenario;
use crate::questions::grace::{self, GraceCount, GraceUsed};
use crate::questions::times::DueTime;

impl<'a> Scenario<'_, 'a> {
    /// Sets the number of grace days that the student can use. The instructor may be asked if the
    /// days used in earlier labs are not final.
    pub(in crate::decide) fn settle_grace_days(&mut self) {
        let row = self.row;
        let student = row.student;
        if row.policy.grace_days.is_none() {
            return;
        }
        let mut spent = student.grace.days;
        if let Some(&old) = row.ledger.grace_spent.get(&student.id)
            && old != spent
            && self.choose(grace::count_changed(&student.id, old, spent)) == GraceCount::Old
        {
            spent = old;
        }
        self.basis.grace_spent = Some(spent);
        if let Some(cause) = &student.grace.doubt {
            spent = match self.choose(grace::count_is_uncertain(&student.id, cause)) {
                GraceUsed::AsShown => spent,
                GraceUsed::Zero => 0,
                GraceUsed::All => u64::MAX,
            };
        }
        self.deadline.grace_left = row.policy.grace_left_in_lab(student, spent);
    }

    /// Records a possible question for the instructor if the student's own deadline conflicts with
    /// the student list or with the settings. `upload` is the team's latest upload.
    pub(in crate::decide) fn settle_deadline(
        &mut self,
        upload: &Candidate<'a>,
        stated: Stated<'_>,
    ) {
        let (Some(late), Some(own)) = (self.deadline.late, self.deadline.due) else { return };
        let timed = self.timed_upload(upload, stated);
        if let Some(listed) = &self.row.student.listing.due
            && *listed != late.due
            && listed != own
            && self.choose(timed.has_two_deadlines(own, listed, true)) == DueTime::Other
        {
            self.deadline.due = Some(listed);
        }
        // An extension is supposed to override the deadline of the class. Only an extension that
        // makes the deadline earlier is suspicious.
        if *own < late.due
            && self.choose(timed.has_two_deadlines(own, &late.due, false)) == DueTime::Other
        {
            self.deadline.due = Some(&late.due);
        }
    }
}

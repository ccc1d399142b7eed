//! Finds a student's points for the part of the lab that is graded by hand.
//!
//! A team's document is graded once, so a student without points gets the points of the partners.
//! Points that are missing do not silently count as 0.

use std::collections::BTreeSet;

use super::scenario::Scenario;
use crate::grade::Counted;
use crate::penalty::HandGraded;
use crate::policy::{Student, UNKNOWN_FULL_SCORE};
use crate::questions::class::Groups;
use crate::questions::points::{self, ManualGrade, MissingPoints};

impl<'a> Scenario<'_, 'a> {
    /// Sets the hand-graded points. `accounts` contain the work of the student's team.
    pub(super) fn settle_hand_graded(&mut self, accounts: &[&String]) {
        if !self.row.policy.has_hand_graded_part() {
            return;
        }
        let own = self.row.student.hand_graded;
        let of_partners = self.partners(accounts).into_iter().filter_map(|other| other.hand_graded);
        let mut of_team: Vec<f64> = own.into_iter().chain(of_partners).collect();
        of_team.dedup();
        self.hand_graded = match of_team[..] {
            [points] => Some(HandGraded { points, is_same_for_team: true }),
            _ => own.map(|points| HandGraded { points, is_same_for_team: false }),
        };
        let uploads = accounts.iter().filter_map(|account| self.row.current_upload(account));
        let digests: BTreeSet<&str> = uploads.map(|upload| upload.digest()).collect();
        if of_team.len() > 1 && digests.len() > 1 {
            let doubt = points::partners_look_separate(&Vec::from_iter(digests));
            if self.choose(doubt) == Groups::Tutorials {
                self.hand_graded = None;
            }
        }
    }

    /// Returns the students who made the work in `accounts` that can be graded for this row.
    fn partners(&self, accounts: &[&String]) -> Vec<&'a Student> {
        let mut partners = Vec::new();
        for candidate in accounts.iter().flat_map(|account| self.all_hand_ins(account)) {
            let team = self.row.team_of(&candidate).filter(|team| !team.is_provisional);
            let sharers = self.row.policy.students.of_account(candidate.account);
            partners.extend(sharers.filter(|other| {
                // The members of a tutorial share their accounts, but they work alone.
                accounts.contains(&&other.accounts[0])
                    && team.is_none_or(|team| team.includes(other))
            }));
        }
        partners
    }

    /// Records a possible question if the student has submitted the work `counted`, but has no
    /// hand-graded points. Also records one if the student has more points than that part is worth.
    pub(super) fn check_hand_graded(&mut self, counted: Option<&Counted>) {
        let (row, policy) = (self.row, self.row.policy);
        let worth = (policy.lab_maximum() - policy.full_score).max(0.0);
        if let Some(part) = self.hand_graded.filter(|_| policy.full_score < UNKNOWN_FULL_SCORE)
            && self.is_mistyped("hand-graded", part.points, worth)
        {
            self.hand_graded = Some(HandGraded { points: 0.0, ..part });
        }
        // A course may enter these points as a bonus instead, so that no late penalty applies.
        let is_bonus = !policy.has_hand_graded_column && row.exception.bonus.is_some();
        let Some(counted) = counted.filter(|counted| !counted.work.digest.is_empty()) else {
            return;
        };
        self.doubt_points_after_new_upload(counted);
        if self.hand_graded.is_some() || is_bonus || !policy.has_hand_graded_part() {
            return;
        }
        let doubt = points::no_hand_graded_points(&row.id, &counted.work.digest, policy);
        if self.choose(doubt) == MissingPoints::NotEnteredYet {
            // Any positive number will do. This scenario only shows that the grade could change.
            self.hand_graded = Some(HandGraded { points: 1.0, is_same_for_team: false });
        }
    }

    /// Records a possible question if the hand-graded points were entered for an earlier upload
    /// than `counted`. The new upload may contain a new document.
    fn doubt_points_after_new_upload(&mut self, counted: &Counted) {
        let upload = self.row.ledger.hand_in(&counted.hand_in);
        let upload = upload.filter(|hand_in| hand_in.handed_in.commit.is_none());
        let (Some(upload), Some(part)) = (upload, self.hand_graded) else { return };
        let statement = format!("hand-graded {}", part.points);
        if self.subject_of(statement, upload.subject()) != upload.subject() {
            let doubt = points::upload_changed_after_hand_grading(&self.row.id, upload.subject());
            if self.choose(doubt) == ManualGrade::Outdated {
                self.hand_graded = Some(HandGraded { points: part.points + 1.0, ..part });
            }
        }
    }
}

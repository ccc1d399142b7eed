//! Determines which uploads belong to a student after the teams have changed.
//!
//! An upload belongs to the team that made it. But a changed student list does not show whether a
//! student really moved, or whether the old list was wrong. So the grades stay as they were, and
//! the instructor is asked if the new list would give a different grade.

use std::collections::BTreeSet;

use super::candidate::Candidate;
use super::row::RowContext;
use super::scenario::Scenario;
use crate::grade::Counted;
use crate::hand_in::Kind;
use crate::questions::class::{self, Groups};
use crate::questions::teams::{self, TeamChange, Teams};
use crate::team::{SharedWork, Team};

/// How a hand-in relates to a student.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Relation {
    /// The student made the hand-in, and nothing relevant has changed since.
    Own,
    /// The student has joined the group that made the hand-in.
    Joined,
    /// The student made the hand-in, and has moved to another team since.
    MadeBeforeMove,
    /// The student made the hand-in with a partner, who has taken it along to another team.
    TakenByPartner,
    /// A new partner has brought the hand-in along from another team.
    BroughtByPartner,
    /// A new partner made the hand-in in another team, and the download no longer contains it.
    Foreign,
}

/// The hand-ins that count as the student's work in one scenario.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Membership {
    /// All hand-ins in the accounts of the student's team.
    #[default]
    Unchanged,
    /// The hand-ins that the student made.
    AsRecorded,
    /// The hand-ins that the current list and the current download assign to the student.
    AsListed,
    /// The hand-ins of the team that the student has joined.
    AsJoined,
    /// The work that the student was last graded on. Another team made this work, and the
    /// instructor confirmed that the student joined that team. See [`SharedWork`].
    AsConfirmed,
}

impl RowContext<'_> {
    pub(super) fn relation(&self, candidate: &Candidate<'_>) -> Relation {
        let student = self.student;
        let Some(team) = self.team_of(candidate) else {
            let is_in_team = student.has_account(candidate.account);
            return if is_in_team { Relation::Own } else { Relation::Foreign };
        };
        let is_listed_here = self.is_listed_for_student(candidate.account, team);
        if team.includes(student) {
            if !team.is_group_of(student) && !self.has_same_members(candidate.account, team) {
                Relation::MadeBeforeMove
            } else if self.is_listed_for_others(candidate.account, team) {
                Relation::TakenByPartner
            } else {
                Relation::Own
            }
        } else if team.is_group_of(student) && student.has_account(candidate.account) {
            Relation::Joined
        } else if !is_listed_here {
            Relation::Foreign
        } else if student.group_name.is_some() {
            Relation::BroughtByPartner
        } else {
            // The student has no group. So the upload was assigned to the student by the platform,
            // or by the instructor's answer to a question.
            Relation::Own
        }
    }

    /// Returns the account and the team that the graded work `counted` comes from. Returns `None`
    /// unless the student is graded on the work of a team that the student joined later.
    pub(super) fn shared_work_in(&self, counted: &Counted) -> Option<SharedWork> {
        let id = &counted.hand_in;
        let candidate = Candidate::new(&id.account, &id.key, self.ledger.hand_in(id)?);
        let team = self.team_of(&candidate).filter(|team| !team.is_provisional)?;
        let is_shared = !counted.is_chosen
            && !team.includes(self.student)
            && self.relation(&candidate) != Relation::Own;
        is_shared.then(|| SharedWork { account: id.account.clone(), team: team.clone() })
    }

    /// Returns the team that made `candidate`. For a copy that the instructor has repaired, this is
    /// the team that made the original. For a commit, it is the team of the repository.
    pub(super) fn team_of<'c>(&'c self, candidate: &Candidate<'c>) -> Option<&'c Team> {
        let hand_in = candidate.hand_in;
        let mut in_account = self.ledger.hand_ins([candidate.account]);
        match hand_in.kind() {
            Kind::Upload | Kind::WorkingTree => hand_in.team.as_deref(),
            Kind::Repair if hand_in.handed_in.commit.is_none() => {
                let is_original = |other: &&crate::hand_in::HandIn| {
                    other.team.is_some()
                        && other.works().any(|work| work.digest == hand_in.subject())
                };
                in_account.find(is_original)?.team.as_deref()
            }
            Kind::Commit | Kind::Repair => in_account.find_map(|other| other.team.as_deref()),
        }
    }

    /// Returns whether the current download still has work of `team` in `account`.
    fn still_has_work_of(&self, account: &str, team: &Team) -> bool {
        self.ledger.present([account]).any(|hand_in| hand_in.team.as_deref() == Some(team))
    }

    fn is_listed_for_student(&self, account: &str, team: &Team) -> bool {
        self.student.has_account(account) && self.still_has_work_of(account, team)
    }

    fn is_listed_for_others(&self, account: &str, team: &Team) -> bool {
        !self.student.has_account(account)
            && self.policy.students.of_account(account).next().is_some()
            && self.still_has_work_of(account, team)
    }

    /// Returns whether the students who now share `account` are exactly the members of `team`. For
    /// example, this is true if the group was only renamed.
    fn has_same_members(&self, account: &str, team: &Team) -> bool {
        let mut current = self.policy.students.of_account(account);
        current.clone().count() == team.members.len()
            && current.all(|student| team.includes(student))
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Determines whose hand-ins can be graded for the row, and returns their accounts.
    pub(super) fn settle_team(&mut self) -> Vec<&'a String> {
        let row = self.row;
        let student = row.student;
        if let Some(group) = &student.group
            && row.facts.may_have_tutorials
            && self.choose(class::teams_or_tutorials()) == Groups::Tutorials
        {
            return student.accounts[..group.own_accounts].iter().collect();
        }
        if let Some(shared) = row.ledger.shared_work_of(student)
            && !student.has_account(&shared.account)
        {
            let current_work = row.ledger.fingerprint(student);
            let doubt = teams::left_confirmed_team(student, &shared.account, &current_work);
            if self.choose(doubt) == Teams::AsRecorded {
                self.membership = Membership::AsConfirmed;
                return vec![&shared.account];
            }
        }
        let mut contested = BTreeSet::new();
        let (mut has_moved, mut has_joined) = (false, false);
        let mut are_groups_new = true;
        for candidate in student.all_accounts().flat_map(|account| row.recorded_hand_ins(account)) {
            let Some(team) = &candidate.hand_in.team else { continue };
            if row.ledger.ignores(candidate.account, candidate.hand_in) {
                continue;
            }
            match row.relation(&candidate) {
                Relation::Own | Relation::Foreign => continue,
                Relation::MadeBeforeMove => has_moved = true,
                Relation::Joined => (has_moved, has_joined) = (true, true),
                Relation::TakenByPartner | Relation::BroughtByPartner => {}
            }
            are_groups_new &= team.is_provisional;
            contested.insert((candidate.account, team.group.as_deref()));
        }
        if !contested.is_empty() && are_groups_new {
            self.basis.has_new_group = true;
            // Avoid a second question if `teams_or_tutorials` already asks whether the groups are
            // teams. A roster of groups cannot arrive by accident, as a column of the list can.
            if (student.group.is_some() && row.facts.may_have_tutorials)
                || row.policy.has_group_roster
                || self.choose(teams::groups_added(student)) == Teams::AsListed
            {
                return student.accounts.iter().collect();
            }
            contested.clear();
        }
        self.membership = Membership::AsRecorded;
        if !contested.is_empty() {
            let key = row.facts.team_changes.key_for(student);
            let change = TeamChange { contested, has_moved, has_joined, key: &key };
            self.membership = match self.choose(teams::changed(student, &change)) {
                Teams::AsRecorded => Membership::AsRecorded,
                Teams::AsListed => Membership::AsListed,
                Teams::Joined => Membership::AsJoined,
            };
        }
        student.all_accounts().collect()
    }

    /// Returns whether `candidate` is the student's work in this scenario.
    pub(super) fn belongs_to_student(&self, candidate: &Candidate<'_>) -> bool {
        let row = self.row;
        match (self.membership, row.relation(candidate)) {
            (Membership::AsConfirmed, _) => {
                row.ledger.shared_work_of(row.student).map(|shared| &shared.team)
                    == row.team_of(candidate)
            }
            (Membership::Unchanged, _)
            | (_, Relation::Own)
            | (Membership::AsRecorded, Relation::MadeBeforeMove | Relation::TakenByPartner)
            | (Membership::AsListed, Relation::Joined | Relation::BroughtByPartner)
            | (Membership::AsJoined, Relation::Joined) => true,
            (Membership::AsListed, Relation::MadeBeforeMove) => row
                .team_of(candidate)
                .is_some_and(|team| row.is_listed_for_student(candidate.account, team)),
            _ => false,
        }
    }
}

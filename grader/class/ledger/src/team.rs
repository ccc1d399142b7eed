//! Records which team made each upload, so that a later change of teams does not move the upload.
//!
//! While the student list has no groups, the teams are provisional. An upload then belongs to the
//! students that the current download, the list and the instructor's answers assign it to.

use std::collections::BTreeMap;

use reports::class::Topic;
use serde::{Deserialize, Serialize};

use crate::grade::Grade;
use crate::hand_in::{HandIn, HandInId, Kind};
use crate::ledger::{Ledger, Owner};
use crate::policy::{Student, Students};

/// The students who were graded together when an upload was first seen.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Team {
    /// The name of the group in the student list. `None` for a student without a group.
    pub group: Option<String>,
    pub members: Vec<Owner>,
    /// Whether the team was recorded while the student list had no groups at all. If a later list
    /// has groups, such a team is used only to show which grades the groups change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_provisional: bool,
}

impl Team {
    pub(crate) fn includes(&self, student: &Student) -> bool {
        self.members.iter().any(|member| member.is(student))
    }

    /// Returns whether the student list now puts `student` into this team's group.
    pub(crate) fn is_group_of(&self, student: &Student) -> bool {
        self.group.is_some() && self.group == student.group_name
    }
}

/// The work of a team that a student joined later. The student is graded on this work, because the
/// instructor confirmed the change of teams.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SharedWork {
    pub(crate) account: String,
    /// The team that made the work.
    pub(crate) team: Team,
}

impl Ledger {
    /// Records a team for each upload and each git working tree that has no team yet. Returns the
    /// `students`, with their [`former_accounts`](Student::former_accounts) filled in.
    /// Records nothing unless `are_groups_trusted`.
    pub fn assign_teams(&mut self, students: Vec<Student>, are_groups_trusted: bool) -> Students {
        let mut students = Students::new(students);
        if !has_groups(&students) {
            self.forget_teams_if(|team| team.is_provisional);
        }
        if are_groups_trusted {
            self.record_missing_teams(&students);
        }
        let accounts_by_maker = self.accounts_by_maker();
        for student in students.iter_mut() {
            let ids = [Some(&student.id), student.listed_as.as_ref()].into_iter().flatten();
            let made = ids.filter_map(|id| accounts_by_maker.get(&**id)).flatten();
            let shared = self.shared_work_of(student).map(|shared| &shared.account);
            for account in made.copied().chain(shared) {
                if !student.all_accounts().any(|known| known == account) {
                    student.former_accounts.push(account.clone());
                }
            }
        }
        students
    }

    pub(crate) fn shared_work_of(&self, student: &Student) -> Option<&SharedWork> {
        self.shared_work.get(student.listed_as.as_ref()?)
    }

    /// Replaces the provisional teams, which were recorded while the student list had no groups,
    /// with the groups of the current list. Does nothing while one of the `grades` waits for the
    /// instructor to confirm these groups.
    pub fn confirm_groups(&mut self, students: &Students, grades: &[Grade]) {
        let is_waiting = |grade: &Grade| grade.basis.has_new_group && !grade.basis.is_final;
        if has_groups(students) && !grades.iter().any(is_waiting) {
            self.forget_teams_if(|team| team.is_provisional);
            self.record_missing_teams(students);
        }
    }

    /// Forgets all teams, after the instructor has confirmed that the students worked alone.
    pub fn forget_teams(&mut self) {
        self.shared_work.clear();
        self.forget_teams_if(|_| true);
    }

    fn forget_teams_if(&mut self, is_obsolete: impl Fn(&Team) -> bool) {
        for hand_in in self.accounts.values_mut().flat_map(|account| account.hand_ins.values_mut())
        {
            hand_in.team.take_if(|team| is_obsolete(team));
        }
    }

    /// Records a team for each upload and each git working tree that has no team yet.
    fn record_missing_teams(&mut self, students: &Students) {
        let is_provisional = !has_groups(students);
        let mut teams = Vec::new();
        for (name, account) in &self.accounts {
            let members: Vec<&Student> = students.of_account(name).collect();
            if members.is_empty() || !members.iter().all(|member| is_certain_owner(member)) {
                continue;
            }
            for (key, hand_in) in &account.hand_ins {
                if hand_in.team.is_none() && has_team(hand_in) {
                    let team = match self.team_of_original(name, hand_in, members[0]) {
                        Some(original) if !is_provisional => original.clone(),
                        _ => current_team(&members, is_provisional),
                    };
                    teams.push((HandInId { account: name.clone(), key: key.clone() }, team));
                }
            }
        }
        for (id, team) in teams {
            if let Some(hand_in) = self.hand_in_mut(&id) {
                hand_in.team = Some(Box::new(team));
            }
        }
    }

    /// If `hand_in` only repeats or continues earlier work, returns the team that was recorded for
    /// the earlier work.
    ///
    /// There are two such cases. If a student joins a group later, Moodle also lists the group's
    /// old upload for that student. If a repository gets new commits, it still belongs to the same
    /// team.
    fn team_of_original(&self, account: &str, hand_in: &HandIn, member: &Student) -> Option<&Team> {
        if hand_in.kind() == Kind::WorkingTree {
            return self.hand_ins([account]).find_map(|earlier| earlier.team.as_deref());
        }
        let partners = member.accounts.iter().filter(|other| *other != account);
        let copies = self.present(partners).filter(|other| other.is_copy(hand_in));
        copies.filter(|copy| copy.work().is_solution()).find_map(|copy| copy.team.as_deref())
    }

    /// Maps each ID of a recorded team member to the accounts that contain the member's work.
    fn accounts_by_maker(&self) -> BTreeMap<&str, Vec<&String>> {
        let mut accounts = BTreeMap::<&str, Vec<&String>>::new();
        for (name, account) in &self.accounts {
            let teams = account.hand_ins.values().filter_map(|hand_in| hand_in.team.as_ref());
            for member in teams.flat_map(|team| &team.members) {
                for id in [Some(&member.id), member.listed_as.as_ref()].into_iter().flatten() {
                    accounts.entry(id).or_default().push(name);
                }
            }
        }
        accounts
    }

    /// Returns whether `student` is a recorded member of the team of any upload.
    pub fn remembers_team_of(&self, student: &str) -> bool {
        let teams = self.hand_ins(self.accounts.keys()).filter_map(|hand_in| hand_in.team.as_ref());
        let mut members = teams.filter(|team| !team.is_provisional).flat_map(|team| &team.members);
        members.any(|member| member.id == student)
    }
}

fn has_groups(students: &Students) -> bool {
    students.iter().any(|student| student.group_name.is_some())
}

/// Returns whether `hand_in` stores a team of its own, as uploads and git working trees do. A
/// commit belongs to the team of its working tree. A copy that the instructor has repaired belongs
/// to the team of the original submission.
pub fn has_team(hand_in: &HandIn) -> bool {
    matches!(hand_in.kind(), Kind::Upload | Kind::WorkingTree)
}

/// Returns `false` if the instructor may still assign the student's upload to somebody else.
fn is_certain_owner(student: &Student) -> bool {
    student.listed_as.is_some()
        && student.questions.iter().all(|question| question.topic != Topic::Student)
}

fn current_team(members: &[&Student], is_provisional: bool) -> Team {
    let group = &members[0].group_name;
    let has_one_group = members.iter().all(|member| member.group_name == *group);
    Team {
        group: group.clone().filter(|_| has_one_group),
        members: members.iter().map(|member| member.to_owner()).collect(),
        is_provisional,
    }
}

//! Finds the independent changes that a student list has made to the teams, so that the instructor
//! gets one question for each change. For example, a swap of partners between two teams is one
//! change.

use std::collections::{BTreeMap, BTreeSet};

use crate::ledger::Ledger;
use crate::policy::{Policy, Student};

/// With more independent changes than this, the whole list was probably replaced. The changes then
/// count as one.
const MAX_CHANGES: usize = 3;

/// A union-find structure that connects two groups if a student has moved between them.
#[derive(Clone, Debug, Default)]
pub(super) struct TeamChanges {
    parents: BTreeMap<String, String>,
}

impl TeamChanges {
    pub(super) fn new(ledger: &Ledger, policy: &Policy) -> Self {
        let by_id: BTreeMap<&str, &Student> =
            policy.students.iter().map(|student| (&*student.id, student)).collect();
        let hand_ins = ledger.hand_ins(ledger.accounts.keys());
        let teams = hand_ins.filter_map(|hand_in| hand_in.team.as_ref());
        let mut changes = Self::default();
        for team in teams.filter(|team| !team.is_provisional) {
            for student in team.members.iter().filter_map(|member| by_id.get(&*member.id)) {
                let old = changes.root(group_key(team.group.as_deref(), student));
                let new = changes.root(group_key(student.group_name.as_deref(), student));
                if old != new {
                    changes.parents.insert(old, new);
                }
            }
        }
        let roots: BTreeSet<String> =
            changes.parents.keys().map(|group| changes.root(group.clone())).collect();
        if roots.len() > MAX_CHANGES {
            changes.parents.extend(roots.into_iter().map(|root| (root, String::new())));
        }
        changes
    }

    /// Returns a key that is the same for all students who are affected by the same change.
    pub(super) fn key_for(&self, student: &Student) -> String {
        self.root(group_key(student.group_name.as_deref(), student))
    }

    fn root(&self, mut group: String) -> String {
        while let Some(parent) = self.parents.get(&group) {
            group.clone_from(parent);
        }
        group
    }
}

/// A student without a group counts as a group of one.
fn group_key(group_name: Option<&str>, student: &Student) -> String {
    group_name.map_or_else(|| format!("student {}", student.id), |name| format!("group {name}"))
}

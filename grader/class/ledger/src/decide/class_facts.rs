//! Determines what is normal in a class, so that the rules can recognize an unusual row.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::Topic;

use super::team_changes::TeamChanges;
use super::times::platform_deadline::find_disagreement;
use crate::hand_in::{HandIn, Kind};
use crate::ledger::Ledger;
use crate::policy::{Policy, Student};
use crate::questions::deadline::Disagreement;

#[derive(Clone, Debug, Default)]
pub(super) struct ClassFacts {
    /// Whether the download or the student list has a submission time for any student.
    pub(super) has_times: bool,
    /// The platform's deadline for the class, if it differs from the deadline of the course.
    pub(super) disagreement: Option<Disagreement>,
    /// The lowest serial number among the current uploads that the platform marks as late.
    pub(super) first_late_serial: Option<u64>,
    /// Whether the members of most groups submitted different work. If so, the groups may be
    /// tutorial classes rather than teams that submit together.
    pub(super) may_have_tutorials: bool,
    /// The email addresses that appear in the commits of most repositories. An example is the
    /// author of the starter code.
    pub(super) common_authors: BTreeSet<String>,
    /// Whether the instructor has yet to say who owns some upload.
    pub(super) has_unowned_upload: bool,
    pub(super) team_changes: TeamChanges,
}

impl ClassFacts {
    pub(super) fn new(ledger: &Ledger, policy: &Policy) -> Self {
        let mut questions = policy.students.iter().flat_map(|student| &student.questions);
        let present = ledger.present(ledger.accounts.keys());
        let marked = present.filter(|hand_in| hand_in.handed_in.is_late == Some(true));
        Self {
            has_unowned_upload: questions.any(|question| question.topic == Topic::Student),
            has_times: policy.students.iter().any(|student| has_time(ledger, student)),
            disagreement: find_disagreement(policy),
            first_late_serial: marked.map(HandIn::serial).filter(|serial| *serial > 0).min(),
            may_have_tutorials: most_groups_are_divided(ledger, policy),
            common_authors: common_authors(ledger),
            team_changes: TeamChanges::new(ledger, policy),
        }
    }
}

/// Returns the uploads and Git working trees of `student` in the current download. Skips those that
/// contain no package (code that can be tested).
fn current_packages<'a>(
    ledger: &'a Ledger,
    student: &'a Student,
) -> impl Iterator<Item = &'a HandIn> {
    ledger.present(&student.accounts).filter(|hand_in| {
        matches!(hand_in.kind(), Kind::Upload | Kind::WorkingTree) && hand_in.work().is_package()
    })
}

fn has_time(ledger: &Ledger, student: &Student) -> bool {
    current_packages(ledger, student).any(|hand_in| {
        student.listing.submitted.is_some()
            || hand_in.handed_in.time.is_some()
            || hand_in.kind() == Kind::WorkingTree
    })
}

fn most_groups_are_divided(ledger: &Ledger, policy: &Policy) -> bool {
    let mut digests_by_group = BTreeMap::<&str, BTreeSet<&str>>::new();
    for student in policy.students.iter() {
        let Some(group) = &student.group else { continue };
        for hand_in in current_packages(ledger, student) {
            // Skip an upload that the student made in a previous team. It does not show that the
            // members of the current group submit different work.
            let team = hand_in.team.as_ref().filter(|team| !team.is_provisional);
            if team.is_some_and(|team| !team.is_group_of(student)) {
                continue;
            }
            digests_by_group.entry(&group.name).or_default().insert(&hand_in.work().digest);
        }
    }
    let divided = digests_by_group.values().filter(|digests| digests.len() > 1).count();
    divided * 2 > digests_by_group.len()
}

fn common_authors(ledger: &Ledger) -> BTreeSet<String> {
    let mut repository_count = 0;
    let mut repositories_by_email = BTreeMap::<&str, usize>::new();
    for history in ledger.accounts.values().filter_map(|account| account.history.as_ref()) {
        repository_count += 1;
        let emails: BTreeSet<&str> = history.commits.iter().map(|commit| &*commit.email).collect();
        for email in emails {
            *repositories_by_email.entry(email).or_default() += 1;
        }
    }
    let half = (repository_count / 2).max(1);
    repositories_by_email.retain(|_, count| *count > half);
    repositories_by_email.into_keys().map(str::to_owned).collect()
}

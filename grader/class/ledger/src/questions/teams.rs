//! The doubt about a team that has changed since it submitted work.

use std::collections::BTreeSet;

use reports::class::{Answer, Topic};

use super::TypedDoubt;
use crate::doubt::{ACCEPT, Doubt, ForMany, Role, answer};
use crate::policy::Student;

/// Whether a student is graded with the recorded team, or with the team in the current student
/// list.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Teams {
    /// The teams that were recorded earlier, usually when the work was first graded.
    AsRecorded,
    /// The teams in the current student list.
    AsListed,
    /// Each upload stays with its recorded team. A student who has joined a team gets that team's
    /// work.
    Joined,
}

/// The effect of a changed student list on one student.
pub(crate) struct TeamChange<'a> {
    /// The account name and the recorded group name of each upload whose recorded team differs from
    /// the team in the current list.
    pub(crate) contested: BTreeSet<(&'a str, Option<&'a str>)>,
    /// Whether the student has changed teams. If not, only a partner has.
    pub(crate) has_moved: bool,
    /// Whether the student has joined a team that had already submitted work.
    pub(crate) has_joined: bool,
    /// Identifies the change. All students who are affected by one change get one question.
    pub(crate) key: &'a str,
}

const EARLIER_TEAMS: &str = "earlier-teams";
const NEW_TEAMS: &str = "new-teams";
const CORRECTED_LIST: &str = "corrected-list";

const IF_EARLIER_TEAMS: &str = "the earlier teams did this lab, so keep the grades";
const IF_NEW_TEAMS: &str = "a student who has joined an uploader's team gets that upload, and all \
                            other grades stay";
const IF_CORRECTED_LIST: &str =
    "the earlier list was wrong, so assign all uploads according to the current list";

/// Creates the question for uploads whose recorded team differs from the team in the current
/// student list.
pub(crate) fn changed(student: &Student, change: &TeamChange<'_>) -> TypedDoubt<Teams> {
    const QUESTION: &str = "Which teams should be graded?";
    let mut facts = vec!["team", &student.id, student.group_name.as_deref().unwrap_or_default()];
    for (account, group) in &change.contested {
        facts.extend([*account, group.unwrap_or_default()]);
    }
    let cause = match &student.group_name {
        _ if !change.has_moved => {
            "Somebody with an upload has moved into or out of this student's team".to_owned()
        }
        Some(name) => format!("This student has moved into the group `{name}`"),
        None => "This student has left a group".to_owned(),
    };
    let text = format!("{cause} since the work was first graded. {QUESTION}");
    let corrected = if change.has_moved { "new" } else { "corrected" };
    let mut typed = TypedDoubt::new(Doubt::new(Topic::Upload, &facts, &text))
        .with_answer(Teams::AsListed, corrected, IF_CORRECTED_LIST, Role::IfDifferent)
        .named(CORRECTED_LIST);
    if change.has_joined {
        typed = typed.with_answer(Teams::Joined, NEW_TEAMS, IF_NEW_TEAMS, Role::IfDifferent);
    }
    typed = typed.with_accept(Teams::AsRecorded, EARLIER_TEAMS, IF_EARLIER_TEAMS);
    if !change.has_joined {
        typed.last_choice().alias = Some(NEW_TEAMS.to_owned());
    }
    typed.doubt.for_many = Some(ForMany {
        key: vec!["teams-changed".to_owned(), change.key.to_owned()],
        text: format!(
            "The teams of these {{}} students have changed since their work was first graded. \
             {QUESTION}"
        ),
        answers: vec![
            answer(CORRECTED_LIST, IF_CORRECTED_LIST),
            answer(NEW_TEAMS, IF_NEW_TEAMS),
            Answer { name: Some(EARLIER_TEAMS.to_owned()), ..answer(ACCEPT, IF_EARLIER_TEAMS) },
        ],
    });
    typed
}

/// Creates the question for a student list that has groups now, but had none when the work of
/// `student` was first graded.
pub(crate) fn groups_added(student: &Student) -> TypedDoubt<Teams> {
    const QUESTION: &str = "Did these groups work together in this lab? If not, run the command \
                            again with the correct --list.";
    const CHANGE: &str = "The student list now has groups, but the earlier list had none.";
    let facts = ["groups added", &student.id, student.group_name.as_deref().unwrap_or_default()];
    let text = format!("{CHANGE} That changes the grade of this student. {QUESTION}");
    let for_many = format!("{CHANGE} That changes the grades of {{}} students. {QUESTION}");
    TypedDoubt::new(Doubt::new(Topic::Class, &facts, &text))
        .with_possibility(Teams::AsRecorded, Role::IfDifferent)
        .with_accept(Teams::AsListed, "work-in-teams", "yes, grade each group as one team")
        .shared_as(&["groups-added"], &for_many)
}

/// Creates the question for a student who has left a team again. The instructor confirmed earlier
/// that `student` is graded on the work of that team, which is stored in `account`. The current
/// student list no longer has the student in the team.
///
/// `current_work` is a hash of the student's current uploads. It is part of the question's ID, so
/// the question is asked again after a new upload.
pub(crate) fn left_confirmed_team(
    student: &Student,
    account: &str,
    current_work: &str,
) -> TypedDoubt<Teams> {
    const QUESTION: &str = "Which team's work should be graded? If the list is outdated, you can \
                            also pass the correct list.";
    let group = student.group_name.as_deref().unwrap_or_default();
    let text = format!(
        "You confirmed earlier that this student is graded with a new team, but the student list \
         no longer has the student in that team. {QUESTION}"
    );
    let for_many = format!(
        "You confirmed earlier that {{}} students are graded with new teams, but the student list \
         no longer has these students in those teams. {QUESTION}"
    );
    let facts = ["left team", &student.id, group, account, current_work];
    TypedDoubt::new(Doubt::new(Topic::Upload, &facts, &text))
        .with_answer(Teams::AsListed, "list", "follow the current list", Role::IfDifferent)
        .named("follow-list")
        .with_accept(
            Teams::AsRecorded,
            "confirmed-team",
            "keep grading the work of the team that you confirmed",
        )
        .shared_as(&["left-team"], &for_many)
}

//! The doubt about a team that has changed since it submitted work.

use std::collections::BTreeSet;

use reports::class::Topic;

use super::TypedDoubt;
use crate::doubt::{Doubt, Role};
use crate::policy::Student;

/// Whether a student is graded with the recorded team, or with the team in the current student
/// list.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Teams {
    /// The teams that were recorded earlier, usually when the work was first graded.
    AsRecorded,
    /// The teams in the current student list.
    AsListed,
}

/// Creates the question for uploads whose recorded team differs from the team in the current
/// student list.
///
/// `contested` contains the account name and the recorded group name of each such upload.
/// `has_moved` is true if `student` has changed teams, and false if a partner has.
pub(crate) fn changed(
    student: &Student,
    contested: &BTreeSet<(&str, Option<&str>)>,
    has_moved: bool,
) -> TypedDoubt<Teams> {
    let mut facts = vec!["team", &student.id, student.group_name.as_deref().unwrap_or_default()];
    for (account, group) in contested {
        facts.extend([*account, group.unwrap_or_default()]);
    }
    if has_moved {
        const QUESTION: &str = "Which team's work should be graded?";
        let group = match &student.group_name {
            Some(name) => format!("in the group `{name}`"),
            None => "in no group".to_owned(),
        };
        let text = format!(
            "The student list now has this student {group}, but the student was in a different \
             team, or in none, when the work was submitted. {QUESTION}"
        );
        // Ask about each student separately, because each student may need a different answer.
        TypedDoubt::new(Doubt::new(Topic::Upload, &facts, &text))
            .with_answer(Teams::AsListed, "new", "grade the new team's work", Role::IfDifferent)
            .with_accept(Teams::AsRecorded, "grade the earlier team's work, if there is any")
    } else {
        const QUESTION: &str = "An upload normally stays with the team that made it. Was the \
                                earlier student list wrong about who made the upload?";
        let text = format!(
            "The student list has moved somebody into or out of this student's team, and that \
             person has an upload. {QUESTION}"
        );
        let for_many = format!(
            "The student list has moved somebody with an upload into or out of the teams of {{}} \
             students. {QUESTION}"
        );
        TypedDoubt::new(Doubt::new(Topic::Upload, &facts, &text))
            .with_answer(
                Teams::AsListed,
                "corrected",
                "yes, assign the uploads according to the current list",
                Role::IfDifferent,
            )
            .with_accept(Teams::AsRecorded, "no, each upload stays with the earlier team")
            .shared_as(&["partner-moved"], &for_many)
    }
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
        .with_accept(Teams::AsListed, "yes, grade each group as one team")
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
    const QUESTION: &str = "Which team's work should be graded? If the list is outdated or has \
                            lost its column `group`, you can also pass the correct list.";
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
        .with_accept(Teams::AsRecorded, "keep grading the work of the team that you confirmed")
        .shared_as(&["left-team"], &for_many)
}

//! Determines the students of a class by matching uploads by ID and by name.

use class_ledger::policy::Group;

use super::enrolment::{Enrolment, list_authors};
use super::matching::{LineMatch, Matches};
use super::owners::{self, MAX_TEAM_SIZE, OwnerResolver};
use crate::answers::Answers;
use crate::list::{List, group_name};
use crate::member::Member;
use crate::names;
use crate::table::DEFAULT_GROUP;
use crate::table::column::Column;
use crate::upload::Upload;

/// Enrols the owners of all `uploads`, for a class that has no student list.
pub(super) fn enrol_without_list(uploads: &[Upload], answers: &Answers) -> Enrolment {
    let mut class = Enrolment::default();
    for author in list_authors(uploads.iter().enumerate()) {
        let member =
            class.author_member(&author, owners::question_without_list(&author, answers).as_ref());
        class.members.push(member);
    }
    class
}

/// Enrols all students on `list`, followed by the unlisted owners of the remaining `uploads`.
pub(super) fn enrol_with_list(uploads: &[Upload], list: &List, answers: &Answers) -> Enrolment {
    let mut class = Enrolment::default();
    let table = &list.table;
    let authors = list_authors(uploads.iter().enumerate());
    let mut matches = Matches::find(table, &authors);
    let students: Vec<_> =
        table.rows.iter().map(|row| list.student_id(row, matches.id_column)).collect();
    let has_path = &vec![false; students.len()];
    let owners = OwnerResolver { table, students: &students, has_path, authors: &authors, answers };
    let author_questions = owners.resolve_owners(&mut matches);
    let direct_matches = matches.lines.clone();
    let line_questions = owners.resolve_partners(&mut matches);
    for (line, (row, student)) in table.rows.iter().zip(&students).enumerate() {
        let mut member = match matches.lines[line] {
            Some(LineMatch::Author(index)) => {
                class.author_member(&authors[index], author_questions[index].as_ref())
            }
            Some(found) => {
                let mut member =
                    class.partner_member(student.clone(), &authors[found.author()], found);
                member.questions.extend(author_questions[found.author()].clone());
                member
            }
            None => Member { id: student.clone(), ..Member::default() },
        };
        member.questions.extend(line_questions[line].clone());
        member.listed_as = Some(student.clone());
        class.member_indices.push(line);
        class.members.push(list.add_row_details(member, row));
    }
    for (name, lines) in
        table.groups(names::plain).into_iter().filter(|(_, team)| team.len() <= MAX_TEAM_SIZE)
    {
        let accounts = lines.iter().filter_map(|line| class.members[*line].accounts.first());
        let accounts: Vec<String> = accounts.cloned().collect();
        for &line in &lines {
            let member = &mut class.members[line];
            // If the team has exactly one upload, its members have already received that upload,
            // unless the instructor excluded them. Do not give the upload to an excluded member.
            if member.accounts.is_empty() && accounts.iter().all(|other| *other == accounts[0]) {
                continue;
            }
            for account in &accounts {
                if !member.accounts.contains(account) {
                    member.accounts.push(account.clone());
                }
            }
            let own_accounts = usize::from(direct_matches[line].is_some());
            member.group = Some(Group { name: name.clone(), own_accounts });
        }
    }
    let matched = matches.matched_authors();
    for (index, author) in authors.iter().enumerate().filter(|(index, _)| !matched.contains(index))
    {
        class.unlisted.push(author.label());
        let member = class.author_member(author, author_questions[index].as_ref());
        class.members.push(member);
    }
    forget_shared_status(&mut class.members);
    class
}

/// Moodle gives everybody in the [`DEFAULT_GROUP`] the status and the time of one member's upload.
/// Once the upload has an owner, removes these cells for the other students.
fn forget_shared_status(members: &mut [Member]) {
    let is_in_group = |member: &&mut Member| {
        group_name(&member.columns).is_some_and(|name| name == DEFAULT_GROUP)
    };
    let (others, owners): (Vec<_>, Vec<_>) =
        members.iter_mut().filter(is_in_group).partition(|member| member.accounts.is_empty());
    for member in others.into_iter().filter(|_| !owners.is_empty()) {
        member.columns.retain(|heading, _| {
            heading != "Status" && Column::from_heading(heading) != Some(Column::Submitted)
        });
    }
}

//! The members of a class whose uploads are matched by ids and names.

use grader_ledger::policy::Group;

use super::enrolment::{Enrolment, authors};
use super::matching::{Match, Matches};
use super::owners::{self, MAX_TEAM, Owners};
use crate::answers::Answers;
use crate::list::List;
use crate::member::Member;
use crate::names;
use crate::upload::Upload;

/// Everybody who has one of `uploads`, in a class without a list.
pub(super) fn without_list(uploads: &[Upload], answers: &Answers) -> Enrolment {
    let mut class = Enrolment::default();
    for author in authors(uploads.iter().enumerate()) {
        let member = class.author(&author, owners::without_list(&author, answers).as_ref());
        class.members.push(member);
    }
    class
}

/// Everybody on `list`, and then all others who have one of `uploads`.
pub(super) fn with_list(uploads: &[Upload], list: &List, answers: &Answers) -> Enrolment {
    let mut class = Enrolment::default();
    let table = &list.table;
    let authors = authors(uploads.iter().enumerate());
    let mut matches = Matches::of(table, &authors);
    let students: Vec<_> =
        table.rows.iter().map(|row| list.student(row, matches.by.first())).collect();
    let has_path = &vec![false; students.len()];
    let owners = Owners { table, students: &students, has_path, authors: &authors, answers };
    let of_authors = owners.settle(&mut matches);
    let own = matches.lines.clone();
    let of_lines = owners.settle_partners(&mut matches);
    for (line, (row, student)) in table.rows.iter().zip(&students).enumerate() {
        let mut member = match matches.lines[line] {
            Some(Match::Author(at)) => class.author(&authors[at], of_authors[at].as_ref()),
            Some(found) => {
                let mut member = class.partner(student.clone(), &authors[found.author()], found);
                member.questions.extend(of_authors[found.author()].clone());
                member
            }
            None => Member { id: student.clone(), ..Member::default() },
        };
        member.questions.extend(of_lines[line].clone());
        member.listed_as = Some(student.clone());
        class.lines.push(line);
        class.members.push(list.describe(member, row));
    }
    for (name, lines) in
        table.groups(names::plain).into_iter().filter(|(_, all)| all.len() <= MAX_TEAM)
    {
        let accounts = lines.iter().filter_map(|line| class.members[*line].accounts.first());
        let accounts: Vec<String> = accounts.cloned().collect();
        for &line in &lines {
            let member = &mut class.members[line];
            // Where the team has one upload, a member without it was ruled out.
            if member.accounts.is_empty() && accounts.iter().all(|other| *other == accounts[0]) {
                continue;
            }
            for account in &accounts {
                if !member.accounts.contains(account) {
                    member.accounts.push(account.clone());
                }
            }
            let own_accounts = usize::from(own[line].is_some());
            member.group = Some(Group { name: name.clone(), own_accounts });
        }
    }
    let taken = matches.taken();
    for (at, author) in authors.iter().enumerate().filter(|(at, _)| !taken.contains(at)) {
        class.unlisted.push(author.shown());
        let member = class.author(author, of_authors[at].as_ref());
        class.members.push(member);
    }
    class.matched_by = matches.by;
    class
}

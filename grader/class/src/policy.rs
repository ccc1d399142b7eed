//! The policy of a class: its settings, and what its tables say about each student.

use std::collections::{BTreeMap, BTreeSet};

use go_labs::plan::course::Course;
use grader_intake::exceptions::{self, Exception};
use grader_intake::lookup::key;
use grader_intake::member::Member;
use grader_intake::roster::Roster;
use grader_intake::{list, names};
use grader_ledger::doubt::Doubt;
use grader_ledger::hand_in::HandIn;
use grader_ledger::ledger::{Ledger, Owner};
use grader_ledger::policy::{Policy, Student, Students};
use jiff::Timestamp;
use reports::class::{Row, Status, Topic};

use crate::books::Books;
use crate::exit::{Result, Stop};
use crate::grace;
use crate::journal::{self, Grades};
use crate::plan::ClassPlan;

/// Notes in `ledger` whose each account is today, and gives the members of `roster` the accounts
/// that are not `in_download`. Without a list, whoever was graded stays a member.
pub(crate) fn join_accounts(
    roster: &mut Roster,
    in_download: &BTreeSet<String>,
    ledger: &mut Ledger,
    grades: &Grades,
    plan: &ClassPlan,
) {
    for name in in_download {
        ledger.accounts.get_mut(name).into_iter().for_each(|account| account.owners.clear());
    }
    let mut places = BTreeMap::new();
    for (at, member) in roster.members.iter().enumerate() {
        places.extend(member.listed_as.iter().chain([&member.id]).map(|id| (id.clone(), at)));
        for name in member.accounts.iter().filter(|name| in_download.contains(*name)) {
            let owner = Owner { id: member.id.clone(), listed_as: member.listed_as.clone() };
            ledger.account_mut(name).owners.push(owner);
        }
    }
    let graded: names::Ids<'_> =
        grades.all().filter(|done| done.has_work()).map(|done| &*done.row.id).collect();
    for (name, account) in ledger.accounts.iter().filter(|(name, _)| !in_download.contains(*name)) {
        if account.hand_ins.values().all(|hand_in| hand_in.is_withdrawn) {
            continue;
        }
        for Owner { id, listed_as } in &account.owners {
            let mut at = places.get(id).or_else(|| places.get(listed_as.as_ref()?)).copied();
            if at.is_none() && plan.list.is_none() && !plan.accept_missing && graded.overlap(id) {
                at = Some(*places.entry(id.clone()).or_insert(roster.members.len()));
                roster.members.push(Member { id: id.clone(), ..Member::default() });
            }
            let Some(at) = at.filter(|at| !roster.members[*at].accounts.contains(name)) else {
                continue;
            };
            if roster.members[at].accounts.is_empty() {
                rename(roster, at, id);
            }
            roster.members[at].accounts.push(name.clone());
        }
    }
    for member in roster.members.iter_mut().filter(|_| plan.list.is_none()) {
        // What a list said when the student was graded is not forgotten without it.
        if let Some(done) = grades.get(&member.id) {
            member.name = done.row.name.clone().or(member.name.take());
            member.columns.clone_from(&done.row.columns);
        }
    }
}

/// Gives the member at `at` the `id` under which the student was graded, since a gradebook may
/// have that.
pub(crate) fn rename(roster: &mut Roster, at: usize, id: &str) {
    let former = std::mem::replace(&mut roster.members[at].id, id.to_owned());
    roster.members[at].aliases.insert(key(&former));
    for line in
        roster.list.iter_mut().flat_map(|list| &mut list.lines).filter(|line| line.id == former)
    {
        id.split('/').next().unwrap_or(id).clone_into(&mut line.id);
    }
}

/// Withdraws the earlier work of each of `members` for whom today's download has no package.
pub(crate) fn withdraw_missing(members: &[Member], ledger: &mut Ledger) {
    for member in members {
        if ledger.present(&member.accounts).any(|hand_in| hand_in.work().is_package()) {
            continue;
        }
        for name in &member.accounts {
            for hand_in in ledger.account_mut(name).hand_ins.values_mut() {
                hand_in.is_withdrawn = !hand_in.is_present;
            }
        }
    }
}

/// The policy for `members`. Its full score is not known yet.
pub(crate) fn new(
    plan: &ClassPlan,
    members: &[Member],
    books: &mut Books,
    grades: &Grades,
) -> Result<Policy> {
    let exceptions = checked_exceptions(plan, members, books, grades)?;
    let columns: Vec<_> =
        members.iter().map(|member| (member.id.as_str(), &member.columns)).collect();
    let listings =
        list::listings(&columns, &plan.calendar, plan.late.as_ref().map(|late| &late.due))?;
    let out = plan.out.canonicalize().unwrap_or_default();
    let spent =
        plan.grace_days.map(|allowed| grace::spent(members, &books.earlier_labs, &out, allowed));
    let mut spent = spent.transpose()?.unwrap_or_default().into_iter();
    let earlier = plan.taken_over.iter().flat_map(|class| &class.submissions);
    let is_lost = |row: &&Row| {
        row.progress() != Status::NoSubmission
            && row.score.points > 0.0
            && !grades.get(&row.id).is_some_and(journal::Done::has_work)
    };
    let earlier: BTreeMap<&str, &Row> =
        earlier.filter(is_lost).map(|row| (&*row.id, row)).collect();
    let mut students = Vec::with_capacity(members.len());
    for (member, listing) in members.iter().zip(listings) {
        let inside = format!("{}/", member.id);
        let of_folders = exceptions.range(inside.clone()..).map_while(|(id, exception)| {
            Some((id.strip_prefix(&inside)?.to_owned(), exception.clone()))
        });
        let has_clone = member.accounts.iter().any(|name| books.ledger.history(name).is_some());
        students.push(Student {
            id: member.id.clone(),
            accounts: member.accounts.clone(),
            group: member.group.clone(),
            aliases: member.aliases.iter().filter(|_| has_clone).cloned().collect(),
            is_listed: member.listed_as.is_some(),
            listing,
            exception: exceptions::of(&exceptions, &member.id).cloned().unwrap_or_default(),
            has_exception_line: exceptions::of(&exceptions, &member.id).is_some(),
            exceptions_by_folder: of_folders.collect(),
            grace: spent.next().unwrap_or_default(),
            earlier_score: earlier.get(&*member.id).map(|row| row.score),
            questions: member.questions.clone(),
        });
        // Before the first upload, the row was called after the list's id.
        let statements = &mut books.ledger.statements;
        if let Some(given) = member
            .listed_as
            .as_ref()
            .filter(|id| **id != member.id)
            .and_then(|id| statements.remove(id))
        {
            statements.entry(member.id.clone()).or_default().extend(given);
        }
    }
    Ok(Policy {
        scheme: plan.marking.scheme.clone(),
        full_score: 0.0,
        late: plan.late.clone(),
        grace_days: plan.grace_days,
        counts: plan.counts,
        branch: plan.branch.clone(),
        staff: plan.staff.clone(),
        zone: plan.calendar.zone.clone(),
        now: Timestamp::now(),
        takes_runs: true,
        accepts_missing: plan.accept_missing,
        doubts: skeletons(plan),
        students: Students::new(students),
    })
}

/// A doubt about each skeleton that a course in Go has left among its tests. Such a file replaces
/// everybody's work or collides with it, so no grade is certain.
fn skeletons(plan: &ClassPlan) -> Vec<Doubt> {
    let labs = plan.lab.course().map(Course::each).unwrap_or_default();
    let doubt = |(file, content): (std::path::PathBuf, String)| {
        let file = file.to_string_lossy();
        let text = format!(
            "Your folder of tests has `{file}`, which asks for code and replaces each student's \
             file: is that meant? If not, take it out, and grade into another --out."
        );
        Doubt::new(Topic::Class, &["skeleton", &file, &content], &text)
            .or_accept("your file is used for everybody")
    };
    labs.iter().flat_map(Course::skeletons).map(doubt).collect()
}

/// The exceptions by the ids of their rows. Refuses those for nobody, and the loss of those that
/// were made before.
fn checked_exceptions(
    plan: &ClassPlan,
    members: &[Member],
    books: &Books,
    grades: &Grades,
) -> Result<BTreeMap<String, Exception>> {
    let today: names::Ids<'_> = members.iter().map(|member| &*member.id).collect();
    let leavers = books.facts.leavers();
    let left: names::Ids<'_> = leavers.iter().map(|leaver| &*leaver.id).collect();
    let mut ids: Vec<String> =
        members.iter().chain(&leavers).map(|member| member.id.clone()).collect();
    for member in members {
        let works = books.ledger.hand_ins(&member.accounts).flat_map(HandIn::works);
        let folders = works.filter_map(|work| work.folder.as_ref());
        ids.extend(folders.map(|folder| format!("{}/{folder}", member.id)));
    }
    // The line of a row that has gone may stay, unless its id now stands for a member.
    let gone: Vec<&String> =
        grades.all().map(|done| &done.row.id).filter(|id| !today.cover(id)).collect();
    let is_alias = |id: &&String| members.iter().any(|member| member.aliases.contains(&key(id)));
    ids.extend(gone.into_iter().filter(|id| !is_alias(id)).cloned());
    let without_row = leavers.iter().filter(|leaver| !today.overlap(&leaver.id));
    let exceptions = if leavers.is_empty() {
        plan.exceptions.by_id(members, &ids)?
    } else {
        plan.exceptions
            .by_id(&members.iter().chain(without_row).cloned().collect::<Vec<_>>(), &ids)?
    };
    if plan.late.is_none() && exceptions.values().any(|exception| exception.due.is_some()) {
        return Err(Stop::usage(
            "the exceptions have a column `due`, but [late] in grader.toml does not say when \
             work is due",
        ));
    }
    let taken_over = plan.take_over.as_deref().map(journal::peek).transpose()?;
    let before = grades.all().chain(taken_over.iter().flat_map(Grades::all));
    let before = before.filter(|done| done.is_exception).map(|done| &done.row.id);
    let last = plan
        .summary
        .as_ref()
        .map(|class| class.submissions.iter().map(|row| &*row.id).collect::<names::Ids<'_>>());
    // Whoever left and has come back has had no row in between.
    let had_row = |id: &str| last.as_ref().is_none_or(|last| last.cover(id));
    let is_needed =
        |id: &&String| had_row(id) && !left.cover(id) && (today.cover(id) || exceptions.is_empty());
    let before: BTreeSet<String> = before.filter(is_needed).cloned().collect();
    exceptions::check_kept(&exceptions, &Vec::from_iter(before))?;
    Ok(exceptions)
}

//! Adds the students' teams to a student list. The teams come from the teams file (`--groups`), or
//! from the list of the previous invocation.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context, bail, ensure};
use class_ledger::doubt::Doubt;
use reports::class::{List as StoredList, Platform, Topic};

use crate::answers::{Answers, confirmation, id_of};
use crate::list::{List, group_name, is_id_heading};
use crate::lookup::{Name, NameIndex, key, letters_key, mailbox, participant_number};
use crate::member::Member;
use crate::roster::MAX_TEAM_SIZE;
use crate::table::Table;
use crate::table::column::Column;
use crate::{Error, Result, names};

/// Gives the students of `list` the teams in `file`.
///
/// A line that matches no student may contain a typo, and is rejected. If the file `was_accepted`
/// by an earlier invocation, such a line belongs to a student who has left, and is skipped.
pub fn apply_file(file: &Path, was_accepted: bool, list: &mut List) -> Result<()> {
    let result = Table::read(file)
        .and_then(|source| read_teams(&source, was_accepted, &list.table))
        .and_then(|teams| replace_teams(list, teams));
    let context = || format!("cannot use the teams file `{}`", file.display());
    result.with_context(context).map_err(Error::input)
}

/// Returns the team that `source` gives to each row of `list`, or an empty string for no team.
fn read_teams(source: &Table, was_accepted: bool, list: &Table) -> anyhow::Result<Vec<String>> {
    ensure!(
        source.groups(letters_key).values().any(|members| members.len() > 1),
        "no two students have the same team. Write one line for each member, with the name of the \
         team in a column `team`"
    );
    // In Canvas's roster, which nobody types, a student who works alone may have a group.
    let is_new_and_typed = !was_accepted && source.named("group_name").is_none();
    let lone = source.groups(names::plain).into_iter().find(|(_, members)| members.len() == 1);
    if let Some((name, _)) = lone.filter(|_| is_new_and_typed) {
        bail!(
            "the team `{name}` has only one member, so a partner could lose the team's grade. \
             Correct the team, or delete the line if the student works alone"
        );
    }
    let students = find_students(source, list);
    let found: BTreeSet<&usize> = students.iter().flatten().collect();
    ensure!(
        !found.is_empty(),
        "the file contains none of the students in the student list. Identify the students as the \
         list does, for example by e-mail address. Do not use numbers that differ for each \
         assignment"
    );
    let may_have_typo = !was_accepted && found.len() < list.rows.len();
    let mut teams = vec![String::new(); list.rows.len()];
    for (row, students) in source.rows.iter().zip(&students) {
        let Some(team) = source.cell(row, Column::Group) else { continue };
        let mut cells = source.identifying().map(|column| &row.cells[column]);
        let student = cells.find(|cell| !cell.is_empty()).map_or_default(|cell| names::plain(cell));
        let line = format!("line {} (`{student}`)", row.line);
        match students[..] {
            [] if may_have_typo => bail!(
                "{line} matches nobody on the student list, so a partner could lose the team's \
                 grade. Correct the line, or delete it if the student has left the course"
            ),
            [] => {}
            [index] if ["", team].contains(&&*teams[index]) => team.clone_into(&mut teams[index]),
            [_] => bail!("{line} puts the student into a second team. Keep only one of the lines"),
            _ => bail!("{line} matches several students. Use the student's e-mail address or ID"),
        }
    }
    Ok(teams)
}

/// Stores `teams` in `list`. Fails if the list has different teams of its own.
fn replace_teams(list: &mut List, teams: Vec<String>) -> anyhow::Result<()> {
    let members = |table: &Table| -> BTreeSet<Vec<usize>> {
        let groups = table.groups(letters_key).into_values();
        groups.filter(|members| (2..=MAX_TEAM_SIZE).contains(&members.len())).collect()
    };
    let mut table = list.table.clone();
    table.set_teams(teams);
    let listed = members(&list.table);
    let has_own_teams = list.is_group_assignment() || !(list.is_stored() || listed.is_empty());
    ensure!(
        !has_own_teams || listed == members(&table),
        "the student list `{}` has different teams. To use the list's teams, pass \
         `--groups none`. To use the file's teams, remove the list's column",
        list.file.display()
    );
    if !list.is_group_assignment() {
        list.table = table;
    }
    Ok(())
}

/// Returns, for each row of `source`, the rows of `list` that may be the same student.
///
/// Each identifying column of `source` is joined with each such column of `list`. A row uses the
/// best join that finds exactly one student. IDs are better than names, which two students may
/// share. Moodle's participant numbers come last, because they differ for each assignment.
/// Among joins of one kind, the join that finds the most students is best.
fn find_students(source: &Table, list: &Table) -> Vec<Vec<usize>> {
    let id: fn(&str) -> Name = |cell| {
        let number = cell.starts_with("Participant ").then(|| participant_number(cell));
        Name::new(cell, vec![key(cell), mailbox(cell), number.unwrap_or_default()])
    };
    let mut joins = Vec::new();
    for (has_ids, listed) in identifying_cells(list) {
        let is_lasting = !listed.iter().any(|cell| cell.starts_with("Participant "));
        let to_name = if has_ids { id } else { Name::from_person };
        let index = NameIndex::from_names(listed.iter().map(|cell| to_name(cell)));
        for (_, cells) in identifying_cells(source) {
            let found = cells.iter().map(|cell| index.find(&[to_name(cell)]));
            let found = found.map(|found| found.map_or_default(|found| found.positions));
            let found: Vec<BTreeSet<usize>> = found.collect();
            let count = found.iter().filter(|students| !students.is_empty()).count();
            joins.push((Reverse((is_lasting, has_ids, count)), found));
        }
    }
    joins.sort_by_key(|(quality, _)| *quality);
    let best = |row: usize| {
        let results = joins.iter().map(|(_, found)| &found[row]).filter(|found| !found.is_empty());
        results.min_by_key(|found| found.len()).into_iter().flatten().copied().collect()
    };
    (0..source.rows.len()).map(best).collect()
}

/// Returns the cells of each column of IDs in `table`, and then the students' names. The flag is
/// true for IDs.
fn identifying_cells(table: &Table) -> Vec<(bool, Vec<String>)> {
    let cells = |column: usize| table.rows.iter().map(|row| row.cells[column].clone()).collect();
    let ids = table.identifying().filter(|column| is_id_heading(&table.headings[*column]));
    let names = table.rows.iter().map(|row| table.name(row).unwrap_or_default()).collect();
    ids.map(|column| (true, cells(column))).chain([(false, names)]).collect()
}

/// Returns the team that the `other` student list gives to each row of `list`. Returns `None` if
/// `other` has no teams.
pub fn teams_in(other: &StoredList, list: &Table) -> Option<Vec<String>> {
    let lines = other.lines.iter().map(|line| line.cells.clone());
    let other = Table::from_lines(&other.headings, lines).ok()?;
    let groups = other.groups(names::plain);
    let team_by_row: BTreeMap<usize, &String> =
        groups.iter().flat_map(|(name, rows)| rows.iter().map(move |row| (*row, name))).collect();
    let team = |rows: Vec<usize>| match rows[..] {
        [row] => team_by_row.get(&row).map_or_default(|name| (*name).clone()),
        _ => String::new(),
    };
    (!groups.is_empty()).then(|| find_students(list, &other).into_iter().map(team).collect())
}

/// Returns whether the instructor has answered an earlier release that the class has no teams.
pub fn were_denied(answers: &Answers) -> bool {
    answers.choice_for_former_id(&id_of(&["lost groups"])) == Some("no-groups")
}

/// Asks whether teams were forgotten. `teams` are the teams that the listed `members` had in the
/// grades folder `other_lab`, or empty for those with a team now. The question comes up if a
/// student has no upload, but an earlier partner has one. It holds all students without an upload.
/// `is_confirmed` answers the question.
pub fn ask_about_forgotten_teams(
    members: &mut [Member],
    teams: &[String],
    other_lab: &str,
    is_confirmed: bool,
    answers: &Answers,
) {
    let text = format!(
        "These students have no upload, and some of them had partners in `{other_lab}`. Did each \
         student work alone? If not, pass all teams with `--groups`."
    );
    let meaning = "yes, these students submitted nothing";
    let question = confirmation(Topic::Class, &["no teams"], &text, "work-alone", meaning);
    if is_confirmed {
        return answers.accept(&question);
    }
    let uploaders = members.iter().zip(teams).filter(|(member, _)| !member.accounts.is_empty());
    let with_upload: BTreeSet<&String> = uploaders.map(|(_, team)| team).collect();
    let has_lost_partner = members.iter().zip(teams).any(|(member, team)| {
        let is_small = teams.iter().filter(|other| *other == team).count() <= MAX_TEAM_SIZE;
        member.accounts.is_empty() && !team.is_empty() && is_small && with_upload.contains(team)
    });
    for member in members.iter_mut().filter(|member| has_lost_partner && member.accounts.is_empty())
    {
        answers.choice_or_add_to_open(question.clone(), &mut member.questions);
    }
}

/// Returns whether the upload of `member` has the name of the student's group.
pub(crate) fn has_group_upload(member: &Member) -> bool {
    let names = member.handed_in.origin.as_ref().zip(group_name(&member.columns));
    names.is_some_and(|(origin, group)| letters_key(&origin.owner) == letters_key(&group))
}

/// Compares the groups of `members`, which come from a roster, with the download. In a group
/// assignment, Canvas names each upload after the group of its owner. Returns a doubt if an upload
/// has a different name.
pub fn contradiction(members: &[Member]) -> Option<Doubt> {
    let (mut has_group_uploads, mut contradictions) = (false, Vec::new());
    let on_canvas =
        members.iter().filter(|member| member.handed_in.platform == Some(Platform::Canvas));
    for member in on_canvas.filter(|member| member.is_author && member.listed_as.is_some()) {
        let Some(origin) = &member.handed_in.origin else { continue };
        let group = group_name(&member.columns).filter(|_| !origin.owner.is_empty());
        let Some(group) = group else { continue };
        if has_group_upload(member) {
            has_group_uploads = true;
        } else {
            contradictions.push((&member.id, &origin.owner, group));
        }
    }
    let (id, owner, group) = contradictions.first().filter(|_| has_group_uploads)?;
    let text = format!(
        "The roster of groups does not match the download. For example, the roster has {id} in the \
         group `{group}`, but Canvas has named that student's upload `{owner}`. Should the roster \
         be used anyway? If not, download the roster of this lab's group set again, and pass it \
         with `--groups`."
    );
    let facts = contradictions.iter().flat_map(|(id, owner, group)| [id, owner, group.as_str()]);
    let facts: Vec<&str> = ["roster"].into_iter().chain(facts).collect();
    Some(Doubt::new(Topic::Class, &facts, &text).with_accept("use-roster", "yes, use the roster"))
}

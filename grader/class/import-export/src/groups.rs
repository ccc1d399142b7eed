//! Adds the students' groups to a student list that does not contain them. The groups come from
//! Canvas's roster of a group set, or from the list of the previous invocation.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, ensure};
use class_ledger::doubt::Doubt;
use reports::class::{List as StoredList, Question, Topic};
use reports::remarks;

use crate::answers::{Answers, answer, confirmation};
use crate::list::{List, group_name, is_id_heading};
use crate::lookup::{key, letters_key};
use crate::member::Member;
use crate::table::Table;
use crate::table::column::Column;
use crate::{Error, Result, names};

/// The answer that confirms that the class has no groups.
const NO_GROUPS: &str = "no-groups";

/// Replaces the groups in `list` with the groups in the roster `file`.
pub fn apply_roster(file: &Path, list: &mut List) -> Result<()> {
    let result = Table::read(file).and_then(|roster| copy_roster(&roster, &mut list.table));
    let context = || format!("cannot use the roster of groups `{}`", file.display());
    result.with_context(context).map_err(Error::input)
}

fn copy_roster(roster: &Table, list: &mut Table) -> anyhow::Result<()> {
    ensure!(
        !roster.groups(names::plain).is_empty(),
        "no student in the file has a group in a column `group_name`. In Canvas, open the group \
         set under People, and download its roster after the groups are formed"
    );
    let groups = look_up_groups(roster, list);
    let students = list.rows.iter().zip(&groups);
    let missing = students.filter(|(_, group)| group.is_none());
    let missing: Vec<String> = missing
        .map(|(row, _)| list.name(row).unwrap_or_else(|| format!("line {}", row.line)))
        .collect();
    ensure!(
        missing.len() < list.rows.len(),
        "the file contains none of the students in the student list. Check that both files are \
         from the same course"
    );
    let groups: Vec<String> = groups.into_iter().map(Option::unwrap_or_default).collect();
    let mut cells = list.rows.iter().map(|row| list.cell(row, Column::Group)).zip(&groups);
    if cells.any(|(listed, group)| listed.is_some_and(|listed| listed != group)) {
        let remark = "the groups in this list are ignored, because `--groups` specifies others";
        list.remarks.push(remark.to_owned());
    }
    if let Some(names) = remarks::listed(&missing.iter().map(String::as_str).collect::<Vec<_>>()) {
        list.remarks.push(format!(
            "these students are not in the roster of groups, so they have no group: {names}"
        ));
    }
    list.set_groups(Column::Group.heading(), groups);
    Ok(())
}

/// Returns the group that `source` has for each row of `list`, or `None` if `source` lacks the
/// student. The tables are joined on the two columns of IDs that have the most values in common.
fn look_up_groups(source: &Table, list: &Table) -> Vec<Option<String>> {
    let mut best = ((false, 0), vec![None; list.rows.len()]);
    for source_column in source.identifying() {
        let group_of = |row| source.cell(row, Column::Group).unwrap_or_default();
        let mut by_id: BTreeMap<String, &str> =
            source.rows.iter().map(|row| (key(&row.cells[source_column]), group_of(row))).collect();
        by_id.remove("");
        for column in list.identifying() {
            let found = list.rows.iter().map(|row| by_id.get(&key(&row.cells[column])));
            let groups: Vec<_> = found.map(|group| group.map(|name| (*name).to_owned())).collect();
            let count = groups.iter().flatten().count();
            // Use names only as a last resort, because two students may have the same name.
            let quality = (count > 0 && is_id_heading(&list.headings[column]), count);
            if quality > best.0 {
                best = (quality, groups);
            }
        }
    }
    best.1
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
    for member in members.iter().filter(|member| member.is_author && member.listed_as.is_some()) {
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

/// The result of [`restore`], if the previous student list had groups but the current list has
/// none.
#[derive(Debug)]
pub enum LostGroups {
    /// The groups of the previous list apply. Contains the question about these groups, unless the
    /// instructor has answered it.
    Kept(Option<Question>),
    /// The instructor has confirmed that the class has no groups.
    Dropped,
}

/// Copies the groups of the `previous` student list to `list`, if `list` has no groups. This is
/// needed if the instructor added the groups by hand, and has downloaded the list again. Copies
/// nothing if the instructor has answered that the students worked alone.
pub fn restore(previous: &StoredList, list: &mut List, answers: &Answers) -> Option<LostGroups> {
    let lines = previous.lines.iter().map(|line| line.cells.clone());
    let previous = Table::from_lines(&previous.headings, lines).ok()?;
    let heading = &previous.headings[previous.first(Column::Group)?];
    let group_names: Vec<String> = previous.groups(names::plain).into_keys().collect();
    if group_names.is_empty() || !list.table.groups(names::plain).is_empty() {
        return None;
    }
    let text = format!(
        "The student list `{}` has no groups, but the previous list had groups in its column \
         `{heading}`. Should those groups still apply? To change the groups, add that column to \
         the list again, or pass Canvas's roster of groups with `--groups`.",
        list.file.display()
    );
    let meaning = "yes, keep the groups of the previous list";
    let mut question = confirmation(Topic::Class, &["lost groups"], &text, "keep-groups", meaning);
    question.answers.insert(0, answer(NO_GROUPS, "no, each student worked alone"));
    let choice = answers.choice(&question);
    if choice.as_deref() == Some(NO_GROUPS) {
        return Some(LostGroups::Dropped);
    }
    let groups = look_up_groups(&previous, &list.table);
    list.table.set_groups(heading, groups.into_iter().map(Option::unwrap_or_default).collect());
    Some(LostGroups::Kept(choice.is_none().then_some(question)))
}

//! The grace days that each student has used in the term's earlier labs.
//!
//! They are read from the summaries of those labs. A student may have another id in each lab, so
//! rows are matched by all that the lists and the platforms call a student.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use grader_intake::lookup::{key, mailbox, name_keys};
use grader_intake::member::Member;
use grader_intake::table::column::Column;
use grader_ledger::policy::GraceSpent;
use reports::class::{Class, Row, Topic};

use crate::exit::{Result, Stop};
use crate::terminal;

/// The keys by which a student is found in another lab, the most certain kind first.
type Keys = [BTreeSet<String>; 3];

/// The days that each of `members` has used in the labs whose grades are in `folders`. If `out`,
/// this lab's folder, is among them, only those before it count.
pub(crate) fn spent(
    members: &[Member],
    folders: &[PathBuf],
    out: &Path,
    allowed: u64,
) -> Result<Vec<GraceSpent>> {
    let mut all = vec![GraceSpent::default(); members.len()];
    let prefix =
        shared_prefix(members.iter().filter(|member| member.is_author).map(|member| &*member.id));
    let own = |member: &Member| keys(&member.id, prefix, member.name.as_deref(), &member.columns);
    let own: Vec<Keys> = members.iter().map(own).collect();
    let mut seen = BTreeSet::new();
    let folders =
        folders.iter().map(|folder| folder.canonicalize().unwrap_or_else(|_| folder.clone()));
    for folder in
        folders.take_while(|folder| folder != out).filter(|folder| seen.insert(folder.clone()))
    {
        let lab = Class::read(&folder).map_err(|why| {
            Stop::usage(format!(
                "--earlier: {why}; name the grades folders of the term's earlier labs"
            ))
        })?;
        if lab.submissions.iter().all(|row| row.grace.is_none()) {
            let folder = folder.display();
            terminal::warn(&format!("{folder} was graded without `grace-days`, and uses none"));
            continue;
        }
        add_lab(&mut all, &own, &lab, &folder.file_name().unwrap_or_default().to_string_lossy());
    }
    let over = members.iter().zip(&all).filter(|(_, spent)| spent.days > allowed);
    let over: Vec<&str> = over.map(|(member, _)| &*member.id).collect();
    if !over.is_empty() {
        terminal::warn(&format!(
            "the earlier labs use more than {allowed} grace days for {}; grade them again, \
             in their order",
            protocol::cut(&over.join(", "))
        ));
    }
    Ok(all)
}

/// Adds to `all` the days that the students with the keys `own` have used in `lab`.
fn add_lab(all: &mut [GraceSpent], own: &[Keys], lab: &Class, name: &str) {
    let rows = &lab.submissions;

    let student = |row: &'_ Row| row.id.split('/').next().unwrap_or_default().to_owned();
    let with_work = rows.iter().filter(|row| !row.hand_ins.is_empty());
    let prefix = shared_prefix(with_work.map(|row| &*row.id));
    let mut index: [BTreeMap<String, Vec<&Row>>; 3] = Default::default();
    for row in rows {
        let keys = keys(&student(row), prefix, row.name.as_deref(), &row.columns);
        for (index, keys) in index.iter_mut().zip(keys) {
            for key in keys {
                index.entry(key).or_default().push(row);
            }
        }
    }
    let used = |row: &Row| row.grace.map_or(0, |days| days.used);
    let mut matched = BTreeSet::new();
    let mut strangers = Vec::new();
    for (spent, keys) in all.iter_mut().zip(own) {
        let fits = |(index, keys): (&BTreeMap<String, Vec<&Row>>, &BTreeSet<String>)| {
            let found = keys.iter().filter_map(|key| index.get(key)).flatten();
            let students: BTreeSet<String> = found.map(|row| student(row)).collect();
            students.first().filter(|_| students.len() == 1).cloned()
        };
        let Some(found) = index.iter().zip(keys).find_map(fits) else {
            strangers.push(spent);
            continue;
        };
        let own_rows = || rows.iter().filter(|row| grader_intake::names::is_in(&row.id, &found));
        spent.days += own_rows().map(used).max().unwrap_or(0);
        let is_open = |row: &Row| {
            row.is_outdated || row.questions.iter().any(|asked| asked.topic != Topic::Gradebook)
        };
        if own_rows().any(is_open) {
            spent.doubt = Some(format!("{name} is under review for the student"));
        }
        matched.insert(found);
    }
    let unmatched = rows.iter().filter(|row| used(row) > 0 && !matched.contains(&student(row)));
    let unmatched: Vec<&str> = unmatched.map(|row| &*row.id).collect();
    let why = if unmatched.is_empty() {
        (lab.waiting > 0).then(|| format!("{name} is not graded to the end"))
    } else {
        let ids = protocol::cut(&unmatched.join(", "));
        terminal::warn(&format!(
            "{ids} used grace days in {name}, and cannot be found in this class"
        ));
        Some(format!(
            "{name} has no row for the student, and has days for others who are not in this class"
        ))
    };
    for spent in strangers {
        spent.doubt = spent.doubt.take().or(why.clone());
    }
}

/// The keys of the student `id`, whose id may begin with the lab's `prefix`.
fn keys(id: &str, prefix: &str, name: Option<&str>, columns: &BTreeMap<String, String>) -> Keys {
    let mut certain = BTreeSet::new();
    let mut is_lasting = true;
    let cells = columns.iter().filter_map(|(heading, cell)| Some((Column::of(heading)?, cell)));
    for (column, cell) in cells.filter(|(_, cell)| !cell.is_empty()) {
        match column {
            // A participant's number holds for one assignment.
            Column::Identifier if cell.starts_with("Participant ") => is_lasting = false,
            Column::Id | Column::Identifier | Column::Number | Column::Login | Column::Email => {
                certain.insert(format!("{column:?} {}", key(cell)));
            }
            _ => {}
        }
    }
    let mut loose = BTreeSet::new();
    if is_lasting {
        certain.insert(format!("{:?} {}", Column::Id, key(id)));
        loose.extend([key(id.strip_prefix(prefix).unwrap_or(id)), mailbox(id)]);
    }
    let logins = columns
        .iter()
        .filter(|(heading, _)| matches!(Column::of(heading), Some(Column::Login | Column::Email)));
    loose.extend(logins.flat_map(|(_, cell)| [key(cell), mailbox(cell)]));
    loose.remove("");
    [certain, loose, name_keys(name.unwrap_or_default()).into_iter().collect()]
}

/// The beginning that all `ids` share, up to its last `-` or `_`: `lab3-` of `lab3-ann`.
fn shared_prefix<'a>(mut ids: impl Iterator<Item = &'a str> + Clone) -> &'a str {
    let first = ids.next().unwrap_or_default();
    let mut prefixes = first.rmatch_indices(['-', '_']).map(|(at, _)| &first[..=at]);
    prefixes.find(|prefix| ids.clone().all(|id| id.starts_with(prefix))).unwrap_or_default()
}

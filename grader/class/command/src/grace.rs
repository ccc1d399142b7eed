//! Computes how many grace days (free late days) each student has used in the earlier labs of the
//! semester.
//!
//! The days are read from the summaries of those labs. A student may have a different ID in each
//! lab, so rows are matched by every identifier from the student lists and the platforms.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use class_import_export::lookup::{key, mailbox, name_keys};
use class_import_export::member::Member;
use class_import_export::table::column::Column;
use class_ledger::policy::{GraceDoubt, GraceProblem, GraceSpent};
use reports::class::{Class, Row, Topic};

use crate::exit::{Result, Stop};
use crate::terminal;

/// The keys that identify a student in another lab. From most to least reliable, the three sets
/// contain exact identifiers, possible logins (such as the part of an email address before the
/// `@`), and the student's name.
type StudentKeys = [BTreeSet<StudentKey>; 3];

/// A normalized identifier. An exact identifier also has its column, and matches only that column.
type StudentKey = (Option<Column>, String);

/// Returns the number of grace days that each of `members` has used in other labs. `folders` lists
/// the grades folders of those labs, and `out` is the grades folder of this lab. If `folders`
/// contains `out`, only the folders before `out` are used.
pub(crate) fn used_grace_days(
    members: &[Member],
    folders: &[PathBuf],
    out: &Path,
    allowed: u64,
) -> Result<Vec<GraceSpent>> {
    let mut totals = vec![GraceSpent::default(); members.len()];
    let prefix =
        shared_prefix(members.iter().filter(|member| member.is_author).map(|member| &*member.id));
    let keys_of_member =
        |member: &Member| student_keys(&member.id, prefix, member.name.as_deref(), &member.columns);
    let member_keys: Vec<StudentKeys> = members.iter().map(keys_of_member).collect();
    let mut seen_folders = BTreeSet::new();
    let folders =
        folders.iter().map(|folder| folder.canonicalize().unwrap_or_else(|_| folder.clone()));
    for folder in folders
        .take_while(|folder| folder != out)
        .filter(|folder| seen_folders.insert(folder.clone()))
    {
        let lab = Class::read(&folder).map_err(|error| {
            Stop::usage(format!(
                "cannot use a folder that was passed with `--earlier`: {error}. Pass the grades \
                 folders of this semester's earlier labs"
            ))
        })?;
        if lab.submissions.iter().all(|row| row.grace.is_none()) {
            let folder = folder.display();
            terminal::warn(&format!(
                "the earlier lab in `{folder}` was graded without the setting `grace-days`, so no \
                 grace days are counted for that lab"
            ));
            continue;
        }
        add_days_of_lab(
            &mut totals,
            &member_keys,
            &lab,
            &folder.file_name().unwrap_or_default().to_string_lossy(),
        );
    }
    let over_limit = members.iter().zip(&totals).filter(|(_, spent)| spent.days > allowed);
    let over_limit_ids: Vec<&str> = over_limit.map(|(member, _)| &*member.id).collect();
    if !over_limit_ids.is_empty() {
        terminal::warn(&format!(
            "these students have used more than the allowed {allowed} grace days in the earlier \
             labs: {}. Grade the earlier labs again, from the first lab to the last",
            protocol::cut(&over_limit_ids.join(", "))
        ));
    }
    Ok(totals)
}

/// Adds the grace days that each student has used in `lab` to `totals`. `member_keys` identifies
/// the students, in the same order as `totals`.
fn add_days_of_lab(
    totals: &mut [GraceSpent],
    member_keys: &[StudentKeys],
    lab: &Class,
    name: &str,
) {
    let rows = &lab.submissions;

    let student = |row: &'_ Row| row.id.split('/').next().unwrap_or_default().to_owned();
    let with_work = rows.iter().filter(|row| !row.hand_ins.is_empty());
    let prefix = shared_prefix(with_work.map(|row| &*row.id));
    let mut index: [BTreeMap<StudentKey, Vec<&Row>>; 3] = Default::default();
    for row in rows {
        let keys = student_keys(&student(row), prefix, row.name.as_deref(), &row.columns);
        for (index, keys) in index.iter_mut().zip(keys) {
            for key in keys {
                index.entry(key).or_default().push(row);
            }
        }
    }
    let used_days = |row: &Row| row.grace.map_or(0, |days| days.used);
    let doubt = |problem| GraceDoubt { lab: name.to_owned(), problem };
    let mut matched_ids = BTreeSet::new();
    let mut not_in_lab = Vec::new();
    for (spent, keys) in totals.iter_mut().zip(member_keys) {
        let unique_match =
            |(index, keys): (&BTreeMap<StudentKey, Vec<&Row>>, &BTreeSet<StudentKey>)| {
                let matching_rows = keys.iter().filter_map(|key| index.get(key)).flatten();
                let students: BTreeSet<String> = matching_rows.map(|row| student(row)).collect();
                students.first().filter(|_| students.len() == 1).cloned()
            };
        let Some(student_id) = index.iter().zip(keys).find_map(unique_match) else {
            not_in_lab.push(spent);
            continue;
        };
        let student_rows =
            || rows.iter().filter(|row| class_import_export::names::is_in(&row.id, &student_id));
        spent.days += student_rows().map(used_days).max().unwrap_or(0);
        let is_unsettled = |row: &Row| {
            row.is_outdated
                || row.questions.iter().any(|question| question.topic != Topic::Gradebook)
        };
        if student_rows().any(is_unsettled) {
            spent.doubt = Some(doubt(GraceProblem::UnderReview));
        }
        matched_ids.insert(student_id);
    }
    let unmatched =
        rows.iter().filter(|row| used_days(row) > 0 && !matched_ids.contains(&student(row)));
    let unmatched: Vec<&str> = unmatched.map(|row| &*row.id).collect();
    let reason = if unmatched.is_empty() {
        (lab.waiting > 0).then(|| doubt(GraceProblem::Unfinished))
    } else {
        let ids = protocol::cut(&unmatched.join(", "));
        terminal::warn(&format!(
            "these students used grace days in the earlier lab `{name}`, but match no student in \
             this class: {ids}. If they have other IDs now, pass a student list with `--list` for \
             both labs"
        ));
        Some(doubt(GraceProblem::UnmatchedRows))
    };
    for spent in not_in_lab {
        spent.doubt = spent.doubt.take().or(reason.clone());
    }
}

/// Returns the keys that identify the student `id` across labs. `prefix` is a lab-specific prefix
/// that `id` may start with.
fn student_keys(
    id: &str,
    prefix: &str,
    name: Option<&str>,
    columns: &BTreeMap<String, String>,
) -> StudentKeys {
    let mut exact_keys = BTreeSet::new();
    let mut is_id_stable = true;
    let cells = columns.iter().filter_map(|(heading, cell)| Some((Column::of(heading)?, cell)));
    for (column, cell) in cells.filter(|(_, cell)| !cell.is_empty()) {
        match column {
            // Do not match by a Moodle participant number, because it is valid for only one
            // assignment.
            Column::Identifier if cell.starts_with("Participant ") => is_id_stable = false,
            Column::Id | Column::Identifier | Column::Number | Column::Login | Column::Email => {
                exact_keys.insert((Some(column), key(cell)));
            }
            _ => {}
        }
    }
    let mut loose_keys = BTreeSet::new();
    if is_id_stable {
        exact_keys.insert((Some(Column::Id), key(id)));
        loose_keys.extend([key(id.strip_prefix(prefix).unwrap_or(id)), mailbox(id)]);
    }
    let logins = columns
        .iter()
        .filter(|(heading, _)| matches!(Column::of(heading), Some(Column::Login | Column::Email)));
    loose_keys.extend(logins.flat_map(|(_, cell)| [key(cell), mailbox(cell)]));
    loose_keys.remove("");
    let loose_keys = loose_keys.into_iter().map(|key| (None, key));
    let name_keys = name_keys(name.unwrap_or_default()).into_iter().map(|key| (None, key));
    [exact_keys, loose_keys.collect(), name_keys.collect()]
}

/// Returns the longest prefix of all `ids` that ends with `-` or `_`, such as `lab3-` for
/// `lab3-ann`. Returns an empty string if there is no such prefix.
fn shared_prefix<'a>(mut ids: impl Iterator<Item = &'a str> + Clone) -> &'a str {
    let first = ids.next().unwrap_or_default();
    let mut prefixes = first.rmatch_indices(['-', '_']).map(|(index, _)| &first[..=index]);
    prefixes.find(|prefix| ids.clone().all(|id| id.starts_with(prefix))).unwrap_or_default()
}

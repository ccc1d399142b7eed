//! Parses the file names in a Canvas download.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::sync::LazyLock;

use jiff::civil::Date;
use regex_lite::Regex;
use reports::class::Platform;

use crate::file_name::{ParsedName, compile_regex};
use crate::lookup::{letters_key, name_keys};
use crate::platform::{ListHints, NamedItem};
use crate::table::column::Column;
use crate::table::{Row, Table};
use crate::unpack::archive;

/// Matches a Canvas file name, which has the form `lastfirst_[LATE_]USER_FILE_name.zip`. `USER` is
/// the user ID, and `FILE` is the file ID. There is no file ID if the student typed a text or
/// submitted a link instead of a file. With anonymous grading, the student's name is missing.
static FILE_NAME_REGEX: LazyLock<Regex> = LazyLock::new(|| {
    let owner = r"(?:(LATE_)?(anon_[A-Za-z0-9]+)|([^A-Z\s.]*?)_(LATE_|late_)?(\d+))";
    compile_regex(&format!(r"^{owner}_(?:(\d+)_(.+)|((?:text|link)\.html))$"))
});

pub(super) fn parse(name: &str) -> Option<ParsedName> {
    let captures = name.contains('_').then(|| FILE_NAME_REGEX.captures(name))??;
    let text = |group| captures.get(group).map(|part| part.as_str().to_owned());
    Some(ParsedName {
        platform: Platform::Canvas,
        owner: text(3).filter(|owner| !owner.is_empty()),
        user_id: text(2).or(text(5))?,
        is_late: Some(text(1).or(text(4)).is_some()),
        file_id: Some(text(6).map_or(Some(0), |id| id.parse().ok())?),
        original: text(7).or(text(8))?,
        ..ParsedName::default()
    })
}

/// Discards the parsed names that only look like Canvas names. For example, a student may also call
/// a folder `lab_3_2_final`.
pub(super) fn check(items: &mut [NamedItem], hints: &ListHints<'_>) {
    let is_canvas = |item: &&mut NamedItem| {
        item.parsed.as_ref().is_some_and(|name| name.platform == Platform::Canvas)
    };
    let mut items: Vec<&mut NamedItem> = items.iter_mut().filter(is_canvas).collect();
    for item in &mut items {
        let name = item.parsed.take().filter(|name| has_long_ids(name) || !item.is_folder);
        item.parsed = name.map(|name| most_likely_parse(name, hints));
    }
    if !are_canvas_names(&items.iter().filter_map(|item| item.parsed.as_ref()).collect::<Vec<_>>())
    {
        for item in items {
            item.parsed = None;
        }
    }
}

fn file_id(name: &ParsedName) -> u64 {
    name.file_id.unwrap_or(0)
}

/// Chooses the most likely way to parse an ambiguous `name`. Canvas does not remove all numbers
/// from the name of a person or a group.
///
/// For example, `team_2_503_9002_lib.rs` may be file 9002 of user 503, or file 503 of user 2.
fn most_likely_parse(
    name: ParsedName,
    ListHints { user_ids, table }: &ListHints<'_>,
) -> ParsedName {
    let alternatives: Vec<ParsedName> =
        successors(with_longer_owner(&name), with_longer_owner).collect();
    let is_listed = |other: &&ParsedName| {
        user_ids.contains(&other.user_id)
            && table.is_some_and(|table| is_owner_listed(table, other))
    };
    if let Some(other) = alternatives.iter().find(is_listed) {
        return other.clone();
    }
    let Some(other) = alternatives.into_iter().next() else { return name };
    let is_next = other.user_id == file_id(&name).to_string();
    let is_likelier = match (user_ids.contains(&name.user_id), user_ids.contains(&other.user_id)) {
        (is_name_listed, is_other_listed) if is_name_listed != is_other_listed => is_other_listed,
        _ => {
            name.user_id.len() < 3
                && other.user_id.len() >= 3
                && !(1..100).contains(&file_id(&other))
        }
    };
    if is_next && is_likelier { other } else { name }
}

/// Parses an ambiguous file `name` in the next possible way: the number that was read as the user
/// ID becomes a part of the owner's name. For example, the owner in `team_2_503_9002_lib.rs`
/// changes from `team` (user 2) to `team_2` (user 503).
fn with_longer_owner(name: &ParsedName) -> Option<ParsedName> {
    // Each call moves at least one number into the owner's name, so repeated calls eventually
    // return `None`.
    let may_differ = name.is_late == Some(false) && file_id(name) > 0;
    let owner = name.owner.as_ref().filter(|_| may_differ)?;
    let other = parse(&format!("x_{}_{}", file_id(name), name.original))?;
    let rest = other.owner.as_deref()?.strip_prefix('x')?;
    Some(ParsedName { owner: Some(format!("{owner}_{}{rest}", name.user_id)), ..other })
}

/// Looks up the user ID of `name` in `list`. Returns `true` if the owner in `name` matches the name
/// or the group of that student.
fn is_owner_listed(list: &Table, name: &ParsedName) -> bool {
    let owner = letters_key(name.owner.as_deref().unwrap_or_default());
    let is_user_row = |row: &&Row| list.cell(row, Column::Id) == Some(&name.user_id);
    list.rows.iter().filter(is_user_row).any(|row| {
        name_keys(&list.name(row).unwrap_or_default()).contains(&owner)
            || list.cell(row, Column::Group).is_some_and(|group| letters_key(group) == owner)
    })
}

/// Returns `true` if Canvas really generated the `names`. Without this check, `lee_2026_12_lab.zip`
/// and `kim_2026_12_lab.zip` would be treated as two attempts of one student.
fn are_canvas_names(names: &[&ParsedName]) -> bool {
    let mut owners = BTreeMap::new();
    let mut files = BTreeMap::new();
    // In a real download, each user ID has one owner, and each file ID has one name. Compare names
    // without the archive extension, because a file may already be unpacked.
    let are_ids_consistent = names.iter().all(|name| {
        let stem = archive::stem(&name.original).unwrap_or(&name.original);
        let id = file_id(name);
        *owners.entry(&name.user_id).or_insert(&name.owner) == &name.owner
            && (id == 0 || *files.entry((&name.user_id, id)).or_insert(stem) == stem)
    });
    let is_date = |name: &&ParsedName| {
        name.user_id.len() == 8
            && name.user_id.starts_with("20")
            && name.user_id.parse::<Date>().is_ok()
    };
    // If there are several files and all belong to one student, apply two more checks. The IDs must
    // be as long as real Canvas IDs. At most one file name may be a duplicate, because Canvas adds
    // a number to a repeated file name.
    let originals: BTreeSet<&String> = names.iter().map(|name| &name.original).collect();
    let is_one_student = names.len() == 1
        || (names.iter().all(|name| has_long_ids(name)) && names.len() <= originals.len() + 1);
    are_ids_consistent && !names.iter().all(is_date) && (owners.len() > 1 || is_one_student)
}

fn has_long_ids(name: &ParsedName) -> bool {
    name.user_id.len() >= 3 && file_id(name) >= 100
}

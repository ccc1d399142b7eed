//! The names that Canvas gives to the files of a download.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::sync::LazyLock;

use jiff::civil::Date;
use regex_lite::Regex;
use reports::class::Platform;

use crate::file_name::{FileName, regex};
use crate::lookup::{letters, name_keys};
use crate::platform::{Hints, NamedItem};
use crate::table::column::Column;
use crate::table::{Row, Table};
use crate::unpack::archive;

/// `lastfirst_[LATE_]USER_FILE_name.zip`; a text or a link has no file id, and anonymous grading no
/// name.
static NAME: LazyLock<Regex> = LazyLock::new(|| {
    let owner = r"(?:(LATE_)?(anon_[A-Za-z0-9]+)|([^A-Z\s.]*?)_(LATE_|late_)?(\d+))";
    regex(&format!(r"^{owner}_(?:(\d+)_(.+)|((?:text|link)\.html))$"))
});

pub(super) fn read(name: &str) -> Option<FileName> {
    let found = name.contains('_').then(|| NAME.captures(name))??;
    let text = |at| found.get(at).map(|part| part.as_str().to_owned());
    Some(FileName {
        owner: text(3).filter(|owner| !owner.is_empty()),
        user: text(2).or(text(5))?,
        is_late: Some(text(1).or(text(4)).is_some()),
        file_id: Some(text(6).map_or(Some(0), |id| id.parse().ok())?),
        original: text(7).or(text(8))?,
        ..FileName::of(Platform::Canvas)
    })
}

/// Drops the names that only look like Canvas's. People, too, call a folder `lab_3_2_final`.
pub(super) fn check(items: &mut [NamedItem], hints: &Hints<'_>) {
    let is_own = |item: &&mut NamedItem| {
        item.facts.as_ref().is_some_and(|name| name.platform == Platform::Canvas)
    };
    let mut items: Vec<&mut NamedItem> = items.iter_mut().filter(is_own).collect();
    for item in &mut items {
        let name = item.facts.take().filter(|name| has_long_ids(name) || !item.is_folder);
        item.facts = name.map(|name| likeliest(name, hints));
    }
    if !are_real(&items.iter().filter_map(|item| item.facts.as_ref()).collect::<Vec<_>>()) {
        for item in items {
            item.facts = None;
        }
    }
}

fn file_id(name: &FileName) -> u64 {
    name.file_id.unwrap_or(0)
}

/// Reads `team_2_503_9002_lib.rs` as the file 9002 of the user 503, if that is likelier than the
/// file 503 of the user 2. Canvas keeps some numbers in a person's or a group's name.
fn likeliest(name: FileName, Hints { users, table }: &Hints<'_>) -> FileName {
    let others: Vec<FileName> = successors(with_longer_owner(&name), with_longer_owner).collect();
    let is_listed = |other: &&FileName| {
        users.contains(&other.user) && table.is_some_and(|table| has_owner(table, other))
    };
    if let Some(other) = others.iter().find(is_listed) {
        return other.clone();
    }
    let Some(other) = others.into_iter().next() else { return name };
    let is_next = other.user == file_id(&name).to_string();
    let is_likelier = match (users.contains(&name.user), users.contains(&other.user)) {
        (own, others) if own != others => others,
        _ => name.user.len() < 3 && other.user.len() >= 3 && !(1..100).contains(&file_id(&other)),
    };
    if is_next && is_likelier { other } else { name }
}

/// The next reading of `name`, in which its user's id is a part of the owner.
fn with_longer_owner(name: &FileName) -> Option<FileName> {
    // Each reading takes a file's id out of the name, so the readings end.
    let may_differ = name.is_late == Some(false) && file_id(name) > 0;
    let owner = name.owner.as_ref().filter(|_| may_differ)?;
    let other = read(&format!("x_{}_{}", file_id(name), name.original))?;
    let rest = other.owner.as_deref()?.strip_prefix('x')?;
    Some(FileName { owner: Some(format!("{owner}_{}{rest}", name.user)), ..other })
}

/// Whether `list` has the owner in `name` for its user, or for the user's group.
fn has_owner(list: &Table, name: &FileName) -> bool {
    let owner = letters(name.owner.as_deref().unwrap_or_default());
    let is_users = |row: &&Row| list.cell(row, Column::Id) == Some(&name.user);
    list.rows.iter().filter(is_users).any(|row| {
        name_keys(&list.name(row).unwrap_or_default()).contains(&owner)
            || list.cell(row, Column::Group).is_some_and(|group| letters(group) == owner)
    })
}

/// Whether `names` are really Canvas's. Otherwise `lee_2026_12_lab.zip` and `kim_2026_12_lab.zip`
/// would be two attempts of one student.
fn are_real(names: &[&FileName]) -> bool {
    let mut owners = BTreeMap::new();
    let mut files = BTreeMap::new();
    // An id has one owner, and a file one name, whether it is unpacked or not.
    let are_ids = names.iter().all(|name| {
        let stem = archive::stem(&name.original).unwrap_or(&name.original);
        let id = file_id(name);
        *owners.entry(&name.user).or_insert(&name.owner) == &name.owner
            && (id == 0 || *files.entry((&name.user, id)).or_insert(stem) == stem)
    });
    let is_date = |name: &&FileName| {
        name.user.len() == 8 && name.user.starts_with("20") && name.user.parse::<Date>().is_ok()
    };
    // One student's files have ids of a real Canvas, which numbers those that have one name.
    let originals: BTreeSet<&String> = names.iter().map(|name| &name.original).collect();
    let is_one_student = names.len() == 1
        || (names.iter().all(|name| has_long_ids(name)) && names.len() <= originals.len() + 1);
    are_ids && !names.iter().all(is_date) && (owners.len() > 1 || is_one_student)
}

fn has_long_ids(name: &FileName) -> bool {
    name.user.len() >= 3 && file_id(name) >= 100
}

//! Finds the summary rows that a flag such as `--explain ann` refers to.

use std::collections::{BTreeMap, BTreeSet};

use class_import_export::lookup::{key, mailbox, name_keys};
use class_import_export::member::Member;
use class_import_export::names;
use class_import_export::table::column::Column;
use class_ledger::grade::Grade;

use crate::exit::{Result, Stop};
use crate::suggest::hint;

/// A summary row with all identifiers that an instructor may use to refer to it.
pub(crate) struct NamedRow<'a> {
    pub(crate) id: &'a str,
    pub(crate) name: Option<&'a str>,
    /// The student's cells in the student list, keyed by column heading.
    pub(crate) columns: &'a BTreeMap<String, String>,
}

impl NamedRow<'_> {
    /// Returns whether `word` matches the student's name, or a login, email address or number from
    /// the student list.
    fn matches_name(&self, word: &str) -> bool {
        let ids = self
            .columns
            .iter()
            .filter(|(heading, _)| Column::from_heading(heading).is_some_and(Column::identifies));
        let mut ids = ids.map(|(_, cell)| cell.as_str()).chain([self.id]);
        let names = name_keys(self.name.unwrap_or_default());
        name_keys(word).first().is_some_and(|letters| {
            names.contains(letters) || ids.any(|id| [key(id), mailbox(id)].contains(&key(word)))
        })
    }
}

/// Returns a `NamedRow` for each of `grades`. The student's name and list columns are taken from
/// `members`.
pub(crate) fn named_rows<'a>(grades: &'a [Grade], members: &'a [Member]) -> Vec<NamedRow<'a>> {
    let row = |grade: &'a Grade| {
        let Member { name, columns, .. } = &members[grade.student];
        NamedRow { id: &grade.row, name: name.as_deref(), columns }
    };
    grades.iter().map(row).collect()
}

/// Returns the IDs of the `rows` that the values `words` of `flag` refer to. One value may contain
/// several names, separated by commas. Fails if a name is unknown or ambiguous.
pub(crate) fn find_row_ids(
    flag: &str,
    words: &[String],
    rows: &[NamedRow<'_>],
) -> Result<BTreeSet<String>> {
    let by_id = |name: &str| -> Vec<&str> {
        let name = names::plain(name);
        rows.iter().map(|row| row.id).filter(|id| names::refers_to(&name, id)).collect()
    };
    let by_name = |name: &str| -> Vec<&str> {
        rows.iter().filter(|row| row.matches_name(name)).map(|row| row.id).collect()
    };
    let mut row_ids = BTreeSet::new();
    for word in words {
        // Try the whole value first, because the name of a folder or a person may contain a comma.
        let is_single_name = !by_id(word).is_empty() || !by_name(word).is_empty();
        let parts = if is_single_name { vec![word.as_str()] } else { word.split(',').collect() };
        for name in parts.into_iter().map(str::trim) {
            let mut matching_ids = by_id(name);
            if matching_ids.is_empty() {
                matching_ids = by_name(name);
                if let [first, second, ..] = matching_ids[..] {
                    return Err(Stop::usage(format!(
                        "the name `{name}` in `{flag}` matches both `{first}` and `{second}`. Use \
                         one of these IDs instead of the name"
                    )));
                }
            }
            if matching_ids.is_empty() {
                let hint = hint(name, rows.iter().map(|row| row.id));
                return Err(Stop::usage(format!(
                    "`{flag}` refers to `{name}`, but the class has no student or submission with \
                     that name{hint}"
                )));
            }
            row_ids.extend(matching_ids.into_iter().map(str::to_owned));
        }
    }
    Ok(row_ids)
}

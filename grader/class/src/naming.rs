//! The rows that a flag such as `--explain ann` names.

use std::collections::{BTreeMap, BTreeSet};

use grader_intake::lookup::{key, mailbox, name_keys};
use grader_intake::member::Member;
use grader_intake::names;
use grader_intake::table::column::Column;
use grader_ledger::grade::Grade;

use crate::exit::{Result, Stop};
use crate::suggest::hint;

/// A row, with all by which an instructor may name it.
pub(crate) struct NamedRow<'a> {
    pub(crate) id: &'a str,
    pub(crate) name: Option<&'a str>,
    /// The student's cells in the list.
    pub(crate) columns: &'a BTreeMap<String, String>,
}

impl NamedRow<'_> {
    /// Whether `word` is the student's name, or a login, an address or a number in the list.
    fn is_called(&self, word: &str) -> bool {
        let ids = self
            .columns
            .iter()
            .filter(|(heading, _)| Column::of(heading).is_some_and(Column::identifies));
        let mut ids = ids.map(|(_, cell)| cell.as_str()).chain([self.id]);
        let names = name_keys(self.name.unwrap_or_default());
        name_keys(word).first().is_some_and(|letters| {
            names.contains(letters) || ids.any(|id| [key(id), mailbox(id)].contains(&key(word)))
        })
    }
}

/// The row of each of `grades`, which are those of `members`.
pub(crate) fn rows<'a>(grades: &'a [Grade], members: &'a [Member]) -> Vec<NamedRow<'a>> {
    let row = |grade: &'a Grade| {
        let Member { name, columns, .. } = &members[grade.student];
        NamedRow { id: &grade.row, name: name.as_deref(), columns }
    };
    grades.iter().map(row).collect()
}

/// The ids of the `rows` that `words` name. A word may have several names, separated by commas.
pub(crate) fn named(
    flag: &str,
    words: &[String],
    rows: &[NamedRow<'_>],
) -> Result<BTreeSet<String>> {
    let by_id = |name: &str| -> Vec<&str> {
        let name = names::plain(name);
        rows.iter().map(|row| row.id).filter(|id| names::means(&name, id)).collect()
    };
    let by_other = |name: &str| -> Vec<&str> {
        rows.iter().filter(|row| row.is_called(name)).map(|row| row.id).collect()
    };
    let mut all = BTreeSet::new();
    for word in words {
        // The name of a folder or a person may have a comma.
        let is_one = !by_id(word).is_empty() || !by_other(word).is_empty();
        let several = if is_one { vec![word.as_str()] } else { word.split(',').collect() };
        for name in several.into_iter().map(str::trim) {
            let mut found = by_id(name);
            if found.is_empty() {
                found = by_other(name);
                if let [one, other, ..] = found[..] {
                    return Err(Stop::usage(format!(
                        "{flag}: `{name}` fits both {one} and {other}; use one of these ids"
                    )));
                }
            }
            if found.is_empty() {
                let hint = hint(name, rows.iter().map(|row| row.id));
                return Err(Stop::usage(format!(
                    "{flag}: there is no submission `{name}` in the class{hint}"
                )));
            }
            all.extend(found.into_iter().map(str::to_owned));
        }
    }
    Ok(all)
}

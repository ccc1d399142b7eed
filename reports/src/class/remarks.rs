//! Finds the remarks that many rows of a class summary share, so that each is shown only once.

use std::collections::BTreeMap;

use super::{Row, Status};
use crate::remarks::listed;

/// A remark is shared if this many rows have it, or if most rows with an upload have it.
const MIN_SHARING_ROWS: usize = 4;

/// The remarks that many rows share, each with the IDs of these rows.
pub(crate) struct SharedRemarks<'a> {
    ids_by_remark: BTreeMap<&'a str, Vec<&'a str>>,
    row_count: usize,
}

impl<'a> SharedRemarks<'a> {
    pub(crate) fn new(rows: &'a [Row]) -> Self {
        let mut ids_by_remark = BTreeMap::<&str, Vec<&str>>::new();
        for row in rows {
            for remark in remarks_of(row) {
                ids_by_remark.entry(remark).or_default().push(&row.id);
            }
        }
        let upload_count = rows.iter().filter(|row| row.progress() != Status::NoSubmission).count();
        let min_count = (upload_count / 2 + 1).clamp(2, MIN_SHARING_ROWS);
        ids_by_remark.retain(|_, ids| ids.len() >= min_count);
        Self { ids_by_remark, row_count: rows.len() }
    }

    /// Returns the remarks of `row` that are not shared.
    pub(crate) fn other_remarks<'r>(&self, row: &'r Row) -> Vec<&'r str> {
        remarks_of(row).filter(|remark| !self.ids_by_remark.contains_key(remark)).collect()
    }

    /// Returns one line for each shared remark, which also says which rows have the remark.
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        self.ids_by_remark.iter().map(|(remark, ids)| match ids.len() {
            count if count == self.row_count => format!("all submissions: {remark}"),
            count => format!("{count} submissions ({}): {remark}", listed(ids).unwrap_or_default()),
        })
    }
}

/// Splits the reason of `row` into the explanation of the points, and the notes about the upload.
fn remarks_of(row: &Row) -> impl Iterator<Item = &str> {
    let notes = &row.handed_in.notes;
    let reason = row.reason.as_deref().unwrap_or_default();
    let (explanation, notes) = match reason.strip_suffix(&notes.join("; ")) {
        Some(start) => (start.trim_end_matches("; "), &notes[..]),
        None => (reason, &[][..]),
    };
    [explanation]
        .into_iter()
        .chain(notes.iter().map(String::as_str))
        .filter(|text| !text.is_empty())
}

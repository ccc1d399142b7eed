//! Finds the other labs of the course, including labs that the instructor has not named with
//! `--earlier`. Their grades folders never change a grade. They only reveal that an input was
//! copied from another lab.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use class_import_export::member::Member;
use confine::walk;
use jiff::SignedDuration;
use reports::class::Class;

use super::links::canonical;
use super::{EarlierLab, StoredTerm};
use crate::earlier_rows::{StudentRows, match_students, member_keys};
use crate::state::LEDGER_FILE;

/// Two grades folders whose deadlines are closer than this belong to the same lab.
const MIN_GAP: SignedDuration = SignedDuration::from_hours(3 * 24);
/// A lab whose deadline is farther away than this belongs to another term.
const MAX_GAP: SignedDuration = SignedDuration::from_hours(150 * 24);

/// The permission bit that marks a folder which all users share.
const STICKY_BIT: u32 = 0o1000;

pub(crate) struct OtherLab {
    /// The canonical path of the grades folder.
    pub(crate) folder: PathBuf,
    pub(crate) stored: StoredTerm,
    pub(crate) summary: Class,
}

impl OtherLab {
    /// Returns the rows that `members` have in this lab, each with the index of the member.
    pub(crate) fn rows_of(&self, members: &[Member]) -> Vec<(usize, StudentRows<'_>)> {
        let rows = StudentRows::from_summary(&self.summary);
        let matches = match_students(&member_keys(members), &rows).students.into_iter().enumerate();
        matches.filter_map(|(member, row)| Some((member, rows[row?].clone()))).collect()
    }
}

/// Returns the labs in `counted`, and the other labs whose grades folders are near the grades
/// folder `out`. `own` describes the lab in `out`.
pub(super) fn other_labs(out: &Path, own: &StoredTerm, counted: &[EarlierLab]) -> Vec<OtherLab> {
    let counted: BTreeSet<PathBuf> = counted.iter().map(|lab| lab.folder.clone()).collect();
    let read = |folder: &PathBuf| {
        let stored = StoredTerm::read(folder).ok()?;
        let is_same_term = stored.gap_to(own).is_none_or(|gap| gap.abs() < MAX_GAP);
        if !counted.contains(folder) && (stored.is_same_lab(own) || !is_same_term) {
            return None;
        }
        Some(OtherLab { folder: folder.clone(), stored, summary: Class::read(folder).ok()? })
    };
    grades_folders_near(out).union(&counted).filter_map(read).collect()
}

impl StoredTerm {
    /// Returns the time from this lab's deadline to the deadline of `other`, if both have one.
    pub(crate) fn gap_to(&self, other: &Self) -> Option<SignedDuration> {
        Some(self.due?.duration_until(other.due?))
    }

    /// Returns whether both may describe gradings of the same lab.
    pub(crate) fn is_same_lab(&self, other: &Self) -> bool {
        self.lab_id == other.lab_id || self.gap_to(other).is_none_or(|gap| gap.abs() < MIN_GAP)
    }
}

/// Returns the grades folders that are next to `out`. If `out` is `lab2/grades`, also returns
/// `lab1/grades`. Does not search a folder such as `/tmp`, in which other users keep files.
fn grades_folders_near(out: &Path) -> BTreeSet<PathBuf> {
    let children = |folder: &Path| {
        let is_shared =
            folder.metadata().is_ok_and(|metadata| metadata.permissions().mode() & STICKY_BIT != 0);
        let entries = (!is_shared).then(|| walk::entries(folder)).into_iter().flatten();
        entries.map(|entry| entry.path).collect::<Vec<_>>()
    };
    let Some(lab_folder) = out.parent() else { return BTreeSet::new() };
    let mut lab_folders = lab_folder.parent().map_or_default(children);
    lab_folders.retain(|folder| folder.join("grader.toml").is_file());
    lab_folders.push(lab_folder.to_owned());
    let folders = lab_folders.iter().flat_map(|folder| children(folder));
    let graded = folders.filter(|folder| folder.join(LEDGER_FILE).is_file());
    graded.map(|folder| canonical(&folder)).collect()
}

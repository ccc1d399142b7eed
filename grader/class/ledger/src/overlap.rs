//! Compares the current download with the downloads that another grades folder has recorded.

use std::collections::BTreeSet;

use jiff::Timestamp;

use crate::download::{Download, is_submitted_solution};
use crate::hand_in::{HandIn, Kind};
use crate::ledger::Ledger;

/// The work that the current download has in common with another ledger. All numbers count
/// accounts.
#[derive(Clone, Debug)]
pub struct Overlap<'a> {
    /// The accounts with a solution in the current download.
    pub total: usize,
    /// The accounts among `total` that also have a solution in the other ledger.
    pub in_both: usize,
    /// The accounts whose upload or working tree the other ledger contains too.
    pub repeated: usize,
    /// The accounts in `repeated`, and the clones that have only gained new commits.
    pub continued: usize,
    /// The first download in the other ledger that contained any of the common work.
    pub download: &'a Download,
}

impl Ledger {
    /// Compares the current download with `other`. Returns `None` unless they have work in common,
    /// and `other` recorded that work first.
    pub fn overlap_with<'a>(&self, other: &'a Self) -> Option<Overlap<'a>> {
        let (mut total, mut in_both, mut repeated, mut continued) = (0, 0, 0, 0);
        let (mut own_downloads, mut other_downloads) = (BTreeSet::new(), BTreeSet::new());
        for account in self.accounts.keys() {
            let current = self.present([account]).filter(|hand_in| is_submitted_solution(hand_in));
            let Some(current) = current.last() else { continue };
            let mut earlier: Vec<&HandIn> = other.hand_ins([account]).collect();
            earlier.retain(|work| is_submitted_solution(work) && !other.ignores_downloads_of(work));
            total += 1;
            in_both += usize::from(!earlier.is_empty());
            let is_repeated = |earlier: &&HandIn| is_same_work(earlier, current);
            repeated += usize::from(earlier.iter().any(is_repeated));
            let history = self.history(account);
            let has_commit = |head: &String| history.and_then(|all| all.position(head)).is_some();
            earlier.retain(|work| is_repeated(work) || work.head.as_ref().is_some_and(has_commit));
            if !earlier.is_empty() {
                continued += 1;
                other_downloads.extend(earlier.iter().flat_map(|work| &work.downloads));
                let is_same_line =
                    |own: &&HandIn| own.is_present || own.kind() == Kind::WorkingTree;
                let own = self.hand_ins([account]).filter(is_same_line);
                own_downloads.extend(own.flat_map(|work| &work.downloads));
            }
        }
        let download = other.first_of(&other_downloads)?;
        let is_first = first_use(download) < first_use(self.first_of(&own_downloads)?);
        is_first.then_some(Overlap { total, in_both, repeated, continued, download })
    }

    /// Returns the download among `ids` that was graded first.
    fn first_of(&self, ids: &BTreeSet<&String>) -> Option<&Download> {
        let downloads = self.used_downloads().map(|(_, download)| download);
        downloads
            .filter(|download| ids.contains(&download.id))
            .min_by_key(|download| first_use(download))
    }
}

/// Returns when `download` was first graded. `None` sorts first, and means version 1.3.
pub fn first_use(download: &Download) -> Option<Timestamp> {
    download.first_use.as_ref().map(|(_, time)| *time)
}

/// Returns whether both hand-ins are one upload. A student who uploads the same files for the next
/// lab makes a different upload, which the platform gives a new ID or a new time.
fn is_same_work(first: &HandIn, second: &HandIn) -> bool {
    first.serial() == second.serial()
        && first.handed_in.time == second.handed_in.time
        && (first.key() == second.key() || first.is_same_upload(second))
}

//! Records the downloads that were graded, and detects a download from another assignment.
//!
//! Downloads that continue each other form a *series*. A download starts a new series if nearly all
//! teams have completely different work in it. The instructor is asked while there are two series.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::doubt::id_of;
use crate::hand_in::{HandIn, Kind};
use crate::ledger::Ledger;

/// The prefix of a download's name. The instructor refers to downloads by names such as
/// `download-1`.
const LABEL_PREFIX: &str = "download-";

/// One version of the folder or archive with the submissions of a class, as the instructor
/// downloaded it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Download {
    /// A hash of the content. Grading the same content again does not add a download.
    pub id: String,
    /// Identifies the series of downloads that appear to be from the same assignment. The value is
    /// the ID of the first download in the series.
    pub series: String,
    /// The file name, and the time when the download was first graded. `None` for a download that
    /// version 1.3 graded.
    pub first_use: Option<(String, Timestamp)>,
}

/// Returns the name of the download at `index` in `Ledger::downloads`, such as `download-1`.
pub fn label(index: usize) -> String {
    format!("{LABEL_PREFIX}{}", index + 1)
}

/// Returns the index of the download that is called `label`, or `None` if `label` has another form.
pub fn parse_label(label: &str) -> Option<usize> {
    label.strip_prefix(LABEL_PREFIX)?.parse::<usize>().ok()?.checked_sub(1)
}

impl Ledger {
    /// Computes the ID of the current download, and adds the ID to its hand-ins. Call this method
    /// after recording all uploads and clones.
    pub fn identify_download(&mut self) {
        let mut facts: Vec<&str> = Vec::new();
        for (name, account) in &self.accounts {
            for (key, hand_in) in account.hand_ins.iter().filter(|(_, hand_in)| hand_in.is_present)
            {
                facts.extend([name, hand_in.content.as_ref().unwrap_or(key)].map(String::as_str));
                if hand_in.kind() == Kind::Upload {
                    facts.push(hand_in.upload_name());
                }
            }
            if let Some(history) = &account.history {
                facts
                    .extend(history.branches.iter().map(|branch| &*history.commits[branch.tip].id));
            }
        }
        self.current_download = id_of(&facts);
        for account in self.accounts.values_mut() {
            for hand_in in account.hand_ins.values_mut().filter(|hand_in| hand_in.is_present) {
                hand_in.downloads.insert(self.current_download.clone());
            }
        }
    }

    /// Adds the current download to `downloads`, unless it is already listed. `teams` contains the
    /// accounts of each student.
    pub fn add_download(&mut self, file_name: &str, now: Timestamp, teams: &[&[String]]) {
        if self.download_index(&self.current_download).is_some() {
            return;
        }
        let mut earlier_series: Vec<&str> = Vec::new();
        for (_, download) in self.used_downloads().rev() {
            if !earlier_series.contains(&&*download.series) {
                earlier_series.push(&download.series);
            }
        }
        let continued = earlier_series.iter().find(|series| self.continues(series, teams));
        let id = self.current_download.clone();
        let series = continued.map_or_else(|| id.clone(), |series| (*series).to_owned());
        self.downloads.push(Download { id, series, first_use: Some((file_name.to_owned(), now)) });
    }

    /// Returns the position of the download `id` in `downloads`.
    pub fn download_index(&self, id: &str) -> Option<usize> {
        self.downloads.iter().position(|download| download.id == id)
    }

    /// Returns the downloads that the instructor has not excluded from grading, each with its
    /// index.
    pub fn used_downloads(&self) -> impl DoubleEndedIterator<Item = (usize, &Download)> {
        self.downloads
            .iter()
            .enumerate()
            .filter(|(_, download)| !self.ignores_download(&download.id))
    }

    /// Returns the accounts for which a newer download than the current one had other work. Uses
    /// the platform's file IDs to order the downloads if there are any, and otherwise the order in
    /// which the downloads were first graded.
    pub(crate) fn accounts_with_newer_work(&self) -> BTreeSet<&String> {
        let newest_serial = self.present(self.accounts.keys()).map(HandIn::serial).max();
        let newest_download = self.used_downloads().next_back();
        let is_newer = |hand_in: &HandIn| match newest_serial {
            Some(0) | None => newest_download.is_some_and(|(_, newest)| {
                newest.id != self.current_download
                    && hand_in.downloads.contains(&newest.id) != hand_in.is_present
            }),
            Some(newest) => hand_in.serial() > newest && !self.ignores_downloads_of(hand_in),
        };
        self.accounts.keys().filter(|account| self.hand_ins([account]).any(is_newer)).collect()
    }

    /// Returns whether the current download appears to be from the same assignment as the downloads
    /// in `series`. Returns `false` if more than three quarters of the teams, and at least two
    /// teams, have nothing in common with their earlier work.
    fn continues(&self, series: &str, teams: &[&[String]]) -> bool {
        let in_series = self.used_downloads().filter(|(_, download)| download.series == series);
        let ids: BTreeSet<String> = in_series.map(|(_, download)| download.id.clone()).collect();
        // Each team is keyed by one of its accounts in the current download, so that the team is
        // counted only once.
        let mut is_continued_by_team = BTreeMap::<&str, bool>::new();
        let mut current_teams = BTreeSet::new();
        for accounts in teams {
            let is_current = |account: &&String| self.present([account]).any(is_submitted_solution);
            let Some(team) = accounts.iter().filter(is_current).min() else { continue };
            current_teams.insert(team);
            for account in *accounts {
                for earlier in self.hand_ins([account]) {
                    if is_submitted_solution(earlier) && !earlier.downloads.is_disjoint(&ids) {
                        *is_continued_by_team.entry(team).or_default() |=
                            self.still_contains(account, earlier, accounts);
                    }
                }
            }
        }
        // If the platform or the student list changes, the students get different account names.
        // The old work then belongs to nobody, and the current teams seem to have no earlier work.
        let new_teams = current_teams.len() - is_continued_by_team.len();
        let renamed = new_teams.min(self.count_abandoned_accounts(&ids, teams));
        let continued = is_continued_by_team.values().filter(|is_continued| **is_continued).count();
        let replaced = is_continued_by_team.len() - continued + renamed;
        replaced < 2 || replaced * 4 <= (replaced + continued) * 3
    }

    /// Counts the accounts that had solutions in the downloads `ids`, but belong to none of the
    /// current `teams`. Skips an account if the current download has its work under another name.
    fn count_abandoned_accounts(&self, ids: &BTreeSet<String>, teams: &[&[String]]) -> usize {
        let owned: BTreeSet<&String> = teams.iter().copied().flatten().collect();
        let current_digests: BTreeSet<&String> =
            self.present(self.accounts.keys()).map(|hand_in| &hand_in.work().digest).collect();
        let is_abandoned = |account: &&String| {
            let mut earlier = self.hand_ins([account]).filter(|hand_in| {
                is_submitted_solution(hand_in) && !hand_in.downloads.is_disjoint(ids)
            });
            earlier.clone().next().is_some()
                && earlier.all(|hand_in| !current_digests.contains(&hand_in.work().digest))
        };
        self.accounts.keys().filter(|name| !owned.contains(name)).filter(is_abandoned).count()
    }

    /// Returns whether the current download still contains the `earlier` submission from `account`.
    /// Searches all of the team's `accounts`. If `earlier` is a working tree, it is enough that the
    /// clone still contains the commit that was checked out.
    fn still_contains(&self, account: &str, earlier: &HandIn, accounts: &[String]) -> bool {
        if let Some(history) = self.history(account).filter(|_| earlier.kind() == Kind::WorkingTree)
        {
            return earlier.head.as_ref().is_none_or(|head| history.position(head).is_some());
        }
        self.present(accounts).any(|current| {
            current.work().digest == earlier.work().digest || current.is_same_upload(earlier)
        })
    }
}

pub(crate) fn is_submitted_solution(hand_in: &HandIn) -> bool {
    matches!(hand_in.kind(), Kind::Upload | Kind::WorkingTree) && hand_in.work().is_solution()
}

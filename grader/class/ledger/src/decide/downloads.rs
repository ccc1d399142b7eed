//! Compares the current download with the earlier downloads.
//!
//! The ledger remembers every upload, but the current download is evidence too. If the download has
//! gone back to an earlier upload, somebody probably chose that upload, so the instructor is asked.

use jiff::Timestamp;

use super::candidate::Candidate;
use super::scenario::Scenario;
use crate::doubt::Doubt;
use crate::hand_in::HandIn;
use crate::ledger::Ledger;
use crate::policy::Policy;
use crate::questions::downloads::{self, CurrentOrLater};

/// Checks whether other downloads seem to belong to a different assignment than the current
/// download. If so, returns a [`Doubt`] that the instructor can be asked about.
pub(super) fn doubt_about_assignment(ledger: &Ledger, policy: &Policy) -> Option<Doubt> {
    let series = &ledger.downloads[ledger.download_index(&ledger.current_download)?].series;
    let (current, others): (Vec<_>, Vec<_>) =
        ledger.used_downloads().partition(|(_, download)| download.series == *series);
    (!others.is_empty()).then(|| downloads::other_assignment(&current, &others, &policy.zone))
}

impl<'a> Scenario<'_, 'a> {
    /// Handles the case that the current download contains older work of a team than a previous
    /// download did. The instructor may be asked which work to grade.
    ///
    /// `versions` contains the team's uploads or its Git working trees. Depending on the answer,
    /// removes either the newer versions or the versions in the current download. Returns `true` if
    /// the newer versions were removed.
    pub(super) fn resolve_reverted_download(&mut self, versions: &mut Vec<Candidate<'a>>) -> bool {
        let present = versions.iter().filter(|version| version.hand_in.is_present);
        let Some(current) = present.max_by_key(|version| version.recency()).copied() else {
            return false;
        };
        let (later, others): (Vec<Candidate<'a>>, Vec<Candidate<'a>>) =
            versions.iter().partition(|version| self.is_later(version, &current));
        let latest = later.iter().filter(|version| version.is_solution());
        let Some(latest) = latest.max_by_key(|version| version.recency()) else { return false };
        if latest.digest() == current.digest() {
            return false;
        }
        match self.choose(downloads::went_back(&self.row.id, current.digest(), latest.digest())) {
            CurrentOrLater::Current => {
                *versions = others;
                true
            }
            CurrentOrLater::Later => {
                // Remove the current download's version if it would be sorted as the latest. This
                // happens if the platform provides neither a file ID nor a submission time.
                let recency = latest.recency();
                versions
                    .retain(|version| !version.hand_in.is_present || version.recency() < recency);
                false
            }
        }
    }

    /// Returns whether `other` is missing from the download, and was submitted after `current`.
    fn is_later(&self, other: &Candidate<'_>, current: &Candidate<'_>) -> bool {
        let (other_hand_in, hand_in) = (other.hand_in, current.hand_in);
        if other_hand_in.is_present || other_hand_in.is_same_upload(hand_in) {
            return false;
        }
        let by_serial = other_hand_in.serial().cmp(&hand_in.serial());
        let times = platform_or_stated_time(other_hand_in).zip(self.current_time(current));
        let by_time = times.map_or(std::cmp::Ordering::Equal, |(other, own)| other.cmp(&own));
        let by_first_sighting = other_hand_in.first_seen.cmp(&hand_in.first_seen);
        by_serial.then(by_time).then(by_first_sighting).is_gt()
    }

    /// Returns the submission time of the `current` upload according to the platform or the student
    /// list. Ignores the table of exceptions, because the instructor may have entered an earlier
    /// time there only to waive a late penalty.
    fn current_time(&self, current: &Candidate<'_>) -> Option<Timestamp> {
        let students = self.row.policy.students.of_account(current.account);
        let mut owners = students.filter(|student| student.owns(current.account));
        let listed = owners.find_map(|owner| owner.listing.submitted.as_ref());
        current.hand_in.handed_in.time.or(listed.map(jiff::ZonedDateTime::timestamp))
    }
}

fn platform_or_stated_time(hand_in: &HandIn) -> Option<Timestamp> {
    hand_in.handed_in.time.or(hand_in.stated_time)
}

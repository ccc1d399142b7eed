//! Checks the rows that have no package in the current download. A gap in the download must not
//! silently cost a student all points.

use super::candidate::Candidate;
use super::scenario::Scenario;
use crate::grade::Counted;
use crate::penalty::When;
use crate::questions::times::TimedUpload;
use crate::questions::work::{self, MissingUpload};
use crate::stored_keys;

impl<'a> Scenario<'_, 'a> {
    /// Checks whether the student's work may be missing from the download by mistake, so that the
    /// instructor can be asked. `counted` is the work that was selected for grading.
    pub(super) fn check_missing_work(&mut self, counted: Option<&mut Counted>) {
        let current = self.best_current_upload();
        match counted {
            Some(counted) if counted.work.is_package() => {
                self.check_work_from_earlier_download(counted, current);
            }
            _ => self.check_no_package(current.map_or("", |upload| upload.digest())),
        }
    }

    /// Returns one of the team's uploads from the current download. Prefers an upload that contains
    /// a package (code that can be tested).
    fn best_current_upload(&self) -> Option<Candidate<'a>> {
        let accounts = self.row.student.all_accounts();
        let uploads = accounts.filter_map(|account| self.row.current_upload(account));
        uploads.min_by_key(|upload| !upload.hand_in.work().is_package())
    }

    /// Checks whether the graded work (`counted`) is missing from the current download, and is
    /// known only from an earlier download. If so, the instructor may be asked whether to still
    /// grade it. `current` is the team's upload in the current download.
    fn check_work_from_earlier_download(
        &mut self,
        counted: &mut Counted,
        current: Option<Candidate<'a>>,
    ) {
        let row = self.row;
        let student = row.student;
        let is_gap = if let Some(upload) = current {
            let Some(reason) = upload.hand_in.work().why_missing() else { return };
            if row.ledger.hand_in(&counted.hand_in).is_some_and(|hand_in| hand_in.is_present) {
                return;
            }
            counted.why_gone = Some(reason.to_owned());
            // Only an empty upload suggests that the download is incomplete. If the upload has
            // files but no code, the student submitted it that way.
            upload.digest().is_empty()
        } else {
            let reason = if student.listed_as.is_some() {
                "the download contains no upload from the student"
            } else {
                "the student's folder is missing from the download"
            };
            counted.why_gone = Some(reason.to_owned());
            student.listed_as.is_some()
        };
        if !is_gap || counted.is_chosen {
            return;
        }
        let digest = &counted.work.digest;
        let doubt = work::upload_is_gone(&row.id, digest, row.class_due());
        match self.choose(doubt) {
            MissingUpload::StillCounts => {}
            MissingUpload::Deleted => counted.when = When::Never,
            MissingUpload::Replaced => self.suppose_untested(When::ON_TIME),
        }
    }

    /// Handles a student who has no code that can be tested. If there are signs that work is
    /// missing or may still arrive, the instructor may be asked. `digest` is the hash of the files
    /// that the student uploaded instead of code, and is empty if there are none.
    fn check_no_package(&mut self, digest: &str) {
        let row = self.row;
        let listing = &row.student.listing;
        let excepted_time = row.exception.submitted.as_ref();
        let stated_time = excepted_time.or(listing.submitted.as_ref());
        let upload = TimedUpload {
            row: &row.id,
            digest,
            due: row.class_due(),
            stated_time: stated_time.map(jiff::ZonedDateTime::timestamp),
        };
        if let Some(time) = excepted_time.filter(|_| row.policy.late.is_some()) {
            self.subject_of(stored_keys::submitted_time(time), digest);
        }
        // An upload without an owner may be this student's. The export omits the students without a
        // submission until the owner is known.
        if digest.is_empty() && !row.facts.has_unowned_upload {
            let status = listing.status.as_ref();
            let is_submitted = status.is_some_and(|status| status.is_submitted);
            let has_points = self.hand_graded.is_some_and(|part| part.points > 0.0);
            if is_submitted || stated_time.is_some() || has_points {
                self.doubt_completeness(
                    upload.missing_upload_question(is_submitted),
                    When::ON_TIME,
                );
            } else if let Some(status) = status.filter(|status| status.is_reopened) {
                self.doubt_completeness(upload.reopened_question(status.platform), When::ON_TIME);
            }
        }
        if let Some(late) = self.deadline.late
            && let Some(due) = self.deadline.due
            && *due > late.due
            && due.timestamp() > row.policy.now
        {
            self.doubt_completeness(upload.running_extension_question(due), When::ON_TIME);
        }
    }
}

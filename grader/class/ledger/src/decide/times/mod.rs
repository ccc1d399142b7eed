//! Determines the submission time of an upload, and the student's deadline.
//!
//! A time in the exceptions overrides a time in the student list, which overrides the platform's
//! time. An upload has one time for the whole team, whichever member's line states it.
//!
//! | module | purpose |
//! | --- | --- |
//! | `deadline` | determines the student's deadline and grace days |
//! | `platform_deadline` | infers the platform's deadline from the student list |
//! | `stated` | applies a time from the student list or the exceptions |
//! | `status` | handles drafts and unknown remarks in a platform's list |

mod deadline;
pub(super) mod platform_deadline;
mod stated;
mod status;

use class_late_work::lateness::Late;
use jiff::ZonedDateTime;

use super::candidate::Candidate;
use super::scenario::Scenario;
use crate::hand_in::Kind;
use crate::penalty::When;
use crate::policy::LateMark;
use crate::questions::deadline::DueSource;
use crate::questions::times::{Arrival, TimeSource, TimedUpload, with_outdated_report};
use crate::questions::{Completeness, TypedDoubt};
pub(super) use stated::Stated;

impl<'r, 'a> Scenario<'r, 'a> {
    /// Sets the time of `upload`. `stated` must be empty unless `upload` is the latest upload of
    /// its account in the current download.
    pub(super) fn settle_time(&mut self, upload: &mut Candidate<'a>, stated: Stated<'a>) {
        let hand_in = upload.hand_in;
        if let Some(late) = self.deadline.late {
            if upload.when == When::ON_TIME {
                self.reconsider_missing_mark(upload, stated);
            }
            let by_platform = upload.when;
            let late_status = stated.status.filter(|status| status.is_late);
            if let (Some(status), Some(listed)) = (late_status, stated.listed)
                && by_platform == When::ON_TIME
                && stated.excepted.is_none()
            {
                return self.doubt_missing_late_upload(upload, status.platform, listed, stated);
            }
            if let Some(time) = stated.time() {
                self.apply_stated_time(upload, time, stated, late);
            } else if hand_in.is_present
                && hand_in.stated_time.is_some()
                && hand_in.kind() != Kind::Repair
            {
                // The instructor has removed the time from the table, so forget it.
                self.basis.stated_times.push((upload.id(), None));
            }
            if let Some(listed) = stated.listed.filter(|_| stated.excepted.is_none()) {
                self.compare_with_download(upload, by_platform, listed, stated);
            }
            // The instructor may have waived the penalty, or mistyped the date.
            if let Some(excepted) = stated.excepted.filter(|excepted| **excepted <= late.due)
                && by_platform == When::MarkedLate
                && self.choose(self.timed_upload(upload, stated).cancels_late_mark(excepted))
                    == TimeSource::Download
            {
                upload.when = by_platform;
            }
            if hand_in.work().is_package() || self.hand_graded.is_some() {
                self.doubt_unknown_time(upload, stated, late);
            }
        }
        if let Some(status) = stated.status.filter(|_| hand_in.work().is_package()) {
            self.doubt_status(upload, status, stated);
        }
    }

    /// Returns the data that identifies `upload` in a question about its submission time.
    pub(super) fn timed_upload(
        &self,
        upload: &Candidate<'a>,
        stated: Stated<'_>,
    ) -> TimedUpload<'r> {
        TimedUpload {
            row: &self.row.id,
            digest: upload.digest(),
            due: self.row.class_due(),
            stated_time: stated.time().map(ZonedDateTime::timestamp),
        }
    }

    /// Checks whether `upload` lacks the mark "late" only because a partner has an extension. If
    /// so, the upload may still be late for this student.
    fn reconsider_missing_mark(&mut self, upload: &mut Candidate<'a>, stated: Stated<'_>) {
        let row = self.row;
        let serial = upload.hand_in.serial();
        match row.student.listing.late_mark {
            LateMark::Missing if upload.hand_in.is_present => upload.when = When::MarkedLate,
            LateMark::ForUploader
                if row.student.id != upload.account && stated.time().is_none() =>
            {
                let mut copies = self.hand_ins(upload.account, Kind::Upload).into_iter();
                let marked = copies.find(|Candidate { hand_in, .. }| {
                    hand_in.serial() == serial
                        && hand_in.handed_in.is_late == Some(true)
                        && hand_in.first_seen < upload.hand_in.first_seen
                });
                // The platform numbers the uploads of the class in the order of their arrival.
                let follows_late_upload =
                    row.facts.first_late_serial.is_some_and(|first| first < serial);
                if (follows_late_upload || (marked.is_some() && serial > 0))
                    && self.choose(self.timed_upload(upload, stated).partner_has_extension())
                        == DueSource::Course
                {
                    let time = marked.and_then(|marked| marked.hand_in.stated_time);
                    upload.when = time.map_or(When::MarkedLate, When::At);
                }
            }
            _ => {}
        }
    }

    /// Records a possible question if `platform` reports a late upload at `time`, but the download
    /// contains only `upload`, which was on time.
    fn doubt_missing_late_upload(
        &mut self,
        upload: &mut Candidate<'a>,
        platform: &str,
        time: &ZonedDateTime,
        stated: Stated<'_>,
    ) {
        let when = When::At(time.timestamp());
        if !self.cost(when).is_accepted() || self.is_time_of_newer_upload(upload, time) {
            return;
        }
        let doubt = self.timed_upload(upload, stated).lacks_late_upload(platform, time);
        if self.choose(doubt) == Completeness::WorkIsMissing {
            self.suppose_untested(when);
            upload.when = when;
        }
    }

    /// Compares the time in the student list (`listed`) with the time or the "late" flag that the
    /// platform put in the download. If they conflict, the instructor may be asked which is right.
    fn compare_with_download(
        &mut self,
        upload: &mut Candidate<'a>,
        by_platform: When,
        listed: &ZonedDateTime,
        stated: Stated<'_>,
    ) {
        let may_conflict = match by_platform {
            When::At(time) => time != listed.timestamp(),
            // If the list also says "late", `settle_deadline` asks about the deadline instead.
            When::MarkedLate if stated.status.is_some_and(|status| status.is_late) => false,
            When::MarkedLate => self.cost(by_platform) > self.cost(upload.when),
            other => other == When::ON_TIME,
        };
        if !may_conflict {
            return;
        }
        let uploaded = upload.hand_in.handed_in.time;
        let doubt = self.timed_upload(upload, stated).has_two_times(listed, by_platform, uploaded);
        if self.choose(doubt) == TimeSource::Download {
            upload.when = by_platform;
        }
    }

    /// Records a possible question for the instructor if the time of `upload` is unknown. This
    /// applies if the platform only flags the upload as late, or if an expected time is missing.
    fn doubt_unknown_time(&mut self, upload: &mut Candidate<'a>, stated: Stated<'_>, late: &Late) {
        let row = self.row;
        let timed = self.timed_upload(upload, stated);
        let is_late = self.cost(upload.when).is_late;
        let due = self.deadline.due.unwrap_or(&late.due);
        let is_platform_later =
            row.platform_rules.as_ref().is_some_and(|rules| rules.late.due > *due);
        let arrival = match upload.when {
            When::MarkedLate if late.has_cost() || is_late => {
                let platform = upload.hand_in.handed_in.platform;
                let platform = platform.map_or_default(|name| name.to_string());
                self.choose_arrival(
                    timed.is_marked_late(&row.student.id, &platform, is_late),
                    upload,
                )
            }
            // A platform's list has a time for every upload, unless the list is outdated.
            When::Unknown if row.facts.has_times || stated.status.is_some() => {
                self.choose(timed.missing_time_question())
            }
            // The upload met the platform's deadline, but may have missed the course's deadline.
            When::DaysLate(0) if is_platform_later => self.choose(timed.missing_time_question()),
            _ => return,
        };
        upload.when = self.time_of_arrival(arrival, upload.when);
    }

    /// Records the possible question `doubt` about the time of `upload`. If the report on late
    /// assignments should contain that time, the question names the report as the cause.
    fn choose_arrival(&mut self, doubt: TypedDoubt<Arrival>, upload: &Candidate<'_>) -> Arrival {
        let is_reported =
            self.row.policy.has_late_report && upload.hand_in.is_present && !upload.is_excepted;
        self.choose(if is_reported { with_outdated_report(doubt) } else { doubt })
    }

    /// Returns the submission time of an upload if it arrived as `arrival` says, for example one
    /// day later than assumed. `assumed` is the time that is used by default.
    fn time_of_arrival(&self, arrival: Arrival, assumed: When) -> When {
        match arrival {
            Arrival::OneDayLater => {
                When::DaysLate(self.deadline.days_late(assumed).unwrap_or(0) + 1)
            }
            Arrival::TooLate if self.deadline.late.is_some_and(Late::has_cost) => When::Never,
            Arrival::TooLate | Arrival::AsAssumed => assumed,
        }
    }
}

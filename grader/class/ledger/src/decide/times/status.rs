//! Compares the time of an upload with its status in a platform's list, such as Moodle's grading
//! worksheet. A conflict often means that the deadline or the time zone is set wrongly.

use super::Stated;
use crate::decide::candidate::Candidate;
use crate::decide::scenario::Scenario;
use crate::penalty::{Timing, When};
use crate::policy::SubmissionStatus;
use crate::questions::times::{Draft, LatenessSource};

impl<'a> Scenario<'_, 'a> {
    pub(super) fn compare_with_status(
        &mut self,
        upload: &mut Candidate<'a>,
        status: &SubmissionStatus,
        stated: Stated<'_>,
    ) {
        if status.is_draft {
            self.doubt_draft(upload, status, stated);
        }
        // The status describes the last upload. If the same files were also uploaded earlier, the
        // earlier time applies, and the status says nothing about that time.
        let has_earlier_time =
            stated.listed.is_some_and(|listed| upload.time() < Some(listed.timestamp()));
        if !stated.has_other_due && stated.excepted.is_none() && !has_earlier_time {
            self.doubt_lateness(upload, status, stated);
        }
    }

    fn doubt_draft(
        &mut self,
        upload: &mut Candidate<'a>,
        status: &SubmissionStatus,
        stated: Stated<'_>,
    ) {
        let doubt = self.timed_upload(upload, stated).draft_question(status.platform);
        if self.choose(doubt) == Draft::NotGraded {
            upload.when = When::Never;
            // The student submitted an earlier attempt, but the download contains only the draft of
            // the new attempt. So the submitted work cannot be tested.
            if status.is_reopened {
                self.suppose_untested(When::ON_TIME);
            }
        }
    }

    /// Records a possible question for the instructor if the platform's `status` cannot be parsed,
    /// or disagrees about whether `upload` is late.
    fn doubt_lateness(
        &mut self,
        upload: &mut Candidate<'a>,
        status: &SubmissionStatus,
        stated: Stated<'_>,
    ) {
        let platform = status.platform;
        let timed = self.timed_upload(upload, stated);
        let days_late = self.deadline.days_late(upload.when);
        let is_marked_but_on_time = status.is_late && days_late == Some(0);
        let mut by_status = if is_marked_but_on_time { When::DaysLate(1) } else { When::ON_TIME };
        let doubt = if !status.unknown.is_empty() {
            // If the status also says "submitted", its unrecognized part can only be about the
            // time. Otherwise, that part may mean that the work was not submitted at all.
            if !status.is_submitted {
                by_status = When::Never;
            }
            timed.has_unknown_remarks(platform, &status.unknown)
        } else if days_late > Some(0) && status.is_submitted && !status.is_late {
            timed.late_but_unmarked_question(Timing {
                deadline: self.deadline,
                when: upload.when,
                platform,
                saves_grace_days: false,
            })
        } else if is_marked_but_on_time {
            timed.marked_but_on_time_question(platform)
        } else {
            return;
        };
        if self.choose(doubt) == LatenessSource::Status {
            upload.when = by_status;
        }
    }
}

//! Handles the status of an upload in a platform's list, such as Moodle's grading worksheet.

use super::Stated;
use crate::decide::candidate::Candidate;
use crate::decide::scenario::Scenario;
use crate::penalty::When;
use crate::policy::SubmissionStatus;
use crate::questions::times::{Draft, Remark};

impl<'a> Scenario<'_, 'a> {
    /// Records a possible question for the instructor if `upload` is only a draft, or if its
    /// `status` cannot be parsed.
    pub(super) fn doubt_status(
        &mut self,
        upload: &mut Candidate<'a>,
        status: &SubmissionStatus,
        stated: Stated<'_>,
    ) {
        let timed = self.timed_upload(upload, stated);
        if status.is_draft && self.choose(timed.draft_question(status.platform)) == Draft::NotGraded
        {
            upload.when = When::Never;
            // The student submitted an earlier attempt, but the download contains only the draft of
            // the new attempt. So the submitted work cannot be tested.
            if status.is_reopened {
                self.suppose_untested(When::ON_TIME);
            }
        }
        // An exception shows that the instructor has already decided whether the work is late.
        let is_decided = self.row.exception.due.is_some() || stated.excepted.is_some();
        if !status.unknown.is_empty()
            && !is_decided
            && self.choose(timed.has_unknown_remarks(status.platform, &status.unknown))
                == Remark::Relevant
        {
            // If the status also says "submitted", its unrecognized part can only be about the
            // time. Otherwise, that part may mean that the work was not submitted at all.
            upload.when = match self.deadline.days_late(upload.when) {
                _ if !status.is_submitted => When::Never,
                Some(0) if status.is_late => When::DaysLate(1),
                _ => When::ON_TIME,
            };
        }
    }
}

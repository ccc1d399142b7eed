//! Doubts about submission times.

use class_late_work::time::shown;
use jiff::{Timestamp, ZonedDateTime};
use reports::class::Topic;

use super::deadline::DueSource;
use super::{Cause, Completeness, TypedDoubt};
use crate::doubt::{Doubt, Role, id_of};
use crate::penalty::When;
use crate::stored_keys::{self, TimeFacts};

const OUTDATED_FILE: Cause = Cause {
    text: "For {} students, the download and the file with the submission times do not describe \
           the same uploads. One of the two files is outdated, or the groups are wrong. Should the \
           provisional grades apply? If not, download both files again.",
    name: "provisional-grades",
    meaning: "yes, use the grades that the summary shows",
};

/// The assumed arrival time of an upload whose real time is not known reliably. The grade is also
/// computed with `OneDayLater` and `TooLate`, to find out whether the time matters.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arrival {
    AsAssumed,
    OneDayLater,
    TooLate,
}

/// The possible reasons why the student list now shows a later submission time, although the
/// student's files have not changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relisting {
    /// The student uploaded new work, which the download does not contain yet.
    DownloadIsOutdated,
    /// The student uploaded the same files again, so the first time applies.
    SameFilesAgain,
    /// The first time was wrong, so the later time applies.
    Corrected,
}

/// Which of two conflicting sources has the correct submission time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimeSource {
    List,
    Download,
}

/// Whether to grade a draft, which the student uploaded to the course platform but never submitted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Draft {
    Graded,
    NotGraded,
}

/// Whether a remark in the student's status on the course platform affects the grade.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Remark {
    Ignored,
    Relevant,
}

/// The facts about an upload that go into the ID of a question about its submission time.
#[derive(Clone, Copy)]
pub(crate) struct TimedUpload<'a> {
    pub(crate) row: &'a str,
    /// The digest of the upload. Empty if the student has no upload.
    pub(crate) digest: &'a str,
    /// The deadline of the class.
    pub(crate) due: Option<Timestamp>,
    /// The submission time from the `--exceptions` file or the student list.
    pub(crate) stated_time: Option<Timestamp>,
}

impl TimedUpload<'_> {
    /// Creates a question that has no choices yet. The question also gets the IDs that earlier
    /// releases used for it, so that stored answers still apply.
    fn doubt(self, topic: Topic, facts: &TimeFacts<'_>, text: &str) -> Doubt {
        let Self { row, digest, .. } = self;
        let due = self.due.map_or_default(|due| due.to_string());
        let stated = self.stated_time.map_or_default(|time| time.to_string());
        let key = facts.key();
        // Leave the times out of the ID of a question about a draft. The instructor's answer then
        // stays valid if the deadline or the submission time changes.
        let id_facts = match facts {
            TimeFacts::Draft { .. } => [row, &key, digest, "", ""],
            _ => [row, &key, digest, &due, &stated],
        };
        let former_key = facts.former_key();
        Doubt::new(topic, &id_facts, text)
            .with_former_id(&[&id_of(&[row, &former_key]), digest, &due, &stated])
            .with_former_id(&[row, &former_key])
    }

    /// Returns every ID under which an answer about these `facts` may be stored.
    pub(crate) fn ids(self, facts: &TimeFacts<'_>) -> Vec<String> {
        let Doubt { id, former_ids, .. } = self.doubt(Topic::Late, facts, "");
        [vec![id], former_ids].concat()
    }

    /// Creates the question for an exception whose deadline `own` is before the deadline `other` of
    /// the class. [`DueSource::Platform`] stands for the exception.
    pub(crate) fn has_early_exception(
        self,
        own: &ZonedDateTime,
        other: &ZonedDateTime,
    ) -> TypedDoubt<DueSource> {
        let text = format!(
            "The `--exceptions` file gives the student the deadline {}, which is earlier than the \
             deadline of the class. Should the earlier deadline apply? If not, correct the file.",
            shown(own)
        );
        let facts = TimeFacts::TwoDueTimes { own, other, is_other_listed: false };
        TypedDoubt::new(self.doubt(Topic::Late, &facts, &text))
            .with_possibility(DueSource::Course, Role::IfDifferent)
            .with_accept(DueSource::Platform, "earlier-deadline", "yes, use the earlier deadline")
    }

    /// Creates the question for an upload whose `time` in the list is after the download was saved.
    pub(crate) fn after_download_question(self, time: &ZonedDateTime) -> TypedDoubt<Arrival> {
        let text = "The student list has an upload that is newer than your download. Should the \
                    work in the download be graded anyway? If not, download the uploads again.";
        let facts = ["after download", self.row, &stored_keys::submitted_time(time), self.digest];
        arrival(Doubt::new(Topic::Late, &facts, text), "this-download", "yes, grade that work")
            .caused_by(&OUTDATED_FILE)
    }

    /// Creates the question for an upload whose `time` is earlier than in the previous list.
    pub(crate) fn earlier_time_question(self, time: &ZonedDateTime) -> TypedDoubt<Arrival> {
        let text = "The student list has an earlier submission time than the previous list, so it \
                    may be outdated. Is the earlier time correct? If not, download the list again.";
        let facts = ["earlier time", self.row, &stored_keys::submitted_time(time), self.digest];
        arrival(Doubt::new(Topic::Late, &facts, text), "earlier-time", "yes, use the earlier time")
            .shared_as(&["earlier-time"], text)
    }

    /// Creates the question for a student whose files have changed, although the student list or
    /// the `--exceptions` file still shows the `time` of the previous upload.
    pub(crate) fn time_of_other_files_question(self, time: &ZonedDateTime) -> TypedDoubt<Arrival> {
        let text = format!(
            "The uploaded files have changed, but the submission time is still {}. Does this time \
             also apply to the new files? If not, download the student list or the report on late \
             assignments again, or correct the column `submitted` in the `--exceptions` file.",
            shown(time)
        );
        let facts = [self.row, &stored_keys::submitted_time(time), self.digest];
        arrival(
            Doubt::new(Topic::Late, &facts, &text),
            "same-time",
            "yes, use the same submission time for the new files",
        )
        .shared_as(
            &["other-files"],
            "The uploaded files of {} students have changed, but their submission times have not. \
             Do these times also apply to the new files? If not, download the student list again, \
             or correct the column `submitted` in the list or the `--exceptions` file.",
        )
    }

    /// Creates the question for a team's upload that arrived after the deadline, but lacks the
    /// platform's mark "late". [`DueSource::Platform`] stands for the uploader's deadline.
    pub(crate) fn partner_has_extension(self) -> TypedDoubt<DueSource> {
        let text = "A partner uploaded the team's work after the deadline, but the platform does \
                    not mark the upload as late. The partner probably has an extension on the \
                    platform. Does that extension apply to the whole team?";
        let facts = ["mark removed", self.row, self.digest];
        TypedDoubt::new(Doubt::new(Topic::Late, &facts, text))
            .with_answer(
                DueSource::Course,
                "still-late",
                "no, the upload is late",
                Role::IfDifferent,
            )
            .with_accept(DueSource::Platform, "on-time", "yes, treat the upload as on time")
            .shared_as(&["partner-extension"], text)
    }

    /// Creates the question for an upload that is on time, although `platform` reports a late
    /// upload at `time`. The student must have uploaded again after the download was made.
    pub(crate) fn lacks_late_upload(
        self,
        platform: &str,
        time: &ZonedDateTime,
    ) -> TypedDoubt<Completeness> {
        let text = format!(
            "{platform} reports a late upload at {}, but the student's upload in the download was \
             on time. One of the two files is outdated. Should the upload in the download be \
             graded as on time? If not, download both files again.",
            shown(time)
        );
        let facts = ["lacks late", self.row, self.digest, &stored_keys::submitted_time(time)];
        TypedDoubt::new(Doubt::new(Topic::Late, &facts, &text))
            .with_possibility(Completeness::WorkIsMissing, Role::IfDifferent)
            .with_accept(
                Completeness::Complete,
                "this-download",
                "yes, grade that upload as on time",
            )
            .caused_by(&OUTDATED_FILE)
    }

    /// Creates the question for a student whose files have not changed, although the student list
    /// now shows a later submission time.
    ///
    /// The default answer depends on `is_platform_list`. If the list comes from a course platform,
    /// the student has probably uploaded the same files again. If a person maintains the list, that
    /// person has probably corrected the time.
    pub(crate) fn has_later_time(
        self,
        later: &ZonedDateTime,
        is_platform_list: bool,
    ) -> TypedDoubt<Relisting> {
        const SAME_FILES: &str =
            "yes, the student uploaded the same files again, so keep the earlier time";
        const OUTDATED: &str =
            "yes, but the earlier list was wrong or outdated, so use the later time";
        const CORRECTED: &str = "yes, but the earlier time was wrong, so use the later time";
        let text = "The submission time is now later than before, but the uploaded files have not \
                    changed. Is your download of the uploads as recent as the list of times? If \
                    not, download the uploads again.";
        let facts = [self.row, self.digest, &stored_keys::submitted_time(later)];
        let doubt = Doubt::new(Topic::Untested, &facts, text)
            .with_former_id(&[self.row, self.digest, &stored_keys::local_time(later)])
            .with_problem_key("later-time");
        let doubt =
            TypedDoubt::new(doubt).with_possibility(Relisting::DownloadIsOutdated, Role::IfBetter);
        let doubt = if is_platform_list {
            doubt
                .with_answer(Relisting::Corrected, "later", OUTDATED, Role::IfDifferent)
                .named("later-time")
                .with_accept(Relisting::SameFilesAgain, "earlier-time", SAME_FILES)
        } else {
            doubt
                .with_answer(Relisting::SameFilesAgain, "first", SAME_FILES, Role::IfBetter)
                .named("earlier-time")
                .with_accept(Relisting::Corrected, "later-time", CORRECTED)
        };
        doubt.shared_as(&["later-time", &is_platform_list.to_string()], text)
    }

    /// Creates the question for an upload with two different submission times. `listed` comes from
    /// the student list. `by_platform` comes from the download, and may be just "late" or "on
    /// time". `uploaded` is the exact time in the download, if there is one.
    pub(crate) fn has_two_times(
        self,
        listed: &ZonedDateTime,
        by_platform: When,
        uploaded: Option<Timestamp>,
    ) -> TypedDoubt<TimeSource> {
        let in_download = match by_platform {
            When::At(time) => {
                format!("at {}", shown(&time.to_zoned_datetime(listed.time_zone().clone())))
            }
            When::MarkedLate => "late".to_owned(),
            _ => "on time".to_owned(),
        };
        let text = format!(
            "According to the student list, the upload was submitted at {}. According to the \
             download, the upload was submitted {in_download}. Is the student list correct? If \
             not, set `submitted` in the `--exceptions` file.",
            shown(listed)
        );
        let facts = TimeFacts::TwoTimes { listed, by_platform, uploaded };
        TypedDoubt::new(self.doubt(Topic::Late, &facts, &text))
            .with_possibility(TimeSource::Download, Role::IfDifferent)
            .with_accept(
                TimeSource::List,
                "listed-time",
                "yes, use the submission time from the student list",
            )
            .shared_as(
                &["two-times"],
                "The student list and the download have different submission times for {} \
                 students. Is the student list correct? If not, download both files again, and \
                 check `time-zone` in the `[late]` table of `grader.toml`.",
            )
    }

    /// Creates the question for an upload that the platform marks as late, although the exceptions
    /// file has a `time` before the deadline.
    pub(crate) fn cancels_late_mark(self, time: &ZonedDateTime) -> TypedDoubt<TimeSource> {
        let text = "The platform marks the upload as late, but `submitted` in the `--exceptions` \
                    file is before the deadline. Is that time correct? If not, correct the file.";
        let facts = ["cancelled mark", self.row, &stored_keys::submitted_time(time)];
        TypedDoubt::new(Doubt::new(Topic::Late, &facts, text))
            .with_possibility(TimeSource::Download, Role::IfDifferent)
            .with_accept(TimeSource::List, "on-time", "yes, apply no late penalty")
            .shared_as(&["cancelled mark"], text)
    }

    /// Creates the question for an upload that the course platform marks as late without reporting
    /// a time. `is_late` is false if `grader` assumes that the upload is on time, because the
    /// student has an extension.
    pub(crate) fn is_marked_late(
        self,
        student: &str,
        platform: &str,
        is_late: bool,
    ) -> TypedDoubt<Arrival> {
        let (guess, name, if_accepted) = if is_late {
            (
                "Should the upload count as one day late?",
                "one-day-late",
                "yes, count each upload as one day late",
            )
        } else {
            (
                "Did the upload arrive before the student's extended deadline?",
                "on-time",
                "yes, count each upload as on time",
            )
        };
        let text = format!(
            "{platform} marks the upload as late, but does not report how late. {guess} If not, \
             pass Canvas's report on late assignments with `--late-report`, or enter the real \
             times in the column `submitted` of the `--exceptions` file."
        );
        let due = self.due.map_or_default(|due| due.to_string());
        let doubt = Doubt::new(Topic::Late, &["marked", student, self.digest, &due], &text);
        arrival(doubt, name, if_accepted)
            .shared_as(&["marked", platform, &is_late.to_string()], &text)
    }

    /// Creates the question for an upload without a submission time, in a class in which other
    /// uploads have a time.
    pub(crate) fn missing_time_question(self) -> TypedDoubt<Arrival> {
        let text = "The submission time of this upload is unknown, although other uploads have a \
                    time. Was the upload on time? If not, download the student list again, or set \
                    `submitted` in the `--exceptions` file.";
        let doubt = self.doubt(Topic::Late, &TimeFacts::NoTime, text);
        arrival(doubt, "on-time", "yes, treat the upload as on time").shared_as(
            &["no-time"],
            "The submission times of {} uploads are unknown, although other uploads have a time. \
             Were these uploads on time? If not, download the student list again, or set \
             `submitted` in the `--exceptions` file.",
        )
    }

    /// Creates the question for an upload that the course platform lists as a draft.
    pub(crate) fn draft_question(self, platform: &str) -> TypedDoubt<Draft> {
        let text = format!(
            "{platform} lists the upload as a draft that the student did not submit. Should the \
             draft be graded? If not, set `points` in the `--exceptions` file."
        );
        TypedDoubt::new(self.doubt(Topic::Late, &TimeFacts::Draft { platform }, &text))
            .with_possibility(Draft::NotGraded, Role::IfDifferent)
            .with_accept(Draft::Graded, "grade-draft", "yes, grade the draft")
    }

    /// Creates the question for `remarks` in the student's status on the course platform that
    /// `grader` cannot parse.
    pub(crate) fn has_unknown_remarks(
        self,
        platform: &str,
        remarks: &[String],
    ) -> TypedDoubt<Remark> {
        let text = format!(
            "The student's status on {platform} contains the remark `{}`, which `grader` does not \
             understand. Can the remark be ignored? If the remark grants an extension, set `due` \
             in the `--exceptions` file.",
            remarks.join(" - ")
        );
        let facts = TimeFacts::UnknownRemarks { platform, remarks };
        TypedDoubt::new(self.doubt(Topic::Late, &facts, &text))
            .with_possibility(Remark::Relevant, Role::IfDifferent)
            .with_accept(Remark::Ignored, "ignore-remark", "yes, ignore the remark")
    }

    /// Creates the question for a student who seems to have submitted work, but has no upload in
    /// the download. `is_submitted` is true if the course platform's status says that work was
    /// submitted. It is false if only a submission time in a table suggests that.
    pub(crate) fn missing_upload_question(self, is_submitted: bool) -> TypedDoubt<Completeness> {
        let evidence = if is_submitted {
            "The course platform reports that the student submitted work"
        } else {
            "Your files have a submission time or hand-graded points for the student"
        };
        let text = format!(
            "{evidence}, but the download contains no upload from the student. Should the tests \
             give 0 points? If not, download the uploads again."
        );
        TypedDoubt::about_missing_work(
            self.doubt(Topic::Upload, &TimeFacts::MissingUpload { is_submitted }, &text),
            "give-zero",
            "yes, give 0 points because the student submitted nothing",
        )
        .caused_by(&OUTDATED_FILE)
    }

    /// Creates the question for a submission that was reopened on the course platform. The download
    /// then lacks the student's earlier attempt.
    pub(crate) fn reopened_question(self, platform: &str) -> TypedDoubt<Completeness> {
        let text = format!(
            "The student's submission was reopened on {platform}, and the download does not \
             contain the earlier attempt. Should the student get 0 points? If not, add the files \
             of that attempt to the download, or set `points` in the `--exceptions` file."
        );
        let doubt = self.doubt(Topic::Upload, &TimeFacts::Reopened { platform }, &text);
        TypedDoubt::about_missing_work(doubt, "give-zero", "yes, give 0 points")
    }

    /// Creates the question for a student who has no work to grade yet, but has an extension until
    /// `due`.
    pub(crate) fn running_extension_question(
        self,
        due: &ZonedDateTime,
    ) -> TypedDoubt<Completeness> {
        let text = format!(
            "The student has no work to grade yet, but has an extension until {}. Should the \
             student get 0 points now? If not, download and grade the uploads again after the \
             extension ends.",
            shown(due)
        );
        TypedDoubt::about_missing_work(
            self.doubt(Topic::Time, &TimeFacts::RunningExtension { due }, &text),
            "give-zero",
            "yes, give 0 points without waiting for the extension to end",
        )
    }
}

/// Rewords `doubt`, which is about the time of an upload, to name the outdated report as its cause.
pub(crate) fn with_outdated_report(mut doubt: TypedDoubt<Arrival>) -> TypedDoubt<Arrival> {
    let text = "The report on late assignments has no time for the current upload, so the report \
                or the download is outdated. Should the provisional late days apply? If not, \
                download both files again.";
    text.clone_into(&mut doubt.doubt.text);
    doubt.caused_by(&OUTDATED_FILE)
}

fn arrival(doubt: Doubt, name: &str, if_accepted: &str) -> TypedDoubt<Arrival> {
    TypedDoubt::new(doubt)
        .with_possibility(Arrival::OneDayLater, Role::IfDifferent)
        .with_possibility(Arrival::TooLate, Role::IfDifferent)
        .with_accept(Arrival::AsAssumed, name, if_accepted)
}

//! The doubt about which deadline applies if the course and the platform disagree.

use class_late_work::time::shown;
use jiff::{Timestamp, ZonedDateTime};
use reports::class::Topic;

use super::TypedDoubt;
use crate::doubt::{Doubt, Role};
use crate::stored_keys;

/// Whose deadline applies. The numbers are part of a [stored key](stored_keys::deadlines).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DueSource {
    Course = 0,
    Platform = 1,
}

/// A deadline of the platform that differs from the deadline of the course.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Disagreement {
    /// The name of the platform in messages.
    pub(crate) platform: &'static str,
    /// The earliest possible deadline of the platform. [`Timestamp::MIN`] if there is no bound.
    pub(crate) earliest: Timestamp,
    /// The latest possible deadline of the platform. [`Timestamp::MAX`] if there is no bound.
    pub(crate) latest: Timestamp,
    /// Whose deadline applies until the instructor answers.
    pub(crate) provisional: DueSource,
}

impl Disagreement {
    /// Creates the question, in which `course` is the deadline of the course. The ID depends only
    /// on the two deadlines, so one answer applies to all students, and to their later uploads.
    pub(crate) fn question(&self, course: &ZonedDateTime) -> TypedDoubt<DueSource> {
        let platform = self.platform;
        let show = |time: Timestamp| shown(&time.to_zoned_datetime(course.time_zone().clone()));
        let other = match (self.earliest, self.latest) {
            (earliest, latest) if earliest == latest => show(latest),
            (earliest, latest) if earliest == Timestamp::MIN => show(latest) + " or earlier",
            (earliest, latest) if latest == Timestamp::MAX => show(earliest) + " or later",
            (earliest, latest) => format!("between {} and {}", show(earliest), show(latest)),
        };
        let text = format!(
            "Your deadline is {}, but according to {platform}, the deadline is {other}. Which \
             deadline applies? If your files are wrong, you can instead correct `due` or \
             `time-zone` in `grader.toml`, or `due` in the `--exceptions` file.",
            shown(course)
        );
        let mut answers = [
            (DueSource::Course, "course-deadline", "use your deadline".to_owned()),
            (DueSource::Platform, "platform-deadline", format!("follow {platform}")),
        ];
        answers.sort_by_key(|(source, ..)| *source != self.provisional);
        let [(provisional, name, meaning), (other, other_name, other_meaning)] = answers;
        let key = stored_keys::deadlines(course, self);
        TypedDoubt::new(Doubt::new(Topic::Class, &[&key], &text))
            .with_answer(other, other_name, &other_meaning, Role::IfDifferent)
            .with_accept(provisional, name, &meaning)
            .shared_as(&[&key], &text)
    }
}

/// Creates the question for the student in `row`, who had an extension in an earlier student list.
/// [`DueSource::Platform`] stands for that extension.
pub(crate) fn lost_extension(row: &str) -> TypedDoubt<DueSource> {
    let text = "The student list lacks an extension that an earlier list had, so it may be \
                outdated. Was the extension withdrawn? If not, download the list again.";
    TypedDoubt::new(Doubt::new(Topic::Late, &["lost extension", row], text))
        .with_possibility(DueSource::Platform, Role::IfDifferent)
        .with_accept(DueSource::Course, "no-extension", "yes, grade without the extension")
        .shared_as(&["lost extension"], text)
}

//! Infers the platform's deadline from the student list, and compares it with the course's.
//!
//! A platform rarely exports its deadline. But each upload that it reports as on time or as late
//! narrows the range of possible deadlines. A wrong time zone shifts that range.

use class_late_work::lateness::Late;
use jiff::{SignedDuration, Timestamp, Unit, ZonedDateTime};

use crate::policy::{Exception, Listing, Policy};
use crate::questions::deadline::{Disagreement, DueSource};

/// Two deadlines that are at most this far apart count as equal, such as 23:59 and midnight.
const MINUTE: SignedDuration = SignedDuration::from_mins(1);

pub(super) fn differ(first: &ZonedDateTime, second: &ZonedDateTime) -> bool {
    first.duration_since(second).abs() > MINUTE
}

/// Returns the platform's deadline for the whole class, if it differs from the course's deadline.
pub(in crate::decide) fn find_disagreement(policy: &Policy) -> Option<Disagreement> {
    let course = &policy.late.as_ref()?.due;
    let listings = policy.students.iter().map(|student| &student.listing);
    let with_status = listings.filter_map(|listing| Some((listing, listing.status.as_ref()?)));
    let platform = with_status.clone().next()?.1.platform;
    let without_extension = with_status.clone().filter(|(_, status)| !status.has_extension);
    let mut listed = without_extension.map(|(listing, _)| listing.due.as_ref());
    // If the platform lists a due date for every student, the later dates are individual overrides.
    if let Some(Some(due)) = listed.clone().min() {
        let earliest = due.timestamp();
        let found =
            Disagreement { platform, earliest, latest: earliest, provisional: DueSource::Platform };
        return listed.all(|due| due.is_some_and(|due| differ(due, course))).then_some(found);
    }
    let bounds = with_status.filter_map(|(listing, _)| deadline_bounds(listing, course));
    let lower = bounds.clone().map(|(lower, _)| lower).max()?;
    let upper = bounds.map(|(_, upper)| upper).min()?;
    let is_different = lower > course.timestamp() + MINUTE || upper < course.timestamp() - MINUTE;
    is_different.then_some(Disagreement {
        platform,
        // The bounds cross if the students' lines contradict each other.
        earliest: lower.min(upper),
        latest: lower.max(upper),
        provisional: DueSource::Course,
    })
}

/// Returns the earliest and the latest deadline for the class that fit one student's `listing`.
fn deadline_bounds(listing: &Listing, course: &ZonedDateTime) -> Option<(Timestamp, Timestamp)> {
    // A remark that cannot be parsed may be an extension.
    let status = listing.status.as_ref().filter(|status| status.unknown.is_empty())?;
    if let Some(extension) = &listing.due {
        return (extension < course).then_some((Timestamp::MIN, extension.timestamp()));
    }
    let time = listing.submitted.as_ref()?.timestamp();
    match status.late_by {
        Some((least, most)) => Some((time.checked_sub(most).ok()?, time.checked_sub(least).ok()?)),
        None if status.is_late => Some((Timestamp::MIN, time.checked_sub(MINUTE).ok()?)),
        None => (status.is_submitted || status.is_draft).then_some((time, Timestamp::MAX)),
    }
}

/// The late rules for one row if the platform's deadline applies.
pub(in crate::decide) struct PlatformRules {
    /// The rules of the class, with the platform's deadline.
    pub(super) late: Late,
    /// The student's extension, if it ends after the platform's deadline.
    pub(super) due: Option<ZonedDateTime>,
}

impl PlatformRules {
    pub(in crate::decide) fn new(
        disagreement: &Disagreement,
        course: &Late,
        listing: &Listing,
        exception: &Exception,
    ) -> Self {
        let mut due = likely_deadline(disagreement, course.due.timestamp());
        // If the lines contradict each other, follow what the platform says about this student.
        if let Some((earliest, latest)) = deadline_bounds(listing, &course.due) {
            due = due.clamp(earliest, latest);
        }
        let mut late = course.clone();
        late.due = due.to_zoned_datetime(course.due.time_zone().clone());
        let relative = exception.due.as_ref().filter(|_| exception.is_due_relative);
        let length = relative.and_then(|due| course.due.until((Unit::Day, due)).ok());
        let moved = length.map(|length| late.due.saturating_add(length));
        let extension = moved.or_else(|| exception.due.clone()).or_else(|| listing.due.clone());
        Self { due: extension.filter(|due| *due > late.due), late }
    }
}

/// Returns one of the platform's possible deadlines. Prefers a deadline that differs from the
/// deadline of the `course` by whole hours, as it does after a typical move or in another zone.
fn likely_deadline(disagreement: &Disagreement, course: Timestamp) -> Timestamp {
    let Disagreement { earliest, latest, .. } = *disagreement;
    if earliest == Timestamp::MIN {
        return latest;
    }
    let seconds = course.duration_since(earliest).as_secs().rem_euclid(3600);
    let aligned = earliest.checked_add(SignedDuration::from_secs(seconds)).ok();
    aligned.filter(|aligned| *aligned <= latest).unwrap_or(earliest)
}

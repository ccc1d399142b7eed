//! Parses the column `Status` of Moodle's grading worksheet. This column is the only place where
//! Moodle exports a deadline extension.

use crate::platform::CellsByHeading;
use class_late_work::time::Moment;
use class_ledger::policy::SubmissionStatus;
use jiff::SignedDuration;

/// The status remarks that do not affect a grade.
const IGNORED_REMARKS: [&str; 13] = [
    "No submission",
    "Submission changes not allowed",
    "Graded",
    "follow up submission received",
    "follow-up submission received",
    "resubmitted",
    "Not marked",
    "In marking",
    "Marking completed",
    "In review",
    "Ready for release",
    "Released",
    "",
];

/// Parses the submission status and the extended deadline from a student's `cells`. Returns `None`
/// if the cells are not from a Moodle worksheet.
pub(super) fn parse(cells: &CellsByHeading) -> Option<(SubmissionStatus, Option<Moment>)> {
    let cell = |heading: &str| cells.iter().find(|(key, _)| key.eq_ignore_ascii_case(heading));
    cell("Identifier").filter(|(_, id)| id.starts_with("Participant "))?;
    let mut status = SubmissionStatus { platform: "Moodle", ..SubmissionStatus::default() };
    let mut extension = None;
    for remark in cell("Status")?.1.split(" - ").map(|remark| remark.trim_matches([' ', '-'])) {
        let until = remark.strip_prefix("Extension granted until:");
        match (remark, until.and_then(|time| time.parse().ok())) {
            (_, Some(time)) => extension = Some(time),
            ("Submitted for grading", _) => status.is_submitted = true,
            ("Draft (not submitted)", _) => status.is_draft = true,
            ("Reopened", _) => (status.is_draft, status.is_reopened) = (true, true),
            _ if let Some(late_by) = parse_lateness(remark) => status.late_by = Some(late_by),
            // Moodle writes this remark only if the student has uploaded nothing there.
            _ if remark.starts_with("Assignment is overdue") => {}
            _ if IGNORED_REMARKS.contains(&remark) => {}
            _ => status.unknown.push(remark.to_owned()),
        }
    }
    status.is_late = status.late_by.is_some();
    status.has_extension = extension.is_some();
    Some((status, extension))
}

/// Parses a remark such as "2 days 3 hours late". Returns the minimum and the maximum delay in
/// whole minutes, because Moodle writes only the largest unit and the next smaller unit.
fn parse_lateness(remark: &str) -> Option<(SignedDuration, SignedDuration)> {
    let words: Vec<&str> = remark.strip_suffix(" late")?.split(' ').collect();
    let (amounts, []) = words.as_chunks() else { return None };
    let mut minutes = 0;
    let mut max_omitted = 0;
    for [count, unit] in amounts {
        let (unit_minutes, omitted) = match unit.trim_end_matches('s') {
            "year" => (365 * 24 * 60, 24 * 60 - 1),
            "day" => (24 * 60, 59),
            "hour" => (60, 0),
            "min" => (1, 0),
            "sec" => (0, 0),
            _ => return None,
        };
        minutes += unit_minutes * i64::from(count.parse::<u16>().ok()?);
        max_omitted = omitted.max(max_omitted);
    }
    Some((SignedDuration::from_mins(minutes), SignedDuration::from_mins(minutes + max_omitted)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsed_lateness_covers_the_units_that_moodle_omits() {
        for (remark, expected) in [
            ("1 sec late", Some((0, 0))),
            ("5 mins 59 secs late", Some((5, 5))),
            ("17 hours late", Some((1020, 1020))),
            ("1 hour 1 min late", Some((61, 61))),
            ("1 day late", Some((1440, 1499))),
            ("1 day 10 hours late", Some((2040, 2099))),
            ("1 year 1 day late", Some((527_040, 528_479))),
            ("too late", None),
            ("2 weeks late", None),
        ] {
            let minutes = parse_lateness(remark).map(|(min, max)| (min.as_mins(), max.as_mins()));
            assert_eq!(minutes, expected, "{remark}");
        }
    }
}

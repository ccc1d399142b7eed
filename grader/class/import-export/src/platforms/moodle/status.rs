//! Parses the column `Status` of Moodle's grading worksheet. This column is the only place where
//! Moodle exports a deadline extension.

use crate::platform::CellsByHeading;
use class_late_work::time::Moment;
use class_ledger::policy::SubmissionStatus;

/// The status remarks that do not affect a grade.
const IGNORED_REMARKS: [&str; 12] = [
    "No submission",
    "Submission changes not allowed",
    "Graded",
    "follow up submission received",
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
            _ if is_late_remark(remark) => status.is_late = true,
            _ if IGNORED_REMARKS.contains(&remark) => {}
            _ => status.unknown.push(remark.to_owned()),
        }
    }
    Some((status, extension))
}

/// Returns `true` if `remark` reports a late submission, such as "2 days 3 hours late".
fn is_late_remark(remark: &str) -> bool {
    let is_span = |span: &str| span == "now" || span.starts_with(|c: char| c.is_ascii_digit());
    remark.strip_suffix(" late").is_some_and(is_span) || remark.starts_with("Assignment is overdue")
}

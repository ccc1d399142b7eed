//! The column `Status` of Moodle's grading worksheet, the only place where it writes an extension.

use crate::platform::Cells;
use grader_ledger::policy::SubmissionStatus;
use handin::time::Moment;

/// Remarks that change no grade.
const HARMLESS: [&str; 12] = [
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

/// The state of a submission and the end of its extension, if the `cells` are of a worksheet.
pub(super) fn read(cells: &Cells) -> Option<(SubmissionStatus, Option<Moment>)> {
    let cell = |heading: &str| cells.iter().find(|(own, _)| own.eq_ignore_ascii_case(heading));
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
            _ if is_lateness(remark) => status.is_late = true,
            _ if HARMLESS.contains(&remark) => {}
            _ => status.unknown.push(remark.to_owned()),
        }
    }
    Some((status, extension))
}

/// Whether `remark` is like "2 days 3 hours late".
fn is_lateness(remark: &str) -> bool {
    let is_span = |span: &str| span == "now" || span.starts_with(|it: char| it.is_ascii_digit());
    remark.strip_suffix(" late").is_some_and(is_span) || remark.starts_with("Assignment is overdue")
}
